// @versions 3.13.7 4.2.5

import {describe, expect, it, onTestFinished} from 'vitest'

import {callApi} from '../helpers/broker/api.ts'
import {runUntil} from '../helpers/live/interruptions.ts'
import {drainQueue, fillQueue, rejectAll} from '../helpers/live/queue_messages.ts'
import {createVhost, sendRequest} from '../helpers/live/requests.ts'
import {getSharedCluster} from '../helpers/live/shared_cluster.ts'
import {waitForMessages} from '../helpers/live/statistics.ts'
import {asRmqctl, runRmqctl} from '../helpers/live/tools.ts'

const {nodes} = await getSharedCluster()
const [first, second, third] = nodes

const numbers = (count: number) => Array.from({length: count}, (_, at) => `${at}`)
const rmqctl = (vhost: string, line: string) => runRmqctl(first, ['-q', '-p', vhost, ...line.split(' ')], asRmqctl)

/** Creates a virtual host with the classic queues `jobs` and `dead`, which has `count` dead letters of `jobs`. */
async function prepare(vhost: string, count: number, host = first): Promise<void> {
  await createVhost(first, vhost)
  onTestFinished(async () => void (await callApi(first, 'DELETE', `/vhosts/${vhost}`)))
  await sendRequest(host, 'PUT', `/queues/${vhost}/dead`, {durable: true})
  await sendRequest(host, 'POST', `/bindings/${vhost}/e/amq.fanout/q/dead`, {})
  const args = {'x-dead-letter-exchange': 'amq.fanout'}
  await sendRequest(third, 'PUT', `/queues/${vhost}/jobs`, {durable: true, arguments: args})
  await fillQueue(third, vhost, 'jobs', count, {headers: {cause: 'timeout'}})
  await rejectAll(third, vhost, 'jobs', count)
  await waitForMessages(host, vhost, 'dead', count)
}

async function expectContents(vhost: string, jobs: string[], dead: string[]): Promise<void> {
  expect([await drainQueue(first, vhost, 'jobs'), await drainQueue(first, vhost, 'dead')]).toEqual([jobs, dead])
  for (const kind of ['queues', 'exchanges', 'policies'])
    expect(JSON.stringify(await sendRequest(first, 'GET', `/${kind}/${vhost}?columns=name`))).not.toContain('rmqctl-')
}

describe('--rate out of a classic queue', {timeout: 180_000}, () => {
  it('requeues each message once, in order and with its key, from another node and without --yes', async () => {
    await prepare('paced', 1200, second)
    const {exitCode, stderr} = await rmqctl('paced', 'requeue_messages --rate 200 --trace-http dead')
    expect(exitCode, stderr.slice(-1000)).toBe(0)
    // One shovel stages the messages, and a late chunk has up to 600.
    expect(stderr.match(/^PUT \S+\/api\/parameters\/shovel\//gm)?.length).toBeGreaterThanOrEqual(4)
    const get = {count: 600, ackmode: 'ack_requeue_false', encoding: 'auto'}
    const take = () => sendRequest(third, 'POST', '/queues/paced/jobs/get', get)
    const messages: {properties: {headers: object}}[] = [...(await take()), ...(await take()), ...(await take())]
    const properties = {headers: {cause: 'timeout', 'x-first-death-queue': 'jobs'}}
    expect(messages).toMatchObject(numbers(1200).map((payload) => ({payload, routing_key: 'jobs', properties})))
    const counted = messages.filter(({properties: {headers}}) => Object(headers)['x-delivery-count'] > 0)
    expect(counted.length).toBeLessThan(200)
  })

  it.each([
    ['count', 'move_messages --rate 10 --count 25 dead jobs', 25],
    ['header', 'requeue_messages --rate 10 --header cause=timeout dead', 30],
  ])('takes the messages that --%s selects', async (vhost, line, count) => {
    await prepare(vhost, 30)
    expect(await rmqctl(vhost, line)).toMatchObject({exitCode: 0, stderr: ''})
    await expectContents(vhost, numbers(count), numbers(30).slice(count))
  })

  it('returns the messages for which the destination has no room', async () => {
    await prepare('limited', 30)
    const definition = {'max-length': 12, overflow: 'reject-publish'}
    await sendRequest(first, 'PUT', '/policies/limited/cap', {pattern: '^jobs$', definition})
    const stderr = expect.stringContaining('only 12 of 30 messages could be moved')
    expect(await rmqctl('limited', 'move_messages --rate 5 dead jobs')).toMatchObject({exitCode: 3, stderr})
    await expectContents('limited', numbers(12), numbers(30).slice(12))
  })

  it('is finished by the next run after it was killed', async () => {
    await prepare('killed', 30)
    let shovelCount = 0
    const trigger = {test: (request: string) => request.startsWith('PUT /api/parameters/') && ++shovelCount === 3}
    await runUntil(first, ['-p', 'killed', 'requeue_messages', '--rate', '10', 'dead'], trigger, (kill) => kill())
    const stdout = expect.stringContaining("20 messages requeued to 'jobs'")
    expect(await rmqctl('killed', 'requeue_messages --rate 10 dead')).toMatchObject({exitCode: 0, stdout})
    await expectContents('killed', numbers(30), [])
  })
})
