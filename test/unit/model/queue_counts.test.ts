import {describe, expect, it} from 'vitest'

import {countOf, describeOutage, isElecting, sumOf} from '../../../src/model/queue_counts.ts'
import {findSources} from '../../helpers/source_files.ts'

const quorum = {type: 'quorum', state: 'running', members: ['a', 'b', 'c']}

describe('the count of a queue', () => {
  it.each([
    [{state: 'running', messages: 0}, 0],
    [{state: 'flow', messages: 7}, 7],
    [{...quorum, online: ['a', 'b'], messages: 7}, 7],
    [{state: 'running'}, 'unknown'],
    [{state: 'down'}, 'unknown'],
    [{state: 'crashed', messages: 0}, 'unknown'],
    [{...quorum, state: 'minority', messages: 0}, 'unknown'],
    [{...quorum, online: ['a'], messages: 0}, 'unknown'],
  ])('%j is %s', (queue, count) => {
    expect(countOf(queue)).toBe(count)
  })

  it('makes a sum unknown', () => {
    expect([sumOf([]), sumOf([1, 2]), sumOf([1, 'unknown', 2])]).toEqual([0, 3, 'unknown'])
  })

  it('is explained by the members that are offline', () => {
    expect(describeOutage({vhost: '/', name: 'q', ...quorum, online: ['a']})).toBe(
      "queue 'q' in vhost '/' has lost quorum (offline: b, c)",
    )
  })

  it('returns soon if only the leader is missing', () => {
    const down = {...quorum, state: 'down'}
    expect([['a', 'b'], ['a'], []].map((online) => isElecting({...down, online}))).toEqual([true, false, false])
  })

  it('has no default anywhere in the source', () => {
    const defaulted = /(?<!#)\b(?:messages|message_bytes)(?:: \w+)? (?:= 0[,}]|(?:\?\?|\|\|) 0)/
    for (const sample of ['queue.messages ?? 0', '{message_bytes: bytes = 0}']) expect(sample).toMatch(defaulted)
    expect(findSources(defaulted)).toEqual([])
  })
})
