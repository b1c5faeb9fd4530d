// @versions 3.10.8 4.0.5 4.2.5 4.3

import {afterAll, beforeAll, describe, expect, inject, it, vi} from 'vitest'

import {callApi} from '../helpers/broker/api.ts'
import {type Broker, startBroker} from '../helpers/broker/index.ts'
import {
  compareChanges,
  compareOutcomes,
  compareRows,
  type ParityCase,
  sortJsonKeys,
  stripUsage,
} from '../helpers/live/compare.ts'
import {sendRequest} from '../helpers/live/requests.ts'
import {broker} from '../helpers/live/shared_broker.ts'
import {getSharedCluster} from '../helpers/live/shared_cluster.ts'
import {asRmqctl, createToolLink, evalErlang, runRabbitmqctl, runRmqctl, toSortedRows} from '../helpers/live/tools.ts'
import {isVersionAtLeast} from '../helpers/live/version.ts'

const version = inject('version')
const isOld = version.startsWith('3.')
/** From 4.3 on the commands and their messages are about all queue types on Raft. */
const isGeneral = isVersionAtLeast('4.3')
const tool = 'rabbitmq-queues'
const json = ['--formatter', 'json']
const run = (broker: Broker, ...args: string[]) => runRmqctl(broker, args, {link: createToolLink(tool)})

const vhost = 'rep ä/b "c"'
const v = encodeURIComponent(vhost)
const p = ['-p', vhost]
const pair = 'pair ä/b "c"'
const identity = (text: string) => text
const sorted = (text: string) => text.replaceAll(/^,/gm, '').split('\n').map(sortJsonKeys).sort().join('\n')
/** Removes the Raft indexes and the leader, which may change at any time. */
const settled = (text: string) => text.replace(/-?\b\d+\b/g, '0')

/** The API does not report when a rebalancing ends, and the broker refuses another until then. It holds this lock meanwhile. */
const awaitRebalancing = async (broker: Broker) =>
  void (await evalErlang(broker, 'global:trans({rebalance_queues, self()}, fun() -> ok end)'))

const polling = {timeout: 60_000, interval: 100}

