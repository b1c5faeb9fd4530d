// @versions 3.10.8 3.13.7 4.2.5 4.3

import amqp, {type ConfirmChannel} from 'amqplib'
import * as fc from 'fast-check'
import {afterAll, describe, expect, it} from 'vitest'
import {fetchRouting, fetchTopology} from '../../../src/client/api/bindings/topology.ts'
import {listInVhost} from '../../../src/client/api/policies/index.ts'
import {HttpClient} from '../../../src/client/http/client.ts'
import type {Certainty, Messages} from '../../../src/model/binding_match.ts'
import {findDeadLetterRoute} from '../../../src/model/dead_letters.ts'
import {Retention} from '../../../src/model/retention.ts'
import type {Route} from '../../../src/model/routing.ts'
import {Routing} from '../../../src/model/routing.ts'
import {createVhost, sendRequest} from '../../helpers/live/requests.ts'
import {broker} from '../../helpers/live/shared_broker.ts'
import {asRmqctl, runRmqctl} from '../../helpers/live/tools.ts'
import {createSettings} from '../../helpers/settings.ts'

const vhost = 'routing'
const exchangeNames = ['e0', 'e1', 'e2', 'e3']
const queueNames = ['a', 'b', 'a.b']

const joinWords = (...words: string[]) =>
  fc.array(fc.constantFrom(...words), {maxLength: 3}).map((chosen) => chosen.join('.'))
const routingKey = fc.oneof(fc.constantFrom(...queueNames), joinWords('a', 'b', 'a', 'b', ''))
const pattern = joinWords('a', 'b', '*', '#')
const headerValue = fc.constantFrom<string | number>(1, '1', 'z')
const headers = fc.record(
  {h: headerValue, i: headerValue, 'x-h': headerValue},
  {requiredKeys: [], noNullPrototype: true},
)
const exchangeName = fc.constantFrom(...exchangeNames)
const alternate = fc.option(fc.constantFrom(...exchangeNames, 'missing', ''), {nil: undefined, freq: 2})

const exchange = fc.record({
  type: fc.constantFrom('direct', 'topic', 'topic', 'fanout', 'headers'),
  byArgument: alternate,
  byPolicy: alternate,
})
const binding = fc.record({
  source: exchangeName,
  destination: fc.constantFrom(...queueNames, ...queueNames, ...exchangeNames),
  key: fc.oneof(routingKey, pattern),
  headers,
  mode: fc.constantFrom(undefined, 'all', 'any', 'all-with-x', 'any-with-x'),
})
const message = fc.record({exchange: fc.constantFrom(...exchangeNames, ...exchangeNames, ''), routingKey, headers})
const scenario = fc.record({
  exchanges: fc.array(exchange, {minLength: exchangeNames.length, maxLength: exchangeNames.length}),
  bindings: fc.array(binding, {minLength: 3, maxLength: 12, size: 'max'}),
  messages: fc.array(message, {minLength: 40, maxLength: 40}),
  deadLetterExchange: fc.constantFrom(...exchangeNames, '', 'missing'),
  deadLetterKey: fc.option(routingKey, {nil: undefined, freq: 2}),
})
type Scenario = typeof scenario extends fc.Arbitrary<infer T> ? T : never

/** The queue that dead-letters. */
const origin = 'a'
const toDeadLetterArguments = ({deadLetterExchange, deadLetterKey}: Scenario) => ({
  'x-dead-letter-exchange': deadLetterExchange,
  ...(deadLetterKey !== undefined && {'x-dead-letter-routing-key': deadLetterKey}),
})

async function declare(channel: ConfirmChannel, setup: Scenario): Promise<void> {
  for (const [index, {type, byArgument, byPolicy}] of setup.exchanges.entries()) {
    const name = `e${index}`
    await channel.assertExchange(name, type, {arguments: {'alternate-exchange': byArgument}})
    const policy = {pattern: `^${name}$`, definition: {'alternate-exchange': byPolicy}, 'apply-to': 'exchanges'}
    if (byPolicy !== undefined) await sendRequest(broker, 'PUT', `/policies/${vhost}/${name}`, policy)
  }
  for (const name of queueNames)
    await channel.assertQueue(name, {exclusive: true, arguments: name === origin ? toDeadLetterArguments(setup) : {}})
  for (const {source, destination, key, headers, mode} of setup.bindings) {
    const args = {...headers, 'x-match': mode}
    if (queueNames.includes(destination)) await channel.bindQueue(destination, source, key, args)
    else await channel.bindExchange(destination, source, key, args)
  }
}

async function remove(channel: ConfirmChannel): Promise<void> {
  for (const name of queueNames) await channel.deleteQueue(name)
  for (const name of exchangeNames) await channel.deleteExchange(name)
  for (const {name} of await sendRequest(broker, 'GET', `/policies/${vhost}`))
    await sendRequest(broker, 'DELETE', `/policies/${vhost}/${name}`)
}

/** Gets all messages of a queue, without settling them. */
async function getAll(channel: ConfirmChannel, queue: string): Promise<amqp.GetMessage[]> {
  const found: amqp.GetMessage[] = []
  for (let next = await channel.get(queue); next; next = await channel.get(queue)) found.push(next)
  return found
}

/** Gets the messages of all queues. `queuesOf` returns where the message with an ID was. */
async function collect(channel: ConfirmChannel) {
  const contents = new Map<string, amqp.GetMessage[]>()
  for (const name of queueNames) contents.set(name, await getAll(channel, name))
  const queuesOf = (id: string) =>
    queueNames.filter((name) => contents.get(name)?.some(({properties}) => properties.messageId === id))
  return {contents, queuesOf}
}

