import {readdir, realpath, stat} from 'node:fs/promises'
import {basename, dirname, join} from 'node:path'
import type * as Yaml from 'yaml'
import {ToolError} from '../../../lib/errors.js'
import type {Json, JsonObject} from '../../../lib/json.js'
import * as json from '../../../lib/json.js'
import {wildcardsToRegExp} from '../../../lib/wildcards.js'
import {NotText, readStdinText, readTextFile} from '../../../output/input.js'
import type {Io} from '../../../output/io.js'
import {type DocumentPath, mapScalars} from '../kinds/values.js'
import type {Access} from './access.js'

/** One document of a file. A YAML file may contain several. */
export interface DefinitionsDocument {
  /** The name of the file that contains the document, or `standard input`. */
  file: string
  value: JsonObject
  /** Finds the line at `path`; `undefined` if it is unknown, as for JSON that is very long or on a single line. */
  lineOf: (path: DocumentPath) => Promise<number | undefined>
}

/** @param position the line and column, such as `12:5` */
const fileError = (file: string, message: string, position?: string) =>
  new ToolError(`${file}${position === undefined ? '' : `:${position}`}: ${message}`, 'dataError')

/**
 * Reads and parses JSON and YAML files, directories of such files (recursively) and standard input (`-`).
 *
 * @throws ToolError (65) if a file is unreadable, empty, malformed or forbidden. The message quotes no values from the
 *   file, which may contain secrets.
 */
export async function readDocuments(io: Io, paths: readonly string[], access: Access): Promise<DefinitionsDocument[]> {
  io.hasUntrustedInput = true
  const documents: DefinitionsDocument[] = []
  for (const path of (await Promise.all(paths.map(expandWildcards))).flat())
    for (const file of await listFiles(path, access)) documents.push(...(await readFileDocuments(io, file)))
  return documents
}

/** Expands `*` and `?` in the last part of a path on Windows, whose shells leave that to the program. */
async function expandWildcards(path: string): Promise<string[]> {
  if (process.platform !== 'win32' || !/[*?]/.test(basename(path))) return [path]
  const pattern = wildcardsToRegExp(basename(path).toLowerCase())
  const names = await readdir(dirname(path)).catch(() => [])
  const matches = names.filter((name) => !name.startsWith('.') && pattern.test(name.toLowerCase())).sort()
  if (matches.length === 0) throw fileError(path, 'no file matches.')
  return matches.map((name) => join(dirname(path), name))
}

const isDirectory = async (path: string) => (await stat(path).catch(() => undefined))?.isDirectory() === true

async function listFiles(path: string, access: Access): Promise<string[]> {
  if (path === '-' || !(await isDirectory(path))) return [path]
  const files: string[] = []
  // Indexed by real path, because symbolic links can form cycles.
  const directories = new Map([[await realpath(path), path]])
  for (const directory of directories.values()) {
    for (const {entry, isFile} of await listDirectory(directory, access)) {
      if (isFile) files.push(entry)
      else directories.set(await realpath(entry), entry)
    }
  }
  if (files.length === 0) throw fileError(path, 'the directory has no file that ends in .json, .yaml or .yml.')
  return files.sort()
}

async function listDirectory(directory: string, access: Access): Promise<{entry: string; isFile: boolean}[]> {
  const names = await readdir(directory).catch(({code}: NodeJS.ErrnoException) => {
    throw fileError(directory, `the directory cannot be read (${code}).`)
  })
  const entries = []
  for (const entry of names.filter((name) => !name.startsWith('.')).map((name) => join(directory, name))) {
    const isFile = !(await isDirectory(entry))
    if (isFile && !/\.(json|ya?ml)$/i.test(entry)) continue
    const reason = access.checkPath(entry)
    if (reason) throw fileError(entry, `its target ${reason}.`)
    entries.push({entry, isFile})
  }
  return entries
}

