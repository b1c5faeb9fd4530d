import {describe, expect, it} from 'vitest'
import type {Connection} from '../../../../src/client/api/connections/index.ts'
import type {NamedPolicy} from '../../../../src/model/policy.ts'
import type {Exchange} from '../../../../src/model/topology.ts'
import {ClusterView} from '../../../../src/operations/diagnostics/cluster_view.ts'
import {isIgnoredFinding, mergeFindings, runRules} from '../../../../src/operations/diagnostics/finding.ts'
import {healthRules} from '../../../../src/operations/diagnostics/health/index.ts'
import {federationLinkDownRule} from '../../../../src/operations/diagnostics/health/links.ts'
import {formatFindingSentence, formatFindings} from '../../../../src/operations/diagnostics/text.ts'
import {interruptionRules} from '../../../../src/operations/replace/interrupted.ts'
import type {ChannelSnapshot, QueueSnapshot} from '../../../../src/operations/snapshot/history.ts'
import type {Snapshot} from '../../../../src/operations/snapshot/snapshot.ts'
import {generateMoveName} from '../../../../src/operations/temporary.ts'
import {emptySnapshot} from '../../../helpers/unstaged_findings.ts'

const find = (facts: Partial<Snapshot>) => runRules(healthRules, new ClusterView({...emptySnapshot, ...facts}))

/** Formats the findings as sentences. */
const describeFindings = (facts: Partial<Snapshot>) => find(facts).map(formatFindingSentence)

const queue = (name: string, extra: Partial<QueueSnapshot> = {}): QueueSnapshot => ({
  name,
  vhost: '/',
  type: 'classic',
  state: 'running',
  durable: true,
  auto_delete: false,
  exclusive: false,
  arguments: {},
  messages: 0,
  messages_ready: 0,
  consumers: 0,
  ...extra,
})

const policy = (name: string, pattern: string, priority: number, definition = {}): NamedPolicy => ({
  name,
  vhost: '/',
  pattern,
  priority,
  'apply-to': 'all',
  definition: {'max-length': 9, ...definition},
})

const exchange = (name: string, type: string, extra: Partial<Exchange> = {}) => ({
  name,
  vhost: '/',
  type,
  durable: true,
  auto_delete: false,
  internal: false,
  arguments: {},
  ...extra,
})

const deadLetterTo = (name: string) => ({'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': name})

const bind = (source: string, destination: string, key = ''): Snapshot['bindings'][number] => ({
  vhost: '/',
  source,
  destination,
  destination_type: 'queue',
  routing_key: key,
  arguments: {},
  properties_key: key,
})

/** The counters of a channel in steps of ten seconds, the newest first. */
const samples = (...counts: number[]) => ({
  samples: counts.map((sample, i) => ({sample, timestamp: 1_800_000_000_000 - 10_000 * i})),
})

const connection: Connection = {name: 'c', node: 'a', user: 'billing', vhost: '/', user_provided_name: 'worker'}

