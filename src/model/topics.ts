/** A routing key or a topic pattern, split at its dots. */
export type Words = readonly string[]

/** Splits a routing key or a topic pattern. The empty key has no words, so `*` does not match it. */
export const toWords = (text: string): Words => (text === '' ? [] : text.split('.'))

/** Whether a topic pattern matches a routing key. `*` stands for exactly one word, and `#` for zero or more. */
export const matchesKey = (pattern: Words, key: Words): boolean => matchesWords(pattern, key, () => true)

/**
 * Whether the topic pattern `pattern` matches every routing key that the pattern `other` matches. `true` is always right,
 * but the result may be a false negative for equivalent patterns such as `*.#` and `#.*`.
 */
export const includesPattern = (pattern: Words, other: Words): boolean =>
  matchesWords(pattern, other, (word) => word !== '#')

function matchesWords(pattern: Words, words: Words, isOneWord: (word: string) => boolean): boolean {
  const matchesWord = (left?: string, right?: string) =>
    right !== undefined && (left === '*' ? isOneWord(right) : left === right)
  // Up to the first `#`, the words pair up, as do the last words unless the pattern ends with `#`. That decides most comparisons.
  let start = 0
  for (; start < pattern.length && pattern[start] !== '#'; start++)
    if (!matchesWord(pattern[start], words[start])) return false
  if (isFinalHash(pattern, start)) return true
  if (start < pattern.length && pattern.at(-1) !== '#' && !matchesWord(pattern.at(-1), words.at(-1))) return false
  return walk(pattern.slice(start), words.slice(start), (left, right) => {
    if (left === '#') return [skipLeft, skipRight]
    return matchesWord(left, right) ? [skipBoth] : []
  })
}

/** Whether some routing key matches both topic patterns. */
export function overlapsPattern(pattern: Words, other: Words): boolean {
  let start = 0
  for (; (pattern[start] ?? '#') !== '#' && (other[start] ?? '#') !== '#'; start++)
    if (!overlapsWord(pattern[start], other[start])) return false
  if (isFinalHash(pattern, start) || isFinalHash(other, start)) return true
  // Each pattern can absorb the whole of the other, as `a.#` and `#.b` both match `a.b`.
  if ((pattern[start] === '#' && other.at(-1) === '#') || (other[start] === '#' && pattern.at(-1) === '#')) return true
  return walk(pattern.slice(start), other.slice(start), (left, right) => {
    if (left === '#' || right === '#') return [skipLeft, skipRight]
    return overlapsWord(left, right) ? [skipBoth] : []
  })
}

const overlapsWord = (left?: string, right?: string) => left === '*' || right === '*' || left === right

const isFinalHash = (pattern: Words, index: number) => index === pattern.length - 1 && pattern[index] === '#'

type Step = readonly [left: number, right: number]

const skipLeft: Step = [1, 0]
const skipRight: Step = [0, 1]
const skipBoth: Step = [1, 1]

/**
 * Returns whether the steps can reach the ends of both sides. Each pair of positions is tried only once, so many `#`
 * wildcards do not take exponential time.
 */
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

/** Any further words are treated as one `#`, to limit the cost of a search. */
const maxIndexedWords = 8

const toIndexedWords = (key: string): Words => {
  const words = toWords(key)
  return words.length > maxIndexedWords ? [...words.slice(0, maxIndexedWords), '#'] : words
}

/** A trie of routing keys and topic patterns. An exchange may have a binding for each of thousands of queues. */
export class TopicTrie<T> {
  readonly #children = new Map<string, TopicTrie<T>>()
  readonly #items: T[] = []
  readonly word: string

  constructor(word = '') {
    this.word = word
  }

  add(key: string, item: T): void {
    let node: TopicTrie<T> = this
    for (const word of toIndexedWords(key)) node = node.#children.getOrInsertComputed(word, () => new TopicTrie(word))
    node.#items.push(item)
  }

  /** Returns the items whose key or pattern may match the same message as `key`, including false positives. */
  findCandidates(key: string): T[] {
    // Iterating over a Set also visits the elements added during the iteration.
    const withEmptyMatches = (nodes: Set<TopicTrie<T>>, isHash: boolean) => {
      for (const node of nodes)
        for (const child of isHash ? node.#children.values() : [node.#children.get('#')]) if (child) nodes.add(child)
      return nodes
    }
    let nodes = withEmptyMatches(new Set([this]), false)
    for (const word of toIndexedWords(key)) {
      const advance = (node: TopicTrie<T>) => {
        const children =
          word === '*' ? [...node.#children.values()] : [word, '*'].flatMap((each) => node.#children.get(each) ?? [])
        return node.word === '#' ? [node, ...children] : children
      }
      nodes = withEmptyMatches(word === '#' ? nodes : new Set([...nodes].flatMap(advance)), word === '#')
    }
    return [...nodes].flatMap((node) => node.#items)
  }
}
