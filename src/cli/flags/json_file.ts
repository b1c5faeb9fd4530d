import {ToolError, UsageError} from '../../lib/errors.ts'
import {redactSecrets, userinfoSecretName} from '../../lib/redact.ts'
import {parseUserJson} from '../../lib/user_json.ts'
import {inputLimits, readStdinText, readTextFile} from '../../output/input.ts'
import type {Io} from '../../output/io.ts'

/** A file is read only once, because it may be a pipe, and because `batch` must send the text that it validated. */
const textCache = new WeakMap<Io, Map<string, Promise<string>>>()

/**
 * Returns the text of a JSON file (`-` for standard input), and registers its secrets with the redactor.
 *
 * @throws ToolError (65) if the input is unreadable, empty or not JSON; UsageError for an empty path
 */
export async function readJsonText(io: Io, path: string): Promise<string> {
  if (path === '') throw new UsageError('@ requires a file name, or - for standard input')
  const texts = textCache.getOrInsertComputed(io.root, () => new Map())
  const text = await texts.getOrInsertComputed(path, () => readValidJson(io.root, path))
  redactSecrets(text, '', (name, secret) => {
    io.redactor.add(name === userinfoSecretName ? secret.replace(/^[^:]*:?/, '') : secret)
    return ''
  })
  return text
}

/** Joins the lines of an `@FILE`, because --via passes it as an argument, in which Windows' cmd allows no newline. */
export const readJsonFile = async (io: Io, path: string): Promise<string> =>
  (await readJsonText(io, path)).trim().replaceAll(/[\r\n]\s*/g, ' ')

async function readValidJson(io: Io, path: string): Promise<string> {
  const createError = (problem: string) =>
    new ToolError(`${path === '-' ? 'Standard input' : `The file ${path}`} ${problem}.`, 'dataError')
  const reading = path === '-' ? readStdinText(io) : readTextFile(path, inputLimits.document)
  const text = await reading.catch(({code}: NodeJS.ErrnoException) => {
    throw createError(code === 'ENOENT' ? 'does not exist' : `cannot be read (${code})`)
  })
  if (text.trim() === '') throw createError('is empty')
  await parseUserJson(text, io.options.isCompatibilityMode ? 'first' : undefined).catch(({message}: Error) => {
    throw createError(`is not valid JSON: ${message}`)
  })
  return text
}
