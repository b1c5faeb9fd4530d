import {ConfigError, HttpError, isTimeoutOrRateLimit, isTransient, ToolError, UnknownOutcome} from '../../lib/errors.js'
import type {Changes} from './changes.js'
import type {RequestLine} from './response.js'

/**
 * What became of a change whose answer was lost. `undone` also stands for a change that can safely be made twice. It is `unknown`
 * when somebody else may have made the same change.
 */
export type Outcome = 'done' | 'undone' | 'unknown'

/**
 * The error for a change that was sent and not answered by the broker.
 * @param isOver whether no server can still be working on it
 */
export function withUnknownOutcome(error: unknown, question: RequestLine, isOver: boolean): unknown {
  // A wrong certificate or setting stops a request before it is sent.
  if (!(error instanceof ToolError) || error instanceof ConfigError) return error
  return new UnknownOutcome(error, describeUnanswered(question), isOver)
}

/** In milliseconds. A node that stops needs time to hand over its work, and a gateway needs time to notice that it has stopped. */
const pausesMs = [100, 200, 400, 800, 1600]

export interface Recovery {
  method: string
  /** By default a POST is not repeated, and any other change is. */
  ifLost?: Outcome | (() => Promise<Outcome>) | undefined
  /** Repeats the change. Returns the status. */
  again: () => Promise<number>
  /** Waits, and then uses another endpoint. */
  moveOn: (ms: number) => Promise<void>
}

/**
 * Finds out whether a change whose answer was lost has taken effect, and repeats it if not.
 *
 * @returns the status, which is 201 when the change had taken effect
 * @throws UnknownOutcome when that cannot be found out, HttpError when the broker refuses the change
 */
export async function finishChange(error: UnknownOutcome, {method, ifLost, again, moveOn}: Recovery): Promise<number> {
  const check = ifLost ?? (method === 'POST' ? 'unknown' : 'undone')
  for (const pauseMs of error.isOver ? pausesMs : []) {
    try {
      await moveOn(pauseMs)
      const outcome = typeof check === 'string' ? check : await check()
      if (outcome === 'done') return 201
      if (outcome === 'unknown') break
      return await again()
    } catch (latest) {
      if (isTemporary(latest)) continue
      // The first request may have changed or deleted the caller.
      if (!(latest instanceof HttpError) || latest.status === 401) break
      // The first request has deleted it.
      if (method === 'DELETE' && latest.status === 404) return 204
      throw latest
    }
  }
  throw error
}

/** Whether another endpoint may succeed, or the same one later. */
function isTemporary(error: unknown): boolean {
  if (error instanceof UnknownOutcome) return error.isOver
  if (error instanceof HttpError) return [429, 502, 503].includes(error.status)
  return isTransient(error) && !isTimeoutOrRateLimit(error)
}

const describeUnanswered = ({method, path}: RequestLine) =>
  `${method} ${path} was sent but not answered, so it may have taken effect.`

/** @param verifyWith the command that shows what this one has changed */
export const retryAdvice = (verifyWith = "the broker's state") => `Check ${verifyWith} before you retry.`

/** Tells a user who has interrupted a command what was changed. */
export function summarizeChanges({done, expected, underWay}: Changes): string {
  const count = `${done}${expected === undefined ? '' : ` of ${expected}`}`
  const sentences = [
    `Interrupted: ${count} ${count === '1' ? 'change is' : 'changes are'} done.`,
    ...[...underWay].map(describeUnanswered),
    ...(expected !== undefined && done + underWay.size < expected ? ['The rest was not sent.'] : []),
  ]
  return sentences.join(' ')
}
