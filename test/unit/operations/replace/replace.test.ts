import {beforeEach, describe, expect, it, onTestFinished, vi} from 'vitest'
import {HttpClient} from '../../../../src/client/http/client.ts'
import {clock} from '../../../../src/lib/clock.ts'
import type {ToolError} from '../../../../src/lib/errors.ts'
import {
  IncompleteReplacementError,
  LeaseLostError,
  LeftoverMessagesError,
} from '../../../../src/operations/replace/errors.ts'
import {type ReplaceOptions, replaceAll} from '../../../../src/operations/replace/index.ts'
import type {ReplacementItem} from '../../../../src/operations/replace/item.ts'
import {temporaryObjectName} from '../../../../src/operations/temporary.ts'
import {useFakeClock} from '../../../helpers/clock.ts'
import {createTestContext} from '../../../helpers/context.ts'
import {writeDefinitionsFile} from '../../../helpers/definitions_file.ts'
import {createMessages, FakeBroker} from '../../../helpers/fake_broker.ts'
import {origin} from '../../../helpers/management.ts'
import {mockNetwork} from '../../../helpers/network.ts'
import {createPublishStatistics} from '../../../helpers/replacement.ts'
import {run} from '../../../helpers/run.ts'
import {createSettings} from '../../../helpers/settings.ts'

mockNetwork()

let broker: FakeBroker
let client: HttpClient
beforeEach(() => {
  useFakeClock()
  broker = new FakeBroker()
  client = HttpClient.connect(createSettings(origin))
  broker.addExchange('events', 'direct')
  broker.addQueue('orders', createMessages(3), classic)
  broker.bind('events', 'orders', 'paid')
  return () => client.close()
})

type Arguments = ReplacementItem['to']['arguments']

const classic = {'x-queue-type': 'classic'}
const quorum = {'x-queue-type': 'quorum'}
const temporaryQueue = temporaryObjectName({kind: 'queue', name: 'orders'})
const all = ['m1', 'm2', 'm3']

const queueItem = (from: Arguments, to: Arguments): ReplacementItem => ({
  kind: 'queue',
  vhost: '/',
  name: 'orders',
  from: {durable: true, auto_delete: false, arguments: from},
  to: {durable: true, auto_delete: false, arguments: to},
})

/** @returns the error of the item, if it was not replaced */
async function replace(item: ReplacementItem, options: ReplaceOptions = {}): Promise<ToolError | undefined> {
  let failure: ToolError | undefined
  await replaceAll(client, createTestContext().io, [item], {
    ...options,
    onItemDone: (_, error) => {
      failure = error
    },
  })
  return failure
}

function expectQueue(args: Arguments, payloads = all): void {
  expect(broker.queues.get('orders')?.arguments).toEqual(args)
  expect(broker.getPayloads('orders')).toEqual(payloads)
  expect(broker.userBindings).toMatchObject([{source: 'events', destination: 'orders', routing_key: 'paid'}])
  expect(broker.leftovers).toEqual([])
}

/** Publishes one message straight to a queue when its bindings are first listed, which is after the first move out of it. */
function publishLate(queue: string): void {
  let isPublished = false
  broker.on(new RegExp(`^GET /queues/${queue}/bindings`), () => {
    if (!isPublished) broker.queues.get(queue)?.messages.push({payload: 'late'})
    isPublished = true
  })
}

