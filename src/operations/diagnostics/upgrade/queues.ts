import {isKhepriEnabled} from '../../../client/api/features.ts'
import {compareBytes} from '../../../lib/byte_order.ts'
import {groupValues} from '../../../lib/collections.ts'
import {formatList, selectPlural} from '../../../lib/text.ts'
import {seriesOf, supports} from '../../../model/capabilities.ts'
import type {Queue} from '../../../model/queue.ts'
import {listRejectedArguments} from '../../../model/queue_arguments.ts'
import {countOf} from '../../../model/queue_counts.ts'
import {hasUndefinedDefaultType, hasUndefinedQueueType} from '../../../model/undefined_queue_type.ts'
import type {ClusterView} from '../cluster_view.ts'
import {findingsByVhost, queueCommandArgs, type RuleFinding, vhostSubject} from '../finding.ts'
import {clusterFinding, gainsCapability, toPositionalArgs, type UpgradeContext, type UpgradeRule} from './rule.ts'

const compareQueues = (a: Queue, b: Queue) => compareBytes(a.vhost, b.vhost) || compareBytes(a.name, b.name)

/** Returns one finding per virtual host, with the applications that consume from its queues. */
export const toQueueFindings = (
  cluster: ClusterView,
  queues: readonly Queue[],
  describe: (queues: readonly [Queue, ...Queue[]]) => Omit<RuleFinding, 'objects'>,
) =>
  findingsByVhost('queue', queues.toSorted(compareQueues), (group) => ({
    clients: cluster.findConsumingApplications(group),
    ...describe(group),
  }))

const transientFeature = 'transient_nonexcl_queues'
const transientPermit = `deprecated_features.permit.${transientFeature} = true`

/** The MQTT subscription queues of 3.11 or earlier need no report, because later versions declare them exclusive. */
const isLegacyMqttQueue = ({name}: Queue, version: string) =>
  name.startsWith('mqtt-subscription-') && !supports(version, 'nativeMqtt')

/** Lists the transient non-exclusive classic queues, which 4.3 rejects unless `rabbitmq.conf` permits them. */
export const listTransientQueues = ({cluster, from, permittedFeatures}: UpgradeContext): Queue[] =>
  permittedFeatures?.has(transientFeature)
    ? []
    : cluster.snapshot.queues.filter(
        (queue) => queue.type === 'classic' && !queue.durable && !queue.exclusive && !isLegacyMqttQueue(queue, from),
      )

/**
 * A 4.3 node fails to start if its database has a transient non-exclusive queue. A single node with Mnesia does start,
 * because it discards these queues when it stops, but applications can no longer declare them.
 */
const transientProblem = 'neither durable nor exclusive, but 4.3 rejects such queues, and may fail to start with them'

const isCeleryQueue = ({name}: Queue) => /^celeryev\.|\.celery\.pidbox$/.test(name)

/** Whether a queue is that of a STOMP subscription. Before 4.3, one to `/topic` is neither durable nor exclusive. */
const isStompSubscription = ({name, auto_delete}: Queue) => auto_delete && name.startsWith('stomp-subscription-')

const transientSource = 'https://www.rabbitmq.com/docs/deprecated-features, release notes of 4.3.0, seen on 4.3.6'

export const transientQueuesRule: UpgradeRule = {
  name: 'transient-queues',
  since: '4.3',
  source: transientSource,
  find(upgrade) {
    const queues = listTransientQueues(upgrade)
    const advice = `declare them as durable or exclusive, or set ${transientPermit} in rabbitmq.conf`
    const isInUse = upgrade.usedDeprecatedFeatures?.includes(transientFeature)
    if (queues.length === 0 && isInUse && !upgrade.permittedFeatures?.has(transientFeature))
      return clusterFinding(
        `the broker reports queues, perhaps hidden from this user, that are ${transientProblem}: ${advice}`,
      )
    const otherQueues = queues.filter((queue) => !isCeleryQueue(queue) && !isStompSubscription(queue))
    return toQueueFindings(upgrade.cluster, otherQueues, (group) => ({
      message: `${selectPlural(group, 'is', 'are')} ${transientProblem}: ${advice}`,
      command: buildCleanupCommand(upgrade.cluster, group),
    }))
  },
}

