import {describe, expect, it} from 'vitest'

import {testAction} from '../helpers/base_commands.ts'
import {management, notFound, specialChars} from '../helpers/management.ts'
import {run} from '../helpers/run.ts'

const remove = (limit = 'max-channels', username = 'alice') =>
  management().delete(`/api/user-limits/${username}/${limit}`)
const argv = ['clear_user_limits', 'alice', 'max-channels']
const banner = 'Clearing "max-channels" limit for user "alice" ...\n'

describe('clear_user_limits', () => {
  testAction({argv, banner: banner.trimEnd(), firstRequest: () => remove(), arrange: () => remove().reply(204)})

  it('clears all limits', async () => {
    remove('all').reply(204)
    const stdout = 'Clearing all limits for user "alice" ...\n'
    expect(await run('clear_user_limits', 'alice', 'all')).toEqual({exitCode: 0, stdout, stderr: ''})
  })

  it('encodes special characters in names', async () => {
    remove(specialChars.segment, specialChars.segment).reply(204)
    expect(await run('clear_user_limits', specialChars.name, specialChars.name)).toMatchObject({
      exitCode: 0,
      stderr: '',
    })
  })

  for (const [status, version] of [
    [500, '3.10.8'],
    [404, '4.3.6'],
  ] as const) {
    it(`fails for an unknown user, for which ${version} returns ${status}`, async () => {
      remove().reply(status, {error: 'not_found', reason: 'vhost_not_found'})
      management().get('/api/users/alice').reply(404, notFound)
      const stderr = 'Error:\n{:no_such_user, "alice"}\n'
      expect(await run(...argv)).toEqual({exitCode: 69, stdout: banner, stderr})
    })
  }

  it('does not treat every 500 response as an unknown user', async () => {
    remove().reply(500, {error: 'Internal Server Error', reason: 'No'})
    management().get('/api/users/alice').reply(200, {name: 'alice', tags: []})
    const stderr = 'Error: http://localhost:15672 returned 500 for DELETE /api/user-limits/alice/max-channels: No.\n'
    expect(await run(...argv)).toEqual({exitCode: 69, stdout: banner, stderr})
  })
})
