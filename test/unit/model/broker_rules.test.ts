import {describe, expect, it} from 'vitest'
import type {JsonObject} from '../../../src/lib/json.ts'
import {findArrivalRisks} from '../../../src/model/risks/arrivals.ts'
import {findChangeRisks} from '../../../src/model/risks/changes.ts'
import {findRefusal} from '../../../src/model/risks/exemptions.ts'
import {findExchangeRisks} from '../../../src/model/risks/routes.ts'
import {VhostState} from '../../../src/model/vhost_state.ts'

/** The definition of the policy of each object. */
type Settings = Record<string, JsonObject>

const names = ['a', 'b', 'c']
const deadLetterTo = (key: string) => ({'dead-letter-exchange': '', 'dead-letter-routing-key': key})
const toQueue = (name: string, type: string) => ({name, type, durable: true, auto_delete: false, arguments: {}})
const toRules = (settings: Settings) => ({
  policies: Object.entries(settings).map(([name, definition]) => ({
    vhost: '/',
    name,
    pattern: `^${name}$`,
    'apply-to': 'all',
    priority: 0,
    definition,
  })),
  operatorPolicies: [],
  version: '4.2.5',
})

/** Each queue has one message. Exchange `e` has no bindings, and `f` routes to `b`. */
const createState = (settings: Settings, type = 'classic') =>
  new VhostState({
    vhost: '/',
    rules: toRules(settings),
    queues: new Map(names.map((name) => [name, {...toQueue(name, type), messages: 1}])),
    hasAllQueues: true,
    consumers: new Map(names.map((name) => [name, 0])),
    topology: {
      exchanges: ['e', 'f'].map((name) => ({name, type: 'fanout', arguments: {}})),
      bindings: [{source: 'f', destination: 'b', destination_type: 'queue', routing_key: '', arguments: {}}],
    },
  })

function findPolicyRisks(settings: Settings, changes: Settings, type?: string) {
  const before = createState(settings, type)
  const after = before.withChanges({rules: toRules({...settings, ...changes})})
  return [...names.flatMap((name) => findChangeRisks(before, after, name)), ...findExchangeRisks(before, after, 'e')]
}

describe('the losses that the model tests have shown on a broker', () => {
  it('copies of rejected publishes overflow a dead-letter queue', () => {
    const a = {'max-length': 1, overflow: 'reject-publish-dlx', ...deadLetterTo('b')}
    const find = (b: JsonObject) => findArrivalRisks(createState({a, b}), 'a', {messages: 1, bytes: 1})
    expect(find({'max-length': 1})).toMatchObject([{cause: 'flooding'}])
    expect(find({'message-ttl': 1})).toEqual([])
  })

  it.each<[string, Settings]>([
    ['dead-letter-route', {a: deadLetterTo('b')}],
    ['alternate-exchange', {e: {'alternate-exchange': 'f'}}],
  ])('a new %s overflows its target', (cause, changes) => {
    expect(findPolicyRisks({b: {'max-length': 1}}, changes)).toMatchObject([{cause, isBelowLimit: false}])
    expect(findPolicyRisks({b: {'max-length': 2}}, changes)).toMatchObject([{cause, isBelowLimit: true}])
    expect(findPolicyRisks({}, changes)).toEqual([])
  })

  it('dead letters leave a queue with a length limit for one that drops them sooner', () => {
    const find = (c: JsonObject) =>
      findPolicyRisks({a: deadLetterTo('b'), b: {'max-length': 100}, c}, {a: deadLetterTo('c')})
    expect(find({'message-ttl': 30})).toMatchObject([{cause: 'dead-letter-route', delayMs: 30, isBelowLimit: false}])
    expect(find({'max-length': 100})).toMatchObject([{isBelowLimit: true}])
    expect(find({})).toEqual([])
  })

  it('a dead-letter queue starts to reject messages', () => {
    const a = deadLetterTo('b')
    const rejectAt = (limit: number) => ({b: {'max-length': limit, overflow: 'reject-publish'}})
    expect(findPolicyRisks({a}, rejectAt(1))).toMatchObject([
      {name: 'a', cause: 'dead-letter-route', isBelowLimit: false},
    ])
    expect(findPolicyRisks({a}, rejectAt(2))).toMatchObject([{isBelowLimit: true}])
    expect(findPolicyRisks({a, ...rejectAt(1)}, rejectAt(2))).toEqual([])
  })

  it('a queue holds unroutable at-least-once dead letters', () => {
    const holdFor = (key: string) => ({
      a: {...deadLetterTo(key), overflow: 'reject-publish', 'dead-letter-strategy': 'at-least-once'},
    })
    const replace = (state: VhostState) =>
      findChangeRisks(state, state.withChanges({declaredQueues: [toQueue('a', 'quorum')]}), 'a')
    expect(replace(createState(holdFor('missing'), 'quorum'))).toMatchObject([{cause: 'dead-letter-strategy'}])
    const risks = replace(createState(holdFor('missing'), 'quorum'))
    expect([findRefusal('replace', risks), findRefusal('migrate', risks)]).toEqual([expect.any(String), undefined])
    expect(findRefusal('migrate', findPolicyRisks(holdFor('b'), {a: deadLetterTo('b')}, 'quorum'))).toContain(
      'at-most-once',
    )
    expect(replace(createState(holdFor('b'), 'quorum'))).toEqual([])
    const rerouted = findPolicyRisks({...holdFor('missing'), b: {'message-ttl': 30}}, holdFor('b'), 'quorum')
    expect(rerouted).toMatchObject([{cause: 'dead-letter-route', delayMs: 30}])
  })

  it.each([
    ['4.2.5', []],
    ['4.3.0', [{cause: 'max-length-bytes'}]],
  ])('a quorum queue counts headers toward its size limit from 4.3 on: %s', (version, expected) => {
    const rules = {...toRules({a: {'max-length-bytes': 15}}), version}
    const before = createState({}).withFacts({rules, volumes: new Map([['a', {messages: 1, bytes: 10}]])})
    const after = before.withChanges({declaredQueues: [toQueue('a', 'quorum')]})
    expect(findArrivalRisks(after, 'a', {messages: 1, bytes: 10})).toMatchObject(expected)
    expect(findChangeRisks(before, after, 'a')).toMatchObject([...expected, {cause: 'delivery-limit'}])
  })
})

it('sees that dead letters overflow a queue behind a delay queue, although another queue keeps them', () => {
  const find = (c: JsonObject) => {
    const a = {'message-ttl': 1, 'dead-letter-exchange': 'f'}
    const state = createState({a, b: {'message-ttl': 1, ...deadLetterTo('c')}, c})
    const bindings = state.topology.bindings.flatMap((each) => [each, {...each, destination: 'archive'}])
    const withArchive = state.withChanges({declaredQueues: [toQueue('archive', 'classic')], bindings})
    return findArrivalRisks(withArchive, 'a', {messages: 1, bytes: 1})
  }
  expect(find({'max-length': 1})).toMatchObject([{cause: 'message-ttl'}])
  expect(find({'message-ttl': 1})).toEqual([])
})