describe('replacing a queue', () => {
  it('keeps its messages in order, and its bindings', async () => {
    expect(await replace(queueItem(classic, quorum))).toBeUndefined()
    expectQueue(quorum)
  })

  it.each([0, 2])('warns of duplicates only if the broker fails during a move: %i failed requests', async (count) => {
    const warn = vi.spyOn(HttpClient.prototype, 'warn')
    onTestFinished(() => warn.mockRestore())
    let requestCount = 0
    broker.on(/^GET \/parameters\/shovel\/./, () =>
      broker.startedShovels.length > 0 && requestCount++ < count ? [500] : undefined,
    )
    expect(await replace(queueItem(classic, quorum))).toBeUndefined()
    const warning = "the broker or a shovel failed, so 'orders' in vhost '/' may have duplicates."
    expect(warn.mock.calls).toEqual(count > 0 ? [[warning]] : [])
    expectQueue(quorum)
  })

  it('keeps a message that reaches the temporary queue after it was drained', async () => {
    publishLate(temporaryQueue)
    expect(await replace(queueItem(classic, quorum))).toBeUndefined()
    expectQueue(quorum, [...all, 'late'])
  })

  it('keeps a message that the stale statistics of a quorum queue do not show', async () => {
    const queue = broker.addQueue('orders', createMessages(3), quorum)
    queue.overrides = {messages: 0, messages_ready: 0}
    let isPublished = false
    broker.on(/^GET \/queues\/orders\/bindings/, () => {
      if (!isPublished) queue.messages.push({payload: 'late'})
      isPublished = true
    })
    expect(await replace(queueItem(quorum, classic))).toBeUndefined()
    expectQueue(classic, [...all, 'late'])
  })

  it('is rolled back if a consumer stays', async () => {
    broker.addQueue('orders', createMessages(3), quorum)
    broker.consumedQueues.add('orders')
    expect((await replace(queueItem(quorum, classic)))?.message).toContain('clients still use it: worker (1)')
    expect(broker.writes).not.toContain('DELETE /queues/orders')
    expectQueue(quorum)
  })

  describe('with a publisher of the default exchange that the plan did not know', () => {
    const item = queueItem(classic, quorum)

    /** @param isVisible whether the statistics show the publisher yet */
    function addPublisher({isVisible = (): boolean => true, isConnected = true} = {}): void {
      const channel = {vhost: '/', name: 'app (1)', user: 'app', message_stats: {publish: 1}}
      broker.on(/^GET \/exchanges\/amq.default/, () => [200, {name: '', ...createPublishStatistics()}])
      broker.on(/^GET .*\/channels$/, () => [200, isVisible() ? [channel] : []])
      broker.on(/^GET \/connections/, () => [200, isConnected ? [{name: 'app', vhost: '/', user: 'app'}] : []])
    }

    it('is refused before any message is moved', async () => {
      addPublisher()
      expect(await replace(item)).toMatchObject({exit: 'differs', message: expect.stringContaining("user 'app'")})
      expect(broker.writes).not.toContain(`PUT /queues/${temporaryQueue}`)
      expectQueue(classic)
    })

    it('is rolled back if the publisher appears while the messages are moved', async () => {
      addPublisher({isVisible: () => broker.queues.has(temporaryQueue)})
      expect(await replace(item)).toMatchObject({exit: 'differs', message: expect.stringContaining("user 'app'")})
      expect(broker.writes).not.toContain('DELETE /queues/orders')
      expectQueue(classic)
    })

    it.each([
      ['its user is blocked', {}, item, {blockedUsers: ['app']}],
      ['it has disconnected', {isConnected: false}, item, {}],
      ['loss is allowed', {}, {...item, allowsLoss: true}, {}],
    ])('succeeds if %s', async (_, publisher, replacement, options) => {
      addPublisher(publisher)
      broker.on(/^(PUT|DELETE) \/(user-limits|connections)/, () => [204])
      expect(await replace(replacement, options)).toBeUndefined()
      expectQueue(quorum)
    })
  })

  describe('with a publisher that connects for each message', () => {
    const item = queueItem(classic, quorum)
    const options = {blockedUsers: ['app']}
    const publishUntil = (findEnd: () => number) =>
      broker.on(/^GET \/exchanges\/amq.default/, () => [
        200,
        {name: '', ...createPublishStatistics(Math.min(clock.now(), findEnd()))},
      ])

    beforeEach(() => {
      broker.on(/^GET \/vhosts\/permissions/, () => [200, [{user: 'app', write: '.*'}]])
      broker.on(/^(PUT|DELETE) \/(user-limits|connections)/, () => [204])
    })

    it('is refused if a user who may write is not blocked', async () => {
      publishUntil(() => clock.now() - 300_000)
      expect(await replace(item)).toMatchObject({exit: 'differs', message: expect.stringContaining("user 'app'")})
      expectQueue(classic)
    })

    it('is refused if the counter still rises after the block', async () => {
      publishUntil(() => clock.now())
      const error = await replace(item, options)
      expect(error).toMatchObject({exit: 'differs', message: expect.stringContaining('cannot be blocked')})
      expect(broker.writes).not.toContain('DELETE /queues/orders')
      expectQueue(classic)
    })

    it('is refused if the counter first rises just before the deletion', async () => {
      const isSwapping = () => JSON.stringify([...broker.globalParameters.values()]).includes('"queue":"orders"')
      broker.on(/^GET \/exchanges\/amq.default/, () => [
        200,
        {name: '', ...(isSwapping() && createPublishStatistics(clock.now()))},
      ])
      const error = await replace(item, options)
      expect(error).toMatchObject({exit: 'differs', message: expect.stringContaining('cannot be blocked')})
      expectQueue(classic)
    })

    it('succeeds if the counter includes the last publish only seconds after the block', async () => {
      const countedAt = clock.now() + 5000
      publishUntil(() => countedAt)
      expect(await replace(item, options)).toBeUndefined()
      expectQueue(quorum)
    })

    it('waits for the statistics if a message arrives in the drained queue', async () => {
      let countedAt = Number.POSITIVE_INFINITY
      broker.once(/^DELETE \/bindings/, () => {
        countedAt = clock.now() + 5000
        broker.on(
          /^GET \/queues(\/orders)?$/,
          () => void broker.queues.get('orders')?.messages.splice(0, 1, {payload: 'new'}),
        )
      })
      broker.on(/^GET \/exchanges\/amq.default/, () => [
        200,
        {name: '', ...(clock.now() > countedAt && createPublishStatistics(countedAt))},
      ])
      broker.on(/^DELETE \/queues\/orders/, () => expect.unreachable())
      expect(await replace(item)).toMatchObject({exit: 'differs', message: expect.stringContaining("user 'app'")})
    })

    it('closes only the connections to its virtual host', async () => {
      const connections = [
        {name: 'here', vhost: '/'},
        {name: 'there', vhost: 'other'},
      ]
      broker.on(/^GET \/connections\/username\/app/, () => [200, connections])
      expect(await replace(item, options)).toBeUndefined()
      const closed = broker.writes.filter((request) => request.startsWith('DELETE /connections'))
      expect(new Set(closed)).toEqual(new Set(['DELETE /connections/here']))
    })
  })

  it('is rolled back if the new queue would drop messages', async () => {
    expect(await replace(queueItem(classic, {...classic, 'x-max-length': 2}))).toMatchObject({exit: 'differs'})
    expectQueue(classic)
  })

  it('is rolled back if the broker refuses the new queue', async () => {
    broker.on(/^PUT \/queues\/orders/, ({arguments: args}) =>
      'x-bad' in (args as object) ? [400, {error: 'bad_request', reason: "invalid arg 'x-bad'"}] : undefined,
    )
    expect((await replace(queueItem(classic, {...quorum, 'x-bad': 1})))?.message).toContain("invalid arg 'x-bad'")
    expectQueue(classic)
  })

  it('keeps what the new queue rejects in the temporary queue', async () => {
    const limited = {...classic, 'x-max-length': 2, 'x-overflow': 'reject-publish'}
    expect(await replace(queueItem(classic, limited))).toBeInstanceOf(LeftoverMessagesError)
    expect(['orders', temporaryQueue].map(broker.getPayloads)).toEqual([['m1', 'm2'], ['m3']])
  })

  it('is finished by the next run if the broker fails while the queue is deleted', async () => {
    let isFailing = true
    broker.on(/^PUT \/queues\/orders/, () => (isFailing ? [500, {error: 'internal'}] : undefined))
    await expect(replace(queueItem(classic, quorum))).rejects.toThrow(IncompleteReplacementError)
    expect(['orders', temporaryQueue].map(broker.getPayloads)).toEqual([undefined, all])

    isFailing = false
    const file = writeDefinitionsFile('queues: [{name: orders, type: quorum}]')
    expect(await run('apply', '--replace', file)).toMatchObject({exitCode: 0})
    expectQueue(quorum)
  })

  it('sends no more changes once another run has taken over during a suspension', async () => {
    let writesBefore: string[] | undefined
    broker.on(/^GET \/queues\/orders\/bindings/, () => {
      for (const journal of broker.globalParameters.values()) Object.assign(journal as object, {owner: 0})
      vi.setSystemTime(Date.now() + 60_000)
      writesBefore ??= broker.writes
    })
    await expect(replace(queueItem(classic, quorum))).rejects.toThrow(LeaseLostError)
    const later = broker.writes.slice(writesBefore?.length)
    expect(later.filter((request) => !request.startsWith('PUT /queues/rmqctl-replacing-'))).toEqual([])
  })

  it('stops a shovel on the queue only if the plan names it, and starts it again', async () => {
    const definition = {'src-uri': 'amqp://', 'src-queue': 'orders', 'dest-uri': 'amqp://remote'}
    broker.shovels.set('export', definition)
    const runningAtDeletion: string[] = []
    broker.on(/^DELETE \/queues\/orders/, () => void runningAtDeletion.push(...broker.shovels.keys()))
    await expect(replace(queueItem(classic, quorum))).rejects.toThrow("the shovel 'export' uses the queue 'orders'")
    expect(broker.writes).toEqual([])
    expect(await replace(queueItem(classic, quorum), {shovels: [{vhost: '/', name: 'export'}]})).toBeUndefined()
    expect(runningAtDeletion).toEqual([])
    expect([...broker.shovels]).toEqual([['export', definition]])
  })
})

describe('replacing an exchange', () => {
  it('keeps its bindings', async () => {
    const from = {type: 'direct', durable: true, auto_delete: false, internal: false, arguments: {}}
    expect(
      await replace({kind: 'exchange', vhost: '/', name: 'events', from, to: {...from, type: 'topic'}}),
    ).toBeUndefined()
    expect(broker.exchanges.get('events')).toMatchObject({type: 'topic'})
    expectQueue(classic)
  })
})
