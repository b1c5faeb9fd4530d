import {describe, expect, it} from 'vitest'

import {testAction} from '../helpers/base_commands.ts'
import {management, mockOverview, notFound, specialChars} from '../helpers/management.ts'
import {run, withStreams} from '../helpers/run.ts'

const user = (username = 'alice') => management().get(`/api/users/${username}`)
const hash = {
  password_hash: Buffer.alloc(36, 'hash').toString('base64'),
  hashing_algorithm: 'rabbit_password_hashing_sha256',
}

/** Mocks the write, and the read that confirms it. */
function mockUpdate(tags: string | readonly string[], username = 'alice'): void {
  management()
    .put(`/api/users/${username}`, {...hash, tags})
    .reply(204)
  user(username).reply(200, {name: username, ...hash, tags})
}

describe('set_user_tags', () => {
  testAction({
    argv: ['set_user_tags', 'alice', 'monitoring', 'policymaker'],
    banner: 'Setting tags for user "alice" to [monitoring, policymaker] ...',
    firstRequest: () => user(),
    arrange: () => {
      user().reply(200, {name: 'alice', ...hash, tags: ['administrator']})
      mockUpdate(['monitoring', 'policymaker'])
    },
  })

  for (const [version, former, sent] of [
    ['3.8', 'administrator', 'a,b'],
    ['3.8, where it has none', '', 'a,b'],
    ['3.9', ['administrator'], ['a', 'b']],
  ] as const) {
    it(`sends back the hash of the password, and the tags in the format of ${version}`, async () => {
      user(specialChars.segment).reply(200, {name: specialChars.name, ...hash, tags: former})
      mockUpdate(sent, specialChars.segment)
      expect(await run('set_user_tags', specialChars.name, 'a', 'b')).toMatchObject({exitCode: 0, stderr: ''})
    })
  }

  for (const [argv, tags, shown] of [
    [[], [], '[]'],
    [['a,b', 'c d'], ['a,b', 'c d'], '[a,b, c d]'],
  ] as const) {
    it(`stores the tags ${JSON.stringify(argv)}`, async () => {
      user().reply(200, {name: 'alice', ...hash, tags: ['administrator']})
      mockUpdate(tags)
      const stdout = `Setting tags for user "alice" to ${shown} ...\n`
      expect(await run('set_user_tags', 'alice', ...argv)).toEqual({exitCode: 0, stdout, stderr: ''})
    })
  }

  it.each([
    ['rmqctl', ['admin'], 'administrator'],
    ['rmqctl', ['Monitoring'], 'monitoring'],
    ['rmqctl', ['managment', 'team-a'], 'management'],
    ['rmqctl', ['management,monitoring'], 'the separate tags management monitoring'],
    ['rmqctl', ['billing-admin', 'manager', 'ops', ''], undefined],
    ['rmqctl', ['admin', 'administrator'], undefined],
    ['rabbitmqctl', ['admin'], undefined],
  ])('as %s, stores %j and suggests %s', async (program, tags, intended) => {
    user().reply(200, {name: 'alice', ...hash, tags: []})
    mockUpdate(tags)
    const outcome = await withStreams({stderr: {isTTY: true}}).runAs(
      program,
      {},
      '-q',
      'set_user_tags',
      'alice',
      ...tags,
    )
    const stderr = intended ? expect.stringContaining(`Did you mean ${intended}?`) : ''
    expect(outcome).toEqual({exitCode: 0, stdout: '', stderr})
  })

  it('fails for an unknown user and does not create it', async () => {
    user().reply(404, notFound)
    expect(await run('set_user_tags', 'alice', 'a')).toEqual({
      exitCode: 67,
      stdout: 'Setting tags for user "alice" to [a] ...\n',
      stderr: 'Error:\nUser "alice" does not exist\n',
    })
  })

  it('prints the error for an unknown user as JSON, with the same exit code', async () => {
    user().reply(404, notFound)
    mockOverview()
    const stderr = '{"message":"User alice does not exists","node":"rabbit@one","result":"error"}\n'
    const outcome = await run('set_user_tags', 'alice', 'a', '--formatter', 'json')
    expect(outcome).toEqual({exitCode: 67, stdout: '', stderr})
  })
})
