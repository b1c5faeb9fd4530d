import {readProfiles} from '../../../config/profiles.js'
import {findExplicitConfig} from '../../../config/sources.js'
import {ConfigError} from '../../../lib/errors.js'
import type {Context} from '../../../output/context.js'

/**
 * Finds the profiles that patterns match, in the order of the config file. A leading `!` leaves some out; alone, it means all others.
 * @throws ConfigError (78) if there is none, or if one of the patterns matches none
 */
export async function matchProfiles(asked: readonly string[], context: Context, config?: string): Promise<string[]> {
  const profiles = await readProfiles(findExplicitConfig({config}, context.env), context)
  const known = [...new Set([...profiles.tables.keys(), ...((await profiles.loadRabbitmqadminConfig())?.names ?? [])])]
  const [without, wanted] = [true, false].map((isWithout) =>
    asked.filter((each) => each.startsWith('!') === isWithout).map((each) => toRegExp(withoutSign(each))),
  ) as [RegExp[], RegExp[]]
  const isMatch = (patterns: readonly RegExp[], name: string) => patterns.some((pattern) => pattern.test(name))
  const found = known.filter((name) => (wanted.length === 0 || isMatch(wanted, name)) && !isMatch(without, name))
  // After a misspelt `!name`, a change would reach the very cluster that was to be left out.
  const missing = asked.map(withoutSign).find((each) => !known.some((name) => toRegExp(each).test(name)))
  if (found.length > 0 && missing === undefined) return found
  const names = known.length > 0 ? `there are ${known.join(', ')}` : 'there are none'
  throw new ConfigError(`No profile matches '${missing ?? asked.join("', '")}': ${names}.`)
}

const withoutSign = (pattern: string) => pattern.replace(/^!/, '')

const toRegExp = (pattern: string) =>
  new RegExp(
    `^${pattern
      .replaceAll(/[\\^$.+()[\]{}|]/g, '\\$&')
      .replaceAll('*', '.*')
      .replaceAll('?', '.')}$`,
    'su',
  )
