import {groupValues} from '../../lib/collections.ts'
import {type Json, toCanonicalJson} from '../../lib/json.ts'
import {formatDuration} from '../../lib/numbers.ts'
import {supports} from '../capabilities.ts'
import {retentionLimits} from '../retention.ts'
import {riskCauses} from '../risks/risk.ts'
import type {BehaviourChange} from './change.ts'
import {
  compareConsumers,
  compareDeclarations,
  compareStoppedConsumers,
  type DeclarationRules,
  type QueueActivity,
} from './clients.ts'
import {type EffectiveSettings, listChangedSettings, listPossibleSettings, type QueueState} from './settings.ts'

/**
 * Compares the behaviour of a queue before and after it is replaced or migrated. `findChangeRisks` decides whether a
 * difference loses messages.
 *
 * @see https://www.rabbitmq.com/docs/quorum-queues#feature-matrix
 */
export const compareBehaviour = (
  before: QueueState,
  after: QueueState,
  activity: QueueActivity,
  declarations: DeclarationRules,
): BehaviourChange[] => [
  ...compareSettings(before, after),
  ...compareTypes(before, after),
  ...compareConsumers(before, after, activity),
  ...compareDeclarations(before.queue, after.queue, activity, declarations),
  ...compareStoppedConsumers(before, after, activity),
  ...listMoveEffects(before, activity),
]

/**
 * Predicts how a replaced queue behaves differently, and its settings. Changes that the user has asked for are omitted
 * or downgraded to notices, so that only side effects can require `--ignore-clients`.
 */
export function predictBehaviour(...args: Parameters<typeof compareBehaviour>) {
  const [before, after] = args
  const requestedFeatures = listRequestedFeatures(before, after)
  const behaviour = compareBehaviour(...args).flatMap((each): BehaviourChange[] => {
    if (!requestedFeatures.includes(each.feature)) return [each]
    // If the type stays, the plan's `differences` already show the change.
    return before.queue.type === after.queue.type ? [] : [{...each, impact: 'notice'}]
  })
  return {behaviour, expectedSettings: listPossibleSettings(after)}
}

/**
 * Lists the features whose changes count as intended. `delivery-limit` always does, because any queue created from the
 * user's definitions would get the same limit.
 */
function listRequestedFeatures(before: QueueState, after: QueueState): string[] {
  const withOldType = {...after, queue: {...after.queue, type: before.queue.type}}
  const sideEffects = compareSettings(withOldType, after).map(({feature}) => feature)
  const changedSettings = compareSettings(before, after).map(({feature}) => feature)
  const declarations = before.queue.type === after.queue.type ? ['declaration'] : []
  return [...declarations, 'delivery-limit', ...changedSettings.filter((feature) => !sideEffects.includes(feature))]
}

/** Lists the changes in the effective settings of a queue, under any of the policies that may apply. */
export function compareSettings(before: QueueState, after: QueueState): BehaviourChange[] {
  const changes = listPossibleSettings(before).flatMap((from) =>
    listPossibleSettings(after).flatMap((to) =>
      listChangedSettings(from, to).flatMap((name) => describeSettingChange(name, from, to, after) ?? []),
    ),
  )
  return groupValues(changes, ({feature}) => feature).map(([first]) => first)
}

function describeSettingChange(
  feature: string,
  from: EffectiveSettings,
  to: EffectiveSettings,
  after: QueueState,
): BehaviourChange | undefined {
  if (feature === 'replication')
    return from.replication ? {feature, impact: 'notice', message: 'messages are no longer replicated'} : undefined
  // The overflow behaviour comes and goes with the length limit, which is reported itself.
  if (feature === 'overflow' && (from.overflow === undefined || to.overflow === undefined)) return undefined
  const format = (value: Json | undefined) => (value === undefined ? 'none' : toCanonicalJson(value))
  const consequence = describeConsequence(feature, to, after)
  const message = `${feature} changes from ${format(from[feature])} to ${format(to[feature])}${consequence ? `; ${consequence}` : ''}`
  return {feature, impact: 'notice', message}
}

