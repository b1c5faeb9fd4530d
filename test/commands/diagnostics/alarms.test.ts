import {describe, expect, it} from 'vitest'

import {testNodeInfo} from '../../helpers/base_commands.ts'
import {management, mockOverview, notFound} from '../../helpers/management.ts'
import {run} from '../../helpers/run.ts'

const argv = ['diagnostics', 'alarms']
const banner = 'Asking node rabbit@one to report any known resource alarms ...'
const get = () => management().get('/api/health/checks/alarms')
const alarms = [
  {node: 'rabbit@one', resource: 'file descriptors'},
  {node: 'rabbit@two', resource: 'disk space'},
  {node: 'rabbit@one', resource: 'memory'},
]

describe('alarms', () => {
  const message = 'Node rabbit@one reported no alarms, local or clusterwide'
  const object = {alarms: [], node: 'rabbit@one', result: 'ok'}
  testNodeInfo({argv, banner, arrange: () => get().reply(200, {status: 'ok'}), message, json: object})

  describe('in effect', () => {
    const [limit, disk, memory] = [
      'File descriptor limit alarm on node rabbit@one',
      'Free disk space alarm on node rabbit@two',
      'Memory alarm on node rabbit@one',
    ]
    testNodeInfo({
      argv,
      banner,
      arrange: () => get().reply(503, {status: 'failed', reason: 'There are alarms', alarms}),
      message: [limit, disk, memory].join('\n'),
      json: {global: [disk], local: [limit, memory], message: 'Node rabbit@one reported alarms', result: 'ok'},
    })
  })

  it('reads the alarms from the list of nodes if the version has no health checks', async () => {
    mockOverview('3.8.9')
    get().reply(404, notFound)
    management()
      .get('/api/nodes')
      .query({columns: 'name,running,mem_alarm,disk_free_alarm'})
      .reply(200, [{name: 'rabbit@one', mem_alarm: true, disk_free_alarm: false}])
    const stdout = 'Memory alarm on node rabbit@one\n'
    expect(await run(...argv, '-q')).toEqual({exitCode: 0, stdout, stderr: ''})
  })

  it('fails if the broker cannot check its alarms', async () => {
    mockOverview()
    get().reply(500, {error: 'internal', reason: 'timeout'})
    expect(await run(...argv, '-q')).toMatchObject({exitCode: 69, stdout: ''})
  })
})