/** The deletion uses `--where messages=0`, because `--if-empty` ignores unacknowledged messages. */
function buildCleanupCommand(cluster: ClusterView, queues: readonly [Queue, ...Queue[]]): string[] {
  const [{vhost}] = queues
  const where = (...conditions: string[]) => conditions.flatMap((condition) => ['--where', condition])
  const selection = ['-p', vhost, ...where('durable=false', 'exclusive=false')]
  const isAbandoned =
    queues.every((queue) => countOf(queue) === 0 && queue.consumers === 0) &&
    !cluster.snapshot.connections.some((connection) => connection.vhost === vhost)
  return isAbandoned
    ? ['delete_queue', ...selection, ...where('messages=0', 'consumers=0'), '--yes']
    : ['list_queues', ...selection, 'name', 'messages', 'consumers']
}

export const celeryQueuesRule: UpgradeRule = {
  name: 'celery-queues',
  since: '4.3',
  source: `${transientSource}, https://github.com/celery/celery/pull/10290`,
  find: (upgrade) =>
    toQueueFindings(upgrade.cluster, listTransientQueues(upgrade).filter(isCeleryQueue), (queues) => ({
      message: `${selectPlural(queues, 'is', 'are')} ${transientProblem}: the name suggests Celery, so set control_queue_exclusive and event_queue_exclusive in Celery 5.6 or later`,
    })),
}

/**
 * Reports STOMP subscriptions that keep a 4.3 node from starting. Their clients need no change, because 4.3 declares
 * the queue as exclusive. A single node with Mnesia discards the queue when it stops, whereas Khepri keeps it.
 */
export const stompSubscriptionsRule: UpgradeRule = {
  name: 'stomp-subscriptions',
  since: '4.3',
  source: 'release notes of 4.3.0, seen from 4.2.5 to 4.3.6',
  find(upgrade) {
    const {cluster, featureFlags} = upgrade
    if (cluster.snapshot.nodes.length === 1 && featureFlags && !featureFlags.some(isKhepriEnabled)) return []
    return toQueueFindings(cluster, listTransientQueues(upgrade).filter(isStompSubscription), (queues) => ({
      message: `${selectPlural(queues, 'is', 'are')} neither durable nor exclusive, and 4.3 may fail to start with such queues, although STOMP clients work with it unchanged: for the upgrade, disconnect the subscribers, or set ${transientPermit} in rabbitmq.conf`,
    }))
  },
}

/** Lists the mirrored classic queues that can be converted to quorum queues. A single node has no mirrors. */
export function listMirroredQueues(cluster: ClusterView): Queue[] {
  if (cluster.snapshot.nodes.length === 1) return []
  return cluster.snapshot.queues
    .filter(({type, exclusive, durable, auto_delete}) => type === 'classic' && !exclusive && durable && !auto_delete)
    .filter((queue) => 'ha-mode' in cluster.resolvePolicy(queue).definition)
}

/** Returns the command to suggest for a virtual host. With connections, even `--dry-run` needs `--disconnect`. */
export function toConversionCommand(cluster: ClusterView, vhost: string): string[] {
  const hasClients = cluster.snapshot.connections.some((connection) => connection.vhost === vhost)
  return ['convert_queues', '-p', vhost, ...(hasClients ? ['--disconnect'] : [])]
}

/**
 * The command converts the whole virtual host, because only then does `convert_queues` make `quorum` the default type.
 * Otherwise, clients that declare a converted queue without `x-queue-type` get 406 PRECONDITION_FAILED.
 */
function adviseConversion({cluster, from}: UpgradeContext, vhost: string, problem: string) {
  const command = toConversionCommand(cluster, vhost)
  if (!supports(from, 'defaultQueueTypeUpdate'))
    return {
      message: `${problem}: convert to quorum queues on 3.13, because on ${from} clients would have to send x-queue-type`,
      command: [...command, '--dry-run'],
    }
  const message = `${problem}: convert the classic queues of the virtual host to quorum queues`
  return command.includes('--disconnect')
    ? {message: `${message}, which temporarily blocks their clients`, command}
    : {message, command}
}

