import {readdir, realpath, stat} from 'node:fs/promises'
import {basename, dirname, join} from 'node:path'
import {ToolError} from '../../../lib/errors.ts'
import {isObject, type JsonObject} from '../../../lib/json.ts'
import {type InvalidJson, parseUserJson} from '../../../lib/user_json.ts'
import {wildcardsToRegExp} from '../../../lib/wildcards.ts'
import {assertSize, inputLimits, readStdinText, readTextFile} from '../../../output/input.ts'
import type {Io} from '../../../output/io.ts'
import type {DocumentPath} from '../kinds/values.ts'
import type {Access} from './access.ts'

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
 * Reads and parses JSON and YAML files, directories of such files (recursively) and standard input (`-`). A file with only
 * comments is skipped, and named in `notes`.
 *
 * @throws ToolError (65) if a file is unreadable, empty, malformed or forbidden. The message quotes no values from the
 *   file, which may contain secrets.
 */
export async function readDocuments(
  io: Io,
  paths: readonly string[],
  access: Access,
  notes: string[],
): Promise<DefinitionsDocument[]> {
  io.hasUntrustedInput = true
  const documents: DefinitionsDocument[] = []
  for (const path of (await Promise.all(paths.map(expandWildcards))).flat())
    for (const file of await listFiles(path, access)) documents.push(...(await readFileDocuments(io, file, notes)))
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

async function readFileDocuments(io: Io, path: string, notes: string[]): Promise<DefinitionsDocument[]> {
  const file = path === '-' ? 'standard input' : path
  const reading = path === '-' ? readStdinText(io) : readTextFile(path, inputLimits.document)
  const text = await reading.catch((error: NodeJS.ErrnoException) => {
    if (error instanceof ToolError) throw error
    const {code} = error
    throw fileError(file, code === 'ENOENT' ? 'there is no such file.' : `the file cannot be read (${code}).`)
  })
  // A generator that has failed leaves such a file, and `--prune` would delete the objects that it used to list.
  if (text.trim() === '') throw fileError(file, 'the file is empty.')
  const isJson = /\.json$/i.test(path) || /^\s*\{\s*["}]/.test(text)
  const documents = isJson ? [await readJson(file, text)] : await readYaml(file, text)
  if (documents.length === 0) notes.push(`${file} is skipped, because it has only comments`)
  return documents
}

async function readJson(file: string, text: string): Promise<DefinitionsDocument> {
  const value = await parseUserJson(text).catch(({reason, position}: InvalidJson) => {
    throw fileError(file, `${reason}.`, position)
  })
  return {file, value: requireObject(file, value), lineOf: createJsonLineFinder(text)}
}

/** The longest JSON text, in characters, whose errors get line numbers. Finding a line takes three seconds per megabyte. */
const maxSearchableLength = 300_000

/** Uses the YAML parser, which accepts JSON and tracks positions. It rejects a key that is repeated with the same value. */
function createJsonLineFinder(text: string): DefinitionsDocument['lineOf'] {
  if (text.length > maxSearchableLength || !text.trim().includes('\n')) return async () => undefined
  let documents: Promise<DefinitionsDocument[]> | undefined
  return async (path) => {
    documents ??= readYaml('', text).catch(() => [])
    return (await documents)[0]?.lineOf(path)
  }
}

async function readYaml(file: string, text: string): Promise<DefinitionsDocument[]> {
  assertSize(Buffer.byteLength(text), inputLimits.yaml, `the YAML of ${file}`)
  const {parseYaml} = await import('./yaml.ts')
  const documents = parseYaml(text, (message, position) => fileError(file, message, position))
  return documents.map(({value, lineOf}) => ({file, value: requireObject(file, value), lineOf}))
}

function requireObject(file: string, value: unknown): JsonObject {
  if (isObject(value)) return value
  throw fileError(file, 'the file has no definitions: expected a top-level field such as "queues".')
}
