import {clock} from '../../lib/clock.ts'
import {ignoreError, ToolError} from '../../lib/errors.ts'
import {isSameJson, type Json, type JsonObject} from '../../lib/json.ts'
import type {HttpClient} from '../http/client.ts'
import {repeatAfterDelay} from '../http/revalidation.ts'
import {parseTags} from './session/index.ts'

class OutdatedBody extends Error {}

interface Update {
  /** The body of the PUT, or `undefined` if none is needed. */
  body: JsonObject | undefined
  /** The present values of the fields that the PUT changes. See `listReplaced`. */
  replaced: JsonObject
}

/** Reads the object. The read must be its last request. */
export type PlanUpdate = (client: HttpClient) => Promise<Update>

/** The limits of the wait for the PUT of another run that has read the object before this one wrote it. */
const settleMs = {min: 50, max: 2000}
const maxWrites = 5

/**
 * Updates part of an object that the API can only replace as a whole: `PUT /api/…`.
 *
 * The API has neither entity tags nor locks, so a run that has read the object before this write can put the old values
 * back. The object is therefore read again once such a write would have arrived. The update is repeated only if the write
 * that undid it has changed another field too. Otherwise undoing it was the purpose, as when a tag is revoked.
 *
 * @param observer reads the object after the write. If that fails, as after a change of its own password, the write stands.
 * @throws HttpError with status 412 if the object was deleted after the read
 * @throws UnknownOutcome if the response was lost and a new read yields a different body
 * @throws ToolError (75) if the update is undone on purpose, or every time
 */
export async function readModifyWrite(
  client: HttpClient,
  path: string,
  plan: PlanUpdate,
  observer: HttpClient = client,
): Promise<void> {
  for (let count = 0; count < maxWrites; count++) {
    const startedAt = clock.now()
    const {body, replaced, durationMs} = await write(client, path, plan)
    if (Object.keys(replaced).length === 0) return
    // A slow network, a busy broker or a busy machine delays the other run too: allow it one read and two writes.
    const delayMs = Math.min(Math.max(settleMs.min, clock.now() - startedAt + durationMs), settleMs.max)
    const readAgain = async () => {
      await clock.sleep(Math.min(delayMs, client.remainingMs / 2))
      return plan(observer)
    }
    const later = await readAgain().catch(ignoreError(ToolError))
    if (!Object.entries(replaced).some(([field, value]) => isSameJson(later?.replaced[field], value))) return
    if (isSameJson(later?.body, body))
      throw new ToolError(
        `another client has undone the change to /api${path}: if you still want it, run the command again.`,
        'temporary',
      )
  }
  throw new ToolError(
    `the change to /api${path} was undone ${maxWrites} times: stop the client that keeps writing it.`,
    'temporary',
  )
}

/**
 * `If-Match: *` keeps the PUT from recreating a deleted object. If a retry or a rate limiter delays the PUT, the object is
 * read again and the body rebuilt. If the response is lost, the PUT is retried only if a new read yields the same body.
 */
async function write(client: HttpClient, path: string, plan: PlanUpdate): Promise<Update & {durationMs: number}> {
  const checkedAt = clock.now()
  const {body, replaced} = await plan(client)
  const readAt = clock.now()
  const assertUnchanged = async () => {
    if (!isSameJson((await plan(client)).body, body)) throw new OutdatedBody()
  }
  const outcomeIfLost = async () => {
    const {body: needed} = await plan(client)
    if (!needed) return 'done'
    return isSameJson(needed, body) ? 'undone' : 'unknown'
  }
  const guarded = client.withGuard(repeatAfterDelay(client, assertUnchanged, checkedAt))
  const options = {headers: {'if-match': '*'}, outcomeIfLost}
  const isDone = !body || (await guarded.put(path, body, options).catch(ignoreError(OutdatedBody)))
  return isDone ? {body, replaced, durationMs: clock.now() - readAt} : write(client, path, plan)
}

/** Returns the fields of `current` that `change` would alter. Tags count as a set, since the broker may sort or split them. */
export function listReplaced(current: JsonObject, change: JsonObject): JsonObject {
  const normalize = (value: Json | undefined) =>
    Array.isArray(value) ? [...new Set(parseTags(value.join()))].sort() : value
  const isAltered = ([field, value]: [string, Json]) =>
    field in change && !isSameJson(normalize(value), normalize(change[field]))
  return Object.fromEntries(Object.entries(current).filter(isAltered))
}
