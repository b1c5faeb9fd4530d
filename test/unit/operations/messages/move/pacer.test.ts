import {beforeEach, describe, expect, it, vi} from 'vitest'
import {Pacer} from '../../../../../src/operations/messages/move/pacer.ts'
import type {TemporaryRoute} from '../../../../../src/operations/messages/move/route.ts'
import type {Sampler} from '../../../../../src/operations/messages/move/sample.ts'
import {useFakeClock} from '../../../../helpers/clock.ts'
import {createMessages, FakeBroker} from '../../../../helpers/fake_broker.ts'
import {mockNetwork} from '../../../../helpers/network.ts'
import {run} from '../../../../helpers/run.ts'

mockNetwork()

const deadLetters = (count: number, headers = {}) => createMessages(count, {'x-last-death-queue': 'jobs', ...headers})
const payloads = (count: number) => createMessages(count).map(({payload}) => payload)
const quorum = {'x-queue-type': 'quorum'}

let broker: FakeBroker
/** The second and the size of each delivery to `jobs`. */
let deliveries: [number, number][]
beforeEach(() => {
  useFakeClock()
  broker = new FakeBroker()
  broker.addQueue('jobs', [], {'x-dead-letter-exchange': 'dlx'})
  broker.addQueue('failed', deadLetters(12, {cause: 'timeout'}))
  broker.addExchange('dlx', 'fanout')
  broker.bind('dlx', 'failed')
  deliveries = []
  let startedAt: number | undefined
  broker.on(/^PUT \/parameters\/shovel/, ({value}) => {
    const shovel = value as Record<string, string>
    if (shovel['dest-exchange'] !== 'jobs.rmqctl') return
    startedAt ??= Date.now()
    const size = Number(shovel['src-delete-after']) || Number(broker.getPayloads(String(shovel['src-queue']))?.length)
    deliveries.push([Math.round((Date.now() - startedAt) / 1000), size])
  })
})

const addSecondNode = () =>
  broker.on(/^GET \/nodes/, () => [200, ['one', 'two'].map((host) => ({name: `rabbit@${host}`, running: true}))])