function describeConsequence(setting: string, to: EffectiveSettings, after: QueueState): string | undefined {
  if (setting === 'max-priority' && to[setting] === undefined) return describePriorities(after)
  if (setting !== 'delivery-limit' || to[setting] === undefined) return undefined
  return `a message that exceeds the limit is ${'dead-letter-exchange' in to ? 'dead-lettered' : 'dropped'}`
}

function describePriorities({queue, rules: {version}}: QueueState): string {
  if (queue.type !== 'quorum' || !supports(version, 'quorumPriorities')) return 'message priorities are ignored'
  return supports(version, 'strictQuorumPriorities')
    ? 'quorum queues have 32 priorities'
    : 'quorum queues have two priorities, normal (0 to 4) and high (5 and above)'
}

/** Each of these works in both classic and quorum queues, or is reported by `compareSettings` when it stops working. */
const knownSettings = new Set<string>([
  ...retentionLimits,
  ...['overflow', 'dead-letter-exchange', 'dead-letter-routing-key', 'dead-letter-strategy', 'max-priority'],
  ...['single-active-consumer', 'consumer-timeout', 'federation-upstream', 'federation-upstream-set', 'replication'],
])

/** Lists what a queue does differently with the same settings, because of its new type or RabbitMQ version. */
function compareTypes(before: QueueState, after: QueueState): BehaviourChange[] {
  const [from = {}] = listPossibleSettings(before)
  const [to = {}] = listPossibleSettings(after)
  const isTypeChanged = before.queue.type !== after.queue.type
  const becomesQuorum = isTypeChanged && after.queue.type === 'quorum'
  const changes: BehaviourChange[] = []
  const add = (feature: string, message: string) => changes.push({feature, impact: 'notice', message})

  if (becomesQuorum && 'expires' in to)
    add('expiry-renewal', `${riskCauses['expiry-renewal']} after ${formatDuration(Number(to.expires))} without use`)
  if (becomesQuorum && to.overflow === 'reject-publish')
    add('length-overshoot', 'some messages beyond the length limit are accepted before publishes are rejected')
  if (!requeuesAtBack(before, from) && requeuesAtBack(after, to))
    add('requeue-order', 'requeued messages go to the back of the queue')
  if (hasConsumerTimeout(after) && !hasConsumerTimeout(before))
    add('consumer-timeouts', 'messages that are not acknowledged within the consumer timeout are requeued')
  return isTypeChanged ? [...changes, ...listUnknownSettings(from, to, after.queue.type)] : changes
}

const listUnknownSettings = (from: EffectiveSettings, to: EffectiveSettings, type: string): BehaviourChange[] =>
  Object.keys(from)
    .filter((name) => name in to && !knownSettings.has(name))
    .map((name) => ({feature: name, impact: 'notice', message: `${name} is not known to work with ${type} queues`}))

const requeuesAtBack = ({queue, rules}: QueueState, settings: EffectiveSettings): boolean =>
  queue.type === 'quorum' && supports(rules.version, 'requeueAtTail') && !('delivery-limit' in settings)

const hasConsumerTimeout = ({queue, rules}: QueueState): boolean =>
  queue.type === 'quorum' || supports(rules.version, 'classicConsumerTimeout')

/** Lists the side effects of moving messages and bindings to a new queue, even one with the same settings. */
function listMoveEffects(before: QueueState, {messages, clients, hashExchanges}: QueueActivity): BehaviourChange[] {
  const [settings = {}] = listPossibleSettings(before)
  const changes = hashExchanges.map(
    (name): BehaviourChange => ({
      feature: 'hash-routing',
      impact: 'notice',
      message: `exchange ${JSON.stringify(name)} will map routing keys to different queues, so messages with the same key may be consumed out of order`,
    }),
  )
  // The API does not show whether messages have their own TTL. That is likely with a dead-letter exchange and no clients.
  if (messages !== 0 && ('message-ttl' in settings || ('dead-letter-exchange' in settings && clients.length === 0)))
    changes.push({
      feature: 'ttl-reset',
      impact: 'notice',
      message: 'the TTL of moved messages is reset, so they expire or are dead-lettered later',
    })
  return changes
}
