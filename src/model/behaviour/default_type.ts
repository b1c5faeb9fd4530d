import {formatList} from '../../lib/text.ts'
import type {VhostState} from '../vhost_state.ts'
import type {BehaviourChange} from './change.ts'
import {type DeclarationRules, describeRejection, followsDefaultType} from './clients.ts'
import type {QueueDefinition} from './settings.ts'

const changesDefaultType = ({before = 'classic', after = 'classic'}: DeclarationRules['defaultType']) =>
  before !== after

/**
 * Lists how a new default queue type affects the queues that clients declare later. It warns of temporary delay queues
 * even if no client is connected, because some applications, such as those in PHP, connect only to serve a request.
 *
 * @param state the virtual host that the clients use now, with all queues and routes
 */
export function compareFutureQueues(state: VhostState, {defaultType}: DeclarationRules): BehaviourChange[] {
  if (!changesDefaultType(defaultType)) return []
  const {before = 'classic', after = 'classic'} = defaultType
  const notice: BehaviourChange = {
    feature: 'default-queue-type',
    impact: 'notice',
    message: `new durable queues without x-queue-type become ${after} queues`,
  }
  const signs = before === 'classic' ? listSignsOfDelayQueues(state) : []
  if (signs.length === 0) return [notice]
  const outcome = after === 'quorum' ? 'would expire with their messages' : 'could not be declared'
  const message = `an application seems to declare temporary delay queues (${formatList(signs, 3)}), which ${outcome} unless it sets x-queue-type: classic`
  return [notice, {feature: 'delay-queues', impact: 'clients', message}]
}

/**
 * A temporary delay queue, as Symfony Messenger has, expires unless it is redeclared before each message, so it may not
 * exist at the moment. An unbound direct exchange with a name such as `delays` therefore counts too.
 */
function listSignsOfDelayQueues({queues, topology}: VhostState): string[] {
  const boundExchanges = new Set(topology.bindings.map(({source}) => source))
  const exchanges = topology.exchanges.filter(
    ({name, type}) => type === 'direct' && /delay|defer|retr(y|ies)/i.test(name) && !boundExchanges.has(name),
  )
  return [
    ...exchanges.map(({name}) => `exchange ${JSON.stringify(name)}`),
    ...queues.filter(isTemporaryDelayQueue).map(({name}) => `queue ${JSON.stringify(name)}`),
  ]
}

const isTemporaryDelayQueue = (queue: QueueDefinition): boolean =>
  queue.type === 'classic' &&
  followsDefaultType(queue) &&
  ['x-expires', 'x-message-ttl', 'x-dead-letter-exchange'].every((name) => name in queue.arguments)

/**
 * Reports the queues that keep their type, but can no longer be declared without `x-queue-type`. The broker adds the
 * new default before it compares the types, and answers 406 (seen on 3.13.7, 4.2.5 and 4.3.6).
 */
export function compareKeptQueues(keptQueues: readonly QueueDefinition[], rules: DeclarationRules): BehaviourChange[] {
  const {before = 'classic', after} = rules.defaultType
  const isRelaxed = rules.hasRelaxedChecks && before === 'quorum' && after === 'classic'
  const rejected = keptQueues.filter((queue) => queue.type === before && followsDefaultType(queue))
  if (!changesDefaultType(rules.defaultType) || isRelaxed || rejected.length === 0) return []
  const names = rejected.map(({name}) => JSON.stringify(name))
  return [describeRejection(`of ${formatList(names, 5)} without x-queue-type: ${before}`, rules.vhostClients)]
}
