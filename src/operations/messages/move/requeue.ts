import type {HttpClient} from '../../../client/http/client.js'
import {clock} from '../../../lib/clock.js'
import {ignoreError, ToolError} from '../../../lib/errors.js'
import {formatList, pluralize} from '../../../lib/text.js'
import {findArrivalRisks} from '../../../model/risks/arrivals.js'
import {findRefusal, isExempt} from '../../../model/risks/exemptions.js'
import type {Risk} from '../../../model/risks/risk.js'
import {unknownVolume, type VhostState} from '../../../model/vhost_state.js'
import {fromJson} from '../../../output/columns.js'
import type {Context} from '../../../output/context.js'
import type {Requirements} from '../../preflight.js'
import {fetchFreshDepth, type ResourceRef} from '../../state/counts.js'
import {loadVhost} from '../../state/load.js'
import {fetchMinCapacity, measureArrivalRisks} from '../../state/risks.js'
import {describeLastingExchanges, listPermissionWarnings, planDeliveries} from '../lasting_exchange.js'
import {defaultChunkSize, type MoveOptions, type MoveResult, moveMessages, moveRequirements} from './move.js'
import {findDeadLetterOrigins, findUnlikelyOrigins} from './origins.js'
import {openRequeueRoute} from './requeue_topology.js'
import {dataLossError, withRouteCleanup} from './route.js'
import type {MoveSource} from './source_destination.js'
import {StagedRoute} from './staged_route.js'

/** Dead letters are routed by the headers that name their queue. */
export const requeueRequirements: Requirements = {
  ...moveRequirements,
  purpose: 'requeue messages',
  features: ['matchingOfXHeaders', ...moveRequirements.features],
}

interface RequeueResult {
  result: MoveResult
  /**
   * The number of messages that each queue received, including the source; `undefined` if the move was
   * disrupted.
   */
  given?: Map<string, number> | undefined
  /** Whether there were routes only to the origins that the messages at the head of the source had named. */
  hasPeeked?: boolean
  /** How the messages arrive, as sentences without a full stop. */
  notes: string[]
}

/**
 * Moves dead letters back to the queues that they came from. Messages with no known origin return to the source.
 *
 * @throws ToolError as `findDeadLetterOrigins` and `moveMessages` do, (2) if a queue may lose them, and (3) if a queue
 *   is deleted during the move
 */
export async function requeueDeadLetters(
  client: HttpClient,
  context: Context,
  source: MoveSource,
  {isLossAllowed, ...options}: Pick<MoveOptions, 'total' | 'sourceCount' | 'signal'> & {isLossAllowed: boolean},
): Promise<RequeueResult> {
  const state = await loadVhost(client, source.vhost, {queues: 'all'})
  const allOrigins = findDeadLetterOrigins(state, source.name)
  const {unlikely, hasPeeked} = await findUnlikelyOrigins(client, source, allOrigins, options.total)
  const candidates = findDeadLetterOrigins(state, source.name, unlikely)
  const incoming = {source, messages: options.total}
  const since = clock.now()
  // A queue that does not dead-letter to the source probably gets nothing, so it must not hold up the others.
  const indirectQueues = candidates.queues.filter((name) => !candidates.directQueues.includes(name))
  const indirectRisks = await measureArrivalRisks(client, state, indirectQueues, {...incoming, ifRejected: 'dropped'})
  const omitted = indirectRisks.filter((risk) => !isExempt('move', risk)).map(({name}) => name)
  const origins = findDeadLetterOrigins(state, source.name, [...unlikely, ...omitted])
  if (options.total === 0 || origins.queues.length === 0) {
    const result = {moved: options.total, rejected: 0, isStarved: false, wasDisrupted: false}
    return {result, given: new Map([[source.name, options.total]]), notes: []}
  }
  const receivers = origins.queues
  // The size of the chunks respects this limit.
  const isLengthRisk = ({cause}: Risk) => cause === 'max-length'
  const lossyQueues = receivers.filter((name) => findArrivalRisks(state, name, unknownVolume).some(isLengthRisk))
  const findLossIn = async (current: VhostState, messages: number, loadedAt?: number) => {
    const existing = origins.directQueues.filter((name) => current.findQueue(name))
    const risks = await measureArrivalRisks(client, current, existing, {source, messages}, loadedAt)
    return findRefusal(
      'requeue',
      risks.filter((risk) => !isLengthRisk(risk)),
    )
  }
  const reason = isLossAllowed ? undefined : await findLossIn(state, options.total, since)
  if (reason !== undefined) throw dataLossError(reason)
  const findLoss = async (messages: number) =>
    isLossAllowed
      ? undefined
      : findLossIn(await loadVhost(client, source.vhost, {queues: origins.directQueues}), messages)
  await checkLastingExchanges(client, state, origins.directQueues, source.name)
  const route = new StagedRoute(client, source, {destinations: receivers, total: options.total, isLossAllowed})
  await openRequeueRoute(client, route, origins)
  const fetchCapacity = () => fetchMinCapacity(client, state, receivers, lossyQueues)
  // The route checks the availability of the queues that it has messages for.
  const moveOptions = {...options, source, route, receivers: [], fetchCapacity, findLoss, mayRequeue: false}
  const sorted = await withRouteCleanup(route, () => moveMessages(client, context.io, moveOptions))
  const given = new Map([...route.deliveries].map(([name, {count}]) => [name, count]))
  const notes = [
    ...describeLastingExchanges(route.listLastingExchanges()),
    ...describeReplacedKeys(
      state,
      receivers.filter((name) => given.get(name)),
    ),
  ]
  return {
    result: withDeliveredCount(sorted, [...given.values()]),
    given: sorted.wasDisrupted ? undefined : given,
    hasPeeked,
    notes,
  }
}

