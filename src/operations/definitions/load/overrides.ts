import {groupBy} from '../../../lib/collections.ts'
import {isObject, type Json, type JsonObject} from '../../../lib/json.ts'
import type {DefinitionItem} from '../kinds/kind.ts'
import {listDifferences} from '../kinds/values.ts'
import {describeItem} from './naming.ts'

/** The changes that an `--override` file makes to one object, such as a queue, of an earlier definitions file. */
export interface Override {
  /** The override file. */
  file: string
  target: DefinitionItem
  /** The changed fields, such as `definition.max-length`, or else only `absent` or `no longer absent`. */
  fields: string[]
}

/** Applies a JSON Merge Patch (RFC 7396), in which `null` removes a field. */
export function mergePatch(value: Json | undefined, patch: JsonObject): JsonObject {
  // Assigning `__proto__` to an object would add fields that the schema has not checked.
  const result = new Map(isObject(value) ? Object.entries(value) : [])
  for (const [name, patchValue] of Object.entries(patch)) {
    if (patchValue === null) result.delete(name)
    else result.set(name, isObject(patchValue) ? mergePatch(result.get(name), patchValue) : patchValue)
  }
  return Object.fromEntries(result)
}

/** Lists the paths of the fields that differ between two versions of an object. */
export const listChangedFields = (after: JsonObject, before: JsonObject): string[] => [
  ...listDifferences(after, before).map(({path}) => path),
  ...Object.keys(before).filter((name) => !(name in after)),
]

/** Formats one line per override file, such as `production.yaml overrides policy "ttl" (definition.max-length).` */
export const formatOverrides = (overrides: readonly Override[]): string[] =>
  [...groupBy(overrides, ({file}) => file)].map(([file, fileOverrides]) => {
    const shown = fileOverrides.slice(0, 10).map(({target, fields}) => `${describeItem(target)} (${fields.join(', ')})`)
    if (fileOverrides.length > shown.length) shown.push(`${fileOverrides.length - shown.length} more`)
    return `${file} overrides ${shown.join(', ')}.`
  })
