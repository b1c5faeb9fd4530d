/** How messages name the objects of definitions files, and where these stand. */

import {isObject, type JsonObject} from '../../../lib/json.js'
import {suggestion} from '../../../lib/suggestion.js'
import {kindOf} from '../kinds/index.js'
import {type Category, isInVhost, type Kind} from '../kinds/kind.js'
import type {Document, Path} from './documents.js'
import {membersAt} from './schema.js'
import {valueAt} from './secrets.js'

/** Such as `orders.yaml:12`. */
export async function placeOf({file, lineOf}: Document, path: Path): Promise<string> {
  const line = await lineOf(path)
  return line === undefined ? file : `${file}:${line}`
}

export const quoted = (text: string) => JSON.stringify(text)

/** Such as `queue "billing.invoices"`. */
export const nameIn = ({kind, item}: {kind: Kind; item: JsonObject}) =>
  `${kind.name} ${quoted(kind.title?.(item) ?? String(item.name))}`

/** Such as `queue "billing.invoices" in vhost "orders"`. */
export const fullNameIn = ({kind, item}: {kind: Kind; item: JsonObject}) =>
  `${nameIn({kind, item})}${isInVhost(kind) && item.vhost !== '/' ? ` in vhost ${quoted(String(item.vhost))}` : ''}`

/** What a message is about, such as `queue "orders": durable`. */
export function describeMember(definitions: JsonObject, path: Path): string {
  const last = path.at(-1)
  const near = typeof last === 'string' ? suggestion(last, membersAt(path.slice(0, -1))) : undefined
  const hint = near && near !== last ? ` (did you mean ${near}?)` : ''
  const [category, at] = path
  if (typeof at !== 'number') return `${path.join('.')}${hint}`
  const item = valueAt(definitions, [category as Category, at])
  const hasName = isObject(item) && typeof item.name === 'string' && item.name !== ''
  const owner = hasName
    ? `${kindOf(category as Category, item).name} ${quoted(String(item.name))}`
    : `item ${at + 1} of ${category}`
  return path.length === 2 ? `${owner}${hint}` : `${owner}: ${path.slice(2).join('.')}${hint}`
}
