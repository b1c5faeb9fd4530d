import {isUtf8} from 'node:buffer'

import {type LayoutNode, renderFlat, renderWrapped} from './layout.ts'
import {atomName, Bytes, Float, isInteger, isList, isNumber, type Term, TermMap, Tuple} from './term.ts'
import {formatAtom, formatFloat, isPrintable, isPrintableWide, quoteLiteral, type TermEncoding} from './text.ts'

/** Formats a term like `~p`, in lines of 80 columns. A binary is text only if all bytes are printable Latin-1. */
export const prettyPrint = (term: Term): string => renderWrapped(toNode(term, 'latin1'))

/** Formats a term like the broker's `~tp`, indented to follow `prefix`, which the result does not include. */
export const prettyPrintAfter = (prefix: string, term: Term): string =>
  renderWrapped(toNode(term, 'wide'), prefix.length)

/** Formats a term like `~tp`, without line breaks. */
export const formatOnOneLine = (term: Term): string => renderFlat(toNode(term, 'unicode'))

function toNode(term: Term, encoding: TermEncoding): LayoutNode {
  if (isNumber(term)) return textNode(formatNumberTerm(term))
  if (typeof term === 'string') return binaryNode(Buffer.from(term), encoding)
  if (term instanceof Bytes) return binaryNode(term.bytes, encoding)
  if (isList(term)) return listNode(term, encoding)
  if (term instanceof Tuple) return tupleNode(term, encoding)
  if (term instanceof TermMap) return mapNode(term, encoding)
  return textNode(formatAtom(atomName(term) ?? '', encoding))
}

/** Formats an integer or a float as Erlang does. */
export function formatNumberTerm(term: number | bigint | Float): string {
  if (Number.isSafeInteger(term)) return String(term)
  // Converting to a bigint prints all digits of a large number instead of an exponent.
  return isInteger(term) ? BigInt(term).toString() : formatFloat(term instanceof Float ? term.value : Number(term))
}

const textNode = (content: string): LayoutNode => ({kind: 'text', content, width: content.length})

function groupNode(open: string, close: string, items: LayoutNode[], isTagged = false): LayoutNode {
  if (items.length === 0) return textNode(open + close)
  const commaCount = items.length - 1
  const width = items.reduce((sum, item) => sum + item.width, open.length + commaCount + close.length)
  return {kind: 'group', isTagged, open, items, close, width}
}

function listNode(terms: readonly Term[], encoding: TermEncoding): LayoutNode {
  if (terms.length > 0 && terms.every((item) => isInteger(item) && isPrintable(Number(item)))) {
    return textNode(quoteLiteral(terms.map((item) => String.fromCharCode(Number(item))).join(''), '"', encoding))
  }
  const items = terms.map((item) => toNode(item, encoding))
  return groupNode('[', ']', items)
}

function tupleNode({elements}: Tuple, encoding: TermEncoding): LayoutNode {
  const items = elements.map((item) => toNode(item, encoding))
  return groupNode('{', '}', items, elements.length > 1 && atomName(elements[0] as Term) !== undefined)
}

function mapNode(term: TermMap, encoding: TermEncoding): LayoutNode {
  const items = term.entries.map(([key, value]) => pairNode(toNode(key, encoding), toNode(value, encoding)))
  return groupNode('#{', '}', items)
}

function pairNode(key: LayoutNode, value: LayoutNode): LayoutNode {
  return {kind: 'pair', key, value, width: key.width + 4 + value.width}
}

function binaryNode(bytes: Buffer, encoding: TermEncoding): LayoutNode {
  const content = bytes.toString()
  const isPrintableCode = encoding === 'wide' ? isPrintableWide : isPrintable
  const isText = (characters: string) =>
    Array.from(characters).every((character) => isPrintableCode(character.codePointAt(0) ?? 0))
  if (bytes.length === 0) return textNode('<<>>')
  if (encoding !== 'latin1' && isUtf8(bytes) && isText(content)) {
    return textNode(`<<${quoteLiteral(content, '"', encoding)}${bytes.length === content.length ? '' : '/utf8'}>>`)
  }
  const latin1 = bytes.toString('latin1')
  if (encoding === 'latin1' && isText(latin1)) return textNode(`<<${quoteLiteral(latin1, '"', encoding)}>>`)
  const parts = Array.from(bytes, String)
  return {kind: 'bytes', parts, width: parts.join().length + 4}
}