describe('the rules of doctor', () => {
  it('find nodes that are down, partitioned or short of file descriptors', () => {
    const nodes = [
      {name: 'a@one', running: true, partitions: ['a@two'], fd_used: 10, fd_total: 100},
      {name: 'a@two', running: true, partitions: [], fd_used: 95, fd_total: 100},
      {name: 'a@three', running: false},
    ]
    expect(describeFindings({nodes})).toEqual([
      'node a@three is down',
      'node a@one reports a network partition: it cannot reach a@two',
      'node a@two uses 95 of 100 file descriptors, and may soon refuse connections',
    ])
  })

  const node = (name: string, version: string, running = true) => ({
    name,
    running,
    applications: [{name: 'rabbit', version}],
  })

  it.each<[string, Partial<Snapshot>, RegExp]>([
    ['a drained node', {nodes: [{...node('n1', '4.2.5'), being_drained: true}]}, /^node n1 is drained/],
    ['mixed versions', {nodes: [node('n1', '3.13.7'), node('n2', '4.2.5')]}, /\(3\.13\.7 on n1, 4\.2\.5 on n2\)/],
    [
      'only the outage of a stopped node',
      {nodes: [node('n1', '4.2.5'), {...node('n2', '3.13.7', false), being_drained: true}]},
      /^node n2 is down$/,
    ],
    ['disabled statistics', {lacksStatistics: true}, /not checked: .* management_agent\.disable_metrics_collector/],
    ['a node without statistics', {nodes: [{name: 'n1', running: true}]}, /^node n1 reports no statistics/],
    ['an unsynchronised mirror', {unsynchronisedQueues: [queue('a')]}, /^queue "a" has an unsynchronised mirror/],
  ])('find %s', (_, facts, sentence) => {
    expect(describeFindings(facts)).toEqual([expect.stringMatching(sentence)])
  })

  it.each([
    {nodes: 'abc', members: 'abc', online: 'abc', warns: false},
    {nodes: 'abc', members: 'abc', online: 'ab', warns: true},
    {nodes: 'abc', members: 'abc', online: 'abc', drained: 'c', warns: true},
    {nodes: 'abc', members: 'abc', online: 'a', warns: false},
    {nodes: 'abc', members: 'ab', online: 'ab', warns: true},
    {nodes: 'abc', members: 'a', online: 'a', warns: true},
    {nodes: 'abc', members: 'a', online: 'a', size: 1, warns: false},
    {nodes: 'a', members: 'a', online: 'a', warns: false},
    {nodes: 'abcde', members: 'abcd', online: 'abc', warns: true},
    {nodes: 'abcde', members: 'abcde', online: 'abcd', warns: false},
  ])('judge the spare members of a quorum queue: %j', ({nodes, members, online, drained, size = 3, warns}) => {
    const args = {'x-quorum-initial-group-size': size}
    const findings = find({
      nodes: [...nodes].map((name) => ({...node(name, '4.2.5'), being_drained: name === drained})),
      queues: [queue('jobs', {type: 'quorum', members: [...members], online: [...online], arguments: args})],
    })
    expect(findings.filter(({rule}) => rule === 'no-spare-member')).toMatchObject(warns ? [{severity: 'warning'}] : [])
  })

  it.each([
    [['a', 'b'], 1],
    [['a', 'b', 'c'], 0],
  ])('find a stream whose online replicas are %j without one to spare', (online, count) => {
    const findings = find({queues: [queue('log', {type: 'stream', members: ['a', 'b', 'c'], online})]})
    expect(findings.filter(({rule}) => rule === 'no-spare-member')).toHaveLength(count)
  })

  it('warn once about the queues whose dead-letter target is down', () => {
    const sources = ['a', 'b'].map((name) => queue(name, {arguments: deadLetterTo('dead')}))
    expect(find({queues: [...sources, queue('dead')]})).toEqual([])
    expect(find({queues: [...sources, queue('dead', {state: 'down'})]})).toMatchObject([
      {rule: 'queue-down'},
      {rule: 'dead-letter-target-down', severity: 'warning', objects: [{name: 'a'}, {name: 'b'}]},
    ])
  })

  it.each([
    [true, 'If its declaration was interrupted'],
    [false, 'has lost quorum'],
  ])('explain a quorum queue without replicas by whether its node is running: %s', (running, text) => {
    const queues = [queue('jobs', {type: 'quorum', state: 'down', members: ['a'], online: []})]
    const findings = find({nodes: [{...node('a', '4.2.5'), running}], queues})
    expect(findings.find(({rule}) => rule === 'queue-down')?.message).toContain(text)
  })

  it('find queues that are not running', () => {
    const queues = [
      queue('a', {state: 'minority'}),
      queue('b', {state: 'down', node: 'n2'}),
      queue('c'),
      queue('d', {type: 'quorum', members: ['n1', 'n2', 'n3'], online: ['n1']}),
    ]
    expect(describeFindings({queues})).toEqual([
      'queue "a" has lost quorum',
      'queue "b" is down on node n2',
      'queue "d" has lost quorum (offline: n2, n3)',
    ])
  })

  const held = (messages: number, limit: number, ack: number[], delivered: number[]): ChannelSnapshot => ({
    name: 'c (1)',
    number: 1,
    node: 'a',
    user: 'billing',
    vhost: '/',
    connection_details: {name: 'c'},
    messages_unacknowledged: messages,
    prefetch_count: limit,
    message_stats: {ack_details: samples(...ack), deliver_get_details: samples(...delivered)},
  })
  const minutes = (count: number, value: number) => Array.from({length: 6 * count + 1}, () => value)
  it.each<[string, ChannelSnapshot, string | undefined]>([
    ['has never acknowledged', held(50, 50, minutes(1, 0), [50, 50, 50, 50, 20, 0, 0]), '50 messages for 30 seconds'],
    ['has just begun', held(50, 50, minutes(1, 0), [50, 50, 50, 0, 0, 0, 0]), undefined],
    ['is not counted yet', held(50, 50, minutes(9, 0), minutes(9, 0)), undefined],
    ['has a long job', held(1, 1, minutes(4, 0), minutes(4, 1)), undefined],
    ['has a job that does not end', held(1, 1, minutes(9, 7), minutes(9, 8)), '1 message for at least 9 minutes'],
    ['works slowly', held(5, 5, [9, 9, 9, 9, 9, 8, 8], [14, 14, 14, 14, 14, 13, 13]), undefined],
    ['collects messages', held(30, 100, minutes(9, 0), minutes(9, 30)), undefined],
  ])('classify a consumer that %s', (_what, channel, found) => {
    const expected = found === undefined ? [] : [expect.stringContaining(`has held ${found} and acknowledged none`)]
    expect(describeFindings({channels: [channel], connections: [connection]})).toEqual(expected)
    expect(describeFindings({channels: [channel], connections: [{...connection, state: 'blocked'}]})).toEqual([])
  })

  const celery = {...connection, client_properties: {product: 'py-amqp'}}
  const [closing, listing] = [
    ['error', 'close_connection'],
    ['warning', 'list_consumers'],
  ]
  it.each<[string, ChannelSnapshot, Connection, number, string[] | undefined]>([
    ['omits acknowledgements', held(50, 50, minutes(1, 0), minutes(1, 50)), connection, 9, closing],
    ['keeps no message waiting', held(50, 50, minutes(1, 0), minutes(1, 50)), connection, 0, listing],
    ['may have long jobs', held(5, 5, minutes(9, 7), minutes(9, 12)), connection, 9, listing],
    ['has countdown tasks', held(20, 0, minutes(9, 0), minutes(9, 20)), celery, 0, listing],
    ['has countdown tasks up to its limit', held(4, 4, minutes(9, 0), minutes(9, 4)), celery, 9, listing],
    [
      'is below its global limit',
      {...held(20, 0, minutes(9, 0), minutes(9, 20)), global_prefetch_count: 24},
      celery,
      0,
      undefined,
    ],
  ])('advise closing a connection only for an error: a consumer that %s', (_, channel, client, ready, expected) => {
    const consumers = [
      {queue: {name: 'jobs', vhost: '/'}, channel_details: {name: channel.name}},
    ] as Snapshot['consumers']
    const queues = [queue('jobs', {consumers: 1, messages_ready: ready})]
    const findings = find({channels: [channel], connections: [client], consumers, queues})
    expect(findings.map(({severity, command}) => [severity, command?.[0]])).toEqual(expected ? [expected] : [])
  })

  it('warn about queues and consumers without counts', () => {
    const {messages: _, ...uncounted} = queue('new')
    const {messages_unacknowledged: __, ...channel} = held(0, 0, [], [])
    const consumers = [
      {queue: {name: 'new', vhost: '/'}, channel_details: {name: channel.name}},
    ] as Snapshot['consumers']
    expect(find({queues: [uncounted], channels: [channel], consumers})).toMatchObject([
      {rule: 'unchecked-queues', severity: 'warning', objects: [{name: 'new'}]},
      {rule: 'unchecked-consumers', severity: 'warning', message: expect.stringContaining('no statistics')},
    ])
    expect(describeFindings({channels: [channel]})).toEqual([])
    expect(find({channels: [{...channel, isOverdue: true}]})).toMatchObject([{rule: 'unchecked-consumers'}])
    expect(find({channels: [{...channel, isOverdue: false}], consumers})).toEqual([])
    expect(describeFindings({channels: [{...held(5, 5, [], []), lacksHistory: true}]})).toEqual([
      expect.stringContaining('too many'),
    ])
  })

  it.each(['messages_ready', 'consumers'] as const)('warn about a queue with messages that lacks %s', (field) => {
    const jobs = queue('jobs', {messages: 5, messages_ready: 5, consumers: 1})
    delete jobs[field]
    expect(find({queues: [jobs]})).toMatchObject([{rule: 'unchecked-queues'}])
  })

  it('report byte limits as unchecked if statistics are disabled', () => {
    const jobs = queue('jobs', {arguments: {'x-max-length-bytes': 1}, messages: 5, messages_ready: 5})
    expect(describeFindings({queues: [jobs], lacksStatistics: true}).join()).toMatch(/byte limits.* were not checked/)
  })

  it('do not count messages as a backlog if they may be dead letters', () => {
    const args = {...deadLetterTo('dead'), 'x-dead-letter-strategy': 'at-least-once', 'x-overflow': 'reject-publish'}
    const jobs = queue('jobs', {type: 'quorum', arguments: args, messages: 5, lacksHistory: true})
    expect(find({queues: [jobs, queue('dead')]})).toMatchObject([{rule: 'unchecked-queues'}])
    expect(describeFindings({queues: [{...jobs, messages_ready: 2}, queue('dead')]}).join()).toContain(
      '2 messages and no consumer',
    )
  })

  const day = 86_400_000
  it.each<[string, number | undefined, Partial<QueueSnapshot>, number, string | undefined]>([
    ['a short TTL and a consumed target', 60_000, {}, 1, undefined],
    ['a long TTL and a consumed target', day, {}, 1, 'warning'],
    ['no TTL and a consumed target', undefined, {}, 1, 'warning'],
    ['a long TTL and an abandoned target', day, {}, 0, 'warning'],
    ['a short TTL and a former consumer', 60_000, {message_stats: {deliver: 3}}, 1, 'warning'],
  ])('classify a backlog with %s', (_, ttl, extra, consumers, severity) => {
    const args = {...deadLetterTo('next'), ...(ttl && {'x-message-ttl': ttl})}
    const queues = [queue('a', {messages: 500, arguments: args, ...extra}), queue('next', {consumers})]
    expect(find({queues})).toMatchObject(severity ? [{rule: 'no-consumer', severity}] : [])
  })

  it('follow a chain of delay queues, and only warn about a dead-letter queue that nobody consumes', () => {
    const delay = (name: string, next: string) =>
      queue(name, {messages: 5, arguments: {'x-message-ttl': 1000, ...deadLetterTo(next)}})
    const work = queue('work', {consumers: 1, arguments: deadLetterTo('dead')})
    expect(find({queues: [delay('a', 'b'), delay('b', 'work'), work, queue('dead', {messages: 1})]})).toMatchObject([
      {severity: 'warning', objects: [{name: 'dead'}], message: expect.stringContaining('dead-letter queue')},
    ])
    const findings = find({queues: [{...delay('a', 'work'), messages: 0}, queue('work', {messages: 1})]})
    expect(findings).toMatchObject([{message: 'has 1 message and no consumer', objects: [{name: 'work'}]}])
  })

  it.each<[string, number[], number[], number[], boolean]>([
    ['a poison message', [90, 60, 30, 0], [93, 62, 31, 0], [3, 2, 1, 0], true],
    ['a consumer that has reconnected', [90, 90, 90, 0], [90, 90, 90, 0], [0, 0, 0, 0], false],
    ['a consumer that processes redelivered messages', [90, 60, 30, 0], [90, 60, 30, 0], [90, 60, 30, 0], false],
    ['a few retries among many messages', [9, 6, 3, 0], [99, 66, 33, 0], [90, 60, 30, 0], false],
  ])('detect whether %s is a redelivery loop', (_, redelivered, delivered, acknowledged, isLoop) => {
    const message_stats = {
      deliver: 1,
      redeliver_details: samples(...redelivered),
      deliver_get_details: samples(...delivered),
      ack_details: samples(...acknowledged),
    }
    const findings = find({queues: [queue('a', {messages: 1, consumers: 1, message_stats})]})
    expect(findings).toMatchObject(
      isLoop
        ? [{rule: 'redelivery-loop', severity: 'error', command: expect.arrayContaining(['trace_tail', '--enable'])}]
        : [],
    )
    expect(find({queues: [queue('a', {messages: 0, consumers: 1, message_stats})]})).toEqual([])
    const moved = queue('a', {messages: 1, consumers: 1, message_stats})
    const exchanges = [{vhost: moved.vhost, name: generateMoveName(moved), type: 'fanout', arguments: {}}]
    const rules = find({queues: [moved], exchanges: exchanges as Snapshot['exchanges']}).map(({rule}) => rule)
    expect(rules).not.toContain('redelivery-loop')
  })

  it.each<[string, Partial<QueueSnapshot>, string | undefined]>([
    ['has no capacity for another message', {arguments: {'x-max-length-bytes': 1050}}, 'error'],
    ['has capacity for one message', {arguments: {'x-max-length-bytes': 1100}}, undefined],
    ['is a stream', {type: 'stream', arguments: {'x-max-length-bytes': 1000}}, undefined],
    ['keeps the last value', {messages_ready: 1, arguments: {'x-max-length': 1}}, 'warning'],
  ])('classify the limit of a queue that %s', (_, extra, severity) => {
    const content = {
      messages: 10,
      messages_ready: 10,
      message_bytes_ready: 1000,
      averageMessageBytes: 100,
      message_stats: {publish_details: samples(20, 10)},
    }
    const findings = find({queues: [queue('a', {...content, consumers: 1, ...extra})]})
    expect(findings).toMatchObject(severity ? [{rule: 'queue-full', severity}] : [])
  })

  it('distinguish queues that wait for a consumer from those that need none', () => {
    const waiting = {messages: 5, messages_ready: 5}
    const queues = [
      queue('orders', waiting),
      queue('clicks', {...waiting, type: 'stream'}),
      queue('replies', {...waiting, exclusive: true}),
      queue('mqtt-subscription-lamp', waiting),
      queue('mqtt-will-lamp', {...waiting, arguments: deadLetterTo('nobody')}),
      queue('retry', {...waiting, arguments: {'x-message-ttl': 1000, ...deadLetterTo('busy')}}),
      queue('busy', {...waiting, consumers: 1}),
    ]
    expect(describeFindings({queues})).toEqual(['queue "orders" has 5 messages and no consumer'])
  })

  it('suggest a command that works for a queue whose name looks like an option', () => {
    const [found] = find({queues: [queue('-q', {messages: 1})]})
    expect(found?.command).toEqual(['describe_queue', '-p', '/', '--', '-q'])
  })

  it('infer from policies that a queue is full', () => {
    const full = {messages: 9, messages_ready: 9}
    expect(describeFindings({queues: [queue('a', full)], policies: [policy('short', '', 0)]})).toEqual([
      'queue "a" has reached its limit of 9 messages without a consumer, and drops its oldest message for each new one',
    ])
    // The user may not see policies, but the queue shows what they set.
    const effective_policy_definition = {'max-length': 9, overflow: 'reject-publish'}
    expect(describeFindings({queues: [queue('a', {...full, consumers: 1, effective_policy_definition})]})).toEqual([
      'queue "a" has reached its limit of 9 messages, and rejects publishes',
    ])
  })

  it.each([
    ['tasks.run', 'may be lost, unless that key is used only in CC headers'],
    ['other', 'may be lost'],
  ])('qualify the unroutable dead letters of the binding key %s', (key, outcome) => {
    const snapshot = {
      queues: [queue('tasks', {arguments: {'x-dead-letter-exchange': 'dlx'}}), queue('failed')],
      exchanges: [exchange('dlx', 'topic'), exchange('service', 'topic')],
      bindings: [bind('dlx', 'failed', 'run'), bind('service', 'tasks', 'run'), bind('service', 'tasks', key)],
    }
    expect(describeFindings(snapshot)).toEqual([expect.stringMatching(`"${key}".* ${outcome}$`)])
  })

  it('find unroutable dead letters', () => {
    const dead = (key?: string) => ({'x-dead-letter-exchange': 'dlx', ...(key && {'x-dead-letter-routing-key': key})})
    const queues = [
      queue('a', {arguments: dead('a.dead')}),
      queue('b', {arguments: dead('b.dead')}),
      queue('c', {arguments: dead()}),
    ]
    const binding = {source: 'dlx', vhost: '/', destination: 'a', destination_type: 'queue', routing_key: 'a.dead'}
    const bindings = [binding] as Snapshot['bindings']
    expect(describeFindings({queues, bindings, exchanges: [exchange('dlx', 'direct')]})).toEqual([
      'exchange "dlx" sends routing key "b.dead" to no queue, so dead-lettered messages from queue "b" would be lost',
      'exchange "dlx" sends routing key "c" to no queue, so dead-lettered messages from queue "c" would be lost, unless a CC header routes them',
    ])
    expect(describeFindings({queues, bindings, exchanges: [exchange('dlx', 'fanout')]})).toEqual([])
    expect(describeFindings({queues, exchanges: [exchange('dlx', 'direct', {policy: 'alternate'})]})).toEqual([])
  })

  it.each([
    ['direct', 'order', 'direct', 'other', 'would be lost', 'sends routing key "order" to no queue'],
    ['direct', 'order', 'direct', 'jobs', 'may be lost', 'sends routing key "order" to no queue'],
    ['topic', 'order.*', 'topic', 'invoice.#', 'would be lost', 'sends routing keys "order.*" to no queue'],
    ['fanout', '', 'direct', 'jobs', 'may be lost', 'matches only some routing keys'],
    ['direct', 'order', 'direct', 'order'],
    ['topic', 'order.*', 'topic', 'order.#'],
    ['direct', 'order', 'x-delayed-message', 'other'],
  ])(
    'classify a queue bound to %s "%s" whose dead letters go to %s "%s"',
    (type, key, deadType, deadKey, ...expected) => {
      const [outcome, problem] = expected as string[]
      const findings = find({
        queues: [queue('jobs', {arguments: {'x-dead-letter-exchange': 'dlx'}}), queue('dead')],
        exchanges: [exchange('in', type), exchange('dlx', deadType)],
        bindings: [bind('in', 'jobs', key), bind('dlx', 'dead', deadKey)],
      })
      expect(findings).toMatchObject(problem ? [{severity: 'warning', message: expect.stringContaining(problem)}] : [])
      if (outcome) expect(findings[0]?.message).toContain(outcome)
    },
  )

  it('distinguish a shadowed policy from a catch-all policy', () => {
    const queues = [queue('a.1'), queue('a.2'), queue('b')]
    const hidden = (message: string) => [`policy ${message} takes precedence`]
    expect(describeFindings({queues, policies: [policy('all', '', 5), policy('a', '^a', 1)]})).toEqual(
      hidden('"a" has no effect on queue "a.1" or any other, because policy "all"'),
    )
    const [, , b] = queues
    expect(describeFindings({queues: [queue('b')], policies: [policy('all', '', 1), policy('b', '^b', 5)]})).toEqual([])
    expect(describeFindings({queues: b ? [b] : [], policies: [policy('all', '', 1), policy('b', '^b', 1)]})).toEqual(
      hidden('"b" has no effect on queue "b" or any other, because policy "all"'),
    )
  })

  it('follow the choice of the broker between policies of equal priority', () => {
    const policies = [policy('all', '', 1), policy('b', '^b', 1)]
    expect(describeFindings({queues: [queue('b', {policy: 'b'})], policies})).toEqual([
      'policy "all" has no effect on queue "b" or any other, because policy "b" takes precedence',
    ])
  })

  it('name the exchange that loses messages, but not topics without subscribers', () => {
    const losing = {publish_details: {avg_rate: 5}, drop_unroutable_details: {avg_rate: 5}}
    const channels: ChannelSnapshot[] = [{...held(0, 0, [], []), message_stats: losing}]
    expect(describeFindings({channels, connections: [connection]})).toEqual([
      'vhost "/" gets 5.0 unroutable messages per second, which are dropped',
    ])
    expect(describeFindings({channels, connections: [{...connection, protocol: 'MQTT 3.1.1'}]})).toEqual([])
    const busy = (name: string, rate: number) => ({
      ...exchange(name, 'topic'),
      message_stats: {publish_in_details: {avg_rate: rate}},
    })
    expect(describeFindings({channels, exchanges: [busy('', 20), busy('events', 5)]})).toEqual([
      'exchange "events" gets 5.0 unroutable messages per second, which are dropped',
    ])
    const partly = {...losing, publish_details: {avg_rate: 7}}
    expect(describeFindings({channels: channels.map((each) => ({...each, message_stats: partly}))})).toEqual([])
  })
})

