import nock from 'nock'
import {describe, expect, it} from 'vitest'

import {management, origin} from '../helpers/management.ts'
import {run, runAs} from '../helpers/run.ts'
import {createToken} from '../helpers/tokens.ts'

function mockUser(vhosts: string[], tags: string[] | string = ['management', 'policymaker']) {
  management().get('/api/whoami').reply(200, {name: 'alice', tags})
  const list = vhosts.map((name) => ({name}))
  management().get('/api/vhosts').query(true).reply(200, list)
}

const refuse = (reason: string, path = '/api/whoami') =>
  management().get(path).query(true).reply(401, {error: 'not_authorised', reason})

describe('whoami', () => {
  it('prints the target, the user, its tags, its virtual hosts and the source of the password', async () => {
    mockUser(['orders', '/'])
    expect(await runAs('rmqctl', {RMQCTL_USERNAME: 'alice', RMQCTL_PASSWORD: 's3cret'}, 'whoami')).toEqual({
      exitCode: 0,
      stdout: `Target:        ${origin}
User:          alice
Tags:          management, policymaker
Virtual hosts: /, orders
Credentials:   RMQCTL_PASSWORD
`,
      stderr: '',
    })
  })

  it('prints the expiry of a token', async () => {
    mockUser([])
    expect((await run('whoami', '--token', createToken(330))).stdout).toMatch(
      /Virtual hosts: none\nCredentials: +--token\nToken expiry: +\d{4}-\d\d-\d\d [\d:]+ \(in 5 minutes\)\n$/,
    )
  })

  it('shortens a long list of virtual hosts, except in JSON', async () => {
    const names = Array.from({length: 25}, (_, index) => `v${index + 10}`)
    mockUser(names)
    expect((await run('whoami')).stdout).toContain('v28, v29 and 5 more\n')
    mockUser(names, 'administrator')
    expect(JSON.parse((await run('whoami', '--formatter', 'json')).stdout)).toEqual({
      url: origin,
      tunnel: '',
      profile: '',
      user: 'alice',
      tags: ['administrator'],
      vhosts: names,
      credentials: 'built in',
      token_expiry: '',
    })
  })

  it('escapes a name that would forge a line', async () => {
    mockUser(['a\nUser: root'])
    const {exitCode, stdout} = await run('whoami')
    expect({exitCode, stdout}).toEqual({exitCode: 0, stdout: expect.stringContaining('a\\u{a}User: root')})
    expect(stdout).not.toMatch(/^User: root/m)
  })

  it.each([
    [-60, 'Not_Authorized', /refused the token, which expired at .* \(401\): replace it in --token\.\n$/],
    [60, 'Not_Authorized', /refused the token \(401\): check that the broker accepts its issuer and audience/],
    [
      60,
      'Not management user',
      /has no tag for the management API \(401\): the token lacks a scope such as rabbitmq.tag:management \(/,
    ],
  ])('explains why a token that is valid for %d seconds gets "%s"', async (lifetime, reason, message) => {
    refuse(reason)
    const {exitCode, stderr} = await run('whoami', '--token', createToken(lifetime))
    expect({exitCode, stderr}).toEqual({exitCode: 77, stderr: expect.stringMatching(message)})
  })
})

describe('a permission error', () => {
  it.each([
    ['list_users', '/api/users', 'Not administrator user', 'the administrator tag'],
    ['list_global_parameters', '/api/global-parameters', 'User not authorised to access object', 'the policymaker tag'],
  ])('of %s names the missing tag, without the query', async (command, path, reason, tag) => {
    refuse(reason, path)
    expect(await run(command)).toMatchObject({
      exitCode: 77,
      stderr: `Error: ${origin} does not let the user "guest" GET ${path} (401): that requires ${tag}.\n`,
    })
  })

  it('of a gateway suggests a header', async () => {
    nock(origin).get('/api/whoami').reply(403, 'Forbidden')
    expect((await run('whoami')).stderr).toContain('(403): a gateway may have refused it: check --http-header.')
  })

  it('names the missing scope of a token', async () => {
    refuse('Not administrator user', '/api/users')
    const {stderr} = await run('list_users', '--token', createToken(60))
    expect(stderr).toContain('that requires a token with the scope rabbitmq.tag:administrator.')
  })
})
