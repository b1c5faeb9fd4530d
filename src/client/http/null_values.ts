import {getOrCompute} from '../../lib/collections.js'
import {decodeTerm} from '../../lib/erlang/external_term.js'
import {Atom, atomName, Float, getPairs, isList, type Term, Tuple} from '../../lib/erlang/term.js'
import {ignoreError} from '../../lib/errors.js'
import {type Json, type JsonObject, toCanonicalJson} from '../../lib/json.js'
import {findAmbiguousEntry, mapTables, replaceValue} from '../table_values.js'

const identityFields = [
  'vhost',
  'name',
  'source',
  'destination_type',
  'destination',
  'routing_key',
  'properties_key',
  'consumer_tag',
]

const toKey = (table: Json, owner: JsonObject) =>
  toCanonicalJson(replaceValue([table, ...identityFields.map((field) => owner[field] ?? null)], null, 'undefined'))

/**
 * Restores the nulls in the arguments and other AMQP tables of a JSON response. The API's JSON shows null as the text
 * `undefined`, so the true values are taken from `bert`.
 *
 * If `bert` lacks a table, that table's `undefined` values are taken to be null, with a warning. This is the safe
 * guess: rmqctl refuses to write nulls, so it cannot write a wrongly guessed value back to a broker.
 *
 * @param bert the same resource as `application/bert`, in which null is an atom and text a binary
 */
export function restoreNulls(body: Json, bert: Buffer, warn: (warning: string) => void): Json {
  const exactTables = new Map<string, Json[]>()
  mapTables(decode(bert), (table, owner) => {
    getOrCompute(exactTables, toKey(table, owner), () => []).push(table)
    return table
  })
  return mapTables(body, (table, owner) => {
    const name = findAmbiguousEntry(table)
    if (name === undefined) return table
    const exactTable = exactTables.get(toKey(table, owner))?.shift()
    if (!exactTable) warn(`the broker did not report whether '${name}' is null or the text undefined: null is assumed.`)
    return exactTable ?? replaceValue(table, 'undefined', null)
  })
}

function decode(bert: Buffer): Json {
  try {
    return toJson(decodeTerm(bert))
  } catch (error) {
    return ignoreError(RangeError)(error) ?? null
  }
}

function toJson(term: Term): Json {
  if (term instanceof Atom) return term.name === 'undefined' ? null : term.name
  if (term instanceof Float) return Number.isInteger(term.value) ? term : term.value
  const pairs = getPairs(term)
  if (isList(term) && !pairs?.length) return term.map(toJson)
  if (pairs) return Object.fromEntries(pairs.map(([key, value]) => [atomName(key) ?? key, toJson(value)]))
  // 3.6 wraps a table as `{struct, Pairs}`.
  if (term instanceof Tuple) return toJson(term.elements.at(-1) ?? null)
  return typeof term === 'object' ? null : term
}
