import {listed} from '../../../lib/text.js'
import {passes, type UpgradeRule} from './facts.js'

const newLimit = 16 * 1024 ** 2

export const messageSize: UpgradeRule = {
  name: 'message-size',
  level: 'unknown',
  since: '4.0',
  source: 'release notes of 4.0.1',
  find: ({largestMessage = Number.POSITIVE_INFINITY}) =>
    largestMessage <= newLimit
      ? []
      : [
          {
            objects: [],
            message:
              'whether messages are larger than 16 MiB: 4.0 refuses them, unless max_message_size in rabbitmq.conf allows more',
          },
        ],
}

/** Settings of rabbitmq.conf with which a release does not start. From its schema files; seen on 4.0.5. */
const goneSettings: Readonly<Record<string, readonly string[]>> = {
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

export const settings: UpgradeRule = {
  name: 'settings',
  level: 'unknown',
  source: 'release notes of 3.12.0, 4.0.1, 4.1.0 and 4.2.0',
  find(upgrade) {
    const gone = Object.entries(goneSettings).flatMap(([release, names]) => (passes(upgrade, release) ? names : []))
    if (gone.length === 0) return []
    return [
      {
        objects: [],
        message: `whether rabbitmq.conf has settings with which a new node does not start: ${listed(gone)}`,
      },
    ]
  },
}

export const countedDeaths: UpgradeRule = {
  name: 'x-death',
  level: 'unknown',
  since: '4.0',
  source: 'release notes of 4.0.1',
  find: ({cluster}) =>
    cluster.now.queues.some((queue) => cluster.keeps(queue).get('dead-letter-exchange') !== undefined)
      ? [
          {
            objects: [],
            message:
              'whether applications count retries with the header x-death of messages that they publish again: 4.0 begins at 1 each time',
          },
        ]
      : [],
}

export const gaps: UpgradeRule = {
  name: 'not-looked-at',
  level: 'unknown',
  source: '',
  find: ({gaps: all}) => all.map((message) => ({objects: [], message})),
}
