import type {HttpClient} from '../../../client/http/client.ts'
import {ToolError} from '../../../lib/errors.ts'
import {type Json, type JsonObject, toCanonicalJson} from '../../../lib/json.ts'
import type {DefinitionItem, FindableKind} from '../kinds/kind.ts'
import {listDifferences} from '../kinds/values.ts'
import {findUnusableQueues} from '../plan/unusable_queues.ts'

/**
 * Creates a queue or an exchange unless an identical one exists, and returns whether it did. It compares them itself,
 * because the broker may accept a redeclaration with different arguments without applying them.
 *
 * @throws ToolError (65) if the object exists with other properties, (69) if a quorum queue has no running replica or
 *   has never had a leader, although all nodes are running
 */
export async function declare(client: HttpClient, kind: FindableKind, desired: JsonObject): Promise<boolean> {
  const existing = await kind.find(client, desired)
  if (!existing) await kind.create(client, desired)
  // A failed verification does not mean that the declaration failed.
  const live = existing ?? (await kind.find(client, desired).catch(() => undefined))
  const differences = live ? listDifferences(desired, live) : []
  if (differences.length === 0) {
    if (live?.type === 'quorum') await checkReplicas(client, {kind, item: live})
    return !existing
  }
  const format = (value: Json | undefined) => (value === undefined ? 'none' : toCanonicalJson(value))
  const summary = differences
    .map(
      ({path, from, to}) =>
        `${path.includes(' ') ? format(path) : path} is ${format(from)} ${to === undefined ? 'but was omitted' : `and not ${format(to)}`}`,
    )
    .join(', ')
  throw new ToolError(
    `${kind.name} ${JSON.stringify(desired.name)} already exists with different properties: ${summary}.`,
    'dataError',
  )
}

async function checkReplicas(client: HttpClient, queue: DefinitionItem): Promise<void> {
  const [unusable] = await findUnusableQueues(client, [queue])
  if (unusable?.isBroken) throw new ToolError(`${unusable.description}.`, 'unavailable')
  if (unusable) client.warn(`${unusable.description}.`)
}
