import {beforeEach, describe, expect, it, vi} from 'vitest'
import {HttpClient} from '../../../../src/client/http/client.ts'
import {countBy} from '../../../../src/lib/collections.ts'
import {replaceAll} from '../../../../src/operations/replace/index.ts'
import type {ReplacementItem} from '../../../../src/operations/replace/item.ts'
import {splitIntoGroups} from '../../../../src/operations/replace/queues/group.ts'
import {countAdditionalQueues} from '../../../../src/operations/replace/requirements.ts'
import {temporaryObjectName} from '../../../../src/operations/temporary.ts'
import {useFakeClock} from '../../../helpers/clock.ts'
import {createTestContext} from '../../../helpers/context.ts'
import {createMessages, FakeBroker} from '../../../helpers/fake_broker.ts'
import {origin} from '../../../helpers/management.ts'
import {mockNetwork} from '../../../helpers/network.ts'
import {run} from '../../../helpers/run.ts'
import {createSettings} from '../../../helpers/settings.ts'

mockNetwork()

let broker: FakeBroker
let client: HttpClient
let sleepsMs: number[]
beforeEach(() => {
  sleepsMs = useFakeClock()
  // From 4.0 on, the first conversion also creates a policy.
  broker = new FakeBroker('3.13.7')
  client = HttpClient.connect(createSettings(origin))
  broker.addExchange('events', 'direct')
  return () => client.close()
})

const classic = {'x-queue-type': 'classic'}
const quorum = {'x-queue-type': 'quorum'}
const toTempName = (name: string) => temporaryObjectName({kind: 'queue', name})
const toDefinition = (args: ReplacementItem['to']['arguments']) => ({
  durable: true,
  auto_delete: false,
  arguments: args,
})

/** Adds a queue, bound to `events` with its name unless `isBound` is false. @returns its conversion */
function addQueue(name: string, messageCount = 0, {isBound = true, args = classic} = {}): ReplacementItem {
  broker.addQueue(name, createMessages(messageCount), args)
  if (isBound) broker.bind('events', name, name)
  return {
    kind: 'queue',
    vhost: '/',
    name,
    from: toDefinition(args),
    to: toDefinition(args === classic ? quorum : classic),
  }
}

/** @returns the error message or `done` for each queue that was reported */
async function replace(items: ReplacementItem[], signal?: AbortSignal): Promise<Record<string, string>> {
  const results: Record<string, string> = {}
  await replaceAll(client, createTestContext().io, items, {
    signal,
    onItemDone({name}, error) {
      results[name] = error?.message ?? 'done'
    },
  })
  return results
}

function expectQueue(name: string, type: string, payloads: string[]): void {
  expect([broker.queues.get(name)?.type, broker.getPayloads(name)]).toEqual([type, payloads])
  expect(broker.bindings.filter(({routing_key: key}) => key === name)).toMatchObject([{destination: name}])
}

/** Calls `act` before the first request that matches. */
function once(request: RegExp, act: () => unknown): void {
  let isDone = false
  broker.on(request, () => {
    if (!isDone) act()
    isDone = true
  })
}

describe('the cost of convert_queues', {timeout: 120_000}, () => {
  /** Requests whose cost grows with the number of queues: listings, imports, and writes of policies or the journal. */
  const costlyRequest = /^(GET \/[\w-]+$|POST \/definitions|\w+ \/(policies|global-parameters))/

  /** Converts `count` queues of each kind: with a message, empty with a binding, and empty without. */
  async function countRequests(prefix: string, count: number) {
    for (let index = 0; index < count; index++) {
      addQueue(`${prefix}-full-${index}`, 1)
      addQueue(`${prefix}-bound-${index}`)
      addQueue(`${prefix}-unbound-${index}`, 0, {isBound: false})
    }
    broker.requests.length = 0
    expect(await run('convert_queues', '--match', `^${prefix}-`)).toMatchObject({exitCode: 0})
    const requests = broker.requests.filter((request) => !request.startsWith('PUT /queues/rmqctl-replacing-'))
    const costly = requests.filter((request) => costlyRequest.test(request))
    return {total: requests.length, costly: countBy(costly, (request) => request.replace(/rmqctl-.*/, ''))}
  }

  it('has no listing, import or journal write for each queue, and a bounded number of other requests', async () => {
    // With a classic queue left, the default type of the virtual host stays.
    broker.addQueue('other')
    // On a cluster, only the listing has the count of a quorum queue.
    broker.on(/^GET \/nodes/, () => [200, [{name: 'rabbit@one', running: true}]])
    // With Mnesia, it also reads the type of each bound exchange.
    broker.on(/^GET \/feature-flags/, () => [200, [{name: 'khepri_db', state: 'enabled'}]])
    const [few, many] = [await countRequests('few', 3), await countRequests('many', 6)]
    expect(many.costly).toEqual(few.costly)
    // Three of them take the place of listings, as long as there are at most 20 queues.
    expect((many.total - few.total) / 9).toBeLessThan(28)
  })

  it('has no listing for each temporary queue on a cluster', async () => {
    broker.on(/^GET \/nodes/, () => [
      200,
      ['one', 'two', 'three'].map((name) => ({name: `rabbit@${name}`, running: true})),
    ])
    const countListings = async (prefix: string, length: number) => {
      const items = Array.from({length}, (_, at) => addQueue(`${prefix}-${at}`, 1))
      broker.requests.length = 0
      expect(new Set(Object.values(await replace(items)))).toEqual(new Set(['done']))
      return broker.requests.filter((request) => request === 'GET /queues').length
    }
    expect(await countListings('many', 12)).toBe(await countListings('few', 2))
  })
})

