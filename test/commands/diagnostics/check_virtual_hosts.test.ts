import {describe, expect, it} from 'vitest'

import {testHealthCheck} from '../../helpers/base_commands.ts'
import {management, mockNodes, mockOverview, notFound, origin} from '../../helpers/management.ts'
import {run} from '../../helpers/run.ts'

const argv = ['diagnostics', 'check_virtual_hosts']
const get = () => management().get('/api/health/checks/virtual-hosts')
const down = ['orders', 'ä/b "c"']

describe('check_virtual_hosts', () => {
  testHealthCheck({
    argv,
    banner: 'Checking if all vhosts are running on node rabbit@one ...',
    passes: {
      arrange: () => get().reply(200, {status: 'ok'}),
      message: 'Node rabbit@one reported all vhosts as running',
    },
    fails: {
      arrange: () => get().reply(503, {status: 'failed', reason: 'Some virtual hosts are down', 'virtual-hosts': down}),
      message: 'Error:\nSome virtual hosts on node rabbit@one are down:\norders\nä/b "c"',
      json: {down_vhosts: down, result: 'error'},
    },
  })

  it('prints no Erlang term if all virtual hosts run', async () => {
    mockOverview()
    get().reply(200, {status: 'ok'})
    expect(await run(...argv, '-q', '--formatter', 'erlang')).toEqual({exitCode: 0, stdout: '', stderr: ''})
  })

  const vhosts = () =>
    management()
      .get('/api/vhosts')
      .query({columns: 'name,cluster_state', disable_stats: 'true'})
      .reply(200, [
        {name: '/', cluster_state: {'rabbit@one': 'running', 'rabbit@two': 'running'}},
        {name: 'orders', cluster_state: {'rabbit@one': 'running', 'rabbit@two': 'stopped'}},
      ])

  it('reads the state from the list of virtual hosts for another node', async () => {
    mockOverview()
    mockNodes({'rabbit@two': true})
    vhosts()
    expect(await run(...argv, '-q', '--url', origin, '-n', 'rabbit@two')).toEqual({
      exitCode: 69,
      stdout: '',
      stderr: 'Error:\nSome virtual hosts on node rabbit@two are down:\norders\n',
    })
  })

  it('reads the state from the list of virtual hosts if the version has no health checks', async () => {
    mockOverview('3.8.9')
    get().reply(404, notFound)
    vhosts()
    const stdout = 'Node rabbit@one reported all vhosts as running\n'
    expect(await run(...argv, '-q')).toEqual({exitCode: 0, stdout, stderr: ''})
  })
})
