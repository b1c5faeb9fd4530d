import * as fc from 'fast-check'
import type {JsonObject} from '../../../src/lib/json.ts'
import type {Policy} from '../../../src/model/policy.ts'

export const shortTtlMs = 30
/** Also the longest delay that a case waits for. */
export const shortExpiryMs = 1000
const longTimesMs = [3_600_000, 28 * 24 * 3_600_000]

export const queueNames = ['a', 'b', 'c']
export const exchangeNames = ['e', 'f']
const keys = [...queueNames, 'k']

type PolicyKind = 'policies' | 'operator-policies'
export type PolicySetup = Policy & {kind: PolicyKind; name: string}
export type QueueSetup = {name: string; type: string; arguments: JsonObject}
export type BindingSetup = {source: string; destination: string; key: string}
export type Address = {exchange: string; key: string}

export interface Setup {
  queues: QueueSetup[]
  exchanges: {name: string; type: string; arguments: JsonObject}[]
  bindings: BindingSetup[]
  policies: PolicySetup[]
  backlog: Address[]
}

export type Change =
  | {type: 'set policy' | 'update policy' | 'delete policy'; policy: PolicySetup}
  | {type: 'delete queue' | 'delete exchange'; name: string}
  | {type: 'delete binding'; binding: BindingSetup}
  | {type: 'replace queue'; queue: QueueSetup}
export type Arrival = {type: 'arrival'; name: string; count: number; ifRejected: 'dropped' | undefined}

export interface Scenario extends Setup {
  operation: Change | Arrival
  /** The publishes to exchanges that follow a change. */
  traffic: Address[]
}

const weighted = <T>(...choices: [number, fc.Arbitrary<T>][]) =>
  fc.oneof(...choices.map(([weight, arbitrary]) => ({weight, arbitrary})))
const sometimes = <T>(percent: number, ...values: T[]) =>
  weighted<T | undefined>([percent, fc.constantFrom(...values)], [100 - percent, fc.constant(undefined)])
const settingsOf = (fields: Record<string, fc.Arbitrary<unknown>>) =>
  fc.record(fields).map((settings): JsonObject => JSON.parse(JSON.stringify(settings)))
const isSet = (settings: JsonObject) => Object.keys(settings).length > 0

const limits = {
  'max-length': sometimes(30, 0, 1, 2, 2, 3, 4, 100),
  'max-length-bytes': sometimes(12, 15, 30, 10_000),
  'message-ttl': sometimes(20, shortTtlMs, shortTtlMs, shortTtlMs, ...longTimesMs),
  expires: sometimes(8, ...longTimesMs),
}
const deadLetterExchanges = ['', ...exchangeNames, '', ...exchangeNames, 'missing']
const classicSettings = {
  ...limits,
  overflow: sometimes(35, 'drop-head', 'reject-publish', 'reject-publish-dlx'),
  'dead-letter-exchange': sometimes(50, ...deadLetterExchanges),
  'dead-letter-routing-key': sometimes(50, ...keys),
}
/** Independent settings seldom make a queue dead-letter by itself. */
const forwardingSettings = (limit: string, ...values: number[]) => ({
  [limit]: fc.constantFrom(...values),
  overflow: classicSettings.overflow,
  'dead-letter-exchange': fc.constantFrom('', '', ...exchangeNames),
  'dead-letter-routing-key': sometimes(85, ...queueNames),
})
const quorumSettings = {...classicSettings, 'delivery-limit': sometimes(35, 1, 3, 50)}
const atLeastOnceSettings = {
  ...quorumSettings,
  overflow: sometimes(85, 'reject-publish'),
  'dead-letter-exchange': sometimes(85, ...deadLetterExchanges),
  'dead-letter-strategy': fc.constant('at-least-once'),
}
const streamSettings = {'max-length-bytes': limits['max-length-bytes'], 'max-age': sometimes(30, '1h', '1M')}
const exchangeSettings = {'alternate-exchange': sometimes(45, ...exchangeNames, ...exchangeNames, 'missing')}

/** The broker rejects a dead-letter key without an exchange. */
const toArguments = (settings: JsonObject): JsonObject =>
  Object.fromEntries(
    Object.entries(settings)
      .filter(([key]) => key !== 'dead-letter-routing-key' || 'dead-letter-exchange' in settings)
      .map(([key, value]) => [`x-${key}`, value]),
  )

function queueNamed(name: string): fc.Arbitrary<QueueSetup> {
  const ofType = (type: string, fields = {}) =>
    settingsOf(fields).map((settings) => ({name, type, arguments: toArguments(settings)}))
  return weighted(
    [4, ofType('classic')],
    [6, ofType('classic', classicSettings)],
    [3, ofType('classic', forwardingSettings('max-length', 1, 2))],
    [2, ofType('classic', forwardingSettings('message-ttl', shortTtlMs))],
    [2, ofType('quorum')],
    [3, ofType('quorum', quorumSettings)],
    [2, ofType('quorum', atLeastOnceSettings)],
    [1, ofType('stream', streamSettings)],
  )
}