describe('the severity of a finding', () => {
  const rising = samples(60, 50, 40, 30, 20, 10, 0)
  const flat = samples(5, 5, 5, 5, 5, 5, 5)
  const waiting = {messages: 5, messages_ready: 5}
  const receiving = {...waiting, message_stats: {publish: 60, publish_details: rising}}
  const work = queue('work', {consumers: 1, message_bytes_ready: 0})
  const atLeastOnce = {'x-dead-letter-strategy': 'at-least-once', 'x-overflow': 'reject-publish'}
  const ttl = {'x-message-ttl': 5000}
  const day = 86_400_000

  type Case = [title: string, fields: Partial<QueueSnapshot>, args: QueueSnapshot['arguments'], severity: string]

  /** Returns the severity that a rule gives to the queue `a`, or `none`. */
  function judge(rule: string, fields: Case[1], args: Case[2], others = [work]) {
    const findings = find({
      queues: [queue('a', {...fields, arguments: args}), ...others],
      exchanges: [exchange('retry', 'topic')],
      bindings: [bind('retry', 'work', 'work.#')],
      consumers: [{queue: {vhost: '/', name: 'a'}, prefetch_count: 10, channel_details: {}}] as Snapshot['consumers'],
    })
    for (const {severity, message} of findings) if (severity === 'warning') expect(message).not.toContain('are lost')
    return findings.find((finding) => finding.rule === rule)?.severity ?? 'none'
  }

  it('is an error by default only for the rules that detect something stuck or down', () => {
    const rules = [...healthRules, ...Object.values(interruptionRules)]
    const stubs = rules.map((rule) => ({...rule, find: () => [{objects: [], message: ''}]}))
    const errors = runRules(stubs, undefined).filter(({severity}) => severity === 'error')
    expect(errors.map(({rule}) => rule)).toEqual([
      'alarm',
      'node-down',
      'network-partition',
      'queue-down',
      'unresponsive-queue',
      'stuck-dead-letters',
      'stuck-consumer',
      'redelivery-loop',
      'shovel-down',
      'federation-link-down',
      'missing-upstream',
      'interrupted-replacement',
      'messages-in-temporary-queue',
      'interrupted-deletion',
    ])
  })

  it.each([
    ['terminated', 'error'],
    ['unknown', 'warning'],
  ])('for a shovel in the state %s is %s', (state, severity) => {
    expect(find({shovels: [{name: 's', state}] as Snapshot['shovels']})).toMatchObject([{severity}])
  })

  const abandoned = {deliver: 5, deliver_get_details: flat, publish_details: rising}
  const viaCc = {...ttl, 'x-dead-letter-exchange': 'retry'}
  it.each<Case>([
    ['one message', {messages: 1}, {}, 'warning'],
    ['ever more parked messages', {message_stats: {...abandoned, deliver: 0}}, {}, 'warning'],
    ['new work after its consumer has gone', {message_stats: abandoned}, {}, 'error'],
    [
      'growth after its consumer has gone',
      {message_stats: {...abandoned, publish_details: flat}, messages_details: rising},
      {},
      'error',
    ],
    ['a consumer that is restarting', {message_stats: {...abandoned, deliver_get_details: rising}}, {}, 'warning'],
    ['one burst after a move', {message_stats: {...abandoned, publish_details: samples(9, 9, 7, 5)}}, {}, 'warning'],
    ['retries that a CC header can route', {}, viaCc, 'none'],
  ])('for no consumer and %s', (_, fields, args, severity) => {
    expect(judge('no-consumer', {...waiting, ...fields}, args)).toBe(severity)
  })

  it.each([
    [5, 'warning'],
    [4, 'error'],
  ])('for no consumer after 5 acknowledgements, if moves have delivered %d messages, is %s', (moved, severity) => {
    const queues = [queue('a', {...waiting, message_stats: {...abandoned, ack: 5}})]
    const exchanges = [{...exchange('b.rmqctl', 'fanout'), message_stats: {publish_in: moved}}]
    expect(find({queues, exchanges})).toMatchObject([{severity}])
  })

  it.each([
    ['has stopped under load', samples(9, 9, 9, 6, 3, 0, 0), flat, 'warning'],
    ['has stopped while mostly idle', samples(9, 9, 9, 8, 8, 8, 8), samples(9, 9, 9, 6, 3, 0, 0), 'warning'],
    ['is restarting', samples(9, 9, 7, 6, 3, 0, 0), flat, 'none'],
    ['runs every 20 seconds', samples(9, 9, 9, 6, 6, 6, 6, 3, 3, 3, 3, 0), flat, 'none'],
  ])('for a polling worker without a connection that %s', (_, taken, emptyPolls, severity) => {
    const stats = {get: 9, ack: 9, ack_details: taken, deliver_get_details: taken, get_empty_details: emptyPolls}
    expect(judge('no-consumer', {...waiting, message_stats: stats}, {})).toBe(severity)
  })

  it.each([
    ['has only been looked at since', flat, 'warning'],
    ['is still being emptied', rising, 'none'],
  ])('for a queue that has lost messages to basic.get without acknowledgements, and %s', (_, taken, severity) => {
    const stats = {get: 60, get_no_ack: 5, get_no_ack_details: taken, deliver_get_details: rising}
    expect(judge('no-consumer', {...waiting, message_stats: stats}, {})).toBe(severity)
  })

  it.each([
    [deadLetterTo('a'), 'it is a dead-letter queue'],
    [{}, 'a worker has polled it with basic.get, but not recently'],
  ])('for a polled queue whose neighbour has the arguments %j says that %s', (args, note) => {
    const polled = queue('a', {...waiting, message_stats: {get_no_ack: 5, get_no_ack_details: flat}})
    expect(describeFindings({queues: [polled, {...work, arguments: args}]})).toEqual([
      `queue "a" has 5 messages and no consumer; ${note}`,
    ])
  })

  it.each([
    ['a shorter delay', 5000, 'work', 'none'],
    ['a longer delay', 2 * day, 'work', 'warning'],
    ['its own retry queue', 5000, 'a', 'warning'],
  ])('for a long TTL that leads to %s', (_, nextTtl, target, severity) => {
    const next = queue('next', {arguments: {'x-message-ttl': nextTtl, ...deadLetterTo(target)}})
    expect(judge('no-consumer', waiting, {'x-message-ttl': day, ...deadLetterTo('next')}, [next, work])).toBe(severity)
  })

  it.each<Case>([
    ['gets no messages', waiting, {}, 'warning'],
    ['drops messages', receiving, {}, 'error'],
    ['dead-letters its overflow', receiving, deadLetterTo('work'), 'warning'],
    ['rejects publishes', receiving, {...deadLetterTo('work'), 'x-overflow': 'reject-publish'}, 'error'],
  ])('for a full queue that %s', (_, fields, args, severity) => {
    expect(judge('queue-full', fields, {'x-max-length': 5, ...args})).toBe(severity)
  })

  const consuming = (stats: object, held = 0) => ({
    consumers: 1,
    messages_unacknowledged: held,
    message_stats: {deliver_get_details: rising, ack_details: flat, redeliver_details: flat, ...stats},
  })
  it.each<Case>([
    ['no messages', {}, ttl, 'warning'],
    ['expiring messages', waiting, ttl, 'error'],
    ['messages that expire at once', {message_stats: receiving.message_stats}, ttl, 'error'],
    ['messages that expire tomorrow', waiting, {'x-message-ttl': day}, 'warning'],
    ['acknowledged messages', {...waiting, ...consuming({ack_details: rising})}, ttl, 'warning'],
    ['rejected messages', consuming({}), {}, 'error'],
    ['requeued messages', consuming({redeliver_details: rising}), {}, 'warning'],
    ['unacknowledged messages', consuming({}, 60), {}, 'warning'],
    ['a batch within the prefetch limit', consuming({deliver_get_details: samples(9, 6, 3, 0)}), {}, 'warning'],
    ['automatic acknowledgements', consuming({deliver_no_ack: 60}), {}, 'warning'],
    ['messages that expire in a cycle', waiting, {...ttl, ...deadLetterTo('a')}, 'error'],
    ['messages that are rejected in a cycle', consuming({}), {...ttl, ...deadLetterTo('a')}, 'warning'],
    ['an unused at-least-once queue', {type: 'quorum'}, {...ttl, ...atLeastOnce}, 'none'],
    ['a used at-least-once queue', {type: 'quorum', ...waiting}, {...ttl, ...atLeastOnce}, 'warning'],
  ])('for a broken dead-letter route and %s', (_, fields, args, severity) => {
    expect(judge('unroutable-dead-letters', fields, {...deadLetterTo('missing'), ...args})).toBe(severity)
  })

  it('for a route that needs a CC header is an error only if no expired message can have arrived', () => {
    const rule = 'unroutable-dead-letters'
    const busy = [{...work, message_stats: {deliver: 1}}]
    expect(judge(rule, receiving, viaCc)).toBe('error')
    expect(judge(rule, receiving, {...viaCc, 'x-dead-letter-routing-key': 'typo'}, busy)).toBe('error')
    expect(judge(rule, receiving, viaCc, busy)).toBe('warning')
    expect(judge(rule, {...receiving, messages: 60}, viaCc)).toBe('warning')
    expect(judge(rule, receiving, viaCc, [queue('work', {lacksHistory: true})])).toBe('warning')
  })

  it.each<Case>([
    ['may be in flight with a CC header', {messages_dlx: 2}, viaCc, 'none'],
    ['pile up without a CC header', {messages_dlx: 50}, viaCc, 'error'],
    ['are followed by more messages', {...waiting, messages_dlx: 20}, deadLetterTo('work'), 'none'],
    ['have just arrived', {messages_dlx: 20, messages_details: samples(20, 0)}, deadLetterTo('work'), 'none'],
    ['stay', {messages_dlx: 20, messages_details: samples(20, 20)}, deadLetterTo('work'), 'warning'],
    ['are too many to be in flight', {...waiting, messages_dlx: 50}, deadLetterTo('work'), 'warning'],
    ['have no target', {messages_dlx: 2}, deadLetterTo('missing'), 'error'],
  ])('for unconfirmed dead letters that %s', (_, fields, args, severity) => {
    const busy = {type: 'quorum', message_stats: {publish_details: {avg_rate: 10}}}
    expect(judge('stuck-dead-letters', {...busy, ...fields}, {...args, ...atLeastOnce})).toBe(severity)
  })

  const delay = {...ttl, ...deadLetterTo('work')}
  it.each<Case>([
    ['delays messages', waiting, delay, 'error'],
    ['has just delayed messages', {message_stats: receiving.message_stats}, delay, 'error'],
    ['is an unused delay queue', {}, delay, 'warning'],
    ['outlives its delay by far', waiting, {...delay, 'x-expires': day}, 'warning'],
    ['has had a consumer', {...waiting, message_stats: {deliver: 1}}, delay, 'warning'],
    ['waits for a consumer', waiting, {}, 'warning'],
    ['is empty', {}, {}, 'none'],
    ['is classic', {...waiting, type: 'classic'}, delay, 'none'],
    ['has a consumer', {...waiting, consumers: 1}, delay, 'none'],
    ['is polled', {...waiting, message_stats: {get: 60, ack_details: rising}}, delay, 'none'],
  ])('for a queue with expires that %s', (_, fields, args, severity) => {
    expect(judge('expiring-queue', {type: 'quorum', ...fields}, {'x-expires': 15_000, ...args})).toBe(severity)
  })
})

