import * as exchanges from '../../../client/api/exchanges/index.js'
import * as federation from '../../../client/api/federation.js'
import * as overview from '../../../client/api/overview.js'
import * as permissions from '../../../client/api/permissions/index.js'
import {fetchPolicyRules} from '../../../client/api/policies/rules.js'
import * as queues from '../../../client/api/queues/index.js'
import {listWithUnknownBindings} from '../../../client/api/queues/unavailable.js'
import * as session from '../../../client/api/session/index.js'
import {hasRates} from '../../../client/api/statistics.js'
import type {HttpClient} from '../../../client/http/client.js'
import {describeUnwritable} from '../../../client/table_values.js'
import {clock} from '../../../lib/clock.js'
import {groupBy} from '../../../lib/collections.js'
import {ignoreError, ignoreStatus, StatisticsDisabled} from '../../../lib/errors.js'
import type {JsonObject} from '../../../lib/json.js'
import type {PolicyRules} from '../../../model/effective_policy.js'
import {describeOutage, sumOf} from '../../../model/queue_counts.js'
import {emptyVolume, fetchQueueLimits, findLossReason, type QueueLimits} from '../../messages/move/capacity.js'
import {listBlockedUsers} from '../../recreate/block_clients.js'
import {listJournals} from '../../recreate/journal.js'
import {planReplacementLimits} from '../../recreate/queues/delivery_limits.js'
import {findStaleReplicaRisk, listDownNodes} from '../../recreate/queues/members.js'
import * as clients from '../../state/clients.js'
import {fetchMessageBytes} from '../../state/counts.js'
import {binding, exchange, operatorPolicy, policy, queue, vhost} from '../kinds/index.js'
import {keyOf, nameOf} from '../kinds/kind.js'
import {addBehaviour} from './behaviour.js'
import {findDeadLetterLosses} from './dead_letter_effects.js'
import {fetchVhostContents, toResourceRef} from './live_state.js'
import {type Change, keepsMessages, type Plan, vhostNameOf} from './plan.js'
import {addPolicyEffects} from './policy_effects.js'
import {fetchQueueUsage, mayLoseData, type QueueUsage} from './usage.js'

/**
 * Queries the broker for the side effects of a plan, such as lost messages, blocked users and deleted bindings. Records
 * them in the plan, together with the flags that they require.
 */
export async function addEffects(client: HttpClient, {changes, losses}: Plan): Promise<void> {
  for (const [vhostName, vhostChanges] of groupBy(changes, vhostNameOf)) {
    const queueRemovals = vhostChanges.filter(
      ({kind, action}) => kind === queue && ['replace', 'delete'].includes(action),
    )
    const isVhostDeleted = vhostChanges.some(({kind, action}) => kind === vhost && action === 'delete')
    const isVhostCreated = vhostChanges.some(({kind, action}) => kind === vhost && action === 'create')
    if (queueRemovals.length > 0 || isVhostDeleted) {
      const usage = await fetchQueueUsage(client, vhostName)
      await ignorePendingDeletions(client, vhostName, usage)
      for (const change of queueRemovals) addLosses(change, usage.get(String(change.item.name)))
      const replacements = queueRemovals.filter(({action}) => action === 'replace')
      // Without statistics, the plan can be shown, and its preflight refuses the replacements.
      if (replacements.length > 0) {
        await addReplicaBlockers(client, replacements)
        await addBlockedUsers(client, vhostName, replacements).catch(ignoreError(StatisticsDisabled))
        await addBehaviour(client, vhostName, vhostChanges).catch(ignoreError(StatisticsDisabled))
      }
      for (const change of vhostChanges)
        if (change.kind === vhost && isVhostDeleted) await addVhostContents(client, change, [...usage.values()])
    }
    const affectsQueueSettings = vhostChanges.some(
      ({kind, action}) => kind === policy || kind === operatorPolicy || (kind === queue && action === 'replace'),
    )
    if (affectsQueueSettings && !isVhostDeleted && !isVhostCreated)
      losses.push(...(await addPolicyEffects(client, vhostName, vhostChanges)))
    if (!isVhostDeleted && !isVhostCreated)
      losses.push(...(await findDeadLetterLosses(client, vhostName, vhostChanges)))
    await addFederationRisks(client, vhostName, vhostChanges)
    const topologyChanges = vhostChanges.filter(
      ({kind, action}) => action !== 'create' && (kind === exchange || kind === queue),
    )
    if (topologyChanges.length > 0) await addBindings(client, vhostName, topologyChanges)
    if (!isVhostCreated) await addOutageBlockers(client, vhostName, vhostChanges)
    const replacements = vhostChanges.filter(({action}) => action === 'replace')
    if (replacements.length > 0) await addRisks(client, vhostName, replacements)
  }
}

