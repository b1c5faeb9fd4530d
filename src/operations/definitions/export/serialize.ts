import {Document, type Node, Pair, Scalar, YAMLMap, YAMLSeq} from 'yaml'

import {Float} from '../../../lib/float.ts'
import {isObject, type Json, type JsonObject, type JsonObjectWith, type JsonWith, stringify} from '../../../lib/json.ts'
import {escapeControlCharacters} from '../../../output/terminal.ts'

/** A string that contains `${env:NAME}` references and is serialised without escaping `${`. */
export class InterpolatedString {
  readonly text: string

  constructor(text: string) {
    this.text = text
  }
}

/** Definitions, or one object in them, with `${env:NAME}` references in place of secrets. */
export type Template = JsonObjectWith<InterpolatedString>

/** The longest object in a list, in characters of JSON, that YAML output puts on one line. */
const maxInlineItemLength = 140

/** Serialises definitions as JSON, or as YAML with one line per short item. */
export function serializeDefinitions(definitions: Template, isJson: boolean): string {
  // A file with `rabbitmq_version` is an export, which is loaded without interpolation.
  const escapeText = 'rabbitmq_version' in definitions ? (text: string) => text : escapeReferences
  const plainJson = toPlainJson(definitions, escapeText)
  if (isJson) return `${stringify(plainJson)}\n`
  const parts = Object.entries(plainJson as JsonObject).flatMap(([name, value]) => {
    if (!Array.isArray(value) || value.length === 0) return toYaml({[name]: value})
    return Array.from({length: Math.ceil(value.length / chunkSize)}, (_, index) => {
      const text = toYaml({[name]: value.slice(index * chunkSize, (index + 1) * chunkSize)})
      // The first line is the name of the list.
      return index === 0 ? text : text.slice(text.indexOf('\n') + 1)
    })
  })
  return parts.join('')
}

/** The number of objects that are converted to YAML at a time. It limits memory, since each takes about 2 kB. */
const chunkSize = 1000

function toYaml(value: Json): string {
  const document = new Document(null, {compat: 'yaml-1.1'})
  document.contents = toYamlNode(value)
  return escapeControlCharacters(document.toString({lineWidth: 0, flowCollectionPadding: false}))
}

/**
 * Escapes `${` as `$${`, so that exported text is not taken for a `${env:NAME}` or `${file:PATH}` reference when the
 * file is loaded. The replacement is a function, because `replaceAll` would read `$$` in a string as one `$`.
 */
export const escapeReferences = (text: string) => text.replaceAll('${', () => '$${')

function toPlainJson(value: JsonWith<InterpolatedString>, escapeText: (text: string) => string): Json {
  if (value instanceof InterpolatedString) return value.text
  if (typeof value === 'string') return escapeText(value)
  if (Array.isArray(value)) return value.map((item) => toPlainJson(item, escapeText))
  if (typeof value !== 'object' || value === null || value instanceof Float) return value
  return Object.fromEntries(Object.entries(value).map(([name, item]) => [name, toPlainJson(item, escapeText)]))
}

function toYamlNode(value: Json): Node {
  // Without quotes, the key `<<` would merge its value into the map, and a no-break space be taken for a typo.
  if (typeof value === 'string' && (/^<<$|\u00a0/.test(value) || escapeControlCharacters(value) !== value))
    return Object.assign(new Scalar(value), {type: Scalar.QUOTE_DOUBLE})
  if (value instanceof Float) return Object.assign(new Scalar(value.value), {minFractionDigits: 1})
  if (Array.isArray(value)) {
    const sequence = new YAMLSeq()
    sequence.items = value.map(toYamlNode)
    for (const node of sequence.items as (Node & {flow?: boolean})[])
      if (node instanceof YAMLMap && String(node).length <= maxInlineItemLength) node.flow = true
    sequence.flow = !value.some(isObject)
    return sequence
  }
  if (!isObject(value)) return new Scalar(value)
  const map = new YAMLMap()
  map.items = Object.entries(value).map(([name, item]) => new Pair(toYamlNode(name), toYamlNode(item)))
  return map
}
