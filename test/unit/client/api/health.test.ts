import {describe, expect, it} from 'vitest'
import {management, mockOverview} from '../../../helpers/management.ts'
import {mockNetwork} from '../../../helpers/network.ts'
import {run} from '../../../helpers/run.ts'

mockNetwork()

/** Mocks a cluster with the virtual hosts `/` and `orders`, whose health checks report `result`. */
function mockCluster(version: string, tag: string, accessible: string[], result: object = {status: 'ok'}): void {
  mockOverview(version)
  const responses: [RegExp, object][] = [
    [/^\/api\/whoami/, {name: 'watch', tags: [tag]}],
    [/^\/api\/nodes/, [{name: 'rabbit@one'}, {name: 'rabbit@two'}]],
    [/^\/api\/vhosts/, [{name: '/'}, {name: 'orders'}]],
    [/^\/api\/exchanges/, accessible.map((vhost) => ({vhost}))],
  ]
  for (const [path, body] of responses) management().get(path).optionally().reply(200, body)
  management()
    .get(/^\/api\/health\/checks\//)
    .reply('queues' in result ? 503 : 200, result)
}

const quorumCheck = ['diagnostics', 'check_if_node_is_quorum_critical']
const leaderCheck = ['diagnostics', 'check_for_quorum_queues_without_an_elected_leader', '.*']

describe.each([
  [quorumCheck],
  [[...leaderCheck, '--across-all-vhosts']],
  [['upgrade', 'await_online_quorum_plus_one']],
])('a pass of %j', (argv) => {
  it.each([
    ['monitoring', "give it permissions in 'orders'"],
    ['management', 'give the user the monitoring tag'],
  ])('does not count from a %s user who may not see a virtual host', async (tag, remedy) => {
    mockCluster('4.3.7', tag, ['/'])
    expect(await run(...argv)).toMatchObject({exitCode: 77, stderr: expect.stringContaining(remedy)})
  })

  it.each([
    ['4.3.7', 'administrator', []],
    ['4.4.2', 'monitoring', ['/', 'orders']],
    ['4.3.6', 'monitoring', ['/']],
  ])('counts on %s from a %s user with permissions in %j', async (version, tag, accessible) => {
    mockCluster(version, tag, accessible)
    expect(await run(...argv)).toMatchObject({exitCode: 0, stderr: ''})
  })
})

describe('a user who does not see every virtual host', () => {
  it.each([
    ['a failure', quorumCheck, {status: 'failed', queues: [{readable_name: 'q'}]}, 69],
    ['the pass of a single node', quorumCheck, {status: 'ok', reason: 'single node cluster'}, 0],
    ['the pass of one virtual host', leaderCheck, {status: 'ok'}, 0],
  ])('gets %s', async (_, argv, result, exitCode) => {
    mockCluster('4.4.2', 'management', ['/'], result)
    expect(await run(...argv)).toMatchObject({exitCode})
  })

  it.each([
    ['4.4.2', 'management', 77],
    ['4.3.9', 'management', 77],
    ['4.4.1', 'management', 0],
    ['4.4.2', 'monitoring', 0],
  ])('checks the virtual hosts on %s with the %s tag: exit code %i', async (version, tag, exitCode) => {
    mockCluster(version, tag, ['/'])
    expect(await run('diagnostics', 'check_virtual_hosts')).toMatchObject({exitCode})
  })
})