describe.each(['move_messages failed jobs', 'requeue_messages failed'])('%s --rate', (command) => {
  const move = (...args: string[]) => run('-q', ...command.split(' '), ...args)

  it.each([[[]], [['--header', 'cause=timeout']]])('delivers one chunk a second, with %j', async (flags) => {
    if (flags.length > 0) broker.queues.get('failed')?.messages.unshift(...deadLetters(40))
    expect(await move('--rate', '5', ...flags)).toMatchObject({exitCode: 0, stdout: expect.stringMatching(/^12 mess/)})
    expect(deliveries.join(' ')).toBe('0,5 1,5 2,2')
    expect([broker.getPayloads('jobs'), broker.leftovers]).toEqual([payloads(12), []])
  })

  it.each([[[]], [['--header', 'cause=timeout']]])('stops at --timeout, with %j', async (flags) => {
    const {exitCode, stderr} = await move('--rate', '1', '--timeout', '4', ...flags)
    const moved = Number(broker.getPayloads('jobs')?.length)
    expect([exitCode, stderr]).toEqual([75, expect.stringContaining(`${moved} of 12 messages were moved`)])
    expect([broker.getPayloads('failed'), broker.leftovers]).toEqual([payloads(12).slice(moved), []])
  })

  it('shows other moves that it is alive', async () => {
    expect(await move('--rate', '1')).toMatchObject({exitCode: 0})
    expect(broker.writes.filter((request) => /^PUT .*-step-/.test(request))).toHaveLength(5)
  })

  it.each([[[]], [['--header', 'cause=timeout']]])('notices a takeover between two chunks, with %j', async (flags) => {
    broker.on(/^GET \/parameters\/shovel\/rmqctl/, () => {
      if (deliveries.length > 0) for (const name of broker.leftovers) broker.exchanges.delete(name)
    })
    const stderr = expect.stringContaining('its temporary exchange was deleted')
    expect(await move('--rate', '1', ...flags)).toMatchObject({exitCode: 3, stderr})
    expect(deliveries).toHaveLength(1)
  })

  it.each(['0', '-1', '0.5', 'abc'])('rejects the rate %s', async (rate) => {
    expect(await move(`--rate=${rate}`)).toMatchObject({exitCode: 64, stderr: expect.stringContaining('--rate')})
  })

  const amqp10Client = {name: 'one', vhost: '/', user: 'web', protocol: 'AMQP 1-0'}
  it.each([
    ['AMQP 1.0 clients', () => broker.on(/^GET \/vhosts\/connections/, () => [200, [amqp10Client]])],
    ['at its delivery limit', () => broker.addQueue('failed', deadLetters(12), {...quorum, 'x-delivery-limit': 5})],
  ])('refuses small chunks, but not a single one: %s', async (reason, arrange) => {
    arrange()
    const refused = await move('--rate', '11', '--allow-data-loss')
    expect(refused).toMatchObject({exitCode: 2, stderr: expect.stringContaining(reason)})
    expect(broker.writes).toEqual([])
    expect(await move('--rate', '12', '--allow-data-loss')).toMatchObject({exitCode: 0})
  })

  describe('out of a classic queue in a cluster', () => {
    const listFromSource = () => broker.startedShovels.filter((shovel) => shovel['src-queue'] === 'failed')
    const limitJobs = (args: object) => broker.addQueue('jobs', [], {'x-dead-letter-exchange': 'dlx', ...args})
    let stagingTypes: Set<unknown>
    beforeEach(() => {
      addSecondNode()
      stagingTypes = new Set()
      broker.on(/^PUT \/queues/, (body) => void stagingTypes.add((body.arguments as typeof quorum)['x-queue-type']))
    })

    it.each([
      [[], '0,5 1,5 2,2', 12],
      [['--header', 'cause=timeout'], '0,5 1,5 2,2', 12],
      [['--count', '7'], '0,5 1,2', 7],
    ])('stages with one shovel, and paces the deliveries of a quorum queue, with %j', async (flags, chunks, count) => {
      expect(await move('--rate', '5', ...flags)).toMatchObject({exitCode: 0, stderr: ''})
      expect([deliveries.join(' '), listFromSource().length, [...stagingTypes]]).toEqual([chunks, 1, ['quorum']])
      const contents = [broker.getPayloads('jobs'), broker.getPayloads('failed'), broker.leftovers]
      expect(contents).toEqual([payloads(count), payloads(12).slice(count), []])
    })

    it('prefetches few of the staged messages, since each gains a delivery count', async () => {
      broker.addQueue('failed', deadLetters(101))
      expect(await move('--rate', '50')).toMatchObject({exitCode: 0})
      expect(broker.startedShovels.map((shovel) => shovel['src-prefetch-count'])).toEqual([101, 5, 5, 4])
    })

    it('needs no quorum queue if one chunk is enough', async () => {
      expect(await move('--rate', '12')).toMatchObject({exitCode: 0})
      expect(stagingTypes).not.toContain('quorum')
    })

    it('returns the undelivered messages at --timeout', async () => {
      const {exitCode, stderr} = await move('--rate', '1', '--timeout', '5')
      const moved = deliveries.length
      expect([exitCode, stderr]).toEqual([75, expect.stringContaining(`${moved} of 12 messages were moved`)])
      expect([broker.getPayloads('failed'), broker.leftovers]).toEqual([payloads(12).slice(moved), []])
    })

    it('stops as soon as the destination is full', async () => {
      limitJobs({'x-max-length': 3, 'x-overflow': 'reject-publish'})
      const stderr = expect.stringContaining('only 3 of 12 messages could be moved')
      expect(await move('--rate', '2')).toMatchObject({exitCode: 3, stderr})
      expect([deliveries.join(' '), broker.getPayloads('failed')]).toEqual(['0,2 1,1', payloads(12).slice(3)])
    })

    it('counts the messages that the destination has rejected unexpectedly, and keeps the rate', async () => {
      broker.once(/^PUT \/parameters/, () => {
        limitJobs({'x-max-length': 3, 'x-overflow': 'reject-publish'}).overrides = {arguments: {}}
      })
      const stderr = expect.stringContaining('only 3 of 12 messages could be moved')
      expect(await move('--rate', '4')).toMatchObject({exitCode: 3, stderr})
      expect([deliveries.join(' '), broker.getPayloads('failed')]).toEqual(['0,4 1,4 2,4', payloads(12).slice(3)])
    })

    it('ends when the staged messages have expired', async () => {
      broker.on(/^GET \/parameters\/shovel\/rmqctl/, () => {
        if (deliveries.length === 1) for (const name of broker.leftovers) broker.queues.get(name)?.messages.splice(0)
      })
      const {exitCode, stdout} = await move('--rate', '2')
      expect([exitCode, deliveries.length, broker.leftovers]).toEqual([0, 2, []])
      if (command.startsWith('move')) expect(stdout).toMatch(/^At most 12 messages moved/)
    })

    it.each([
      ['3.12.13', 2],
      ['3.13.7', 0],
    ])('on %s exits with %i if the staging queue could outlive the destination', async (version, exitCode) => {
      Object.assign(broker, {version})
      broker.on(/^GET \/queues\/rmqctl/, (_, [name = '']) => {
        Object.assign(broker.queues.get(name)?.overrides ?? {}, {online: ['rabbit@one', 'rabbit@two']})
      })
      broker.addQueue('failed', createMessages(12, {'x-first-death-queue': 'jobs', 'x-last-death-queue': 'jobs'}))
      expect(await move('--rate', '6')).toMatchObject({exitCode})
      expect([listFromSource().length, broker.leftovers]).toEqual([exitCode === 0 ? 1 : 0, []])
    })
  })

  it('paces a quorum queue in a cluster', async () => {
    addSecondNode()
    broker.addQueue('failed', deadLetters(12), quorum)
    expect(await move('--rate', '6')).toMatchObject({exitCode: 0})
    expect(deliveries.join(' ')).toBe('0,6 1,6')
  })
})

