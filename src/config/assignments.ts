import {resolve} from 'node:path'
import {ToolError, UsageError} from '../lib/errors.js'
import {suggestion} from '../lib/suggestion.js'
import type {Changes, Value} from './file/edits.js'
import {files, flagLayer, fromWords, isKey, type Key, keys} from './layers.js'
import type {ConnectionOptions} from './options.js'

/**
 * Reads the settings for a profile from a command line.
 *
 * @param words such as `username=alice`. A repeated key makes a list.
 * @param flags such as `--username alice`
 * @param unset keys to remove
 * @throws UsageError for a word that is not a setting, and for a setting that is given twice
 */
export function readAssignments(
  words: readonly string[],
  flags: ConnectionOptions,
  unset: readonly string[] = [],
): Changes {
  const texts = new Map<Key, string[]>()
  for (const word of words) {
    const [, key = '', text = ''] = /^([^=]*)=(.*)$/s.exec(word) ?? []
    if (/^https?:/.test(word)) throw new UsageError(`write url=${word}`)
    if (!word.includes('=')) throw new UsageError('write each setting as key=value, or as an option.')
    texts.set(expectKey(key), [...(texts.get(expectKey(key)) ?? []), text])
  }
  const changes = new Map<string, Value | undefined>()
  const put = (key: Key, value: Value | undefined) => {
    if (changes.has(key)) throw new UsageError(`${key} is given twice.`)
    changes.set(key, value)
  }
  for (const [key, given] of texts) put(key, parseAssignment(key, given))
  const {values} = flagLayer(flags)
  for (const key of keys) {
    const value = values[key]
    if (value !== undefined) put(key, fromFlag(key, value))
  }
  for (const key of unset) put(expectKey(key), undefined)
  return changes
}

/** @throws UsageError for an unknown key */
export function expectKey(key: string): Key {
  if (isKey(key)) return key
  const near = suggestion(key, keys)
  const advice = near ? `did you mean ${near}?` : `use one of ${keys.join(', ')}.`
  throw new UsageError(`there is no setting '${key}': ${advice}`)
}

function parseAssignment(key: Key, texts: readonly string[]): Value {
  try {
    return fromWords(key, texts) as Value
  } catch (error) {
    throw error instanceof ToolError ? new UsageError(error.message) : error
  }
}

/** Makes paths absolute: on the command line they are relative to the working directory, in a profile to the config file. */
function fromFlag(key: Key, value: Value): Value {
  if (files.has(key)) return resolve(`${value}`)
  return Array.isArray(value) && value.length === 1 ? value[0] : value
}
