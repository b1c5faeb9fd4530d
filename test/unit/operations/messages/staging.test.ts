import {beforeEach, describe, expect, it} from 'vitest'
import {generateMoveName} from '../../../../src/operations/temporary.ts'
import {useFakeClock} from '../../../helpers/clock.ts'
import {accessRefused, createMessages, FakeBroker} from '../../../helpers/fake_broker.ts'
import {mockNetwork} from '../../../helpers/network.ts'
import {quorum} from '../../../helpers/replacement.ts'
import {run} from '../../../helpers/run.ts'

mockNetwork()

const toFailed = {'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': 'failed'}
const deadLetters = (count = 2) =>
  createMessages(count, {'x-last-death-queue': 'jobs', 'x-last-death-reason': 'rejected'})
const requeue = (...options: string[]) => run('-q', 'requeue_messages', 'failed', ...options)
const contents = () => ({failed: broker.getPayloads('failed'), jobs: broker.getPayloads('jobs')})
const listStaged = () => broker.leftovers.flatMap((name) => broker.getPayloads(name) ?? [])

let broker: FakeBroker
beforeEach(() => {
  useFakeClock({minSleepMs: 1000})
  broker = new FakeBroker()
  broker.addQueue('jobs', [], toFailed)
  broker.addQueue('failed', deadLetters())
})

describe('a staging queue', () => {
  const replicated = {arguments: {...quorum, 'x-delivery-limit': 1_000_000}}

  it.each([
    ['classic', {}, {node: 'rabbit@two'}, {node: 'rabbit@two', arguments: {'x-queue-type': 'classic'}}],
    ['mirrored', {}, {slave_nodes: ['rabbit@two']}, replicated],
    ['quorum', quorum, {}, replicated],
  ])('survives what a %s source does, and never expires', async (_, args, overrides, expected) => {
    broker.addQueue('failed', deadLetters(), args).overrides = overrides
    const declarations: object[] = []
    broker.once(/^PUT \/queues/, (body) => void declarations.push(body))
    expect(await requeue()).toMatchObject({exitCode: 0})
    expect(declarations).toEqual([{durable: true, auto_delete: false, ...expected}])
  })

  it('has its copies in a queue of the same type that does not dead-letter them', async () => {
    broker.addQueue('failed', deadLetters(), {...quorum, 'x-dead-letter-exchange': 'amq.fanout'})
    const declared: unknown[] = []
    broker.on(/^PUT \/queues.*-copies/, (body) => void declared.push(body.arguments))
    await requeue()
    expect(declared).toEqual([quorum])
  })

  it('gets no message while it is too new to survive a crash', async () => {
    broker.addQueue('failed', deadLetters(), quorum)
    const times: number[] = []
    for (const request of [/^PUT \/queues/, /^PUT \/parameters/])
      broker.once(request, () => void times.push(Date.now()))
    await requeue()
    expect(Number(times[1]) - Number(times[0])).toBeGreaterThan(1000)
  })

  it('has a policy of its own from its declaration until it is empty', async () => {
    await requeue()
    const steps = broker.writes
      .filter((request) => !request.endsWith('-copies') && request !== 'POST /queues/failed/get')
      .flatMap((request) => /^\w+ \/(policies|queues|parameters)/.exec(request)?.[0] ?? [])
    expect([...new Set(steps)]).toEqual([
      'PUT /policies',
      'PUT /queues',
      'PUT /parameters',
      'DELETE /policies',
      'DELETE /queues',
    ])
  })

  it.each([
    [{expires: 60_000}, 2],
    [{'message-ttl': 60_000}, 2],
    [{'delivery-limit': 3}, 2],
    [{'max-length': 1000}, 0],
  ])('is refused only under an operator policy that could lose its messages: %j', async (definition, exitCode) => {
    broker.addQueue('failed', deadLetters(), quorum)
    const policy = {vhost: '/', name: 'cap', pattern: '^r', 'apply-to': 'queues', priority: 0, definition}
    broker.on(/^GET \/operator-policies/, () => [200, [policy]])
    expect(await requeue()).toMatchObject({exitCode})
    expect([broker.startedShovels.length > 0, broker.leftovers]).toEqual([exitCode === 0, []])
  })

  it.each([
    [5, 69],
    [6, 0],
  ])('counts towards a max-queues of %i before any change', async (limit, exitCode) => {
    broker.on(/^GET \/vhost-limits/, () => [200, [{vhost: '/', value: {'max-queues': limit}}]])
    expect(await requeue()).toMatchObject({exitCode})
    expect(broker.writesBesidesSample.length > 0).toBe(exitCode === 0)
  })
})

