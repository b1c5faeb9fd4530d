import {describe, expect, it} from 'vitest'
import type {JsonObject} from '../../../../src/lib/json.ts'
import type {BehaviourChange} from '../../../../src/model/behaviour/change.ts'
import {compareDeclarations, type QueueActivity} from '../../../../src/model/behaviour/clients.ts'
import {compareBehaviour, compareSettings} from '../../../../src/model/behaviour/compare.ts'
import type {QueueState} from '../../../../src/model/behaviour/settings.ts'
import {createPolicy, createQueue, createState, listLossyFeatures} from './queues.ts'

const shop = {name: 'shop', product: '', user: 'web', host: '', connections: ['c']}
const idle: QueueActivity = {
  messages: 0,
  clients: [],
  globalQosClients: [],
  exclusiveClients: [],
  pollingClients: [],
  hashExchanges: [],
}
const toImpacts = (changes: BehaviourChange[]) => Object.fromEntries(changes.map((each) => [each.feature, each.impact]))
const toLosses = (...args: Parameters<typeof listLossyFeatures>) =>
  Object.fromEntries(listLossyFeatures(...args).map((feature) => [feature, 'loss']))
const rateSettings = (before: QueueState, after: QueueState) => ({
  ...toImpacts(compareSettings(before, after)),
  ...toLosses(before, after),
})
const deadLetters = {'x-dead-letter-exchange': 'dlx'}

describe('compareSettings', () => {
  const full = {'x-max-length': 5}
  const rejecting = {...full, 'x-overflow': 'reject-publish'}

  it.each<[JsonObject, JsonObject, object]>([
    [{}, full, {'max-length': 'loss'}],
    [full, {}, {'max-length': 'notice'}],
    [{}, rejecting, {'max-length': 'notice'}],
    [rejecting, full, {overflow: 'loss'}],
    [full, rejecting, {overflow: 'notice'}],
    [{'x-overflow': 'reject-publish'}, {}, {}],
    [{'x-message-ttl': 9}, {'x-message-ttl': 8}, {'message-ttl': 'loss'}],
    [deadLetters, {}, {'dead-letter-exchange': 'loss'}],
    [{}, deadLetters, {'dead-letter-exchange': 'notice'}],
    [{'x-dead-letter-routing-key': 'k'}, {}, {}],
    [{'x-queue-mode': 'lazy'}, {'x-single-active-consumer': false}, {}],
    [{'x-plugin': 1}, {}, {plugin: 'notice'}],
  ])('rates %j to %j as %j', (before, after, impacts) => {
    const [from, to] = [createQueue('classic', before), createQueue('classic', after)]
    expect(rateSettings(createState(from, '3.13.7'), createState(to, '3.13.7'))).toEqual(impacts)
  })

  it('assumes the worse of two policies with the same priority, and describes the one that the broker reports', () => {
    const policies = [createPolicy('a', {'max-length': 9}), createPolicy('b', {'max-length': 1})]
    const before = createState(createQueue('classic', {'x-max-length': 5}), '3.13.7')
    const after = createState(createQueue('classic'), '3.13.7', policies)
    expect(rateSettings(before, after)).toEqual({'max-length': 'loss'})
    const reported = {...after, queue: {...after.queue, policy: 'a'}}
    expect(compareSettings(before, reported)).toMatchObject([{message: 'max-length changes from 5 to 9'}])
  })

  it('reports that mirroring exits with 4.0', () => {
    const before = createState(createQueue('classic'), '3.13.7', [createPolicy('ha', {'ha-mode': 'all'})])
    expect(toImpacts(compareSettings(before, createState(before.queue, '4.2.5')))).toEqual({replication: 'notice'})
  })
})

