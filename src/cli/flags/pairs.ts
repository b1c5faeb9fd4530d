import * as Flags from '@oclif/core/flags'
import {UsageError} from '../../lib/errors.ts'
import {Float} from '../../lib/float.ts'
import {isObject, type Json, stringify} from '../../lib/json.ts'
import {DuplicateKey, parseUserJson} from '../../lib/user_json.ts'
import {repeatable} from '../parser/flags.ts'

export const pairsFlag = (summary: string) => repeatable({helpValue: '<name=value>', summary})

/** Flags of the commands that declare a queue or an exchange. */
export const declarationFlags = {
  transient: Flags.boolean({summary: 'Declare as transient (non-durable)'}),
  'auto-delete': Flags.boolean({summary: 'Delete automatically after the last consumer or binding is removed'}),
  argument: pairsFlag(
    'Argument such as x-max-length=1000; parsed as JSON if valid, otherwise a string; can be repeated',
  ),
}

/**
 * Parses `name=value` pairs. A value is JSON if it parses, otherwise a string. It is a number only if it prints back as
 * typed and fits 64 bits, so that an ID or a version such as `1.10` stays intact.
 *
 * @param expectsString whether the value for a name stays a string even if it looks like a number
 * @throws UsageError (64) for a pair without `=`, and for JSON with a duplicate key or a nested integer beyond 64 bits
 */
export async function parsePairs(
  flagName: string,
  assignments: readonly string[] = [],
  expectsString: (name: string) => boolean = () => false,
): Promise<Record<string, Json>> {
  const pairs: [string, Json][] = []
  for (const assignment of assignments) {
    const separatorIndex = assignment.indexOf('=')
    if (separatorIndex < 1) throw new UsageError(`--${flagName} expects name=value, got ${JSON.stringify(assignment)}`)
    const text = assignment.slice(separatorIndex + 1)
    const value = await parseValue(flagName, text)
    if (overflows(value))
      throw new UsageError(
        `--${flagName} has an integer beyond 64 bits in ${JSON.stringify(assignment)}: put it in quotes`,
      )
    const name = assignment.slice(0, separatorIndex)
    pairs.push([name, typeof value !== 'string' && expectsString(name) ? text : value])
  }
  return Object.fromEntries(pairs)
}

async function parseValue(flagName: string, text: string): Promise<Json> {
  const value = await parseUserJson(text).catch((error: unknown) => {
    if (error instanceof DuplicateKey) throw new UsageError(`--${flagName} has invalid JSON: ${error.reason}`)
    return text
  })
  const isNumber = typeof value === 'number' || typeof value === 'bigint' || value instanceof Float
  return isNumber && (overflows(value) || stringify(value) !== text) ? text : value
}

/** The broker keeps only the lowest 64 bits of an integer, with a sign. */
function overflows(value: Json): boolean {
  if (typeof value === 'bigint') return BigInt.asIntN(64, value) !== value
  return (Array.isArray(value) || isObject(value)) && Object.values(value).some(overflows)
}
