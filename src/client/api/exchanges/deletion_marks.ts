import {ignoreStatus} from '../../../lib/errors.ts'
import type {JsonObject} from '../../../lib/json.ts'
import {ignoreNotFound} from '../../broker_errors.ts'
import type {HttpClient} from '../../http/client.ts'
import {path} from '../../http/path.ts'
import * as parameters from '../parameters.ts'

/**
 * The component of the runtime parameter with which the broker marks an exchange while deleting it. If the HTTP client
 * disconnects at that moment, the mark remains, and every later declaration of the exchange succeeds without creating
 * it (3.10.8 to 4.3.6).
 */
export const component = 'exchange-delete-in-progress'

/** A mark, which is named after its exchange. */
export interface DeletionMark {
  vhost: string
  name: string
}

/** Lists the marks, which needs the policymaker tag: `GET /api/parameters/exchange-delete-in-progress`. */
export const list = (client: HttpClient) =>
  client.list<DeletionMark>(path`/parameters/${component}`, {}, {name: 'string'})

/** Clears the matching marks: `DELETE /api/parameters/exchange-delete-in-progress/{vhost}/{name}` for each. */
export async function clear(client: HttpClient, predicate: (mark: DeletionMark) => boolean): Promise<void> {
  for (const {vhost, name} of (await list(client)).filter(predicate))
    await ignoreNotFound(parameters.clear(client, {vhost, component, name}))
}

/**
 * Clears the marks of the exchanges that an import is about to create, with the requests of `clear`. Does nothing if
 * the user may not list marks, since the broker rejects that user's import too.
 */
export async function clearBeforeImport(client: HttpClient, exchanges: readonly JsonObject[]): Promise<void> {
  if (exchanges.length === 0) return
  const isImported = (mark: DeletionMark) =>
    exchanges.some(({vhost, name}) => vhost === mark.vhost && name === mark.name)
  await clear(client, isImported).catch(ignoreStatus(401, 403))
}

/** Returns the `clear_parameter` command line that removes a mark. */
export function toClearCommandArgs({vhost, name}: DeletionMark): string[] {
  return ['clear_parameter', '-p', vhost, '--', component, name]
}
