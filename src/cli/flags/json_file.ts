import {getOrCompute} from '../../lib/collections.js'
import {ToolError, UsageError} from '../../lib/errors.js'
import {describeSyntaxError, parseUserJson} from '../../lib/json.js'
import {redactSecrets, userinfoSecretName} from '../../lib/redact.js'
import {readStdinText, readTextFile} from '../../output/input.js'
import type {Io} from '../../output/io.js'

/**
 * Caches the text of JSON files, keyed by the top-level `Io` and then by path. A file is read only once, because it may be a
 * pipe, and because `batch` must send the same text that it validated before running its first line.
 */
const textCache = new WeakMap<Io, Map<string, Promise<string>>>()

/**
 * Reads a JSON file, once for all profiles and all lines of a batch, and registers its secrets with the redactor.
 *
 * @param path a file, or `-` for standard input
 * @returns valid JSON, as it was written
 * @throws ToolError (65) if the input is unreadable, empty or not JSON; UsageError for an empty path
 */
export async function readJsonText(io: Io, path: string): Promise<string> {
  if (path === '') throw new UsageError('@ requires a file name, or - for standard input')
  const texts = getOrCompute(textCache, io.root, () => new Map())
  const text = await getOrCompute(texts, path, () => readValidJson(io.root, path))
  redactSecrets(text, '', (name, secret) => {
    io.redactor.add(name === userinfoSecretName ? secret.replace(/^[^:]*:?/, '') : secret)
    return ''
  })
  return text
}

/**
 * Reads the JSON of an `@FILE` argument and joins its lines, because --via passes it as an argument, in which Windows' cmd
 * allows no newline.
 */
export const readJsonFile = async (io: Io, path: string): Promise<string> =>
  (await readJsonText(io, path)).trim().replaceAll(/[\r\n]\s*/g, ' ')

async function readValidJson(io: Io, path: string): Promise<string> {
  const createError = (problem: string) =>
    new ToolError(`${path === '-' ? 'Standard input' : `The file ${path}`} ${problem}.`, 'dataError')
  const text = await (path === '-' ? readStdinText(io) : readTextFile(path)).catch(({code}: NodeJS.ErrnoException) => {
    throw createError(code === 'ENOENT' ? 'does not exist' : `cannot be read (${code})`)
  })
  if (text.trim() === '') throw createError('is empty')
  await parseUserJson(text).catch(async () => {
    throw createError(`is not valid JSON: ${await describeSyntaxError(text)}`)
  })
  return text
}
