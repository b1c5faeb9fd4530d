import {describe, expect, it} from 'vitest'
import {
  mergeDefinitions,
  type PolicyTarget,
  resolveEffectivePolicy,
  resolvePossiblePolicies,
} from '../../../src/model/effective_policy.ts'
import type {NamedPolicy} from '../../../src/model/policy.ts'

/** A policy that every queue and exchange matches, unless it is overridden. */
const policy = (
  name: string,
  definition: NamedPolicy['definition'],
  extra: Partial<NamedPolicy> = {},
): NamedPolicy => ({
  vhost: '/',
  name,
  pattern: '',
  'apply-to': 'all',
  priority: 0,
  definition,
  ...extra,
})

const orders = {queue: 'orders', type: 'classic'}
const nameFor = (target: PolicyTarget, policies: NamedPolicy[], version = '4.0.5') =>
  resolveEffectivePolicy(target, {policies, operatorPolicies: [], version}).policy?.name

describe('the effective policy', () => {
  it('is the one with the highest priority that matches', () => {
    const all = [
      policy('low', {'max-length': 1}, {priority: -1}),
      policy('high', {'max-length': 2}, {priority: 10, pattern: '^ord'}),
      policy('higher', {'max-length': 3}, {priority: 11, pattern: '^invoices'}),
    ]
    expect(nameFor(orders, all)).toBe('high')
    expect(nameFor({queue: 'invoices', type: 'classic'}, all)).toBe('higher')
    expect(nameFor({queue: 'others', type: 'classic'}, all)).toBe('low')
    expect(nameFor(orders, [])).toBeUndefined()
  })

  it('depends on apply-to', () => {
    const listMatching = (target: PolicyTarget) =>
      ['all', 'queues', 'exchanges', 'classic_queues', 'quorum_queues', 'streams'].filter((to) =>
        nameFor(target, [policy('p', {'max-length-bytes': 1}, {'apply-to': to})]),
      )
    expect(listMatching({exchange: 'orders'})).toEqual(['all', 'exchanges'])
    expect(listMatching(orders)).toEqual(['all', 'queues', 'classic_queues'])
    expect(listMatching({queue: 'orders', type: 'quorum'})).toEqual(['all', 'queues', 'quorum_queues'])
    expect(listMatching({queue: 'orders', type: 'stream'})).toEqual(['all', 'queues', 'streams'])
  })

  it('skips a policy with a setting that the type of queue does not have', () => {
    const all = [
      policy('lazy', {'queue-mode': 'lazy', 'message-ttl': 5}, {priority: 5}),
      policy('located', {'queue-leader-locator': 'balanced'}, {priority: 4}),
      policy('short', {'max-length': 5}),
    ]
    expect(nameFor(orders, all)).toBe('lazy')
    expect(nameFor({queue: 'orders', type: 'quorum'}, all)).toBe('located')
    expect(nameFor({exchange: 'orders'}, all)).toBe('lazy')
    expect(nameFor(orders, all.slice(1), '3.10.8')).toBe('short')
    expect(nameFor(orders, all.slice(1), '4.0.5')).toBe('located')
  })

  it('sets no more than the operator policy allows', () => {
    const policies = [policy('p', {'max-length': 10, 'message-ttl': 10, overflow: 'drop-head', expires: 5})]
    const operatorPolicies = [
      policy('o', {'max-length': 5, 'message-ttl': 20, overflow: 'reject-publish', 'max-length-bytes': 9}),
    ]
    expect(resolveEffectivePolicy(orders, {policies, operatorPolicies, version: '4.0.5'})).toEqual({
      policy: policies[0],
      operatorPolicy: operatorPolicies[0],
      definition: {'max-length': 5, 'message-ttl': 10, overflow: 'reject-publish', expires: 5, 'max-length-bytes': 9},
    })
  })

  it('has a delivery limit if one of the two sets one: a negative limit means unlimited', () => {
    const limit = (policyLimit: number, operator: number) => {
      const rules = {
        policies: [policy('p', {'delivery-limit': policyLimit})],
        operatorPolicies: [policy('o', {'delivery-limit': operator})],
      }
      return resolveEffectivePolicy({queue: 'q', type: 'quorum'}, {...rules, version: '4.0.5'}).definition[
        'delivery-limit'
      ]
    }
    expect([limit(3, 5), limit(-1, 5), limit(3, -1)]).toEqual([3, 5, 3])
  })

  it('may be any of those with the same priority', () => {
    const all = [policy('b', {expires: 2}), policy('a', {expires: 1}), policy('low', {expires: 3}, {priority: -1})]
    const possible = resolvePossiblePolicies(orders, {policies: all, operatorPolicies: [], version: '4.0.5'})
    expect(possible.map(({definition}) => definition)).toEqual([{expires: 1}, {expires: 2}])
  })

  it('may be one whose pattern cannot be parsed, or the next one', () => {
    const all = [policy('odd', {expires: 1}, {pattern: '(?R)', priority: 1}), policy('next', {expires: 2})]
    const possible = (policies: NamedPolicy[]) =>
      resolvePossiblePolicies(orders, {policies, operatorPolicies: [], version: '4.0.5'}).map(
        (each) => each.policy?.name,
      )
    expect(possible(all)).toEqual(['odd', 'next'])
    expect(possible(all.slice(0, 1))).toEqual(['odd', undefined])
  })
})

it('merges the retry delays of a policy and an operator policy into the narrower range', () => {
  const narrow = {'delayed-retry-min': 5, 'delayed-retry-max': 6}
  expect(mergeDefinitions(narrow, {'delayed-retry-min': 1, 'delayed-retry-max': 9})).toEqual(narrow)
})

it.each([
  ['ha-mode', 'all', 'exactly'],
  ['ha-mode', 'exactly', 'nodes'],
  ['ha-params', 3, 2],
  ['ha-params', 1, ['a', 'b']],
  ['ha-params', ['a', 'b'], ['c']],
])('%s: %j takes precedence over %j, whichever is in the operator policy', (key, winner, loser) => {
  expect(mergeDefinitions({[key]: winner}, {[key]: loser})).toEqual({[key]: winner})
  expect(mergeDefinitions({[key]: loser}, {[key]: winner})).toEqual({[key]: winner})
})
