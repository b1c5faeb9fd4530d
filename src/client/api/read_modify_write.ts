import {clock} from '../../lib/clock.js'
import {ignoreError} from '../../lib/errors.js'
import {isSameJson, type JsonObject} from '../../lib/json.js'
import type {HttpClient} from '../http/client.js'
import {repeatAfterDelay} from '../http/revalidation.js'

class OutdatedBody extends Error {}

/**
 * Updates part of an object that the API can only replace as a whole: `PUT /api/…`. `If-Match: *` keeps the PUT
 * from recreating a deleted object. The API has no entity tags, so a concurrent change between the read and the PUT is lost. The PUT therefore follows the read
 * immediately. If a retry or a rate limiter delays the PUT, the object is read again and the body rebuilt. If the
 * response is lost, the PUT is retried only if a new read yields the same body.
 *
 * @param buildBody reads the object and returns the body of the PUT, or `undefined` if none is needed; the read must be
 *   its last request
 * @throws HttpError with status 412 if the object was deleted after the read
 * @throws UnknownOutcome if the response was lost and a new read yields a different body
 */
export async function readModifyWrite(
  client: HttpClient,
  path: string,
  buildBody: () => Promise<JsonObject | undefined>,
): Promise<void> {
  const checkedAt = clock.now()
  const body = await buildBody()
  if (!body) return
  const isUnchanged = async () => isSameJson((await buildBody()) ?? body, body)
  const assertUnchanged = async () => {
    if (!(await isUnchanged())) throw new OutdatedBody()
  }
  const outcomeIfLost = async () => ((await isUnchanged()) ? 'undone' : 'unknown')
  const guarded = client.withGuard(repeatAfterDelay(client, assertUnchanged, checkedAt))
  const status = await guarded
    .put(path, body, {headers: {'if-match': '*'}, outcomeIfLost})
    .catch(ignoreError(OutdatedBody))
  if (status === undefined) await readModifyWrite(client, path, buildBody)
}
