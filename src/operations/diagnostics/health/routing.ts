import type {ChannelSnapshot, QueueSnapshot} from '../../../client/api/history.js'
import {groupBy, groupValues} from '../../../lib/collections.js'
import {formatCount, formatPerSecond} from '../../../lib/numbers.js'
import type {ClusterView} from '../cluster_view.js'
import {type DiagnosticRule, type FindingSubject, queueCommandArgs, subjectsOrVhost} from '../finding.js'

const dropRate = ({message_stats: stats}: ChannelSnapshot) => Number(stats?.drop_unroutable_details?.avg_rate ?? 0)

/** Less than 1, because rates that are sampled at different times differ slightly. */
const minDropRatio = 0.8

/**
 * Reports only channels whose messages are all unroutable, because clients routinely publish events without subscribers
 * and replies to clients that have disconnected. MQTT is excluded, since topics without subscribers are normal there.
 *
 * The broker reports which channels publish unroutable messages, but not to which exchange.
 */
export const unroutableRule: DiagnosticRule<ClusterView> = {
  name: 'unroutable',
  level: 'lost',
  find(cluster) {
    const {channels, exchanges} = cluster.snapshot
    const droppingChannels = channels.filter(
      (channel) =>
        dropRate(channel) > 0 &&
        dropRate(channel) >= minDropRatio * Number(channel.message_stats?.publish_details?.avg_rate ?? 0) &&
        !cluster.findConnection(channel.connection_details?.name)?.protocol?.startsWith('MQTT'),
    )
    return [...groupBy(droppingChannels, ({vhost}) => vhost)].map(([vhost, vhostChannels]) => {
      const totalDropRate = vhostChannels.reduce((sum, channel) => sum + dropRate(channel), 0)
      // Exchange statistics are not sampled simultaneously, so an exchange that drops nothing can briefly appear to.
      const suspectExchanges = exchanges.filter(
        ({message_stats: {publish_in_details: publishIn, publish_out_details: publishOut} = {}, ...exchange}) =>
          exchange.vhost === vhost &&
          Number(publishIn?.avg_rate ?? 0) > 0 &&
          Number(publishIn?.avg_rate) <= 2 * totalDropRate &&
          Number(publishOut?.avg_rate ?? 0) === 0,
      )
      const names = suspectExchanges.map(({name}) => name)
      return {
        objects: subjectsOrVhost('exchange', vhost, names),
        message: `${suspectExchanges.length > 1 ? 'get' : 'gets'} ${formatPerSecond(totalDropRate)} messages a second that reach no queue`,
        clients: cluster.findApplications(vhostChannels.map(({connection_details: connection}) => connection?.name)),
        // `trace_tail` prints the routing keys, which are needed to add a binding.
        command:
          names.length === 1 ? ['trace_tail', '-p', vhost, '--exchange', ...names] : ['list_bindings', '-p', vhost],
      }
    })
  },
}

/**
 * One policy can set the same dead-letter target for many queues, so findings are grouped by target instead of by
 * queue.
 */
export const deadLettersRule: DiagnosticRule<ClusterView> = {
  name: 'dead-letters',
  level: 'lost',
  find(cluster) {
    const deadEnds = cluster.queues.flatMap((queue) => {
      const deadEnd = findDeadEnd(cluster, queue)
      return deadEnd ? [{end: deadEnd, name: queue.name}] : []
    })
    return groupValues(deadEnds, ({end: deadEnd}) => JSON.stringify(deadEnd)).map((group) => {
      const [{end: deadEnd}] = group
      const [firstName = '', ...otherNames] = group.map(({name}) => name).sort()
      const othersSuffix = otherNames.length > 0 ? ` and ${formatCount(otherNames.length)} more` : ''
      return {
        objects: [deadEnd.object],
        message: `${deadEnd.problem}, so the dead letters of queue ${JSON.stringify(firstName)}${othersSuffix} are lost`,
        command: queueCommandArgs('describe_queue', {vhost: String(deadEnd.object.vhost), name: firstName}),
      }
    })
  },
}

/**
 * Explains why the dead letters of a queue are unroutable. Returns `undefined` if it has no dead-letter exchange or
 * they may be routed.
 */
function findDeadEnd(
  cluster: ClusterView,
  queue: QueueSnapshot,
): {object: FindingSubject; problem: string} | undefined {
  const {vhost} = queue
  const retention = cluster.retention(queue)
  const exchange = retention.get('dead-letter-exchange')
  if (exchange === undefined) return undefined
  const name = String(exchange)
  if (name === '') {
    const target = String(retention.get('dead-letter-routing-key') ?? queue.name)
    if (cluster.findQueue({vhost, name: target})) return undefined
    return {object: {kind: 'queue', vhost, name: target}, problem: 'does not exist'}
  }
  const object = {kind: 'exchange', vhost, name} as const
  const deadLetterExchange = cluster.findExchange({vhost, name})
  if (!deadLetterExchange) return {object, problem: 'does not exist'}
  // A policy can set an alternate exchange, or a federation upstream that has bindings.
  if (deadLetterExchange.arguments['alternate-exchange'] !== undefined || deadLetterExchange.policy) return undefined
  const key = retention.get('dead-letter-routing-key')
  const routing = cluster.routing(vhost)
  if (routing.findReachableQueues(name, key === undefined ? key : String(key)).size > 0) return undefined
  const reachesAnyQueue = routing.findReachableQueues(name).size > 0
  const problem = reachesAnyQueue ? `sends routing key ${JSON.stringify(key)} to no queue` : 'leads to no queue'
  return {object, problem}
}
