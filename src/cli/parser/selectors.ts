import {UsageError} from '../../lib/errors.ts'
import {compileUnicodePattern, findCatchAllProblem} from '../../lib/patterns.ts'
import {compileFilterPattern} from '../../model/byte_pattern.ts'
import type {Options} from './tokenize.ts'

interface SelectorSyntax {
  /** Matches the text before the regular expression, such as `name~`. A value without it contains none. */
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
 * Matches a --where condition that tests for a non-empty column, such as `policy~.`, which is not a catch-all pattern.
 * `name`, `user` and `vhost` are excluded, because they are never empty.
 */
const presenceTest = /^(?!(?:name|user|vhost)\b)[\w.-]+\s*~\s*(?:\.\+?|\^\.\+\$)$/

/**
 * @throws UsageError (64) if a pattern in the `selectorFlags` of a write command, other than `.*` and `^$`, matches
 *   every name or the empty name, as it may if a shell variable in it was unset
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
