import {type BindingIdentity, create} from '../../client/api/bindings/index.js'
import * as bulk from '../../client/api/definitions/bulk.js'
import * as exchanges from '../../client/api/exchanges/index.js'
import {usesMnesia} from '../../client/api/features.js'
import * as session from '../../client/api/session/index.js'
import {cachePerClient} from '../../client/http/cache.js'
import type {HttpClient} from '../../client/http/client.js'
import type {ChangeOutcome} from '../../client/http/unknown_outcomes.js'
import {assertWritable} from '../../client/table_values.js'
import {groupValues} from '../../lib/collections.js'
import {ignoreError, onStatus, ToolError, UnknownOutcome} from '../../lib/errors.js'
import {mapConcurrently} from '../../lib/parallel.js'
import {keyOf} from '../../model/topology.js'

/**
 * Whether to create topic bindings by importing definitions: true if the broker uses Mnesia and the user is an
 * administrator. See `selectBindingsToImport` for the reason. Cached per client.
 */
const shouldImport = cachePerClient(
  async (client) => session.isAdministrator(await session.whoami(client)) && (await usesMnesia(client)),
)

/**
 * Selects the topic bindings that must be created by importing definitions, because an interrupted `POST /api/bindings`
 * could break them. It selects none unless the user is an administrator and the broker uses Mnesia, according to
 * `GET /api/feature-flags` (cached).
 *
 * Mnesia stores a binding of a topic exchange in two transactions, and the broker skips the second if the request ends
 * early, as when a node is frozen. The binding is then listed, but routes nothing, and deleting it stops another
 * binding with its key from routing (seen on 3.13.7). An import continues after its request has ended.
 */
export async function selectBindingsToImport(
  client: HttpClient,
  bindings: readonly BindingIdentity[],
): Promise<BindingIdentity[]> {
  if (bindings.length === 0 || !(await shouldImport(client))) return []
  const groups = groupValues(bindings, ({vhost, source}) => keyOf({vhost, name: source}))
  const selectIfTopic = async (group: BindingIdentity[]) => {
    const {vhost, source} = group[0] as BindingIdentity
    return (await exchanges.find(client, vhost, source))?.type === 'topic' ? group : []
  }
  return (await mapConcurrently(groups, selectIfTopic)).flat()
}

/**
 * Creates topic bindings with `POST /api/definitions` if the broker uses Mnesia. There, an interrupted
 * `POST /api/bindings` can leave a binding that routes nothing; see `selectBindingsToImport`. The import may be skipped
 * or refused without an error, so the caller must still create all bindings as usual afterwards.
 *
 * @returns whether the broker has accepted an import
 */
export async function importTopicBindings(client: HttpClient, bindings: readonly BindingIdentity[]): Promise<boolean> {
  const selected = await selectBindingsToImport(client, bindings)
  for (const binding of selected) assertWritable(binding.arguments)
  if (selected.length === 0) return false
  return bulk.create(client, 'bindings', selected).then(
    () => true,
    onStatus([400, 403, 404, 405], () => false),
  )
}

/**
 * The timeout for the requests of `isStoredAtomically`, which runs after the creation of a binding was interrupted. It
 * is short, because a frozen node that stalled the creation may stall these requests too.
 */
const lookupTimeoutMs = 2000

/**
 * Runs `send`, which creates a binding. If the request is interrupted, warns that it may have left a topic binding that
 * routes nothing (a Mnesia problem; see `selectBindingsToImport`). Importing the binding avoids the problem, but is not
 * always an option: an import needs the administrator tag, and ignores the user's permissions.
 *
 * @param send must pass `outcomeIfLost` as an option of its request
 */
export async function warnIfInterrupted(
  client: HttpClient,
  {vhost, source, routing_key: key}: Pick<BindingIdentity, 'vhost' | 'source' | 'routing_key'>,
  send: (outcomeIfLost: () => Promise<ChangeOutcome>) => Promise<unknown>,
): Promise<void> {
  let wasInterrupted = false
  try {
    await send(async () => {
      wasInterrupted = true
      return 'undone'
    })
  } catch (error) {
    wasInterrupted ||= error instanceof UnknownOutcome
    throw error
  } finally {
    if (wasInterrupted && !(await isStoredAtomically(client, vhost, source).catch(ignoreError(ToolError))))
      client.warn(
        `check that '${source}' in vhost '${vhost}' routes the key '${key}': with Mnesia, an interrupted request can leave a topic binding that is listed, but does not route.`,
      )
  }
}

/**
 * Creates a binding with `POST /api/bindings`. On Mnesia, an interrupted request can leave a topic binding that routes
 * nothing, so this warns if that may have happened.
 */
export const createWithoutImport = (client: HttpClient, binding: BindingIdentity): Promise<void> =>
  warnIfInterrupted(client, binding, (outcomeIfLost) => create(client, binding, outcomeIfLost))

/**
 * Whether the broker is known to store a binding of this exchange in one transaction, so that an interrupted request cannot
 * leave it broken. That holds for all but topic exchanges on Mnesia. Non-administrators cannot see the metadata store, and
 * so get false for every topic exchange.
 */
async function isStoredAtomically(client: HttpClient, vhost: string, exchange: string): Promise<boolean> {
  const reader = client.withResponseTimeout(lookupTimeoutMs)
  if ((await exchanges.find(reader, vhost, exchange))?.type !== 'topic') return true
  return session.isAdministrator(await session.whoami(reader)) && !(await usesMnesia(reader))
}
