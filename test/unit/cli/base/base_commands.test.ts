import {once} from 'node:events'
import {createServer} from 'node:http'
import type {AddressInfo} from 'node:net'

import {describe, expect, it, vi} from 'vitest'
import {useFakeClock} from '../../../helpers/clock.ts'
import {management, mockOverview} from '../../../helpers/management.ts'
import {mockNetwork} from '../../../helpers/network.ts'
import {activateNock, restoreNock} from '../../../helpers/nock_bridge.ts'
import {run, runAs} from '../../../helpers/run.ts'

mockNetwork()

describe('a timeout', () => {
  const text = (command: string, where: string, seconds: number) =>
    `Error: operation ${command} on ${where} timed out. Timeout value used: ${seconds}\n`

  for (const [input, command, where] of [
    ['list_queues -t 0', 'list_queues', 'http://localhost:15672'],
    ['-t 0 -n rabbit@one add_user alice s3cret', 'add_user', 'node rabbit@one'],
    ['list_users -t 0 --dry-run', 'list_users', 'http://localhost:15672'],
    ['diagnostics list_users --timeout=0', 'list_users', 'http://localhost:15672'],
    ['list_users -t 0 --url http://u:S3cret@h/prefix', 'list_users', 'http://h/prefix'],
  ] as const) {
    it(`of 0 ends the command before the banner and any request: ${input}`, async () => {
      const outcome = await run(...input.split(' '))
      expect(outcome).toEqual({exitCode: 75, stdout: '', stderr: text(command, where, 0)})
    })
  }

  it('limits the wait for a response, and is shared by all requests of a command', async () => {
    useFakeClock()
    // nock leaves a socket open when a request is aborted, so this uses a real server.
    restoreNock()
    const server = createServer((request, response) => {
      // Each request alone would complete in time.
      vi.advanceTimersByTime(700)
      response
        .writeHead(request.method === 'GET' ? 404 : 201, {'content-type': 'application/json', vary: 'origin'})
        .end('{"error":"Object Not Found"}')
    })
    try {
      await once(server.listen(0, '127.0.0.1'), 'listening')
      const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
      const outcome = await run('add_user', 'alice', 's3cret', '-q', '-t', '1', '--url', url)
      const unknownOutcome =
        'PUT /api/users/alice was sent but got no response, so it may have taken effect. Check list_users before you retry.'
      expect(outcome).toEqual({
        exitCode: 75,
        stdout: '',
        stderr: text('add_user', url, 1).replace('\n', `. ${unknownOutcome}\n`),
      })
    } finally {
      server.closeAllConnections()
      server.close()
      activateNock()
    }
  })

  it('can come from the environment, with lower precedence than the flag', async () => {
    useFakeClock()
    const env = {RMQCTL_TIMEOUT: '0'}
    expect(await runAs('rmqctl', env, 'list_users')).toMatchObject({exitCode: 75})
    expect(await runAs('rmqctl', env, 'list_users', '-t', '1', '--dry-run')).toMatchObject({exitCode: 0})
  })
})

describe('an error response that the command does not map', () => {
  for (const [status, exitCode, stderr] of [
    [400, 65, 'Error: http://localhost:15672 returned 400 for GET /api/users: No.\n'],
    [401, 77, 'Error: http://localhost:15672 does not let the user "guest" GET /api/users (401): No.\n'],
    [403, 77, 'Error: http://localhost:15672 does not let the user "guest" GET /api/users (403): No.\n'],
    [408, 75, 'Error: http://localhost:15672 returned 408 for GET /api/users: No.\n'],
    [409, 65, 'Error: http://localhost:15672 returned 409 for GET /api/users: No.\n'],
    [412, 65, 'Error: http://localhost:15672 returned 412 for GET /api/users: No.\n'],
    [429, 75, 'Error: http://localhost:15672 returned 429 for GET /api/users: No.\n'],
    [500, 69, 'Error: http://localhost:15672 returned 500 for GET /api/users: No.\n'],
    [503, 69, 'Error: http://localhost:15672 returned 503 for GET /api/users: No.\n'],
    [504, 75, 'Error: http://localhost:15672 returned 504 for GET /api/users: No.\n'],
  ] as const) {
    it(`of ${status} exits with ${exitCode}, with any formatter`, async () => {
      for (const [options, stdout] of [
        [[], 'Listing users ...\n'],
        [['--formatter', 'json'], ''],
      ] as const) {
        management().get('/api/users?columns=name%2Ctags').reply(status, {error: 'error', reason: 'No'})
        expect(await run('list_users', ...options)).toEqual({exitCode, stdout, stderr})
      }
    })
  }
})

describe('the settings', () => {
  it('are read only after the command line was checked', async () => {
    const env = {RMQCTL_PROFILE: 'missing'}
    expect(await runAs('rmqctl', env, 'list_users')).toMatchObject({exitCode: 78, stdout: ''})
    expect(await runAs('rmqctl', env, 'list_queues', 'nosuch')).toMatchObject({exitCode: 64, stdout: ''})
    expect(await runAs('rmqctl', env, 'add_user', '', 's3cret')).toMatchObject({exitCode: 65, stdout: ''})
  })

  it('determine the URL, the user and the vhost', async () => {
    const env = {
      RMQCTL_URL: 'http://localhost:15672',
      RMQCTL_USERNAME: 'a',
      RMQCTL_PASSWORD: 's3cret',
      RMQCTL_VHOST: 'v',
    }
    management().put('/api/permissions/v/alice').basicAuth({user: 'a', pass: 's3cret'}).reply(204)
    expect(await runAs('rmqctl', env, 'set_permissions', 'alice', '', '', '')).toMatchObject({
      exitCode: 0,
      stdout: 'Setting permissions for user "alice" in vhost "v" ...\n',
    })
  })
})

describe('--trace-http', () => {
  it('shows method, URL, status and time on stderr, and no credentials', async () => {
    management().delete('/api/users/alice').reply(404, {error: 'Object Not Found', reason: 'Not Found'})
    mockOverview()
    const {stdout, stderr} = await run('-q', 'delete_user', 'alice', '--trace-http', '--password', 'S3cret')
    expect(stdout).toBe('')
    expect(stderr).toMatch(
      /^DELETE http:\/\/localhost:15672\/api\/users\/alice 404 \d+ ms\nGET http:\/\/localhost:15672\/api\/overview\?columns=node%2Crabbitmq_version&disable_stats=true 200 \d+ ms\n$/,
    )
  })
})
