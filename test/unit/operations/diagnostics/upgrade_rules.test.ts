import {readdirSync, readFileSync} from 'node:fs'
import {describe, expect, it} from 'vitest'
import type {Connection} from '../../../../src/client/api/connections/index.ts'
import type {FeatureFlag} from '../../../../src/client/api/features.ts'
import type {MonitoredNode} from '../../../../src/client/api/nodes/index.ts'
import type {Grant} from '../../../../src/client/api/permissions/index.ts'
import {parseTerm} from '../../../../src/lib/erlang/parse.ts'
import type {JsonObject} from '../../../../src/lib/json.ts'
import type {NamedPolicy} from '../../../../src/model/policy.ts'
import type {Queue} from '../../../../src/model/queue.ts'
import {ClusterView} from '../../../../src/operations/diagnostics/cluster_view.ts'
import {formatFindingSentence} from '../../../../src/operations/diagnostics/text.ts'
import {runUpgradeRules, upgradeRules} from '../../../../src/operations/diagnostics/upgrade/index.ts'
import type {UpgradeContext} from '../../../../src/operations/diagnostics/upgrade/rule.ts'
import {findUpgradePath} from '../../../../src/operations/diagnostics/upgrade/versions.ts'
import type {ChannelSnapshot} from '../../../../src/operations/snapshot/history.ts'
import {
  type ConsumerSnapshot,
  createEmptySnapshot,
  type ExchangeSnapshot,
  type Snapshot,
} from '../../../../src/operations/snapshot/snapshot.ts'

const nothing = createEmptySnapshot('')

const queue = (name: string, extra: Partial<Queue> = {}): Queue => ({
  name,
  vhost: '/',
  type: 'classic',
  state: 'running',
  durable: true,
  auto_delete: false,
  exclusive: false,
  arguments: {},
  ...extra,
})
const policy = (definition: JsonObject): NamedPolicy => ({
  vhost: '/',
  name: 'p',
  pattern: '.*',
  'apply-to': 'all',
  priority: 0,
  definition,
})
const flag = (name: string, state: FeatureFlag['state'], stability: FeatureFlag['stability'] = 'stable') =>
  ({name, state, stability}) as FeatureFlag
const nodes = (...types: ('disc' | 'ram')[]): MonitoredNode[] => types.map((type, i) => ({name: `n${i + 1}`, type}))
const client = (name: string, extra: Partial<Connection> = {}) =>
  ({
    name,
    user_provided_name: `app of ${name}`,
    vhost: '/',
    user: 'web',
    type: 'network',
    node: 'n1',
    protocol: 'AMQP 0-9-1',
    frame_max: 131_072,
    ...extra,
  }) as Connection
const consumer = (name: string, connection: string, channel = 1) =>
  ({
    queue: {name, vhost: '/'},
    channel_details: {name: `${connection} (${channel})`, connection_name: connection},
  }) as ConsumerSnapshot
const globally = (connection: string) =>
  ({
    vhost: '/',
    name: `${connection} (1)`,
    global_prefetch_count: 4,
    connection_details: {name: connection},
  }) as ChannelSnapshot

const settings = (environment: string) => ({settings: {node: 'n1', environment: parseTerm(environment)}})
const grant = (user: string, patterns: Partial<Grant> = {}): Grant => ({
  user,
  vhost: '/',
  configure: '',
  write: '^$',
  read: '^$',
  ...patterns,
})
const channelOf = (user: string) => ({vhost: '/', name: `${user} (1)`, user}) as ChannelSnapshot
const binding = (source: string, key: string) =>
  ({vhost: '/', source, routing_key: key}) as Snapshot['bindings'][number]
const undefinedType = {arguments: {'x-queue-type': 'undefined'}}
const brokenVhost = {name: '/', metadata: {default_queue_type: 'undefined'}}
const abandoned = {durable: false, messages: 0, consumers: 0}
const subscription = queue('stomp-subscription-a', {durable: false, auto_delete: true})
const listTransientQueues = 'list_queues -p / --where durable=false --where exclusive=false name messages consumers'

/** Finds out what an upgrade does to a cluster that has only what is given. */
function examine(from: string, to: string, now: Partial<Snapshot> = {}, extra: Partial<UpgradeContext> = {}) {
  const cluster = new ClusterView({...nothing, ...now, version: from})
  return runUpgradeRules({cluster, from, to, path: findUpgradePath(from, to), skippedChecks: [], ...extra})
}

const listRules = (...args: Parameters<typeof examine>) => examine(...args).map(({rule}) => rule)

const twoNodes = nodes('disc', 'disc')
const threeNodes = nodes('disc', 'disc', 'disc')
const mirroring = [policy({'ha-mode': 'all'})]

const topicGrant = (user: string, exchange: string, vhost = '/') => ({user, vhost, exchange, read: '', write: ''})
const withTopicGrants = {
  now: {exchanges: ['', 'events'].map((name) => ({vhost: '/', name}) as ExchangeSnapshot)},
  extra: {
    topicGrants: [
      topicGrant('web', 'events'),
      topicGrant('web', 'gone'),
      topicGrant('ci', 'gone'),
      topicGrant('web', 'events', 'not listed'),
    ],
  },
}

const longPattern = `${'ä'.repeat(512)}a`

interface Case {
  from: string
  to: string
  now?: Partial<Snapshot>
  extra?: Partial<UpgradeContext>
  message: RegExp
  clients?: string[]
  command?: string
}

/** The state of the nodes is reported even if the cluster already runs the target version. */
const inAnyUpgrade = (expected: Omit<Case, 'from' | 'to'>): Case[] =>
  ['4.2.5', '4.3.6'].map((from) => ({from, to: '4.3', ...expected}))

