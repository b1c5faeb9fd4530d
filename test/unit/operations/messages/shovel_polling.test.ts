import {beforeEach, describe, expect, it, vi} from 'vitest'
import {HttpClient} from '../../../../src/client/http/client.ts'
import {MoveInProgressError} from '../../../../src/operations/messages/move/errors.ts'
import {moveChunk, waitForShovel} from '../../../../src/operations/messages/move/shovel.ts'
import {fetchDepth} from '../../../../src/operations/state/counts.ts'
import {useFakeClock} from '../../../helpers/clock.ts'
import {createMessages, FakeBroker, type FakeQueue} from '../../../helpers/fake_broker.ts'
import {origin} from '../../../helpers/management.ts'
import {mockNetwork} from '../../../helpers/network.ts'
import {run} from '../../../helpers/run.ts'
import {createSettings} from '../../../helpers/settings.ts'

mockNetwork()

let broker: FakeBroker
let client: HttpClient
beforeEach(() => {
  useFakeClock()
  broker = new FakeBroker()
  client = HttpClient.connect(createSettings(origin))
  queue = broker.addQueue('source', createMessages(3))
  broker.shovels.set('shovel', {})
  start = Date.now()
  return () => client.close()
})

let queue: FakeQueue
let start: number

/** The seconds on the fake clock since the test began. */
const seconds = () => (Date.now() - start) / 1000

/** Calls a function before each request of the loop. */
const onPoll = (hook: Parameters<FakeBroker['on']>[1]) => broker.on(/^GET /, hook)

async function followShovel({signal = new AbortController().signal, watch = (_ready: number) => {}} = {}) {
  const source = {vhost: '/', name: 'source'}
  const before = await fetchDepth(client, source)
  return waitForShovel(client, {vhost: '/', name: 'shovel'}, {source, initialDepth: before, onProgress: watch, signal})
}

