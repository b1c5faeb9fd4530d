import type {Json} from '../../lib/json.js'
import {formatList} from '../../lib/text.js'
import {type ClientApplication, formatApplication} from '../application.js'
import {supports} from '../capabilities.js'
import type {Count} from '../queue_counts.js'
import type {BehaviourChange} from './change.js'
import type {QueueDefinition, QueueState} from './settings.js'

/** What the API shows about the use of a queue. */
export interface QueueActivity {
  messages: Count
  /** The applications that consume from the queue or may poll it. */
  clients: ClientApplication[]
  /** The applications whose consumers may use global QoS: see `listWithGlobalPrefetch`. */
  globalQosClients: ClientApplication[]
  /** The applications that have an exclusive consumer on the queue. */
  exclusiveClients: ClientApplication[]
  /** The applications that may poll the queue with `basic.get`. */
  pollingClients: ClientApplication[]
  /** The exchanges that route to the queue by a hash of the message. */
  hashExchanges: string[]
  /**
   * Whether the queue has the bindings of a Celery task queue, whose workers use global QoS unless they expect quorum
   * queues.
   */
  isCeleryQueue?: boolean
}

/** How a broker treats a declaration of an existing queue, before and after the change, and who may send one. */
export interface DeclarationRules {
  /** The type that the broker adds to a declaration without one, before and after the change: see `resolveDefaultType`. */
  defaultType: {before: string | undefined; after: string | undefined}
  /** Whether `quorum_queue.property_equivalence.relaxed_checks_on_redeclaration` is set after the change. */
  hasRelaxedChecks: boolean
  /** The applications that may declare any queue of the virtual host, as publishers do. Unknown without statistics. */
  vhostClients: readonly ClientApplication[] | 'unknown'
}

/** Returns the rules for a change after which the virtual host has the default queue type `after`. */
export const withDefaultType = (rules: DeclarationRules, after: string | undefined): DeclarationRules => ({
  ...rules,
  defaultType: {...rules.defaultType, after},
})

/**
 * Returns the type that the broker adds to a declaration without one, or `undefined` if it adds none. Such a
 * declaration creates a classic queue, but the relaxed checks do not apply to it (seen on 3.13.7).
 *
 * @param reported the `default_queue_type` of the virtual host
 */
export function resolveDefaultType(reported: Json | undefined, version: string): string | undefined {
  if (reported && reported !== 'undefined') return String(reported)
  return supports(version, 'implicitQueueType') ? 'classic' : undefined
}

/** Lists the features that the clients of a queue may use and that it no longer has. */
export function compareConsumers(
  before: QueueState,
  {queue, rules}: QueueState,
  activity: QueueActivity,
): BehaviourChange[] {
  if (before.queue.type !== 'classic' || queue.type === 'classic') return []
  const changes: BehaviourChange[] = []
  if (activity.globalQosClients.length > 0 && !supports(rules.version, 'globalPrefetchOnQuorumQueues'))
    changes.push({
      feature: 'global-qos',
      impact: 'clients',
      message: `${formatClients(activity.globalQosClients)} may use global QoS, which ${queue.type} queues reject before RabbitMQ 4.3`,
    })
  // Seen on 3.13.7 and 4.2.5: the broker accepts the flag, and a second consumer too.
  if (activity.exclusiveClients.length > 0)
    changes.push({
      feature: 'exclusive-consumer',
      impact: 'clients',
      message: `${formatClients(activity.exclusiveClients)} consumes exclusively, which ${queue.type} queues ignore: use a single active consumer`,
    })
  if (queue.arguments['x-single-active-consumer'] === true) {
    const isPolled = activity.pollingClients.length > 0
    const clients = isPolled ? `, which may affect ${formatClients(activity.pollingClients)}` : ''
    const message = `basic.get fails with 405 because of the single active consumer${clients}`
    changes.push({feature: 'polling', impact: isPolled ? 'clients' : 'notice', message})
  }
  return changes
}

/** Like `compareConsumers`, for workers that have been stopped, as is usual before a conversion. */
export function compareStoppedConsumers(
  before: QueueState,
  {queue, rules}: QueueState,
  activity: QueueActivity,
): BehaviourChange[] {
  const losesGlobalQos =
    before.queue.type === 'classic' &&
    queue.type !== 'classic' &&
    !supports(rules.version, 'globalPrefetchOnQuorumQueues')
  if (!losesGlobalQos || !activity.isCeleryQueue || activity.clients.length > 0) return []
  const message = `Celery seems to use it, and needs global QoS unless it is configured for quorum queues; ${queue.type} queues reject that before RabbitMQ 4.3`
  return [{feature: 'global-qos', impact: 'clients', message}]
}

/**
 * Lists the declarations that the old queue accepts and the new one rejects with 406 PRECONDITION_FAILED. The API does
 * not show declarations, so all clients of the virtual host are assumed to declare the queue, and to omit its type if
 * they can.
 */
export function compareDeclarations(
  before: QueueDefinition,
  after: QueueDefinition,
  {clients}: QueueActivity,
  {defaultType, hasRelaxedChecks, vhostClients}: DeclarationRules,
): BehaviourChange[] {
  const isRelaxed = (type?: string) => hasRelaxedChecks && type === 'classic' && after.type === 'quorum'
  const isAccepted = (type?: string) => (type ?? 'classic') === after.type || isRelaxed(type)
  const canOmitType = (resolveOmittedType(before, defaultType.before) ?? 'classic') === before.type
  const likelyType = canOmitType ? resolveOmittedType(before, defaultType.after) : before.type
  const droppedArguments = Object.keys(before.arguments).filter(
    (name) => name !== 'x-queue-type' && !(name in after.arguments),
  )

  const rejections: [how: string, isLikely: boolean][] = []
  if (droppedArguments.length > 0 && !isRelaxed(likelyType))
    rejections.push([`with ${formatList(droppedArguments)}`, true])
  if (canOmitType && !isAccepted(likelyType)) rejections.push([`without x-queue-type: ${after.type}`, true])
  else if (!isAccepted(before.type)) rejections.push([`with x-queue-type: ${before.type}`, !canOmitType])
  const declaringClients = clients.length > 0 ? clients : vhostClients
  return rejections.map(([how, isLikely]) => describeRejection(how, isLikely ? declaringClients : []))
}

/**
 * Describes declarations that fail with 406.
 *
 * @param how completes "declarations …"
 * @param clients the applications that are likely to send such a declaration
 */
export function describeRejection(how: string, clients: DeclarationRules['vhostClients']): BehaviourChange {
  const message = `declarations ${how} fail with 406`
  if (clients !== 'unknown' && clients.length === 0) return {feature: 'declaration', impact: 'notice', message}
  const affected = clients === 'unknown' ? 'clients that the broker does not list' : formatClients(clients)
  return {feature: 'declaration', impact: 'clients', message: `${message}, which may affect ${affected}`}
}

/** Whether the default type applies to a declaration of a queue. A queue that no other type supports is always classic. */
export const followsDefaultType = (queue: QueueDefinition & {exclusive?: boolean}): boolean =>
  queue.durable && !queue.auto_delete && !queue.exclusive

const resolveOmittedType = (queue: QueueDefinition, defaultType: string | undefined) =>
  followsDefaultType(queue) ? defaultType : 'classic'

const formatClients = (clients: readonly ClientApplication[]): string => formatList(clients.map(formatApplication), 3)
