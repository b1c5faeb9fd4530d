import * as Flags from '@oclif/core/flags'
import {UsageError} from '../../lib/errors.js'
import {type Json, parseUserJson} from '../../lib/json.js'
import {repeatable} from '../parser/flags.js'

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
 * Parses `name=value` pairs. A value is JSON if it parses, otherwise a string.
 *
 * @param expectsString whether the value for a name stays a string even if it looks like a number
 * @throws UsageError (64) for a pair without `=`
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
    const value = await parseUserJson(text).catch(() => text)
    const name = assignment.slice(0, separatorIndex)
    pairs.push([name, typeof value !== 'string' && expectsString(name) ? text : (value as Json)])
  }
  return Object.fromEntries(pairs)
}
