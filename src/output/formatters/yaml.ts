import {Document, type Node, Pair, Scalar, YAMLMap, YAMLSeq} from 'yaml'
import {atomName, Bytes, Float, isList, isNumber, type Row, type Term, Tuple} from '../../lib/erlang/term.ts'
import {toObjectEntries} from '../json_text.ts'
import {escapeControlCharacters} from '../terminal.ts'
import type {FormatOptions} from './formatter.ts'

/** Formats one result as YAML, with the same values as the JSON formatter. */
export const formatValue = (term: Term, options: FormatOptions) =>
  serialize(typeof term === 'string' ? toMapNode([['message', term]], options) : toNode(term, options))

export const formatRows = (tableRows: Iterable<Row>, options: FormatOptions) =>
  serialize(toSequenceNode(Array.from(tableRows, (row) => toMapNode(row, options))))

function toNode(term: Term, options: FormatOptions): Node {
  const entries = toObjectEntries(term)
  if (entries) return toMapNode(entries, options)
  if (term instanceof Tuple) return toTupleNode(term.elements, options)
  if (isList(term)) return toSequenceNode(term.map((item) => toNode(item, options)))
  if (term instanceof Bytes) return toNode([...term.bytes], options)
  if (term instanceof Float) return Object.assign(new Scalar(term.value), {minFractionDigits: 1})
  if (isNumber(term) || (term === null && options.isPlain)) return new Scalar(term)
  const name = atomName(term)
  if (name === 'true' || name === 'false') return new Scalar(name === 'true')
  return name === 'nil' ? new Scalar(null) : toStringNode(name ?? String(term))
}

/** An AMQP array stays a sequence. A map by type, as in JSON, could have duplicate keys, which YAML forbids. */
function toTupleNode(elements: readonly Term[], options: FormatOptions): Node {
  const nodes = (terms: readonly Term[]) => terms.map((term) => toNode(term, options))
  const last = elements.at(-1)
  const isAmqpArray = elements.length > 1 && atomName(elements.at(-2) as Term) === 'array'
  if (!isAmqpArray || last === undefined || !isList(last)) return toSequenceNode(nodes(elements))
  return toSequenceNode([...nodes(elements.slice(0, -1)), toSequenceNode(nodes(last))])
}

function toMapNode(entries: Row, options: FormatOptions): Node {
  const result = new YAMLMap()
  result.items = entries.map(([key, item]) => new Pair(toStringNode(key), toNode(item, options)))
  return result
}

function toSequenceNode(nodes: Node[]): Node {
  const result = new YAMLSeq()
  result.items = nodes
  return result
}

/** YAML allows control characters only as escapes in double-quoted strings. */
function toStringNode(content: string): Node {
  const isUnsafe = escapeControlCharacters(content) !== content
  return Object.assign(new Scalar(content), isUnsafe ? {type: Scalar.QUOTE_DOUBLE} : {})
}

/** Serialises a YAML document. Quotes strings that YAML 1.1 parsers read as booleans, and does not fold long lines. */
function serialize(contents: Node): string {
  const document = new Document(null, {compat: 'yaml-1.1'})
  document.contents = contents
  return escapeControlCharacters(
    document.toString({lineWidth: 0, doubleQuotedMinMultiLineLength: Number.POSITIVE_INFINITY}),
  )
}
