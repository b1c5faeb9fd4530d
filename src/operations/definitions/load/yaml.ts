import {getHeapStatistics} from 'node:v8'
// js-yaml is several times as fast, but rejects a closing bracket at the indentation of its key, and accepts some invalid lines.
import * as yaml from 'yaml'
import {type Json, parseNumber} from '../../../lib/json.ts'
import {type DocumentPath, mapScalars} from '../kinds/values.ts'

export interface YamlDocument {
  value: Json
  lineOf: (path: DocumentPath) => Promise<number | undefined>
}

/** @param position the line and column, such as `12:5` */
type ErrorFactory = (message: string, position?: string) => Error
type Fail = (message: string, offset?: number) => never

/** By how much the size of a YAML file with expanded aliases (`resolveAliases`) may exceed twice its text length. */
const maxAliasExpansion = 2_000_000

/**
 * Parses the documents of a YAML text, without those that have only comments.
 *
 * @throws the result of `createError`. Its message quotes nothing from the text, which may contain secrets.
 */
export function parseYaml(text: string, createError: ErrorFactory): YamlDocument[] {
  assertFitsHeap(text, createError)
  const lineCounter = new yaml.LineCounter()
  const documents = yaml.parseAllDocuments(text, {
    version: '1.2',
    merge: true,
    intAsBigInt: true,
    prettyErrors: false,
    // Types such as `!!binary` have no counterpart in JSON.
    resolveKnownTags: false,
    lineCounter,
    customTags: (tags) => [floatTag, ...tags],
  })
  const fail: Fail = (message, offset) => {
    const position = offset === undefined ? undefined : lineCounter.linePos(offset)
    throw createError(`${message}.`, position && `${position.line}:${position.col}`)
  }
  let remainingSize = 2 * text.length + maxAliasExpansion
  return documents.flatMap((document) => {
    const {contents, errors, warnings} = document
    // The parser drops an unknown tag, which would leave the name in `!ENV NAME` as the value.
    const problem = errors[0] ?? warnings.find(({code}) => code === 'TAG_RESOLVE_FAILED')
    if (problem) fail(describeProblem(problem), problem.pos[0])
    if (contents === null || (yaml.isScalar(contents) && contents.source === '')) return []
    rejectNoBreakSpace(contents, fail)
    remainingSize -= resolveAliases(contents, fail).size
    if (remainingSize < 0) fail('an alias (*name) in the YAML expands too far')
    const lineOf = async (path: DocumentPath) => {
      const offset = findOffset(document, path)
      return offset === undefined ? undefined : lineCounter.linePos(offset).line
    }
    return {value: toPlainValue(document, fail), lineOf}
  })
}

/** The part of the heap that V8 keeps for new objects, at most. */
const youngGenerationBytes = 100e6

/** V8 aborts the process when its heap is full. The sizes are peaks of the parser, measured with Node.js 26. */
function assertFitsHeap(text: string, createError: ErrorFactory): void {
  const {total_available_size: freeBytes} = getHeapStatistics()
  const usableBytes = Math.max(freeBytes - youngGenerationBytes, freeBytes / 4)
  if (text.length * 1000 < usableBytes) return
  let bytes = 0
  for (const token of new yaml.Lexer().lex(text))
    bytes +=
      (yaml.CST.tokenType(token)?.endsWith('scalar') ? 900 : 60) + token.length * (token.startsWith('"') ? 32 : 2)
  if (bytes < usableBytes) return
  const option = `--max-old-space-size=${Math.ceil((bytes + process.memoryUsage().heapUsed + youngGenerationBytes) / 1e6)}`
  throw createError(
    `the YAML does not fit into the heap of Node.js: convert it to JSON, or set NODE_OPTIONS=${option}.`,
  )
}

const floatTag = {
  tag: 'tag:yaml.org,2002:float',
  default: true,
  test: /^[-+]?(?:\d+\.\d*|\.\d+|\d+(?:\.\d*)?[eE][-+]?\d+)$/,
  resolve: (text: string) => parseNumber(text),
} as const

const quotingCure = 'If this is text, put it in quotes'

const descriptions: Partial<Record<yaml.ErrorCode, string>> = {
  DUPLICATE_KEY: 'a key is duplicated',
  TAG_RESOLVE_FAILED: `a tag (!name) is not supported: for a secret, write \${env:NAME} or \${file:PATH}. ${quotingCure}`,
  TAB_AS_INDENT: 'a tab cannot indent YAML: use spaces',
  BAD_DQ_ESCAPE: 'a backslash in double quotes starts an escape: put the text in single quotes',
  BAD_SCALAR_START: 'text cannot start with this character: put it in quotes',
  BLOCK_AS_IMPLICIT_KEY: `unexpected colon, or wrong indentation here or on the next line. ${quotingCure}`,
  MULTILINE_IMPLICIT_KEY: 'a key has no colon and space after it, or the indentation is wrong',
  UNEXPECTED_TOKEN: `unexpected character or indentation. ${quotingCure}`,
  BAD_ALIAS: `an alias (*name) or anchor (&name) has no name. ${quotingCure}`,
  RESOURCE_EXHAUSTION: 'the YAML is nested too deeply',
}

