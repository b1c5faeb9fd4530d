import {isAtLeast} from '../../../client/api/versions.js'
import {agree, groupsOf} from '../../../lib/text.js'
import type {UpgradeRule} from './facts.js'
import {oldestErlang, oldestSeries, seriesOf} from './versions.js'

export const noWay: UpgradeRule = {
  name: 'no-way',
  level: 'stops',
  source: 'https://www.rabbitmq.com/docs/upgrade#rabbitmq-version-upgradability',
  find: ({from, to, path}) =>
    path
      ? []
      : [
          {
            objects: [],
            message: isAtLeast(from, to)
              ? `RabbitMQ cannot go back from ${from} to ${to}`
              : `rmqctl knows no way from ${from} to ${to}: upgrade to ${oldestSeries} first`,
          },
        ],
}

/** The metadata store of 3.13 was an experiment, which no later release can read. */
export const earlyKhepri: UpgradeRule = {
  name: 'early-khepri',
  level: 'stops',
  since: '4.0',
  source: 'https://www.rabbitmq.com/docs/metadata-store/khepri-faq, release notes of 4.0.1',
  find: ({flags = []}) =>
    flags
      .filter(({name, state}) => name === 'khepri_db' && state === 'enabled')
      .map(({name}) => ({
        objects: [{kind: 'feature flag', name}],
        message: 'is enabled, and 4.0 cannot read what 3.13 has stored: move to a new cluster instead',
        command: ['help', 'migrate'],
      })),
}

/** From 4.0 on, a new node enables what it needs while it starts. */
export const featureFlags: UpgradeRule = {
  name: 'feature-flags',
  level: 'stops',
  source: 'https://www.rabbitmq.com/docs/feature-flags, seen on 4.0.5 and 4.3.6',
  find({from, flags = []}) {
    const disabled = flags.filter(({state, stability}) => state === 'disabled' && stability === 'stable')
    if (disabled.length === 0 || isAtLeast(from, '4.0')) return []
    return [
      {
        objects: disabled.map(({name}) => ({kind: 'feature flag', name})),
        message: `${agree(disabled, 'is', 'are')} disabled: enable all stable feature flags before each upgrade, or the new node does not start`,
        command: ['enable_feature_flag', 'all'],
      },
    ]
  },
}

const isTooOld = (erlang: string | undefined, release: string) =>
  erlang !== undefined && !isAtLeast(erlang, oldestErlang(release))

export const erlangNow: UpgradeRule = {
  name: 'erlang',
  level: 'stops',
  source: 'https://www.rabbitmq.com/docs/which-erlang',
  find({erlang, path}) {
    const [next] = path ?? []
    if (next === undefined || !isTooOld(erlang, next)) return []
    return [
      {
        objects: [],
        message: `a node runs on Erlang ${erlang}, and ${next} does not start with less than ${oldestErlang(next)}: upgrade Erlang first, or together with RabbitMQ`,
        command: ['diagnostics', 'erlang_version'],
      },
    ]
  },
}

export const erlangLater: UpgradeRule = {
  name: 'erlang-on-the-way',
  level: 'changes',
  source: 'https://www.rabbitmq.com/docs/which-erlang',
  find({erlang, path = []}) {
    const [, ...later] = path
    const needs = later.filter(
      (release, index) => isTooOld(erlang, release) && oldestErlang(release) !== oldestErlang(String(path[index])),
    )
    if (needs.length === 0) return []
    const steps = needs.map((release) => `${oldestErlang(release)} for ${seriesOf(release)}`)
    return [{objects: [], message: `Erlang has to be upgraded on the way too: ${steps.join(', ')}`}]
  },
}

export const majority: UpgradeRule = {
  name: 'majority',
  level: 'changes',
  since: '4.3',
  source: 'https://www.rabbitmq.com/docs/metadata-store, seen on 4.3.6',
  find: ({cluster}) =>
    cluster.now.nodes.length === 2
      ? [
          {
            objects: [],
            message:
              'from 4.3 on, nobody can create a queue in a cluster of two nodes while one of them is down: add a third node',
            command: ['cluster_status'],
          },
        ]
      : [],
}

