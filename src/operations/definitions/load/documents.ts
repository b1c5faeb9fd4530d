import {readdir, stat} from 'node:fs/promises'
import {join, sep} from 'node:path'
import {ToolError} from '../../../lib/errors.js'
import {findMistake, isObject, isTooDeep, type JsonObject, parse, parseNumber, placeIn} from '../../../lib/json.js'
import {NotText, readTextFile} from '../../../output/input.js'
import {readStdinText} from '../../../output/input_streams.js'
import type {Io} from '../../../output/io.js'

/** The way to a value inside a document, such as `['queues', 3, 'name']`. */
export type Path = readonly (string | number)[]

/** One document of a file; a YAML file may have several. */
export interface Document {
  /** The file's name, or `standard input`. */
  file: string
  value: JsonObject
  /** The line on which a value begins; nothing for JSON that is long or all on one line. */
  lineOf: (path: Path) => Promise<number | undefined>
}

/**
 * An error in a file (65): where, and what to do about it.
 * @param place such as `12:5`, the line and the column
 */
const fileError = (file: string, place: string | undefined, message: string) =>
  new ToolError(`${file}${place === undefined ? '' : `:${place}`}: ${message}`, 'dataError')

/**
 * Reads files, folders of files and standard input (`-`).
 * @throws ToolError (65) that quotes nothing of a file, since it may hold secrets
 */
export async function readDocuments(io: Io, paths: readonly string[]): Promise<Document[]> {
  const documents: Document[] = []
  for (const path of paths) for (const file of await filesIn(path)) documents.push(...(await readFileOf(io, file)))
  return documents
}

async function filesIn(path: string): Promise<string[]> {
  if (path === '-' || !(await stat(path).catch(() => undefined))?.isDirectory()) return [path]
  const entries = await readdir(path, {recursive: true}).catch(({code}: NodeJS.ErrnoException) => {
    throw fileError(path, undefined, `the folder cannot be read (${code}).`)
  })
  const isHidden = (name: string) => name.split(sep).some((part) => part.startsWith('.'))
  const names = entries.filter((name) => /\.(json|ya?ml)$/i.test(name) && !isHidden(name)).sort()
  if (names.length === 0) throw fileError(path, undefined, 'the folder has no file that ends in .json, .yaml or .yml.')
  return names.map((name) => join(path, name))
}

async function readFileOf(io: Io, path: string): Promise<Document[]> {
  const file = path === '-' ? 'standard input' : path
  const text = await (path === '-' ? readStdinText(io) : readTextFile(path)).catch((error: NodeJS.ErrnoException) => {
    if (error instanceof NotText) throw error
    const {code} = error
    throw fileError(
      file,
      undefined,
      code === 'ENOENT' ? 'there is no such file.' : `the file cannot be read (${code}).`,
    )
  })
  const isJson = /\.json$/i.test(path) || /^\s*\{\s*["}]/.test(text)
  const documents = isJson ? [await readJson(file, text)] : await readYaml(file, text)
  if (documents.length === 0) throw fileError(file, undefined, 'the file is empty.')
  return documents
}

async function readJson(file: string, text: string): Promise<Document> {
  if (isTooDeep(text)) throw fileError(file, undefined, 'the JSON is nested too deeply.')
  try {
    // RabbitMQ writes no key twice, so that a large export is read in a tenth of the time.
    const value = /"rabbit(mq)?_version"/.test(text) ? await parse(text) : await parseWritten(file, text)
    return {file, value: asObject(file, value), lineOf: (path) => lineInJson(text, path)}
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw error
    const {place, reason} = await findMistake(text)
    throw fileError(file, place, `${reason}.`)
  }
}

/** JSON that people write may have a key twice, of which JSON.parse would drop one. */
async function parseWritten(file: string, text: string): Promise<unknown> {
  const lossless = await import('lossless-json')
  return lossless.parse(text, undefined, {
    parseNumber,
    onDuplicateKey({key, position}) {
      throw fileError(file, placeIn(text, position), `the key ${JSON.stringify(key)} is there twice.`)
    },
  })
}

/** In characters: finding a line takes some three seconds for a million. */
const longestToSearch = 300_000

/** JSON is YAML too, whose parser knows the positions. */
async function lineInJson(text: string, path: Path): Promise<number | undefined> {
  if (text.length > longestToSearch || !text.trim().includes('\n')) return undefined
  const [document] = await readYaml('', text)
  return document?.lineOf(path)
}

async function readYaml(file: string, text: string): Promise<Document[]> {
  const {isMap, isNode, LineCounter, parseAllDocuments} = await import('yaml')
  const lines = new LineCounter()
  const parsed = parseAllDocuments(text, {
    version: '1.2',
    merge: true,
    intAsBigInt: true,
    prettyErrors: false,
    lineCounter: lines,
    customTags: (tags) => [float, ...tags],
  })
  if (!Array.isArray(parsed)) return []
  const lineAt = (position: number) => lines.linePos(position).line
  const placeAt = (position: number) => `${lineAt(position)}:${lines.linePos(position).col}`
  return parsed
    .filter(({contents, errors}) => contents !== null || errors.length > 0)
    .map((document) => {
      const [error] = document.errors
      if (error) throw fileError(file, placeAt(error.pos[0]), reasonOf(error.code))
      const value = withNumbers(toPlain(file, document))
      const positionOf = (path: Path) => {
        const parent = document.getIn(path.slice(0, -1), true)
        // A person looks for the line of the key; the value may begin below it.
        const pair = isMap(parent) && parent.items.find(({key}) => String(key) === path.at(-1))
        const node = pair ? pair.key : document.getIn(path, true)
        return isNode(node) ? node.range?.[0] : undefined
      }
      const lineOf = async (path: Path) => {
        for (let length = path.length; length > 0; length--) {
          const position = positionOf(path.slice(0, length))
          if (position !== undefined) return lineAt(position)
        }
        return undefined
      }
      return {file, value: asObject(file, value), lineOf}
    })
}

/** @throws ToolError (65) for an alias without an anchor, or one that repeats itself */
function toPlain(file: string, document: {toJS: (options: {maxAliasCount: number}) => unknown}): unknown {
  try {
    return document.toJS({maxAliasCount: 1000})
  } catch {
    throw fileError(file, undefined, 'an alias (*name) or a merge (<<) in the YAML leads to nothing, or to too much.')
  }
}

const float = {
  tag: 'tag:yaml.org,2002:float',
  default: true,
  test: /^[-+]?(?:\d+\.\d*|\.\d+|\d+(?:\.\d*)?[eE][-+]?\d+)$/,
  resolve: (text: string) => parseNumber(text),
} as const

/** The parser's own message would quote the file. */
const reasonOf = (code: string) =>
  code === 'DUPLICATE_KEY'
    ? 'a key is there twice.'
    : `the YAML is broken here (${code.toLowerCase().replaceAll('_', ' ')}).`

/** Whole numbers come as bigints, so that none loses a digit; most of them fit into a number. */
function withNumbers(value: unknown): unknown {
  if (typeof value === 'bigint') return Number.isSafeInteger(Number(value)) ? Number(value) : value
  if (Array.isArray(value)) return value.map(withNumbers)
  if (!isObject(value)) return value
  return Object.fromEntries(Object.entries(value).map(([name, item]) => [name, withNumbers(item)]))
}

function asObject(file: string, value: unknown): JsonObject {
  if (isObject(value)) return value
  throw fileError(file, undefined, 'the file has no definitions: a member such as "queues" is expected at its top.')
}