describe('the loop that polls a shovel', () => {
  it('waits for as long as messages move, reports their number, and deletes nothing', async () => {
    onPoll(() => {
      queue.messages = createMessages(Math.max(0, 3 - Math.floor(seconds() / 9)))
      if (seconds() > 27.5) broker.shovels.clear()
    })
    const reported = new Set<number>()
    expect(await followShovel({watch: (ready) => void reported.add(ready)})).toEqual({
      isStarved: false,
      wasDisrupted: false,
    })
    expect([...reported].slice(0, 3)).toEqual([3, 2, 1])
    expect(broker.writes).toEqual([])
  })

  it.each([0, 5])('ends when the password is refused after an outage of %i s, and names the shovel', async (outage) => {
    onPoll(() => {
      if (seconds() === 0) return undefined
      return seconds() < outage ? [503] : [401, {reason: 'Not_Authorized'}]
    })
    await expect(followShovel()).rejects.toThrow(/refused the user.* The shovel continues .* delete_shovel/)
    expect(seconds()).toBeLessThan(outage + 5)
  })

  it.each([
    [1, false],
    [2, true],
  ])('treats %i responses with status 500 as an outage: %s', async (count, wasDisrupted) => {
    let requestCount = 0
    broker.shovels.clear()
    broker.on(/^GET \/parameters\/shovel/, () => (requestCount++ < count ? [500] : undefined))
    expect(await followShovel()).toEqual({isStarved: false, wasDisrupted})
  })

  it.each([
    ['classic', 1],
    ['quorum', 10],
  ])('deletes the shovel when a %s queue has been empty for %d s', async (type, timeout) => {
    Object.assign(queue, {type, messages: []})
    expect(await followShovel()).toEqual({isStarved: true, wasDisrupted: false})
    expect(Math.floor(seconds())).toBe(timeout)
    expect(broker.shovels.size).toBe(0)
  })

  it('fails with the reason of the broker if the shovel takes no message', async () => {
    broker.on(/^GET \/shovels/, () => [
      200,
      [{name: 'shovel', vhost: '/', node: 'rabbit@one', reason: 'access refused'}],
    ])
    await expect(followShovel()).rejects.toThrow("the shovel is not moving messages out of 'source': access refused.")
    expect(broker.shovels.size).toBe(0)
  })

  it('reports possible duplicates if the connection crashes before the first acknowledgement', async () => {
    const reason = '{shutdown,{internal_error,541,<<"<0.3072.0>:noproc">>}}'
    broker.on(/^GET \/shovels/, () => [200, [{name: 'shovel', vhost: '/', node: 'rabbit@one', reason}]])
    const warn = vi.spyOn(client, 'warn')
    expect(await followShovel()).toEqual({isStarved: false, wasDisrupted: true})
    expect(warn).toHaveBeenCalledWith(expect.stringMatching(/out of 'source' crashed inside the broker: .*noproc/))
    expect(broker.shovels.size).toBe(0)
  })

  it('reports possible duplicates if the shovel stops midway', async () => {
    onPoll(() => {
      if (seconds() > 0) queue.messages = createMessages(2)
    })
    expect(await followShovel()).toEqual({isStarved: false, wasDisrupted: true})
    expect(broker.shovels.size).toBe(0)
  })

  it('gives a shovel with unacknowledged messages 15 s, and then reports possible duplicates', async () => {
    onPoll(() => {
      if (seconds() > 0) queue.overrides = {messages_ready: 0}
    })
    expect(await followShovel()).toEqual({isStarved: false, wasDisrupted: true})
    expect(seconds()).toBeGreaterThan(15)
    expect(broker.shovels.size).toBe(0)
  })

  it('lets the shovel finish after an interruption', async () => {
    onPoll(() => {
      if (seconds() > 0) broker.shovels.clear()
    })
    await followShovel({signal: AbortSignal.abort()})
    expect(broker.shovels.size).toBe(0)
    expect(broker.writes).toEqual([])
  })

  it('keeps a shovel that publishers outpace', async () => {
    broker.on(/^GET \/parameters/, () => {
      vi.advanceTimersByTime(4000)
      queue.overrides = {messages_ready: queue.messages.push({payload: 'new'}) - 1}
      if (seconds() > 40) broker.shovels.clear()
    })
    await followShovel()
    expect(seconds()).toBeGreaterThan(40)
    expect(broker.writes).toEqual([])
  })

  it('outlasts a restart of the broker, and reports possible duplicates', async () => {
    onPoll(() => {
      if (seconds() > 18) broker.shovels.clear()
      return seconds() > 0 && seconds() < 17 ? [503] : undefined
    })
    expect(await followShovel()).toEqual({isStarved: false, wasDisrupted: true})
    expect(broker.writes).toEqual([])
  })

  it.each([
    ['after two minutes', 120, Number.POSITIVE_INFINITY],
    ['when it is interrupted', 5, 5],
  ])('leaves the shovel to an unavailable broker %s', async (_, end, interruption) => {
    onPoll(() => {
      // This saves 200 requests.
      if (Math.floor(seconds()) === 10) vi.advanceTimersByTime(105_000)
      return seconds() > 0 ? [503] : undefined
    })
    const controller = new AbortController()
    setInterval(() => seconds() > interruption && controller.abort(), 10)
    const error = await followShovel({signal: controller.signal}).catch((thrown) => thrown)
    expect(error).toBeInstanceOf(MoveInProgressError)
    expect(error.message).toContain('delete_shovel --vhost / shovel')
    expect(Math.floor(seconds())).toBe(end)
    expect(broker.writes).toEqual([])
  })

  it('deletes the shovel if the source is deleted, since the shovel would declare it again', async () => {
    onPoll(() => {
      if (seconds() > 0) broker.queues.clear()
    })
    await expect(followShovel()).rejects.toThrow("there is no queue 'source'")
    expect(broker.shovels.size).toBe(0)
  })
})

