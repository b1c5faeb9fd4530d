import {describe, expect, it} from 'vitest'
import {useFakeClock} from '../../helpers/clock.ts'
import {management, mockNodes, mockOverview, mockWhoami} from '../../helpers/management.ts'
import {run} from '../../helpers/run.ts'

function mockCluster(version: string, membersByQueue: Record<string, string[] | undefined>) {
  const queues = Object.entries(membersByQueue).map(([name, members]) => ({vhost: '/', name, type: 'quorum', members}))
  management().get('/api/queues').query(true).reply(200, queues)
  mockWhoami(['administrator'])
  mockNodes({stopped: false, one: true, two: true, three: true})
  mockOverview(version)
}
const add = (queue: string, node: string) => management().post(`/api/queues/quorum/%2F/${queue}/replicas/add`, {node})
const grow = (count: string) => run('queues', 'grow_to_count', '-s', count, 'all')

describe('queues grow_to_count', () => {
  it('chooses the running node with the fewest replicas', async () => {
    mockCluster('4.2.5', {a: ['one'], b: ['one']})
    add('a', 'two').reply(204)
    add('b', 'three').reply(204)
    expect(await grow('2')).toEqual({exitCode: 0, stdout: '/\ta\t2\tok\n/\tb\t2\tok\n', stderr: ''})
  })

  it('waits for a new replica to catch up before it adds the next', async () => {
    useFakeClock()
    mockCluster('4.3.6', {a: ['one']})
    for (const Membership of ['voter', 'promotable', 'voter', 'voter'])
      management().get('/api/queues/quorum/%2F/a/status').reply(200, [{Membership}])
    for (const node of ['two', 'three']) add('a', node).reply(204)
    expect((await grow('5')).stdout).toBe('/\ta\t2\tok\n/\ta\t3\tok\n')
  })

  it('gives up on a queue that fails, or whose members are unknown', async () => {
    mockCluster('4.2.5', {a: ['one'], b: undefined})
    add('a', 'two').reply(503, {error: 'service_unavailable', reason: 'noproc'})
    expect((await grow('3')).stdout).toBe('/\ta\t1\terror: noproc\n/\tb\t?\terror: its members are unknown\n')
  })

  it.each(['0', 'x', '2.5'])('rejects the count %s', async (count) => {
    expect(await grow(count)).toMatchObject({exitCode: 64})
  })
})
