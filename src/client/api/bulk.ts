import {HttpError, InvalidName, ToolError} from '../../lib/errors.js'
import type {JsonObject} from '../../lib/json.js'
import {type HttpClient, path} from '../http/client.js'
import * as bindings from './bindings.js'
import * as deletionMarks from './deletion_marks.js'
import {noStatistics} from './statistics.js'

/**
 * Creates many objects of one category at once. Existing objects stay as they are, except parameters, which are
 * replaced. The broker answers 204 even if it has left some out, so the caller must check.
 *
 * @throws HttpError (400) if the broker refuses an object; others may have been created
 */
export const create = (client: HttpClient, category: string, items: readonly JsonObject[]) =>
  createTogether(client, {[category]: items})

/** Like `create`, for several categories. What belongs to an exchange comes right after it. */
export async function createTogether(client: HttpClient, all: Record<string, readonly JsonObject[]>): Promise<void> {
  await deletionMarks.clearBeforeImport(client, all.exchanges ?? [])
  await client.post('/definitions', all, {ifLost: 'undone'})
}

class NotMade extends ToolError {}

/**
 * Whether an import may have failed because its virtual host is still starting, after somebody else has created it. The broker lists
 * it already, but leaves queues out or refuses them (3.10.8).
 */
export const mayBeTooEarly = (error: unknown): boolean =>
  error instanceof NotMade || (HttpError.is(error, 400) && error.reason.includes('queue_supervisor_not_found'))

/**
 * Makes sure that an import has made its queues and bindings. As long as fewer nodes run than the setting
 * `cluster_formation.target_cluster_size_hint` says, the broker leaves out all of them, and answers 204 (3.10.8 to 4.3.6).
 *
 * @throws ToolError (69)
 */
export async function expectMade(client: HttpClient, category: string, items: readonly JsonObject[]): Promise<void> {
  const [item] = items
  if (!item || client.isRehearsal || (category !== 'queues' && category !== 'bindings')) return
  const isMade =
    category === 'queues'
      ? await isThere(client, item)
      : (await bindings.between(client, item as unknown as bindings.Identity)).length > 0
  if (!isMade)
    throw new NotMade(
      `the broker has made none of the ${category}: it waits until as many nodes run as cluster_formation.target_cluster_size_hint says.`,
      'unavailable',
    )
}

async function isThere(client: HttpClient, {vhost, name}: JsonObject): Promise<boolean> {
  try {
    await client.get(path`/queues/${String(vhost)}/${String(name)}`, {columns: 'name', ...noStatistics})
    return true
  } catch (error) {
    // A name such as `..` cannot be part of a path.
    if (error instanceof InvalidName) return true
    if (HttpError.is(error, 404)) return false
    throw error
  }
}
