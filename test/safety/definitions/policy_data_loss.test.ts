// @versions 3.13.7 4.2.5 4.3

import {mkdtempSync, rmSync, writeFileSync} from 'node:fs'
import {tmpdir} from 'node:os'
import {join} from 'node:path'
import {setTimeout as sleep} from 'node:timers/promises'
import amqp, {type ChannelModel, type ConfirmChannel} from 'amqplib'
import * as fc from 'fast-check'
import {afterAll, afterEach, beforeEach, describe, expect, it, onTestFinished} from 'vitest'
import {callApi} from '../../helpers/broker/api.ts'
import {drainQueue} from '../../helpers/live/queue_messages.ts'
import {createVhost, sendRequest} from '../../helpers/live/requests.ts'
import {broker} from '../../helpers/live/shared_broker.ts'
import {waitForMessages} from '../../helpers/live/statistics.ts'
import {asRmqctl, runRmqctl} from '../../helpers/live/tools.ts'
import {TcpProxy} from '../../helpers/tcp_proxy.ts'

const directory = mkdtempSync(join(tmpdir(), 'policy-losses-'))
afterAll(() => rmSync(directory, {recursive: true}))

const vhost = 'policy losses'
const v = encodeURIComponent(vhost)
const put = async (path: string, body: object) => {
  const {status, body: responseBody} = await callApi(broker, 'PUT', path, body)
  expect(`${path} ${status} ${status < 300 ? '' : JSON.stringify(responseBody)}`).toMatch(/ 20\d $/)
}

interface Policy {
  name: string
  pattern?: string
  priority?: number
  'apply-to'?: string
  definition: object
  /** Whether it is an operator policy. */
  isOperators?: boolean
}

let client: ChannelModel
let channel: ConfirmChannel

async function begin() {
  await put(`/vhosts/${v}`, {})
  await put(`/permissions/${v}/guest`, {configure: '.*', write: '.*', read: '.*'})
  client = await amqp.connect(`${broker.amqpUrl}/${v}`)
  channel = await client.createConfirmChannel()
}

async function end() {
  await client.close()
  await callApi(broker, 'DELETE', `/vhosts/${v}`)
}

const size = 20

/** Creates policies, then queues with messages. */
async function fill(policies: readonly Policy[], queues: Record<string, object>) {
  for (const {name, isOperators, ...policy} of policies)
    await put(`/${isOperators ? 'operator-' : ''}policies/${v}/${name}`, {pattern: '.*', ...policy})
  for (const [name, extra] of Object.entries(queues)) await channel.assertQueue(name, {arguments: extra})
  // A full queue refuses some.
  const publishAndWait = (name: string) =>
    new Promise<void>((resolve) => channel.sendToQueue(name, Buffer.from('x'), {persistent: true}, () => resolve()))
  await Promise.all(Object.keys(queues).flatMap((name) => Array.from({length: size}, () => publishAndWait(name))))
}

/** How many messages each queue has; `undefined` for a deleted queue. */
async function countAll(queues: readonly string[]): Promise<Record<string, number | undefined>> {
  const counts: Record<string, number | undefined> = {}
  for (const name of queues) {
    const other = await client.createChannel()
    other.on('error', () => {})
    counts[name] = await other.checkQueue(name).then(
      ({messageCount}) => messageCount,
      () => undefined,
    )
    await other.close().catch(() => {})
  }
  return counts
}

/** Counts messages by taking them. Unlike a request for the count, `basic.get` cannot overtake the change of a policy. */
async function takeAll(queue: string): Promise<number> {
  let count = 0
  while (await channel.get(queue, {noAck: true})) count++
  return count
}

function apply(policies: readonly Policy[], ...options: string[]) {
  return applyAlone(policies, '--prune', ...options)
}

async function applyAlone(policies: readonly Policy[], ...options: string[]) {
  const outcome = await applyTo(broker.url, policies, ...options)
  return {...outcome, ...JSON.parse(outcome.stdout || '{}')}
}

function applyTo(url: string, policies: readonly Policy[], ...options: string[]) {
  const file = join(directory, 'desired.json')
  const listOf = (isOperatorList: boolean) =>
    policies.flatMap(({isOperators = false, ...policy}) =>
      isOperators === isOperatorList ? [{pattern: '.*', ...policy}] : [],
    )
  const parameters = listOf(true).map(({name, ...value}) => ({component: 'operator_policy', name, value}))
  writeFileSync(file, JSON.stringify({rmqctl: {vhost}, policies: listOf(false), parameters}))
  const env = {RMQCTL_URL: url, RMQCTL_RETRIES: '0'}
  return runRmqctl(broker, ['apply', ...options, '--formatter', 'json', file], {...asRmqctl, env})
}