describe('a queue whose consumer shares a channel with a healthy one', () => {
  const constant = (value: number, length = 7) => samples(...Array<number>(length).fill(value))
  const rising = (step: number) => samples(...[6, 5, 4, 3, 2, 1, 0].map((count) => count * step))
  const counters = (ack: object, delivered: object) => ({ack_details: ack, deliver_get_details: delivered})
  const growing = {messages_details: samples(1200, 1200, 1150, 1100, 1050)}
  const hasAcknowledged = {message_stats: counters(constant(7), constant(17))}
  const holdsAll = {
    ...growing,
    messages_ready: 0,
    messages_unacknowledged: 1200,
    message_stats: counters(constant(0), rising(50)),
  }

  interface Scenario {
    jobs?: Partial<QueueSnapshot>
    consumer?: object
    client?: Partial<Connection>
    channelStats?: object
  }

  const unlimited = (held: number, delivered: object, ack = constant(0)): Scenario => ({
    jobs: {messages: held, messages_ready: 0, messages_unacknowledged: held, message_stats: counters(ack, delivered)},
    consumer: {prefetch_count: 0},
  })

  function findRules({jobs, consumer, client, channelStats = counters(rising(50), rising(50))}: Scenario) {
    const consume = (name: string) => ({
      queue: {vhost: '/', name},
      prefetch_count: 10,
      channel_details: {name: 'ch', connection_name: 'c'},
    })
    const counts = {consumers: 1, messages: 1200, messages_ready: 1190, messages_unacknowledged: 10}
    const channel = {name: 'ch', vhost: '/', connection_details: {name: 'c'}, messages_unacknowledged: 10}
    const findings = find({
      queues: [
        queue('jobs', {...counts, message_stats: counters(constant(0), constant(10)), ...jobs}),
        queue('healthy', {consumers: 1, messages_unacknowledged: 0}),
      ],
      consumers: [{...consume('jobs'), ...consumer}, consume('healthy')] as Snapshot['consumers'],
      channels: [{...channel, message_stats: channelStats} as ChannelSnapshot],
      connections: [{...connection, ...client}],
    })
    for (const {objects} of findings) expect(objects).toMatchObject([{name: 'jobs'}])
    return findings.map(({rule, severity}) => `${rule} ${severity}`)
  }

  it.each<[string, Scenario, string]>([
    ['has never acknowledged', {}, 'stuck-consumer error'],
    ['has an idle neighbour', {channelStats: counters(constant(0), constant(10))}, 'stuck-consumer error'],
    [
      'stopped minutes ago',
      {jobs: {...hasAcknowledged, longHistory: counters(constant(7, 40), constant(17, 40))}},
      'stuck-consumer warning',
    ],
    [
      'has no prefetch limit and holds ever more',
      {jobs: holdsAll, consumer: {prefetch_count: 0}},
      'stuck-consumer error,growing-queue error',
    ],
    ['has no prefetch limit and holds the whole backlog', unlimited(20_000, constant(20_000)), 'stuck-consumer error'],
    [
      'has no prefetch limit and stopped minutes ago',
      unlimited(20_000, constant(20_007, 40), constant(7, 40)),
      'stuck-consumer warning',
    ],
    [
      'is too slow for dead letters',
      {jobs: {...growing, message_stats: counters(rising(1), rising(1))}},
      'growing-queue warning',
    ],
  ])('is reported if the consumer %s', (_, scenario, expected) => {
    expect(findRules(scenario)).toEqual(expected.split(','))
  })

  it.each([
    [
      ['c', 'c'],
      ['close_connection', 'c', 'stuck consumer'],
    ],
    [
      ['c', 'other'],
      ['list_consumers', '-p', '/'],
    ],
  ])('with stuck consumers on the connections %j gets the command %j', (names, command) => {
    const counts = {consumers: 2, messages: 1200, messages_ready: 1180, messages_unacknowledged: 20}
    const consumers = names.map((name, index) => ({
      queue: {vhost: '/', name: 'jobs'},
      prefetch_count: 10,
      channel_details: {name: `ch${index}`, connection_name: name},
    })) as Snapshot['consumers']
    const queues = [queue('jobs', {...counts, message_stats: counters(constant(0), constant(20))})]
    const channels = ['ch0', 'ch1'].map((name) => ({name, vhost: '/'}) as ChannelSnapshot)
    expect(find({queues, consumers, channels}).filter(({rule}) => rule === 'stuck-consumer')).toMatchObject([{command}])
  })

  it.each([4.9, 5, 10])(
    'is reported if it grows by 5 per second without consumption, at a publish rate of %d',
    (rate) => {
      const stats = {...hasAcknowledged.message_stats, publish_details: {avg_rate: rate}}
      expect(findRules({jobs: {...growing, message_stats: stats}})).toEqual(['growing-queue error'])
    },
  )

  it.each<[string, Scenario]>([
    ['has a long job', {jobs: {...hasAcknowledged, messages_details: samples(4, 4, 3, 2, 1)}}],
    ['has its first job', {jobs: {messages_unacknowledged: 1}, consumer: {prefetch_count: 1}}],
    ['is below its prefetch limit', {consumer: {prefetch_count: 20}}],
    ['is blocked', {client: {state: 'blocked'}}],
    ['has no prefetch limit and has its first job', unlimited(1, constant(1))],
    ['has no prefetch limit and has just got a backlog', unlimited(2100, samples(2000, 2000, 0, 0, 0, 0, 0))],
    ['has no prefetch limit and works through a backlog', unlimited(2000, constant(2006), rising(1))],
    ['has no prefetch limit and rejects what it gets', unlimited(5, rising(100))],
    ['rejects messages quickly', {jobs: {...growing, message_stats: counters(constant(0), rising(100))}}],
    ['collects a batch', {jobs: holdsAll, consumer: {prefetch_count: 5000}}],
    [
      'has countdown tasks',
      {jobs: holdsAll, consumer: {prefetch_count: 0}, client: {client_properties: {product: 'py-amqp'}}},
    ],
    ['uses a protocol that is not counted', {jobs: growing, consumer: {channel_details: {}}}],
    ['has no rates', {jobs: {...growing, message_stats: {}}}],
  ])('is not reported if the consumer %s', (_, scenario) => {
    expect(findRules(scenario)).toEqual([])
  })
})

