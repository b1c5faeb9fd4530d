import {effectivePolicy} from '../../../client/api/effective_policy.js'
import type {Queue} from '../../../client/api/queue.js'
import {listRefusedArguments} from '../../../client/api/queue_arguments.js'
import {isAtLeast} from '../../../client/api/versions.js'
import {byBytes} from '../../../lib/byte_order.js'
import {agree, groupsOf, listed} from '../../../lib/text.js'
import type {Cluster} from '../cluster.js'
import {type Finding, onQueue} from '../finding.js'
import type {Upgrade, UpgradeRule} from './facts.js'

const byName = (one: Queue, other: Queue) => byBytes(one.vhost, other.vhost) || byBytes(one.name, other.name)

/** Makes one finding of the queues of each virtual host, with the applications that consume from them. */
export const describeQueues = (
  cluster: Cluster,
  queues: readonly Queue[],
  describe: (queues: readonly [Queue, ...Queue[]]) => Pick<Finding, 'message' | 'command'> & Partial<Finding>,
) =>
  groupsOf(queues.toSorted(byName), ({vhost}) => vhost).map((own) => ({
    objects: own.map(({vhost, name}) => ({kind: 'queue', vhost, name}) as const),
    clients: cluster.consumersOf(own),
    ...describe(own),
  }))

const feature = 'transient_nonexcl_queues'

/** Up to 3.11, MQTT clients have such queues. Later they are exclusive. */
const isOfMqtt = ({name}: Queue, release: string) =>
  name.startsWith('mqtt-subscription-') && !isAtLeast(release, '3.12')

const listTransient = ({cluster, from, permitted}: Upgrade): Queue[] =>
  permitted?.has(feature)
    ? []
    : cluster.now.queues.filter(
        (queue) => queue.type === 'classic' && !queue.durable && !queue.exclusive && !isOfMqtt(queue, from),
      )

/** A node of 4.3 does not start if they are in Khepri. Mnesia forgets them when its node stops, so that only applications fail. */
const problem = 'neither durable nor exclusive, but 4.3 accepts no such queues, and may not even start with them'

const isOfCelery = ({name}: Queue) => /^celeryev\.|\.celery\.pidbox$/.test(name)

const transientSource = 'https://www.rabbitmq.com/docs/deprecated-features, release notes of 4.3.0, seen on 4.3.6'

export const transientQueues: UpgradeRule = {
  name: 'transient-queues',
  level: 'stops',
  since: '4.3',
  source: transientSource,
  find(upgrade) {
    const queues = listTransient(upgrade)
    const advice =
      'declare them as durable or exclusive, or set deprecated_features.permit.transient_nonexcl_queues = true in rabbitmq.conf'
    if (queues.length === 0 && !upgrade.permitted?.has(feature) && upgrade.deprecated?.includes(feature))
      return [
        {
          objects: [],
          message: `some queues that this user may not see are ${problem}: ${advice}`,
        },
      ]
    return describeQueues(
      upgrade.cluster,
      queues.filter((queue) => !isOfCelery(queue)),
      (own) => ({
        message: `${agree(own, 'is', 'are')} ${problem}: ${advice}`,
        command: onQueue('delete_queue', own[0], '--if-empty', '--if-unused'),
      }),
    )
  },
}

export const celeryQueues: UpgradeRule = {
  name: 'celery-queues',
  level: 'stops',
  since: '4.3',
  source: `${transientSource}, https://github.com/celery/celery/pull/10290`,
  find: (upgrade) =>
    describeQueues(upgrade.cluster, listTransient(upgrade).filter(isOfCelery), (queues) => ({
      message: `${agree(queues, 'is', 'are')} ${problem}: set control_queue_exclusive and event_queue_exclusive in Celery 5.6 or later`,
    })),
}

/** Lists the mirrored queues that can become quorum queues. On a single node they have no mirrors yet. */
export function listMirrored(cluster: Cluster): Queue[] {
  if (cluster.now.nodes.length === 1) return []
  return cluster.now.queues.filter(({vhost, name, type, exclusive, durable, auto_delete}) => {
    if (type !== 'classic' || exclusive || !durable || auto_delete) return false
    return 'ha-mode' in effectivePolicy({queue: name, type}, cluster.policyRules(vhost)).definition
  })
}

