// @versions 3.13.7 4.2.5 4.3

import {gunzipSync} from 'node:zlib'
import amqp from 'amqplib'
import * as fc from 'fast-check'
import {describe, vi} from 'vitest'

import {InterceptingProxy} from '../../helpers/intercepting_proxy.ts'
import {it} from '../../helpers/live/isolated_vhost.ts'
import {drainQueue, fillQueue, rejectAll, requeueHead, whileUnacknowledged} from '../../helpers/live/queue_messages.ts'
import {broker} from '../../helpers/live/shared_broker.ts'
import {isVersionAtLeast} from '../../helpers/live/version.ts'

const ids = (count: number) => Array.from({length: count}, (_, id) => `${id}`)
const sortIds = (list: readonly string[]) => list.toSorted((a, b) => Number(a) - Number(b))
const quorum = ['--type', 'quorum']
const isPeekCounted = !isVersionAtLeast('4.3')

/** The default from RabbitMQ 4.0 on. */
const limit = 20
const limitPolicy = ['set_policy', 'limit', '^q$', JSON.stringify({'delivery-limit': limit})]

/** Receives `count` messages of `q` as a worker does, and returns their delivery counts by payload. Acknowledges none. */
async function consumeAndClose(segment: string, count: number): Promise<Map<string, number>> {
  const connection = await amqp.connect(`${broker.amqpUrl}/${segment}`, {noDelay: true})
  const channel = await connection.createChannel()
  const received = new Map<string, number>()
  await channel.prefetch(count)
  await channel.consume('q', (message) => {
    received.set(String(message?.content), Number(message?.properties.headers?.['x-delivery-count'] ?? 0))
  })
  await vi.waitUntil(() => received.size === count, {timeout: 60_000, interval: 10})
  await channel.close()
  await (await connection.createChannel()).checkQueue('q')
  await connection.close()
  return received
}

describe.concurrent('a quorum queue with a delivery limit', () => {
  it('keeps its messages after a summary, eleven looks and a worker that stops', async ({isolatedVhost, expect}) => {
    const {vhost, segment, rmqctl, declare} = isolatedVhost
    await Promise.all([declare('q', ...quorum), rmqctl(...limitPolicy)])
    await fillQueue(broker, vhost, 'q', 40)
    expect(await rmqctl('get_messages', '--summary', 'q')).toMatchObject({exitCode: 0, stderr: ''})
    for (let look = 0; look < 11; look++) expect(await rmqctl('get_messages', 'q')).toMatchObject({exitCode: 0})
    await consumeAndClose(segment, 40)
    expect(sortIds(await drainQueue(broker, vhost, 'q'))).toEqual(ids(40))
  })

  it('keeps 200 redelivered messages after ten looks, and yields them all', async ({isolatedVhost, expect}) => {
    const {vhost, segment, rmqctl, declare} = isolatedVhost
    await Promise.all([declare('q', ...quorum), declare('side', '--type', 'classic'), rmqctl(...limitPolicy)])
    await fillQueue(broker, vhost, 'q', 300)
    await consumeAndClose(segment, 200)
    const stderr = expect.stringContaining('more than 30 are redelivered')
    for (let look = 0; look < 10; look++) expect(await rmqctl('get_messages', 'q')).toMatchObject({exitCode: 0, stderr})
    await consumeAndClose(segment, 200)
    if (isPeekCounted)
      expect(await rmqctl('move_messages', '--count=1', 'q', 'side')).toMatchObject({exitCode: 2, stderr})
    expect(await rmqctl('move_messages', 'q', 'side')).toMatchObject({exitCode: 0, stdout: '300 messages moved\n'})
    expect(sortIds(await drainQueue(broker, vhost, 'side'))).toEqual(ids(300))
  })

  it('is parked in its order after a worker with 100 messages has stopped', async ({isolatedVhost, expect}) => {
    const {vhost, segment, rmqctl, declare} = isolatedVhost
    await Promise.all([declare('q', ...quorum), declare('side', '--type', 'classic'), rmqctl(...limitPolicy)])
    await fillQueue(broker, vhost, 'q', 150)
    await consumeAndClose(segment, 100)
    expect(await rmqctl('move_messages', 'q', 'side')).toMatchObject({exitCode: 0, stderr: ''})
    expect(await drainQueue(broker, vhost, 'side')).toEqual(ids(150))
  })

  it('yields its first messages to three moves after a look', async ({isolatedVhost, expect}) => {
    const {vhost, rmqctl, declare} = isolatedVhost
    await Promise.all([declare('q', ...quorum), declare('side'), rmqctl(...limitPolicy)])
    await fillQueue(broker, vhost, 'q', 20)
    await rmqctl('get_messages', '--count=9', 'q')
    for (let move = 0; move < 3; move++) await rmqctl('move_messages', '--count=1', 'q', 'side')
    expect(await drainQueue(broker, vhost, 'side')).toEqual(ids(3))
  })

  it.for([
    [{expiration: '600000'}, 2],
    [{}, 0],
  ] as const)(
    'that cannot be raised is parked with the properties %j, and exits with %i',
    async ([properties, exitCode], {isolatedVhost: {vhost, rmqctl, declare}, expect}) => {
      const args = ['x-delivery-limit=3', 'x-dead-letter-exchange=', 'x-dead-letter-routing-key=dead']
      await Promise.all([declare('dead'), declare('parked')])
      await declare('q', ...quorum, ...args.flatMap((each) => ['--argument', each]))
      await fillQueue(broker, vhost, 'q', 9, properties)
      expect(await rmqctl('move_messages', 'q', 'parked')).toMatchObject({exitCode})
      expect(await drainQueue(broker, vhost, exitCode === 0 ? 'parked' : 'q')).toEqual(ids(9))
    },
  )
})

