import {describe, expect, it} from 'vitest'

import {testAction} from '../helpers/base_commands.ts'
import {management, mockOverview, notFound, specialChars} from '../helpers/management.ts'
import {run} from '../helpers/run.ts'

const user = (username = 'alice') => management().get(`/api/users/${username}`)
const banner = 'Changing password for user "alice" ...\n'

describe('change_password', () => {
  testAction({
    argv: ['change_password', 'alice', 's3cret'],
    banner: 'Changing password for user "alice" ...',
    firstRequest: () => user(),
    arrange: () => {
      user().reply(200, {name: 'alice', tags: []})
      management().put('/api/users/alice', {password: 's3cret', tags: []}).reply(204)
    },
  })

  for (const [version, tags] of [
    ['3.8', 'monitoring,policymaker'],
    ['3.9', ['monitoring', 'policymaker']],
  ]) {
    it(`sends the tags back in the format of ${version}`, async () => {
      user().reply(200, {
        name: 'alice',
        tags,
        password_hash: 'old',
        hashing_algorithm: 'rabbit_password_hashing_sha256',
      })
      management().put('/api/users/alice', {password: 's3cret', tags}).reply(204)
      expect(await run('change_password', 'alice', 's3cret')).toEqual({exitCode: 0, stdout: banner, stderr: ''})
    })
  }

  for (const password of ['', ' ', '{"a":1}', 'ä"\\']) {
    it(`sends the password ${JSON.stringify(password)} unchanged`, async () => {
      user(specialChars.segment).reply(200, {name: specialChars.name, tags: []})
      management().put(`/api/users/${specialChars.segment}`, {password, tags: []}).reply(204)
      expect(await run('change_password', specialChars.name, password)).toMatchObject({exitCode: 0})
    })
  }

  it('fails for an unknown user and does not create it', async () => {
    user().reply(404, notFound)
    const stderr = 'Error:\nUser "alice" does not exist\n'
    expect(await run('change_password', 'alice', 's3cret')).toEqual({exitCode: 67, stdout: banner, stderr})
  })

  it('prints the error for an unknown user as JSON, with the same exit code', async () => {
    user().reply(404, notFound)
    mockOverview()
    const stderr = '{"message":"User alice does not exists","node":"rabbit@one","result":"error"}\n'
    const outcome = await run('change_password', 'alice', 's3cret', '--formatter', 'json')
    expect(outcome).toEqual({exitCode: 67, stdout: '', stderr})
  })

  it('shows why the broker refuses a password, but not the password', async () => {
    user().reply(200, {name: 'alice', tags: []})
    management().put('/api/users/alice').reply(400, {error: 'bad_request', reason: 'credential_validation_failed'})
    management().get('/api/config/effective').reply(404, notFound)
    expect(await run('change_password', 'alice', 's3cret')).toEqual({
      exitCode: 69,
      stdout: banner,
      stderr: "Error:\nthe broker's credential_validator rejects the password\n",
    })
  })
})
