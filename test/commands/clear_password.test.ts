import {describe, expect, it} from 'vitest'

import {testAction} from '../helpers/base_commands.ts'
import {management, mockOverview, notFound, specialChars} from '../helpers/management.ts'
import {run} from '../helpers/run.ts'

const user = (username = 'alice') => management().get(`/api/users/${username}`)
const banner = 'Clearing password for user "alice" ...\n'

describe('clear_password', () => {
  testAction({
    argv: ['clear_password', 'alice'],
    banner: 'Clearing password for user "alice" ...',
    firstRequest: () => user(),
    arrange: () => {
      user().reply(200, {name: 'alice', tags: ['monitoring']})
      management()
        .put('/api/users/alice', {password_hash: '', tags: ['monitoring']})
        .reply(204)
    },
  })

  for (const [version, tags] of [
    ['3.8', 'monitoring,policymaker'],
    ['3.9', ['monitoring', 'policymaker']],
  ]) {
    it(`sends the tags back in the format of ${version}`, async () => {
      user(specialChars.segment).reply(200, {name: specialChars.name, tags, password_hash: 'old'})
      management().put(`/api/users/${specialChars.segment}`, {password_hash: '', tags}).reply(204)
      expect(await run('clear_password', specialChars.name)).toMatchObject({exitCode: 0, stderr: ''})
    })
  }

  for (const options of [[], ['--formatter', 'json']]) {
    it(`fails for an unknown user with ${options.join(' ') || 'no option'}`, async () => {
      user().reply(404, notFound)
      if (options.length > 0) mockOverview()
      const {exitCode, stderr} = await run('clear_password', 'alice', ...options)
      expect({exitCode, stderr}).toEqual({exitCode: 69, stderr: 'Error:\n{:no_such_user, "alice"}\n'})
    })
  }

  it('prints its banner even if it fails', async () => {
    user().reply(404, notFound)
    expect(await run('clear_password', 'alice')).toMatchObject({stdout: banner})
  })
})