// From RabbitMQ 4.0, they show as redelivered, with a delivery count that restarts at their first requeue.
describe.concurrent('the dead letters of another quorum queue', () => {
  const origin = [...quorum, '--argument', 'x-dead-letter-exchange=', '--argument', 'x-dead-letter-routing-key=q']

  it.for([
    [['--count=9'], 9, 0],
    [['--summary'], 0, 0],
    [['--remove', '--count=25'], 25, 25],
  ] as const)('keep their order with %j', async ([flags, printed, removed], {isolatedVhost, expect}) => {
    const {vhost, rmqctl, declare} = isolatedVhost
    await Promise.all([declare('q', ...quorum), declare('work', ...origin), rmqctl(...limitPolicy)])
    await fillQueue(broker, vhost, 'work', 40)
    for (let batch = 0; batch < 2; batch++) await rejectAll(broker, vhost, 'work', 20)
    const stdout = printed > 0 ? `${ids(printed).join('\n')}\n` : expect.stringContaining('of 40 ready')
    const outcome = await rmqctl('get_messages', 'q', ...flags, ...(printed > 0 ? ['--raw'] : []))
    expect(outcome).toEqual({exitCode: 0, stdout, stderr: ''})
    expect(await drainQueue(broker, vhost, 'q')).toEqual(ids(40).slice(removed))
  })

  it('are neither duplicated nor lost by looks at a limit of 1', async ({isolatedVhost, expect}) => {
    const {vhost, rmqctl, declare} = isolatedVhost
    await Promise.all([declare('q', ...quorum, '--argument', 'x-delivery-limit=1'), declare('work', ...origin)])
    await fillQueue(broker, vhost, 'work', 1)
    await rejectAll(broker, vhost, 'work', 1)
    for (let look = 0; look < 2; look++) expect(await rmqctl('get_messages', '--raw', 'q')).toMatchObject({stdout: '0'})
    expect(await drainQueue(broker, vhost, 'q')).toEqual(['0'])
  })
})

it.concurrent.for(['classic', 'quorum'])(
  'a look at a %s queue says that a consumer holds a message',
  async (type, {isolatedVhost: {vhost, rmqctl, declare}, expect}) => {
    await declare('q', '--type', type)
    await fillQueue(broker, vhost, 'q', 3)
    await whileUnacknowledged(broker, vhost, 'q', async () => {
      await rmqctl('await', 'check_queue', 'q', 'messages_unacknowledged=1')
      const stderr = "Warning: consumers hold 1 message of 'q', which a look cannot see until they stop.\n"
      expect(await rmqctl('get_messages', '--raw', 'q')).toEqual({exitCode: 0, stdout: '1', stderr})
    })
  },
)

