import {type BindingIdentity, create} from '../../client/api/bindings/index.ts'
import * as bulk from '../../client/api/definitions/bulk.ts'
import * as exchanges from '../../client/api/exchanges/index.ts'
import {usesMnesia} from '../../client/api/features.ts'
import * as session from '../../client/api/session/index.ts'
import {cachePerClient} from '../../client/http/cache.ts'
import type {HttpClient} from '../../client/http/client.ts'
import type {ChangeOutcome} from '../../client/http/unknown_outcomes.ts'
import {assertWritable} from '../../client/table_values.ts'
import {groupValues} from '../../lib/collections.ts'
import {ignoreError, onStatus, ToolError, UnknownOutcome} from '../../lib/errors.ts'
import {mapConcurrently} from '../../lib/parallel.ts'
import {keyOf} from '../../model/topology.ts'

/** Whether topic bindings are created by import: `GET /api/whoami` and `GET /api/feature-flags` (cached). */
export const importsTopicBindings = cachePerClient(
  async (client) => session.isAdministrator(await session.whoami(client)) && (await usesMnesia(client)),
)

/**
 * Selects the topic bindings to create by import; none unless the user is an administrator and the broker uses Mnesia
 * (`GET /api/feature-flags`, cached).
 *
 * Mnesia stores a topic binding in two transactions, and the broker skips the second if `POST /api/bindings` ends
 * early, as when a node is frozen. The binding is then listed, but routes nothing, and deleting it stops another
 * binding with its key from routing (seen on 3.13.7). An import continues after its request has ended.
 */
export async function selectBindingsToImport(
  client: HttpClient,
  bindings: readonly BindingIdentity[],
): Promise<BindingIdentity[]> {
  if (bindings.length === 0 || !(await importsTopicBindings(client))) return []
  const groups = groupValues(bindings, ({vhost, source}) => keyOf({vhost, name: source}))
  const selectIfTopic = async (group: BindingIdentity[]) => {
    const {vhost, source} = group[0] as BindingIdentity
    return (await exchanges.find(client, vhost, source))?.type === 'topic' ? group : []
  }
  return (await mapConcurrently(groups, selectIfTopic)).flat()
}

/**
 * Imports what `selectBindingsToImport` selects, and returns whether the broker accepted an import:
 * `POST /api/definitions`. It may be skipped or refused without an error, so the caller must still create all bindings
 * afterwards.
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

/** This timeout is short, because a frozen node that stalled the creation may stall the lookups too. */
const lookupTimeoutMs = 2000

/**
 * Runs `send`, which creates a binding, and reports if an interruption may have left a topic binding that routes nothing.
 * An import is not always an option: it needs the administrator tag, and ignores the user's permissions.
 *
 * @param send must pass `outcomeIfLost` as an option of its request
 * @throws ToolError (3) if `send` has succeeded after such an interruption. If it has failed, that is only a warning.
 */
export async function reportIfInterrupted(
  client: HttpClient,
  {vhost, source, routing_key: key}: Pick<BindingIdentity, 'vhost' | 'source' | 'routing_key'>,
  send: (outcomeIfLost: () => Promise<ChangeOutcome>) => Promise<unknown>,
): Promise<void> {
  let wasInterrupted = false
  const mayBeBroken = async () =>
    wasInterrupted && !(await isStoredAtomically(client, vhost, source).catch(ignoreError(ToolError)))
  const advice = `check that '${source}' in vhost '${vhost}' routes the key '${key}': with Mnesia, an interrupted request can leave a topic binding that is listed, but does not route. To repair it, delete all bindings of that exchange and key, and declare them again.`
  await send(async () => {
    wasInterrupted = true
    return 'undone'
  }).catch(async (error) => {
    wasInterrupted ||= error instanceof UnknownOutcome
    if (await mayBeBroken()) client.warn(advice)
    throw error
  })
  if (await mayBeBroken()) throw new ToolError(`the binding was declared, but ${advice}`, 'partial')
}

/** Creates a binding with `POST /api/bindings`. @throws ToolError (3) if an interruption may have broken it */
export const createWithoutImport = (client: HttpClient, binding: BindingIdentity): Promise<void> =>
  reportIfInterrupted(client, binding, (outcomeIfLost) => create(client, binding, outcomeIfLost))

async function isStoredAtomically(client: HttpClient, vhost: string, exchange: string): Promise<boolean> {
  const reader = client.withResponseTimeout(lookupTimeoutMs)
  if ((await exchanges.find(reader, vhost, exchange))?.type !== 'topic') return true
  return !(await usesMnesia(reader))
}