/** A quorum queue that a killed run has half deleted looks unavailable. The recovery checks it, and discards nothing. */
async function ignorePendingDeletions(client: HttpClient, vhost: string, usage: Map<string, QueueUsage>) {
  if (![...usage.values()].some(({outage}) => outage)) return
  for (const item of (await listJournals(client)).flatMap(({journal}) => journal.items))
    if (item.vhost === vhost && item.pending?.action === 'delete') delete usage.get(item.pending.queue)?.outage
}

/** @param usage `undefined` if the queue was deleted after the plan was created; it may be declared again */
function addLosses(change: Change, usage: QueueUsage | undefined): void {
  const effectiveUsage = usage ?? {isStale: true, messages: 'unknown', consumers: 0}
  const {messages, consumers, outage, isStale} = effectiveUsage
  Object.assign(change, {messages, consumers, hasStaleCounts: isStale}, outage && {outage})
  if (!keepsMessages(change) && mayLoseData(effectiveUsage)) change.needs.push('allow-data-loss')
}

/** Any update of the policy of a federated exchange restarts its links (seen on 4.2.5). */
async function addFederationRisks(client: HttpClient, vhostName: string, changes: readonly Change[]): Promise<void> {
  const federates = ({live}: Change) =>
    Object.keys(live?.definition ?? {}).some((key) => key.startsWith('federation-upstream'))
  const updates = changes.filter((change) => change.kind === policy && change.action === 'update' && federates(change))
  if (updates.length === 0) return
  const [liveExchanges, upstreams] = await Promise.all([
    exchanges.list(client, vhostName, ['name', 'policy']),
    federation.listUpstreamsWithCleanup(client).catch(ignoreStatus(401, 403)),
  ])
  if (upstreams?.every((upstream) => upstream.vhost !== vhostName)) return
  for (const change of updates.filter(({item}) => liveExchanges.some((each) => each.policy === item.name))) {
    change.risks = ['its exchange federation links restart, which may delete their buffered messages']
    change.needs.push('allow-data-loss')
  }
}

async function addReplicaBlockers(client: HttpClient, replacements: readonly Change[]): Promise<void> {
  const quorumQueues = replacements.filter((change) => keepsMessages(change) && change.live?.type === 'quorum')
  const downNodes = quorumQueues.length > 0 ? await listDownNodes(client) : []
  for (const change of quorumQueues) {
    const risk = await findStaleReplicaRisk(client, toResourceRef(change.item), downNodes)
    if (risk) change.blocker ??= risk
  }
}

/** Rejects changes that involve a queue whose node is down, on RabbitMQ versions that hide such a queue. */
async function addOutageBlockers(client: HttpClient, vhost: string, changes: readonly Change[]): Promise<void> {
  const affected = changes.filter(({kind, action, outage}) =>
    kind === exchange ? action !== 'create' : kind === binding || (kind === queue && outage),
  )
  if (affected.length === 0) return
  const queuesWithHiddenBindings = await listWithUnknownBindings(client, vhost)
  const [firstQueue] = queuesWithHiddenBindings
  if (!firstQueue) return
  const {rabbitmq_version: version} = await overview.get(client)
  for (const change of affected) {
    const {kind, item} = change
    const ownQueue = queuesWithHiddenBindings.find(
      ({name}) => name === nameOf(item) && item.destination_type !== 'exchange',
    )
    const hidingQueue = kind === exchange ? firstQueue : ownQueue
    if (hidingQueue && kind !== queue)
      change.blocker ??= `RabbitMQ ${version} does not list all bindings while ${describeOutage(hidingQueue)}`
    else if (hidingQueue) change.blocker ??= `RabbitMQ ${version} cannot delete a queue while its node is down`
  }
}