const quorum = {'x-queue-type': 'quorum'}

/** Policies before and after; `lost` is what apply reports for the queue `one`, and absent if it needs no option. */
const cases: Record<string, {before: Policy[]; after: Policy[]; queue?: object; lost?: object; left?: number}> = {
  'a pruned policy uncovers a stricter one': {
    before: [
      {name: 'keep', priority: 5, definition: {'max-length': 100}},
      {name: 'small', definition: {'max-length': 1}},
    ],
    after: [{name: 'small', definition: {'max-length': 1}}],
    lost: {messages: 19, fields: [{path: 'max-length', from: 100, to: 1}]},
    left: 1,
  },
  'a new policy for everything has a higher priority': {
    before: [{name: 'keep', 'apply-to': 'queues', definition: {'max-length': 100}}],
    after: [
      {name: 'keep', 'apply-to': 'queues', definition: {'max-length': 100}},
      {name: 'all', 'apply-to': 'all', priority: 1, definition: {'max-length-bytes': 5}},
    ],
    lost: {fields: [{path: 'max-length-bytes', to: 5}]},
    left: 5,
  },
  'a new setting makes a policy skip quorum queues': {
    before: [
      {name: 'keep', priority: 5, definition: {'max-length': 100}},
      {name: 'small', definition: {'max-length': 1}},
    ],
    after: [
      {name: 'keep', priority: 5, definition: {'max-length': 100, 'queue-mode': 'lazy'}},
      {name: 'small', definition: {'max-length': 1}},
    ],
    queue: quorum,
    lost: {fields: [{path: 'max-length', from: 100, to: 1}]},
    left: 1,
  },
  'unused queues would expire': {
    before: [],
    after: [{name: 'temporary', definition: {expires: 3_600_000}}],
    lost: {fields: [{path: 'expires', to: 3_600_000}]},
    left: size,
  },
  'dead letters are no longer kept': {
    before: [{name: 'dead', definition: {'dead-letter-exchange': 'amq.fanout'}}],
    after: [{name: 'dead', pattern: 'other', definition: {'dead-letter-exchange': 'amq.fanout'}}],
    lost: {fields: [{path: 'dead-letter-exchange', from: 'amq.fanout'}]},
    left: size,
  },
  'a pruned policy uncovers a shorter TTL': {
    before: [
      {name: 'keep', priority: 5, definition: {'message-ttl': 3_600_000}},
      {name: 'short', definition: {'message-ttl': 1}},
    ],
    after: [{name: 'short', definition: {'message-ttl': 1}}],
    lost: {fields: [{path: 'message-ttl', from: 3_600_000, to: 1}]},
    left: size,
  },
  'a file sets a TTL for new messages': {
    before: [],
    after: [{name: 'short', definition: {'message-ttl': 1}}],
  },
  'messages get a delivery limit': {
    before: [],
    after: [{name: 'limit', definition: {'delivery-limit': 5}}],
    queue: quorum,
    lost: {fields: [{path: 'delivery-limit', to: 5}]},
    left: size,
  },
  // RabbitMQ applies the length limit to a classic queue first, while it still drops messages.
  'a classic queue gets a length limit that rejects publishes': {
    before: [],
    after: [{name: 'full', definition: {'max-length': 5, overflow: 'reject-publish'}}],
    lost: {
      messages: 15,
      fields: [
        {path: 'max-length', to: 5},
        {path: 'overflow', to: 'reject-publish'},
      ],
    },
    left: 5,
  },
  'the queue itself has the lower limit': {
    before: [{name: 'p', definition: {'max-length': 100}}],
    after: [{name: 'p', definition: {'max-length': 40}}],
    queue: {'x-max-length': 30},
  },
  'the policies swap what they are for': {
    before: [
      {name: 'a', pattern: 'one', priority: 5, definition: {'max-length': 100}},
      {name: 'b', pattern: 'two', priority: 5, definition: {'max-length': 100}},
      {name: 'small', definition: {'max-length': 1}},
    ],
    after: [
      {name: 'a', pattern: 'two', priority: 5, definition: {'max-length': 100}},
      {name: 'b', pattern: 'one', priority: 5, definition: {'max-length': 100}},
      {name: 'small', definition: {'max-length': 1}},
    ],
  },
}

