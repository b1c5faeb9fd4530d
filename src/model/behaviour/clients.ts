import type {Json} from '../../lib/json.ts'
import {formatList} from '../../lib/text.ts'
import {type ClientApplication, formatApplication} from '../application.ts'
import {supports} from '../capabilities.ts'
import type {Count} from '../queue_counts.ts'
import type {BehaviourChange} from './change.ts'
import type {QueueDefinition, QueueState} from './settings.ts'

/** The messages and clients of a queue, from which rmqctl predicts what replacing or migrating the queue would break. */
export interface QueueActivity {
  messages: Count
  /** The applications that consume from the queue or may poll it. */
  clients: ClientApplication[]
  /** The applications whose consumers may use global QoS, which is a prefetch limit shared by a whole channel. */
  globalQosClients: ClientApplication[]
  /** The applications that have an exclusive consumer on the queue. */
  exclusiveClients: ClientApplication[]
  /** The applications that may poll the queue with `basic.get`. */
  pollingClients: ClientApplication[]
  /** The exchanges that route to the queue by a hash of the message. */
  hashExchanges: string[]
  /** Whether it is bound like a Celery task queue, whose workers use global QoS unless they expect quorum queues. */
  isCeleryQueue?: boolean
}

/** The facts that decide whether clients can still redeclare a queue after it is replaced or migrated. */
export interface DeclarationRules {
  /** The type that the broker adds to a declaration without `x-queue-type`. */
  defaultType: {before: string | undefined; after: string | undefined}
  /**
   * Whether the new queue's broker sets `quorum_queue.property_equivalence.relaxed_checks_on_redeclaration`, which lets
   * clients redeclare a quorum queue as classic.
   */
  hasRelaxedChecks: boolean
  /**
   * The applications that are connected to the virtual host, except MQTT and stream protocol clients. Any of them may
   * declare a queue without consuming from it, as publishers do. `'unknown'` if the broker's statistics are disabled.
   */
  vhostClients: readonly ClientApplication[] | 'unknown'
}

/** Returns a copy of `rules` in which the default queue type changes to `after`. */
export const withDefaultType = (rules: DeclarationRules, after: string | undefined): DeclarationRules => ({
  ...rules,
  defaultType: {...rules.defaultType, after},
})

/**
 * Returns the queue type that the broker adds to a declaration without `x-queue-type`, or `undefined` if it adds none.
 * `undefined` also yields a classic queue, but differs from `classic` in one way: the broker's setting
 * `relaxed_checks_on_redeclaration` does not apply to a declaration with no type (seen on 3.13.7).
 *
 * @param reported the `default_queue_type` of the virtual host
 */
export function resolveDefaultType(reported: Json | undefined, version: string): string | undefined {
  if (reported && reported !== 'undefined') return String(reported)
  return supports(version, 'implicitQueueType') ? 'classic' : undefined
}

/** Lists the consumer features that stop working when a classic queue changes type. */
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

/**
 * Reports that Celery workers, which need global QoS, would break on a queue that has no clients now. They are usually
 * stopped before a conversion, so `compareConsumers` does not see them.
 */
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
 * Lists the client declarations that succeed before a queue is replaced or migrated, and fail afterwards with 406
 * PRECONDITION_FAILED. The API does not show declarations, so clients are assumed to declare the queue, and to omit
 * `x-queue-type` if the old default type allows that.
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

/** Reports that the declarations described by `how`, such as `with x-max-priority`, fail with 406 for `clients`. */
export function describeRejection(how: string, clients: DeclarationRules['vhostClients']): BehaviourChange {
  const message = `declarations ${how} fail with 406`
  if (clients !== 'unknown' && clients.length === 0) return {feature: 'declaration', impact: 'notice', message}
  const affected = clients === 'unknown' ? 'clients that the broker does not list' : formatClients(clients)
  return {feature: 'declaration', impact: 'clients', message: `${message}, which may affect ${affected}`}
}

/** Whether the default queue type applies. Transient, auto-delete and exclusive queues are always classic. */
export const followsDefaultType = (queue: QueueDefinition & {exclusive?: boolean}): boolean =>
  queue.durable && !queue.auto_delete && !queue.exclusive

const resolveOmittedType = (queue: QueueDefinition, defaultType: string | undefined) =>
  followsDefaultType(queue) ? defaultType : 'classic'

const formatClients = (clients: readonly ClientApplication[]): string => formatList(clients.map(formatApplication), 3)
