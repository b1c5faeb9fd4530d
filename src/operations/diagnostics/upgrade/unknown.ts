import {formatList} from '../../../lib/text.js'
import {clusterFinding, crossesVersion, type UpgradeRule} from './rule.js'

const defaultMaxMessageBytes = 16 * 1024 ** 2

export const messageSizeRule: UpgradeRule = {
  name: 'message-size',
  level: 'unknown',
  since: '4.0',
  source: 'release notes of 4.0.1',
  find({maxMessageBytes = Number.POSITIVE_INFINITY}) {
    if (maxMessageBytes <= defaultMaxMessageBytes) return []
    return clusterFinding(
      'whether messages are larger than 16 MiB: 4.0 refuses them, unless max_message_size in rabbitmq.conf allows more',
    )
  },
}

/** The `rabbitmq.conf` settings that prevent each version from booting. Taken from its schema files; seen on 4.0.5. */
const removedSettings: Readonly<Record<string, readonly string[]>> = {
  '3.12': ['management.enable_uaa', 'management.uaa_*'],
  '4.0': [
    'classic_queue.default_version = 1',
    'cluster_formation.randomized_startup_delay_range.*',
    'mqtt.default_user',
    'mqtt.default_pass',
    'amqp1_0.*',
  ],
  '4.1': ['cluster_formation.etcd.ssl_options.dh*', 'cluster_formation.etcd.ssl_options.fail_if_no_peer_cert'],
  '4.2': ['*.cacerts.*', 'federation.shutdown.*'],
}

export const removedSettingsRule: UpgradeRule = {
  name: 'settings',
  level: 'unknown',
  source: 'release notes of 3.12.0, 4.0.1, 4.1.0 and 4.2.0',
  find(upgrade) {
    const removed = Object.entries(removedSettings).flatMap(([version, names]) =>
      crossesVersion(upgrade, version) ? names : [],
    )
    if (removed.length === 0) return []
    return clusterFinding(
      `whether rabbitmq.conf has settings with which a new node does not start: ${formatList(removed)}`,
    )
  },
}

export const xDeathRule: UpgradeRule = {
  name: 'x-death',
  level: 'unknown',
  since: '4.0',
  source: 'release notes of 4.0.1',
  find({cluster}) {
    if (cluster.snapshot.queues.every((queue) => cluster.retention(queue).get('dead-letter-exchange') === undefined))
      return []
    return clusterFinding(
      'whether applications count retries with the header x-death of messages that they publish again: 4.0 begins at 1 each time',
    )
  },
}

export const skippedChecksRule: UpgradeRule = {
  name: 'not-looked-at',
  level: 'unknown',
  source: '',
  find: ({skippedChecks: messages}) => messages.map((message) => ({objects: [], message})),
}
