import {dirname, resolve} from 'node:path'
import {isObject, type Json, parseNumber} from '../../../lib/json.js'
import {readTextFileSync} from '../../../output/input.js'
import type {Path} from './documents.js'

/** A reference that was not replaced. */
export interface Unresolved {
  path: Path
  /** Such as `the variable MAX is not set`. */
  message: string
  /** Whether the text is wrong in itself, whatever the environment holds. */
  isMistake: boolean
}

/** A reference that was replaced. */
export interface Replaced {
  path: Path
  /** The text that it stands for, as it was before it was encoded for a URI. */
  text: string
  /** As it is written in the file, such as `${env:MAX}`. */
  reference: string
}

export interface Replacement {
  value: Json
  replaced: Replaced[]
  unresolved: Unresolved[]
}

const oneReference = /^\$\{[^{}]*\}$/
const reference = /\$\$\{|\$\{([^{}]*)(\}?)/g

/**
 * Replaces `${env:NAME}` and `${file:PATH}` in the strings of a value; `$${` becomes `${`. A value never brings structure along,
 * and in a URI it is percent-encoded. A string that is one reference becomes a number or a boolean if the value reads like one.
 *
 * @param file the definitions file, from whose folder on relative paths are read
 * @param isText whether a string is wanted at a path, also where the value reads like a number
 */
export function replaceReferences(
  env: NodeJS.ProcessEnv,
  value: Json,
  file: string,
  isText: (path: Path) => boolean,
): Replacement {
  const replaced: Replaced[] = []
  const unresolved: Unresolved[] = []
  return {value: replaceIn(value, []), replaced, unresolved}

  function replaceIn(value: Json, path: Path): Json {
    if (typeof value === 'string') {
      if (!value.includes('${')) return value
      const text = replaceInText(value, path)
      return oneReference.test(value) && !isText(path) ? typed(text) : text
    }
    if (Array.isArray(value)) return value.map((item, at) => replaceIn(item, [...path, at]))
    if (!isObject(value)) return value
    return Object.fromEntries(Object.entries(value).map(([name, item]) => [name, replaceIn(item, [...path, name])]))
  }

  function replaceInText(text: string, path: Path): string {
    const isUri = /^[a-z][a-z0-9+.-]*:\/\//i.test(text)
    return text.replace(reference, (found, name: string | undefined, end: string) => {
      if (name === undefined) return '${'
      try {
        const value = lookUp(env, end && name, file)
        replaced.push({path, text: value, reference: found})
        return isUri ? encodeURIComponent(value) : value
      } catch (error) {
        unresolved.push({path, message: (error as Error).message, isMistake: error instanceof SyntaxError})
        return found
      }
    })
  }
}

/** @throws SyntaxError for a text that is no reference; Error for one that leads to nothing */
function lookUp(env: NodeJS.ProcessEnv, name: string, file: string): string {
  const [, source, where = ''] = /^(env|file):(.+)$/s.exec(name) ?? []
  if (!source) throw new SyntaxError('write ${env:NAME} or ${file:PATH} for a reference, and $${ for a plain ${')
  if (source === 'env') {
    const value = env[where]
    // CI systems make a secret that is missing an empty variable.
    if (!value) throw new Error(`the variable ${where} is ${value === undefined ? 'not set' : 'empty'}`)
    return value
  }
  try {
    return readTextFileSync(resolve(dirname(file), where)).replace(/\r?\n$/, '')
  } catch (error) {
    throw new Error(`the file ${where} cannot be read (${(error as NodeJS.ErrnoException).code})`)
  }
}

/** A word as YAML reads it, but never more than a word; `007` stays text. */
function typed(text: string): Json {
  if (text === 'true' || text === 'false') return text === 'true'
  return /^-?(?:0|[1-9]\d*)(?:\.\d+)?$/.test(text) ? parseNumber(text) : text
}