describe('a finding about several objects, of which one is ignored', () => {
  const ignores = (_: string, name?: string) => name === 'a'
  function findRemaining(facts: Partial<Snapshot>) {
    const findings = runRules(healthRules, new ClusterView({...emptySnapshot, ...facts}), ignores)
    const remaining = findings.filter((finding) => !isIgnoredFinding(finding, ignores))
    expect(findings).toHaveLength(remaining.length + 1)
    return remaining.map((finding) => [finding.severity, formatFindingSentence(finding), finding.command?.[0]])
  }

  it('is reworded for the others', () => {
    const queues = ['a', 'b'].map((name) => ({...queue(name), consumers: undefined}) as unknown as QueueSnapshot)
    expect(findRemaining({queues})).toEqual([['warning', expect.stringMatching(/^queue "b" has no stat/), undefined]])
  })

  it('has the rate, severity and command of the other exchanges', () => {
    const stats = {publish_details: {avg_rate: 5}, drop_unroutable_details: {avg_rate: 5}}
    const channels = [{name: 'ch', vhost: '/', messages_unacknowledged: 0, message_stats: stats}] as ChannelSnapshot[]
    const exchanges = [
      {...exchange('a', 'direct'), message_stats: {publish_in_details: {avg_rate: 3}}},
      {...exchange('b', 'topic'), message_stats: {publish_in_details: {avg_rate: 2}}},
    ]
    expect(findRemaining({channels, exchanges})).toEqual([
      ['warning', 'exchange "b" gets 2.0 unroutable messages per second, which are dropped', 'trace_tail'],
    ])
  })

  it('does not advise closing a connection for the backlog of the ignored queue', () => {
    const stats = {ack_details: samples(0, 0, 0, 0, 0), deliver_get_details: samples(5, 5, 5, 5, 5)}
    const counts = {messages_unacknowledged: 5, prefetch_count: 5, message_stats: stats}
    const channels = [{name: 'ch', vhost: '/', connection_details: {name: 'c'}, ...counts}] as ChannelSnapshot[]
    const queues = [queue('a', {consumers: 1, messages_ready: 9}), queue('b', {consumers: 1})]
    const consumers = queues.map(({vhost, name}) => ({queue: {vhost, name}, channel_details: {name: 'ch'}}))
    expect(findRemaining({channels, queues, consumers: consumers as Snapshot['consumers']})).toEqual([
      ['warning', expect.stringMatching(/^queue "b" has a consumer/), 'list_consumers'],
    ])
  })
})

