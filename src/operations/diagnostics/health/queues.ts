import {formatQuantity} from '../../../lib/numbers.ts'
import {selectPlural} from '../../../lib/text.ts'
import {countsFromStatistics} from '../../../model/queue.ts'
import {
  countSpareMembers,
  describeState,
  hasNoReplica,
  isAvailable,
  noReplicaAdvice,
} from '../../../model/queue_counts.ts'
import type {QueueSnapshot} from '../../snapshot/history.ts'
import {leaderlessProblem} from '../../state/leaderless_queues.ts'
import {toEnd} from '../../state/shovels.ts'
import {toMoveNamePattern} from '../../temporary.ts'
import {
  hasBeenDrainedByPolling,
  hasHadConsumer,
  isSustained,
  listRecentIncreases,
  recentSeconds,
  sumRecentIncreases,
} from '../activity.ts'
import {type ClusterView, healthRule} from '../cluster_view.ts'
import {findingsByVhost, queueCommandArgs, queueFinding, vhostSubject} from '../finding.ts'

export const queueDownRule = healthRule('queue-down', 'down', ({queues, snapshot: {nodes}}) => {
  const isInService = (member: string) =>
    nodes.some((node) => node.name === member && node.running && !node.being_drained)
  const down = queues
    .filter((queue) => !isAvailable(queue) && queue.state !== 'unresponsive')
    .map((queue) => {
      const message =
        hasNoReplica(queue) && queue.members?.every(isInService)
          ? `has no running replica, although its nodes are running. ${noReplicaAdvice}`
          : describeState(queue)
      return {...queueFinding(queue, message), command: ['cluster_status']}
    })
  const leaderless = queues
    .filter(({isLeaderless}) => isLeaderless)
    .map((queue) => ({
      ...queueFinding(queue, leaderlessProblem),
      command: ['queues', ...queueCommandArgs('quorum_status', queue)],
    }))
  return [...down, ...leaderless]
})

/** Reports queues whose process is alive but does not reply. The broker lists such a queue as running. */
export const unresponsiveQueueRule = healthRule('unresponsive-queue', 'stuck', ({queues}) => {
  const consequence = 'its clients hang, and so does every listing of message counts in the virtual host'
  const unresponsive = queues.filter(({state}) => state === 'unresponsive')
  const findings = unresponsive.map((queue) => ({
    ...queueFinding(queue, `${describeState(queue)}: ${consequence}. If it does not recover, restart that node`),
    command: queueCommandArgs('check_queue', queue),
  }))
  // Before 3.13.1, the API does not tell which queue is unresponsive.
  const blocked = queues.filter((queue) => queue[countsFromStatistics] === 'blocked')
  const vhosts = new Set(blocked.map(({vhost}) => vhost))
  for (const {vhost} of unresponsive) vhosts.delete(vhost)
  const message = `has an unresponsive queue: ${consequence}. Only rabbitmqctl on a node can name it`
  return [
    ...findings,
    ...[...vhosts].map((vhost) => ({
      objects: [vhostSubject(vhost)],
      message,
      command: ['list_unresponsive_queues', '-p', vhost],
    })),
  ]
})

/** Reports quorum queues and streams that would lose quorum if one more replica stopped, unless a single one is deliberate. */
export const noSpareMemberRule = healthRule('no-spare-member', 'replication', ({queues, snapshot: {nodes}}) => {
  // `online` includes the members on drained nodes.
  const stopped = nodes.filter((node) => node.running === false || node.being_drained).map(({name}) => name)
  const atRisk = queues.filter(isAvailable).filter(({type, members, online, arguments: args}) => {
    if (!members || !online) return false
    // `singleReplicaRule` covers a stream whose replicas are all online.
    if (type !== 'quorum' && (type !== 'stream' || online.length === members.length)) return false
    if (members.length === 1 && (nodes.length < 2 || Number(args['x-quorum-initial-group-size']) === 1)) return false
    const usable = online.filter((node) => !stopped.includes(node))
    return countSpareMembers(members, usable) <= 0
  })
  return findingsByVhost('queue', atRisk, (group) => ({
    message: `${selectPlural(group, 'has', 'have')} no member to spare, and will lose quorum if one stops: start the offline members, or add members`,
    command: [
      'list_queues',
      '-p',
      group[0].vhost,
      '--where',
      group.every(({type}) => type === 'quorum') ? 'type=quorum' : 'type!=classic',
      'name',
      'members',
      'online',
    ],
  }))
})

