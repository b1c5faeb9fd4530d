import {beforeEach, describe, expect, it, onTestFinished, vi} from 'vitest'
import {computeChecksum} from '../../src/operations/checksums.ts'
import {Io} from '../../src/output/io.ts'
import {useFakeClock} from '../helpers/clock.ts'
import {bootMs, FakeCluster, type FakeNode} from '../helpers/fake_cluster.ts'
import {run, runAs, withStreams} from '../helpers/run.ts'

let cluster: FakeCluster
beforeEach(() => void useFakeClock({minSleepMs: 2000}))

const urls = (...hosts: string[]) => hosts.flatMap((host) => ['--url', `http://${host}:15672`])
const exec = () => ['--exec', `${cluster.program} {node} restart`]
const via = () => ['--via', `${cluster.program} {node}`]
const start = (...args: string[]) => run(...urls('mq1', 'mq2'), 'rolling_restart', ...exec(), ...args)
const restartAll = (...args: string[]) => start('--yes', ...args)
const allRestarts = ['restart mq1', 'restart mq2', 'restart mq3', 'rebalance']
const listRestarts = () => cluster.events.filter((event) => event.startsWith('restart'))
const mirrorNodes = ['rabbit@mq2', 'rabbit@mq3']
const allMirrors = {
  slave_nodes: mirrorNodes,
  synchronised_slave_nodes: mirrorNodes,
  effective_policy_definition: {'ha-mode': 'all'},
}
const upgradeTo = (version: string) => (node: FakeNode) => cluster.restart(node, {version})

/** Runs a function once, as soon as a node has been restarted. */
function afterRestartOf(host: string, action: (node: FakeNode) => unknown) {
  cluster.onRestart = (node) => {
    cluster.restart(node)
    if (node !== cluster.node(host)) return
    cluster.onRestart = (other) => cluster.restart(other)
    action(node)
  }
}

const definition = {durable: true, auto_delete: false, arguments: {}}
const conversionJournal = {
  vhost: '/',
  items: [{kind: 'queue', vhost: '/', name: 'orders', from: definition, to: definition}],
  blockedUsers: [],
}

