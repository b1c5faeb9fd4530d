// @versions 4.3

import {describe, vi} from 'vitest'
import {it} from '../../helpers/live/isolated_vhost.ts'
import {drainQueue, fillQueue} from '../../helpers/live/queue_messages.ts'
import {sendRequest} from '../../helpers/live/requests.ts'
import {broker} from '../../helpers/live/shared_broker.ts'
import {asRmqctl, runRmqctl} from '../../helpers/live/tools.ts'
import {isVersionAtLeast} from '../../helpers/live/version.ts'

const listIds = (count: number) => Array.from({length: count}, (_, index) => `${index}`)
const sorted = (ids: string[]) => ids.toSorted((a, b) => Number(a) - Number(b))
const toQueuePath = (vhost: string, name = 'jobs') => `/queues/${encodeURIComponent(vhost)}/${name}`

/** Declares `other` and the quorum queue `jobs`, and fills `jobs`. */
async function addJobs(vhost: string, count: number, args: object = {}): Promise<void> {
  const retry = {'x-queue-type': 'quorum', 'x-delayed-retry-type': 'all', 'x-delayed-retry-min': 600_000, ...args}
  await sendRequest(broker, 'PUT', toQueuePath(vhost), {durable: true, arguments: retry})
  await sendRequest(broker, 'PUT', toQueuePath(vhost, 'other'), {durable: true})
  await fillQueue(broker, vhost, 'jobs', count)
}

const awaitCounts = (vhost: string, ready: number, delayed: number) =>
  vi.waitUntil(
    async () => {
      const queue = await sendRequest(broker, 'GET', toQueuePath(vhost))
      return queue.messages_ready === ready && queue.messages_delayed === delayed && queue.messages === ready + delayed
    },
    {timeout: 60_000, interval: 500},
  )

/** Declares `jobs` with five messages, and delays the first three. */
async function addDelayed(vhost: string, args?: object): Promise<void> {
  await addJobs(vhost, 5, args)
  const request = {count: 3, ackmode: 'ack_requeue_true', encoding: 'auto'}
  await sendRequest(broker, 'POST', `${toQueuePath(vhost)}/get`, request)
  await awaitCounts(vhost, 2, 3)
}

const apply = (definitions: object, ...options: string[]) =>
  runRmqctl(broker, ['apply', '-', ...options], {...asRmqctl, stdin: JSON.stringify(definitions)})
const replaceJobs = (vhost: string) => apply({queues: [{vhost, name: 'jobs', type: 'classic'}]}, '--replace')

