import {existsSync, statSync} from 'node:fs'
import {dirname, resolve} from 'node:path'
import {ToolError} from '../../../lib/errors.ts'
import {type Json, parseNumber} from '../../../lib/json.ts'
import {readTextFileSync} from '../../../output/input.ts'
import {type DocumentPath, mapScalars} from '../kinds/values.ts'

interface UnresolvedReference {
  path: DocumentPath
  /** Why the reference was not resolved, such as `the variable MAX is not set`. */
  message: string
  /** Whether the reference is malformed or forbidden, as opposed to a missing variable or file. */
  isInvalid: boolean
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

/** Restricts what references may read. A check returns a phrase such as `is not a regular file`, or `undefined`. */
export interface ReferenceGuard {
  checkVariable(name: string): string | undefined
  checkFile(file: string): string | undefined
  checkValue(value: string, path: DocumentPath, variable?: string): string | undefined
  /** Counts the size of a referenced value. Throws a ToolError (65) that names `file` if the total is too large. */
  addBytes(count: number, file: string): void
}

class InvalidReference extends Error {}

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
 * @param guard `undefined` only for trusted input, such as the command line
 * @param isSkipped whether the references at a path stay unresolved, without being read
 * @throws ToolError (65) if the values exceed the guard's size limit
 */
export function interpolate(
  env: NodeJS.ProcessEnv,
  value: Json,
  file: string,
  expectsString: (path: DocumentPath) => boolean,
  guard: ReferenceGuard | undefined,
  isSkipped?: (path: DocumentPath) => boolean,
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
        const value = resolveReference(closingBrace && name, path)
        replaced.push({path, text: value, reference: match})
        return isUri ? encodeURIComponent(value) : value
      } catch (error) {
        if (error instanceof ToolError) throw error
        unresolved.push({path, message: (error as Error).message, isInvalid: error instanceof InvalidReference})
        return match
      }
    })
    return singleReferencePattern.test(scalar) && !expectsString(path) ? parseScalar(text) : text
  }

  /** Returns the value of `env:NAME` or `file:PATH`. Throws InvalidReference, or Error if the value is missing. */
  function resolveReference(name: string, path: DocumentPath): string {
    const [, source, target = ''] = /^(env|file):(.{1,4096})$/s.exec(name) ?? []
    if (!source) throw new InvalidReference('write ${env:NAME} or ${file:PATH} for a reference, and $${ for a plain ${')
    if (isSkipped?.(path)) throw new Error('the reference was skipped')
    return source === 'env' ? resolveVariable(target, path) : resolveFile(target, path)
  }

  function resolveVariable(name: string, path: DocumentPath): string {
    assertAllowed(`the variable ${name}`, guard?.checkVariable(name))
    const text = readVariable(env, name)
    guard?.addBytes(Buffer.byteLength(text), file)
    assertAllowed(`the variable ${name}`, guard?.checkValue(text, path, name))
    return text
  }

  function resolveFile(target: string, path: DocumentPath): string {
    const targetFile = resolve(dirname(file), target)
    assertAllowed(`the file ${target}`, guard?.checkFile(targetFile))
    // A file counts before it is read, which takes time even if it is not text.
    if (existsSync(targetFile)) guard?.addBytes(statSync(targetFile).size, file)
    const text = readReferencedFile(targetFile, target)
    assertAllowed(`the file ${target}`, guard?.checkValue(text, path))
    return text
  }
}

function assertAllowed(subject: string, refusal: string | undefined): void {
  if (refusal) throw new InvalidReference(`${subject} ${refusal}`)
}

function readVariable(env: NodeJS.ProcessEnv, name: string): string {
  const value = env[name]
  // CI systems expose a missing secret as an empty variable.
  if (typeof value === 'string' && value !== '') return value
  throw new Error(`the variable ${name} is ${value === '' ? 'empty' : 'not set'}`)
}

function readReferencedFile(path: string, target: string): string {
  try {
    return readTextFileSync(path).replace(/\r?\n$/, '')
  } catch (error) {
    throw new Error(`the file ${target} cannot be read (${(error as NodeJS.ErrnoException).code})`)
  }
}

/** Parses `true`, `false` or a plain decimal number. Any other text, such as `007` or `1e3`, remains a string. */
function parseScalar(text: string): Json {
  if (text === 'true' || text === 'false') return text === 'true'
  return /^-?(?:0|[1-9]\d*)(?:\.\d+)?$/.test(text) ? parseNumber(text) : text
}