it.each([
  [250, [250]],
  [251, [126, 125]],
  [1001, [201, 200, 200, 200, 200]],
])('%i queues form groups of %j', (count, sizes) => {
  const items = Array.from({length: count}, (_, index) => addQueue(`q${index}`))
  const groups = splitIntoGroups(items)
  expect([groups.map(({length}) => length), groups.flat()]).toEqual([sizes, items])
})

describe('a group of queues', {timeout: 120_000}, () => {
  it('has a temporary queue only for messages or bindings, and shovels only for messages', async () => {
    await replace([addQueue('full', 2), addQueue('bound'), addQueue('unbound', 0, {isBound: false})])
    expect(broker.writes.filter((request) => request.startsWith('PUT /queues/rmqctl-queue-')).sort()).toEqual(
      ['full', 'bound'].map((name) => `PUT /queues/${toTempName(name)}`).sort(),
    )
    expect(broker.startedShovels.map((shovel) => shovel['src-queue'])).toEqual(['full', toTempName('full')])
    expect(new Set(broker.startedShovelNames).size).toBe(1)
    expect([...broker.queues.values()].map(({type}) => type)).toEqual(['quorum', 'quorum', 'quorum'])
    expect(broker.leftovers).toEqual([])
  })

  it.each([
    [1, 8],
    [3, 2],
    [9, 1],
  ])('of %i moves at most %i bindings of a queue at a time, and keeps each bound', async (length, limit) => {
    const items = Array.from({length}, (_, at) => addQueue(`q${at}`))
    const keys = Array.from({length: 10}, (_, at) => `key${at}`)
    for (const key of keys) broker.bind('events', 'q0', key)
    const counts: number[] = []
    const missing: string[] = []
    broker.on(/^(POST|DELETE) \/bindings/, () => {
      const bound = broker.bindings.map(({routing_key: key}) => key).filter((key) => keys.includes(key))
      counts.push(bound.length)
      missing.push(...keys.filter((key) => !bound.includes(key)))
    })
    expect(new Set(Object.values(await replace(items)))).toEqual(new Set(['done']))
    expect(missing).toEqual([])
    expect(Math.max(...counts) - keys.length).toBeLessThanOrEqual(limit)
    expect(broker.bindings.filter(({destination}) => destination === 'q0')).toHaveLength(keys.length + 1)
  })

  it('waits once for the counts of empty quorum queues, and starts no shovel', async () => {
    const items = Array.from({length: 9}, (_, at) => addQueue(`q${at}`, 0, {args: quorum}))
    const startedAt = Date.now()
    let deletedAt = 0
    once(/^DELETE \/queues\/q/, () => (deletedAt = Date.now()))
    expect(new Set(Object.values(await replace(items)))).toEqual(new Set(['done']))
    expect([deletedAt - startedAt, Date.now() - startedAt]).toEqual([1300 + 5500, 1300 + 5500 + 1300])
    expect(broker.startedShovels).toEqual([])
  })

  it('waits once for the sizes of queues that get a byte limit', async () => {
    const to = toDefinition({...quorum, 'x-max-length-bytes': 3})
    const items = Array.from({length: 9}, (_, at) => ({...addQueue(`q${at}`, at === 8 ? 2 : 1), to}))
    const startedAt = Date.now()
    const {q8, ...others} = await replace(items)
    expect([q8, new Set(Object.values(others))]).toEqual([expect.stringContaining('at most 3 B'), new Set(['done'])])
    expect(Date.now() - startedAt).toBe(1300 + 10_500 + 1300)
  })

  it('binds no new queue before it is durable', async () => {
    const declaredAt = new Map<string, number>()
    const ages: number[] = []
    for (const name of ['bound', toTempName('bound')]) {
      broker.on(new RegExp(`^PUT /queues/${name}$`), () => void declaredAt.set(name, Date.now()))
      broker.on(
        new RegExp(`^POST /bindings/.*/q/${name}$`),
        () => void ages.push(Date.now() - Number(declaredAt.get(name))),
      )
    }
    await replace([addQueue('bound')])
    expect([ages, sleepsMs]).toEqual([
      [1300, 1300],
      [1300, 1300],
    ])
  })

  it('restores a queue once it is durable, without waiting for a later one', async () => {
    const [declaredAt, ages] = [new Map<string, number>(), new Map<string, number>()]
    const names = Array.from({length: 9}, (_, at) => `q${at}`)
    for (const name of names) {
      broker.on(new RegExp(`^PUT /queues/${name}$`), () => {
        if (name === 'q8') vi.advanceTimersByTime(1000)
        declaredAt.set(name, Date.now())
      })
      broker.on(
        new RegExp(`^POST /bindings/.*/q/${name}$`),
        () => void ages.set(name, Date.now() - Number(declaredAt.get(name))),
      )
    }
    await replace(names.map((name) => addQueue(name)))
    expect([ages.get('q0'), ages.get('q8')]).toEqual([1300, 1300])
  })

  it.each([
    [false, {early: 'done', late: 'done'}],
    [true, expect.stringContaining('is down')],
  ])('gives a queue that is down in its first second time to start, staying down: %s', async (staysDown, result) => {
    let declaredAt = Number.POSITIVE_INFINITY
    broker.on(/^PUT \/queues\/late$/, () => {
      vi.advanceTimersByTime(1000)
      declaredAt = Date.now()
    })
    broker.on(/^GET \/queues$/, () => {
      const isDown = Date.now() >= declaredAt && (staysDown || Date.now() < declaredAt + 1300)
      Object.assign(broker.queues.get('late') ?? {}, {overrides: isDown ? {state: 'down'} : {}})
    })
    const outcome = await replace([addQueue('early'), addQueue('late')]).catch(String)
    expect(outcome).toEqual(result)
    expect(broker.writes.some((request) => /^POST \/bindings\/.*\/q\/late$/.test(request))).toBe(!staysDown)
  })

  it('keeps a message that reaches the temporary queue of an empty queue', async () => {
    once(/^PUT \/queues\/bound$/, () => broker.queues.get(toTempName('bound'))?.messages.push({payload: 'late'}))
    await replace([addQueue('bound')])
    expectQueue('bound', 'quorum', ['late'])
  })

  it('keeps a message and a binding that reach queues without a temporary queue', async () => {
    const items = ['written', 'bound'].map((name) => addQueue(name, 0, {isBound: false}))
    broker.on(/^PUT \/global-parameters/, ({value}) => {
      if (!JSON.stringify(value).includes('pending') || broker.bindings.length > 0) return
      broker.queues.get('written')?.messages.push({payload: 'late'})
      broker.bind('events', 'bound', 'bound')
    })
    expect(await replace(items)).toEqual({written: 'done', bound: 'done'})
    expect([broker.queues.get('written')?.type, broker.getPayloads('written')]).toEqual(['quorum', ['late']])
    expectQueue('bound', 'quorum', [])
    expect(broker.leftovers).toEqual([])
  })

  it('does not delete a queue that gets an unacknowledged message after it was drained', async () => {
    const items = [addQueue('held'), addQueue('free', 1)]
    broker.on(/^PUT \/global-parameters/, ({value}) => {
      if (JSON.stringify(value).includes('"queue":"held"'))
        Object.assign(broker.queues.get('held')?.overrides ?? {}, {messages: 1, messages_ready: 0})
    })
    expect(await replace(items)).toEqual({held: expect.stringContaining('clients still use it'), free: 'done'})
    expect(broker.writes).not.toContain('DELETE /queues/held')
    expectQueue('held', 'classic', [])
    expectQueue('free', 'quorum', ['m1'])
  })

  it('rolls back only the queue that the broker refuses, and declares it again at once', async () => {
    broker.on(/^PUT \/queues\/bad$/, ({arguments: args}) =>
      JSON.stringify(args).includes('quorum') ? [400, {error: 'bad_request', reason: 'invalid arg'}] : undefined,
    )
    let existsLater: boolean | undefined
    once(/^PUT \/exchanges\/.*\.rmqctl/, () => (existsLater = broker.queues.has('bad')))
    const results = await replace([addQueue('bad', 2), addQueue('good', 1)])
    expect(results).toEqual({bad: expect.stringContaining('invalid arg'), good: 'done'})
    expect(existsLater).toBe(true)
    expectQueue('bad', 'classic', ['m1', 'm2'])
    expectQueue('good', 'quorum', ['m1'])
    expect(broker.leftovers).toEqual([])
  })

  it('does not delete a stream that replaces a queue while the group is in progress', async () => {
    const item = addQueue('orders', 0, {args: quorum})
    once(/^DELETE \/bindings/, () => broker.addQueue('orders', [], {'x-queue-type': 'stream'}))
    expect(await replace([item])).toEqual({orders: expect.stringContaining('another client has declared')})
    expect(broker.writes).not.toContain('DELETE /queues/orders')
  })

  it('does not discard an unavailable queue that another client has declared since the plan', async () => {
    const item = {...addQueue('orders'), discardsIfUnavailable: true}
    broker.addQueue('orders', createMessages(1), {...classic, 'x-max-length': 5}).overrides = {state: 'down'}
    expect(await replace([item])).toEqual({orders: expect.stringContaining('is down')})
    expectQueue('orders', 'classic', ['m1'])
  })

  it('stays below max-queues', async () => {
    const items = Array.from({length: 9}, (_, at) => addQueue(`q${at}`))
    const limit = items.length + countAdditionalQueues(items.length)
    broker.on(/^GET \/vhost-limits/, () => [200, [{vhost: '/', value: {'max-queues': limit}}]])
    broker.on(/^PUT \/queues\/(q|rmqctl-queue)/, () =>
      broker.queues.size >= limit ? [400, {error: 'bad_request', reason: 'queue limit is reached'}] : undefined,
    )
    expect(Object.values(await replace(items))).toEqual(items.map(() => 'done'))
  })

  it('leaves the queues as they are if it is interrupted before they are drained', async () => {
    const controller = new AbortController()
    once(/^PUT \/queues\/rmqctl-queue/, () => controller.abort())
    expect(await replace([addQueue('full', 1), addQueue('bound')], controller.signal)).toEqual({})
    expectQueue('full', 'classic', ['m1'])
    expect([broker.startedShovels, broker.leftovers]).toEqual([[], []])
  })

  it('gives a temporary queue that outlives the run a dedicated policy', async () => {
    const to = toDefinition({...quorum, 'x-max-length': 1, 'x-overflow': 'reject-publish'})
    await replace([{...addQueue('short', 2), to}])
    expect([...broker.policies.values()]).toMatchObject([
      {name: toTempName('short'), pattern: `^${toTempName('short')}$`},
    ])
  })

  it('deletes the dedicated policy and the route of a temporary queue when it finishes an interrupted run', async () => {
    const [item, temp] = [addQueue('orders', 0, {isBound: false}), toTempName('orders')]
    broker.addQueue(temp, createMessages(2), quorum)
    broker.bind('events', temp, 'orders')
    broker.addExchange(`${temp}-out`, 'fanout')
    broker.policies.set(temp, {name: temp, pattern: `^${temp}$`, 'apply-to': 'queues', priority: 9, definition: {}})
    const items = [{...item, pending: {action: 'delete', queue: 'orders'}}]
    broker.globalParameters.set('rmqctl-replacing-1', {vhost: '/', items, blockedUsers: []})
    const {stderr} = await run('convert_queues')
    broker.addQueue('other')
    const confirmation = stderr.trim().split(' ').slice(-2)
    expect(await run('convert_queues', 'orders', ...confirmation)).toMatchObject({exitCode: 0})
    expectQueue('orders', 'quorum', ['m1', 'm2'])
    expect(broker.leftovers).toEqual([])
  })
})
