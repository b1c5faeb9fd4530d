import {UsageError} from '../../lib/errors.js'
import {compileUnicodePattern, findCatchAllProblem} from '../../lib/patterns.js'
import {compileBytePattern} from '../../model/byte_pattern.js'
import type {Options} from './tokenize.js'

interface SelectorSyntax {
  /** Matches what precedes the pattern in the value. A value without this prefix has no pattern. */
  prefix: RegExp
  compile: (pattern: string) => (name: string) => boolean
}

const wholeValue: SelectorSyntax = {prefix: /^/, compile: compileBytePattern}

/** The options that select objects by a regular expression. */
export const selectorFlags: Readonly<Record<string, SelectorSyntax>> = {
  match: wholeValue,
  'queue-pattern': wholeValue,
  'vhost-pattern': wholeValue,
  where: {prefix: /^[\w.-]+(?:~|\s+~\s*)(?=.)/s, compile: compileBytePattern},
  only: {prefix: /^[^/]*\//, compile: compileUnicodePattern},
}

/** Matches a condition such as `policy~.`, which selects the objects that have a value. All objects have a name. */
const presenceTest = /^(?!(?:name|user|vhost)\b)[\w.-]+\s*~\s*(?:\.\+?|\^\.\+\$)$/

/**
 * Checks the patterns of a command that changes the objects that they select.
 *
 * @throws UsageError (64) if a pattern selects everything by accident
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