async function readFileDocuments(io: Io, path: string): Promise<DefinitionsDocument[]> {
  const file = path === '-' ? 'standard input' : path
  const text = await (path === '-' ? readStdinText(io) : readTextFile(path)).catch((error: NodeJS.ErrnoException) => {
    if (error instanceof NotText) throw error
    const {code} = error
    throw fileError(file, code === 'ENOENT' ? 'there is no such file.' : `the file cannot be read (${code}).`)
  })
  const isJson = /\.json$/i.test(path) || /^\s*\{\s*["}]/.test(text)
  const documents = isJson ? [await readJson(file, text)] : await readYaml(file, text)
  if (documents.length === 0) throw fileError(file, 'the file is empty.')
  return documents
}

async function readJson(file: string, text: string): Promise<DefinitionsDocument> {
  if (json.isTooDeep(text)) throw fileError(file, 'the JSON is nested too deeply.')
  try {
    // RabbitMQ's exports have no duplicate keys. Skipping that check parses a large export ten times faster.
    const value = /"rabbit(mq)?_version"/.test(text) ? await json.parse(text) : await parseJsonStrictly(file, text)
    return {file, value: requireObject(file, value), lineOf: createJsonLineFinder(text)}
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw error
    const {position, reason} = await json.findSyntaxError(text)
    throw fileError(file, `${reason}.`, position)
  }
}

/** Parses JSON and rejects duplicate keys, which handwritten JSON may contain and `JSON.parse` would silently drop. */
async function parseJsonStrictly(file: string, text: string): Promise<unknown> {
  const lossless = await import('lossless-json')
  return lossless.parse(text, undefined, {
    parseNumber: json.parseNumber,
    onDuplicateKey({key, position: offset}) {
      throw fileError(file, `the key ${JSON.stringify(key)} is duplicated.`, json.formatPosition(text, offset))
    },
  })
}

/** The longest JSON text, in characters, whose errors get line numbers. Finding a line takes three seconds per megabyte. */
const maxSearchableLength = 300_000

/** Uses the YAML parser, which accepts JSON and tracks positions. */
function createJsonLineFinder(text: string): DefinitionsDocument['lineOf'] {
  if (text.length > maxSearchableLength || !text.trim().includes('\n')) return async () => undefined
  let documents: Promise<DefinitionsDocument[]> | undefined
  return async (path) => {
    documents ??= readYaml('', text)
    return (await documents)[0]?.lineOf(path)
  }
}

async function readYaml(file: string, text: string): Promise<DefinitionsDocument[]> {
  const yaml = await import('yaml')
  const {isMap, isNode, LineCounter, parseAllDocuments} = yaml
  const lineCounter = new LineCounter()
  const yamlDocuments = parseAllDocuments(text, {
    version: '1.2',
    merge: true,
    intAsBigInt: true,
    prettyErrors: false,
    lineCounter,
    customTags: (tags) => [floatTag, ...tags],
  })
  if (!Array.isArray(yamlDocuments)) return []
  const lineAt = (offset: number) => lineCounter.linePos(offset).line
  const formatPosition = (offset: number) => `${lineAt(offset)}:${lineCounter.linePos(offset).col}`
  let remainingSize = 2 * text.length + maxAliasExpansion
  return yamlDocuments
    .filter(({contents, errors}) => contents !== null || errors.length > 0)
    .map((document) => {
      const [error] = document.errors
      if (error) throw fileError(file, describeYamlError(error.code), formatPosition(error.pos[0]))
      remainingSize -= measureExpanded(yaml, document.contents)
      if (remainingSize < 0) throw fileError(file, aliasProblem)
      const value = toPlainValue(file, document)
      const findOffset = (path: DocumentPath) => {
        const parent = document.getIn(path.slice(0, -1), true)
        // Report the line of the key, because the value may start on a later line.
        const pair = isMap(parent) && parent.items.find(({key}) => String(key) === path.at(-1))
        const node = pair ? pair.key : document.getIn(path, true)
        return isNode(node) ? node.range?.[0] : undefined
      }
      const lineOf = async (path: DocumentPath) => {
        for (let length = path.length; length > 0; length--) {
          const offset = findOffset(path.slice(0, length))
          if (offset !== undefined) return lineAt(offset)
        }
        return undefined
      }
      return {file, value: requireObject(file, value), lineOf}
    })
}

/** By how much the size of a YAML file with expanded aliases (`measureExpanded`) may exceed twice its text length. */
const maxAliasExpansion = 2_000_000
const aliasProblem = 'an alias (*name) or a merge (<<) in the YAML is unresolved or expands too far.'

/**
 * Returns the size of a node with expanded aliases, in nodes plus characters, to detect a small file that would exhaust
 * memory. The parser's `maxAliasCount` is not enough, because it misses aliases of empty collections.
 */
function measureExpanded(yaml: typeof Yaml, node: unknown, anchors = new Map<string, {size: number}>()): number {
  if (yaml.isAlias(node)) return anchors.get(node.source)?.size ?? 0
  // An alias inside its own anchor expands for ever.
  const measured = {size: Number.POSITIVE_INFINITY}
  if (yaml.isNode(node) && node.anchor) anchors.set(node.anchor, measured)
  const children: unknown[] = yaml.isPair(node) ? [node.key, node.value] : yaml.isCollection(node) ? node.items : []
  const ownSize = 1 + (yaml.isScalar(node) ? String(node.value).length : 0)
  measured.size = children.reduce<number>((sum, child) => sum + measureExpanded(yaml, child, anchors), ownSize)
  return measured.size
}

function toPlainValue(file: string, document: {toJS: (options: {maxAliasCount: number}) => Json}): Json {
  try {
    return mapScalars(document.toJS({maxAliasCount: 1000}), narrowBigInt)
  } catch {
    throw fileError(file, aliasProblem)
  }
}

const floatTag = {
  tag: 'tag:yaml.org,2002:float',
  default: true,
  test: /^[-+]?(?:\d+\.\d*|\.\d+|\d+(?:\.\d*)?[eE][-+]?\d+)$/,
  resolve: (text: string) => json.parseNumber(text),
} as const

/** Describes a YAML error by its code. The parser's own message quotes the file, which may contain secrets. */
const describeYamlError = (code: string) =>
  code === 'DUPLICATE_KEY' ? 'a key is duplicated.' : `invalid YAML (${code.toLowerCase().replaceAll('_', ' ')}).`

/** YAML integers are parsed as bigints to preserve precision. */
const narrowBigInt = (value: Json) =>
  typeof value === 'bigint' && Number.isSafeInteger(Number(value)) ? Number(value) : value

function requireObject(file: string, value: unknown): JsonObject {
  if (json.isObject(value)) return value
  throw fileError(file, 'the file has no definitions: expected a top-level field such as "queues".')
}