export const khepri: UpgradeRule = {
  name: 'khepri',
  level: 'changes',
  since: '4.3',
  source: 'https://www.rabbitmq.com/docs/metadata-store/how-to-enable-khepri, seen on 4.3.6',
  find: ({from, flags = []}) =>
    flags.some(({name, state}) => name === 'khepri_db' && state === 'enabled')
      ? []
      : [
          {
            objects: [],
            message:
              '4.3 moves all metadata to the store Khepri while it starts, unless you enable the feature flag khepri_db before, on 4.2',
            ...(isAtLeast(from, '4.2') && {command: ['enable_feature_flag', 'khepri_db']}),
          },
        ],
}

export const ramNodes: UpgradeRule = {
  name: 'ram-nodes',
  level: 'changes',
  since: '4.3',
  source: 'https://www.rabbitmq.com/docs/deprecated-features, release notes of 4.3.0',
  find({cluster}) {
    const nodes = cluster.now.nodes.filter(({type}) => type === 'ram')
    if (nodes.length === 0) return []
    return [
      {
        objects: nodes.map(({name}) => ({kind: 'node', name})),
        message: `${agree(nodes, 'keeps', 'keep')} metadata in memory only, which 4.3 does not have: make ${agree(nodes, 'it a disc node', 'them disc nodes')}`,
        command: ['change_cluster_node_type', 'disc'],
      },
    ]
  },
}

const delayedExchange = 'x-delayed-message'

export const delayedMessages: UpgradeRule = {
  name: 'delayed-messages',
  level: 'breaks',
  since: '4.3',
  source: 'https://github.com/rabbitmq/rabbitmq-delayed-message-exchange',
  find({cluster}) {
    const exchanges = cluster.now.exchanges.filter(({type}) => type === delayedExchange)
    return groupsOf(exchanges, ({vhost}) => vhost).map((own) => ({
      objects: own.map(({vhost, name}) => ({kind: 'exchange', vhost, name})),
      message: `${agree(own, 'delays', 'delay')} messages with a plugin that does not exist for 4.3: use queues with a TTL and a dead-letter exchange`,
      command: ['list_bindings', '-p', own[0].vhost],
    }))
  },
}

/** Plugins that come with RabbitMQ, in any release. */
const included = new Set(
  (
    'amqp1_0 auth_backend_cache auth_backend_http auth_backend_internal_loopback auth_backend_ldap auth_backend_oauth2 ' +
    'auth_mechanism_ssl consistent_hash_exchange event_exchange exchange_federation federation federation_management ' +
    'federation_prometheus jms_topic_exchange management management_agent mqtt peer_discovery_aws peer_discovery_common ' +
    'peer_discovery_consul peer_discovery_etcd peer_discovery_k8s prometheus queue_federation random_exchange ' +
    'recent_history_exchange sharding shovel shovel_management shovel_prometheus stomp stream stream_management top ' +
    'tracing trust_store web_dispatch web_mqtt web_mqtt_examples web_stomp web_stomp_examples'
  )
    .split(' ')
    .map((name) => `rabbitmq_${name}`),
)

export const otherPlugins: UpgradeRule = {
  name: 'other-plugins',
  level: 'unknown',
  source: 'https://www.rabbitmq.com/docs/plugins#plugin-list',
  find({cluster, to}) {
    const enabled = new Set(cluster.now.nodes.flatMap(({enabled_plugins: plugins = []}) => plugins))
    const others = [...enabled].filter((name) => !included.has(name))
    if (others.length === 0) return []
    return [
      {
        objects: others.map((name) => ({kind: 'plugin', name})),
        message: `${agree(others, 'does', 'do')} not come with RabbitMQ: look for ${agree(others, 'a version', 'versions')} for ${seriesOf(to)}`,
        command: ['plugins', 'list', '--enabled'],
      },
    ]
  },
}
