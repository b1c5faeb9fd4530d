import {describe, expect, it} from 'vitest'
import {diffDefinitions, findLosses, readClaim, type Tally, tally} from '../../chaos/check.ts'
import {planRound} from '../../chaos/plan.ts'
import {type Definitions, defineTopology} from '../../chaos/topology.ts'

type Ids = Record<string, string[]>
const toHistory = (confirmed: Ids, delivered: Ids) => ({
  confirmed: new Map(Object.entries(confirmed)),
  delivered: new Map(Object.entries(delivered)),
})
const losing = (lost: Ids): Tally => ({confirmed: 10, duplicated: 0, unreachable: 0, lost})

describe('the checks of a chaos round', () => {
  it('counts by ID, so that neither a duplicate nor an unconfirmed message hides a loss', () => {
    const history = toHistory({q1: ['a', 'b', 'c']}, {q1: ['a', 'a', 'c', 'unconfirmed']})
    expect(tally(history)).toEqual({confirmed: 3, duplicated: 1, unreachable: 0, lost: {q1: ['b']}})
  })

  it('distinguishes messages that are still on the broker from lost ones', () => {
    const [confirmed, remaining] = [new Map([['q1', ['a', 'b']]]), new Map([['q1', ['a']]])]
    expect(tally({confirmed, delivered: new Map(), remaining})).toMatchObject({unreachable: 1, lost: {q1: ['b']}})
  })

  it('counts a message in another queue as lost, unless it was to be moved there', () => {
    const history = toHistory({q1: ['a', 'b']}, {q1: ['a'], q2: ['a', 'b']})
    expect(tally(history).lost).toEqual({q1: ['b']})
    expect(tally(history, {q1: 'q2'})).toEqual({confirmed: 2, duplicated: 1, unreachable: 0, lost: {}})
  })

  it.each<[string, Ids, number]>([
    ['nothing', {}, 1],
    ['messages of another queue', {q2: ['x', 'y', 'z']}, 1],
    ['far fewer', {q1: ['x']}, 1],
    ['about as many', {q1: ['x', 'y']}, 0],
  ])('classifies a loss when the control queues lost %s', (_, lost, problemCount) => {
    expect(findLosses(losing({q1: ['a', 'b', 'c']}), losing(lost))).toHaveLength(problemCount)
  })

  const planned = defineTopology(planRound(1, 1), 'app', '3.13.7')

  it.each<[string, Partial<Definitions>, RegExp]>([
    ['a missing binding', {bindings: planned.bindings.slice(1)}, /^missing: binding ingress/],
    ['a user who is still blocked', {users: [{name: 'app', limits: {'max-connections': 0}}]}, /^unexpected: limits/m],
    ['lost permissions', {permissions: planned.permissions.slice(0, 1)}, /^missing: permissions app/],
    ['lost topic permissions', {topic_permissions: []}, /^missing: topic permissions app/],
    ['a queue of another type', {queues: planned.queues.map((it) => ({...it, type: 'stream'}))}, /stream queue q1/],
  ])('finds %s', (_, change, pattern) => {
    expect(diffDefinitions(planned, planned)).toEqual([])
    expect(diffDefinitions(planned, {...planned, ...change}).join('\n')).toMatch(pattern)
  })

  it.each([
    [0, '', 'done'],
    [2, '', 'unchanged'],
    [69, 'Error: nothing was changed: the node is down', 'unchanged'],
    [3, '', 'incomplete'],
    [null, '', 'incomplete'],
    [70, '', 'invalid'],
  ])('reads exit code %s with "%s" as %s', (exitCode, output, claim) => {
    expect(readClaim({exitCode, output})).toBe(claim)
  })
})