describe('apply, when', () => {
  beforeEach(begin)
  afterEach(end)

  for (const [title, {before, after, queue = {}, lost, left = size}] of Object.entries(cases)) {
    it(`${title}, ${lost ? 'needs --allow-data-loss and reports what is lost' : 'loses nothing'}`, async () => {
      await fill(before, {one: queue, two: queue})
      const {exitCode, losses = []} = await apply(after)
      expect({exitCode, loss: losses[0]}).toMatchObject(
        lost ? {exitCode: 2, loss: {name: 'one', ...lost}} : {exitCode: 0},
      )
      expect(await countAll(['one', 'two'])).toEqual({one: size, two: size})
      if (lost) expect(await apply(after, '--allow-data-loss')).toMatchObject({exitCode: 0})
      expect([await takeAll('one'), await takeAll('two')]).toEqual([left, left])
      const {body: policies} = await callApi(broker, 'GET', `/policies/${v}`)
      expect(policies.map(({name}: Policy) => name).sort()).toEqual(after.map(({name}) => name).sort())
    })
  }

  it('a replaced queue has a lower limit of its own, needs --allow-data-loss and reports what is lost', async () => {
    // In the virtual host whose default exchange the other tests use, any publisher would be another risk.
    const unusedVhost = 'lower-limit'
    await createVhost(broker, unusedVhost)
    onTestFinished(() => sendRequest(broker, 'DELETE', `/vhosts/${unusedVhost}`))
    const publisher = await amqp.connect(`${broker.amqpUrl}/${unusedVhost}`)
    const publishing = await publisher.createConfirmChannel()
    await publishing.assertQueue('one', {arguments: {'x-max-length': 100}})
    await publishing.bindQueue('one', 'amq.fanout', '')
    for (let count = 0; count < size; count++) publishing.publish('amq.fanout', '', Buffer.from('x'))
    await publishing.waitForConfirms()
    await publisher.close()
    const file = join(directory, 'queues.json')
    const queues = [{name: 'one', type: 'classic', arguments: {'x-max-length': 5}}]
    writeFileSync(file, JSON.stringify({rmqctl: {vhost: unusedVhost}, queues}))
    const run = (...options: string[]) =>
      runRmqctl(broker, ['apply', '--replace', ...options, '--formatter', 'json', file], asRmqctl)
    const {stdout, exitCode} = await run()
    const fields = [{path: 'max-length', from: 100, to: 5}]
    expect({exitCode, ...JSON.parse(stdout)}).toMatchObject({exitCode: 2, losses: [{messages: 15, fields}]})
    await waitForMessages(broker, unusedVhost, 'one', size)
    expect(await run('--allow-data-loss')).toMatchObject({exitCode: 0})
    expect(await drainQueue(broker, unusedVhost, 'one')).toHaveLength(5)
  })

  it('a queue would lose messages that the reviewed plan does not show, changes nothing', async () => {
    const after = [{name: 'small', definition: {'max-length': 1}}]
    const reviewed = join(directory, 'reviewed.json')
    await fill([], {one: {}})
    await channel.purgeQueue('one')
    writeFileSync(reviewed, JSON.stringify(await apply(after, '--dry-run')))
    await fill([], {one: {}})
    expect(await apply(after, '--allow-data-loss', '--expect', reviewed)).toMatchObject({exitCode: 2})
    expect(await countAll(['one'])).toEqual({one: size})
  })

  it('the broker becomes unreachable after any request, loses nothing, and the next run completes it', async () => {
    const {before, after} = cases['the policies swap what they are for'] as (typeof cases)[string]
    await fill(before, {one: {}, two: {}})
    let cuts = 0
    for (let isCut = true; isCut; cuts++) {
      const gate = new TcpProxy(broker.managementPort)
      await gate.open()
      let changes = 0
      isCut = false
      gate.onRequest = (request) => {
        if (/^(PUT|DELETE) /.test(request) && ++changes > cuts) {
          isCut = true
          gate.close()
        }
      }
      const {exitCode} = await applyTo(gate.url, cuts % 2 === 0 ? after : before, '--prune')
      gate.close()
      expect({cuts, isComplete: exitCode === 0}).toEqual({cuts, isComplete: !isCut})
      expect(await applyTo(broker.url, cuts % 2 === 0 ? after : before, '--prune')).toMatchObject({exitCode: 0})
      expect(await countAll(['one', 'two'])).toEqual({one: size, two: size})
      expect((await callApi(broker, 'GET', `/policies/${v}`)).body).toHaveLength(3)
    }
    // Two copies, two new policies, and the copies deleted.
    expect(cuts).toBe(7)
  })

  it('a run was interrupted between policies, deletes the copies that it has left', async () => {
    const definition = {'max-length': 100}
    await fill(
      [
        {name: 'p', definition},
        {name: 'rmqctl-stand-in-1', definition},
      ],
      {one: {}},
    )
    expect(await applyAlone([{name: 'p', definition}])).toMatchObject({exitCode: 0, changes: [{action: 'delete'}]})
    expect((await callApi(broker, 'GET', `/policies/${v}`)).body).toHaveLength(1)
  })
})

