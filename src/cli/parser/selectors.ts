import {UsageError} from '../../lib/errors.js'
import {compileUnicodePattern, findCatchAllProblem} from '../../lib/patterns.js'
import {compileFilterPattern} from '../../model/byte_pattern.js'
import type {Options} from './tokenize.js'

interface SelectorSyntax {
  /**
   * Matches the text before the regular expression in a flag's value, such as `name~` in `--where name~^tmp`. A value
   * without this prefix, such as `messages=0`, contains no regular expression.
   */
  prefix: RegExp
  compile: (pattern: string) => (name: string) => boolean
}

const wholeValue: SelectorSyntax = {prefix: /^/, compile: compileFilterPattern}

/** The options that select objects by a regular expression. */
export const selectorFlags: Readonly<Record<string, SelectorSyntax>> = {
  match: wholeValue,
  'queue-pattern': wholeValue,
  'vhost-pattern': wholeValue,
  where: {prefix: /^[\w.-]+(?:~|\s+~\s*)(?=.)/s, compile: compileFilterPattern},
  only: {prefix: /^[^/]*\//, compile: compileUnicodePattern},
}

/**
 * Matches a --where condition that tests for a non-empty column, such as `policy~.`. Such a condition is exempt from
 * the check for catch-all patterns. Conditions on `name`, `user` and `vhost` do not match: these columns are never
 * empty, so the condition would select every object.
 */
const presenceTest = /^(?!(?:name|user|vhost)\b)[\w.-]+\s*~\s*(?:\.\+?|\^\.\+\$)$/

/**
 * Checks the regular expressions in --match and the other `selectorFlags` of a write command.
 *
 * @throws UsageError (64) if a pattern other than `.*` and `^$` matches every name or the empty name, as it may if a shell
 *   variable in it was unset
 */
export function assertDeliberateSelectors(options: Options): void {
  for (const [name, syntax] of Object.entries(selectorFlags)) {
    const values = options.get(name)
    if (typeof values === 'object') for (const value of values) assertDeliberate(name, value, syntax)
  }
}

function assertDeliberate(flagName: string, value: string, syntax: SelectorSyntax): void {
  const prefix = syntax.prefix.exec(value)?.[0]
  if (prefix === undefined || presenceTest.test(value)) return
  const problem = findCatchAllProblem(value.slice(prefix.length), syntax.compile)
  if (problem) throw new UsageError(`--${flagName} '${value}' ${problem}`)
}
