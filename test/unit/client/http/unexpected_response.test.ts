import {describe, expect, it} from 'vitest'

import {management} from '../../../helpers/management.ts'
import {mockNetwork} from '../../../helpers/network.ts'
import {run} from '../../../helpers/run.ts'

mockNetwork()

describe('a response with a malformed nested field', () => {
  const responses = () =>
    management()
      .get('/api/users?columns=name%2Ctags')
      .reply(200, [{name: 'a', tags: 7}])

  it('is reported as an unexpected response, with the requests', async () => {
    responses()
    expect(await run('-q', 'list_users')).toEqual({
      exitCode: 69,
      stdout: '',
      stderr: expect.stringMatching(
        /^Error: the response from http:\/\/localhost:15672 to GET \/api\/users\?columns=name%2Ctags is invalid \(.+\): is it RabbitMQ's management API\?\n$/,
      ),
    })
  })

  it('has a stack trace with --print-stacktrace', async () => {
    responses()
    const {exitCode, stdout} = await run('-q', 'list_users', '--print-stacktrace')
    expect(exitCode).toBe(69)
    expect(stdout).toMatch(/^Stack trace: \n\nTypeError: .+\n +at /)
  })
})