describe('a shovel that reuses a name', () => {
  const move = async () => {
    const source = {vhost: '/', name: 'source'}
    const route = {vhost: '/', exchange: 'out'}
    return moveChunk(client, {
      source,
      route,
      size: 1,
      shovelName: 'next',
      initialDepth: await fetchDepth(client, source),
    })
  }
  beforeEach(() => {
    broker.addQueue('destination')
    broker.addExchange('out', 'fanout')
    broker.bind('out', 'destination')
  })

  /** Makes the broker store a shovel without starting it, from the end of one until the next deletion. */
  function holdNames(isHeld = false) {
    broker.on(/^DELETE \/parameters/, () => {
      isHeld = false
    })
    broker.on(/^PUT \/parameters/, () => {
      if (isHeld) broker.shovels.set('next', {})
      isHeld = true
      return broker.shovels.has('next') ? [201] : undefined
    })
  }

  it('is repeated if the broker does not start it, and only the first one costs a wait', async () => {
    holdNames()
    for (let count = 0; count < 3; count++) expect(await move()).toEqual({isStarved: false, wasDisrupted: false})
    expect(broker.getPayloads('destination')).toEqual(createMessages(3).map(({payload}) => payload))
    expect(Math.floor(seconds())).toBe(10)
  })

  it('is repeated although a quorum queue still counted the previous chunk at its start', async () => {
    broker.shovels.clear()
    const quorum = broker.addQueue('quorum', createMessages(1500), {'x-queue-type': 'quorum'})
    let putCount = 0
    broker.on(/^PUT \/parameters/, (_, [, name = '']) => {
      quorum.overrides = ++putCount === 1 ? {messages: 1500, messages_ready: 1500} : {}
      if (putCount === 2) broker.shovels.set(name, {})
      return putCount === 2 ? [201] : undefined
    })
    expect(await run('move_messages', 'quorum', 'destination')).toMatchObject({exitCode: 0})
    expect(broker.getPayloads('destination')).toHaveLength(1500)
  })

  it('is not repeated if the broker shows that it has started', async () => {
    holdNames()
    broker.on(/^GET \/shovels/, () => [200, [{name: 'next', vhost: '/', node: 'rabbit@one', reason: 'crashed'}]])
    await move()
    await expect(move()).rejects.toThrow("not moving messages out of 'source': crashed")
  })

  it('is not repeated if the name is new', async () => {
    holdNames(true)
    await expect(move()).rejects.toThrow("not moving messages out of 'source'")
  })
})

describe('a shovel whose creation gets no response', () => {
  async function move(status: number, signal?: AbortSignal) {
    broker.shovels.clear()
    broker.on(/^PUT \/parameters/, () => [status])
    const warn = vi.spyOn(client, 'warn')
    const source = {vhost: '/', name: 'source'}
    const initialDepth = await fetchDepth(client, source)
    const route = {vhost: '/', exchange: 'out'}
    const outcome = await moveChunk(client, {source, route, size: 3, shovelName: 'shovel', initialDepth, signal})
    expect(outcome).toEqual({isStarved: false, wasDisrupted: true})
    return warn.mock.calls.flat()
  }

  it('is deleted if the broker stores it after a timeout without starting it', async () => {
    onPoll(() => void (seconds() > 20 && seconds() < 22 && broker.shovels.set('shovel', {})))
    expect(await move(504)).toEqual([])
    expect(broker.writes.at(-1)).toMatch(/^DELETE \/parameters\/shovel/)
    expect(broker.shovels.size).toBe(0)
  })

  it('may finish if the broker starts it after a timeout', async () => {
    onPoll(() => void (seconds() > 20 && seconds() < 25 ? broker.shovels.set('shovel', {}) : broker.shovels.clear()))
    expect(await move(504)).toEqual([])
    expect([Math.floor(seconds()), broker.writes.length]).toEqual([25, 1])
  })

  it.each([
    ['it does not appear within a minute', undefined, 60],
    ['the move is cancelled', AbortSignal.abort(), 0],
  ])('is named in a warning if %s', async (_, signal, waited) => {
    expect(await move(504, signal)).toEqual([expect.stringContaining('delete_shovel --vhost / shovel')])
    expect(Math.floor(seconds())).toBe(waited)
  })

  it('is not awaited if the broker cannot still be creating it', async () => {
    expect(await move(502)).toEqual([])
    expect(seconds()).toBeLessThan(1)
  })
})
