import {describe, expect, it} from 'vitest'

import {testNodeInfo} from '../../helpers/base_commands.ts'
import {management, mockOverview, origin} from '../../helpers/management.ts'
import {run} from '../../helpers/run.ts'

describe('server_version', () => {
  testNodeInfo({
    argv: ['diagnostics', 'server_version'],
    banner: 'Asking node rabbit@one for its RabbitMQ version...',
    arrange: () => {},
    message: '4.3.6',
  })

  it('refuses -n with a node other than the serving node', async () => {
    mockOverview()
    management()
      .get('/api/nodes')
      .query({columns: 'name,running', disable_stats: 'true'})
      .reply(200, [{name: 'rabbit@two', running: true}])
    const {exitCode, stdout, stderr} = await run('diagnostics', 'server_version', '--url', origin, '-n', 'rabbit@two')
    expect({exitCode, stdout}).toEqual({
      exitCode: 69,
      stdout: 'Asking node rabbit@two for its RabbitMQ version...\n',
    })
    expect(stderr).toBe(
      'Error: the management API reports the version of RabbitMQ only for the serving node (rabbit@one): use the URL of rabbit@two.\n',
    )
  })
})
