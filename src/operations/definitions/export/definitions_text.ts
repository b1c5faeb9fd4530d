import {Document, type Node, Pair, Scalar, YAMLMap, YAMLSeq} from 'yaml'

import {Float} from '../../../lib/float.js'
import {isObject, type Json, type JsonObject, stringify} from '../../../lib/json.js'
import {escapeInQuotes} from '../../../output/terminal.js'

/** A string that is written as it is, with its references. Any other `${` is escaped. */
export class WithReferences {
  constructor(readonly text: string) {}
}

/** In characters: an item that is longer gets a line for each member. */
const longestItem = 140

/** Definitions as JSON, or as YAML with one short item on a line. */
export async function definitionsText(definitions: JsonObject, isJson: boolean): Promise<string> {
  // In an export nothing is a reference.
  const write = 'rabbitmq_version' in definitions ? (text: string) => text : escaped
  if (isJson) return `${await stringify(plain(definitions, write))}\n`
  const document = new Document(null, {compat: 'yaml-1.1'})
  document.contents = nodeOf(definitions, write)
  return escapeInQuotes(document.toString({lineWidth: 0, flowCollectionPadding: false}))
}

/** `$$` would stand for one `$` in a replacement that is text. */
export const escaped = (text: string) => text.replaceAll('${', () => '$${')

type Write = (text: string) => string

function plain(value: Json | WithReferences, write: Write): Json {
  if (value instanceof WithReferences) return value.text
  if (typeof value === 'string') return write(value)
  if (Array.isArray(value)) return value.map((item) => plain(item, write))
  if (!isObject(value)) return value
  return Object.fromEntries(Object.entries(value).map(([name, item]) => [name, plain(item, write)]))
}

function nodeOf(value: Json | WithReferences, write: Write): Node {
  const text = value instanceof WithReferences ? value.text : typeof value === 'string' ? write(value) : undefined
  if (text !== undefined) {
    const isUnsafe = escapeInQuotes(text) !== text
    return Object.assign(new Scalar(text), isUnsafe ? {type: Scalar.QUOTE_DOUBLE} : {})
  }
  if (value instanceof Float) return Object.assign(new Scalar(value.value), {minFractionDigits: 1})
  if (Array.isArray(value)) {
    const sequence = new YAMLSeq()
    sequence.items = value.map((item) => nodeOf(item, write))
    // Lists inside an item, such as tags, and short items stand on one line.
    for (const node of sequence.items as (Node & {flow?: boolean})[])
      if (node instanceof YAMLMap && String(node).length <= longestItem) node.flow = true
    sequence.flow = !value.some(isObject)
    return sequence
  }
  if (!isObject(value)) return new Scalar(value)
  const map = new YAMLMap()
  map.items = Object.entries(value).map(([name, item]) => new Pair(new Scalar(name), nodeOf(item, write)))
  return map
}
