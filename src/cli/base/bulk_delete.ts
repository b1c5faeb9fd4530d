import {isNotFound} from '../../client/api/broker_errors.js'
import {clock} from '../../lib/clock.js'
import {HttpError, ToolError, UnknownOutcome} from '../../lib/errors.js'
import {consumeConcurrently} from '../../lib/parallel.js'

/** What there is at one moment. */
export interface Look<R> {
  /** The names of all objects. */
  names: ReadonlySet<string>
  /** The objects that are to be removed, by their names. */
  selected: ReadonlyMap<string, R>
  /** How many match, but must be removed by name. */
  spared: number
}

/** What has become of an object. */
export interface Fate {
  name: string
  result: 'done' | 'skipped' | 'failed'
  /** Why it is still there. */
  reason?: string
  /** Set if it failed. */
  error?: ToolError
}

/** Thrown by a removal that the broker declined, since a condition is no longer met. */
export class LeftAlone extends Error {}

interface Steps<R> {
  /** Looks again. */
  look(): Promise<Look<R>>
  /** @throws LeftAlone */
  remove(item: R): Promise<unknown>
  findObjection(item: R): string | undefined
}

/** How old a look may be, in milliseconds. On a large broker, it may be as old as it took: else most of the time went into looking. */
const freshMs = 500

/**
 * Removes the selected objects, and looks again every half a second. One that no longer matches is left alone. One that is
 * gone counts as removed.
 */
export async function removeInRounds<R>(first: Look<R>, steps: Steps<R>): Promise<Fate[]> {
  const left = [...first.selected.keys()].sort()
  const fates: Fate[] = []
  let now = first
  let tookMs = 0
  while (left.length > 0) {
    const end = clock.now() + Math.max(freshMs, tookMs)
    const decideOn = async (name: string) => fates.push({name, ...(await decide(name, now, steps))})
    await consumeConcurrently(left, decideOn, () => clock.now() < end)
    if (left.length === 0) break
    const began = clock.now()
    try {
      now = await steps.look()
    } catch (error) {
      for (const name of left.splice(0)) fates.push({name, ...failure(error)})
    }
    tookMs = clock.now() - began
  }
  return fates.sort((one, other) => (one.name < other.name ? -1 : 1))
}

async function decide<R>(name: string, {names, selected}: Look<R>, steps: Steps<R>): Promise<Omit<Fate, 'name'>> {
  const item = selected.get(name)
  if (item === undefined)
    return names.has(name) ? {result: 'skipped', reason: 'it no longer matches'} : {result: 'done'}
  const objection = steps.findObjection(item)
  if (objection !== undefined) return {result: 'skipped', reason: 'it was declared anew'}
  try {
    await steps.remove(item)
    return {result: 'done'}
  } catch (error) {
    if (error instanceof LeftAlone) return {result: 'skipped', reason: error.message}
    return isNotFound(error) ? {result: 'done'} : failure(error)
  }
}

/** Any other error than a ToolError is a bug, and is thrown. */
function failure(error: unknown): Omit<Fate, 'name'> {
  if (!(error instanceof ToolError)) throw error
  return {result: 'failed', reason: reasonOf(error), error}
}

/** The same for all objects, so that it need not be printed for each. */
function reasonOf(error: ToolError): string {
  if (UnknownOutcome.findInCauses(error)) return 'there was no answer, so it may have taken effect'
  const refusal = [error, error.cause].find((each) => each instanceof HttpError)
  const reason = refusal?.reason || error.message
  return reason.replace(/\.$/, '')
}
