import {describe, expect, it} from 'vitest'
import {testAction} from '../helpers/base_commands.ts'
import {testCloseReason} from '../helpers/close_reason.ts'
import {management, mockOverview, specialChars} from '../helpers/management.ts'
import {run} from '../helpers/run.ts'

const remove = (segment = 'alice', header = 'why') =>
  management().delete(`/api/connections/username/${segment}`).matchHeader('x-reason', header)

describe('close_all_user_connections', () => {
  testAction({
    argv: ['close_all_user_connections', 'alice', 'why'],
    banner: 'Closing connections of user alice, reason: why...',
    firstRequest: () => remove(),
    arrange: () => remove().reply(204),
  })

  testCloseReason(['close_all_user_connections', 'alice'], (header) => remove('alice', header).reply(204))

  it(`encodes special characters in the user ${specialChars.name}`, async () => {
    remove(specialChars.segment).reply(204)
    expect(await run('-q', 'close_all_user_connections', specialChars.name, 'why')).toMatchObject({
      exitCode: 0,
      stderr: '',
    })
  })

  for (const [status, body] of [
    [404, {error: 'Object Not Found', reason: 'Not Found'}],
    [405, ''],
  ] as const) {
    it(`reports that the version lacks this when it returns ${status}`, async () => {
      remove().reply(status, body)
      mockOverview('3.9.22')
      const {exitCode, stderr} = await run('close_all_user_connections', 'alice', 'why')
      expect(exitCode).toBe(69)
      expect(stderr).toBe(
        'Error: RabbitMQ 3.9.22 does not have support for closing connections by user, added in 3.10.8.\n',
      )
    })
  }

  for (const [argv, text] of [
    [['alice'], 'not enough'],
    [['alice', 'why', 'more'], 'too many'],
  ] as const) {
    it(`refuses ${text} arguments`, async () => {
      const {exitCode, stderr} = await run('close_all_user_connections', ...argv)
      expect(exitCode).toBe(64)
      expect(stderr).toContain(`Error: ${text} arguments.\n`)
    })
  }
})
