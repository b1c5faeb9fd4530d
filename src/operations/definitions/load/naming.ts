import {isObject, type JsonObject} from '../../../lib/json.ts'
import {kindOf} from '../kinds/index.ts'
import {type Category, type DefinitionItem, isInVhost} from '../kinds/kind.ts'
import type {DocumentPath} from '../kinds/values.ts'
import type {DefinitionsDocument} from './documents.ts'
import {valueAt} from './secrets.ts'
import {findIntendedField} from './unknown_fields.ts'

/** Formats the location of a value, such as `orders.yaml:12`, or only the file name if the line is unknown. */
export async function formatLocation({file, lineOf}: DefinitionsDocument, path: DocumentPath): Promise<string> {
  const line = await lineOf(path)
  return line === undefined ? file : `${file}:${line}`
}

/** Double-quotes a string, with JSON escapes. */
export const quote = (text: string) => JSON.stringify(text)

/** Formats the kind and name of an object, such as `queue "billing.invoices"`. */
export const describeItem = ({kind, item, redactedItem = item}: DefinitionItem) =>
  `${kind.name} ${quote(kind.title?.(redactedItem) ?? String(redactedItem.name))}`

/** Formats an object's type and name, and its virtual host unless that is `/`: `queue "invoices" in vhost "orders"`. */
export const describeItemWithVhost = ({kind, item}: DefinitionItem) =>
  `${describeItem({kind, item})}${isInVhost(kind) && item.vhost !== '/' ? ` in vhost ${quote(String(item.vhost))}` : ''}`

/** Describes the field at a path, such as `queue "orders": durable`, with a hint if it is misspelt. */
export function describeField(definitions: JsonObject, path: DocumentPath): string {
  const lastSegment = path.at(-1)
  const suggestedField = typeof lastSegment === 'string' && findIntendedField(path.slice(0, -1), lastSegment)
  const hint = suggestedField ? ` (did you mean ${suggestedField}?)` : ''
  const [category, index] = path
  if (typeof index !== 'number') return `${path.join('.')}${hint}`
  const item = valueAt(definitions, [category as Category, index])
  const hasName = isObject(item) && typeof item.name === 'string' && item.name !== ''
  const owner = hasName
    ? `${kindOf(category as Category, item).name} ${quote(String(item.name))}`
    : `item ${index + 1} of ${category}`
  return path.length === 2 ? `${owner}${hint}` : `${owner}: ${path.slice(2).join('.')}${hint}`
}
