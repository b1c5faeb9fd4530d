import {describe, expect, it} from 'vitest'
import {compareSettings} from '../../../../src/model/behaviour/compare.ts'
import {derivePreservingPolicies} from '../../../../src/model/behaviour/policies.ts'
import type {QueueDefinition} from '../../../../src/model/behaviour/settings.ts'
import type {NamedPolicy} from '../../../../src/model/policy.ts'
import {createPolicy, createQueue, createState, listLossyFeatures} from './queues.ts'

interface Vhost {
  version?: string
  policies?: NamedPolicy[]
  operatorPolicies?: NamedPolicy[]
  otherQueues?: QueueDefinition[]
  includesFutureQueues?: boolean
}

/** Returns the policies for a conversion, and the settings that change in spite of them. */
function convert(queues: QueueDefinition[], vhost: Vhost) {
  const {
    version = '3.13.7',
    policies = [],
    operatorPolicies = [],
    otherQueues = [],
    includesFutureQueues = false,
  } = vhost
  const rules = {version, policies, operatorPolicies}
  const transitions = queues.map((queue) => ({before: {queue, rules}, after: {...queue, type: 'quorum'}}))
  const existingQueues = [...queues, ...otherQueues]
  const derived = derivePreservingPolicies(transitions, {vhost: '/', rules, existingQueues, includesFutureQueues})
  const changes = transitions.flatMap(({before, after: queue}) => {
    const after = createState(queue, version, [...policies, ...derived], operatorPolicies)
    const lossy = listLossyFeatures(before, after)
    return compareSettings(before, after).map(
      ({feature, impact}) => `${lossy.includes(feature) ? 'loss' : impact} ${feature}`,
    )
  })
  return {derived, changes}
}

const classic = (name: string, args = {}) => createQueue('classic', args, name)
const mirrored = {'ha-mode': 'all'}
const limited = createPolicy('all', {...mirrored, 'max-length': 5})
const unlimited = createPolicy('big', mirrored, {pattern: '^big', priority: 1})

describe('derivePreservingPolicies', () => {
  it('adds nothing if the settings stay', () => {
    const policies = [unlimited, createPolicy('ttl', {'message-ttl': 9}, {pattern: '^a'})]
    expect(convert([classic('big'), classic('a'), classic('b')], {policies})).toEqual({derived: [], changes: []})
  })

  it.each(['3.10.8', '3.13.7'])('keeps a queue unlimited whose policy only mirrors it, on %s', (version) => {
    expect(convert([classic('big'), classic('small')], {version, policies: [limited, unlimited]})).toMatchObject({
      derived: [
        {name: 'all-quorum', pattern: '.*', definition: {'max-length': 5}},
        {name: 'big-quorum', pattern: '^big', definition: {'max-in-memory-length': 0}},
      ],
      changes: [],
    })
  })

  it.each<[string, NamedPolicy, NamedPolicy]>([
    ['3.13.7', limited, unlimited],
    ['3.13.7', createPolicy('all', {'max-length': 5}), unlimited],
    ['4.2.5', createPolicy('all', {'max-length': 5}), {...unlimited, definition: {'message-ttl': 9}}],
  ])('on %s, gives no limit to a queue that is declared later and would have had none', (version, ...policies) => {
    const {derived} = convert([classic('a')], {version, policies, includesFutureQueues: true})
    const before = createState(classic('big'), version, policies)
    const after = createState(createQueue('quorum', {}, 'big'), version, [...policies, ...derived])
    expect(compareSettings(before, after)).toEqual([])
  })

  it('names the queues if a copy would override a policy for quorum queues', () => {
    const quorumPolicy = createPolicy('own', {'max-length': 9}, {pattern: '^qq', 'apply-to': 'quorum_queues'})
    expect(convert([classic('a')], {policies: [limited, quorumPolicy]})).toMatchObject({
      derived: [{pattern: '^a$'}],
      changes: [],
    })
  })

  it('names the queues if a copy would affect a quorum queue that exists', () => {
    const otherQueues = [createQueue('quorum', {}, 'other')]
    expect(convert([classic('a.b'), classic('c')], {policies: [limited], otherQueues})).toMatchObject({
      derived: [{pattern: '^a\\.b$|^c$', 'apply-to': 'quorum_queues', definition: {'max-length': 5}}],
      changes: [],
    })
  })

  it.each([
    ['reject-publish-dlx in a policy', {}, {'max-length': 3, overflow: 'reject-publish-dlx'}],
    ['reject-publish-dlx as an argument', {'x-overflow': 'reject-publish-dlx'}, {'max-length': 3}],
    [
      'an overflow argument that a policy would override',
      {'x-overflow': 'reject-publish'},
      {'max-length': 3, overflow: 'drop-head'},
    ],
    ['an expiry argument that a policy would override', {'x-expires': 5000}, {expires: 9000}],
  ])('preserves %s', (_, args, definition) => {
    const {derived, changes} = convert([classic('a', args)], {policies: [createPolicy('p', definition)]})
    expect({count: derived.length, changes}).toEqual({count: 1, changes: []})
  })

  it('leaves a limit of an operator policy to the comparison', () => {
    const operatorPolicies = [unlimited, createPolicy('cap', {'max-length': 5})]
    expect(convert([classic('big')], {operatorPolicies})).toEqual({derived: [], changes: ['loss max-length']})
  })

  it('respects a pair of policies for both queue types', () => {
    const policies = [
      createPolicy('old', {'max-length': 5}, {'apply-to': 'classic_queues'}),
      createPolicy('new', {'max-length': 9}, {'apply-to': 'quorum_queues'}),
    ]
    expect(convert([classic('a')], {policies})).toEqual({derived: [], changes: ['notice max-length']})
  })

  it('disables the default delivery limit, but not one that the user has set', () => {
    const policies = [createPolicy('poison', {'delivery-limit': 3}, {pattern: '^b'})]
    expect(convert([classic('a'), classic('b')], {version: '4.2.5', policies})).toMatchObject({
      derived: [{name: 'a-quorum', pattern: '^a$', priority: -1, definition: {'delivery-limit': -1}}],
      changes: ['loss delivery-limit'],
    })
  })

  it('uses one pattern for a whole virtual host, and short lists of names otherwise', () => {
    const queues = Array.from({length: 250}, (_, index) => classic(`ä.${index}`))
    expect(convert(queues, {version: '4.2.5', includesFutureQueues: true}).derived).toMatchObject([{pattern: '.*'}])
    const {derived, changes} = convert(queues, {version: '4.2.5'})
    expect({names: derived.map(({name}) => name), changes}).toEqual({
      names: ['converted-quorum', 'converted-quorum-2', 'converted-quorum-3'],
      changes: [],
    })
    for (const {pattern} of derived) expect(Buffer.byteLength(pattern)).toBeLessThanOrEqual(1024)
  })
})