/** Reports streams that a cluster does not replicate. */
export const singleReplicaRule = healthRule('single-replica', 'replication', ({queues, snapshot: {nodes}}) =>
  queues.flatMap((queue) => {
    const {type, members = []} = queue
    if (type !== 'stream' || members.length !== 1 || !isAvailable(queue)) return []
    const other = nodes.find(
      ({name, running, being_drained: isDrained}) => running && !isDrained && name !== members[0],
    )
    if (!other) return []
    return {
      ...queueFinding(queue, `is a stream with one replica, and would be lost with ${members[0]}: add replicas`),
      command: ['streams', ...queueCommandArgs('add_replica', queue), other.name],
    }
  }),
)

export const unsynchronisedMirrorRule = healthRule('unsynchronised-mirror', 'replication', ({snapshot}) =>
  (snapshot.unsynchronisedQueues ?? []).map((queue) => ({
    ...queueFinding(queue, 'has an unsynchronised mirror, and can lose messages if that mirror is promoted'),
    command: queueCommandArgs('sync_queue', queue),
  })),
)

/** A shovel that lacks its destination requeues its messages each time it restarts, and has a finding of its own. */
const feedsBrokenShovel = ({snapshot}: ClusterView, {vhost, name}: QueueSnapshot) =>
  snapshot.missingEnds
    ?.map(({shovel}) => toEnd(shovel, 'src'))
    .some((end) => end.localVhost === vhost && end.queue === name)

/** The broker has no counters per message, so a redelivery loop is inferred from sustained redeliveries. */
export const redeliveryLoopRule = healthRule('redelivery-loop', 'stuck', (cluster) =>
  cluster.queues.flatMap((queue) => {
    const {message_stats: stats} = queue
    const redelivered = sumRecentIncreases(stats?.redeliver_details)
    const acknowledged = sumRecentIncreases(stats?.ack_details)
    const firstDelivered = sumRecentIncreases(stats?.deliver_get_details) - redelivered
    // A consumer that reconnects causes one burst of redeliveries.
    if (!isSustained(listRecentIncreases(stats?.redeliver_details))) return []
    if (redelivered <= 2 * Math.max(firstDelivered, acknowledged)) return []
    // The shovels of a move with --rate requeue what they have prefetched. An empty queue has no message left to loop.
    const moveName = toMoveNamePattern(queue)
    if (queue.messages === 0 || cluster.snapshot.exchanges.some(({name}) => moveName.test(name))) return []
    if (feedsBrokenShovel(cluster, queue)) return []
    const counts = `${formatQuantity(redelivered, 'redelivery', 'redeliveries')} and ${formatQuantity(acknowledged, 'acknowledgement')}`
    return {
      ...queueFinding(
        queue,
        `has had ${counts} in ${recentSeconds} seconds: a client keeps requeueing the same messages`,
      ),
      // A monitoring tool that peeks at messages with basic.get requeues them too.
      severity: hasHadConsumer(queue) || hasBeenDrainedByPolling(queue) ? 'error' : 'warning',
      clients: cluster.findWorkers(queue),
      // A look cannot see the message that a consumer holds.
      command: ['trace_tail', '-p', queue.vhost, '--enable', `--delivered=${queue.name}`, '--count', '3'],
    }
  }),
)

/**
 * Reports queues that could not be fully checked because they have no statistics yet, as is normal for a few seconds
 * after their declaration. Exclusive queues are omitted, because clients create and delete them all the time.
 */
export const uncheckedQueuesRule = healthRule('unchecked-queues', 'unknown', (cluster) => {
  const {queues, snapshot} = cluster
  if (snapshot.lacksStatistics) return []
  // Only with the strategy `at-least-once` does a queue hold dead letters, which count toward its length limit.
  const lacksDeadLetterCount = (queue: QueueSnapshot) =>
    queue.type === 'quorum' &&
    Boolean(queue.messages) &&
    queue.messages_dlx === undefined &&
    cluster.retention(queue).get('dead-letter-strategy') === 'at-least-once'
  const unchecked = queues.filter(
    (queue) =>
      isAvailable(queue) &&
      !queue.exclusive &&
      queue.type !== 'stream' &&
      ([queue.messages, queue.messages_ready, queue.consumers].includes(undefined) ||
        queue.lacksHistory ||
        lacksDeadLetterCount(queue)),
  )
  return findingsByVhost('queue', unchecked, (group) => ({
    message: `${selectPlural(group, 'has', 'have')} no statistics yet, and could not be fully checked: try again in a few seconds`,
  }))
})
