import {dirname, resolve} from 'node:path'
import {type Json, parseNumber} from '../../../lib/json.js'
import {readTextFileSync} from '../../../output/input.js'
import {type DocumentPath, mapScalars} from '../kinds/values.js'

interface UnresolvedReference {
  path: DocumentPath
  /** Such as `the variable MAX is not set`. */
  message: string
  /** Whether the reference is malformed, regardless of the environment. */
  isSyntaxError: boolean
}

export interface ResolvedReference {
  path: DocumentPath
  /** The resolved value, before percent-encoding for a URI. */
  text: string
  /** The reference as written in the file, such as `${env:MAX}`. */
  reference: string
}

export interface InterpolationResult {
  value: Json
  replaced: ResolvedReference[]
  unresolved: UnresolvedReference[]
}

const singleReferencePattern = /^\$\{[^{}]*\}$/
const referencePattern = /\$\$\{|\$\{([^{}]*)(\}?)/g

/**
 * Replaces `${env:NAME}` and `${file:PATH}` in all strings of a value; `$${` yields a literal `${`. Resolved values are
 * always scalars, and are percent-encoded inside a URI. A string that consists of a single reference becomes a number
 * or a boolean if its value looks like one. References that cannot be resolved are left in place and listed in
 * `unresolved`.
 *
 * @param file the definitions file; relative paths are resolved against its directory
 * @param expectsString whether the value at a path must remain a string even if it looks like a number
 */
export function interpolate(
  env: NodeJS.ProcessEnv,
  value: Json,
  file: string,
  expectsString: (path: DocumentPath) => boolean,
): InterpolationResult {
  const replaced: ResolvedReference[] = []
  const unresolved: UnresolvedReference[] = []
  return {value: mapScalars(value, interpolateScalar), replaced, unresolved}

  function interpolateScalar(scalar: Json, path: DocumentPath): Json {
    if (typeof scalar !== 'string' || !scalar.includes('${')) return scalar
    const isUri = /^[a-z][a-z0-9+.-]*:\/\//i.test(scalar)
    const text = scalar.replace(referencePattern, (match, name: string | undefined, closingBrace: string) => {
      if (name === undefined) return '${'
      try {
        const value = resolveReference(env, closingBrace && name, file)
        replaced.push({path, text: value, reference: match})
        return isUri ? encodeURIComponent(value) : value
      } catch (error) {
        unresolved.push({path, message: (error as Error).message, isSyntaxError: error instanceof SyntaxError})
        return match
      }
    })
    return singleReferencePattern.test(scalar) && !expectsString(path) ? parseScalar(text) : text
  }
}

/** @throws SyntaxError if the reference is malformed; Error if it cannot be resolved */
function resolveReference(env: NodeJS.ProcessEnv, name: string, file: string): string {
  const [, source, target = ''] = /^(env|file):(.+)$/s.exec(name) ?? []
  if (!source) throw new SyntaxError('write ${env:NAME} or ${file:PATH} for a reference, and $${ for a plain ${')
  if (source === 'env') {
    const value = env[target]
    // CI systems expose a missing secret as an empty variable.
    if (!value) throw new Error(`the variable ${target} is ${value === undefined ? 'not set' : 'empty'}`)
    return value
  }
  try {
    return readTextFileSync(resolve(dirname(file), target)).replace(/\r?\n$/, '')
  } catch (error) {
    throw new Error(`the file ${target} cannot be read (${(error as NodeJS.ErrnoException).code})`)
  }
}

/** Parses a boolean or a number like YAML, but never a collection. `007` remains a string. */
function parseScalar(text: string): Json {
  if (text === 'true' || text === 'false') return text === 'true'
  return /^-?(?:0|[1-9]\d*)(?:\.\d+)?$/.test(text) ? parseNumber(text) : text
}
