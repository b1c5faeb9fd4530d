import {describeRisk, type Risk} from './risk.js'

/**
 * The operations that differ in the risks they may take without `--allow-data-loss`:
 *
 * - `move`: messages are moved, restored or shovelled to a queue.
 * - `requeue`: dead letters return to their queues.
 * - `hold`: messages wait in a temporary queue while their own queue is replaced.
 * - `update`: a plan changes the policies or the routes of a queue.
 * - `replace`: a plan declares a queue again, with settings that it shows.
 * - `convert`: a plan changes the type of a queue, and its settings change as a side effect.
 * - `migrate`: all future messages of a queue go to another cluster, so its present count means nothing.
 */
export type Operation = 'move' | 'requeue' | 'hold' | 'update' | 'replace' | 'convert' | 'migrate'

/** The facts, besides the risk itself, on which an exemption can depend. */
interface Circumstances {
  /** Whether the queue is known to have no messages. */
  isEmpty?: boolean
  /** Whether the plan itself sets the policy from which the `message-ttl` comes. */
  isTtlExplicit?: boolean
  /** The `message-ttl` of the queue that the messages come from. */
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

/** Exempts a `message-ttl` that the plan sets explicitly, because it applies only to future messages. */
const explicitTtl: Exemption = ({cause}, {isTtlExplicit}) => cause === 'message-ttl' && isTtlExplicit

/**
 * Exempts a TTL of an hour or more in a temporary queue, if the messages would expire as soon in their own queue. A
 * replacement takes only minutes.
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
 * Exempts a new TTL or dead-letter route of an empty queue, since the plan decides where future messages go. A queue
 * that holds at-least-once dead letters does not count as empty.
 */
const emptyQueue: Exemption = ({cause}, {isEmpty}) => isEmpty && backlogCauses.includes(cause)

const deadLetteredPoison: Exemption = ({cause, isDeadLettered}) => cause === 'delivery-limit' && isDeadLettered

/** Exempts unconfirmed dead letters in a migration. They stay in the old queue, and keep the migration from finishing. */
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

/** Whether a risk of a plan would be exempt if its queue were empty. */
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
