import {describe, expect, it} from 'vitest'

import {testBrokerCommand} from '../helpers/base_commands.ts'
import {management, mockOverview, notFound, specialChars} from '../helpers/management.ts'
import {run, runAs} from '../helpers/run.ts'

const getUser = (username = 'alice') => management().get(`/api/users/${username}`)
const put = (username = 'alice', body?: object) => management().put(`/api/users/${username}`, body as undefined)
const banner = 'Adding user "alice" ...\n'
const hint =
  "Done. Don't forget to grant the user permissions to some virtual hosts! See 'rabbitmqctl help set_permissions' to learn more."

describe('add_user', () => {
  testBrokerCommand({
    argv: ['add_user', 'alice', 's3cret'],
    banner: 'Adding user "alice" ...',
    firstRequest: () => getUser(),
  })

  for (const [options, stdout] of Object.entries({
    '': `${banner}${hint}\n`,
    '--formatter table': `${banner}${hint}\n`,
    '-q': '',
    '-s': '',
  })) {
    it(`creates a user without tags, with ${options || 'no option'}`, async () => {
      getUser().reply(404, notFound)
      put('alice', {password: 's3cret', tags: ''}).reply(201)
      const outcome = await run('add_user', 'alice', 's3cret', ...options.split(' ').filter(Boolean))
      expect(outcome).toEqual({exitCode: 0, stdout, stderr: ''})
    })
  }

  for (const quiet of [[], ['-q'], ['-s']]) {
    it(`prints the hint as a JSON object, also with ${quiet}`, async () => {
      getUser().reply(404, notFound)
      put().reply(201)
      mockOverview()
      const stdout = `{"message":"${hint}","node":"rabbit@one","status":"ok"}\n`
      const outcome = await run('add_user', 'alice', 's3cret', '--formatter', 'json', ...quiet)
      expect(outcome).toEqual({exitCode: 0, stdout, stderr: ''})
    })
  }

  it('sends unusual names and passwords unchanged', async () => {
    getUser(specialChars.segment).reply(404, notFound)
    put(specialChars.segment, {password: specialChars.name, tags: ''}).reply(201)
    expect(await run('add_user', specialChars.name, specialChars.name)).toMatchObject({exitCode: 0, stderr: ''})
  })

  it('accepts an empty password', async () => {
    getUser().reply(404, notFound)
    put('alice', {password: '', tags: ''}).reply(201)
    expect(await run('add_user', 'alice', '')).toMatchObject({exitCode: 0, stderr: ''})
  })

  for (const hash of ['', 'c2FsdA==', 'c2FsdGhhc2g=', 'c2FsdGhhc2hh']) {
    it(`sends the hash '${hash}' unchanged`, async () => {
      getUser().reply(404, notFound)
      put('alice', {password_hash: hash, tags: ''}).reply(201)
      expect(await run('add_user', 'alice', hash, '--pre-hashed-password')).toMatchObject({exitCode: 0})
    })
  }

  for (const hash of ['notbase64!', 'c2Fsd', 'c2FsdA=', 'c2FsdA==\n']) {
    it(`refuses the hash ${JSON.stringify(hash)} before any request`, async () => {
      const {exitCode, stdout, stderr} = await run('add_user', 'alice', hash, '--pre-hashed-password')
      expect({exitCode, stdout}).toEqual({exitCode: 65, stdout: ''})
      expect(stderr).toMatch(
        /^Error: Bad argument: Could not Base64 decode provided password hash value\nUsage: rmqctl add_user /,
      )
    })
  }

  it('does not change a user that exists', async () => {
    getUser().reply(200, {name: 'alice', tags: []})
    const stderr = 'Error:\nUser "alice" already exists\n'
    expect(await run('add_user', 'alice', 's3cret')).toEqual({exitCode: 70, stdout: banner, stderr})
  })

  it('prints the error for an existing user as JSON, with the same exit code', async () => {
    getUser().reply(200, {name: 'alice', tags: []})
    mockOverview()
    const stderr = '{"message":"User alice already exists","node":"rabbit@one","result":"error"}\n'
    const outcome = await run('add_user', 'alice', 's3cret', '--formatter', 'json')
    expect(outcome).toEqual({exitCode: 70, stdout: '', stderr})
  })

  it.each([
    [412, ''],
    [400, {error: 'bad_request', reason: '{user_already_exists,<<"alice">>}'}],
  ])('reports that the user exists if another client has created it meanwhile (%i)', async (status, body) => {
    getUser().reply(404, notFound)
    put().matchHeader('if-none-match', '*').reply(status, body)
    expect(await run('add_user', 'alice', 's3cret')).toEqual({
      exitCode: 70,
      stdout: banner,
      stderr: 'Error:\nUser "alice" already exists\n',
    })
  })

  it('shows why the broker refuses a password, but not the password', async () => {
    getUser().reply(404, notFound)
    put().reply(400, {error: 'bad_request', reason: 'credential_validation_failed'})
    management().get('/api/config/effective').reply(404, notFound)
    expect(await run('add_user', 'alice', 's3cret')).toEqual({
      exitCode: 69,
      stdout: banner,
      stderr: "Error:\nthe broker's credential_validator rejects the password\n",
    })
  })

  it('refuses an empty name before any request', async () => {
    const {exitCode, stdout, stderr} = await run('add_user', '', 's3cret')
    expect({exitCode, stdout}).toEqual({exitCode: 65, stdout: ''})
    expect(stderr).toMatch(/^Error: Bad argument: user cannot be an empty string\nUsage: rmqctl add_user /)
  })

  it('refuses a user without a name, and does not print the password', async () => {
    const {exitCode, stdout, stderr} = await runAs('rabbitmqctl', {}, 'add_user', '', 's3cret')
    expect({exitCode, stdout}).toEqual({exitCode: 65, stdout: ''})
    expect(stderr).toContain('user cannot be an empty string\nArguments given:\n\tadd_user  ****\n')
  })
})