describe('a requeue under max-queues', () => {
  const setLimit = (limit: number) =>
    broker.on(/^GET \/vhost-limits/, () => [200, [{vhost: '/', value: {'max-connections': 50, 'max-queues': limit}}]])
  const toAdvice = (limit: number) =>
    expect.stringContaining(` --vhost / '{"max-connections":50,"max-queues":${limit}}'\n`)
  const mails = createMessages(1, {'x-last-death-queue': 'mails'})
  beforeEach(() => {
    for (const name of ['jobs', 'mails']) broker.addQueue(name, [], {'x-dead-letter-exchange': 'dlx'})
    broker.addExchange('dlx', 'fanout')
    broker.bind('dlx', 'failed')
  })

  it.each([
    ['quorum', [], 8],
    ['quorum', ['--count=1'], 7],
    ['classic', [], 7],
  ])('advises a limit for each origin that a %s queue may have, with %j', async (type, flags, limit) => {
    broker.addQueue('failed', deadLetters(), {'x-queue-type': type})
    setLimit(6)
    expect(await requeue(...flags)).toMatchObject({exitCode: 69, stderr: toAdvice(limit)})
    expect([broker.startedShovels, broker.leftovers]).toEqual([[], []])
  })

  it('needs no room for an origin without messages', async () => {
    broker.addQueue('failed', deadLetters(), quorum)
    setLimit(7)
    expect(await requeue()).toMatchObject({exitCode: 0})
  })

  it.each([
    [7, {exitCode: 3, stderr: toAdvice(8)}, 3],
    [8, {exitCode: 0}, 0],
  ])('checks a limit of %i again for the origins that it finds', async (limit, outcome, remaining) => {
    broker.addQueue('failed', [...deadLetters(), ...mails], quorum)
    setLimit(limit)
    expect(await requeue()).toMatchObject(outcome)
    expect([contents().failed?.length, broker.leftovers]).toEqual([remaining, []])
  })
})

