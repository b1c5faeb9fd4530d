import {isKhepriEnabled} from '../../../client/api/features.ts'
import {selectPlural} from '../../../lib/text.ts'
import {isAtLeast, seriesOf} from '../../../model/capabilities.ts'
import {type DiagnosticRule, findingsByVhost} from '../finding.ts'
import {listTransientQueues} from './queues.ts'
import {clusterFinding, crossesVersion, type UpgradeContext, type UpgradeRule} from './rule.ts'
import {findErlangStopover, minErlangVersion, oldestSeries} from './versions.ts'

export const noUpgradePathRule: UpgradeRule = {
  name: 'no-upgrade-path',
  source: 'https://www.rabbitmq.com/docs/upgrade#rabbitmq-version-upgradability',
  find({from, to, path}) {
    if (path) return []
    if (isAtLeast(from, to)) return clusterFinding(`RabbitMQ cannot be downgraded from ${from} to ${to}`)
    const advice = `move to a new cluster with rmqctl migrate, or follow RabbitMQ's upgrade guide up to ${oldestSeries} and check again`
    return clusterFinding(`there is no known in-place upgrade path from ${from} to ${to}: ${advice}`)
  },
}

/** Reports Khepri on 3.13, where it was experimental. No later version can read its data, although 4.2.5 boots. */
export const experimentalKhepriRule: UpgradeRule = {
  name: 'experimental-khepri',
  since: '4.0',
  source: 'https://www.rabbitmq.com/docs/metadata-store/khepri-faq, release notes of 4.0.1',
  find: ({featureFlags = []}) =>
    findingsByVhost('feature flag', featureFlags.filter(isKhepriEnabled), () => ({
      message:
        'is enabled, and 4.0 cannot read what 3.13 has stored, so users, exchanges and queues would be lost: move to a new cluster instead',
      command: ['help', 'migrate'],
    })),
}

/**
 * The release series to which a cluster can be upgraded only after the stable feature flags of the previous series have been
 * enabled. 3.13 is absent because it requires no new flags, and 4.3 and 4.4 because they enable them themselves.
 */
const seriesRequiringFlags = ['3.11', '3.12', '4.0']

const requiresFlags = (upgrade: UpgradeContext) => seriesRequiringFlags.some((each) => crossesVersion(upgrade, each))

function listDisabledFlags({cluster, featureFlags = []}: UpgradeContext) {
  // An upgraded node lists its own flags, which must not be enabled until all nodes have its version.
  if (cluster.hasMixedVersions) return []
  return featureFlags.filter(({state, stability}) => state === 'disabled' && stability === 'stable')
}

export const featureFlagsRule: UpgradeRule = {
  name: 'feature-flags',
  source: 'https://www.rabbitmq.com/docs/feature-flags, seen on 4.0.5 and 4.3.6',
  find(upgrade) {
    const disabled = requiresFlags(upgrade) ? listDisabledFlags(upgrade) : []
    return findingsByVhost('feature flag', disabled, () => ({
      message: `${selectPlural(disabled, 'is', 'are')} disabled: enable all stable feature flags before each upgrade, or upgraded nodes may fail to start`,
      command: ['enable_feature_flag', 'all'],
    }))
  },
}

export const optionalFeatureFlagsRule: UpgradeRule = {
  name: 'optional-feature-flags',
  source: 'https://www.rabbitmq.com/docs/upgrade',
  find(upgrade) {
    const disabled = requiresFlags(upgrade) ? [] : listDisabledFlags(upgrade)
    // `khepriRule` decides whether Khepri is safe to enable, so `all` must not include it.
    const others = disabled.filter(({name}) => name !== 'khepri_db')
    return findingsByVhost('feature flag', others, ([first]) => ({
      message: `${selectPlural(others, 'is', 'are')} disabled: RabbitMQ advises enabling stable feature flags before any upgrade`,
      command: ['enable_feature_flag', others.length === disabled.length ? 'all' : first.name],
    }))
  },
}

const isErlangTooOld = (erlangVersion: string | undefined, version: string) =>
  erlangVersion !== undefined && !isAtLeast(erlangVersion, minErlangVersion(version))

/** The requirement of a series may hold only for its later releases. */
const describeRelease = (version: string): string =>
  minErlangVersion(version) === minErlangVersion(`${version}.0`) || version !== seriesOf(version)
    ? version
    : `the latest ${version}`

export const erlangFirstStepRule: UpgradeRule = {
  name: 'erlang-version',
  source: 'https://www.rabbitmq.com/docs/which-erlang',
  find({erlangVersion, from, to, path = []}) {
    // The target would otherwise be the next step, so the stopover is easily missed.
    const stopover = findErlangStopover(from, to) === path[0] && path[0]
    const nextVersion = stopover ? to : path[0]
    if (nextVersion === undefined || !isErlangTooOld(erlangVersion, nextVersion)) return []
    const problem = `a node runs on Erlang ${erlangVersion}, and ${describeRelease(nextVersion)} requires at least ${minErlangVersion(nextVersion)}`
    if (!stopover)
      return clusterFinding(`${problem}: upgrade Erlang first`, {command: ['diagnostics', 'erlang_version']})
    return clusterFinding(
      `${problem}, which ${from} does not support: upgrade to ${stopover} on Erlang ${minErlangVersion(stopover)} first, then Erlang, and then RabbitMQ again`,
      {command: ['check_upgrade', stopover]},
    )
  },
}