/**
 * A client that stays connected while its queue is replaced may lose messages: its unacknowledged deliveries, and
 * messages that it publishes directly to the queue.
 */
async function addBlockedUsers(client: HttpClient, vhostName: string, changes: readonly Change[]): Promise<void> {
  const [receiversByQueue, directPublishers, absentUsers] = await Promise.all([
    clients.listReceiversByQueue(client, vhostName),
    clients.listDefaultExchangePublishers(client, vhostName),
    listUsersBlockedByOtherRuns(client, vhostName),
  ])
  for (const change of changes) {
    const users = [...(receiversByQueue.get(String(change.item.name)) ?? []), ...directPublishers, ...absentUsers].map(
      ({user}) => user,
    )
    if (users.length === 0) continue
    change.blockedUsers = [...new Set(users)]
    change.needs.push('disconnect')
  }
}

/** The clients of these users are invisible now, and return as soon as the other run unblocks them. */
async function listUsersBlockedByOtherRuns(client: HttpClient, vhost: string): Promise<{user: string}[]> {
  const journaled = (await listJournals(client)).flatMap(({journal}) => journal.blockedUsers)
  const blocked = (await listBlockedUsers(client, journaled).catch(ignoreStatus(401, 403))) ?? journaled
  const grants = blocked.length > 0 ? await permissions.listInVhost(client, vhost).catch(ignoreStatus(401, 403)) : []
  return blocked.filter(({user}) => grants?.some((grant) => grant.user === user) ?? true)
}

/** Records the risks of a replacement that blocking clients cannot prevent. */
async function addRisks(client: HttpClient, name: string, changes: readonly Change[]): Promise<void> {
  const [caller, liveQueues, rules] = await Promise.all([
    session.whoami(client),
    queues.list(client, name, ['name', 'type', 'arguments']),
    fetchPolicyRules(client, name),
  ])
  const {name: username} = caller
  const limits = await fetchQueueLimits(client, name, liveQueues)
  const expiringQueues = new Set(
    limits.filter(({retention}) => Number.isFinite(retention.limit('expires'))).map((each) => each.name),
  )
  const deadLetterTargets = limits.map(({retention}) => ({
    exchange: retention.get('dead-letter-exchange'),
    key: retention.get('dead-letter-routing-key'),
  }))
  const alternateExchanges = changes.some(({kind}) => kind === exchange)
    ? await listAlternateExchanges(client, name)
    : new Set()
  const mayHavePublishers = async ({kind, item}: Change) =>
    kind === exchange &&
    ((await exchanges.find(client, name, String(item.name)))?.message_stats?.publish_in !== undefined ||
      !(await hasRates(client)))
  const queuesByName = new Map(liveQueues.map((liveQueue) => [liveQueue.name, liveQueue]))
  const startedAt = clock.now()
  for (const change of changes) {
    const blocksCurrentUser = change.blockedUsers?.includes(username)
    const receivesDeadLetters = deadLetterTargets.some(({exchange: deadLetterExchange, key}) =>
      change.kind === exchange
        ? deadLetterExchange === change.item.name
        : deadLetterExchange === '' && key === change.item.name,
    )
    const risks = receivesDeadLetters ? ['messages dead-lettered during the replacement may be lost'] : []
    if (change.kind === exchange && alternateExchanges.has(change.item.name))
      risks.push('messages routed during the replacement may be lost, because it is an alternate exchange')
    else if (await mayHavePublishers(change)) risks.push('messages published during the replacement may be lost')
    for (const liveBinding of change.bindings ?? []) {
      const reason = describeUnwritable(liveBinding.arguments)
      if (reason) change.blocker ??= `a binding from '${liveBinding.source}' cannot be restored: ${reason}`
    }
    if (change.kind === queue && change.blockedUsers && expiringQueues.has(String(change.item.name)))
      risks.push('it may expire with its messages and bindings while its clients are blocked')
    const overflow = await findRequeueOverflow(client, change, limits, startedAt)
    if (overflow) risks.push(`disconnecting its consumers requeues their unacknowledged messages, but ${overflow}`)
    const deliveryLimitRisk = findDeliveryLimitRisk(change, queuesByName.get(String(change.item.name)), rules)
    if (deliveryLimitRisk) risks.push(deliveryLimitRisk)
    if (change.kind === queue && !session.canMonitor(caller))
      risks.push(
        `clients may lose messages, because ${username} cannot list their connections: use a user with the monitoring tag`,
      )
    if (blocksCurrentUser)
      risks.push(
        `clients of ${username} cannot be blocked and may lose messages, because you log in as ${username} too: use another user`,
      )
    change.risks = risks
    if (blocksCurrentUser) change.blockedUsers = change.blockedUsers?.filter((user) => user !== username) ?? []
    if (change.risks.length > 0 && !change.needs.includes('allow-data-loss')) change.needs.push('allow-data-loss')
  }
}