describe.concurrent('delayed retry', {timeout: 180_000}, () => {
  it.for([{}, {'x-delayed-retry-type': 'returned'}, {'x-delayed-retry-type': 'failed'}, {'x-delivery-limit': -1}])(
    'get_messages delays no message, with %j',
    async (args, {isolatedVhost: {vhost, rmqctl}, expect}) => {
      await addJobs(vhost, 5, args)
      expect(await rmqctl('get_messages', 'jobs', '--count=3')).toMatchObject({exitCode: 0, stderr: ''})
      expect(await drainQueue(broker, vhost, 'jobs')).toEqual(listIds(5))
    },
  )

  it.for([
    [5, 3],
    [2, 0],
  ])(
    'a backup of %i messages, of which 2 are ready, exits with %i',
    async ([count, exitCode], {isolatedVhost, expect}) => {
      await addDelayed(isolatedVhost.vhost)
      const outcome = await isolatedVhost.rmqctl('get_messages', 'jobs', '--remove', '--json', `--count=${count}`)
      expect(JSON.parse(outcome.stdout)).toMatchObject([{payload: '3'}, {payload: '4'}])
      expect([outcome.exitCode, outcome.stderr.includes('3 messages are delayed')]).toEqual([exitCode, exitCode === 3])
      await awaitCounts(isolatedVhost.vhost, 0, 3)
    },
  )

  it('move_messages exits with 3 if delayed messages remain', async ({isolatedVhost: {vhost, rmqctl}, expect}) => {
    await addDelayed(vhost)
    expect(await rmqctl('move_messages', 'jobs', 'other')).toMatchObject({
      exitCode: 3,
      stderr: expect.stringContaining("2 messages moved, but 3 messages are delayed, and will remain in 'jobs'"),
    })
    expect(await drainQueue(broker, vhost, 'other')).toEqual(['3', '4'])
    await awaitCounts(vhost, 0, 3)
  })

  it('move_messages succeeds if enough messages are ready', async ({isolatedVhost: {vhost, rmqctl}, expect}) => {
    await addDelayed(vhost)
    expect(await rmqctl('move_messages', 'jobs', 'other', '--count=2')).toMatchObject({exitCode: 0, stderr: ''})
    expect(await drainQueue(broker, vhost, 'other')).toEqual(['3', '4'])
  })

  it('a move delays none of the messages that its shovels prefetch', async ({isolatedVhost, expect}) => {
    const {vhost, rmqctl} = isolatedVhost
    await addJobs(vhost, 1200)
    expect(await rmqctl('move_messages', 'jobs', 'other', '--count=1100')).toMatchObject({exitCode: 0})
    expect(sorted(await drainQueue(broker, vhost, 'other'))).toEqual(listIds(1100))
    expect(sorted(await drainQueue(broker, vhost, 'jobs'))).toEqual(listIds(1200).slice(1100))
  })

  it('get_messages --remove removes the messages that it prints', async ({isolatedVhost: {vhost, rmqctl}, expect}) => {
    await addJobs(vhost, 100)
    const outcome = await rmqctl('get_messages', 'jobs', '--remove', '--raw', '--count=90')
    expect(outcome).toMatchObject({exitCode: 0, stdout: `${listIds(90).join('\n')}\n`, stderr: ''})
    expect(await drainQueue(broker, vhost, 'jobs')).toEqual(listIds(100).slice(90))
  })

  it('a queue with only delayed messages is not empty', async ({isolatedVhost: {vhost, rmqctl}, expect}) => {
    await addDelayed(vhost)
    await drainQueue(broker, vhost, 'jobs')
    expect(await rmqctl('delete_queue', '--if-empty', 'jobs')).toMatchObject({exitCode: 69})
    await rmqctl('delete_queue', '--where=messages=0', '--yes')
    expect(await apply({rmqctl: {absent: {queues: [{vhost, name: 'jobs'}]}}})).toMatchObject({exitCode: 2})
    expect(await apply({rmqctl: {absent: {vhosts: [{name: vhost}]}}})).toMatchObject({exitCode: 2})
    await awaitCounts(vhost, 0, 3)
  })

  it('a replacement is rolled back while messages are delayed', async ({isolatedVhost: {vhost}, expect}) => {
    await addDelayed(vhost)
    const {exitCode, stdout, stderr} = await replaceJobs(vhost)
    expect([exitCode, stdout + stderr]).toEqual([2, expect.stringContaining('3 messages are delayed')])
    expect(await drainQueue(broker, vhost, 'jobs')).toEqual(['3', '4'])
    await awaitCounts(vhost, 0, 3)
  })

  it('a replacement keeps all messages if none is delayed', async ({isolatedVhost: {vhost}, expect}) => {
    await addJobs(vhost, 100)
    expect(await replaceJobs(vhost)).toMatchObject({exitCode: 0})
    expect(await drainQueue(broker, vhost, 'jobs')).toEqual(listIds(100))
  })

  it.for(['replacement', 'move by header'])(
    'a %s loses nothing to an operator policy that matches its temporary queues',
    async (operation, {isolatedVhost: {vhost, segment, rmqctl}, expect}) => {
      await addJobs(vhost, 40, {'x-delayed-retry-type': 'disabled'})
      const definition = {'delayed-retry-type': 'all', 'delayed-retry-min': 600_000}
      const policy = {pattern: '^rmqctl-', 'apply-to': 'quorum_queues', definition}
      await sendRequest(broker, 'PUT', `/operator-policies/${segment}/retry`, policy)
      const {exitCode} = await (operation === 'replacement'
        ? replaceJobs(vhost)
        : rmqctl('move_messages', 'jobs', 'other', '--header=a=b'))
      expect([await drainQueue(broker, vhost, 'jobs'), exitCode]).toEqual([
        listIds(40),
        operation === 'replacement' ? 2 : 69,
      ])
    },
  )

  it('describe_queue counts delayed messages, also towards the length limit', async ({isolatedVhost, expect}) => {
    await addDelayed(isolatedVhost.vhost, {'x-max-length': 5})
    const {stdout} = await isolatedVhost.rmqctl('describe_queue', 'jobs')
    expect(stdout).toContain('5: 2 ready, 0 unacknowledged, 3 delayed')
    expect(stdout).toContain('has reached its limit of 5 messages')
  })
})

describe.runIf(isVersionAtLeast('4.4')).concurrent('messages that a publisher has just delayed', () => {
  it.for(['get_messages jobs --remove --json --count=5', 'move_messages jobs other'])(
    'make %s exit with 3',
    async (line, {isolatedVhost: {vhost, rmqctl}, expect}) => {
      await addJobs(vhost, 2, {'x-delayed-retry-type': 'disabled'})
      const headers = {'x-opt-delivery-time': {'!': 'long', value: Date.now() + 600_000}}
      await fillQueue(broker, vhost, 'jobs', 3, {headers})
      // Unlike a backup, a move does not wait for the tick.
      if (line.startsWith('move')) await awaitCounts(vhost, 2, 3)
      const stderr = expect.stringContaining('3 messages are delayed')
      expect(await rmqctl(...line.split(' '))).toMatchObject({exitCode: 3, stderr})
      await awaitCounts(vhost, 0, 3)
    },
  )
})