describe('staged messages', () => {
  it.each<[string, () => unknown, string]>([
    ['is deleted', () => broker.deleteQueue('jobs'), "queue 'jobs' was deleted during the move"],
    ['goes down', () => (broker.addQueue('jobs').overrides = {state: 'down'}), "'jobs' in vhost '/' is down"],
    ['fills up', () => broker.addQueue('jobs', [], {'x-max-length': 0, 'x-overflow': 'reject-publish'}), 'only 0 of 2'],
  ])('return to the source if their destination %s', async (_, change, reason) => {
    broker.once(/^PUT \/parameters/, () => void change())
    expect(await requeue()).toMatchObject({exitCode: 3, stderr: expect.stringContaining(reason)})
    expect(broker.queues.get('failed')?.messages).toMatchObject(
      ['m1', 'm2'].map((payload) => ({payload, exchange: 'failed.rmqctl'})),
    )
    expect(broker.leftovers).toEqual([])
  })

  it('return to the source if their destination gets a limit while a request is held up', async () => {
    broker.holdUp(/^PUT \/exchanges\/jobs/, () => broker.addQueue('jobs', [{payload: 'old'}], {'x-max-length': 1}))
    expect(await requeue('--retries', '1')).toMatchObject({exitCode: 3})
    expect(contents()).toEqual({failed: ['m1', 'm2'], jobs: ['old']})
  })

  it.each(['administrator', 'policymaker'])(
    'do not leave a source to which the %s could not return them',
    async (tag) => {
      broker.on(/^GET \/whoami/, () => [200, {name: 'guest', tags: [tag]}])
      broker.on(/^GET \/permissions/, () => [200, {vhost: '/', configure: '^rmqctl-', write: '.*', read: '.*'}])
      broker.on(/^PUT \/exchanges\/.*\.rmqctl/, () => accessRefused)
      expect(await requeue()).toMatchObject({exitCode: 77})
      expect([broker.startedShovels, broker.leftovers]).toEqual([[], []])
    },
  )

  it('stay if they can go nowhere, and the next run delivers them', async () => {
    let isRefused = true
    broker.on(/^PUT \/exchanges\/.*\.rmqctl/, () => (isRefused ? accessRefused : undefined))
    expect(await requeue()).toMatchObject({exitCode: 3, stderr: expect.stringContaining('may remain in the queues')})
    expect(listStaged()).toEqual(['m1', 'm2'])
    isRefused = false
    expect(await requeue()).toMatchObject({exitCode: 0})
    expect([contents(), broker.leftovers]).toEqual([{failed: [], jobs: ['m1', 'm2']}, []])
  })

  it.each([
    {arrivals: [], failed: ['m1', 'm2'], staged: []},
    {arrivals: [{payload: 'new'}], failed: ['new'], staged: ['m1', 'm2']},
  ])('push no new dead letter out of a limited source: $arrivals', async ({arrivals, failed, staged}) => {
    const {messages} = broker.addQueue('failed', createMessages(2), {'x-max-length': 2})
    // Without a peek, only sorting the messages shows that they have no origin.
    broker.once(/^POST \/queues\/failed\/get/, () => [500])
    broker.once(/^GET \/parameters\/shovel\/rmqctl/, () => void messages.push(...arrivals))
    expect(await requeue()).toMatchObject({exitCode: 3})
    expect([contents().failed, listStaged()]).toEqual([failed, staged])
  })

  it('return to the source if a shovel has taken more than it should, although all others are delivered', async () => {
    broker.once(/^PUT \/parameters/, () => {
      const unmatched = broker.leftovers.find((name) => name.endsWith('-staging-1'))
      broker.queues.get(String(unmatched))?.messages.push(...createMessages(1))
    })
    await requeue()
    expect([contents(), broker.leftovers]).toEqual([{failed: ['m1'], jobs: ['m1', 'm2']}, []])
  })

  it('are not delivered once a later move has deleted the claim', async () => {
    broker.once(/^GET \/queues.*-staging-2/, () => void broker.exchanges.delete(String(broker.leftovers.toSorted()[0])))
    const {exitCode, stderr} = await requeue()
    expect([exitCode, stderr]).toEqual([3, expect.stringMatching(/^Error:\sthe move stopped, because its temporary/im)])
    expect([contents().jobs, broker.exchanges.has('jobs.rmqctl')]).toEqual([[], false])
  })

  it('are not deleted if they appear after the last count', async () => {
    broker.once(/^PUT \/parameters/, () => {
      broker.once(/^DELETE \/exchanges/, (_, [name]) => void broker.addQueue(`${name}-staging-0`, [{payload: 'late'}]))
    })
    expect(await requeue()).toMatchObject({exitCode: 3})
    expect(listStaged()).toEqual(['late'])
  })
})

describe('the staged messages of a killed run', () => {
  const leave = (source = 'failed', args = {}) =>
    broker.addQueue(`${generateMoveName({vhost: '/', name: source})}-staging-0`, [{payload: 'staged'}], args)

  it('are moved by the next move out of their source only', async () => {
    leave()
    const {name} = leave('other')
    expect(await run('move_messages', 'failed', 'jobs')).toMatchObject({exitCode: 0})
    expect([contents(), broker.leftovers]).toEqual([{failed: [], jobs: ['m1', 'm2', 'staged']}, [name]])
  })

  it.each([
    ['requeue_messages', 'failed'],
    ['move_messages', 'failed', 'jobs'],
  ])('push nothing out of a full source, and do not keep %s from making room', async (...args) => {
    broker.addQueue('failed', deadLetters(), {'x-max-length': 2})
    leave()
    expect(await run(...args)).toMatchObject({exitCode: 3, stderr: expect.stringContaining('keeps at most 2')})
    expect([contents(), listStaged()]).toEqual([{failed: [], jobs: ['m1', 'm2']}, ['staged']])
  })

  it('keep their quorum queue while some are unacknowledged', async () => {
    const queue = leave('failed', quorum)
    queue.overrides = {messages: 1}
    expect(await requeue()).toMatchObject({exitCode: 3})
    expect(broker.leftovers).toEqual([queue.name])
  })
})