describe.concurrent('a random series of commands', async () => {
  const seed = Number(process.env.RMQCTL_TEST_SEED ?? 34)
  const numRuns = Number(process.env.RMQCTL_TEST_RUNS ?? 3)
  const step = fc.record({
    kind: fc.constantFrom('look', 'look', 'summary', 'remove', 'move'),
    count: fc.constantFrom(1, 1, 2, 5, 9),
  })
  const series = fc.record({
    redeliveredCount: fc.constantFrom(0, 0, 3, 30, 45),
    steps: fc.array(step, {minLength: 14, maxLength: 14}),
  })

  it.for((await fc.sample(series, {seed, numRuns})).map((each, index) => ({...each, index})))(
    `takes the head or refuses, and spares the attempts of unseen messages: seed ${seed}, series $index`,
    async ({redeliveredCount, steps}, {isolatedVhost: {vhost, segment, rmqctl, declare}, onTestFinished, expect}) => {
      await Promise.all([declare('q', ...quorum), declare('side', '--type', 'classic'), rmqctl(...limitPolicy)])
      let remaining = ids(150)
      await fillQueue(broker, vhost, 'q', remaining.length)
      if (redeliveredCount > 9) await consumeAndClose(segment, redeliveredCount)
      else await requeueHead(broker, vhost, 'q', redeliveredCount, 2)

      let fetched = new Set<string>()
      const proxy = new InterceptingProxy(broker.url)
      onTestFinished(() => proxy.close())
      const url = await proxy.http(async (request, response) => {
        const {status, headers, body} = await proxy.forward(request)
        if (request.url?.endsWith('/q/get')) for (const {payload} of await decode(headers, body)) fetched.add(payload)
        response.writeHead(status, headers).end(body)
      })

      const shown = new Set<string>()
      /** How often each message was fetched by a command that then stopped at half of the limit, which only a fetch shows. */
      const probes = new Map<string, number>()
      for (const {kind, count} of steps) {
        fetched = new Set()
        const args = {
          look: ['get_messages', '--raw', `--count=${count}`, 'q'],
          summary: ['get_messages', '--summary', 'q'],
          remove: ['get_messages', '--raw', '--remove', `--count=${count}`, 'q'],
          move: ['move_messages', `--count=${count}`, 'q', 'side'],
        }[kind]
        const {exitCode, stdout, stderr} = await rmqctl(...args, '--url', url)
        expect(kind === 'look' ? [0] : [0, 2], stderr).toContain(exitCode)
        // The first fetches of a command show the head, and messages that were never delivered follow in their order.
        const head = [...new Set([...fetched, ...remaining])].slice(0, exitCode === 0 ? count : 0)
        const output = kind === 'move' ? await drainQueue(broker, vhost, 'side') : stdout.split('\n').filter(Boolean)
        if (kind !== 'summary') expect(output, args.join(' ')).toEqual(head)
        if (kind === 'look') for (const id of head) shown.add(id)
        else if (kind !== 'summary') remaining = remaining.filter((id) => !head.includes(id))
        if (/half of its delivery limit|has used \d+ of/.test(stderr))
          for (const id of fetched) probes.set(id, (probes.get(id) ?? 0) + 1)
      }

      const counts = await consumeAndClose(segment, remaining.length)
      expect(sortIds([...counts.keys()])).toEqual(remaining)
      const allow = (id: string) => limit / 2 + Math.max(0, (probes.get(id) ?? 0) - 1)
      expect([...counts].filter(([id, count]) => !shown.has(id) && count > allow(id))).toEqual([])
    },
  )
})

async function decode(headers: Record<string, string>, body: Buffer): Promise<{payload: string}[]> {
  return JSON.parse(String(headers['content-encoding'] === 'gzip' ? gunzipSync(body) : body))
}
