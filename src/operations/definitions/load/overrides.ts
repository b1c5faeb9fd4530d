/** How a file that is named with --override changes what other files say. */

import {isObject, type Json, type JsonObject} from '../../../lib/json.js'
import {groupBy} from '../../../lib/text.js'
import type {Kind} from '../kinds/kind.js'
import {compare} from '../kinds/values.js'
import {nameIn} from './naming.js'

/** An object of other files of which a later file replaces members. */
export interface Override {
  /** The later file. */
  file: string
  listed: {kind: Kind; item: JsonObject}
  /** Such as `definition.max-length`, or `absent` if the file wants it to be. */
  members: string[]
}

/** Changes a value as a JSON Merge Patch does (RFC 7396): maps are merged, `null` removes a member, all else is replaced. */
export function merge(value: Json | undefined, patch: JsonObject): JsonObject {
  const merged: Record<string, Json> = isObject(value) ? {...value} : {}
  for (const [name, member] of Object.entries(patch)) {
    if (member === null) delete merged[name]
    else merged[name] = isObject(member) ? merge(merged[name], member) : member
  }
  return merged
}

/** The members in which two versions of an object differ. */
export const changedMembers = (now: JsonObject, before: JsonObject): string[] => [
  ...compare(now, before).map(({path}) => path),
  ...Object.keys(before).filter((name) => !(name in now)),
]

/** One line for each file, such as `production.yaml overrides policy "ttl" (definition.max-length).` */
export const overrideLines = (all: readonly Override[]): string[] =>
  [...groupBy(all, ({file}) => file)].map(([file, own]) => {
    const named = own.slice(0, 10).map(({listed, members}) => `${nameIn(listed)} (${members.join(', ')})`)
    const more = own.length > named.length ? [`${own.length - named.length} more`] : []
    return `${file} overrides ${[...named, ...more].join(', ')}.`
  })
