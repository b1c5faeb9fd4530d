import {describe, expect, it} from 'vitest'

import {testHealthCheck} from '../../helpers/base_commands.ts'
import {management, mockOverview, notFound} from '../../helpers/management.ts'
import {run} from '../../helpers/run.ts'

const get = () => management().get('/api/health/checks/alarms')
const alarms = [
  {node: 'rabbit@two', resource: 'disk space'},
  {node: 'rabbit@one', resource: 'memory'},
]
const mockActiveAlarms = () =>
  get().reply(503, {status: 'failed', reason: 'There are alarms in effect in the cluster', alarms})

describe('check_alarms', () => {
  testHealthCheck({
    coversBaseClass: true,
    argv: ['diagnostics', 'check_alarms'],
    banner: 'Asking node rabbit@one to report any local resource alarms ...',
    passes: {
      arrange: () => get().reply(200, {status: 'ok'}),
      message: 'Node rabbit@one reported no alarms, local or clusterwide',
    },
    fails: {
      arrange: mockActiveAlarms,
      message: 'Free disk space alarm on node rabbit@two\nMemory alarm on node rabbit@one',
      json: {
        result: 'error',
        global: ['Free disk space alarm on node rabbit@two'],
        local: ['Memory alarm on node rabbit@one'],
        message: 'Node rabbit@one reported alarms',
      },
    },
  })

  it('reads the alarms from the list of nodes if the version has no health checks', async () => {
    mockOverview('3.8.9')
    get().reply(404, notFound)
    management()
      .get('/api/nodes')
      .query({columns: 'name,running,mem_alarm,disk_free_alarm'})
      .reply(200, [{name: 'rabbit@one', mem_alarm: false, disk_free_alarm: true}, {name: 'rabbit@two'}])
    expect(await run('diagnostics', 'check_alarms', '-q')).toEqual({
      exitCode: 69,
      stdout: '',
      stderr: 'Free disk space alarm on node rabbit@one\n',
    })
  })

  it('fails if the broker cannot run the check', async () => {
    mockOverview()
    get().reply(500, {error: 'internal', reason: 'timeout'})
    expect(await run('diagnostics', 'check_alarms', '-s')).toMatchObject({exitCode: 69, stdout: ''})
  })
})