export const mirroredQueues: UpgradeRule = {
  name: 'mirrored-queues',
  level: 'breaks',
  since: '4.0',
  source: 'https://www.rabbitmq.com/docs/3.13/ha, release notes of 4.0.1',
  find: ({cluster}) =>
    describeQueues(cluster, listMirrored(cluster), (queues) => ({
      message: `${agree(queues, 'is', 'are')} mirrored, but 4.0 has no mirrors, and nobody can use ${agree(queues, 'it while its node is', 'them while their node is')} down: turn ${agree(queues, 'it into a quorum queue', 'them into quorum queues')}, at the latest on 3.13`,
      command: ['convert_queues', '-p', queues[0].vhost],
    })),
}

export const unsynchronisedMirrors: UpgradeRule = {
  name: 'unsynchronised-mirrors',
  level: 'breaks',
  source: 'https://www.rabbitmq.com/docs/3.13/ha#unsynchronised-mirrors',
  find: ({cluster, unsynchronised = []}) =>
    describeQueues(cluster, unsynchronised, ([{vhost, name}, ...more]) => ({
      message: `${agree([name, ...more], 'has a mirror that lacks', 'have mirrors that lack')} messages: while the node of the queue restarts, nobody can use it, or messages are lost`,
      command: onQueue('sync_queue', {vhost, name}),
    })),
}

/**
 * 4.3 looks at these arguments only when it creates a queue. If the queue exists, it compares them with those that the queue has.
 */
const listRefused = ({type, arguments: own}: Queue, {permitted}: Upgrade): string[] =>
  listRefusedArguments(type, own, '4.3').filter(
    (name) => name !== 'x-queue-master-locator' || !permitted?.has('queue_master_locator'),
  )

/** Whether applications create a queue again and again. */
const isShortLived = ({durable, exclusive, auto_delete, arguments: own}: Queue) =>
  !durable || exclusive || auto_delete || 'x-expires' in own

const findRefused = (
  upgrade: Upgrade,
  isWanted: (queue: Queue) => boolean,
  consequence: (queues: readonly Queue[]) => string,
) =>
  groupsOf(
    upgrade.cluster.now.queues.filter(isWanted).flatMap((queue) => {
      const names = listRefused(queue, upgrade)
      return names.length > 0 ? [{queue, names}] : []
    }),
    ({queue, names}) => JSON.stringify([queue.vhost, names]),
  ).flatMap((alike) =>
    describeQueues(
      upgrade.cluster,
      alike.map(({queue}) => queue),
      (queues) => ({
        message: `${agree(queues, 'has', 'have')} ${listed(alike[0].names)}, and 4.3 creates no ${queues[0].type} queue with that: ${consequence(queues)}`,
      }),
    ),
  )

const sourceOfRefused = 'release notes of 4.3.0, seen on 4.3.6'

export const refusedArguments: UpgradeRule = {
  name: 'refused-arguments',
  level: 'breaks',
  since: '4.3',
  source: sourceOfRefused,
  find: (upgrade) => findRefused(upgrade, isShortLived, () => 'applications must declare their queues without it'),
}

export const outdatedArguments: UpgradeRule = {
  name: 'outdated-arguments',
  level: 'changes',
  since: '4.3',
  source: sourceOfRefused,
  find: (upgrade) =>
    findRefused(
      upgrade,
      (queue) => !isShortLived(queue),
      (queues) =>
        `${agree(queues, 'it stays', 'they stay')}, but nobody can create ${agree(queues, 'it', 'them')} again in the same way`,
    ),
}

export const deliveryLimit: UpgradeRule = {
  name: 'delivery-limit',
  level: 'changes',
  since: '4.0',
  source: 'https://www.rabbitmq.com/docs/quorum-queues#poison-message-handling, release notes of 4.0.1',
  find: ({cluster}) =>
    describeQueues(
      cluster,
      cluster.now.queues.filter(
        (queue) => queue.type === 'quorum' && cluster.keeps(queue).get('delivery-limit') === undefined,
      ),
      (queues) => ({
        message: `${agree(queues, 'has', 'have')} no delivery limit, and from 4.0 on it is 20: a message that comes back more often is dropped, or sent to the dead-letter exchange`,
        command: ['list_policies', '-p', queues[0].vhost],
      }),
    ),
}