describe.skipIf(isOld)('the replicas of quorum queues in a cluster of three', () => {
  const [one, two, three] = [{}, {}, {}] as [Broker, Broker, Broker]
  /** The nodes that have a replica of each queue. */
  let layout: Record<string, Broker[]>

  beforeAll(async () => {
    const {nodes} = await getSharedCluster()
    for (const [i, broker] of [one, two, three].entries()) Object.assign(broker, nodes[i])
    layout = {solo: [one], [pair]: [one, two], 'pair.other': [one, two], full: [one, two, three]}
    await callApi(one, 'PUT', `/vhosts/${v}`, {})
    await callApi(one, 'PUT', `/queues/${v}/classic`, {durable: true})
    await callApi(one, 'PUT', `/queues/${v}/stream`, {durable: true, arguments: {'x-queue-type': 'stream'}})
  })
  afterAll(() => callApi(one, 'DELETE', `/vhosts/${v}`))

  const quorum = {durable: true, arguments: {'x-queue-type': 'quorum', 'x-quorum-initial-group-size': 1}}

  /** Reads the members of each queue from its Raft leader. */
  async function readRaftMembers(): Promise<Record<string, string[]>> {
    const queues = `rabbit_amqqueue:list(base64:decode("${Buffer.from(vhost).toString('base64')}"))`
    const nodes = 'lists:sort([N || {_, N} <- element(2, ra:members(amqqueue:get_pid(Q)))])'
    const pairs = `[{element(4, amqqueue:get_name(Q)), ${nodes}} || Q <- ${queues}, amqqueue:get_type(Q) =:= rabbit_quorum_queue]`
    const encoded = await evalErlang(
      one,
      `base64:encode(iolist_to_binary(rabbit_json:encode(maps:from_list(${pairs}))))`,
    )
    return JSON.parse(Buffer.from(encoded.slice('<<"'.length, -'">>'.length), 'base64').toString())
  }

  /**
   * Reads the members of each queue when the metadata store agrees with Raft. A queue repairs its metadata periodically. If
   * that overlaps with a change, 4.0.5 lists a new member twice, or a removed one again, until the next repair.
   */
  const members = () =>
    vi.waitFor(async () => {
      const inRaft = await readRaftMembers()
      const {body} = await callApi(one, 'GET', `/queues/${v}?disable_stats=true&enable_queue_totals=true`)
      const queues = (body as {name: string; members: string[]; type: string}[]).filter(({type}) => type === 'quorum')
      expect(Object.fromEntries(queues.map(({name, members}) => [name, members.toSorted()]))).toEqual(inRaft)
      return inRaft
    }, polling)

  /** Waits until all members are voters and have committed the last change. Until then, Raft refuses the next one. */
  const awaitCommitted = (name: string) =>
    vi.waitFor(async () => {
      const {body} = await callApi(one, 'GET', `/queues/quorum/${v}/${encodeURIComponent(name)}/status`)
      const last = body.find((member: Record<string, unknown>) => member['Raft State'] === 'leader')['Last Log Index']
      for (const member of body) expect(member).toMatchObject({Membership: 'voter', 'Commit Index': last})
    }, polling)

  async function prepare() {
    const now = await members()
    for (const [name, brokers] of Object.entries(layout)) {
      const path = `/${v}/${encodeURIComponent(name)}`
      const desired = brokers.map(({node}) => node)
      // A queue that has lost its first replica is declared again, because adding one back may take longer than a request.
      const isComplete = now[name]?.includes(one.node)
      if (now[name] && !isComplete) await callApi(one, 'DELETE', `/queues${path}`)
      if (!isComplete) await callApi(one, 'PUT', `/queues${path}`, quorum)
      const present = (isComplete && now[name]) || [one.node]
      const change = (method: string, action: string) => async (node: string) => {
        await awaitCommitted(name)
        await sendRequest(one, method, `/queues/quorum${path}/replicas/${action}`, {node})
        await members()
      }
      for (const node of desired.filter((node) => !present.includes(node))) await change('POST', 'add')(node)
      for (const node of present.filter((node) => !desired.includes(node))) await change('DELETE', 'delete')(node)
    }
    const desired = Object.entries(layout).map(([name, brokers]) => [name, brokers.map(({node}) => node).sort()])
    expect(await members()).toEqual(Object.fromEntries(desired))
    for (const name of Object.keys(layout)) await awaitCommitted(name)
  }

  /** Replaces `node1` to `node3`, because the names of the nodes are known only after their start. */
  const placed = (cases: Omit<ParityCase, 'tool'>[], steady = identity): ParityCase[] => {
    const all = cases.map((each) => ({tool, normalize: steady, ...each}))
    beforeAll(() => {
      for (const each of all)
        each.args = each.args.map((arg) => ({node1: one, node2: two, node3: three})[arg]?.node ?? arg)
    })
    return all
  }

  describe('side by side: changes', () => {
    const cases: Omit<ParityCase, 'tool'>[] = [
      {args: ['add_member', ...p, pair, 'node3']},
      {args: ['add_member', ...p, pair, 'node3', ...json]},
      {args: ['add_member', ...p, 'solo', 'node2', '-q', '--membership', 'voter']},
      {args: ['add_member', ...p, 'solo', 'node2', '--membership', 'promotable', '-t', '20']},
      {args: ['delete_member', ...p, pair, 'node2']},
      {args: ['delete_member', ...p, pair, 'node2', ...json]},
      {args: ['delete_member', ...p, 'full', 'node3', '-s']},
      {args: ['delete_member', ...p, 'solo', 'node1']},
      {args: ['grow', 'node3', 'all']},
      {args: ['grow', 'node3', 'even']},
      {args: ['grow', 'node3', 'all', ...json, '--queue-pattern', '^pair']},
      {args: ['grow', 'node3', 'all', '-q', '--queue-pattern', 'r.o']},
      {args: ['grow', 'node3', 'all', '-s', '--queue-pattern', 'ä.b']},
      {args: ['grow', 'node3', 'all', '--queue-pattern', 'ä/b', '--membership', 'voter']},
      {args: ['grow', 'node3', 'even', '--vhost-pattern', '^rep', '--formatter', 'csv']},
      {args: ['grow', 'node3', 'all', '--formatter', 'erlang', '--queue-pattern', 'other$']},
      {args: ['grow', 'node3', 'all', '--errors-only']},
      {args: ['shrink', 'node2']},
      {args: ['shrink', 'node3', ...json]},
      {args: ['shrink', 'node3', '--formatter', 'csv']},
      {args: ['shrink', 'node1', '--errors-only', '-q']},
    ]
    compareChanges(one, {prepare, state: members}, placed(cases, sorted))
  })

  describe('side by side: commands that change nothing', () => {
    beforeAll(prepare)
    compareOutcomes(
      one,
      placed([
        {args: ['add_member', ...p, 'full', 'node3']},
        {args: ['add_member', ...p, 'full', 'node3', '--dry-run']},
        {args: ['add_member', ...p, 'full', 'x@y', '--dry-run']},
        {args: ['add_member', ...p, 'nope', 'node3']},
        {args: ['add_member', '-p', 'nope', 'full', 'node3']},
        {args: ['add_member', ...p, 'classic', 'node3']},
        {args: ['add_member', ...p, 'stream', 'node3']},
        {args: ['add_member', ...p, 'full', 'x@y']},
        {args: ['add_member', ...p, 'full', 'x@y', '--membership', 'x']},
        {args: ['add_member', ...p, 'full']},
        {args: ['delete_member', ...p, pair, 'node3']},
        {args: ['delete_member', ...p, 'nope', 'x@y']},
        {args: ['delete_member', ...p, 'classic', 'x@y']},
        {args: ['delete_member', ...p, 'full', 'x@y']},
        {args: ['delete_member', ...p, 'stream', 'x@y']},
        {args: ['delete_member', ...p, 'full', 'x@y', 'z']},
        {args: ['grow', 'node3', 'even', '--vhost-pattern', 'nope']},
        {args: ['grow', 'node1', 'all']},
        {args: ['grow', 'node3', 'all', '--membership', 'x']},
        {args: ['grow', 'x@y', 'all']},
        {args: ['grow', 'node3', 'some']},
        {args: ['grow', 'node3']},
        {args: ['shrink', 'x@y']},
        {args: ['shrink', 'x@y', ...json]},
        {args: ['shrink', 'x@y', '--errors-only']},
        {args: ['shrink']},
        {args: ['grow', 'node1', 'all', '--queue-pattern', '(']},
        {args: ['grow', 'node3', 'all', '--dry-run']},
        {args: ['grow', 'x@y', 'all', '--dry-run']},
        {args: ['shrink', 'x@y', '--dry-run']},
      ]),
    )
  })

  describe('side by side: states', () => {
    beforeAll(prepare)
    const q = ['quorum_status', ...p]
    compareRows(
      one,
      placed(
        [
          {args: [...q, 'full', ...json]},
          {args: [...q, 'full', '--formatter', 'erlang']},
          {args: [...q, 'full', '--formatter', 'string']},
          {args: [...q, pair, ...json]},
          {args: [...q, 'full', '-q', ...json, '-n', 'node2']},
          {args: [...q, 'full', ...json, '-n', 'node2']},
        ],
        settled,
      ),
    )
    compareOutcomes(
      one,
      placed([
        {args: [...q, 'classic']},
        {args: [...q, 'stream']},
        {args: [...q, 'nope']},
        {args: ['quorum_status', '-p', 'nope', 'nope', '-q']},
        {args: [...q, 'full', '--dry-run']},
        {args: [...q]},
        {args: [...q, 'full', 'x']},
      ]),
    )

    it('prints the rows of quorum_status as a table', async () => {
      const {stdout} = await run(one, ...q, 'solo')
      expect(stdout).toContain(`Status of ${isGeneral ? 'queue' : 'quorum queue'} solo on node ${one.node} ...`)
      expect(stdout).toMatch(new RegExp(`^│ ${one.node} +│ leader +│ voter +│ \\d`, 'm'))
    })
  })

  it('reports the node that is down', async () => {
    const unstable = expect.stringContaining('\terror: {error,non_stable_members}\n')
    await prepare()
    await two.rabbitmqctl('stop_app')
    try {
      const [actual, expected] = await Promise.all([
        run(one, 'quorum_status', ...p, 'full', ...json),
        runRabbitmqctl(one, ['quorum_status', ...p, 'full', ...json], {tool}),
      ])
      expect(toSortedRows(settled(actual.stdout))).toEqual(toSortedRows(settled(expected.stdout)))
      expect(actual.stdout).toMatch(/"Raft State":"(noproc|nodedown)"/)

      const grown = ['grow', two.node, 'all']
      const [rmqctlResult, other] = [await run(one, ...grown), await runRabbitmqctl(one, grown, {tool})]
      expect({...rmqctlResult, stderr: ''}).toEqual({...other, stderr: ''})

      if (!isGeneral) return
      for (const [args, desired] of [
        [['grow', three.node, 'all', '--queue-pattern', '^pair\\.'], {exitCode: 0, stdout: unstable}],
        [['shrink', one.node], {exitCode: 0, stdout: unstable}],
        [['shrink', two.node], {exitCode: 69, stderr: `Error:\n{:node_not_running, :"${two.node}"}\n`}],
      ] as const) {
        const expected = await runRabbitmqctl(one, [...args], {tool})
        const actual = await run(one, ...args)
        expect({...actual, stdout: sorted(actual.stdout)}).toEqual({...expected, stdout: sorted(expected.stdout)})
        expect(actual).toMatchObject(desired)
      }
    } finally {
      await two.rabbitmqctl('start_app')
    }
  })

  describe('side by side: leaders', () => {
    const names = Array.from({length: 6}, (_, i) => `lead${i}`)
    beforeAll(async () => {
      const queueArguments = {
        'x-queue-type': 'quorum',
        'x-quorum-initial-group-size': 3,
        'x-queue-leader-locator': 'client-local',
      }
      for (const name of names)
        await callApi(one, 'PUT', `/queues/${v}/${name}`, {durable: true, arguments: queueArguments})
      for (const name of [...Object.keys(layout), ...names]) await awaitCommitted(name)
    })
    afterAll(async () => {
      for (const name of names) await callApi(one, 'DELETE', `/queues/${v}/${name}`)
    })

    it('are spread evenly', async () => {
      const {stdout, exitCode} = await run(one, 'rebalance', 'all', '--formatter', 'json', '-t', '60')
      expect(exitCode).toBe(0)
      const {value} = JSON.parse(stdout) as {value: ([string, unknown][] | Record<string, unknown>)[]}
      const members = (row: (typeof value)[number]) => (Array.isArray(row) ? Object.fromEntries(row) : row)
      const counts = value.map((row) => Number(members(row)['Number of quorum queues']))
      expect(counts.reduce((sum, count) => sum + count, 0)).toBe(Object.keys(layout).length + names.length)
      expect(Math.max(...counts)).toBeLessThan(names.length)
      await awaitRebalancing(one)
      const expected = await runRabbitmqctl(one, ['rebalance', 'all', ...json], {tool})
      expect(expected.exitCode).toBe(0)
      expect(JSON.parse(expected.stdout).value).toHaveLength(value.length)
    })
  })
})