describe('rolling_restart', () => {
  describe('the command line', () => {
    it.each([
      [[], '--exec is required'],
      [['--exec', 'systemctl restart rabbitmq-server'], 'must contain {node}, {host} or {short_host}'],
      [['--exec', 'ssh {host} {command}'], 'unknown placeholder {command}: use {node}, {host} or {short_host}'],
      [['--exec', 'stop {node} && start {node}'], 'is run without a shell'],
      [['--exec', 'x {node}', '-n', 'rabbit@mq1'], 'restarts all nodes'],
      [['--exec', 'x {node}', '-p', 'orders'], 'omit --vhost'],
      [['--exec', 'x {node}', '--upgrade-to', '9.9'], 'unknown RabbitMQ version 9.9'],
      [['--exec', 'x {node}', '--enable-feature-flags'], 'requires --upgrade-to'],
      [['--exec', 'x {node}', '--timeout', '0'], 'invalid value for --timeout: 0'],
    ])('rejects %j', async (args, message) => {
      expect(await run('rolling_restart', ...args)).toMatchObject({
        exitCode: 64,
        stderr: expect.stringContaining(message),
      })
    })

    it('checks both programs before the first node', async () => {
      cluster = new FakeCluster()
      const missing = await run(
        ...urls('mq1'),
        'rolling_restart',
        '--exec',
        'no-such-program {node}',
        '--yes',
        ...via(),
      )
      expect(missing).toMatchObject({exitCode: 78, stderr: expect.stringContaining('no-such-program of --exec')})
      expect(await restartAll('--via', 'no-such-program')).toMatchObject({exitCode: 78})
      expect(cluster.events).toEqual([])
    })

    it('passes no node name that a program could mistake for a flag', async () => {
      cluster = new FakeCluster()
      cluster.node('mq3').name = 'rabbit@-oProxyCommand=x'
      expect(await restartAll()).toMatchObject({exitCode: 78, stderr: expect.stringContaining('has a host that')})
    })
  })

  describe('the plan', () => {
    beforeEach(() => {
      cluster = new FakeCluster()
      cluster.addQueue('orders', 'classic', {messages: 5, messages_persistent: 5})
      cluster.addQueue('cache', 'classic', {durable: false, node: 'rabbit@mq3'})
      cluster.addQueue('events', 'stream')
      cluster.addQueue('jobs', 'quorum')
    })

    it('is all that --dry-run does', async () => {
      expect(
        await run(...urls('mq2'), 'rolling_restart', '--exec', 'echo {host} --password hunter2', '--dry-run'),
      ).toEqual({
        exitCode: 0,
        stderr: 'Dry run: nothing was changed.\n',
        stdout: `Rolling restart of prod (RabbitMQ 4.2.5):
  1. rabbit@mq1  echo mq1 --password '****'
  2. rabbit@mq3  echo mq3 --password '****'
  3. rabbit@mq2  echo mq2 --password '****'

Non-replicated queues, which are unavailable while their node is down:
  rabbit@mq1, vhost '/': 'orders'

Non-durable queues, which are deleted with their bindings:
  rabbit@mq3, vhost '/': 'cache'

Notes:
  The API shows no replication lag for streams. rmqctl relies on membership, the quorum check and a settling time of 10 seconds.
  Nodes are not drained before they stop, because --via is not set.
`,
      })
    })

    it('needs --yes in a script', async () => {
      expect(await start()).toEqual({
        exitCode: 2,
        stdout: expect.stringContaining('1. rabbit@mq1'),
        stderr: 'Error: nothing was changed: add --yes to restart the nodes.\n',
      })
      expect(cluster.events).toEqual([])
    })

    it('restarts nothing if the operator declines', async () => {
      const canPrompt = vi.spyOn(Io.prototype, 'canPrompt', 'get').mockReturnValue(true)
      onTestFinished(() => canPrompt.mockRestore())
      const {stderr} = await withStreams({stdin: 'n\n'}).run(...urls('mq1'), 'rolling_restart', ...exec())
      expect([stderr, cluster.events]).toEqual([expect.stringContaining('was not confirmed'), []])
    })

    it('runs no program in a dry run, even with --yes', async () => {
      expect(await run(...urls('mq1'), 'rolling_restart', ...exec(), '--yes', '--dry-run')).toMatchObject({
        exitCode: 0,
        stdout: expect.stringContaining('3. rabbit@mq1'),
      })
      expect(cluster.events).toEqual([])
    })

    it.each([
      ['3.12.13', 0.1, [], 2],
      ['3.12.13', 0.1, ['--allow-data-loss'], 0],
      ['3.12.13', 0, [], 0],
      ['3.13.7', 0.1, [], 0],
    ])(
      'on %s, with %d publishes a second to a non-replicated queue and %j, exits with %i',
      async (version, rate, flags, exitCode) => {
        for (const node of cluster.nodes) node.version = version
        cluster.addQueue('busy', 'classic', {message_stats: {publish_details: {avg_rate: rate}}})
        const outcome = await start('--dry-run', ...flags)
        expect(outcome.exitCode, outcome.stderr).toBe(exitCode)
        expect(/'busy'.* can confirm and drop/.test(outcome.stdout)).toBe(version === '3.12.13' && rate > 0)
      },
    )

    it('stops before a node of an old version whose non-replicated queue has got a publisher', async () => {
      for (const node of cluster.nodes) node.version = '3.12.13'
      const queue = cluster.addQueue('busy', 'classic', {node: 'rabbit@mq2'})
      afterRestartOf('mq1', () => Object.assign(queue, {message_stats: {publish_details: {avg_rate: 1}}}))
      expect(await restartAll()).toMatchObject({exitCode: 3, stderr: expect.stringContaining('stop its publishers')})
      expect(listRestarts()).toEqual(['restart mq1'])
    })

    it('names the quorum queues of an old version and Khepri as having no visible lag', async () => {
      cluster.featureFlags = [{name: 'khepri_db', state: 'enabled', stability: 'stable'}]
      cluster.node('mq3').version = '3.12.13'
      expect((await start('--dry-run')).stdout).toContain(
        'lag for quorum queues, streams and the metadata store (Khepri)',
      )
    })
  })

  describe('refuses', () => {
    const holding = {messages: 3, messages_persistent: 3}
    const cases: [string, () => unknown, string[]?][] = [
      ['node rabbit@mq3 is down', () => cluster.stop(cluster.node('mq3'))],
      ['node rabbit@mq3 is drained', () => Object.assign(cluster.node('mq3'), {isDrained: true})],
      ['node rabbit@mq2 has a disk alarm', () => cluster.alarms.push({node: 'rabbit@mq2', resource: 'disk'})],
      ['network partition between rabbit@mq1 and rabbit@mq3', () => cluster.node('mq1').partitions.push('rabbit@mq3')],
      [
        "the replacement of 'orders' in vhost '/' is unfinished",
        () => cluster.globalParameters.set('rmqctl-replacing-1', conversionJournal),
      ],
      ['it has 1 member, on rabbit@mq1', () => cluster.addQueue('q', 'quorum', {members: ['rabbit@mq1']})],
      ['grow it to three with streams add_replica', () => cluster.addQueue('s', 'stream', {members: mirrorNodes})],
      ['no running member on rabbit@mq1', () => cluster.addQueue('q', 'quorum', {online: mirrorNodes})],
      [
        'no running member on rabbit@gone',
        () => cluster.addQueue('q', 'quorum', {members: [...mirrorNodes, 'rabbit@gone']}),
      ],
      ['the cluster has one node', () => cluster.nodes.splice(1)],
      [
        '(Khepri) would lose its quorum',
        () => cluster.nodes.pop() && cluster.featureFlags.push({name: 'khepri_db', state: 'enabled'}),
      ],
      [
        '3 messages, because the queue is not durable',
        () => cluster.addQueue('q', 'classic', {...holding, durable: false}),
      ],
      [
        '3 messages, because the queue is exclusive',
        () => cluster.addQueue('q', 'classic', {...holding, exclusive: true}),
      ],
      [
        'when its last consumer disconnects',
        () => cluster.addQueue('q', 'classic', {...holding, ...allMirrors, auto_delete: true, consumers: 1}),
      ],
      ['2 messages, because transient', () => cluster.addQueue('q', 'classic', {...holding, messages_persistent: 1})],
      [
        'an unknown number of messages',
        () => cluster.addQueue('q', 'classic', {messages: 3, statistics: {messages: undefined}}),
      ],
      [
        'an unknown number of messages, because transient',
        () => cluster.addQueue('q', 'classic', {...holding, message_bytes: 40, message_bytes_persistent: 30}),
      ],
      [
        '3 messages, because transient',
        () => cluster.addQueue('empty-bodies', 'classic', {messages: 3, messages_ram: 1, consumers: 1}),
      ],
      ['a downgrade to 4.2.1 is not supported', () => {}, ['--upgrade-to', '4.2.1']],
      ['upgrade to 4.2 first', () => Object.assign(cluster.node('mq2'), {version: '4.1.3'}), ['--upgrade-to', '4.3']],
      [
        'is neither durable nor exclusive',
        () => cluster.addQueue('q', 'classic', {durable: false}),
        ['--upgrade-to', '4.3'],
      ],
      [
        '--exec is the same command for rabbit@mq1 and second@mq1',
        () => Object.assign(cluster.node('mq3'), {name: 'second@mq1'}),
        ['--exec', 'echo {host}'],
      ],
    ]

    it.each(cases)('if %s', async (message, arrange, args = []) => {
      cluster = new FakeCluster()
      arrange()
      for (const mode of ['--dry-run', '--yes'])
        expect(await start(mode, ...args)).toMatchObject({exitCode: 2, stderr: expect.stringContaining(message)})
      expect(cluster.events).toEqual([])
      expect(cluster.globalParameters.size).toBeLessThanOrEqual(Number(message.includes('unfinished')))
    })

    it('transient messages that the statistics show only seconds later', async () => {
      cluster = new FakeCluster()
      const refreshedAt = Date.now() + 10_000
      cluster.addQueue('q', 'classic', {
        messages: 3,
        get statistics() {
          return Date.now() < refreshedAt ? {messages: 0} : {}
        },
      })
      expect(await start('--dry-run')).toMatchObject({exitCode: 2, stderr: expect.stringContaining('lose 3 messages')})
    })

    it.each([
      ['is consumed', {consumers: 1}],
      ['grows', {totals: {messages: 9}}],
    ])('no queue that %s, only because its two counts were collected at different times', async (_, fields) => {
      cluster = new FakeCluster()
      cluster.addQueue('q', 'classic', {messages: 5, messages_persistent: 3, ...fields})
      expect(await restartAll()).toMatchObject({exitCode: 0})
    })

    it('no loss that --allow-data-loss permits, or that a mirror prevents', async () => {
      cluster = new FakeCluster('3.13.7')
      cluster.addQueue('mirrored', 'classic', {messages: 3, ...allMirrors})
      expect(await start('--dry-run')).toMatchObject({exitCode: 0})
      cluster.addQueue('cache', 'classic', {messages: 3})
      expect(await restartAll('--allow-data-loss')).toMatchObject({
        exitCode: 0,
        stdout: expect.stringContaining("Messages that will be lost:\n  queue 'cache'"),
      })
    })
  })

  describe('a run', () => {
    beforeEach(() => {
      cluster = new FakeCluster()
    })

    it('stops a node only while all others accept clients, and leaves nothing behind', async () => {
      const serving: number[] = []
      cluster.onRestart = (node) => {
        serving.push(cluster.nodes.filter(({startedAt}) => Date.now() >= startedAt + bootMs + 10_000).length)
        cluster.restart(node)
      }
      const {exitCode, stdout} = await restartAll('--quiet')
      expect(exitCode).toBe(0)
      expect(stdout.replace(/\d+ seconds/g, 'T')).toBe(
        `${[1, 2, 3].map((i) => `rabbit@mq${i}: restarted in T, RabbitMQ 4.2.5\n`).join('')}Restarted 3 nodes and rebalanced the queue leaders.\n`,
      )
      expect(serving).toEqual([3, 3, 3])
      expect(cluster.events).toEqual(allRestarts)
      expect(cluster.globalParameters.size).toBe(0)
    })

    it('drains each node with --via, and the node of the only URL last', async () => {
      expect(await run(...urls('mq1'), 'rolling_restart', ...exec(), ...via(), '--yes')).toMatchObject({exitCode: 0})
      expect(cluster.events).toEqual([
        ...['mq2', 'mq3', 'mq1'].flatMap((host) => [`drain ${host}`, `restart ${host}`]),
        'rebalance',
      ])
    })

    it('ignores the timeout and the node of the settings', async () => {
      const env = {RMQCTL_TIMEOUT: '3', RABBITMQ_NODENAME: 'rabbit@other', RMQCTL_URL: 'http://mq1:15672'}
      expect(await runAs('rmqctl', env, 'rolling_restart', ...exec(), '--yes')).toMatchObject({exitCode: 0})
    })

    it('recognises a restart in a container, where the process ID stays the same', async () => {
      cluster.onRestart = (node) => cluster.restart(node, {pid: node.pid})
      expect(await restartAll()).toMatchObject({exitCode: 0})
    })

    it('notices a reboot that follows the restart by a package', async () => {
      let rebootAt = Number.POSITIVE_INFINITY
      afterRestartOf('mq1', () => (rebootAt = Date.now() + 28_000))
      cluster.onRequest = () => void (Date.now() >= rebootAt && cluster.stop(cluster.node('mq1')))
      expect(await restartAll('--timeout', '20')).toMatchObject({exitCode: 3})
      expect(cluster.events).toEqual(['restart mq1'])
    })

    it('restarts the node of a queue that has crashed', async () => {
      const queue = cluster.addQueue('q', 'classic', {node: 'rabbit@mq2', state: 'crashed'})
      afterRestartOf('mq2', () => Object.assign(queue, {state: 'running'}))
      expect(await restartAll('--timeout', '20')).toMatchObject({exitCode: 0})
    })

    it('stops long before the timeout when the credentials expire', async () => {
      afterRestartOf(
        'mq1',
        () => (cluster.onRequest = () => [401, {error: 'not_authorized', reason: 'Not_Authorized'}]),
      )
      const {exitCode, stderr} = await restartAll()
      expect(exitCode).toBe(3)
      expect(stderr).not.toContain('timed out')
    })

    it('waits for a member to reach the index that the leader had, and reports it', async () => {
      let caughtUpAt = 0
      afterRestartOf('mq1', () => (caughtUpAt = Date.now() + 60_000))
      // The leader stays ahead for ever, as it does under load.
      cluster.addQueue('jobs', 'quorum', {
        leader: 'rabbit@mq3',
        get written() {
          const index = Math.floor(Date.now() / 1000)
          return {'rabbit@mq1': Date.now() < caughtUpAt ? 2 : index - 1, 'rabbit@mq2': index - 1, 'rabbit@mq3': index}
        },
      })
      const {exitCode, stderr} = await restartAll()
      expect(exitCode).toBe(0)
      expect(stderr).toContain(
        "rabbit@mq1 (1 of 3): waiting until it is back: the member of queue 'jobs' in vhost '/' on rabbit@mq1 has written 2 of",
      )
      expect(cluster.node('mq2').startedAt).toBeGreaterThan(caughtUpAt)
    })

    it('does not request a synchronisation that is in progress', async () => {
      cluster.addQueue('orders', 'classic', {...allMirrors, synchronised_slave_nodes: [], sync_messages: 100})
      expect(await restartAll('--timeout', '20')).toMatchObject({
        exitCode: 2,
        stderr: expect.stringContaining('unsynchronised mirror'),
      })
      expect(cluster.events).toEqual([])
    })

    it('refuses to begin if the first listing of the nodes gets no response', async () => {
      cluster.onRequest = (request) => {
        if (!request.endsWith('/nodes')) return undefined
        vi.advanceTimersByTime(60_000)
        return [504]
      }
      expect(await restartAll()).toMatchObject({exitCode: 2, stderr: expect.stringContaining('a node may be frozen')})
      expect(cluster.events).toEqual([])
    })

    it('synchronises mirrors, whatever the queue itself and the statistics report', async () => {
      cluster.addQueue('orders', 'classic', {
        ...allMirrors,
        get declared() {
          return cluster.events.includes('sync orders') ? {} : {synchronised_slave_nodes: []}
        },
      })
      expect(await restartAll()).toMatchObject({exitCode: 0})
      expect(cluster.events).toEqual(['sync orders', ...allRestarts])
    })

    it.each<[string, () => unknown]>([
      [
        "queue 'q' in vhost '/' has an unsynchronised mirror on rabbit@mq3",
        () => cluster.addQueue('q', 'classic', {...allMirrors, synchronised_slave_nodes: ['rabbit@mq2']}),
      ],
      ['has 0 of 2 mirrors', () => cluster.addQueue('q', 'classic', {...allMirrors, slave_nodes: []})],
      ['has written 2 of 100 log entries', () => cluster.addQueue('q', 'quorum', {written: {'rabbit@mq3': 2}})],
      ['does not report the log index', () => cluster.addQueue('q', 'quorum', {written: {'rabbit@mq1': ''}})],
      ['has no leader', () => cluster.addQueue('q', 'quorum', {leader: undefined})],
      ['does not report its members', () => cluster.addQueue('q', 'stream', {members: undefined})],
      ["queue 'q' in vhost '/' does not report its members", () => cluster.addQueue('q', 'quorum', {members: ''})],
      [
        'the stream coordinator would lose its quorum',
        () => {
          const failure = {status: 'failed', reason: 'critical', queues: [{readable_name: 'the stream coordinator'}]}
          cluster.onRequest = (request, {name}) =>
            request.endsWith('quorum-critical') && name === 'rabbit@mq1' ? [503, failure] : undefined
        },
      ],
      [
        'the management API failed',
        () => {
          cluster.onRequest = (request) => (request.endsWith('quorum-critical') ? [500] : undefined)
        },
      ],
    ])('restarts no node while %s', async (message, arrange) => {
      arrange()
      const {exitCode, stderr} = await restartAll('--timeout', '20')
      expect(exitCode).toBe(2)
      expect(stderr.split('\n').at(-2)).toMatch(/^Error: no node was restarted: timed out after 20 seconds/)
      expect(stderr.split('\n').at(-2)).toContain(message)
      expect(listRestarts()).toEqual([])
      expect(cluster.globalParameters.size).toBe(0)
    })

    it.each<[string, () => unknown]>([
      ['node rabbit@mq3 is down', () => cluster.stop(cluster.node('mq3'))],
      ['has a memory alarm', () => cluster.alarms.push({node: 'rabbit@mq1', resource: 'memory'})],
      ['is unfinished', () => cluster.globalParameters.set('rmqctl-replacing-1', conversionJournal)],
    ])('checks again before each node, and finds: %s', async (message, arrange) => {
      afterRestartOf('mq1', arrange)
      expect(await restartAll('--timeout', '20')).toMatchObject({exitCode: 3, stderr: expect.stringContaining(message)})
      expect(cluster.events).toEqual(['restart mq1'])
    })

    it('waits for the statistics to show that new messages are persistent', async () => {
      afterRestartOf('mq1', () => {
        // Each simulated second costs a round of requests.
        const refreshedAt = Date.now() + 45_000
        cluster.addQueue('q', 'classic', {
          node: 'rabbit@mq2',
          messages: 3,
          get messages_persistent() {
            return Date.now() < refreshedAt ? 0 : 3
          },
        })
      })
      expect(await restartAll()).toMatchObject({
        exitCode: 0,
        stderr: expect.stringMatching(/waiting until .* would lose 3 messages/),
      })
    })

    it.each<[string, () => unknown]>([
      ['would lose its quorum', () => cluster.addQueue('q', 'quorum', {members: ['rabbit@mq2']})],
      [
        'would lose 3 messages',
        () => cluster.addQueue('q', 'classic', {node: 'rabbit@mq2', messages: 3, message_bytes: 30}),
      ],
    ])('does not wait for a new queue that %s', async (message, arrange) => {
      afterRestartOf('mq1', arrange)
      const {exitCode, stderr} = await restartAll()
      expect({exitCode, stderr}).toEqual({exitCode: 3, stderr: expect.stringContaining(message)})
      expect(stderr).not.toContain('timed out')
      expect(cluster.events).toEqual(['restart mq1'])
    })

    it('revives a node instead of restarting it if another one fails during the drain', async () => {
      cluster.onRequest = () => void (cluster.node('mq1').isDrained && cluster.stop(cluster.node('mq3')))
      expect(await restartAll(...via(), '--timeout', '5')).toMatchObject({exitCode: 3})
      expect(cluster.events).toEqual(['drain mq1', 'revive mq1'])
    })
  })

  describe('a failure', () => {
    beforeEach(() => {
      cluster = new FakeCluster()
    })

    it('of the command revives the node, and the same command resumes', async () => {
      const repair = cluster.failAt('restart mq2')
      const {exitCode, stderr} = await restartAll(...via())
      expect(exitCode).toBe(3)
      expect(stderr.split('\n').at(-2)).toBe(
        `Error: the rolling restart has stopped: the command ${cluster.program} rabbit@mq2 restart exited with 1. Node rabbit@mq2 was revived. Done: rabbit@mq1. Not restarted: rabbit@mq3. Fix the cause, then run the same command again to resume.`,
      )
      expect(cluster.events.splice(0)).toEqual(['drain mq1', 'restart mq1', 'drain mq2', 'revive mq2'])
      repair()
      expect(await restartAll(...via())).toMatchObject({
        exitCode: 0,
        stdout: expect.stringContaining('Restarted 2 nodes, skipped 1'),
      })
      expect(cluster.events).toEqual(['drain mq2', 'restart mq2', 'drain mq3', 'restart mq3', 'rebalance'])
      expect(cluster.globalParameters.size).toBe(0)
    })

    it('to restart anything is noticed long before the timeout', async () => {
      cluster.onRestart = () => {}
      const {exitCode, stderr} = await restartAll(...via())
      expect({exitCode, stderr}).toEqual({
        exitCode: 3,
        stderr: expect.stringContaining('has not restarted node rabbit@mq1, which was still running 30 seconds later'),
      })
      expect(cluster.events).toEqual(['drain mq1', 'restart mq1', 'revive mq1'])
    })

    it('to revive is reported, and the drained node does not block the next run', async () => {
      const repair = cluster.failAt('restart mq1')
      cluster.failAt('revive mq1')
      expect((await restartAll(...via())).stderr).toMatch(
        /is still drained\..*, run: rabbitmq-upgrade revive --node rabbit@mq1\n/,
      )
      repair()
      expect(await restartAll()).toMatchObject({exitCode: 0})
      expect(cluster.events).toEqual(['drain mq1', ...allRestarts])
    })

    it('to return leaves a node that the next run starts first', async () => {
      afterRestartOf('mq2', cluster.stop)
      const {exitCode, stderr} = await restartAll('--timeout', '20', ...via())
      expect({exitCode, stderr}).toEqual({
        exitCode: 3,
        stderr: expect.stringContaining('Node rabbit@mq2 is down: read its log.'),
      })
      expect(cluster.events.splice(0)).toEqual(['drain mq1', 'restart mq1', 'drain mq2', 'restart mq2'])
      expect(await restartAll()).toMatchObject({exitCode: 0})
      expect(cluster.events).toEqual(allRestarts.slice(1))
    })

    it('does not ignore another node that is down', async () => {
      afterRestartOf('mq2', cluster.stop)
      await restartAll('--timeout', '20')
      cluster.stop(cluster.node('mq3'))
      expect(await restartAll()).toMatchObject({exitCode: 2, stderr: expect.stringContaining('rabbit@mq3 is down')})
    })

    it.each<[string, () => string[]]>([
      ['another command', () => ['--exec', `${cluster.program} {host} restart`]],
      [
        'the same command days later',
        () => {
          vi.setSystemTime(Date.now() + 48 * 3_600_000)
          return []
        },
      ],
    ])('is not resumed by %s', async (_, arrange) => {
      const repair = cluster.failAt('restart mq2')
      await restartAll()
      repair()
      expect(await restartAll(...arrange())).toMatchObject({exitCode: 0})
      expect(listRestarts()).toEqual(['restart mq1', 'restart mq2', 'restart mq1', 'restart mq3'])
    })

    it('to rebalance is resumed without a restart', async () => {
      cluster.onRequest = (request) => (request === 'POST /rebalance/queues' ? [500] : undefined)
      expect(await restartAll()).toMatchObject({exitCode: 3})
      cluster.onRequest = () => undefined
      expect(await restartAll()).toMatchObject({exitCode: 0})
      expect(cluster.events).toEqual(allRestarts)
    })

    it('is part of the JSON document', async () => {
      cluster.failAt('restart mq2')
      const {exitCode, stdout} = await restartAll('--formatter', 'json')
      expect(exitCode).toBe(3)
      expect(JSON.parse(stdout)).toMatchObject({
        status: 'failed',
        error: expect.stringContaining('exited with 1'),
        nodes: [
          {name: 'rabbit@mq1', status: 'restarted', version: '4.2.5', seconds: expect.any(Number)},
          {name: 'rabbit@mq2', status: 'failed'},
          {name: 'rabbit@mq3', status: 'pending'},
        ],
      })
    })
  })

  describe('another run', () => {
    const otherRun = 'rmqctl-restarting-0-00000000'
    const otherJournal = () => ({fingerprint: '', startedAt: 0, done: [], current: null, heartbeat: Date.now()})
    beforeEach(() => {
      cluster = new FakeCluster()
      cluster.users.set(otherRun, {name: otherRun, tags: ['checksum']})
    })

    it('blocks while it renews its lease', async () => {
      cluster.onRequest = () => void cluster.globalParameters.set(otherRun, otherJournal())
      expect(await restartAll()).toMatchObject({
        exitCode: 2,
        stderr: expect.stringContaining('another rolling restart is in progress'),
      })
      expect(cluster.events).toEqual([])
    })

    it('that starts at the same time is noticed before the first node', async () => {
      cluster.onRequest = (request) =>
        void (request.startsWith('PUT /global') && cluster.globalParameters.set(otherRun, otherJournal()))
      expect(await restartAll()).toMatchObject({exitCode: 2})
      expect(cluster.events).toEqual([])
      expect([...cluster.globalParameters.keys()]).toEqual([otherRun])
    })

    it('that has taken over stops this one', async () => {
      afterRestartOf('mq1', () => {
        cluster.users.set(otherRun, {name: otherRun, tags: ['checksum']})
        cluster.globalParameters.set(otherRun, otherJournal())
      })
      expect(await restartAll(...via())).toMatchObject({
        exitCode: 3,
        stderr: expect.stringContaining('another rolling restart'),
      })
      expect(cluster.events).toEqual(['drain mq1', 'restart mq1'])
      expect([...cluster.globalParameters.keys()]).toEqual([otherRun])
    })

    const stopped = {fingerprint: '', startedAt: 0, done: [], current: null, heartbeat: null}
    const before = {version: '4.2.5', pid: '1', uptimeMs: 1}
    const current = {name: 'rabbit@mq1', before, isDrained: false, isExecuted: false}

    it.each([
      ['another shape', otherRun, {a: 1}],
      ['no virtual host for a replacement', 'rmqctl-replacing-1', {format: 2}],
      ['an unknown field', otherRun, {...stopped, skipped: []}],
      ['an unknown field for its node', otherRun, {...stopped, current: {...current, isFenced: true}}],
      ['an unknown field for a replacement', 'rmqctl-replacing-1', {...conversionJournal, shovels: []}],
    ])('whose journal has %s prevents the start, despite a checksum and a confirmation', async (_, name, journal) => {
      const checksum = computeChecksum({...journal, name, heartbeat: undefined})
      cluster.globalParameters.set(name, journal)
      cluster.users.set(name, {name, tags: [checksum]})
      expect(await restartAll('--trust-journal', checksum)).toMatchObject({
        exitCode: 2,
        stderr: expect.stringContaining(`'${name}' has an unknown format`),
      })
      expect([cluster.events, cluster.globalParameters.get(name)]).toEqual([[], journal])
    })

    it('that a policymaker has forged does not stop this one', async () => {
      cluster.users.clear()
      afterRestartOf('mq1', () =>
        cluster.globalParameters.set(otherRun, otherJournal()).set('rmqctl-restarting-x', {a: 1}),
      )
      expect(await restartAll()).toMatchObject({exitCode: 0})
      expect([cluster.events, cluster.users.size]).toEqual([allRestarts, 0])
    })

    it('whose journal a policymaker has deleted and writes again does not stop this one', async () => {
      afterRestartOf('mq1', () => cluster.globalParameters.set(otherRun, otherJournal()))
      expect(await restartAll()).toMatchObject({exitCode: 0})
      expect([cluster.events, cluster.users.size]).toEqual([allRestarts, 0])
    })

    it('whose journal a policymaker has changed skips no node without a confirmation', async () => {
      const repair = cluster.failAt('restart mq2')
      await restartAll()
      repair()
      for (const journal of cluster.globalParameters.values()) journal.done = ['rabbit@mq1', 'rabbit@mq3']
      const {exitCode, stderr} = await restartAll()
      expect([exitCode, cluster.events]).toEqual([2, ['restart mq1']])
      const confirmation = /--trust-journal \w+/.exec(stderr)?.[0].split(' ') ?? []
      expect(await restartAll(...confirmation)).toMatchObject({exitCode: 0})
      expect([cluster.events, cluster.users.size]).toEqual([['restart mq1', 'restart mq2', 'rebalance'], 0])
    })

    it('that was killed while a node booted is continued without a second restart', async () => {
      afterRestartOf('mq2', cluster.stop)
      await restartAll('--timeout', '20')
      for (const [name, journal] of cluster.globalParameters) {
        Object.assign(journal, {heartbeat: 7, current: {...(journal.current as object), isExecuted: true}})
        cluster.users.set(name, {name, tags: [computeChecksum({...journal, name, heartbeat: undefined})]})
      }
      cluster.node('mq2').startedAt = Date.now() + 40_000
      expect(await restartAll()).toMatchObject({exitCode: 0})
      expect(cluster.events).toEqual(allRestarts)
      expect(cluster.globalParameters.size).toBe(0)
    })
  })

  describe('an upgrade', () => {
    beforeEach(() => {
      cluster = new FakeCluster('4.2.5')
      cluster.featureFlags = [{name: 'new_flag', state: 'disabled', stability: 'stable'}]
      cluster.onRestart = upgradeTo('4.3.6')
    })

    it('prints the command for the feature flags, and enables none', async () => {
      const {exitCode, stdout} = await restartAll('--upgrade-to', '4.3')
      expect(exitCode).toBe(0)
      expect(stdout).toContain(`\n  rmqctl ${urls('mq1', 'mq2').join(' ')} enable_feature_flag all\n`)
      expect(cluster.events).toEqual(allRestarts)
    })

    it('enables them after the last node with --enable-feature-flags', async () => {
      const {stdout} = await restartAll('--upgrade-to', '4.3', '--enable-feature-flags', '--formatter', 'json')
      expect(JSON.parse(stdout)).toMatchObject({
        status: 'completed',
        feature_flags: {enabled: ['new_flag'], disabled: []},
      })
      expect(cluster.events).toEqual([...allRestarts.slice(0, 3), 'enable new_flag', 'rebalance'])
    })

    it.each([
      [['--upgrade-to', '4.3.7'], 'runs RabbitMQ 4.3.6 instead of 4.3.7'],
      [[], 'runs RabbitMQ 4.3.6 instead of 4.2.5: an upgrade needs --upgrade-to'],
    ])('stops at a node with a version other than %j expects, also when it is run again', async (args, message) => {
      for (const _attempt of [1, 2])
        expect(await restartAll(...args)).toMatchObject({exitCode: 3, stderr: expect.stringContaining(message)})
      expect(cluster.events).toEqual(['restart mq1', 'restart mq1'])
    })

    it('repeats a node that was done and has been rolled back', async () => {
      const repair = cluster.failAt('restart mq3')
      await restartAll('--upgrade-to', '4.3')
      repair()
      cluster.node('mq1').version = '4.2.5'
      expect(await restartAll('--upgrade-to', '4.3')).toMatchObject({exitCode: 0})
      expect(listRestarts()).toEqual(['restart mq1', 'restart mq2', 'restart mq3', 'restart mq1'])
    })

    it('that was finished by hand does not fail a later restart', async () => {
      const repair = cluster.failAt('restart mq1')
      await restartAll('--upgrade-to', '4.3')
      repair()
      for (const node of cluster.nodes) node.version = '4.3.6'
      expect(await restartAll()).toMatchObject({exitCode: 0})
    })

    it('refuses to enable Khepri while there are transient queues', async () => {
      cluster.addQueue('q', 'classic', {durable: false})
      for (const node of cluster.nodes) node.version = '4.1.3'
      expect(await start('--upgrade-to', '4.2', '--dry-run')).toMatchObject({exitCode: 0})
      expect(await restartAll('--upgrade-to', '4.2', '--enable-feature-flags')).toMatchObject({
        exitCode: 2,
        stderr: expect.stringContaining('omit --enable-feature-flags'),
      })
    })

    it('is refused until a separate restart has upgraded Erlang', async () => {
      cluster.erlangVersion = '26.2.5'
      expect(await restartAll('--upgrade-to', '4.3')).toMatchObject({
        exitCode: 2,
        stderr: expect.stringMatching(/Erlang 26\.2\.5.*: upgrade Erlang first \(/),
      })
      afterRestartOf('mq3', () => Object.assign(cluster, {erlangVersion: '27.3'}))
      expect(await restartAll()).toMatchObject({exitCode: 0})
      expect(await start('--upgrade-to', '4.3', '--dry-run')).toMatchObject({exitCode: 0})
    })

    it('skips a node that has exactly the target version, but not one of the target series', async () => {
      cluster.node('mq2').version = '4.3.6'
      expect((await start('--upgrade-to', '4.3', '--dry-run')).stdout).not.toContain('skipped')
      expect(await restartAll('--upgrade-to', '4.3.6')).toMatchObject({exitCode: 0})
      expect(listRestarts()).toEqual(['restart mq1', 'restart mq3'])
    })
  })
})
