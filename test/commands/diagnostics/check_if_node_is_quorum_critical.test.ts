import {describe, expect, it} from 'vitest'

import {testHealthCheck, testMissingCheck, testOtherNode} from '../../helpers/base_commands.ts'
import {management, mockOverview, specialChars} from '../../helpers/management.ts'
import {run, runAs} from '../../helpers/run.ts'

const argv = ['diagnostics', 'check_if_node_is_quorum_critical']
const get = () => management().get('/api/health/checks/node-is-quorum-critical')
const readable = `queue '${specialChars.name}' in vhost '/'`
const queues = [
  {readable_name: readable, name: specialChars.name, virtual_host: '/', type: 'rabbit_quorum_queue'},
  {readable_name: 'rabbitmq_metadata', name: 'rabbitmq_metadata', virtual_host: '(not applicable)', type: 'process'},
]
const failed = {status: 'failed', reason: 'There are quorum queues that would lose their quorum', queues}
const alone = 'seems to be the only one in a single node cluster, the check does not apply'

describe('check_if_node_is_quorum_critical', () => {
  testHealthCheck({
    argv,
    banner: 'Checking if node rabbit@one is critical for quorum of any queues/streams ...',
    passes: {
      arrange: () => get().reply(200, {status: 'ok'}),
      message: 'Node rabbit@one reported no queues/streams with minimum quorum',
    },
    fails: {
      arrange: () => get().reply(503, failed),
      message: [readable, 'rabbitmq_metadata']
        .map((name) => `${name} will become unavailable if node rabbit@one stops`)
        .join('\n'),
      json: {message: 'Node rabbit@one reported local queues with minimum online quorum', queues, result: 'error'},
    },
  })
  testOtherNode(argv, 'the queues with a minimum quorum')
  testMissingCheck(argv, get, 'health checks in its management API', '3.8.10')

  for (const [options, stdout] of [
    ['-q', `Node rabbit@one ${alone}\n`],
    ['-s', ''],
    ['--formatter=json', `{"message":"Target node ${alone}","result":"ok"}\n`],
  ] as const) {
    it(`reports that the check does not apply to a single node, with ${options}`, async () => {
      mockOverview()
      get().reply(200, {status: 'ok', reason: 'single node cluster'})
      expect(await run(...argv, options)).toEqual({exitCode: 0, stdout, stderr: ''})
    })
  }

  it('mentions only quorum queues up to 3.11', async () => {
    mockOverview('3.10.8', 1)
    get().reply(503, {...failed, queues: queues.slice(0, 1)})
    expect(await run(...argv)).toEqual({
      exitCode: 69,
      stdout: 'Checking if node rabbit@one is critical for quorum of any quorum queues ...\n',
      stderr: `${readable} would lose quorum if node rabbit@one is stopped\n`,
    })
  })

  it('is also a command of rabbitmq-queues', async () => {
    mockOverview('3.10.8')
    get().reply(200, {status: 'ok'})
    expect(await runAs('rabbitmq-queues', {}, 'check_if_node_is_quorum_critical', '-q')).toEqual({
      exitCode: 0,
      stdout: 'Node rabbit@one reported no quorum queues with minimum quorum\n',
      stderr: '',
    })
  })
})
