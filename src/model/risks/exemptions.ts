import {describeRisk, type Risk} from './risk.js'

/**
 * The operations that differ in the risks they may take without `--allow-data-loss`:
 *
 * - `move`: messages are moved, restored or shovelled to a queue.
 * - `requeue`: dead letters return to their queues.
 * - `hold`: messages wait in a temporary queue while their own queue is replaced.
 * - `update`: a plan changes the policies or the routes of a queue.
 * - `replace`: a plan deletes a queue and declares it again, with new settings that the user sees in the plan.
 * - `convert`: a plan changes the type of a queue, and its settings change as a side effect.
 * - `migrate`: all future messages of a queue go to another cluster, so a risk counts even if the queue is empty now.
 */
export type Operation = 'move' | 'requeue' | 'hold' | 'update' | 'replace' | 'convert' | 'migrate'

/** The facts, besides the risk itself, on which an exemption can depend. */
interface Circumstances {
  /** Whether the queue is known to have no messages. */
  isEmpty?: boolean
  /** Whether the queue's `message-ttl` comes from a policy that the plan creates or updates. */
  isTtlExplicit?: boolean
  /** For messages that wait in a temporary queue, the `message-ttl` of their original queue. */
  previousTtlMs?: number
}

type Exemption = (risk: Risk, circumstances: Circumstances) => boolean | undefined

const hourMs = 3_600_000
const weekMs = 7 * 24 * hourMs

/** Exempts a time limit of a week or more, which counts as routine clean-up, unless the operation introduces it. */
const longTimeLimit: Exemption = ({delayMs = 0, fields, isDeadLettered}) =>
  delayMs >= weekMs && (fields.length === 0 || isDeadLettered)

const hasCause =
  (...causes: Risk['cause'][]): Exemption =>
  ({cause}) =>
    causes.includes(cause)

const unreachedLimit: Exemption = ({isBelowLimit}) => isBelowLimit

/**
 * Waives `--allow-data-loss` for a `message-ttl` from a policy that the plan sets, because it applies only to future
 * messages.
 */
const explicitTtl: Exemption = ({cause}, {isTtlExplicit}) => cause === 'message-ttl' && isTtlExplicit

/**
 * Waives `--allow-data-loss` for the TTL of a temporary queue, if it is at least an hour and no shorter than the TTL of the
 * messages' original queue. They wait there for only minutes while that queue is replaced.
 */
const unchangedTtl: Exemption = ({cause, delayMs = 0}, {previousTtlMs = weekMs}) =>
  cause === 'message-ttl' && delayMs >= Math.max(hourMs, previousTtlMs)

const backlogCauses: Risk['cause'][] = [
  'message-ttl',
  'dead-letter-exchange',
  'dead-letter-route',
  'dead-letter-strategy',
]

/**
 * Waives `--allow-data-loss` for a new TTL or dead-letter route of an empty queue, since it affects only future messages, as
 * the user intends. A queue that holds at-least-once dead letters does not count as empty.
 */
const emptyQueue: Exemption = ({cause}, {isEmpty}) => isEmpty && backlogCauses.includes(cause)

const deadLetteredPoison: Exemption = ({cause, isDeadLettered}) => cause === 'delivery-limit' && isDeadLettered

/**
 * Waives `--allow-data-loss` in a migration for at-least-once dead letters that no queue has confirmed. They are not lost:
 * they stay in the queue on the old cluster, and keep the migration from finishing.
 */
const heldDeadLetters: Exemption = ({cause, fields}) => cause === 'dead-letter-strategy' && fields.length === 0

/** The risks that need no `--allow-data-loss`. docs/reference/known-limitations.md lists them. */
const exemptions: Record<Operation, readonly Exemption[]> = {
  move: [longTimeLimit],
  // An expired message is dead-lettered again.
  requeue: [longTimeLimit, hasCause('message-ttl')],
  hold: [longTimeLimit, unchangedTtl],
  update: [longTimeLimit, unreachedLimit, explicitTtl, deadLetteredPoison, emptyQueue, hasCause('rejection')],
  // Delivery counts start from zero in a new queue.
  replace: [longTimeLimit, unreachedLimit, emptyQueue, hasCause('delivery-limit', 'rejection', 'dead-letter-queue')],
  convert: [longTimeLimit, hasCause('delivery-limit')],
  // The old queue is not deleted.
  migrate: [longTimeLimit, deadLetteredPoison, hasCause('deletion'), heldDeadLetters],
}

/** Whether an operation may take a risk without `--allow-data-loss`. */
export const isExempt = (operation: Operation, risk: Risk, circumstances: Circumstances = {}): boolean =>
  exemptions[operation].some((exemption) => exemption(risk, circumstances))

/** Whether a risk of message loss in a plan needs `--allow-data-loss` only if its queue may have messages. */
export const dependsOnBacklog = (risk: Risk): boolean =>
  isExempt('update', risk, {isEmpty: true}) && !isExempt('update', risk)

/** Describes the first risk for which an operation needs `--allow-data-loss`, as a clause, if there is one. */
export function findRefusal(
  operation: Operation,
  risks: readonly Risk[],
  circumstances?: Circumstances,
): string | undefined {
  const risk = risks.find((each) => !isExempt(operation, each, circumstances))
  return risk && describeRisk(risk)
}
