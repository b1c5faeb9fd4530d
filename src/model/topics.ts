/** A routing key or a topic pattern, split at its dots. */
export type Words = readonly string[]

/** Splits a routing key or a topic pattern. The empty key has no words, so `*` does not match it. */
export const toWords = (text: string): Words => (text === '' ? [] : text.split('.'))

/** Whether a topic pattern matches a routing key. `*` stands for exactly one word, and `#` for zero or more. */
export const matchesKey = (pattern: Words, key: Words): boolean => matchesWords(pattern, key, () => true)

/** Whether a topic pattern matches every key that another one matches. May be `false` for pairs such as `*.#` and `#.*`. */
export const includesPattern = (pattern: Words, other: Words): boolean =>
  matchesWords(pattern, other, (word) => word !== '#')

function matchesWords(pattern: Words, words: Words, isOneWord: (word: string) => boolean): boolean {
  return walk(pattern, words, (left, right) => {
    if (left === '#') return [skipLeft, skipRight]
    return right !== undefined && (left === '*' ? isOneWord(right) : left === right) ? [skipBoth] : []
  })
}

/** Whether some routing key matches both topic patterns. */
export function overlapsPattern(pattern: Words, other: Words): boolean {
  return walk(pattern, other, (left, right) => {
    if (left === '#' || right === '#') return [skipLeft, skipRight]
    return left === '*' || right === '*' || left === right ? [skipBoth] : []
  })
}

type Step = readonly [left: number, right: number]

const skipLeft: Step = [1, 0]
const skipRight: Step = [0, 1]
const skipBoth: Step = [1, 1]

/** Whether the allowed steps lead to the end of both lists. Each position is tried once, so many `#` stay cheap. */
function walk(left: Words, right: Words, listSteps: (left?: string, right?: string) => Step[]): boolean {
  const width = right.length + 1
  const reached = new Set([0])
  // Iterating over a Set also visits the elements added during the iteration.
  for (const position of reached) {
    const [i, j] = [Math.floor(position / width), position % width]
    if (i === left.length && j === right.length) return true
    for (const [di, dj] of listSteps(left[i], right[j]))
      if (i + di <= left.length && j + dj <= right.length) reached.add(position + di * width + dj)
  }
  return false
}

const maxPrefixWords = 8

/** Lists the prefixes of a key that have no wildcard, shortest first. The last one of a pattern is one of each key that it matches. */
export function listPrefixes(key: string): Words[] {
  const words = toWords(key).slice(0, maxPrefixWords)
  const length = [...words, '#'].findIndex((word) => word === '*' || word === '#')
  return Array.from({length: length + 1}, (_, end) => words.slice(0, end))
}