describe('compareBehaviour from a classic to a quorum queue', () => {
  const declarations = {defaultType: {before: 'classic', after: 'quorum'}, hasRelaxedChecks: false, vhostClients: []}
  const convert = (version: string, args: JsonObject, activity: Partial<QueueActivity>) => {
    const before = createState(createQueue('classic', args), version)
    const after = createState(createQueue('quorum', args), version)
    const changes = compareBehaviour(before, after, {...idle, ...activity}, declarations)
    return {...toImpacts(changes), ...toLosses(before, after, activity.clients?.length)}
  }
  const rejectingToDeadLetters = {'x-max-length': 5, 'x-overflow': 'reject-publish-dlx', ...deadLetters}

  it.each<[string, string, string | undefined, JsonObject, Partial<QueueActivity>]>([
    ['3.13.7', 'expiry-renewal', 'loss', {'x-expires': 9000}, {}],
    ['3.13.7', 'expiry-renewal', 'notice', {'x-expires': 9000}, {clients: [shop]}],
    ['3.13.7', 'overflow', 'loss', rejectingToDeadLetters, {}],
    ['3.13.7', 'length-overshoot', 'notice', {'x-max-length': 5, 'x-overflow': 'reject-publish'}, {}],
    ['3.13.7', 'delivery-limit', undefined, {}, {}],
    ['4.2.5', 'delivery-limit', 'loss', {}, {}],
    ['4.2.5', 'delivery-limit', 'notice', deadLetters, {}],
    ['3.10.8', 'requeue-order', undefined, {}, {}],
    ['3.13.7', 'requeue-order', 'notice', {}, {}],
    ['4.2.5', 'priorities', undefined, {}, {}],
    ['4.2.5', 'consumer-timeouts', undefined, {}, {}],
    ['4.3.6', 'consumer-timeouts', 'notice', {}, {}],
    ['4.2.5', 'global-qos', 'clients', {}, {globalQosClients: [shop]}],
    ['4.2.5', 'global-qos', 'clients', {}, {isCeleryQueue: true, clients: []}],
    ['4.2.5', 'global-qos', undefined, {}, {isCeleryQueue: true, clients: [shop]}],
    ['4.3.6', 'global-qos', undefined, {}, {isCeleryQueue: true, clients: []}],
    ['4.3.6', 'global-qos', undefined, {}, {globalQosClients: [shop]}],
    ['4.3.6', 'exclusive-consumer', 'clients', {}, {exclusiveClients: [shop]}],
    ['3.13.7', 'message-deduplication', 'notice', {'x-message-deduplication': true}, {}],
    ['3.13.7', 'single-active-consumer', undefined, {'x-single-active-consumer': true}, {}],
    ['3.13.7', 'polling', 'notice', {'x-single-active-consumer': true}, {}],
    ['3.13.7', 'polling', 'clients', {'x-single-active-consumer': true}, {pollingClients: [shop]}],
    ['3.13.7', 'ttl-reset', undefined, {'x-message-ttl': 9}, {}],
    ['3.13.7', 'ttl-reset', 'notice', {'x-message-ttl': 9}, {messages: 'unknown'}],
    ['3.13.7', 'ttl-reset', 'notice', deadLetters, {messages: 1}],
    ['3.13.7', 'hash-routing', 'notice', {}, {hashExchanges: ['shards']}],
  ])('on %s, rates %s as %s with %j and %j', (version, feature, impact, args, activity) => {
    expect(convert(version, args, activity)[feature]).toBe(impact)
  })
})

describe('compareDeclarations', () => {
  it.each([
    ['classic', 'quorum', false, ['notice: declarations with x-queue-type: classic']],
    ['classic', 'classic', false, ['clients: declarations without x-queue-type: quorum']],
    ['quorum', 'quorum', false, ['clients: declarations with x-queue-type: classic']],
    ['classic', 'classic', true, []],
    [undefined, undefined, true, ['clients: declarations without x-queue-type: quorum']],
    ['classic', 'quorum', true, []],
  ])('with the default type %s, then %s, and relaxed checks %s', (before, after, hasRelaxedChecks, expected) => {
    const rules = {defaultType: {before, after}, hasRelaxedChecks, vhostClients: []}
    const changes = compareDeclarations(
      createQueue('classic'),
      createQueue('quorum'),
      {...idle, clients: [shop]},
      rules,
    )
    expect(changes.map(({impact, message}) => `${impact}: ${message.replace(/ fail .*/, '')}`)).toEqual(expected)
  })
})
