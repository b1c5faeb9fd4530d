import type {JsonObject} from '../../../src/lib/json.ts'
import {queueNames, type Scenario, shortExpiryMs, shortTtlMs} from './scenarios.ts'

const deadLetterTo = (key: string) => ({'dead-letter-exchange': '', 'dead-letter-routing-key': key})
const policyFor = (name: string, definition: JsonObject) =>
  ({kind: 'policies', name, pattern: `^${name}$`, 'apply-to': 'queues', priority: 0, definition}) as const
const setPolicy = (name: string, definition: JsonObject) =>
  ({type: 'set policy', policy: policyFor(name, definition)}) as const

/** Each queue has one message, and gets its settings from a policy. */
const example = (
  settings: Record<string, JsonObject>,
  operation: Scenario['operation'],
  type = 'classic',
): Scenario => ({
  queues: queueNames.map((name) => ({name, type, arguments: {}})),
  exchanges: [],
  bindings: [],
  policies: Object.entries(settings).map(([name, definition]) => policyFor(name, definition)),
  backlog: queueNames.map((key) => ({exchange: '', key})),
  traffic: [],
  operation,
})

const delay = {'message-ttl': shortTtlMs}
const atLeastOnce = {overflow: 'reject-publish', 'dead-letter-strategy': 'at-least-once'}

/** Losses that a short random run may not produce. Each must occur, which also tests the oracle. */
export const examples: Record<string, Scenario> = {
  'arrivals expire': example({a: delay}, {type: 'arrival', name: 'a', count: 1, ifRejected: undefined}),
  'a full queue starts to drop messages': example(
    {a: {'max-length': 1, overflow: 'reject-publish'}},
    setPolicy('a', {'max-length': 1}),
  ),
  'a queue expires': example({}, setPolicy('a', {expires: shortExpiryMs})),
  'a delivery limit is lowered': example({a: {'delivery-limit': 50}}, setPolicy('a', {'delivery-limit': 1}), 'quorum'),
  'a dead-letter queue starts to reject messages': example(
    {a: {...delay, ...deadLetterTo('b')}},
    setPolicy('b', {'max-length': 2, overflow: 'reject-publish'}),
  ),
  'dead letters leave a queue with a length limit for one with a TTL': example(
    {a: deadLetterTo('b'), b: {'max-length': 100}, c: delay},
    setPolicy('a', deadLetterTo('c')),
  ),
  'a new dead-letter route overflows its target': example(
    {a: delay, b: {'max-length': 3}},
    setPolicy('a', {...delay, ...deadLetterTo('b')}),
  ),
  'copies of rejected publishes overflow a dead-letter queue': example(
    {a: {'max-length': 1, overflow: 'reject-publish-dlx', ...deadLetterTo('b')}, b: {'max-length': 1}},
    {type: 'arrival', name: 'a', count: 1, ifRejected: undefined},
  ),
  'a replaced queue holds unroutable dead letters': example(
    {a: {...delay, ...atLeastOnce, ...deadLetterTo('k')}},
    {type: 'replace queue', queue: {name: 'a', type: 'quorum', arguments: {}}},
    'quorum',
  ),
}
