import {describe, expect, it} from 'vitest'
import type {JsonObject} from '../../../src/lib/json.ts'
import type {NamedPolicy} from '../../../src/model/policy.ts'
import {findArrivalRisks} from '../../../src/model/risks/arrivals.ts'
import {findChangeRisks} from '../../../src/model/risks/changes.ts'
import {isExempt} from '../../../src/model/risks/exemptions.ts'
import {toRisk} from '../../../src/model/risks/risk.ts'
import {findLinkRisks} from '../../../src/model/risks/routes.ts'
import {emptyVolume, type QueueRecord, VhostState} from '../../../src/model/vhost_state.ts'
import {measureArrivalRisks} from '../../../src/operations/state/risks.ts'
import {connectToMock} from '../../helpers/mock_client.ts'
import {createPolicy} from '../../helpers/plans.ts'

const createQueue = (name: string, settings: JsonObject = {}, fields: Partial<QueueRecord> = {}): QueueRecord => ({
  name,
  type: 'classic',
  durable: true,
  auto_delete: false,
  messages: 0,
  arguments: Object.fromEntries(Object.entries(settings).map(([key, value]) => [`x-${key}`, value])),
  ...fields,
})
const to = (queue: string) => ({'dead-letter-exchange': '', 'dead-letter-routing-key': queue})
const toRules = (...policies: NamedPolicy[]) => ({policies, operatorPolicies: [], version: '4.2.5'})
const bind = (destination: string, key = '') => ({
  source: 'dlx',
  destination,
  destination_type: 'queue' as const,
  routing_key: key,
  arguments: {},
})

/** @param bindings those of the exchange `dlx` */
const createState = (queues: QueueRecord[], bindings: ReturnType<typeof bind>[] = [], type = 'fanout') =>
  new VhostState({
    vhost: '/',
    rules: toRules(),
    queues: new Map(queues.map((queue) => [queue.name, queue])),
    hasAllQueues: true,
    consumers: new Map(queues.map(({name}) => [name, 0])),
    topology: {exchanges: [{name: 'dlx', type, arguments: {}}], bindings},
  })

describe('messages that overflow a queue', () => {
  const overflowing = {'max-length': 0}
  const fanOut = createQueue('q', {...overflowing, 'dead-letter-exchange': 'dlx'})
  const findRisks = (state: VhostState, mustFit = false) =>
    findArrivalRisks(state, 'q', {messages: 2, bytes: 2, elsewhere: emptyVolume, mustFit})

  it.each([
    [{}, 0],
    [{auto_delete: true}, 1],
    [{state: 'down'}, 1],
  ])('into one with %j have %i risks', (fields, count) => {
    expect(findRisks(createState([fanOut, createQueue('dead', {}, fields)], [bind('dead')]))).toHaveLength(count)
  })

  it('are at risk if they must stay in that queue', () => {
    expect(findRisks(createState([fanOut, createQueue('dead')], [bind('dead')]), true)).toHaveLength(1)
  })

  it('are lost in a cycle, even if the queue keeps them for a day each time', () => {
    const state = createState([createQueue('q', {'message-ttl': 86_400_000, ...to('q')})])
    expect(findRisks(state)).toMatchObject([{delayMs: 86_400_000}])
  })

  it.each([
    [40, 0],
    [60, 1],
  ])('into %i queues have %i risks, because only 50 are examined', (length, count) => {
    const names = Array.from({length}, (_, index) => `n${index}`)
    expect(
      findRisks(
        createState(
          [fanOut, ...names.map((name) => createQueue(name))],
          names.map((name) => bind(name)),
        ),
      ),
    ).toHaveLength(count)
    const chain = ['q', ...names].map((name, index) =>
      createQueue(name, {...overflowing, ...to(names[index] ?? 'end')}),
    )
    expect(findRisks(createState([...chain, createQueue('end')]))).toHaveLength(count)
  })

  it.each([
    [4, 0],
    [3, 1],
  ])('along two routes into a queue for %i have %i risks', async (limit, count) => {
    const queues = [
      fanOut,
      ...['a', 'b'].map((name) => createQueue(name, {...overflowing, ...to('end')})),
      createQueue('end', {'max-length': limit}),
    ]
    const state = createState(queues, [bind('a'), bind('b')])
    expect(findRisks(state)).toHaveLength(count)
    expect(
      await measureArrivalRisks(connectToMock(), state, ['a', 'b'], {messages: 2, source: {vhost: '/', name: 'q'}}),
    ).toHaveLength(2 * count)
  })
})

