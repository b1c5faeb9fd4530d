import {compilePcre, type Letters, UnsupportedPattern} from '../lib/erlang/pcre.ts'
import {ToolError} from '../lib/errors.ts'
import {createMatcher, MatchBudget, PatternSet} from '../lib/patterns.ts'

/**
 * Compiles a PCRE pattern with the broker's semantics: it is unanchored and matches the UTF-8 bytes of a name. Patterns
 * that have no JavaScript equivalent are rejected rather than misinterpreted.
 *
 * @throws ToolError (65) if the pattern is invalid or unsupported. The predicate throws it if matching takes too long, or
 *   if the result depends on the broker's Erlang version, as for `^\w` and `ä`.
 */
export function compileBytePattern(pattern: string, budget = new MatchBudget()): (name: string) => boolean {
  const matchesAscii = createByteMatcher(pattern, 'ascii', budget)
  let matchesLatin1: typeof matchesAscii | undefined
  return (name) => {
    const isMatch = matchesAscii(name)
    if (isAscii(name)) return isMatch
    matchesLatin1 ??= createByteMatcher(pattern, 'latin1', budget)
    if (matchesLatin1(name) === isMatch) return isMatch
    throw new ToolError(
      `Erlang versions disagree on whether the pattern ${JSON.stringify(pattern)} matches '${name}': list the letters explicitly, as in [A-Za-z].`,
      'dataError',
    )
  }
}

/**
 * Like `compileBytePattern`, for a pattern that only rmqctl evaluates, such as that of --match. `\w`, `\b` and classes
 * such as `[:alpha:]` always refer to ASCII letters.
 *
 * @throws ToolError (65) if the pattern is invalid or unsupported. The predicate throws it if matching takes too long.
 */
export const compileFilterPattern = (pattern: string): ((name: string) => boolean) =>
  createByteMatcher(pattern, 'ascii')

function createByteMatcher(pattern: string, letters: Letters, budget?: MatchBudget): (name: string) => boolean {
  const subject = `the pattern ${JSON.stringify(pattern)}`
  try {
    const isMatch = createMatcher(compilePcre(toByteString(pattern), letters), subject, budget)
    return (name) => isMatch(toByteString(name))
  } catch (cause) {
    throw new ToolError(`${subject} cannot be used: ${getReason(cause)}.`, 'dataError', {cause})
  }
}

/**
 * Compiles PCRE patterns with the broker's semantics, so that `match('orders')(0)` tells whether `patterns[0]` matches
 * `orders`. The answer is `undefined` where `compileBytePattern` would throw, or once the shared time limit is
 * exceeded.
 */
export function compileBytePatterns(patterns: readonly string[]): PatternSet['match'] {
  const budget = new MatchBudget()
  const compileAll = (letters: Letters) => patterns.map((pattern) => tryCompile(pattern, letters))
  const withAscii = new PatternSet(compileAll('ascii'), budget)
  let withLatin1: PatternSet | undefined
  return (name) => {
    const bytes = toByteString(name)
    const matchesAscii = withAscii.match(bytes)
    if (isAscii(name)) return matchesAscii
    withLatin1 ??= new PatternSet(compileAll('latin1'), budget)
    const matchesLatin1 = withLatin1.match(bytes)
    return (index) => (matchesAscii(index) === matchesLatin1(index) ? matchesAscii(index) : undefined)
  }
}

function tryCompile(pattern: string, letters: Letters): RegExp | undefined {
  try {
    return compilePcre(toByteString(pattern), letters)
  } catch {
    return undefined
  }
}

/** Whether the broker would accept a pattern. A pattern that has no JavaScript equivalent is assumed to be valid. */
export function isValidBytePattern(pattern: string): boolean {
  try {
    compilePcre(toByteString(pattern))
    return true
  } catch (error) {
    return error instanceof UnsupportedPattern
  }
}

/** Returns a pattern that matches only this name, both in PCRE and in JavaScript. */
export const toExactPattern = (name: string) => `${toPrefixPattern(name)}$`

/** Returns a pattern that matches names with this prefix, both in PCRE and in JavaScript. */
export const toPrefixPattern = (prefix: string) => `^${prefix.replaceAll(/[\\^$.*+?()[\]{}|]/g, '\\$&')}`

/** RabbitMQ rejects a longer pattern from 4.2.8 and 4.3.2 on. */
export const maxPatternBytes = 1024

/** Joins the patterns of `items` with `|`, into as many patterns as the broker's size limit requires. */
export function joinPatterns<T>(items: readonly T[], toPattern: (item: T) => string) {
  const groups: {pattern: string; items: [T, ...T[]]}[] = []
  for (const item of items) {
    const last = groups.at(-1)
    const joined = `${last?.pattern}|${toPattern(item)}`
    if (last && Buffer.byteLength(joined) <= maxPatternBytes) {
      last.pattern = joined
      last.items.push(item)
    } else groups.push({pattern: toPattern(item), items: [item]})
  }
  return groups
}

/** Returns one character per UTF-8 byte. ASCII, the common case, needs no conversion. */
const toByteString = (text: string) => (isAscii(text) ? text : Buffer.from(text, 'utf8').toString('latin1'))

const isAscii = (text: string) => !/[\x80-\uffff]/.test(text)

/** Extracts the reason from the error of a regular expression, whose message begins by repeating the pattern. */
const getReason = (error: unknown) => (error as Error).message.split(': ').at(-1)
