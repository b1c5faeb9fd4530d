import {accessSync, constants, existsSync, statSync} from 'node:fs'
import {dirname} from 'node:path'

import * as Flags from '@oclif/core/flags'
import {MissingFromApi, ToolError, UsageError} from '../../lib/errors.ts'
import type {JsonObject} from '../../lib/json.ts'
import {parseUserJson} from '../../lib/user_json.ts'
import type {Context} from '../../output/context.ts'
import {replaceFile} from '../../output/files.ts'
import {inputLimits, readStdinText, readTextFile} from '../../output/input.ts'
import type {Io} from '../../output/io.ts'

export const formatFlag = {
  format: Flags.string({
    default: 'json',
    helpValue: '<json | erlang>',
    summary: 'Format of the definitions; only json is supported',
  }),
}

/**
 * The Erlang format preserves types that JSON lacks, so it cannot be converted without loss.
 *
 * @throws UsageError for an unknown format; ToolError (69) for `erlang`
 */
export function assertJsonFormat(format: string): void {
  const name = format.toLowerCase()
  if (name !== 'json' && name !== 'erlang') throw UsageError.badArgument('Format should be either json or erlang')
  if (name === 'json') return
  throw new MissingFromApi('the management API supports definitions only as JSON', 'use --format json')
}

export function assertPathExists(path: string, kind: 'File' | 'Directory'): void {
  if (!existsSync(path)) throw UsageError.badArgument(`${kind} ${path} does not exist`)
}

/** Writes definitions to a file, replacing it. @throws ToolError (65) if the file cannot be written */
export async function writeDefinitionsText({shutdown}: Context, path: string, text: string): Promise<void> {
  await replaceFile(shutdown, path, text).catch((error: unknown) => {
    throw toFileError(error, path, 'write to')
  })
}

/** @throws ToolError (65) if `path` is a directory, or is a new file in a directory that is not writable */
export function assertWritableFile(path: string): void {
  try {
    const existing = statSync(path, {throwIfNoEntry: false})
    if (path === '' || existing?.isDirectory()) throw Object.assign(new Error(), {code: 'EISDIR'})
    // `dirname` ignores a slash at the end, so a letter is added.
    if (!existing) accessSync(dirname(`${path}x`), constants.W_OK)
  } catch (error) {
    throw toFileError(error, path, 'write to')
  }
}

/** Reads a file, or standard input if `path` is `undefined`. @throws ToolError (65) */
export async function readDefinitionsText(io: Io, path: string | undefined): Promise<string> {
  if (path === undefined) return readStdinText(io)
  const text = await readTextFile(path, inputLimits.document).catch((error: unknown) => {
    throw error instanceof ToolError ? error : toFileError(error, path, 'read from')
  })
  if (text === '') throw createDataError(`File ${path} is zero-sized`)
  return text
}

/**
 * Parses JSON definitions. Of a repeated key, the last value counts, as in rabbitmqctl's import (seen on 4.2.5).
 *
 * @throws ToolError (65) that does not quote the text, which may contain secrets
 */
export async function parseDefinitions(text: string): Promise<JsonObject> {
  const value = await parseUserJson(text, 'last').catch(({message}: Error) => {
    throw createDataError(`Failed to deserialise input (format: JSON) (error: ${message})`)
  })
  if (value && Object.getPrototypeOf(value) === Object.prototype) return value as JsonObject
  throw createDataError('Failed to deserialise input (format: JSON) (error: it is not a JSON object)')
}

function toFileError(error: unknown, path: string, operation: 'write to' | 'read from'): ToolError {
  const {code = ''} = error as NodeJS.ErrnoException
  const messages: Record<string, string> = {
    ENOENT: `Parent directory or file ${path} does not exist`,
    ENOTDIR: `Parent directory of file ${path} is not a directory`,
    ENOSPC: `No space left on device hosting ${path}`,
    EACCES: `No permissions to ${operation} file ${path} or its parent directory`,
    EISDIR: `Path ${path} is a directory`,
  }
  const message = messages[path === '' ? 'EISDIR' : code]
  return createDataError(message ?? `Could not ${operation} file ${path}: ${code.toLowerCase()}`)
}

const createDataError = (text: string) => ToolError.block(text, 'dataError')
