import * as fc from 'fast-check'
import {describe, expect, it} from 'vitest'
import {Routing} from '../../../src/model/routing.ts'
import {includesPattern, matchesKey, overlapsPattern, TopicTrie, toWords} from '../../../src/model/topics.ts'

describe('TopicTrie', () => {
  const keys = fc
    .array(fc.constantFrom('a', 'b', '', '*', '#'), {maxLength: 11, size: 'max'})
    .map((words) => words.join('.'))

  it('finds every key that overlaps a pattern', async () => {
    const findsAll = (stored: string[], pattern: string) => {
      const trie = new TopicTrie<string>()
      for (const key of stored) trie.add(key, key)
      const overlapping = stored.filter((key) => overlapsPattern(toWords(key), toWords(pattern)))
      expect(trie.findCandidates(pattern)).toEqual(expect.arrayContaining(overlapping))
    }
    await fc.assert(fc.property(fc.array(keys), keys, findsAll), {seed: 1, numRuns: 2000})
  })
})

it('short topic patterns match, overlap and include each other as their regular expressions do', () => {
  const listUpTo = (length: number, words: string[]): string[][] =>
    length === 0 ? [[]] : [[], ...listUpTo(length - 1, words).flatMap((rest) => words.map((word) => [word, ...rest]))]
  const keys = listUpTo(4, ['a', 'b'])
  const patterns = listUpTo(3, ['a', 'b', '*', '#']).map((words) => {
    const expression = new RegExp(`^${words.join('').replaceAll('*', '.').replaceAll('#', '.*')}$`)
    return {words, matched: keys.filter((key) => expression.test(key.join('')))}
  })
  for (const {words, matched} of patterns) {
    const isMatched = (key: string[]) => matched.includes(key)
    expect(keys.filter((key) => matchesKey(words, key))).toEqual(matched)
    expect(patterns.filter((other) => overlapsPattern(words, other.words) !== other.matched.some(isMatched))).toEqual(
      [],
    )
    expect(patterns.filter((other) => includesPattern(words, other.words) && !other.matched.every(isMatched))).toEqual(
      [],
    )
  }
})

describe('following the dead letters of every queue through a topic exchange with a binding for each', () => {
  /** Counts how often the routing keys of the bindings are read. */
  function countReads(queueCount: number, bindingKey: string, messageKey: string): number {
    let readCount = 0
    const numbers = Array.from({length: queueCount}, (_, index) => String(index))
    const bindings = numbers.map((number) => ({
      ...({source: 'failed', destination: `failed-${number}`, destination_type: 'queue', arguments: {}} as const),
      get routing_key() {
        readCount++
        return bindingKey.replace('N', number)
      },
    }))
    const routing = new Routing({exchanges: [{name: 'failed', type: 'topic', arguments: {}}], bindings, policies: []})
    for (const number of numbers) {
      const key = messageKey.replace('N', number)
      const messages = /[*#]/.test(key) ? {keyPattern: key} : {routingKey: key}
      expect([...routing.findReachableQueues('failed', messages)]).toEqual([`failed-${number}`])
    }
    return readCount
  }

  it.each([
    ['orders.N', 'orders.N'],
    ['orders.N.#', 'orders.N.paid'],
    ['orders.N.#', 'orders.N.*'],
    ['*.N', 'orders.N'],
    ['#.N', 'eu.orders.N'],
  ])('is linear for the binding key %s and messages with %s', (bindingKey, messageKey) => {
    expect(countReads(400, bindingKey, messageKey)).toBe(2 * countReads(200, bindingKey, messageKey))
  })
})