describe('the text of findings', () => {
  it('has the applications and the command below each finding, and a few of each kind', () => {
    const queues = ['a', 'b', 'c', 'd', 'e', 'f', 'g'].map((name) => queue(name, {messages: 1, messages_ready: 1}))
    const found = find({nodes: [{name: 'a@one', running: false}], queues})
    const text = (showsAll: boolean) =>
      formatFindings(found, {width: 80, colorize: (category) => `<${category}>`, isVerbose: showsAll}).join('\n')
    expect(text(false).split('\n').slice(0, 4)).toEqual([
      '<down>     node a@one is down',
      '           rmqctl cluster_status',
      '<backlog>  queue "a" has 1 message and no consumer',
      '           rmqctl describe_queue -p / a',
    ])
    expect(text(false)).toMatch(/ … and 2 more similar findings: use --verbose to show all$/)
    expect(text(true)).toContain('queue "g"')
    expect(formatFindings([], {width: 80, colorize: (category) => category, isVerbose: true})).toEqual([])
  })
})

describe('a quorum queue that may hold dead letters', () => {
  const args = {...deadLetterTo('failed'), 'x-dead-letter-strategy': 'at-least-once', 'x-overflow': 'reject-publish'}
  const findRules = (fields: Partial<QueueSnapshot>) => {
    const source = queue('orders', {type: 'quorum', arguments: args, messages: 5, consumers: 1, ...fields})
    return find({queues: [source, queue('failed')]}).map(({rule}) => rule)
  }

  it('is unchecked until it reports how many', () => {
    expect(findRules({})).toEqual(['unchecked-queues'])
    expect(findRules({messages_dlx: 0})).toEqual([])
  })
})

