import type {SeenChannel, SeenQueue} from '../../../client/api/recent.js'
import {count, rate} from '../../../lib/numbers.js'
import {groupBy, groupsOf} from '../../../lib/text.js'
import type {Cluster} from '../cluster.js'
import {inVhost, onQueue, type Rule, type Subject} from '../finding.js'

const dropped = ({message_stats: stats}: SeenChannel) => Number(stats?.drop_unroutable_details?.avg_rate ?? 0)

/** Rates that were measured one after the other differ a little. */
const nearlyAll = 0.8

/**
 * Clients publish events that nobody has asked for, and answers to clients that have gone. So only those count whose messages
 * are all lost. In MQTT it is normal that a topic has no subscriber.
 *
 * The broker tells whose messages reach no queue, but not which exchange gets them.
 */
export const unroutable: Rule<Cluster> = {
  name: 'unroutable',
  level: 'lost',
  find(cluster) {
    const {channels, exchanges} = cluster.now
    const losing = channels.filter(
      (channel) =>
        dropped(channel) > 0 &&
        dropped(channel) >= nearlyAll * Number(channel.message_stats?.publish_details?.avg_rate ?? 0) &&
        !cluster.findConnection(channel.connection_details?.name)?.protocol?.startsWith('MQTT'),
    )
    return [...groupBy(losing, ({vhost}) => vhost)].map(([vhost, own]) => {
      const lost = own.reduce((sum, channel) => sum + dropped(channel), 0)
      // The counts of different exchanges are not of the same moment, so one that loses nothing can seem to for a second.
      const dead = exchanges.filter(
        ({message_stats: {publish_in_details: into, publish_out_details: out} = {}, ...at}) =>
          at.vhost === vhost &&
          Number(into?.avg_rate ?? 0) > 0 &&
          Number(into?.avg_rate) <= 2 * lost &&
          Number(out?.avg_rate ?? 0) === 0,
      )
      return {
        objects: dead.length > 0 ? dead.map(({name}): Subject => ({kind: 'exchange', vhost, name})) : [inVhost(vhost)],
        message: `${dead.length > 1 ? 'get' : 'gets'} ${rate(lost)} messages a second that reach no queue`,
        clients: cluster.applications(own.map(({connection_details: connection}) => connection?.name)),
        // It prints their routing keys, which a new binding needs.
        command:
          dead[0] && dead.length === 1
            ? ['trace_tail', '-p', vhost, '--exchange', dead[0].name]
            : ['list_bindings', '-p', vhost],
      }
    })
  },
}

/** One policy can send the dead letters of many queues to the same place, so this names the place and not the queues. */
export const deadLetters: Rule<Cluster> = {
  name: 'dead-letters',
  level: 'lost',
  find(cluster) {
    const found = cluster.queues.flatMap((queue) => {
      const end = findDeadEnd(cluster, queue)
      return end ? [{end, name: queue.name}] : []
    })
    return groupsOf(found, ({end}) => JSON.stringify(end)).map((alike) => {
      const [{end}] = alike
      const [first = '', ...more] = alike.map(({name}) => name).sort()
      const others = more.length > 0 ? ` and ${count(more.length)} more` : ''
      return {
        objects: [end.object],
        message: `${end.problem}, so the dead letters of queue ${JSON.stringify(first)}${others} are lost`,
        command: onQueue('describe_queue', {vhost: String(end.object.vhost), name: first}),
      }
    })
  },
}

interface End {
  object: Subject
  problem: string
}

/** Finds out why dead letters of a queue go nowhere. */
function findDeadEnd(cluster: Cluster, queue: SeenQueue): End | undefined {
  const {vhost} = queue
  const keeps = cluster.keeps(queue)
  const exchange = keeps.get('dead-letter-exchange')
  if (exchange === undefined) return undefined
  const name = String(exchange)
  if (name === '') {
    const target = String(keeps.get('dead-letter-routing-key') ?? queue.name)
    return cluster.findQueue({vhost, name: target})
      ? undefined
      : {object: {kind: 'queue', vhost, name: target}, problem: 'does not exist'}
  }
  const object = {kind: 'exchange', vhost, name} as const
  const found = cluster.findExchange({vhost, name})
  if (!found) return {object, problem: 'does not exist'}
  // A policy can name an alternate exchange, or an upstream that has bindings.
  if (found.arguments['alternate-exchange'] !== undefined || found.policy) return undefined
  const key = keeps.get('dead-letter-routing-key')
  const routing = cluster.routing(vhost)
  if (routing.queuesBehind(name, key === undefined ? key : String(key)).size > 0) return undefined
  const leadsSomewhere = routing.queuesBehind(name).size > 0
  return {
    object,
    problem: leadsSomewhere ? `sends routing key ${JSON.stringify(key)} to no queue` : 'leads to no queue',
  }
}
