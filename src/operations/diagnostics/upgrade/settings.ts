import {getProplistValue, termToString} from '../../../lib/erlang/parse.ts'
import {atomName, type Term} from '../../../lib/erlang/term.ts'
import {formatList} from '../../../lib/text.ts'
import {isAmqp091Client} from './clients.ts'
import {clusterFinding, crossesVersion, gainsCapability, type UpgradeContext, type UpgradeRule} from './rule.ts'

/** A setting of `rabbitmq.conf` with which a node of a newer version does not start. */
interface RejectedSetting {
  key: string
  /** The first series that rejects the setting. */
  since: string
  /** The paths in the application environment, such as `rabbit.ssl_options.cacerts`. Empty if the API omits them. */
  paths: readonly string[]
  /**
   * A value for which `check_upgrade` does not report the setting as a blocker. It is either the old version's default,
   * which the API shows even if `rabbitmq.conf` omits the setting, or the only value that the new version accepts.
   */
  harmlessValue?: string | number | boolean
  replacement?: string
}

/**
 * The `rabbitmq.conf` settings that keep a newer node from starting, found by comparing RabbitMQ's `priv/schema` files
 * between versions. The defaults in `harmlessValue` are from RabbitMQ's Makefiles.
 */
export const rejectedSettings: readonly RejectedSetting[] = [
  {
    since: '3.12',
    key: 'management.enable_uaa',
    paths: ['rabbitmq_management.enable_uaa'],
    replacement: 'management.oauth_enabled',
  },
  {
    since: '3.12',
    key: 'management.uaa_*',
    paths: ['client_id', 'client_secret', 'location'].map((name) => `rabbitmq_management.uaa_${name}`),
    replacement: 'management.oauth_*',
  },
  {
    since: '3.13',
    key: 'mqtt.subscription_ttl',
    paths: ['rabbitmq_mqtt.subscription_ttl'],
    harmlessValue: 86_400_000,
    replacement: 'mqtt.max_session_expiry_interval_seconds',
  },
  {
    since: '4.0',
    key: 'classic_queue.default_version = 1',
    paths: ['rabbit.classic_queue_default_version'],
    harmlessValue: 2,
  },
  {since: '4.0', key: 'cluster_formation.randomized_startup_delay_range.*', paths: []},
  {
    since: '4.0',
    key: 'mqtt.default_user',
    paths: ['rabbitmq_mqtt.default_user'],
    harmlessValue: 'guest',
    replacement: 'anonymous_login_user',
  },
  // The API omits every key named `default_pass`.
  {since: '4.0', key: 'mqtt.default_pass', paths: []},
  {
    since: '4.0',
    key: 'amqp1_0.default_user',
    paths: ['rabbitmq_amqp1_0.default_user'],
    harmlessValue: 'guest',
    replacement: 'anonymous_login_user',
  },
  {
    since: '4.0',
    key: 'amqp1_0.default_vhost',
    paths: ['rabbitmq_amqp1_0.default_vhost'],
    harmlessValue: '/',
    replacement: 'default_vhost',
  },
  {
    since: '4.0',
    key: 'amqp1_0.protocol_strict_mode',
    paths: ['rabbitmq_amqp1_0.protocol_strict_mode'],
    harmlessValue: false,
  },
  {
    since: '4.0',
    key: 'amqp1_0.convert_*',
    paths: ['amqp091_headers_to_app_props', 'app_props_to_amqp091_headers'].map(
      (name) => `rabbitmq_amqp1_0.convert_${name}`,
    ),
  },
  {
    since: '4.1',
    key: 'cluster_formation.etcd.ssl_options.dh*',
    paths: ['dh', 'dhfile'].map((name) => `rabbit.cluster_formation.peer_discovery_etcd.ssl_options.${name}`),
  },
  {
    since: '4.1',
    key: 'cluster_formation.etcd.ssl_options.fail_if_no_peer_cert',
    paths: ['rabbit.cluster_formation.peer_discovery_etcd.ssl_options.fail_if_no_peer_cert'],
  },
  {
    since: '4.2',
    key: '*.cacerts.*',
    paths: [
      'rabbit.ssl_options',
      'rabbit.definitions.ssl_options',
      'rabbit.cluster_formation.peer_discovery_consul.ssl_options',
      'rabbit.cluster_formation.peer_discovery_etcd.ssl_options',
      'rabbitmq_auth_backend_http.ssl_options',
      'rabbitmq_auth_backend_ldap.ssl_options',
      'rabbitmq_management.listener.ssl_opts',
      'rabbitmq_trust_store.ssl_options',
    ].map((options) => `${options}.cacerts`),
    replacement: '*.cacertfile',
  },
  {
    since: '4.2',
    key: 'federation.shutdown.*',
    paths: ['link_batch_size', 'timeout', 'throttle_delay'].map((name) => `rabbitmq_federation.shutdown_${name}`),
    replacement: 'federation.exchanges.shutdown.*',
  },
]

/** Returns a value of the serving node's application environment, or `undefined` if it is unset or not visible. */
const findSetting = ({settings}: Pick<UpgradeContext, 'settings'>, path: string): Term | undefined =>
  settings && getProplistValue(settings.environment, ...path.split('.'))

const listOnUpgradePath = (upgrade: UpgradeContext) =>
  rejectedSettings.filter(({since}) => crossesVersion(upgrade, since))

const isKnownToBeSet = (upgrade: UpgradeContext, {paths, harmlessValue}: RejectedSetting) =>
  paths.some((path) => {
    const value = findSetting(upgrade, path)
    return value !== undefined && (termToString(value) ?? value) !== harmlessValue
  })