/** A shovel also counts the messages that were rejected, and its count is an estimate if it was deleted. */
function withDeliveredCount(sorted: MoveResult, counts: readonly number[]): MoveResult {
  const moved = sum(counts)
  const isEstimate = (sorted.isStarved || sorted.wasCancelled) && !sorted.wasRejected
  return {...sorted, moved, rejected: sorted.rejected + (isEstimate ? 0 : Math.max(0, sorted.moved - moved))}
}

/** Warns of consumers that cannot republish. @throws ToolError (65) if a queue can have no lasting exchange */
async function checkLastingExchanges(
  client: HttpClient,
  state: VhostState,
  origins: readonly string[],
  source: string,
) {
  const deliveries = planDeliveries(state.topology, [...origins, source]).filter(({queue}) => queue !== source)
  for (const warning of await listPermissionWarnings(client, state.facts.vhost, deliveries)) client.warn(`${warning}.`)
}

function describeReplacedKeys(state: VhostState, origins: readonly string[]): string[] {
  const keys = origins.flatMap((name) => {
    const {deadLetterKey: key = name} = state.retention(name)
    return key === name ? [] : `the key '${key}' in queue '${name}'`
  })
  if (keys.length === 0) return []
  return [`dead-lettering has replaced the original routing keys: the messages now have ${formatList(keys, 3)}`]
}

const sum = (counts: readonly number[]) => counts.reduce((total, count) => total + count, 0)

const listRequeued = (source: ResourceRef, countsByQueue: ReadonlyMap<string, number>) =>
  [...countsByQueue].filter(([name, count]) => name !== source.name && count > 0)

/**
 * Counts how many of the `total` messages of a requeue have remained in its source. If another consumer has taken some,
 * a later chunk may have sorted those that an earlier chunk returned, so the source's own count is the upper bound.
 */
export async function countRemaining(
  client: HttpClient,
  source: MoveSource,
  {result, given, total}: {result: MoveResult; given: ReadonlyMap<string, number>; total: number},
): Promise<number> {
  const processed = result.isStarved ? result.moved + result.rejected : total
  const remaining = processed - sum(listRequeued(source, given).map(([, count]) => count))
  if (remaining <= 0) return 0
  // The count of a quorum queue may date from when the messages were staged.
  if (source.type === 'quorum' && total <= defaultChunkSize) return remaining
  const depth = await fetchFreshDepth(client, source, ({messages}) => messages >= remaining).catch(
    ignoreError(ToolError),
  )
  return Math.min(remaining, depth?.messages ?? remaining)
}

/**
 * Formats how many messages each queue received, as text, as an object and as rows.
 *
 * @param stayed the result of `countRemaining`
 * @param isLimited whether `--count` has limited the number of messages
 */
export function formatRequeueResult(
  source: ResourceRef,
  countsByQueue: ReadonlyMap<string, number>,
  stayed: number,
  isLimited: boolean,
) {
  const requeuedCounts = listRequeued(source, countsByQueue)
  const total = stayed + sum(requeuedCounts.map(([, count]) => count))
  const stayedText = isLimited
    ? `${stayed} of the ${pluralize(total, 'message')} processed`
    : pluralize(stayed, 'message')
  const lines = requeuedCounts.map(([name, count]) => `${pluralize(count, 'message')} requeued to '${name}'`)
  return {
    lines: [...lines, `${stayedText} remained in '${source.name}'`],
    object: fromJson({queues: Object.fromEntries(requeuedCounts), remaining: stayed}),
    rows: [...requeuedCounts, [source.name, stayed] as const].map(([queue, count]) => [
      ['queue', queue] as const,
      ['messages', count] as const,
    ]),
  }
}