export const mirroredQueuesRule: UpgradeRule = {
  name: 'mirrored-queues',
  since: '4.0',
  source: 'https://www.rabbitmq.com/docs/3.13/ha, release notes of 4.0.1',
  find: (upgrade) =>
    toQueueFindings(upgrade.cluster, listMirroredQueues(upgrade.cluster), (queues) => {
      const problem = `${selectPlural(queues, 'is', 'are')} mirrored, but 4.0 removes mirroring, so clients cannot use ${selectPlural(queues, 'it while its node is', 'them while their node is')} down`
      return adviseConversion(upgrade, queues[0].vhost, problem)
    }),
}

/** Reports queues with an unsynchronised mirror. Each queue gets its own finding, because `sync_queue` takes one queue. */
export const unsynchronisedMirrorsRule: UpgradeRule = {
  name: 'unsynchronised-mirrors',
  source: 'https://www.rabbitmq.com/docs/3.13/ha#unsynchronised-mirrors',
  find: ({cluster}) =>
    (cluster.snapshot.unsynchronisedQueues ?? []).toSorted(compareQueues).flatMap((queue) =>
      toQueueFindings(cluster, [queue], () => ({
        message: 'has an unsynchronised mirror: while its node restarts, the queue is unavailable or loses messages',
        command: queueCommandArgs('sync_queue', queue),
      })),
    ),
}

/** RabbitMQ 4.3 rejects these arguments only for a new queue. Redeclaring an existing one with them still works. */
const listRejectedArgumentNames = ({type, arguments: args}: Queue, {permittedFeatures}: UpgradeContext): string[] =>
  listRejectedArguments(type, args, '4.3').filter(
    (name) => name !== 'x-queue-master-locator' || !permittedFeatures?.has('queue_master_locator'),
  )

/** Whether a queue is transient, exclusive, auto-delete or expiring, so that applications have to recreate it repeatedly. */
const isShortLived = ({durable, exclusive, auto_delete, arguments: queueArguments}: Queue) =>
  !durable || exclusive || auto_delete || 'x-expires' in queueArguments

function findRejectedArguments(
  upgrade: UpgradeContext,
  isSelected: (queue: Queue) => boolean,
  consequence: (queues: readonly Queue[]) => string,
) {
  const listNames = (queue: Queue) => listRejectedArgumentNames(queue, upgrade)
  const affected = upgrade.cluster.snapshot.queues.filter((queue) => isSelected(queue) && listNames(queue).length > 0)
  return groupValues(affected, (queue) => JSON.stringify([queue.vhost, listNames(queue)])).flatMap((group) =>
    toQueueFindings(upgrade.cluster, group, (queues) => ({
      message: `${selectPlural(queues, 'has', 'have')} ${formatList(listNames(queues[0]))}, and 4.3 rejects that for ${queues[0].type} queues: ${consequence(queues)}`,
    })),
  )
}

const rejectedArgumentsSource = 'release notes of 4.3.0, seen on 4.3.6'

export const rejectedArgumentsRule: UpgradeRule = {
  name: 'rejected-arguments',
  since: '4.3',
  source: rejectedArgumentsSource,
  find: (upgrade) =>
    findRejectedArguments(upgrade, isShortLived, () => 'applications must declare their queues without it'),
}

export const outdatedArgumentsRule: UpgradeRule = {
  name: 'outdated-arguments',
  since: '4.3',
  source: rejectedArgumentsSource,
  find: (upgrade) =>
    findRejectedArguments(
      upgrade,
      (queue) => !isShortLived(queue),
      (queues) =>
        `${selectPlural(queues, 'it stays', 'they stay')}, but clients cannot recreate ${selectPlural(queues, 'it', 'them')} with the same arguments`,
    ),
}

