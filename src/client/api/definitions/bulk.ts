import {HttpError, InvalidName, ToolError} from '../../../lib/errors.ts'
import type {JsonObject} from '../../../lib/json.ts'
import type {HttpClient} from '../../http/client.ts'
import {path} from '../../http/path.ts'
import * as bindings from '../bindings/index.ts'
import * as deletionMarks from '../exchanges/deletion_marks.ts'
import {noStatistics} from '../statistics.ts'

/**
 * Creates many objects of one category, such as `queues`, in a single request: `POST /api/definitions`. Existing
 * queues, exchanges and bindings are unchanged, but runtime parameters are replaced. The broker responds with 204 even
 * if it skips all queues and bindings (see `assertCreated`), or single queues, such as transient ones on 4.3.
 *
 * @throws HttpError (400) if the broker rejects an object; others may have been created
 */
export const create = (client: HttpClient, category: string, items: readonly JsonObject[]) =>
  createAll(client, {[category]: items})

/** Creates several categories in one `POST /api/definitions`, so that a new exchange gets its bindings at once. */
export async function createAll(client: HttpClient, definitions: Record<string, readonly JsonObject[]>): Promise<void> {
  await deletionMarks.clearBeforeImport(client, definitions.exchanges ?? [])
  await client.post('/definitions', definitions, {outcomeIfLost: 'undone'})
}

/** Thrown when the broker has accepted an import, but skipped its queues or bindings. */
export class ImportSkippedError extends ToolError {}

/**
 * Whether an import may have failed because another client has just created the virtual host and it is still starting.
 * The broker already lists such a virtual host, but skips or rejects its queues (3.10.8).
 */
export const isVhostPossiblyStarting = (error: unknown): boolean =>
  error instanceof ImportSkippedError ||
  (HttpError.is(error, 400) && error.reason.includes('queue_supervisor_not_found'))

/**
 * Verifies that an import created its queues or bindings, by fetching the first durable one: `GET /api/queues/{vhost}/{name}`
 * or `GET /api/bindings/{vhost}/e/{source}/{q|e}/{destination}`. While fewer nodes are running than
 * `cluster_formation.target_cluster_size_hint`, the broker skips all queues and bindings of an import and responds with 204
 * (3.10.8 to 4.3.6).
 *
 * @throws ToolError (69) if they were skipped
 */
export async function assertCreated(client: HttpClient, category: string, items: readonly JsonObject[]): Promise<void> {
  const item = items.find(({durable}) => durable !== false)
  if (!item || (category !== 'queues' && category !== 'bindings')) return
  const isCreated =
    category === 'queues'
      ? await queueExists(client, item)
      : (await bindings.listBetween(client, item as bindings.BindingIdentity)).length > 0
  if (!isCreated)
    throw new ImportSkippedError(
      `the broker skipped ${category} of the import and gave no reason. One possible cause is that fewer nodes are running than cluster_formation.target_cluster_size_hint.`,
      'unavailable',
    )
}

async function queueExists(client: HttpClient, {vhost, name}: JsonObject): Promise<boolean> {
  try {
    await client.get(path`/queues/${String(vhost)}/${String(name)}`, {columns: 'name', ...noStatistics})
    return true
  } catch (error) {
    // A name such as `..` is not a valid path segment, so the queue cannot be checked.
    if (error instanceof InvalidName) return true
    if (HttpError.is(error, 404)) return false
    throw error
  }
}
