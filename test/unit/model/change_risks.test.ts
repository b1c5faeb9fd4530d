import {describe, expect, it} from 'vitest'
import type {JsonObject} from '../../../src/lib/json.ts'
import type {Queue} from '../../../src/model/queue.ts'
import {countOf} from '../../../src/model/queue_counts.ts'
import {findChangeRisks} from '../../../src/model/risks/changes.ts'
import {VhostState} from '../../../src/model/vhost_state.ts'

/** What a queue of this type loses if its policy changes. */
function lossFrom(before: JsonObject, after: JsonObject, extra: Partial<Queue> = {}, version = '4.0.5') {
  const queue = {vhost: '/', name: 'q', type: 'stream', arguments: {}, ...extra} as Queue
  const toRules = (definition: JsonObject) => ({
    policies: [{vhost: '/', name: 'p', pattern: '', 'apply-to': 'all', priority: 0, definition}],
    operatorPolicies: [],
    version,
  })
  const volumes = new Map([['q', {messages: countOf(queue), bytes: 'unknown'} as const]])
  const state = new VhostState({
    vhost: '/',
    rules: toRules(before),
    queues: new Map([['q', queue]]),
    hasAllQueues: true,
    volumes,
  })
  return findChangeRisks(state, state.withChanges({rules: toRules(after)}), 'q')[0]
}

describe('a queue', () => {
  it('that is a stream loses old messages if its maximum age is reduced', () => {
    expect(lossFrom({'max-age': '1M'}, {'max-age': '7D'})).toMatchObject({
      fields: [{path: 'max-age', from: '1M', to: '7D'}],
    })
    expect(lossFrom({'max-age': '24h'}, {'max-age': '1D'})).toBeUndefined()
    expect(lossFrom({}, {'max-age': '7D'}, {arguments: {'x-max-age': '2D'}})).toBeUndefined()
  })

  it('of type quorum has a delivery limit of 20 from 4.0 on, unless it is negative', () => {
    const quorum = {type: 'quorum'}
    expect(lossFrom({}, {'delivery-limit': 50}, quorum)).toBeUndefined()
    expect(lossFrom({}, {'delivery-limit': 50}, quorum, '3.13.7')).toBeDefined()
    expect(lossFrom({'delivery-limit': -1}, {}, quorum)).toBeDefined()
  })

  it('takes its overflow behaviour from its policy or, if it is classic, from its argument', () => {
    const extra = {arguments: {'x-overflow': 'reject-publish'}, messages: 9}
    const definition = {'max-length': 5, overflow: 'drop-head'}
    expect(lossFrom({}, definition, {type: 'quorum', ...extra})).toMatchObject({messages: 4})
    expect(lossFrom({}, definition, {type: 'classic', ...extra})).toBeUndefined()
  })
})
