import {describe, expect, it} from 'vitest'

import {testHealthCheck, testOtherNode} from '../../helpers/base_commands.ts'
import {management, mockOverview, notFound} from '../../helpers/management.ts'
import {run} from '../../helpers/run.ts'

const argv = ['diagnostics', 'check_if_node_is_mirror_sync_critical']
const get = () => management().get('/api/health/checks/node-is-mirror-sync-critical')
const queues = [
  {readable_name: "queue 'a' in vhost '/'", name: 'a', virtual_host: '/', type: 'classic'},
  {readable_name: "queue 'b' in vhost '/'", name: 'b', virtual_host: '/', type: 'classic'},
]
const description = 'classic mirrored queues without online synchronised mirrors'

describe('check_if_node_is_mirror_sync_critical', () => {
  testHealthCheck({
    argv,
    version: '3.10.8',
    banner: 'Checking if node rabbit@one is critical for data safety of any classic mirrored queues ...',
    passes: {arrange: () => get().reply(200, {status: 'ok'}), message: `Node rabbit@one reported no ${description}`},
    fails: {
      arrange: () => get().reply(503, {status: 'failed', reason: 'There are classic mirrored queues', queues}),
      message: ['a', 'b']
        .map(
          (name) =>
            `queue '${name}' in vhost '/' would lose its only synchronised replica (master) if node rabbit@one is stopped`,
        )
        .join('\n'),
      json: {message: `Node rabbit@one reported local ${description}`, queues, result: 'error'},
    },
  })
  testOtherNode(argv, 'the synchronised mirrors', '3.10.8')

  it('reports that the check does not apply to a single node', async () => {
    mockOverview('3.10.8')
    get().reply(200, {status: 'ok', reason: 'single node cluster'})
    const stdout = 'Node rabbit@one seems to be the only one in a single node cluster, the check does not apply\n'
    expect(await run(...argv, '-q')).toEqual({exitCode: 0, stdout, stderr: ''})
  })

  for (const [options, stdout] of [
    ['', 'This command is DEPRECATED and is a no-op. It will be removed in a future version.\nok\n'],
    ['-s', 'ok\n'],
    ['--formatter=json', '{"result":"ok"}\n'],
  ] as const) {
    it(`checks nothing from 4.0 on, with ${options || 'no option'}`, async () => {
      mockOverview('4.0.5')
      expect(await run(...argv, ...(options ? [options] : []))).toEqual({exitCode: 0, stdout, stderr: ''})
    })
  }

  it('reports that 3.8.9 lacks the check', async () => {
    mockOverview('3.8.9')
    get().reply(404, notFound)
    const stderr = 'Error: RabbitMQ 3.8.9 does not have health checks in its management API, added in 3.8.10.\n'
    expect(await run(...argv, '-s')).toEqual({exitCode: 69, stdout: '', stderr})
  })
})
