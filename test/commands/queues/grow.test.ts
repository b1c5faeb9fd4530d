import {describe, expect, it} from 'vitest'

import {testList} from '../../helpers/base_commands.ts'
import {management, mockOverview, mockWhoami, notFound, specialChars} from '../../helpers/management.ts'
import {run} from '../../helpers/run.ts'

const nodes = () => management().get('/api/nodes').query({columns: 'name,running', disable_stats: 'true'})
function expectNode(version = '4.2.9') {
  nodes().reply(200, [{name: 'rabbit@two', running: true}])
  mockOverview(version)
}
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
const post = (queue: string, body: Record<string, string> = {node: 'rabbit@two'}) =>
  management().post(`/api/queues/quorum/%2F/${queue}/replicas/add`, body)
const status = (queue: string) => management().get(`/api/queues/quorum/%2F/${queue}/status`)
const argv = ['queues', 'grow', 'rabbit@two', 'all']
const refused = (reason: string) => ({error: 'service_unavailable', reason})

describe('queues grow', () => {
  testList({
    argv,
    banner: 'Growing all queues on rabbit@two...',
    firstRequest: nodes,
    arrangeDryRun: () => expectNode('4.3.6'),
    arrange() {
      expectNode('4.3.6')
      mockQueues([
        quorum('b', 'rabbit@one'),
        quorum('a', 'rabbit@one', 'rabbit@three'),
        quorum('there', 'rabbit@two'),
        {vhost: '/', name: 'classic', type: 'classic'},
        {vhost: '/', name: 'stream', type: 'stream', members: ['rabbit@one']},
      ])
      for (const name of ['a', 'b']) status(name).reply(200, [{Membership: 'voter'}, {Membership: 'non_voter'}])
      post('a').reply(204)
      post('b').reply(503, refused('noproc'))
    },
    header: 'vhost\tname\tsize\tresult',
    rows: '/\ta\t3\tok\n/\tb\t1\terror: noproc\n',
    json: [
      '{"vhost":"/","name":"a","size":3,"result":"ok"}',
      '{"vhost":"/","name":"b","size":1,"result":"error: noproc"}',
    ],
    csv: '"vhost","name","size","result"\n"/","a","3","ok"\n"/","b","1","error: noproc"\n',
  })

  it('counts a replica once if the broker lists it twice', async () => {
    expectNode('4.0.5')
    mockQueues([
      quorum('odd', 'rabbit@one', 'rabbit@one'),
      quorum('even', 'rabbit@three', 'rabbit@one', 'rabbit@three'),
    ])
    post('even').reply(204)
    const outcome = await run('queues', 'grow', 'rabbit@two', 'even', '-s')
    expect(outcome).toEqual({exitCode: 0, stdout: '/\teven\t3\tok\n', stderr: ''})
  })

  it('refers to quorum queues up to 4.2', async () => {
    expectNode()
    mockQueues([quorum('a', 'rabbit@one')])
    post('a').reply(204)
    const stdout = 'Growing all quorum queues on rabbit@two...\nvhost\tname\tsize\tresult\n/\ta\t2\tok\n'
    expect(await run(...argv)).toEqual({exitCode: 0, stdout, stderr: ''})
  })

  for (const [description, code, body] of [
    ['a replica is not a voter yet', 200, [{Membership: 'voter'}, {Membership: 'promotable'}]],
    ['a replica is missing', 200, [{Membership: 'voter'}, {Membership: ''}]],
    ['the queue was deleted', 404, notFound],
    ['the queue is not one any more', 503, {status: 'failed', reason: 'not_quorum_queue'}],
  ] as const) {
    it(`changes nothing from 4.3 on if ${description}`, async () => {
      expectNode('4.3.0')
      mockQueues([quorum('a', 'rabbit@one', 'rabbit@three')])
      status('a').reply(code, body)
      const stdout = '/\ta\t2\terror: {error,non_stable_members}\n'
      expect(await run(...argv, '-s')).toEqual({exitCode: 0, stdout, stderr: ''})
    })
  }

  it('sends the change even if the user may not read the status of the queue', async () => {
    expectNode('4.3.0')
    mockQueues([quorum('a', 'rabbit@one')])
    status('a').twice().reply(401, {error: 'not_authorised', reason: 'User not authorised to access virtual host'})
    post('a').reply(204)
    expect(await run(...argv, '-s')).toEqual({exitCode: 0, stdout: '/\ta\t2\tok\n', stderr: ''})
  })

  it('changes nothing if Erlang versions disagree on whether the pattern matches a queue', async () => {
    expectNode()
    mockQueues([quorum('a', 'rabbit@one'), quorum('ärzte', 'rabbit@one')])
    expect(await run(...argv, '--queue-pattern', '^\\w')).toMatchObject({
      exitCode: 65,
      stderr: expect.stringContaining("matches 'ärzte'"),
    })
  })

  it('grows a queue with a non-ASCII name that the pattern matches on every Erlang version', async () => {
    expectNode()
    mockQueues([quorum('büro', 'rabbit@one')])
    post(encodeURIComponent('büro')).reply(204)
    expect(await run(...argv, '-s', '--queue-pattern', '^\\w')).toEqual({
      exitCode: 0,
      stdout: '/\tbüro\t2\tok\n',
      stderr: '',
    })
  })

  it('prints no rows if the response is interrupted', async () => {
    expectNode('4.3.0')
    mockQueues([quorum('a', 'rabbit@one')])
    status('a').reply(500, {error: 'internal', reason: 'x'})
    expect(await run(...argv, '-s')).toMatchObject({exitCode: 69, stdout: ''})
  })

  it('changes queues with an even number of replicas', async () => {
    expectNode()
    mockQueues([quorum('odd', 'rabbit@one'), quorum('even', 'rabbit@one', 'rabbit@three')])
    post('even').reply(204)
    expect(await run('queues', 'grow', '-s', 'rabbit@two', 'even')).toMatchObject({
      exitCode: 0,
      stdout: '/\teven\t3\tok\n',
    })
  })

  it('changes queues whose names match, compared by bytes', async () => {
    expectNode()
    mockQueues([quorum(specialChars.name, 'rabbit@one'), quorum('b', 'rabbit@one')])
    post(specialChars.segment).reply(204)
    const {stdout} = await run(...argv, '-s', '--queue-pattern', '^../b', '--vhost-pattern', '^/$')
    expect(stdout).toBe(`/\t${specialChars.name}\t2\tok\n`)
  })

  it('prints only failures with --errors-only', async () => {
    expectNode()
    mockQueues([quorum('a', 'rabbit@one'), quorum('b', 'rabbit@one')])
    post('a').reply(503, refused('timeout'))
    post('b').reply(204)
    const result = 'error: the operation timed out and may not have been completed'
    expect(await run(...argv, '-s', '--errors-only')).toMatchObject({exitCode: 0, stdout: `/\ta\t?\t${result}\n`})
  })

  it('sends the membership', async () => {
    expectNode()
    mockQueues([quorum('a', 'rabbit@one')])
    post('a', {node: 'rabbit@two', membership: 'non_voter'}).reply(204)
    expect(await run(...argv, '-s', '--membership', 'non_voter')).toMatchObject({exitCode: 0, stdout: '/\ta\t2\tok\n'})
  })

  it('prints an empty line if there is nothing to change', async () => {
    expectNode()
    mockQueues([])
    expect(await run(...argv, '-q')).toEqual({exitCode: 0, stdout: '\n', stderr: ''})
  })

  for (const pattern of ['(', '(a)\\1', '(?R)', 'a++']) {
    it(`refuses the pattern ${pattern}, which it cannot parse, before any change`, async () => {
      expectNode()
      mockQueues([quorum('a', 'rabbit@one')])
      const {exitCode, stderr} = await run(...argv, '--queue-pattern', pattern)
      expect(exitCode).toBe(65)
      expect(stderr).toMatch(/^Error: the pattern ".*" cannot be used: [^\n]+\.\n$/)
    })
  }

  it('does not check the pattern if there is nothing to change', async () => {
    expectNode()
    mockQueues([quorum('a', 'rabbit@two')])
    expect(await run(...argv, '-q', '--queue-pattern', '(')).toEqual({exitCode: 0, stdout: '\n', stderr: ''})
  })

  it('refuses an unknown strategy', async () => {
    const {exitCode, stderr} = await run('queues', 'grow', 'rabbit@two', 'some')
    expect(exitCode).toBe(64)
    expect(stderr).toContain(`Error: "strategy 'some' is not recognised."\n`)
  })

  it('refuses a node outside of the cluster', async () => {
    nodes().reply(200, [{name: 'rabbit@one', running: true}])
    const {exitCode, stderr} = await run(...argv)
    expect(exitCode).toBe(64)
    expect(stderr).toMatch(/^Error: node rabbit@two is not a member of the cluster\n/)
  })

  it('reports that the version cannot change replicas over HTTP', async () => {
    expectNode('3.10.8')
    mockQueues([quorum('a', 'rabbit@one')])
    post('a').reply(405)
    const {exitCode, stderr} = await run(...argv, '-q')
    expect(exitCode).toBe(69)
    expect(stderr).toMatch(/^Error: RabbitMQ 3\.10\.8 does not have replica management over HTTP/)
  })

  it('refuses a user with limited permissions, who sees only some queues', async () => {
    expectNode()
    list().reply(200, [])
    mockWhoami(['monitoring'])
    const {exitCode, stdout, stderr} = await run('-q', ...argv)
    expect({exitCode, stdout}).toEqual({exitCode: 77, stdout: ''})
    expect(stderr).toMatch(/^Error: user 'guest' can see only the queues in the virtual hosts that it can access: /)
  })
})