describe('Pacer', () => {
  const route = {} as TemporaryRoute
  const createPacer = (rate: number) => new Pacer(rate, new AbortController().signal)

  it('catches up with a slow broker, but not with a long stall', async () => {
    const pacer = createPacer(10)
    const sizes = []
    for (const durationMs of [2000, 60_000, 0, 0]) {
      sizes.push((await pacer.next(route, 1000)).size)
      vi.advanceTimersByTime(durationMs)
    }
    expect(sizes).toEqual([10, 20, 30, 10])
  })

  it('keeps the rate over a slow link, where each chunk takes more than two seconds', async () => {
    const pacer = createPacer(10)
    const sizes = []
    for (let count = 0; count < 6; count++) {
      sizes.push((await pacer.next(route, 1000)).size)
      vi.advanceTimersByTime(2200)
    }
    expect(sizes).toEqual([10, 20, 20, 30, 20, 20])
  })

  const createSampler = (fields: Partial<Sampler>) =>
    ({countReady: async () => 100, source: {name: 'a', type: 'quorum'}, wanted: 100, ...fields}) as Sampler

  it('refuses to take only some redelivered messages whose order it cannot keep', async () => {
    const inspect = (wanted: number) =>
      createPacer(1).inspect(createSampler({redeliveredCount: 30, spareDeliveries: 1, wanted}))
    await expect(inspect(29)).rejects.toThrow('Leave out --count or --rate')
    await expect(inspect(30)).resolves.toBeUndefined()
  })

  it.each([
    [30, 16, '5/25 5/20 5/15 5/10 5/5 5/5 1/4 1/3'],
    [6, 16, '1/5 1/4 1/3 1/2 1/1 1/1 1/1 1/1'],
    [3, 4, '1/2 1/1 1/1 1/1 1/1 1/1 1/1 1/1'],
    [30, 6, '1/1 1/1 1/1 1/1 1/1 1/1 1/1 1/1'],
    [31, 16, '1/1 1/1 1/1 1/1 1/1 1/1 1/1 1/1'],
  ])('plans for %i redelivered messages with %i spare deliveries', async (redeliveredCount, spareDeliveries, plan) => {
    const pacer = createPacer(1)
    await pacer.inspect(createSampler({redeliveredCount, spareDeliveries}))
    const chunks = []
    while (chunks.length < 8) chunks.push(await pacer.next(route, 1000))
    expect(chunks.map((chunk) => `${chunk.size}/${chunk.minPrefetchCount}`).join(' ')).toBe(plan)
  })

  it('estimates the remaining time from the rate, or from the speed of a slower broker', async () => {
    const pacer = createPacer(10)
    pacer.total = 3010
    await pacer.next(route, 1000)
    expect(pacer.describeProgress()).toBe('10 of 3,010 messages moved, about 5 minutes left')
    vi.advanceTimersByTime(4000)
    expect(pacer.describeProgress()).toBe('10 of 3,010 messages moved, about 20 minutes left')
  })
})