describe('a batch', () => {
  beforeEach(begin)
  afterEach(end)

  it('sets a new policy before it clears the old one', async () => {
    const lines = Array.from({length: 10}, (_, at) => [
      `set_policy -p '${vhost}' --priority 5 new${at} '^q${at}$' '{"max-length": 100}'`,
      `clear_policy -p '${vhost}' old${at}`,
    ])
    const old = lines.map((_, at): Policy => {
      return {name: `old${at}`, pattern: `^q${at}$`, priority: 5, definition: {'max-length': 100}}
    })
    const names = lines.map((_, at) => `q${at}`)
    await fill(
      [...old, {name: 'small', definition: {'max-length': 1}}],
      Object.fromEntries(names.map((name) => [name, {}])),
    )
    const stdin = lines.flat().join('\n')
    expect(await runRmqctl(broker, ['batch', '-q', '-'], {...asRmqctl, stdin})).toMatchObject({exitCode: 0})
    expect(await countAll(names)).toEqual(Object.fromEntries(names.map((name) => [name, size])))
  })
})

describe('apply without --allow-data-loss', () => {
  const policy = fc.record(
    {
      name: fc.constantFrom('a', 'b', 'c', 'd'),
      pattern: fc.constantFrom('.*', '^one', 'o$', '(?i)^TWO', '^(one|three)'),
      priority: fc.integer({min: 0, max: 2}),
      'apply-to': fc.constantFrom('all', 'queues'),
      definition: fc.oneof(
        fc.record({'max-length': fc.constantFrom(1, 5, 100)}),
        fc.record({'max-length': fc.constantFrom(1, 5, 100), overflow: fc.constantFrom('reject-publish', 'drop-head')}),
        fc.record({'max-length': fc.constantFrom(5, 100), 'queue-mode': fc.constant('lazy')}),
        fc.record({expires: fc.constantFrom(200, 3_600_000)}),
        fc.record({'dead-letter-exchange': fc.constant('amq.fanout')}),
      ),
    },
    {requiredKeys: ['name', 'pattern', 'priority', 'apply-to', 'definition']},
  )
  const operatorPolicy = fc.record({
    name: fc.constantFrom('e', 'f'),
    pattern: fc.constantFrom('.*', 'o$'),
    priority: fc.integer({min: 0, max: 1}),
    'apply-to': fc.constant('queues'),
    definition: fc.record({'max-length': fc.constantFrom(1, 5, 100)}),
    isOperators: fc.constant(true),
  })
  const unique = {selector: ({name}: Policy) => name}
  const policies = fc
    .tuple(
      fc.uniqueArray<Policy, string>(policy, {maxLength: 4, ...unique}),
      fc.uniqueArray<Policy, string>(operatorPolicy, {maxLength: 2, ...unique}),
    )
    .map((both) => both.flat())
  const classic = {one: {}, two: {'x-max-length': 15}, three: {}, 'two o': {}}
  const queues = fc.constantFrom(classic, classic, {...classic, three: quorum})

  it('loses no message for any current and desired policies', async () => {
    const seed = Number(process.env.RMQCTL_TEST_SEED ?? 9)
    const numRuns = Number(process.env.RMQCTL_TEST_RUNS ?? 10)
    await fc.assert(
      fc.property(queues, policies, policies, async (queueArguments, all, after) => {
        // These would delete queues before the test begins.
        const before = all.filter(({definition}) => !('expires' in definition && definition.expires === 200))
        await begin()
        try {
          await fill(before, queueArguments)
          const counts = await countAll(Object.keys(queueArguments))
          const {exitCode} = await apply(after)
          expect([0, 2]).toContain(exitCode)
          // No event shows that a queue has not expired, so the test outlasts the shortest `expires`.
          await sleep(500)
          expect(await countAll(Object.keys(queueArguments))).toEqual(counts)
        } finally {
          await end()
        }
      }),
      {seed, numRuns, endOnFailure: true},
    )
  })
})
