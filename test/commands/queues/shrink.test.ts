import {beforeEach, describe, expect, it} from 'vitest'
import {testList} from '../../helpers/base_commands.ts'
import {useFakeClock} from '../../helpers/clock.ts'
import {management, mockNodes, mockOverview, mockWhoami} from '../../helpers/management.ts'
import {omittedQueues} from '../../helpers/network.ts'
import {run} from '../../helpers/run.ts'

const list = () =>
  management()
    .get('/api/queues')
    .query({columns: 'vhost,name,type,members', disable_stats: 'true', enable_queue_totals: 'true', sort: ''})
/** Mocks the list of queues, and the user as an administrator. */
const mockQueues = (queues: object[]) => {
  list().reply(200, queues)
  mockWhoami(['administrator'])
}
const quorum = (name: string, ...members: string[]) => ({vhost: '/', name, type: 'quorum', members})
const remove = (queue: string) =>
  management().delete(`/api/queues/quorum/%2F/${queue}/replicas/delete`, {node: 'rabbit@two'})
const refused = (reason: string) => ({error: 'service_unavailable', reason})
const argv = ['queues', 'shrink', 'rabbit@two']
const status = (queue: string) => management().get(`/api/queues/quorum/%2F/${queue}/status`)
const last = 'error: the last node cannot be removed'

beforeEach(() => void useFakeClock())

describe('queues shrink', () => {
  testList({
    argv,
    banner: 'Shrinking queues on rabbit@two...',
    firstRequest: () =>
      management().get('/api/overview').query({columns: 'node,rabbitmq_version', disable_stats: 'true'}),
    arrangeDryRun: mockOverview,
    arrange() {
      mockOverview()
      mockNodes({'rabbit@one': true, 'rabbit@two': true})
      for (const name of ['a', 'b']) status(name).reply(200, [{Membership: 'voter'}])
      mockQueues([
        quorum('b', 'rabbit@two'),
        quorum('a', 'rabbit@one', 'rabbit@two'),
        quorum('elsewhere', 'rabbit@one'),
        {vhost: '/', name: 'stream', type: 'stream', members: ['rabbit@two']},
      ])
      remove('a').reply(202)
      remove('b').reply(503, refused('last_node'))
    },
    header: 'vhost\tname\tsize\tresult',
    rows: `/\ta\t1\tok\n/\tb\t1\t${last}\n`,
    json: ['{"vhost":"/","name":"a","size":1,"result":"ok"}', `{"vhost":"/","name":"b","size":1,"result":"${last}"}`],
    csv: `"vhost","name","size","result"\n"/","a","1","ok"\n"/","b","1","${last}"\n`,
  })

  it('has a row for a queue whose leader was killed, which the listing with totals omits', async () => {
    mockOverview('4.2.9')
    mockQueues([])
    omittedQueues.push({...quorum('a', 'rabbit@two'), state: 'down', online: []})
    remove('a').reply(503, refused('last_node'))
    expect((await run('-s', ...argv)).stdout).toBe(`/\ta\t1\t${last}\n`)
  })

  it('refers to quorum queues up to 4.2, and does not check the node', async () => {
    mockOverview('4.2.9')
    mockQueues([quorum('a', 'rabbit@one', 'rabbit@two')])
    remove('a').reply(202)
    const stdout = 'Shrinking quorum queues on rabbit@two...\nvhost\tname\tsize\tresult\n/\ta\t1\tok\n'
    expect(await run(...argv)).toEqual({exitCode: 0, stdout, stderr: ''})
  })

  for (const [node, atom] of [
    ['x@y', ':x@y'],
    ['rabbit@my-host', ':"rabbit@my-host"'],
  ] as const) {
    it(`refuses ${node}, which is not running, from 4.3 on`, async () => {
      mockOverview('4.3.0')
      mockNodes({'rabbit@one': true, [node]: false})
      const stderr = `Error:\n{:node_not_running, ${atom}}\n`
      expect(await run('queues', 'shrink', node, '--formatter', 'json')).toEqual({exitCode: 69, stdout: '', stderr})
    })
  }

  it('changes nothing from 4.3 on if a replica cannot vote yet', async () => {
    mockOverview('4.3.0')
    mockNodes({'rabbit@one': true, 'rabbit@two': true})
    mockQueues([quorum('a', 'rabbit@one', 'rabbit@two')])
    status('a').reply(200, [{Membership: 'voter'}, {Membership: 'promotable'}])
    const stdout = '/\ta\t2\terror: {error,non_stable_members}\n'
    expect(await run(...argv, '-s')).toEqual({exitCode: 0, stdout, stderr: ''})
  })

  it('prints only failures with --errors-only', async () => {
    mockOverview('4.2.9')
    mockQueues([quorum('a', 'rabbit@one', 'rabbit@two'), quorum('b', 'rabbit@two')])
    remove('a').reply(202)
    remove('b').reply(503, refused('last_node'))
    expect(await run(...argv, '-s', '--errors-only')).toEqual({exitCode: 0, stdout: `/\tb\t1\t${last}\n`, stderr: ''})
  })

  it('retries if the change came too soon after an election', async () => {
    mockOverview('4.2.9')
    mockQueues([quorum('a', 'rabbit@one', 'rabbit@two')])
    remove('a').reply(503, refused('cluster_change_not_permitted'))
    remove('a').reply(202)
    expect(await run(...argv, '-s')).toEqual({exitCode: 0, stdout: '/\ta\t1\tok\n', stderr: ''})
  })

  it('retries only once', async () => {
    mockOverview('4.2.9')
    mockQueues([quorum('a', 'rabbit@one', 'rabbit@two')])
    remove('a').times(2).reply(503, refused('cluster_change_not_permitted'))
    const stdout = '/\ta\t2\terror: cluster_change_not_permitted\n'
    expect(await run(...argv, '-s')).toEqual({exitCode: 0, stdout, stderr: ''})
  })

  it('prints an empty line if there is nothing to change', async () => {
    mockOverview('4.2.9')
    mockQueues([quorum('a', 'rabbit@one')])
    expect(await run(...argv, '-q')).toEqual({exitCode: 0, stdout: '\n', stderr: ''})
  })

  it('prints no rows if the response is interrupted', async () => {
    mockOverview('4.2.9')
    mockQueues([quorum('a', 'rabbit@one', 'rabbit@two'), quorum('b', 'rabbit@one', 'rabbit@two')])
    remove('a').reply(202)
    remove('b').reply(500, {error: 'internal', reason: 'x'})
    expect(await run(...argv, '-q')).toMatchObject({exitCode: 69, stdout: ''})
  })

  it('reports that the version cannot change replicas over HTTP', async () => {
    mockOverview('3.10.8')
    mockQueues([quorum('a', 'rabbit@two')])
    remove('a').reply(405)
    const {exitCode, stderr} = await run(...argv, '-q')
    expect(exitCode).toBe(69)
    expect(stderr).toMatch(/^Error: RabbitMQ 3\.10\.8 does not have replica management over HTTP/)
  })

  it('refuses a user with limited permissions, who sees only some queues', async () => {
    mockOverview('4.2.9')
    list().reply(200, [])
    mockWhoami(['monitoring'])
    const {exitCode, stdout, stderr} = await run('-q', ...argv)
    expect({exitCode, stdout}).toEqual({exitCode: 77, stdout: ''})
    expect(stderr).toMatch(/^Error: user 'guest' can see only the queues in the virtual hosts that it can access: /)
  })
})