/** For each rule, what it finds. */
const found: Record<string, Case[]> = {
  'node-down': inAnyUpgrade({
    now: {nodes: [{name: 'n1', running: false}]},
    message: /^node n1 is down$/,
    command: 'cluster_status',
  }),
  maintenance: inAnyUpgrade({
    now: {nodes: [{name: 'n1', running: true, being_drained: true}]},
    message: /^node n1 is drained/,
    command: 'upgrade revive -n n1',
  }),
  'network-partition': inAnyUpgrade({
    now: {nodes: [{name: 'n1', running: true, partitions: ['n2']}]},
    message: /^node n1 reports a network partition: it cannot reach n2$/,
    command: 'cluster_status',
  }),
  alarm: inAnyUpgrade({
    now: {alarms: [{node: 'n1', resource: 'memory'}]},
    message: /^node n1 has a memory alarm/,
    command: 'diagnostics memory_breakdown -n n1',
  }),
  'mixed-versions': inAnyUpgrade({
    now: {
      nodes: ['4.2.5', '4.3.6'].map((version, i) => ({
        name: `n${i + 1}`,
        running: true,
        applications: [{name: 'rabbit', version}],
      })),
    },
    message: /different versions \(4\.2\.5 on n1, 4\.3\.6 on n2\)/,
    command: 'cluster_status',
  }),
  'too-few-members': [
    {
      from: '4.1.3',
      to: '4.2',
      now: {
        nodes: threeNodes,
        queues: [
          queue('alone', {type: 'quorum', members: ['n1']}),
          queue('pair', {type: 'quorum', members: ['n1', 'n2']}),
          queue('safe', {type: 'quorum', members: ['n1', 'n2', 'n3']}),
          queue('classic', {members: ['n1']}),
        ],
      },
      message: /^queues "alone", "pair" have fewer than three members/,
      command: 'help queues grow',
    },
  ],
  'no-upgrade-path': [
    {from: '4.0.5', to: '3.13', message: /^RabbitMQ cannot be downgraded from 4\.0\.5 to 3\.13$/},
    {from: '3.8.9', to: '4.0', message: /with rmqctl migrate, or .* up to 3\.10 and check again$/},
  ],
  'experimental-khepri': [
    {
      from: '3.13.7',
      to: '4.2',
      extra: {featureFlags: [flag('khepri_db', 'enabled', 'experimental')]},
      message: /^feature flag "khepri_db" is enabled, and 4\.0 cannot read/,
      command: 'help migrate',
    },
  ],
  'feature-flags': [
    {
      from: '3.11.28',
      to: '3.12',
      extra: {
        featureFlags: [
          flag('a', 'disabled'),
          flag('b', 'enabled'),
          flag('c', 'disabled'),
          flag('d', 'disabled', 'experimental'),
        ],
      },
      message: /^feature flags "a", "c" are disabled/,
      command: 'enable_feature_flag all',
    },
  ],
  'erlang-version': [
    {
      from: '3.12.14',
      to: '3.13',
      extra: {erlangVersion: '25.3.2'},
      message: /runs on Erlang 25\.3\.2, and 3\.13 .* 26\.0/,
      command: 'diagnostics erlang_version',
    },
    ...['4.2', '4.2.9'].map((to) => ({
      from: '3.13.7',
      to,
      extra: {erlangVersion: '26.2.5'},
      message: /at least 27\.0, which 3\.13\.7 does not support: upgrade to 4\.2\.8 on Erlang 26\.2 first, then Erlang/,
      command: 'check_upgrade 4.2.8',
    })),
    ...['4.0.4', '4.2.8'].map((from) => ({
      from,
      to: '4.2.9',
      extra: {erlangVersion: '26.2.5'},
      message: /and 4\.2\.9 requires at least 27\.0: upgrade Erlang first$/,
      command: 'diagnostics erlang_version',
    })),
  ],
  'intermediate-erlang-versions': [
    {
      from: '3.10.8',
      to: '4.3',
      extra: {erlangVersion: '25.2'},
      message: /: 26\.0 for 3\.13, 26\.2 for 4\.2\.8, 27\.0 for the latest 4\.2$/,
    },
    {from: '3.13.7', to: '4.3', extra: {erlangVersion: '26.2.5'}, message: /: 27\.0 for the latest 4\.2$/},
  ],
  'transient-queues': [
    {
      from: '4.0.5',
      to: '4.3',
      now: {
        queues: [
          queue('t2', {durable: false}),
          queue('t1', {durable: false}),
          queue('own', {durable: false, exclusive: true}),
          queue('q'),
        ],
        consumers: [consumer('t1', 'one'), consumer('q', 'two')],
        connections: [client('one'), client('two')],
      },
      message: /^queues "t1", "t2" are neither durable nor exclusive/,
      clients: ['app of one'],
      command: listTransientQueues,
    },
    {
      from: '4.2.5',
      to: '4.3',
      now: {queues: [queue('t1', abandoned), queue('t2', abandoned)]},
      message: /^queues "t1", "t2" are neither/,
      command:
        'delete_queue -p / --where durable=false --where exclusive=false --where messages=0 --where consumers=0 --yes',
    },
    ...[
      {queues: [queue('t', abandoned)], connections: [client('publisher')]},
      {queues: [queue('t', {...abandoned, messages: 1})]},
      {queues: [queue('t', {durable: false, consumers: 0})]},
    ].map((now) => ({from: '4.2.5', to: '4.3', now, message: /^queue "t" is neither/, command: listTransientQueues})),
    {
      from: '4.0.5',
      to: '4.3',
      extra: {usedDeprecatedFeatures: ['transient_nonexcl_queues']},
      message: /^the broker reports queues, perhaps hidden from this user, that are neither durable/,
    },
  ],
  'celery-queues': [
    {
      from: '3.10.8',
      to: '4.3',
      now: {queues: [queue('a@b.celery.pidbox', {durable: false}), queue('celeryev.1', {durable: false})]},
      message:
        /^queues "a@b\.celery\.pidbox", "celeryev\.1" .*: the name suggests Celery, so set control_queue_exclusive/,
    },
  ],
  'stomp-subscriptions': [
    {nodes: nodes('disc'), featureFlags: [flag('khepri_db', 'enabled')]},
    {nodes: nodes('disc'), featureFlags: undefined},
    {nodes: threeNodes, featureFlags: [flag('khepri_db', 'disabled')]},
  ].map(({nodes, featureFlags}) => ({
    from: '4.2.5',
    to: '4.3',
    now: {nodes, queues: [subscription, {...subscription, name: 'stomp-subscription-b', durable: true}]},
    extra: {featureFlags},
    message: /^queue "stomp-subscription-a" is .* STOMP clients work with it unchanged: for the upgrade, disconnect/,
  })),
  'mirrored-queues': [
    {
      from: '3.13.7',
      to: '4.0',
      now: {
        queues: [queue('q'), queue('quorum', {type: 'quorum'}), queue('short', {auto_delete: true})],
        nodes: threeNodes,
        policies: mirroring,
        consumers: [consumer('q', 'one')],
        connections: [client('one')],
      },
      message: /^queue "q" is mirrored, but 4\.0 removes mirroring/,
      clients: ['app of one'],
      command: 'convert_queues -p / --disconnect',
    },
    {
      from: '3.10.8',
      to: '4.0',
      now: {queues: [queue('q')], nodes: threeNodes, policies: mirroring},
      message: /: convert to quorum queues on 3\.13, because on 3\.10\.8 clients would have to send x-queue-type$/,
      command: 'convert_queues -p / --dry-run',
    },
  ],
  'global-prefetch-on-mirrored-queues': [
    {
      from: '3.13.7',
      to: '4.0',
      now: {
        queues: [queue('q'), queue('other')],
        nodes: threeNodes,
        policies: mirroring,
        consumers: [consumer('q', 'one'), consumer('q', 'two'), consumer('other', 'two'), consumer('other', 'one', 2)],
        connections: [client('one'), client('two')],
        channels: [globally('one')],
      },
      message: /^queue "q" has consumers that use global QoS/,
      clients: ['app of one'],
    },
  ],
  'unsynchronised-mirrors': [
    {
      from: '3.10.8',
      to: '3.11',
      now: {unsynchronisedQueues: [queue('a')]},
      message: /^queue "a" has an unsynchronised mirror/,
      command: 'sync_queue -p / a',
    },
  ],
  'channel-max': [
    {
      from: '4.3.6',
      to: '4.4',
      now: {connections: [client('one', {channels: 257}), client('two', {channels: 256}), client('new')]},
      extra: settings('[{rabbit,[{channel_max,2047}]}]'),
      message: /^applications have more than 256 channels on a connection/,
      clients: ['app of one'],
    },
  ],
  'possible-channel-max': ['4.2.5', '4.4.0'].map((from) => ({
    from,
    to: '4.4.1',
    message: /^whether applications ever need more than 256 channels/,
  })),
  'oidc-discovery': [
    {
      from: '4.3.6',
      to: '4.4',
      now: {nodes: [{name: 'n1', enabled_plugins: ['rabbitmq_auth_backend_oauth2']}]},
      message: /^whether the OAuth 2 provider's discovery document/,
    },
  ],
  'frame-max': [
    {
      from: '4.0.5',
      to: '4.1',
      now: {
        connections: [
          client('one', {frame_max: 4096}),
          client('two'),
          client('three', {frame_max: 0}),
          client('four', {type: 'direct', frame_max: 4096}),
        ],
      },
      message: /^applications negotiate a frame_max below 8192 bytes/,
      clients: ['app of one'],
    },
  ],
  'delayed-messages': [
    {
      from: '4.2.1',
      to: '4.3',
      now: {
        exchanges: [
          {vhost: '/', name: 'later', type: 'x-delayed-message'} as ExchangeSnapshot,
          {vhost: '/', name: 'x', type: 'topic'} as ExchangeSnapshot,
        ],
      },
      message: /^exchange "later" delays messages with a plugin/,
      command: 'list_bindings -p /',
    },
  ],
  'optional-feature-flags': [
    {
      from: '4.0.5',
      to: '4.2',
      extra: {featureFlags: [flag('a', 'disabled'), flag('khepri_db', 'disabled', 'experimental')]},
      message: /^feature flag "a" is disabled/,
      command: 'enable_feature_flag all',
    },
    {
      from: '4.2.5',
      to: '4.3',
      extra: {featureFlags: [flag('khepri_db', 'disabled'), flag('a', 'disabled')]},
      message: /^feature flag "a" is disabled/,
      command: 'enable_feature_flag a',
    },
  ],
  'topic-wildcards': ['4.2.5', '4.3.4'].map((from) => ({
    from,
    to: '4.3.6',
    now: {
      exchanges: ['topic', 'direct'].map((type) => ({vhost: '/', name: type, type}) as ExchangeSnapshot),
      bindings: [binding('topic', '#.a.#.#'), binding('topic', '#.a#.##.#'), binding('direct', '#.#.#')],
    },
    message: /^exchange "topic" has the binding key "#\.a\.#\.#" with more than two/,
    command: 'list_bindings -p / --where source_name=topic',
  })),
  'hash-weights': ['4.2', '4.2.6', '4.3'].map((to) => ({
    from: '4.1.3',
    to,
    now: {
      exchanges: ['x-consistent-hash', 'direct'].map((type) => ({vhost: '/', name: type, type}) as ExchangeSnapshot),
      bindings: [
        binding('x-consistent-hash', '10001'),
        binding('x-consistent-hash', '10000'),
        binding('direct', '10001'),
      ],
    },
    message: /^exchange "x-consistent-hash" has the binding key "10001" with a weight above 10,000/,
    command: 'list_bindings -p / --where source_name=x-consistent-hash',
  })),
  'long-patterns': [
    {now: {policies: [{...policy({}), pattern: longPattern}]}, command: 'list_policies -p /'},
    {now: {policies: [policy({'federation-upstream-pattern': longPattern})]}, command: 'list_policies -p /'},
    {now: {operatorPolicies: [{...policy({}), pattern: longPattern}]}, command: 'list_operator_policies -p /'},
    {
      extra: {grants: [grant('p', {read: longPattern}), grant('web', {read: longPattern.slice(0, -1)})]},
      command: 'list_permissions -p /',
    },
    {
      extra: {topicGrants: [{...topicGrant('p', 'events'), write: longPattern}]},
      command: 'list_topic_permissions -p /',
    },
  ].map((each) => ({
    from: '4.2.7',
    to: '4.2.8',
    message: /^[a-z ]+ "p" has a pattern of more than 1,024 bytes/,
    ...each,
  })),
  'rejected-arguments': [
    {
      from: '4.2.1',
      to: '4.3',
      now: {queues: [queue('q', {auto_delete: true, arguments: {'x-queue-master-locator': 'random'}})]},
      message: /^queue "q" has x-queue-master-locator, and 4\.3 rejects that for classic queues/,
    },
  ],
  'outdated-arguments': [
    {
      from: '4.2.1',
      to: '4.3',
      now: {
        queues: [
          queue('q', {arguments: {'x-queue-version': 1, 'x-consumer-timeout': 5}}),
          queue('new', {arguments: {'x-queue-version': 2}}),
          queue('quorum', {type: 'quorum', arguments: {'x-consumer-timeout': 5}}),
        ],
      },
      message: /^queue "q" has x-queue-version and x-consumer-timeout, .* it stays/,
    },
    ...['5000', -1, 1.5].map((timeout) => ({
      from: '4.2.1',
      to: '4.3',
      now: {queues: [queue('q', {type: 'quorum', arguments: {'x-consumer-timeout': timeout}})]},
      message: /^queue "q" has x-consumer-timeout, .* it stays/,
    })),
  ],
  'mirroring-policies': [
    {
      from: '3.13.7',
      to: '4.2',
      now: {nodes: threeNodes, policies: mirroring},
      message:
        /^policy "p" has ha-mode, so nodes running 4\.0 or later will not start in a cluster: remove the ha-\* keys$/,
      command: 'remove_classic_queue_mirroring_from_policies',
    },
    {
      from: '3.13.7',
      to: '4.0',
      now: {nodes: threeNodes, queues: [queue('q')], policies: mirroring},
      message: /^policy "p" has ha-mode, .*: convert the mirrored queues first, then remove/,
      command: 'remove_classic_queue_mirroring_from_policies',
    },
    {
      from: '3.13.7',
      to: '4.2',
      now: {nodes: threeNodes, operatorPolicies: [...mirroring, {...policy({'ha-mode': 'all'}), name: 'r'}]},
      message: /^operator policies "p", "r" have ha-mode/,
      command: 'remove_classic_queue_mirroring_from_policies',
    },
    {
      from: '3.13.7',
      to: '4.2',
      extra: {usedDeprecatedFeatures: ['classic_queue_mirroring']},
      message: /^a policy that this user cannot see has ha-mode/,
    },
    {
      from: '3.13.7',
      to: '4.2',
      now: {queues: [queue('q')], policies: [...mirroring, {...policy({'max-length': 5}), name: 'r', priority: -1}]},
      message:
        /queue "q" may lose messages \(max-length changes from none to \d+\), so adjust the policies before you run remove_/,
      command: 'list_policies -p /',
    },
    {
      from: '3.13.7',
      to: '4.2',
      now: {queues: [queue('q', {type: 'quorum'})], policies: [policy({'ha-mode': 'all', 'message-ttl': 5})]},
      message: /queue "q" may lose messages \(message-ttl changes/,
      command: 'list_policies -p /',
    },
    {
      from: '3.13.7',
      to: '4.2',
      now: {
        queues: [queue('converted', {type: 'quorum'})],
        policies: [
          policy({'ha-mode': 'all', 'message-ttl': 5}),
          {...policy({'message-ttl': 5}), name: 'p-quorum', 'apply-to': 'quorum_queues'},
        ],
      },
      message: /: remove the ha-\* keys$/,
      command: 'remove_classic_queue_mirroring_from_policies',
    },
  ],
  'ignored-mirroring-policies': [
    {
      from: '3.13.7',
      to: '4.0',
      now: {nodes: nodes('disc'), queues: [queue('q')], policies: mirroring},
      message: /^policy "p" has ha-mode, so 4\.0 ignores it/,
      command: 'remove_classic_queue_mirroring_from_policies',
    },
  ],
  'inapplicable-policies': [
    {
      from: '3.13.7',
      to: '4.0',
      now: {
        nodes: threeNodes,
        queues: [queue('q'), queue('r')],
        policies: [policy({'ha-mode': 'all', 'ha-sync-batch-size': 1, 'message-ttl': 5, 'max-length': 1})],
      },
      message:
        /^policy "p" has no effect on quorum queues, because it has ha-mode and ha-sync-batch-size: convert_queues adds a policy with its message-ttl and max-length$/,
      command: 'convert_queues -p / --dry-run',
    },
    {
      from: '3.10.8',
      to: '3.13',
      now: {queues: [queue('q')], policies: [policy({'max-in-memory-length': 5, 'message-ttl': 5})]},
      message:
        /^policy "p" will have no effect on classic queues, because it has max-in-memory-length: set message-ttl in/,
      command: 'list_policies -p /',
    },
  ],
  'delivery-limit': [
    {
      from: '3.13.7',
      to: '4.0',
      now: {
        queues: [
          queue('q', {type: 'quorum'}),
          queue('limited', {type: 'quorum', arguments: {'x-delivery-limit': 3}}),
          queue('classic'),
        ],
      },
      message: /^queue "q" has no delivery limit, but 4\.0 introduces a default of 20/,
      command: 'list_policies -p /',
    },
  ],
  'possible-global-prefetch': [
    {
      from: '4.2.1',
      to: '4.3',
      now: {connections: [client('one', {client_properties: {product: 'py-amqp'}}), client('two')]},
      message: /^whether py-amqp applications use global QoS prefetch/,
      clients: ['app of one'],
    },
  ],
  'global-prefetch': [
    {
      from: '3.10.8',
      to: '4.3',
      now: {connections: [client('one'), client('two')], channels: [globally('two')]},
      message: /^applications use global QoS prefetch/,
      clients: ['app of two'],
    },
  ],
  'locator-policies': [
    {
      from: '4.2.1',
      to: '4.3',
      now: {policies: [policy({'queue-master-locator': 'random'})]},
      message: /^policy "p" has queue-master-locator/,
      command: 'list_policies -p /',
    },
  ],
  'orphaned-topic-permissions': ['4.2.5', '4.3.1'].map((from) => ({
    from,
    to: '4.3.2',
    ...withTopicGrants,
    message: /^exchange "gone" does not exist, but has topic permissions: from 4\.3\.2 on/,
    command: 'list_topic_permissions -p /',
  })),
  'ram-nodes': [
    {
      from: '4.2.1',
      to: '4.3',
      now: {nodes: nodes('disc', 'ram', 'disc')},
      message: /^node n2 keeps metadata in memory only/,
      command: 'help change_cluster_node_type',
    },
  ],
  'two-node-cluster': [
    {
      from: '4.2.1',
      to: '4.3',
      now: {nodes: twoNodes},
      message: /^from 4\.3 on, a two-node cluster cannot declare queues/,
      command: 'cluster_status',
    },
  ],
  khepri: [
    {
      from: '4.0.5',
      to: '4.3',
      extra: {featureFlags: [flag('khepri_db', 'disabled', 'experimental')]},
      message: /^4\.3 migrates all metadata/,
    },
    {
      from: '4.2.1',
      to: '4.3',
      extra: {featureFlags: [flag('khepri_db', 'disabled')]},
      message: /^4\.3 migrates all metadata/,
      command: 'enable_feature_flag khepri_db',
    },
  ],
  'message-size': [
    {from: '3.10.8', to: '4.3', message: /^whether messages are larger than 16 MiB/},
    {
      from: '3.13.7',
      to: '4.0',
      extra: settings('[{rabbit,[{max_message_size,134217728}]}]'),
      message: /^whether messages are larger than 16 MiB/,
    },
  ],
  'x-death': [
    {
      from: '3.13.7',
      to: '4.0',
      now: {queues: [queue('q', {arguments: {'x-dead-letter-exchange': 'dead'}})]},
      message: /^whether applications count retries/,
    },
  ],
  'amqp-1.0-addresses': [
    {
      from: '4.2.1',
      to: '4.3',
      now: {connections: [client('one', {protocol: 'AMQP 1-0'}), client('two')]},
      message: /^whether AMQP 1\.0 applications/,
      clients: ['app of one'],
    },
  ],
  'unchecked-settings': [
    {
      from: '4.0.5',
      to: '4.1',
      message: /starting: cluster_formation\.etcd[^ ]+dh\* and cluster_formation\.etcd[^ ]+cert$/,
    },
  ],
  'rejected-settings': [
    {
      from: '3.12.13',
      to: '3.13',
      now: {nodes: threeNodes},
      extra: settings('[{rabbitmq_mqtt,[{subscription_ttl,undefined},{default_user,<<"later">>}]}]'),
      message: /^node n1 has the setting mqtt\.subscription_ttl, with which 3\.13 .* in rabbitmq\.conf on every node$/,
    },
    {
      from: '3.13.7',
      to: '4.2',
      now: {nodes: nodes('disc')},
      extra: settings('[{rabbit,[{classic_queue_default_version,1}]}]'),
      message: /^node n1 has the setting classic_queue\.default_version = 1, .*: remove it from rabbitmq\.conf$/,
    },
    {
      from: '3.11.28',
      to: '3.12',
      extra: settings('[{rabbitmq_management,[{uaa_client_secret,"s3cret"}]}]'),
      message: /^node n1 has the setting management\.uaa_\*, (?!.*s3cret)/,
    },
  ],
  'partition-handling': [
    {
      from: '4.2.5',
      to: '4.3',
      now: {nodes: threeNodes},
      extra: settings('[{rabbit,[{cluster_partition_handling,{pause_if_all_down,[n1],ignore}}]}]'),
      message: /^4\.3 ignores cluster_partition_handling/,
    },
  ],
  'undefined-queue-type': [
    {
      from: '3.13.7',
      to: '4.2',
      now: {queues: [queue('q', undefinedType), queue('t', {...undefinedType, durable: false}), queue('fine')]},
      message: /^queue "q" has x-queue-type "undefined", so clients that declare it get 406/,
      command: 'convert_queues -p /',
    },
  ],
  'undefined-default-queue-type': [
    {
      from: '3.13.7',
      to: '4.2',
      extra: {vhosts: [brokenVhost, {name: 'fine', metadata: {}}]},
      message: /^vhost "\/" has the default queue type "undefined", .*: set it to classic$/,
      command: 'update_vhost_metadata --default-queue-type classic /',
    },
    {
      from: '3.13.7',
      to: '4.2',
      now: {queues: [queue('t', {...undefinedType, durable: false})]},
      extra: {vhosts: [brokenVhost]},
      message: /: change the queues together with the default/,
    },
  ],
  'possible-passive-declares': [
    {
      from: '4.2.5',
      to: '4.3',
      now: {
        queues: [queue('own'), queue('q')],
        connections: [client('one'), client('two', {user: 'ldap'})],
        channels: [channelOf('web')],
      },
      extra: {grants: [grant('web', {read: '^own$'}), grant('nightly', {write: '^own$'}), grant('monitor')]},
      message: /^whether clients of users "ldap", "nightly" and "web" passively declare .* such as queue "q"/,
      clients: ['app of one', 'app of two'],
      command: 'list_permissions -p /',
    },
  ],
  'consumer-timeout': [
    {
      from: '4.2.5',
      to: '4.3',
      now: {queues: [queue('q'), queue('quorum', {type: 'quorum'})], policies: [policy({'consumer-timeout': 60_000})]},
      message: /^queue "q" has a consumer timeout, which 4\.3 ignores/,
    },
  ],
  'amqp-1.0-durability': [
    {
      from: '4.1.3',
      to: '4.2',
      now: {connections: [client('one', {protocol: 'AMQP 1-0'}), client('two')]},
      message: /^whether AMQP 1\.0 applications send messages without a header/,
      clients: ['app of one'],
    },
  ],
  'third-party-plugins': [
    {
      from: '4.2.1',
      to: '4.3',
      now: {nodes: [{name: 'n1', enabled_plugins: ['rabbitmq_management', 'rabbitmq_message_deduplication']}]},
      message: /^plugin "rabbitmq_message_deduplication" does not ship with RabbitMQ: check for a version for 4\.3$/,
      command: 'plugins list --enabled',
    },
  ],
  'skipped-checks': [
    {from: '4.2.1', to: '4.3', extra: {skippedChecks: ['something is hidden']}, message: /^something is hidden$/},
  ],
}

const cases = Object.entries(found).flatMap(([name, all]) => all.map((each) => [name, each] as const))

describe('the upgrade rules', () => {
  it.each([
    ['a configured limit', '4.4', 2048],
    ['no limit', '4.4', 0],
    ['a release that has the old default', '4.4.0', 2047],
  ])('accept many channels with %s', (_, to, limit) => {
    const now = {connections: [client('one', {channels: 257})]}
    expect(listRules('4.3.6', to, now, settings(`[{rabbit,[{channel_max,${limit}}]}]`))).toEqual([])
  })

  it('have a test case each', () => {
    expect(Object.keys(found).sort()).toEqual(upgradeRules.map(({name}) => name).sort())
  })

  it.each(cases)('finds %s', (name, {from, to, now = {}, extra, message, clients = [], command}) => {
    const [finding, ...others] = examine(from, to, now, extra).filter(({rule}) => rule === name)
    expect(others).toEqual([])
    expect(finding && formatFindingSentence(finding)).toMatch(message)
    expect(finding?.clients.map(({name}) => name)).toEqual(clients)
    expect(finding?.command?.join(' ')).toBe(command)
  })

  it('ignore versions outside the upgrade path', () => {
    const now = {
      nodes: threeNodes,
      policies: mirroring,
      exchanges: [],
      connections: [client('one', {frame_max: 4096})],
      queues: [queue('t', {durable: false}), queue('q'), queue('quorum', {type: 'quorum'})],
    }
    expect(examine('3.10.8', '3.11', now)).toEqual([])
    expect(examine('3.11.28', '3.12', now).map(({rule}) => rule)).toEqual(['unchecked-settings'])
    expect(examine('4.1.1', '4.2', now).map(({rule}) => rule)).toEqual(['unchecked-settings'])
    expect(examine('4.3.1', '4.3.6', now)).toEqual([])
    expect(examine('4.3.6', '4.3', now, {featureFlags: [flag('new', 'disabled')]})).toEqual([])
  })

  it.each([
    ['3.13.7', '4.2.8', '26.2.5'],
    ['4.2.8', '4.3.2', '26.2.5'],
    ['4.1.3', '4.3', '27.3'],
  ])('accept the upgrade from %s to %s on Erlang %s', (from, to, erlangVersion) => {
    expect(listRules(from, to, {}, {erlangVersion}).filter((rule) => rule.includes('erlang'))).toEqual([])
  })

  it.each([
    ['4.2.5', '4.2.7'],
    ['4.2.7', '4.3.1'],
    ['4.2.8', '4.3'],
  ])('accept a long pattern from %s to %s', (from, to) => {
    expect(listRules(from, to, {policies: [{...policy({}), pattern: longPattern}]})).not.toContain('long-patterns')
  })

  it('do not block for feature flags on 3.13, nor from 4.0 on', () => {
    const rules = (from: string, to: string) =>
      examine(from, to, {}, {featureFlags: [flag('new', 'disabled')]}).map(({rule}) => rule)
    expect(rules('3.13.7', '4.2')).toContain('feature-flags')
    expect(rules('4.0.5', '4.2')).not.toContain('feature-flags')
    expect(rules('3.12.13', '3.13')).not.toContain('feature-flags')
    expect(rules('3.13.1', '3.13.7')).not.toContain('feature-flags')
  })

  it('accept a policy that replaces one that no longer applies', () => {
    const first = policy({'ha-mode': 'all', 'message-ttl': 5})
    const next = {...policy({'message-ttl': 5}), name: 'p-quorum', priority: -1}
    const now = {nodes: threeNodes, queues: [queue('q')]}
    const rules = (policies: NamedPolicy[]) => examine('3.13.7', '4.0', {...now, policies}).map(({rule}) => rule)
    expect(rules([first])).toContain('inapplicable-policies')
    expect(rules([first, next])).not.toContain('inapplicable-policies')
  })

  it('use the settings of the node', () => {
    const now = {queues: [queue('t', {durable: false, arguments: {'x-queue-master-locator': 'random'}})]}
    const permittedFeatures = new Set(['transient_nonexcl_queues', 'queue_master_locator'])
    const extra = {
      permittedFeatures,
      usedDeprecatedFeatures: ['transient_nonexcl_queues'],
      featureFlags: [flag('khepri_db', 'enabled')],
    }
    expect(examine('4.2.1', '4.3', now, extra)).toEqual([])
    for (const bytes of [16_777_216, 67_108_864])
      expect(listRules('3.13.7', '4.0', {}, settings(`[{rabbit,[{max_message_size,${bytes}}]}]`))).toEqual([
        'unchecked-settings',
      ])
  })

  it('do not block for a setting that has its default value, or one that remains valid', () => {
    const defaults = settings(`[
      {rabbit,[{classic_queue_default_version,2},{cluster_partition_handling,ignore},{ssl_options,[]}]},
      {rabbitmq_amqp1_0,[{default_user,"guest"},{default_vhost,<<"/">>},{protocol_strict_mode,false}]},
      {rabbitmq_mqtt,[{default_user,<<"guest">>},{subscription_ttl,86400000}]}]`)
    const findings = examine('3.12.13', '4.3', {nodes: threeNodes}, defaults)
    expect(findings.map(({rule}) => rule)).toEqual(['khepri', 'message-size', 'unchecked-settings'])
    expect(findings.at(-1)?.message).toMatch(
      /mqtt\.subscription_ttl.* n1 shows none of them, .* nor the settings of the other nodes$/,
    )
  })

  it.each([
    ['3.13.7', '4.1.3', false],
    ['3.13.7', '4.1', true],
    ['4.1.3', '4.2.2', false],
    ['4.2.2', '4.2.5', true],
    ['4.2.5', '4.3', false],
  ])('determine whether the queue type "undefined" breaks from %s to %s', (from, to, isBroken) => {
    expect(listRules(from, to, {queues: [queue('q', undefinedType)]}).includes('undefined-queue-type')).toBe(isBroken)
  })

  it.each([
    ['4.1.3', '4.2.5', {}, false],
    ['4.1.3', '4.2', {}, true],
    ['4.2.5', '4.3', {read: '^q'}, false],
    ['4.2.5', '4.3.0', {read: '^q'}, true],
    ['4.2.7', '4.3', {}, false],
    ['4.2.7', '4.3.0', {write: '.*'}, true],
    ['4.2.5', '4.3', {read: '^(?R)'}, true],
  ])('determine whether passive declares may fail from %s to %s with %j', (from, to, patterns, mayFail) => {
    const now = {queues: [queue('q')], connections: [client('one')]}
    const rules = listRules(from, to, now, {grants: [grant('web', patterns)]})
    expect(rules.includes('possible-passive-declares')).toBe(mayFail)
  })

  it.each([
    ['^\\w', true],
    ['^[b-z]', false],
  ])('determine whether the permission %s may match a non-ASCII name', (prefix, mayMatch) => {
    const grants = [grant('web', {read: `${prefix}.*rzte`})]
    // A user without a connection is reported unless it is known to have no permission.
    const rules = listRules('4.2.5', '4.3', {queues: [queue('ärzte')]}, {grants})
    expect(rules.includes('possible-passive-declares')).toBe(mayMatch)
  })

  it('ignore a user with neither a permission nor a connection', () => {
    const extra = {grants: [grant('monitor')]}
    expect(listRules('4.2.5', '4.3', {queues: [queue('q')]}, extra)).not.toContain('possible-passive-declares')
  })

  it.each([
    [['MQTT 3-1-1', 'STOMP 1.2', 'stream', 'AMQP 1-0', 'AMQP 1.0', 'Web MQTT 5-0'], false],
    [['MQTT 3-1-1', 'AMQP 0-9-1'], true],
    [['Direct 0-9-1'], true],
    [[undefined], true],
  ])('determine whether a user that connects with %j may declare passively', (protocols, mayDeclare) => {
    const now = {
      queues: [queue('q')],
      connections: protocols.map((protocol, i) => client(`${i}`, {protocol} as Connection)),
    }
    const rules = listRules('4.2.5', '4.3', now, {grants: [grant('web', {read: '^amq\\.'})]})
    expect(rules.includes('possible-passive-declares')).toBe(mayDeclare)
  })

  it('report a user without a connection that may declare its own queues', () => {
    const grants = [grant('web', {configure: '^amq\\.gen'})]
    expect(listRules('4.2.5', '4.3', {queues: [queue('q')]}, {grants})).toContain('possible-passive-declares')
  })

  it('ask about what they infer from a library or from permissions, instead of stating it', () => {
    const connections = [client('one', {client_properties: {product: 'py-amqp'}})]
    const now = {queues: [queue('q')], connections, channels: [channelOf('web')]}
    const extra = {grants: [grant('web')], featureFlags: [flag('khepri_db', 'enabled')]}
    expect(examine('4.2.5', '4.3', now, extra)).toMatchObject(
      ['possible-global-prefetch', 'possible-passive-declares'].map((rule) => ({
        rule,
        category: 'unknown',
        message: expect.stringMatching(/^whether /),
      })),
    )
  })

  it('do not guess global QoS if the broker reports it', () => {
    const connections = [client('one', {client_properties: {product: 'py-amqp'}})]
    const listQosRules = (channels: ChannelSnapshot[]) =>
      listRules('3.13.7', '4.3', {connections, channels}).filter((rule) => rule.includes('prefetch'))
    expect(listQosRules([])).toEqual([])
    expect(listQosRules([globally('one')])).toEqual(['global-prefetch'])
  })

  it.each([[{}], [undefined]])('report global QoS of a channel whose connection is unknown: %j', (details) => {
    const channels = [{...globally('one'), connection_details: details}] as ChannelSnapshot[]
    expect(listRules('3.13.7', '4.3', {channels})).toContain('global-prefetch')
  })

  it('ignore the queues of MQTT clients up to 3.11, which are exclusive later', () => {
    const queues = [queue('mqtt-subscription-aqos0', {durable: false, auto_delete: true})]
    const rules = (from: string) => examine(from, '4.3', {queues}).map(({rule}) => rule)
    expect(rules('3.11.28')).not.toContain('transient-queues')
    expect(rules('3.12.14')).toContain('transient-queues')
  })

  it.each(['3.13.7', '4.2.5'])(
    'do not block for a STOMP subscription that a single %s node with Mnesia discards',
    (from) => {
      const extra = {featureFlags: [], usedDeprecatedFeatures: ['transient_nonexcl_queues']}
      const listErrors = (queues: Queue[]) =>
        examine(from, '4.3', {nodes: nodes('disc'), queues}, extra).filter(({severity}) => severity === 'error')
      expect(listErrors([subscription])).toEqual([])
      expect(listErrors([{...subscription, auto_delete: false}])).toMatchObject([{rule: 'transient-queues'}])
    },
  )

  it.each([
    ['4.2.5', '4.3.1'],
    ['4.3.2', '4.3.6'],
  ])('ignore topic permissions from %s to %s', (from, to) => {
    expect(listRules(from, to, withTopicGrants.now, withTopicGrants.extra)).not.toContain('orphaned-topic-permissions')
  })

  it('name the need for Erlang 27 once', () => {
    const rules = listRules('3.13.7', '4.2', {}, {erlangVersion: '26.2.5'})
    expect(rules.filter((rule) => rule.includes('erlang'))).toEqual(['erlang-version'])
  })

  it('group a thousand queues into one finding', () => {
    const queues = Array.from({length: 1000}, (_, i) => queue(`t${i}`, {durable: false}))
    const other = queue('x', {durable: false, vhost: 'web'})
    const findings = examine('4.2.1', '4.3', {queues: [...queues, other]}).filter(
      ({category}) => category === 'blocker',
    )
    expect(findings.map(({objects}) => objects.length)).toEqual([1000, 1])
    expect(formatFindingSentence(findings[0] as (typeof findings)[0])).toMatch(
      /^queues "t0", "t1", "t10", "t100", "t101" and 995 more are/,
    )
  })
})

describe('the upgrade tests on real brokers', () => {
  const directory = new URL('../../../cluster/upgrade/', import.meta.url)
  const source = readdirSync(directory)
    .map((file) => readFileSync(new URL(file, directory), 'utf8'))
    .join()
  const listRulesPassedTo = (method: string) =>
    new Set([...source.matchAll(new RegExp(`\\.${method}\\('([^']+)'`, 'g'))].map(([, name]) => name))

  const sharedWithDoctor =
    'a state in which no node may be stopped, not an effect of an upgrade; it is a rule of doctor'
  const erlangIsBundled = 'every version that the tests can install comes with an Erlang that it supports'

  /** Why no upgrade can prove a rule, nor run its advice. */
  const exemptions: Record<string, string> = {
    maintenance: sharedWithDoctor,
    'network-partition': sharedWithDoctor,
    alarm: sharedWithDoctor,
    'no-upgrade-path': '4.2.5 hangs on the data of 4.3 instead of failing, which only elapsed time would show',
    'erlang-version': erlangIsBundled,
    'intermediate-erlang-versions': erlangIsBundled,
    'delayed-messages': 'neither Debian nor conda-forge has the plugin',
    'third-party-plugins': 'neither Debian nor conda-forge has a third-party plugin',
    'oidc-discovery': 'it predicts nothing about the provider, which the API does not show',
    'skipped-checks': 'it predicts nothing',
  }

  it('prove every rule that is not exempt', () => {
    const proven = listRulesPassedTo('predicted')
    const unproven = upgradeRules.map(({name}) => name).filter((name) => !proven.has(name))
    expect(unproven.sort()).toEqual(Object.keys(exemptions).sort())
  })

  it('run the command of every rule that suggests one', () => {
    const followed = listRulesPassedTo('followAdvice')
    const withAdvice = cases.flatMap(([name, {command}]) => (command ? [name] : []))
    expect(withAdvice).toContain('khepri')
    expect(withAdvice.filter((name) => !followed.has(name) && !(name in exemptions))).toEqual([])
  })
})
