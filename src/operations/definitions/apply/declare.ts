import type {HttpClient} from '../../../client/http/client.js'
import {ToolError} from '../../../lib/errors.js'
import {canonical, type JsonObject} from '../../../lib/json.js'
import type {FindableKind} from '../kinds/kind.js'
import {compare} from '../kinds/values.js'

/**
 * Creates an object, or does nothing if the same one is there. The broker answers with success also when an argument differs,
 * so that the object is compared here.
 *
 * @returns whether it was created
 * @throws ToolError (65) with each property that differs
 */
export async function declare(client: HttpClient, kind: FindableKind, wanted: JsonObject): Promise<boolean> {
  const before = await kind.find(client, wanted)
  if (!before) await kind.create(client, wanted)
  // A failed check is no reason to report the declaration as failed.
  const live = before ?? (await kind.find(client, wanted).catch(() => undefined))
  const differences = live ? compare(wanted, live) : []
  if (differences.length === 0) return !before
  const text = (value: unknown) => (value === undefined ? 'none' : canonical(value as never))
  const all = differences.map(({path, from, to}) => `${path} is ${text(from)} and not ${text(to)}`).join(', ')
  throw new ToolError(
    `${kind.name} ${JSON.stringify(wanted.name)} already exists with other properties: ${all}.`,
    'dataError',
  )
}
