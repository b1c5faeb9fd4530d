import * as queues from '../../../client/api/queues/index.ts'
import type {HttpClient} from '../../../client/http/client.ts'
import {omitUndefined} from '../../../lib/json.ts'
import {prefetch} from '../../../lib/parallel.ts'
import {replicaFields} from '../../../model/queue.ts'
import {findRefusal} from '../../../model/risks/exemptions.ts'
import type {VhostState} from '../../../model/vhost_state.ts'
import {preflight, type Requirements} from '../../preflight.ts'
import {loadVhost} from '../../state/load.ts'
import {measureArrivalRisks} from '../../state/risks.ts'
import {overridePriority} from '../../temporary.ts'
import {assertNoRetryDelay, raisedLimit} from './delivery_limit.ts'
import {dataLossError} from './errors.ts'
import {assertUnselectedFit, type HeaderFilter, smallestSelection} from './header_filter.ts'
import type {Pacer} from './pacer.ts'
import {mayMissAcknowledgements} from './source.ts'
import {type Staging, toStagingPrefix} from './staging_queues.ts'

export interface StagingOptions {
  /** The number of messages to take from the source. */
  total: number
  filter?: HeaderFilter | undefined
  /** The number of messages known to match `filter`. The source must have room for the others to return. */
  selected?: number | undefined
  isLossAllowed: boolean
  /** The whole virtual host, if the caller has loaded it. */
  state?: VhostState
  /** Paces the chunks out of the source or, if it `isStaged`, those out of the staging queues. */
  pacer?: Pacer | undefined
}

/** The queues that a move declares, which must fit `max-queues`. */
export interface QueueNeeds extends Pick<Requirements, 'possibleQueueCount'> {
  queueCount: number
}

/** Returns a top-priority policy that keeps the limits of other policies away from the staging queues. */
export function toStagingPolicy(moveName: string) {
  const pattern = `^${toStagingPrefix(moveName)}-\\w+$`
  return {pattern, 'apply-to': 'queues', priority: overridePriority, definition: {overflow: 'reject-publish'}}
}

/**
 * Returns the declaration of the staging queues, which are quorum queues if the source is replicated, or if the small
 * shovels of --rate could duplicate the messages of a classic one. They get its dead-letter settings, in case
 * a message with its own TTL expires in them.
 *
 * @param needs without the queue for the messages that `options.filter` does not select
 * @throws ToolError as `SortingRoute.openStaged` does
 */
export async function planStagingQueues(
  client: HttpClient,
  staging: Staging,
  options: StagingOptions,
  needs: QueueNeeds,
): Promise<queues.QueueDeclaration> {
  const {source} = staging
  const {filter, total, selected = smallestSelection.messages} = options
  const additionalQueues = new Map([[source.vhost, needs.queueCount + (filter ? 1 : 0)]])
  const {possibleQueueCount} = needs
  const limitCheck = prefetch(preflight(client, {purpose: 'stage the messages', additionalQueues, possibleQueueCount}))
  const [{type, node, slave_nodes: mirrors}, state] = await Promise.all([
    queues.get(client, source.vhost, source.name, replicaFields),
    loadVhost(client, source.vhost, {queues: [source.name]}),
  ])
  if (!state.findQueue(source.name)) throw queues.notFoundError(source.vhost, source.name)
  const retention = state.retention(source.name)
  if (filter) await assertUnselectedFit(client, source, retention, total - selected)
  const needsQuorum = options.pacer !== undefined && (await mayMissAcknowledgements(client, {type}))
  const isReplicated = type === 'quorum' || Boolean(mirrors?.length) || needsQuorum
  if (isReplicated) assertNoRetryDelay({...source, name: `${toStagingPrefix(staging.name)}-0`}, state.facts.rules)
  const args = omitUndefined({
    'x-queue-type': isReplicated ? 'quorum' : 'classic',
    'x-delivery-limit': isReplicated ? raisedLimit : undefined,
    'x-dead-letter-exchange': retention.deadLetterExchange,
    'x-dead-letter-routing-key': retention.deadLetterKey,
  })
  const declaration = {durable: true, auto_delete: false, arguments: args}
  if (!options.isLossAllowed && state.facts.rules.operatorPolicies.length > 0)
    await assertQueuesKeepMessages(client, staging, declaration, {total, previousTtlMs: retention.limit('message-ttl')})
  await limitCheck
  return isReplicated || node === undefined ? declaration : {...declaration, node}
}

/** @throws ToolError (2) if an operator policy may make the staging queues lose messages */
async function assertQueuesKeepMessages(
  client: HttpClient,
  staging: Staging,
  declaration: queues.QueueDeclaration,
  {total, previousTtlMs}: {total: number; previousTtlMs: number},
): Promise<void> {
  const {source} = staging
  const name = `${toStagingPrefix(staging.name)}-0`
  const queue = {...declaration, name, type: String(declaration.arguments['x-queue-type'])}
  const loaded = await loadVhost(client, source.vhost, {declaredQueues: [queue]})
  const rules = {
    ...loaded.facts.rules,
    policies: [...loaded.facts.rules.policies, {...toStagingPolicy(staging.name), vhost: source.vhost, name}],
  }
  const state = loaded.withFacts({rules})
  const incoming = {source, messages: total, mustFit: true}
  const hasDeliveryLimit = state.possibleRetentions(name).some((each) => each.limit('delivery-limit') < raisedLimit)
  const reason = hasDeliveryLimit
    ? "they may drop messages at that policy's delivery limit"
    : findRefusal('hold', await measureArrivalRisks(client, state, [name], incoming), {previousTtlMs})
  if (reason !== undefined)
    throw dataLossError(
      `an operator policy applies to the temporary queues of this move (rmqctl-move-*), and ${reason}`,
    )
}