/** A short `expires` would delete queues during the set-up, so only a change sets it. */
function policyNamed(kind: PolicyKind, name: string, isChange = false): fc.Arbitrary<PolicySetup> {
  const expires = isChange ? sometimes(12, shortExpiryMs, shortExpiryMs, ...longTimesMs) : limits.expires
  const withSettings = (fields: Parameters<typeof settingsOf>[0], targets: string[], patterns = ['a', 'b', '[ac]']) =>
    fc.record({
      kind: fc.constant(kind),
      name: fc.constant(name),
      pattern: fc.constantFrom('^.$', ...patterns.map((each) => `^${each}$`)),
      'apply-to': fc.constantFrom(...targets),
      priority: fc.constantFrom(0, 1, 2),
      definition: settingsOf(fields).filter(isSet),
    })
  if (kind === 'operator-policies')
    return withSettings({...limits, expires, 'delivery-limit': sometimes(10, 1, 50)}, ['queues'])
  return weighted(
    [10, withSettings({...classicSettings, expires}, ['all', 'queues', 'queues', 'classic_queues'])],
    [2, withSettings({...quorumSettings, expires}, ['queues', 'quorum_queues'])],
    [2, withSettings(atLeastOnceSettings, ['queues', 'quorum_queues'])],
    [3, withSettings(forwardingSettings('max-length', 1, 2), ['queues'])],
    [1, withSettings(streamSettings, ['queues', 'streams'])],
    [3, withSettings(exchangeSettings, ['all', 'exchanges'], exchangeNames)],
  )
}

const queueName = fc.constantFrom(...queueNames)
const exchangeName = fc.constantFrom(...exchangeNames)
const exchangeAddress = fc.record({exchange: exchangeName, key: fc.constantFrom(...keys)})
const queueAddress = fc.record({exchange: fc.constant(''), key: queueName})
const exchangeNamed = (name: string) =>
  fc.record({
    name: fc.constant(name),
    type: fc.constantFrom('direct', 'fanout', 'topic'),
    arguments: settingsOf(exchangeSettings),
  })
const binding = fc.record({
  source: exchangeName,
  destination: weighted([8, queueName], [1, exchangeName]),
  key: fc.constantFrom(...keys, '#', '*'),
})

const setup: fc.Arbitrary<Setup> = fc.record({
  queues: fc.tuple(...queueNames.map(queueNamed)),
  exchanges: fc.tuple(...exchangeNames.map(exchangeNamed)),
  bindings: fc.uniqueArray(binding, {minLength: 2, maxLength: 5, selector: (each) => JSON.stringify(each)}),
  policies: fc
    .tuple(policyNamed('policies', 'p'), policyNamed('policies', 'q'), policyNamed('operator-policies', 'o'))
    .chain((all) => fc.subarray(all, {minLength: 1})),
  backlog: fc.array(weighted<Address>([4, queueAddress], [1, exchangeAddress]), {minLength: 4, maxLength: 10}),
})

/** Sets or removes one key. */
const updateOf = (policy: PolicySetup) =>
  policyNamed(policy.kind, policy.name, true)
    .chain(({definition}) =>
      fc.constantFrom(...Object.keys({...policy.definition, ...definition})).map((key) => ({
        ...policy,
        definition: JSON.parse(JSON.stringify({...policy.definition, [key]: definition[key]})),
      })),
    )
    .filter(({definition}) => isSet(definition))

function operationOn({policies, bindings}: Setup) {
  const existing = fc.constantFrom(...policies)
  const policy = fc.oneof(
    policyNamed('policies', 'new', true),
    policyNamed('operator-policies', 'new', true),
    existing.chain(({kind, name}) => policyNamed(kind, name, true)),
  )
  const arrival = {name: queueName, count: fc.integer({min: 1, max: 5}), ifRejected: sometimes(30, 'dropped' as const)}
  return weighted<Scenario['operation']>(
    [7, fc.record({type: fc.constant('arrival'), ...arrival})],
    [4, fc.record({type: fc.constant('set policy'), policy})],
    [3, fc.record({type: fc.constant('update policy'), policy: existing.chain(updateOf)})],
    [2, fc.record({type: fc.constant('delete policy'), policy: existing})],
    [2, fc.record({type: fc.constant('delete queue'), name: queueName})],
    [1, fc.record({type: fc.constant('delete exchange'), name: exchangeName})],
    [1, fc.record({type: fc.constant('delete binding'), binding: fc.constantFrom(...bindings)})],
    [4, fc.record({type: fc.constant('replace queue'), queue: queueName.chain(queueNamed)})],
  )
}

/** A virtual host with a backlog, and an operation on it. */
export const scenario: fc.Arbitrary<Scenario> = setup.chain((each) =>
  fc
    .record({operation: operationOn(each), traffic: fc.array(exchangeAddress, {minLength: 4, maxLength: 4})})
    .map((rest) => ({...each, ...rest})),
)
