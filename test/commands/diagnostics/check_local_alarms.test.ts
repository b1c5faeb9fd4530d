import {describe, expect, it} from 'vitest'

import {testHealthCheck} from '../../helpers/base_commands.ts'
import {management, mockNodes, mockOverview, notFound, origin} from '../../helpers/management.ts'
import {run} from '../../helpers/run.ts'

const argv = ['diagnostics', 'check_local_alarms']
const get = () => management().get('/api/health/checks/local-alarms')
const both = [
  {node: 'rabbit@one', resource: 'memory'},
  {node: 'rabbit@two', resource: 'disk space'},
]
const failed = (alarms: object[]) => ({status: 'failed', reason: 'There are alarms in effect', alarms})

describe('check_local_alarms', () => {
  testHealthCheck({
    argv,
    version: '3.10.8',
    banner: 'Asking node rabbit@one to report any local resource alarms ...',
    passes: {arrange: () => get().reply(200, {status: 'ok'}), message: 'Node rabbit@one reported no local alarms'},
    fails: {
      arrange: () => get().reply(503, failed(both.slice(0, 1))),
      message: 'Error:\nMemory alarm on node rabbit@one',
      json: {
        local: ['Memory alarm on node rabbit@one'],
        message: 'Node rabbit@one reported local alarms',
        result: 'error',
      },
    },
  })

  it('reports only the alarms of the node given by -n', async () => {
    mockOverview('3.10.8')
    mockNodes({'rabbit@two': true})
    management().get('/api/health/checks/alarms').reply(503, failed(both))
    expect(await run(...argv, '-q', '--url', origin, '-n', 'rabbit@two')).toEqual({
      exitCode: 69,
      stdout: '',
      stderr: 'Error:\nFree disk space alarm on node rabbit@two\n',
    })
  })

  it('reads the alarms from the list of nodes if the version has no health checks', async () => {
    mockOverview('3.8.9')
    get().reply(404, notFound)
    const all = ['rabbit@one', 'rabbit@two'].map((name) => ({name, disk_free_alarm: name === 'rabbit@two'}))
    management().get('/api/nodes').query({columns: 'name,running,mem_alarm,disk_free_alarm'}).reply(200, all)
    const stdout = 'Node rabbit@one reported no local alarms\n'
    expect(await run(...argv, '-q')).toEqual({exitCode: 0, stdout, stderr: ''})
  })

  it('checks nothing from 4.3 on, and reports it', async () => {
    mockOverview('4.3.0')
    expect(await run(...argv)).toEqual({
      exitCode: 0,
      stdout:
        'This command is DEPRECATED and is a no-op. It will be removed in a future version.\nNode rabbit@one reported no local alarms\n',
      stderr: '',
    })
  })
})
