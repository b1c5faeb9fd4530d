import {describeRisk, type Risk} from './risk.ts'

/**
 * The operations that differ in the risks they may take without `--allow-data-loss`:
 *
 * - `move`: messages are moved or shovelled to a queue, or restored from a pipe.
 * - `restore`: messages are published from a file, which keeps a copy of each.
 * - `requeue`: dead letters return to their queues.
 * - `hold`: messages wait in a temporary queue during a replacement or a move.
 * - `update`: a plan changes the policies or the routes of a queue.
 * - `replace`: a plan deletes a queue and declares it again, with new settings that the user sees in the plan.
 * - `convert`: a plan changes the type of a queue, and its settings change as a side effect.
 * - `migrate`: all future messages of a queue go to another cluster, so a risk counts even if the queue is empty now.
 */
export type Operation = 'move' | 'restore' | 'requeue' | 'hold' | 'update' | 'replace' | 'convert' | 'migrate'

interface Circumstances {
  /** Whether the queue is known to have no messages. */
  isEmpty?: boolean
  /** Whether the queue's `message-ttl` comes from a policy that the plan creates or updates. */
  isTtlExplicit?: boolean
  /** For messages that wait in a temporary queue, the `message-ttl` of the queue that they came from. */
  previousTtlMs?: number
}

type Exemption = (risk: Risk, circumstances: Circumstances) => boolean | undefined

const hourMs = 3_600_000
const weekMs = 7 * 24 * hourMs

/**
 * Expiry after a week or more counts as routine clean-up, unless the operation itself changes the setting and the
 * messages are not dead-lettered.
 */
const longTimeLimit: Exemption = ({delayMs = 0, fields, isDeadLettered}) =>
  delayMs >= weekMs && (fields.length === 0 || isDeadLettered)

const hasCause =
  (...causes: Risk['cause'][]): Exemption =>
  ({cause}) =>
    causes.includes(cause)

const unreachedLimit: Exemption = ({isBelowLimit}) => isBelowLimit

/** A `message-ttl` from a policy that the plan sets applies only to future messages. */
const explicitTtl: Exemption = ({cause}, {isTtlExplicit}) => cause === 'message-ttl' && isTtlExplicit

/** Messages usually wait in a temporary queue only for minutes. */
const unchangedTtl: Exemption = ({cause, delayMs = 0}, {previousTtlMs = weekMs}) =>
  cause === 'message-ttl' && delayMs >= Math.max(hourMs, previousTtlMs)

/** Exempts a TTL of an hour or more, if the expired messages are known to displace no others. */
const slowExpiry: Exemption = ({cause, delayMs = 0, isDeadLettered, displaced}) =>
  cause === 'message-ttl' && delayMs >= hourMs && (displaced ? displaced.length === 0 : !isDeadLettered)

const backlogCauses: Risk['cause'][] = [
  'message-ttl',
  'dead-letter-exchange',
  'dead-letter-route',
  'dead-letter-strategy',
]

/**
 * These changes to an empty queue affect only future messages, as the user intends. A queue that holds at-least-once
 * dead letters does not count as empty.
 */
const emptyQueue: Exemption = ({cause}, {isEmpty}) => isEmpty && backlogCauses.includes(cause)

const deadLetteredPoison: Exemption = ({cause, isDeadLettered}) => cause === 'delivery-limit' && isDeadLettered

/** Unconfirmed dead letters cannot be moved, but a migration does not finish while the old cluster holds any. */
const heldDeadLetters: Exemption = ({cause, fields}) => cause === 'dead-letter-strategy' && fields.length === 0

/** The risks that need no `--allow-data-loss`. docs/reference/safety.md lists them. */
const exemptions: Record<Operation, readonly Exemption[]> = {
  move: [longTimeLimit],
  restore: [longTimeLimit, slowExpiry],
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

/** Whether a risk needs `--allow-data-loss`, but would not if its queue were known to be empty. */
export const dependsOnBacklog = (risk: Risk): boolean =>
  isExempt('update', risk, {isEmpty: true}) && !isExempt('update', risk)

/** Describes the first risk that is not exempt, as a clause; `undefined` if all are exempt. */
export function findRefusal(
  operation: Operation,
  risks: readonly Risk[],
  circumstances?: Circumstances,
): string | undefined {
  const risk = risks.find((each) => !isExempt(operation, each, circumstances))
  return risk && describeRisk(risk)
}
