import type {ShownMessage} from '../../client/api/messages/index.ts'
import {getProperties} from '../../client/api/messages/losses.ts'
import {type JsonObject, toCanonicalJson} from '../../lib/json.ts'
import {readDeaths} from '../../model/deaths.ts'
import {readOriginalKey} from './move/original_keys.ts'
import type {Origins} from './move/origins.ts'

const exceptionHeaders = ['NServiceBus.ExceptionInfo.ExceptionType', 'MT-Fault-ExceptionType']

export type Traits = ReturnType<typeof classify>

/** Finds the origin of a message, why and when it has failed there, and its original routing key. */
export function classify(message: ShownMessage, origins: Origins) {
  const {headers = {}} = getProperties(message)
  const found = origins.find(headers)
  const deaths = readDeaths(headers)
  // A framework republishes a failed message itself, so its `x-death` is left over from an earlier retry.
  const isDeadLetter = found?.evidence.endsWith('death') ?? true
  const death = isDeadLetter ? (deaths.find(({queue}) => queue === found?.queue) ?? deaths[0]) : undefined
  const origin = found?.queue ?? death?.queue ?? null
  const exception = exceptionHeaders.map((name) => headers[name]).find((value) => typeof value === 'string')
  return {
    origin,
    requeueable: found?.queue !== undefined,
    reason: death?.reason ?? exception ?? null,
    routing_key: origin === null ? message.routing_key : readOriginalKey(message, origin),
    diedAtMs: death && death.time * 1000,
  }
}

/** Formats a time in milliseconds as ISO 8601, in UTC. */
export const toIsoTime = (ms: number): string | null => new Date(ms).toJSON()?.replace('.000', '') ?? null

/** `oldest` and `newest` are the times of dead-lettering. What no header tells is `null`. */
export type Group = JsonObject & {messages: number; oldest: string | null; newest: string | null}

/** Counts messages by what they have in common, without keeping them. */
export class MessageGroups {
  readonly #groups = new Map<string, {group: JsonObject; messages: number; oldest: number; newest: number}>()

  add(classified: readonly {group: JsonObject; diedAtMs: number | undefined}[]): void {
    for (const {group, diedAtMs} of classified) {
      const empty = {group, messages: 0, oldest: Number.POSITIVE_INFINITY, newest: Number.NEGATIVE_INFINITY}
      const totals = this.#groups.getOrInsert(toCanonicalJson(group), empty)
      totals.messages++
      totals.oldest = Math.min(totals.oldest, diedAtMs ?? totals.oldest)
      totals.newest = Math.max(totals.newest, diedAtMs ?? totals.newest)
    }
  }

  /** Lists the groups, the largest first. */
  list(): Group[] {
    return [...this.#groups.values()]
      .sort((a, b) => b.messages - a.messages)
      .map(({group, messages, oldest, newest}) => ({
        messages,
        ...group,
        oldest: toIsoTime(oldest),
        newest: toIsoTime(newest),
      }))
  }
}