describe('the replicas of quorum queues on one node', () => {
  beforeAll(async () => {
    await callApi(broker, 'PUT', `/vhosts/${v}`, {})
    await callApi(broker, 'PUT', `/queues/${v}/qq`, {durable: true, arguments: {'x-queue-type': 'quorum'}})
    await callApi(broker, 'PUT', `/queues/${v}/classic`, {durable: true})
  })
  afterAll(() => callApi(broker, 'DELETE', `/vhosts/${v}`))

  describe.runIf(version === '3.10.8')('on a version that cannot change them over HTTP', () => {
    const lacking = 'Error: RabbitMQ 3.10.8 does not have replica management over HTTP, added in 3.11.19.\n'
    for (const args of [
      ['add_member', '-q', ...p, 'qq', broker.node],
      ['delete_member', '-q', ...p, 'qq', broker.node],
      ['shrink', '-q', broker.node],
    ]) {
      it(`fails with that reason: ${args.join(' ')}`, async () => {
        expect(await run(broker, ...args)).toEqual({exitCode: 69, stdout: '', stderr: lacking})
      })
    }

    it('quorum_status prints what the API has', async () => {
      const args = ['quorum_status', ...p, 'qq', ...json]
      const actual = await runRmqctl(broker, ['queues', ...args], asRmqctl)
      const expected = await runRabbitmqctl(broker, args, {tool})
      const [[rmqctlResult], [other]] = [JSON.parse(actual.stdout), JSON.parse(expected.stdout)]
      expect(Object.keys(rmqctlResult)).toEqual(Object.keys(other))
      expect(rmqctlResult).toMatchObject({'Node Name': broker.node, 'Raft State': 'leader', 'Log Index': '', Term: ''})
      expect(actual.stderr).toMatch(
        /^Warning: the management API of RabbitMQ 3\.10\.8 .* the other columns are empty\.\n$/,
      )
    })
  })

  describe('side by side', () => {
    const upgrade = 'rabbitmq-upgrade'
    const machine = ['erlang', 'string'].map((name) => ['--formatter', name])
    // The tools run one after the other, because a broker refuses to rebalance twice at the same time.
    compareChanges(broker, {prepare: async () => undefined, state: () => awaitRebalancing(broker)}, [
      {tool, args: ['rebalance', 'all', ...json]},
      ...machine.map((options): ParityCase => ({tool, args: ['rebalance', 'all', ...options]})),
      {tool: upgrade, args: ['post_upgrade']},
      {tool: upgrade, args: ['post_upgrade', '-q']},
      {tool: upgrade, args: ['post_upgrade', ...json]},
      ...machine.map((options): ParityCase => ({tool: upgrade, args: ['post_upgrade', ...options]})),
    ])
    compareOutcomes(broker, [
      {tool, args: ['rebalance', 'all', '--dry-run']},
      // The usage line has the queue types of the newest version.
      {tool, args: ['rebalance'], normalize: stripUsage},
      {tool, args: ['rebalance', 'all', 'x'], normalize: stripUsage},
      {tool, args: ['rebalance', 'x']},
      {tool, args: ['rebalance', 'x', ...json]},
      {tool: upgrade, args: ['post_upgrade', 'x']},
      {tool, args: ['quorum_status', ...p, 'classic']},
      {tool, args: ['quorum_status', ...p, 'nope']},
      {tool, args: ['quorum_status', '-p', 'nope', 'nope', '-q']},
      {tool: 'rabbitmq-diagnostics', args: ['quorum_status', ...p, 'nope', '-s']},
    ])

    it('rebalance all prints its table', async () => {
      const {stdout} = await run(broker, 'rebalance', 'all')
      expect(stdout).toMatch(/^Re-balancing leaders of all queues\.\.\.\n┌/)
      expect(stdout).toMatch(/^│ Node name +│ Number of quorum queues │/m)
      expect(stdout).toMatch(new RegExp(`^│ ${broker.node} +│ [1-9]`, 'm'))
    })
  })

  for (const args of [
    ['rebalance', 'all', '--queue-pattern', '^a'],
    ['rebalance', 'all', '--vhost-pattern', 'x'],
  ]) {
    it(`refuses ${args.join(' ')}`, async () => {
      const stderr = 'Error: the management API can only rebalance all queues at once: omit the patterns.\n'
      expect(await run(broker, ...args)).toEqual({exitCode: 69, stdout: '', stderr})
    })
  }
})

describe.skipIf(version === '3.10.8')('a broker that allows no changes of replicas', () => {
  it('makes every such command fail with that reason', async () => {
    const config = ['management.restrictions.quorum_queue_replica_operations.disabled = true']
    const broker = await startBroker({version, config})
    try {
      await callApi(broker, 'PUT', '/queues/%2F/qq', {durable: true, arguments: {'x-queue-type': 'quorum'}})
      for (const args of [
        ['add_member', 'qq', broker.node],
        ['delete_member', 'qq', broker.node],
        ['shrink', broker.node],
      ]) {
        const {exitCode, stderr} = await run(broker, ...args)
        expect(exitCode).toBe(69)
        expect(stderr).toMatch(
          /^Error: the broker configuration forbids changes to replicas over the management API: .*\n$/,
        )
      }
    } finally {
      await broker.stop()
    }
  })
})