const exists = (queue: string) => queueNames.includes(queue)
const contradictionOf = (queues: readonly string[]): Certainty => (queues.length > 0 ? 'never' : 'certainly')

/** Less and less knowledge about a message, with patterns that its key matches. */
function generalize(key: string): Messages[] {
  const words = key === '' ? [] : key.split('.')
  const patterns = [words.map(() => '*'), [...words.slice(0, 1), '#'], ['#', ...words.slice(-1)]]
  return [{routingKey: key}, ...patterns.map((each) => ({keyPattern: each.join('.')})), {}]
}

const listLeaves = (routes: readonly Route[]): string[] =>
  routes.flatMap((route) => (route.kind === 'queue' ? [route.name] : listLeaves(route.routes ?? [])))

/** Checks that describe_exchange names exactly the queues that a message has reached. */
async function expectDescribed({exchange, routingKey, headers}: Scenario['messages'][number], actual: string[]) {
  const headerArgs = Object.entries(headers).map(([name, value]) => `--header=${name}=${JSON.stringify(value)}`)
  const args = ['-p', vhost, exchange, '--routing-key', routingKey, ...headerArgs, '--formatter', 'json']
  const {routed, queues, routes} = JSON.parse(
    (await runRmqctl(broker, ['describe_exchange', ...args], asRmqctl)).stdout,
  )
  expect(routed).toBe(actual.length > 0 ? 'certainly' : 'never')
  expect(queues).toEqual(actual.toSorted().map((name) => ({name, routed: 'certainly'})))
  expect(new Set(listLeaves(routes))).toEqual(new Set(actual))
}

const client = HttpClient.connect(createSettings(broker.url, {password: broker.password}))
afterAll(async () => {
  await client.close()
  await sendRequest(broker, 'DELETE', `/vhosts/${vhost}`)
})

describe('the routing model', () => {
  it('predicts where the broker routes messages and dead letters, in any topology', async () => {
    await createVhost(broker, vhost)
    const connection = await amqp.connect(`${broker.amqpUrl}/${vhost}`, {noDelay: true})
    const seen = new Set<string>()

    async function check(channel: ConfirmChannel, setup: Scenario) {
      const policies = await listInVhost(client, 'policies', vhost)
      const routing = new Routing({...(await fetchTopology(client, vhost)), policies})
      for (const {exchange, ...messages} of setup.messages) {
        const fromExchange = await fetchRouting(client, vhost, exchange)
        expect(fromExchange.trace(exchange, messages)).toEqual(routing.trace(exchange, messages))
      }
      for (const [id, {exchange, routingKey, headers}] of setup.messages.entries())
        channel.publish(exchange, routingKey, Buffer.alloc(0), {headers, messageId: `${id}`})
      await channel.waitForConfirms()
      const published = await collect(channel)
      for (const [id, {exchange, ...known}] of setup.messages.entries()) {
        const actual = published.queuesOf(`${id}`)
        const predicted = queueNames.filter((name) => routing.findReachableQueues(exchange, known).has(name))
        expect(predicted, `message ${id}`).toEqual(actual)
        expect(routing.reachesQueue(exchange, known, exists)).toBe(actual.length > 0 ? 'certainly' : 'never')
        expect(new Set(listLeaves(routing.trace(exchange, known)).filter(exists))).toEqual(new Set(actual))
        if (id === 0) await expectDescribed({exchange, ...known}, actual)
        for (const messages of generalize(known.routingKey)) {
          const arrival = routing.reachesQueue(exchange, messages, exists)
          expect(arrival, `message ${id} as ${JSON.stringify(messages)}`).not.toBe(contradictionOf(actual))
          expect(actual).toEqual(
            expect.arrayContaining([...routing.findCertainQueues(exchange, messages)].filter(exists)),
          )
          if (exchange !== '')
            expect([...routing.findReachableQueues(exchange, messages)]).toEqual(expect.arrayContaining(actual))
          seen.add(`messages ${arrival}`)
        }
      }

      const retention = new Retention({type: 'classic', arguments: toDeadLetterArguments(setup)}, {definition: {}}, '')
      const route = findDeadLetterRoute({name: origin, retention}, routing, exists)
      const rejected = published.contents.get(origin) ?? []
      for (const each of rejected) channel.reject(each, false)
      // Unlike a passive declaration, basic.get cannot overtake the rejections. It can overtake the dead letters that the
      // queue then sends to itself, so these need a second pass.
      const passes = [await collect(channel), await collect(channel)]
      for (const {properties} of rejected) {
        const actual = passes.flatMap(({queuesOf}) => queuesOf(properties.messageId))
        expect(route?.arrival, `dead letter ${properties.messageId}`).not.toBe(contradictionOf(actual))
        if (route?.exchange !== '') expect(route?.queues).toEqual(expect.arrayContaining(actual))
        seen.add(`dead letters ${route?.arrival}`)
      }
    }

    try {
      await fc.assert(
        fc.property(scenario, async (setup) => {
          const channel = await connection.createConfirmChannel()
          await declare(channel, setup)
          await check(channel, setup).finally(() => remove(channel))
          await channel.close()
        }),
        {
          seed: Number(process.env.RMQCTL_TEST_SEED ?? 7),
          numRuns: Number(process.env.RMQCTL_TEST_RUNS ?? 60),
          endOnFailure: true,
        },
      )
    } finally {
      await connection.close()
    }
    // A model that always returns "possibly" would never be contradicted.
    expect(seen.size).toBe(6)
  })
})
