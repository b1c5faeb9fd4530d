// @versions 3.13.7 4.2.5 4.3

import {once} from 'node:events'
import {describe, expect} from 'vitest'

import {InterceptingProxy, passThrough} from '../../helpers/intercepting_proxy.ts'
import {it} from '../../helpers/live/isolated_vhost.ts'
import {drainQueue, fillQueue, rejectAll} from '../../helpers/live/queue_messages.ts'
import {sendRequest} from '../../helpers/live/requests.ts'
import {broker} from '../../helpers/live/shared_broker.ts'
import {waitForMessages} from '../../helpers/live/statistics.ts'
import {asRmqctl, spawnRmqctl} from '../../helpers/live/tools.ts'

const numbers = (count: number) => Array.from({length: count}, (_, at) => `${at}`)
const countShovels = (trace: string) => trace.match(/^PUT \S+\/api\/parameters\/shovel\//gm)?.length

/** Removes the messages of a queue, and returns their payloads and the highest delivery count. */
async function takeMessages(segment: string, queue: string) {
  const get = {count: 1000, ackmode: 'ack_requeue_false', encoding: 'auto'}
  const messages: {payload: string; properties: {headers?: Record<string, number>}}[] = await sendRequest(
    broker,
    'POST',
    `/queues/${segment}/${queue}/get`,
    get,
  )
  const counts = messages.map(({properties}) => properties.headers?.['x-delivery-count'] ?? 0)
  return {payloads: messages.map(({payload}) => payload), maxDeliveries: Math.max(...counts)}
}

describe.concurrent('--rate', () => {
  for (const [looked, maxDeliveries] of [
    [0, 3],
    [30, 10],
  ] as const)
    it(`requeues from a quorum queue in small chunks and in order, after a look at ${looked}`, async ({
      isolatedVhost: {vhost, segment, rmqctl, declare},
    }) => {
      await declare('dead', '--type', 'quorum')
      await declare('jobs', '--argument', 'x-dead-letter-exchange=amq.fanout')
      await rmqctl('declare_binding', 'amq.fanout', 'dead')
      await fillQueue(broker, vhost, 'jobs', 45)
      await rejectAll(broker, vhost, 'jobs', 45)
      await waitForMessages(broker, vhost, 'dead', 45)
      if (looked > 0) expect(await rmqctl('get_messages', '--count', `${looked}`, 'dead')).toMatchObject({exitCode: 0})
      const {exitCode, stderr} = await rmqctl('requeue_messages', '--rate', '5', '--trace-http', 'dead')
      expect(exitCode).toBe(0)
      // A late chunk has up to 15 messages, and each chunk takes two shovels.
      expect(countShovels(stderr)).toBeGreaterThanOrEqual(8)
      const jobs = await takeMessages(segment, 'jobs')
      expect([jobs.payloads, await drainQueue(broker, vhost, 'dead')]).toEqual([numbers(45), []])
      expect(jobs.maxDeliveries).toBeLessThanOrEqual(maxDeliveries)
    })

  it('leaves the rest in order, and with most of its attempts, after Ctrl-C', async ({
    isolatedVhost: {vhost, segment, rmqctl, declare, namesOf},
    onTestFinished,
  }) => {
    await Promise.all([declare('from', '--type', 'quorum'), declare('to')])
    await fillQueue(broker, vhost, 'from', 60)
    await waitForMessages(broker, vhost, 'from', 60)
    await rmqctl('get_messages', '--count', '30', 'from')
    const proxy = new InterceptingProxy(broker.url)
    onTestFinished(proxy.close)
    let shovelCount = 0
    const url = await proxy.http((...args) => {
      const isShovel = args[0].method === 'PUT' && args[0].url?.startsWith('/api/parameters/shovel')
      if (isShovel && ++shovelCount === 3) child.kill('SIGINT')
      return passThrough(...args)
    })
    const child = spawnRmqctl({...broker, url}, ['-p', vhost, 'move_messages', '--rate', '2', 'from', 'to'], asRmqctl)
    expect(await once(child, 'close')).toEqual([null, 'SIGINT'])
    const [moved, rest] = [await drainQueue(broker, vhost, 'to'), await takeMessages(segment, 'from')]
    expect([shovelCount, [...moved, ...rest.payloads]]).toEqual([3, numbers(60)])
    expect(rest.payloads.length).toBeGreaterThan(40)
    expect(rest.maxDeliveries).toBeLessThanOrEqual(7)
    expect([await namesOf('exchanges'), await namesOf('policies')].flat().join()).not.toContain('rmqctl-')
  })

  for (const type of ['classic', 'quorum'])
    it(`paces only the messages of a ${type} queue that --header selects`, async ({
      isolatedVhost: {vhost, rmqctl, declare},
    }) => {
      await Promise.all([declare('from', '--type', type), declare('to')])
      await fillQueue(broker, vhost, 'from', 300)
      await fillQueue(broker, vhost, 'from', 21, {headers: {cause: 'timeout'}})
      await waitForMessages(broker, vhost, 'from', 321)
      const flags = ['--rate', '5', '--header', 'cause=timeout', '--trace-http']
      const {stdout, stderr} = await rmqctl('move_messages', ...flags, 'from', 'to')
      expect(stdout).toBe('21 messages moved\n')
      // One shovel sorts the messages, and one returns the others.
      expect(countShovels(stderr)).toBeOneOf([5, 6, 7])
      const contents = [await drainQueue(broker, vhost, 'to'), await drainQueue(broker, vhost, 'from')]
      expect(contents).toEqual([numbers(21), numbers(300)])
    })

  it('is not taken for killed by a second move', async ({isolatedVhost: {vhost, rmqctl, declare, namesOf}}) => {
    await Promise.all([declare('from'), declare('to'), declare('other')])
    await fillQueue(broker, vhost, 'from', 14)
    const first = rmqctl('move_messages', '--rate', '1', 'from', 'to')
    await expect.poll(() => namesOf('exchanges'), {timeout: 30_000}).toContain('to.rmqctl')
    expect(await rmqctl('move_messages', 'from', 'other')).toMatchObject({exitCode: 0, stdout: '0 messages moved\n'})
    expect(await first).toMatchObject({exitCode: 0, stdout: '14 messages moved\n'})
    expect(await drainQueue(broker, vhost, 'to')).toEqual(numbers(14))
  })

  it('is refused if the delivery limit cannot be raised, unless one chunk is enough', async ({
    isolatedVhost: {vhost, rmqctl, declare},
  }) => {
    await Promise.all([declare('from', '--type', 'quorum', '--argument', 'x-delivery-limit=1'), declare('to')])
    await fillQueue(broker, vhost, 'from', 10)
    await waitForMessages(broker, vhost, 'from', 10)
    const move = (rate: string) => rmqctl('move_messages', '--allow-data-loss', '--rate', rate, 'from', 'to')
    const stderr = expect.stringContaining('nothing was moved: --rate needs many small shovels')
    expect(await move('2')).toMatchObject({exitCode: 2, stderr})
    expect(await move('10')).toMatchObject({exitCode: 0})
    expect(await drainQueue(broker, vhost, 'to')).toEqual(numbers(10))
  })
})
