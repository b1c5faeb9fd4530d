/** Tells apart the fields that the schema lacks: comments, likely mistakes, and others that are merely ignored. */

import {isObject, type Json, type JsonObject} from '../../../lib/json.ts'
import {findClosestMatch} from '../../../lib/suggestion.ts'
import {categories} from '../kinds/kind.ts'
import {components, findIntendedName, policySettings, queueArguments} from '../kinds/known_settings.ts'
import {type DocumentPath, isEmptyValue} from '../kinds/values.ts'
import {listFieldsAt, provenanceFields} from './schema.ts'

/** The names of fields that hold a comment, unless the object has a real field of that name. */
export const commentPattern = /^(?:description$|comments?$|[_$#]|\/\/)/

/**
 * Removes the comments of a document, its top-level `x-…` fields, and the other unknown fields that are no likely mistakes. The
 * schema rejects those that remain.
 *
 * @returns in `ignored`, the paths of those other fields, unless they are empty
 */
export function omitUnknownFields(document: JsonObject): {value: JsonObject; ignored: DocumentPath[]} {
  const ignored: DocumentPath[] = []
  const isKept = (path: DocumentPath, name: string, value: Json) => {
    if (commentPattern.test(name) || (path.length === 0 && name.startsWith('x-'))) return false
    const isMistake = path[0] === 'rmqctl' || (findIntendedField(path, name) ?? findIntendedPlace(path, name))
    if (isMistake || path.length > 2) return true
    if (!isEmptyValue(value)) ignored.push([...path, name])
    return false
  }
  const visit = (value: Json, path: DocumentPath, knownFields = listFieldsAt(path)): Json => {
    if (Array.isArray(value)) {
      const itemFields = listFieldsAt([...path, 0])
      return value.map((item, index) => visit(item, [...path, index], itemFields))
    }
    if (!isObject(value)) return value
    if (Object.keys(value).every((name) => knownFields.includes(name) && !hasFixedFields(value, name))) return value
    const entries = Object.entries(value)
      .filter(([name, child]) => knownFields.includes(name) || isKept(path, name, child))
      .map(([name, child]) => [name, hasFixedFields(value, name) ? visit(child, [...path, name]) : child])
    return Object.fromEntries(entries)
  }
  return {value: visit(document, []) as JsonObject, ignored}
}

const fixedMaps = new Set<string>([...categories, 'rmqctl', 'owns', 'absent', 'definition', 'limits'])

/** Whether a field holds objects that cannot have a comment as a real key. In `arguments`, any key is real. */
const hasFixedFields = ({component}: JsonObject, name: string) =>
  name === 'value'
    ? /^(?:operator_policy|vhost-limits|shovel|federation-upstream.*)$/.test(String(component))
    : fixedMaps.has(name)

/** Returns the field of the object at `path` that an unknown one resembles, such as `arguments` for `args`. */
export function findIntendedField(path: DocumentPath, name: string): string | undefined {
  const fields = listFieldsAt(path)
  if (fields.includes(name)) return undefined
  const candidates = fields.filter((field) => !provenanceFields.includes(field))
  const stem = name.toLowerCase().replace(/s$/, '')
  return (
    findClosestMatch(name.toLowerCase(), candidates) ??
    candidates.find((field) => stem.length > 2 && field.includes(stem))
  )
}

const argumentNames = [...Object.keys(queueArguments), 'alternate-exchange', 'x-delayed-type', 'x-match']

/** Returns where an unknown field belongs if it is a setting outside its map, such as `arguments, as x-max-length`. */
export function findIntendedPlace(path: DocumentPath, name: string): string | undefined {
  if (path.length === 0) {
    if (listFieldsAt(['rmqctl']).includes(name)) return 'rmqctl'
    const component = components.includes(name) ? name : findIntendedName(name.replace(/ies$/, 'ys'), components)
    return component && `parameters, with component: ${component}`
  }
  const toLetters = (text: string) => text.toLowerCase().replace(/^x[-_]|[^a-z]/g, '')
  const findIn = (place: string, names: readonly string[]) => {
    const intended = names.find((each) => toLetters(each) === toLetters(name))
    return intended && `${place}, as ${intended}`
  }
  if (path[0] === 'policies') return findIn('definition', Object.keys(policySettings))
  return listFieldsAt(path).includes('arguments') ? findIn('arguments', argumentNames) : undefined
}
