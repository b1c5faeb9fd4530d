import {readProfiles} from '../../../config/profiles.js'
import {ConfigError} from '../../../lib/errors.js'
import {wildcardsToRegExp} from '../../../lib/wildcards.js'
import type {Context} from '../../../output/context.js'

/**
 * Finds the profiles that patterns match, in the order of the config file. A leading `!` excludes profiles; alone, it
 * selects all others.
 *
 * @throws ConfigError (78) if there is none, or if one of the patterns matches none
 */
export async function matchProfiles(
  requested: readonly string[],
  context: Context,
  config?: string,
): Promise<string[]> {
  const profiles = await readProfiles({config}, context)
  const known = [...profiles.tables.keys()]
  const exclusions = requested.filter((each) => each.startsWith('!'))
  const inclusions = requested.filter((each) => !each.startsWith('!'))
  const isMatch = (patterns: string[], name: string) =>
    patterns.some((each) => wildcardsToRegExp(stripNegation(each)).test(name))
  const included = known.filter((name) => inclusions.length === 0 || isMatch(inclusions, name))
  const matches = included.filter((name) => !isMatch(exclusions, name))
  // With a misspelt `!name`, a change would reach the cluster that was meant to be excluded.
  const missing = requested.map(stripNegation).find((each) => !known.some((name) => wildcardsToRegExp(each).test(name)))
  if (matches.length > 0 && missing === undefined) return matches
  const names = known.length > 0 ? `available profiles are ${known.join(', ')}` : 'no profiles are configured'
  throw new ConfigError(`No profile matches '${missing ?? requested.join("', '")}': ${names}.`)
}

const stripNegation = (pattern: string) => pattern.replace(/^!/, '')