describe('a quorum queue with delayed messages', () => {
  it.each([
    [3, ['queue-full']],
    [2, []],
  ])('counts %i of them towards its length limit', (delayed, rules) => {
    const counts = {messages: 2 + delayed, messages_ready: 2, messages_delayed: delayed}
    const orders = queue('orders', {type: 'quorum', arguments: {'x-max-length': 5}, consumers: 1, ...counts})
    expect(find({queues: [orders]}).map(({rule}) => rule)).toEqual(rules)
  })

  it.each([
    [3, ['no-consumer']],
    [2, []],
  ])('does not take %i of 3 other messages for the work of a polling client', (delayed, rules) => {
    const counts = {messages: 5, messages_ready: 2, messages_delayed: delayed, messages_unacknowledged: 3 - delayed}
    const queues = [queue('orders', {type: 'quorum', message_stats: {get: 3}, ...counts})]
    const channels = [{name: 'c', vhost: '/', messages_unacknowledged: 0, message_stats: {get: 3}}] as ChannelSnapshot[]
    expect(find({queues, channels}).map(({rule}) => rule)).toEqual(rules)
  })
})

describe('the findings of several snapshots', () => {
  it('are in the order of the rules, with one for each alarm and the clients of all', () => {
    const findInVhost = (vhost: string) =>
      find({
        alarms: [{node: 'a', resource: 'disk'}],
        connections: [{name: vhost, vhost, user: vhost, node: 'a', state: 'blocked'}],
        queues: [queue('jobs', {vhost, messages: 1, messages_ready: 1})],
      })
    expect(mergeFindings(['shop', 'web'].map(findInVhost), healthRules)).toMatchObject([
      {rule: 'alarm', clients: [{user: 'shop'}, {user: 'web'}]},
      {rule: 'no-consumer', objects: [{vhost: 'shop'}]},
      {rule: 'no-consumer', objects: [{vhost: 'web'}]},
    ])
  })
})