/** The parser's own message may quote the text, except for these two codes. */
function describeProblem({code, message}: yaml.YAMLError): string {
  if (code !== 'BAD_INDENT' && code !== 'MISSING_CHAR')
    return descriptions[code] ?? `invalid YAML (${code.toLowerCase().replaceAll('_', ' ')})`
  // `{password: ${env:NAME}}` lacks a comma, as far as the parser can tell.
  return `invalid YAML: ${message.replace(/^./, (first) => first.toLowerCase())}${/flow/i.test(message) ? `. ${quotingCure}` : ''}`
}

/** A node, and its size with expanded aliases, in nodes plus characters. */
interface Expansion {
  node: unknown
  size: number
}

/**
 * Replaces the aliases below a node with their anchored nodes. The parser would search the document for each one. The size
 * reveals a small file that would exhaust memory.
 */
function resolveAliases(node: unknown, fail: Fail, anchors = new Map<string, Expansion>()): Expansion {
  if (yaml.isAlias(node))
    return (
      anchors.get(node.source) ??
      fail(`an alias (*name) has no anchor before it in its document. ${quotingCure}`, node.range?.[0])
    )
  // An alias inside its own anchor expands for ever.
  const expansion = {node, size: Number.POSITIVE_INFINITY}
  if (yaml.isNode(node) && node.anchor) anchors.set(node.anchor, expansion)
  let size = 1 + (yaml.isScalar(node) ? String(node.value).length : 0)
  const resolveChild = (child: unknown) => {
    const resolved = resolveAliases(child, fail, anchors)
    size += resolved.size
    return resolved.node
  }
  if (yaml.isCollection(node)) {
    for (const item of node.items) rejectNoBreakSpace(item, fail)
    node.items = node.items.map(resolveChild)
  }
  if (yaml.isPair(node)) {
    node.key = toTextKey(resolveChild(node.key), fail)
    node.value = resolveChild(node.value)
    rejectLostText(node, fail)
    stripFinalNewline(node)
  }
  expansion.size = size
  return expansion
}

/** To YAML, this space from a web page is text: it would join the indentation to a key, or a key to its value. */
function rejectNoBreakSpace(node: unknown, fail: Fail): void {
  if (yaml.isPair(node)) {
    rejectNoBreakSpace(node.key, fail)
    if (!isInlineValue(node)) rejectNoBreakSpace(node.value, fail)
  } else if (yaml.isScalar(node) && node.type === 'PLAIN' && /^(-?\u00a0|[\w-]+:\u00a0)/.test(String(node.source)))
    fail(`a no-break space (U+00A0) cannot separate YAML: use a space. ${quotingCure}`, node.range?.[0])
}

/** What follows `key: ` is meant as text, and dumps of format version 1 have it without quotes. */
const isInlineValue = ({key, value}: yaml.Pair) =>
  yaml.isNode(key) && yaml.isNode(value) && value.range?.[0] === Number(key.range?.[1]) + ': '.length

/** A key of JSON is text, so one such as `1.0` or `010` stays as it is written. A merge key has a symbol as its value. */
function toTextKey(key: unknown, fail: Fail): unknown {
  if (yaml.isCollection(key)) fail(`a key cannot be a map or a list. ${quotingCure}`, key.range?.[0])
  return yaml.isScalar(key) && !['string', 'symbol'].includes(typeof key.value)
    ? Object.assign(new yaml.Scalar(key.source), {range: key.range})
    : key
}

/** To YAML, `routing_key: #` has no value, which would silently become the empty key. */
function rejectLostText({key, value}: yaml.Pair, fail: Fail): void {
  if (!yaml.isScalar(key) || !yaml.isScalar(value) || value.source !== '' || value.value !== null) return
  // A comment on the next line belongs to the value too, but leaves it right behind the colon.
  const isOnLine = Number(value.range?.[0]) > Number(key.range?.[1]) + ':'.length
  if (isOnLine && (value.comment ?? value.anchor) && /^(routing_key|password)$/.test(String(key.value)))
    fail(`# starts a comment, and & an anchor. ${quotingCure}`, value.range?.[0])
}

/** A block (`|` or `>`) ends with a newline, as a file does, and that is no part of a credential. */
function stripFinalNewline({key, value}: yaml.Pair): void {
  if (!yaml.isScalar(value) || !value.type?.startsWith('BLOCK') || !yaml.isScalar(key)) return
  if (/^password(_hash)?$|uri$/.test(String(key.value))) value.value = String(value.value).replace(/\n$/, '')
}

function toPlainValue(document: yaml.Document, fail: Fail): Json {
  try {
    // Integers are parsed as bigints to preserve precision.
    return mapScalars(document.toJS(), (value) =>
      typeof value === 'bigint' && Number.isSafeInteger(Number(value)) ? Number(value) : value,
    )
  } catch {
    return fail('a merge (<<) needs an alias of a map')
  }
}

/** Finds the start of the value at a path, or of its closest parent in the text. */
function findOffset(document: yaml.Document, path: DocumentPath): number | undefined {
  if (path.length === 0) return undefined
  const parent = document.getIn(path.slice(0, -1), true)
  // The value may start on a later line than its key.
  const pair = yaml.isMap(parent) && parent.items.find(({key}) => String(key) === path.at(-1))
  const node = pair ? pair.key : document.getIn(path, true)
  return (yaml.isNode(node) ? node.range?.[0] : undefined) ?? findOffset(document, path.slice(0, -1))
}