const hasOtherNodes = ({cluster}: UpgradeContext) => cluster.snapshot.nodes.length !== 1

/** Reports settings that keep an upgraded node from starting. Findings never show a value, which may be a password. */
export const rejectedSettingsRule: UpgradeRule = {
  name: 'rejected-settings',
  source: 'release notes of 3.13.0, 4.0.1, 4.1.0 and 4.2.0, seen on 3.13.7 and 4.2.5',
  find: (upgrade) =>
    listOnUpgradePath(upgrade)
      .filter((setting) => isKnownToBeSet(upgrade, setting))
      .map(({key, since, replacement}) => {
        const files = hasOtherNodes(upgrade) ? 'rabbitmq.conf on every node' : 'rabbitmq.conf'
        const advice = replacement ? `replace it with ${replacement} in ${files}` : `remove it from ${files}`
        return {
          objects: [{kind: 'node', name: String(upgrade.settings?.node)}],
          message: `has the setting ${key}, with which ${since} and later do not start: ${advice}`,
        }
      }),
}

/**
 * Lists the rejected settings for the user to look for in `rabbitmq.conf`. The API cannot prove that one is unset: it
 * shows only one node, does not tell a default from an explicit value, and omits the settings of disabled plugins,
 * which a starting node still validates.
 */
export const uncheckedSettingsRule: UpgradeRule = {
  name: 'unchecked-settings',
  source: rejectedSettingsRule.source,
  find(upgrade) {
    const keys = listOnUpgradePath(upgrade)
      .filter((setting) => !isKnownToBeSet(upgrade, setting))
      .map(({key}) => key)
    if (keys.length === 0) return []
    return clusterFinding(
      `whether rabbitmq.conf has settings that prevent an upgraded node from starting: ${formatList(keys)}${describeVisibility(upgrade)}`,
    )
  },
}

function describeVisibility(upgrade: UpgradeContext): string {
  if (!upgrade.settings) return ''
  const otherNodes = hasOtherNodes(upgrade) ? ', nor the settings of the other nodes' : ''
  return `. ${upgrade.settings.node} shows none of them, but the API does not reveal all settings, such as those that repeat a default or belong to a disabled plugin${otherNodes}`
}

/** The default of `max_message_size` up to 3.13. */
const oldMaxMessageBytes = 128 * 1024 ** 2

export const messageSizeRule: UpgradeRule = {
  name: 'message-size',
  since: '4.0',
  source: 'release notes of 4.0.1, seen on 4.2.5',
  find(upgrade) {
    // Any other limit was configured, and so it stays.
    if (Number(findSetting(upgrade, 'rabbit.max_message_size') ?? oldMaxMessageBytes) !== oldMaxMessageBytes) return []
    return clusterFinding(
      'whether messages are larger than 16 MiB: 4.0 rejects them, unless max_message_size in rabbitmq.conf allows more',
    )
  },
}

/** The defaults of `channel_max` before and from 4.4.1. */
const defaultChannelMax = {old: 2047, new: 256}

/** Any other limit was configured, and so it stays. The API does not tell a configured 2047 from the default. */
const lowersChannelMax = (upgrade: UpgradeContext) =>
  gainsCapability(upgrade, 'smallDefaultChannelMax') &&
  Number(findSetting(upgrade, 'rabbit.channel_max') ?? defaultChannelMax.old) === defaultChannelMax.old

export const channelMaxRule: UpgradeRule = {
  name: 'channel-max',
  source: 'deps/rabbit/Makefile of 4.4.1, seen from 4.2.5 to 4.4.2',
  find(upgrade) {
    const {cluster} = upgrade
    const names = cluster.snapshot.connections
      .filter((connection) => isAmqp091Client(connection) && Number(connection.channels) > defaultChannelMax.new)
      .map(({name}) => name)
    if (names.length === 0 || !lowersChannelMax(upgrade)) return []
    return clusterFinding(
      'applications have more than 256 channels on a connection, the default limit from 4.4.1 on: set channel_max = 2048 in rabbitmq.conf and restart the nodes, or use fewer channels',
      {clients: cluster.findApplications(names)},
    )
  },
}

export const possibleChannelMaxRule: UpgradeRule = {
  name: 'possible-channel-max',
  source: channelMaxRule.source,
  find(upgrade) {
    if (!lowersChannelMax(upgrade) || channelMaxRule.find(upgrade).length > 0) return []
    return clusterFinding(
      'whether applications ever need more than 256 channels on a connection: 4.4.1 refuses them, unless channel_max in rabbitmq.conf allows more',
    )
  },
}

export const oidcDiscoveryRule: UpgradeRule = {
  name: 'oidc-discovery',
  since: '4.4',
  source: 'release notes of 4.4.0',
  find({cluster}) {
    if (!cluster.snapshot.nodes.some((node) => node.enabled_plugins?.includes('rabbitmq_auth_backend_oauth2')))
      return []
    return clusterFinding(
      "whether the OAuth 2 provider's discovery document has only HTTPS endpoints and a matching issuer, which UAA's lacks: otherwise 4.4 refuses it, unless auth_oauth2.discovery.* in rabbitmq.conf allows that",
    )
  },
}

export const partitionHandlingRule: UpgradeRule = {
  name: 'partition-handling',
  since: '4.3',
  source: 'release notes of 4.3.0, seen on 4.3.6',
  find(upgrade) {
    const strategy = findSetting(upgrade, 'rabbit.cluster_partition_handling')
    if (strategy === undefined || atomName(strategy) === 'ignore' || !hasOtherNodes(upgrade)) return []
    return clusterFinding(
      '4.3 ignores cluster_partition_handling: a node in the minority of a network partition keeps its clients, and is neither paused nor restarted',
    )
  },
}