it('the finding of a crashed federation link omits the message in its exit reason', () => {
  const links = [{vhost: '/', upstream: 'blue', status: 'error', error: '{badarg,[<<"s3cret">>]}'}]
  const findings = JSON.stringify(federationLinkDownRule.find({snapshot: {links}} as never))
  expect(findings).toContain('badarg')
  expect(findings).not.toContain('s3cret')
})

describe('names of objects that do not exist', () => {
  const exchanges = [exchange('', 'direct'), exchange('events', 'fanout', {policy: 'p'})]
  const withPolicy = (definition: object, facts: Partial<Snapshot> = {}) =>
    find({exchanges, policies: [policy('p', '^events$', 0, definition)], upstreams: [], ...facts}).map(({rule}) => rule)

  it.each([
    [{'federation-upstream': 'paris'}, ['missing-upstream']],
    [{'federation-upstream-set': 'offices'}, ['missing-upstream']],
    [{'federation-upstream-set': 'all'}, []],
    [{'alternate-exchange': 'rest'}, ['missing-target']],
    [{'alternate-exchange': 'events'}, []],
    [{'dead-letter-exchange': 'dead'}, ['missing-target']],
    [{'dead-letter-exchange': '', 'dead-letter-routing-key': 'dead'}, ['missing-target']],
    [{'dead-letter-exchange': ''}, []],
  ])('in a policy with %j are %j', (definition, rules) => {
    expect(withPolicy(definition)).toEqual(rules)
  })

  it('are not assumed of what the user cannot see', () => {
    expect(withPolicy({'federation-upstream': 'paris'}, {upstreams: undefined})).toEqual([])
    expect(withPolicy({'alternate-exchange': 'rest'}, {exchanges: []})).toEqual([])
  })

  it('include the alternate exchange in the arguments of an exchange', () => {
    const orders = exchange('orders', 'direct', {arguments: {'alternate-exchange': 'rest'}})
    expect(find({exchanges: [...exchanges, orders]})).toMatchObject([
      {rule: 'missing-target', objects: [{name: 'orders'}]},
    ])
  })

  it.each([
    ['running', 'broken-shovel'],
    ['terminated', 'shovel-down'],
  ])('of a %s shovel are reported once, as %s', (state, rule) => {
    const shovel = {vhost: '/', name: 'link', state}
    const end = {shovel, side: 'dest', kind: 'exchange', vhost: 'eu', name: 'audit', isDeclaredAtStart: false} as const
    const message = expect.stringContaining('its destination exchange "audit" in vhost "eu" does not exist')
    expect(find({shovels: [shovel], missingEnds: [end]})).toMatchObject([{rule, severity: 'error', message}])
  })
})

it.each([
  [['a'], ['a', 'b', 'c'], ['streams add_replica -p / log b']],
  [['a', 'b'], ['a', 'b', 'c'], []],
  [['a'], ['a'], []],
])('a stream on %j of the nodes %j needs %j', (members, names, commands) => {
  const queues = [queue('log', {type: 'stream', members, online: members})]
  const nodes = names.map((name) => ({name, running: true, mem_used: 1}))
  expect(find({queues, nodes}).map(({command}) => command?.join(' '))).toEqual(commands)
})

it('idle tracing is reported only for a virtual host whose bindings the user can see', () => {
  const facts = {exchanges: [exchange('amq.rabbitmq.trace', 'topic')], idlyTracedVhosts: ['/', 'hidden']}
  expect(find(facts)).toMatchObject([{rule: 'idle-tracing', command: ['trace_off', '-p', '/']}])
})