/** Returns, as a clause, why a delivery limit that the replacement cannot raise may drop messages. */
function findDeliveryLimitRisk(change: Change, liveQueue: queues.Queue | undefined, rules: PolicyRules) {
  if (change.kind !== queue || !liveQueue || !keepsMessages(change) || change.messages === 0) return undefined
  return planReplacementLimits({...liveQueue, vhost: vhostNameOf(change)}, rules).dropReason
}

/**
 * Length limits count only ready messages, so a queue can overflow when its unacknowledged messages are requeued.
 *
 * @param since see `fetchMessageBytes`
 */
async function findRequeueOverflow(
  client: HttpClient,
  {kind, item, blockedUsers, messages}: Change,
  allLimits: readonly QueueLimits[],
  since: number,
): Promise<string | undefined> {
  if (kind !== queue || !blockedUsers || !messages) return undefined
  const limits = allLimits.find(({name}) => name === item.name)
  if (!limits) return undefined
  const volume = {messages, bytes: () => fetchMessageBytes(client, limits, since)}
  return findLossReason(client, limits, volume, {...emptyVolume, isIdle: false})
}

/** Returns the names of the exchanges that are another exchange's alternate exchange. */
async function listAlternateExchanges(client: HttpClient, vhost: string): Promise<Set<unknown>> {
  const liveExchanges = await exchanges.list(client, vhost, ['name', 'arguments', 'policy'])
  const lookups = liveExchanges.map((liveExchange) => exchanges.findAlternateExchange(client, vhost, liveExchange))
  return new Set(await Promise.all(lookups))
}

async function addVhostContents(client: HttpClient, change: Change, queueUsages: readonly QueueUsage[]): Promise<void> {
  const contents = await fetchVhostContents(client, String(change.item.name))
  change.contents = new Set(contents.map(({kind, item}) => keyOf(kind, item)))
  change.queues = queueUsages.length
  change.messages = sumOf(queueUsages.map(({messages}) => messages))
  const outage = queueUsages.find((usage) => usage.outage)?.outage
  if (outage) change.outage = outage
  change.consumers = sumOf(queueUsages.map(({consumers}) => consumers))
  if (queueUsages.some(mayLoseData)) change.needs.push('allow-data-loss')
}

async function addBindings(client: HttpClient, vhostName: string, changes: readonly Change[]): Promise<void> {
  const bindingsByEnd = new Map<string, JsonObject[]>(
    changes.map(({kind, item}) => [toEndKey(kind.name, item.name), []]),
  )
  for (const liveBinding of await binding.list(client, [vhostName])) {
    const {source, destination, destination_type: type} = liveBinding
    for (const endKey of new Set([toEndKey('exchange', source), toEndKey(type, destination)]))
      bindingsByEnd.get(endKey)?.push(liveBinding)
  }
  for (const change of changes) change.bindings = bindingsByEnd.get(toEndKey(change.kind.name, change.item.name)) ?? []
}

/** Distinguishes a queue from an exchange of the same name. */
const toEndKey = (type: unknown, name: unknown) => `${type} ${name}`