export const erlangLaterStepsRule: UpgradeRule = {
  name: 'intermediate-erlang-versions',
  source: 'https://www.rabbitmq.com/docs/which-erlang',
  find({erlangVersion, from, to, path = []}) {
    // `erlangFirstStepRule` reports this case.
    if (findErlangStopover(from, to) === path[0]) return []
    const [, ...laterVersions] = path
    const versionsNeedingErlang = laterVersions.filter(
      (version, index) =>
        isErlangTooOld(erlangVersion, version) && minErlangVersion(version) !== minErlangVersion(String(path[index])),
    )
    if (versionsNeedingErlang.length === 0) return []
    const steps = versionsNeedingErlang.map((version) => `${minErlangVersion(version)} for ${describeRelease(version)}`)
    return clusterFinding(`Erlang must also be upgraded along the upgrade path: ${steps.join(', ')}`)
  },
}

export const twoNodeClusterRule: UpgradeRule = {
  name: 'two-node-cluster',
  since: '4.3',
  source: 'https://www.rabbitmq.com/docs/metadata-store, seen on 4.3.6',
  find({cluster}) {
    if (cluster.snapshot.nodes.length !== 2) return []
    return clusterFinding(
      'from 4.3 on, a two-node cluster cannot declare queues while one node is down: add a third node',
      {command: ['cluster_status']},
    )
  },
}

export const khepriRule: UpgradeRule = {
  name: 'khepri',
  since: '4.3',
  source: 'https://www.rabbitmq.com/docs/metadata-store/how-to-enable-khepri, seen on 4.3.6',
  find(upgrade) {
    if (upgrade.featureFlags?.some(isKhepriEnabled)) return []
    // The flag cannot be disabled again, and makes transient queues outlive their node, so that 4.3 does not boot.
    const isSafe = isAtLeast(upgrade.from, '4.2') && listTransientQueues(upgrade).length === 0
    return clusterFinding(
      '4.3 migrates all metadata to Khepri at boot, unless you enable the khepri_db feature flag beforehand on 4.2, once there are no transient queues',
      isSafe ? {command: ['enable_feature_flag', 'khepri_db']} : {},
    )
  },
}

/**
 * With Khepri, transient non-exclusive queues keep the nodes from starting after a later upgrade to 4.3. The rule
 * applies only to `rolling_restart --enable-feature-flags`, which enables Khepri, so it is not among `upgradeRules`.
 */
export const prematureKhepriRule: DiagnosticRule<UpgradeContext> = {
  name: 'khepri-with-transient-queues',
  category: 'blocker',
  find(upgrade) {
    if (seriesOf(upgrade.to) !== '4.2' || upgrade.featureFlags?.some(isKhepriEnabled)) return []
    return findingsByVhost('queue', listTransientQueues(upgrade), (queues) => ({
      message: `${selectPlural(queues, 'is', 'are')} neither durable nor exclusive, and with the feature flag khepri_db such a queue keeps 4.3 from starting: omit --enable-feature-flags`,
    }))
  },
}

export const ramNodesRule: UpgradeRule = {
  name: 'ram-nodes',
  since: '4.3',
  source: 'https://www.rabbitmq.com/docs/deprecated-features, seen from 4.2.5 to 4.3.6',
  find({cluster}) {
    const nodes = cluster.snapshot.nodes.filter(({type}) => type === 'ram')
    return findingsByVhost('node', nodes, () => ({
      message: `${selectPlural(nodes, 'keeps', 'keep')} metadata in memory only, and 4.3 does not start on a RAM node: ${selectPlural(nodes, 'on that node', 'on one node at a time')}, run stop_app, change_cluster_node_type disc and start_app`,
      command: ['help', 'change_cluster_node_type'],
    }))
  },
}

export const delayedMessagesRule: UpgradeRule = {
  name: 'delayed-messages',
  since: '4.3',
  source: 'https://github.com/rabbitmq/rabbitmq-delayed-message-exchange',
  find({cluster}) {
    const exchanges = cluster.snapshot.exchanges.filter(({type}) => type === 'x-delayed-message')
    return findingsByVhost('exchange', exchanges, (group) => ({
      message: `${selectPlural(group, 'delays', 'delay')} messages with a plugin that is not available for 4.3: use queues with a TTL and a dead-letter exchange`,
      command: ['list_bindings', '-p', group[0].vhost],
    }))
  },
}

/** The plugins that ship with at least one version of RabbitMQ. */
const bundledPlugins = new Set(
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

export const thirdPartyPluginsRule: UpgradeRule = {
  name: 'third-party-plugins',
  source: 'https://www.rabbitmq.com/docs/plugins#plugin-list',
  find({cluster, to}) {
    const enabled = new Set(cluster.snapshot.nodes.flatMap(({enabled_plugins: plugins = []}) => plugins))
    const thirdPartyPlugins = [...enabled].filter((name) => !bundledPlugins.has(name)).map((name) => ({name}))
    return findingsByVhost('plugin', thirdPartyPlugins, () => ({
      message: `${selectPlural(thirdPartyPlugins, 'does', 'do')} not ship with RabbitMQ: check for ${selectPlural(thirdPartyPlugins, 'a version', 'versions')} for ${seriesOf(to)}`,
      command: ['plugins', 'list', '--enabled'],
    }))
  },
}