export const deliveryLimitRule: UpgradeRule = {
  name: 'delivery-limit',
  since: '4.0',
  source: 'https://www.rabbitmq.com/docs/quorum-queues#poison-message-handling, release notes of 4.0.1',
  find({cluster}) {
    const isUnlimited = (queue: Queue) =>
      queue.type === 'quorum' && cluster.retention(queue).get('delivery-limit') === undefined
    return toQueueFindings(cluster, cluster.snapshot.queues.filter(isUnlimited), (queues) => ({
      message: `${selectPlural(queues, 'has', 'have')} no delivery limit, but 4.0 introduces a default of 20: a message that exceeds it is dropped or dead-lettered`,
      command: ['list_policies', '-p', queues[0].vhost],
    }))
  },
}

export const consumerTimeoutRule: UpgradeRule = {
  name: 'consumer-timeout',
  since: '4.3',
  source: 'release notes of 4.3.0, seen on 4.3.6',
  find({cluster}) {
    const hasOwnTimeout = (queue: Queue) =>
      'x-consumer-timeout' in queue.arguments || 'consumer-timeout' in cluster.resolvePolicy(queue).definition
    const affected = cluster.snapshot.queues.filter((queue) => queue.type === 'classic' && hasOwnTimeout(queue))
    return toQueueFindings(cluster, affected, (queues) => ({
      message: `${selectPlural(queues, 'has', 'have')} a consumer timeout, which 4.3 ignores for classic queues: a stuck consumer keeps its unacknowledged messages`,
    }))
  },
}

const undefinedTypeSource = 'rabbit_amqqueue.erl of 4.2.3, seen from 3.13.7 to 4.2.5'

/**
 * Reports durable, non-exclusive queues whose `x-queue-type` is the string `undefined`, copied from the default queue
 * type of their virtual host. After the upgrade, a client that redeclares such a queue without a type gets 406
 * PRECONDITION_FAILED, because the broker then assumes `classic` instead of `undefined`. `convert_queues` repairs both
 * the queue and the default.
 */
export const undefinedQueueTypeRule: UpgradeRule = {
  name: 'undefined-queue-type',
  source: undefinedTypeSource,
  find(upgrade) {
    if (!gainsCapability(upgrade, 'ignoredUndefinedQueueType')) return []
    // Other queues do not survive the restart of their node.
    const affected = upgrade.cluster.snapshot.queues.filter(
      (queue) => queue.durable && !queue.exclusive && hasUndefinedQueueType(queue.arguments),
    )
    return toQueueFindings(upgrade.cluster, affected, (queues) => {
      const problem = `${selectPlural(queues, 'has', 'have')} x-queue-type "undefined", so clients that declare ${selectPlural(queues, 'it', 'them')} get 406 PRECONDITION_FAILED on ${upgrade.to}`
      return adviseConversion(upgrade, queues[0].vhost, problem)
    })
  },
}

export const undefinedDefaultTypeRule: UpgradeRule = {
  name: 'undefined-default-queue-type',
  source: undefinedTypeSource,
  find(upgrade) {
    // Other series report the same for a virtual host without a default type.
    if (seriesOf(upgrade.from) !== '3.13' || !gainsCapability(upgrade, 'ignoredUndefinedQueueType')) return []
    const affectedQueues = upgrade.cluster.snapshot.queues.filter((queue) => hasUndefinedQueueType(queue.arguments))
    const vhostsWithQueues = new Set(affectedQueues.map(({vhost}) => vhost))
    const problem = `has the default queue type "undefined", so its new queues cannot be redeclared on ${upgrade.to}`
    return (upgrade.vhosts ?? []).filter(hasUndefinedDefaultType).map(({name}) => ({
      objects: [vhostSubject(name)],
      ...(vhostsWithQueues.has(name)
        ? {
            message: `${problem}: change the queues together with the default, or redeclaring them will immediately fail with 406`,
          }
        : {
            message: `${problem}: set it to classic`,
            command: ['update_vhost_metadata', '--default-queue-type', 'classic', ...toPositionalArgs(name)],
          }),
    }))
  },
}