describe('a change', () => {
  const forQueue = (definition: JsonObject, name = 'p') => createPolicy(definition, {name, pattern: '^q$'})
  const changePolicy = (state: VhostState, from: JsonObject, next: JsonObject) => {
    const before = state.withFacts({rules: toRules(forQueue(from))})
    return findChangeRisks(before, before.withChanges({rules: toRules(forQueue(next))}), 'q')
  }

  it('to a rejecting limit drops the excess of a classic queue once', () => {
    expect(
      changePolicy(
        createState([createQueue('q', {}, {messages: 3})]),
        {},
        {'max-length': 1, overflow: 'reject-publish'},
      ),
    ).toMatchObject([{messages: 2}])
  })

  it('to reject-publish-dlx may overflow the dead-letter queue', () => {
    const state = createState([
      createQueue('q', {'max-length': 9, ...to('dead')}),
      createQueue('dead', {'max-length': 1}, {messages: 1}),
    ])
    expect(changePolicy(state, {overflow: 'reject-publish'}, {overflow: 'reject-publish-dlx'})).toMatchObject([
      {displaced: ['dead']},
    ])
  })

  it('from an unlimited dead-letter queue to a limited one is a risk while that still has room', () => {
    const state = createState([createQueue('q'), createQueue('dead'), createQueue('short', {'max-length': 9})])
    expect(changePolicy(state, to('dead'), to('short'))).toMatchObject([{isBelowLimit: false}])
  })

  it('may let a policy of the same priority take over, unless the reported one stays', () => {
    const harmless = forQueue({'max-length': 9})
    const before = createState([createQueue('q', {}, {messages: 3, policy: 'p'})]).withFacts({
      rules: toRules(harmless, forQueue({'max-length': 1}, 'rival')),
    })
    expect(findChangeRisks(before, before.withChanges({rules: toRules()}), 'q')).toMatchObject([{cause: 'max-length'}])
    expect(findChangeRisks(before, before.withChanges({rules: toRules(harmless)}), 'q')).toEqual([])
  })

  it('discards the dead letters that a replaced queue holds for a full target', () => {
    const queue = createQueue(
      'q',
      {...to('dead'), 'dead-letter-strategy': 'at-least-once', overflow: 'reject-publish'},
      {type: 'quorum'},
    )
    const before = createState([queue, createQueue('dead', {'max-length': 1, overflow: 'reject-publish'})])
    expect(findChangeRisks(before, before.withChanges({declaredQueues: [queue]}), 'q')).toMatchObject([
      {cause: 'dead-letter-strategy'},
    ])
  })

  it('makes dead letters unroutable if it deletes one of several bindings', () => {
    const source = {...bind('q'), source: 'events'}
    const state = createState(
      [createQueue('q', {'dead-letter-exchange': 'dlx'}), createQueue('dead')],
      [source, bind('dead', 'a'), bind('dead', 'b')],
      'direct',
    )
    const before = state.withChanges({
      exchanges: [...state.topology.exchanges, {name: 'events', type: 'fanout', arguments: {}}],
    })
    expect(findChangeRisks(before, before.withChanges({bindings: [source, bind('dead', 'a')]}), 'q')).toMatchObject([
      {routingKey: 'b'},
    ])
  })

  it('may stop a federation link whose upstreams the user cannot read', () => {
    const state = createState([]).withChanges({rules: toRules(createPolicy({'federation-upstream': 'blue'}))})
    expect(findLinkRisks(state, 'dlx', () => true)).toMatchObject([{cause: 'federation'}])
  })
})

it.each([
  ['update', {cause: 'message-ttl'}, {isEmpty: true}, true],
  ['update', {cause: 'message-ttl'}, {isEmpty: false}, false],
  ['update', {cause: 'expires'}, {isEmpty: true}, false],
  ['hold', {cause: 'message-ttl', delayMs: 7_200_000}, {previousTtlMs: 7_200_000}, true],
  ['hold', {cause: 'message-ttl', delayMs: 1000}, {previousTtlMs: 1000}, false],
] as const)(
  'in an operation "%s", the risk %j with %j needs no option: %s',
  (operation, hazard, circumstances, expected) => {
    expect(isExempt(operation, toRisk({kind: 'queue', vhost: '/', name: 'q'}, hazard), circumstances)).toBe(expected)
  },
)
