// @versions 3.10.8 4.2.5

import {afterAll, beforeAll, describe, expect, it, vi} from 'vitest'
import type {StartedBroker} from '../helpers/broker/index.ts'
import {InterceptingProxy} from '../helpers/intercepting_proxy.ts'
import {startNode} from '../helpers/live/dedicated_brokers.ts'
import {fillQueue} from '../helpers/live/queue_messages.ts'
import {createVhost, sendRequest} from '../helpers/live/requests.ts'
import {asRmqctl, runRmqctl} from '../helpers/live/tools.ts'
import {isVersionAtLeast} from '../helpers/live/version.ts'

const vhost = 'shop'
let broker: StartedBroker

const queue = (name: string, args = {}) => ({vhost, name, durable: true, auto_delete: false, arguments: args})
const binding = (source: string, destination: string, key: string, type = 'queue') => ({
  vhost,
  source,
  destination,
  destination_type: type,
  routing_key: key,
  arguments: {},
})

beforeAll(async () => {
  broker = await startNode()
  await createVhost(broker, vhost)
  await sendRequest(broker, 'POST', '/definitions', {
    exchanges: [{...queue('failed', {'alternate-exchange': 'amq.fanout'}), type: 'direct'}],
    queues: [
      queue('orders'),
      queue('dead'),
      queue('invoices', {'x-queue-type': 'quorum'}),
      queue('events', {'x-queue-type': 'stream'}),
    ],
    policies: [
      {
        vhost,
        name: 'dlx',
        pattern: '^orders$',
        'apply-to': 'queues',
        priority: 0,
        definition: {'dead-letter-exchange': 'failed'},
      },
    ],
    bindings: [
      binding('amq.direct', 'orders', 'new'),
      binding('amq.fanout', 'amq.topic', '', 'exchange'),
      binding('amq.topic', 'dead', '#'),
    ],
  })
  for (const name of ['dead', 'invoices', 'events']) await fillQueue(broker, vhost, name, 3)
  const listCounts = () => sendRequest(broker, 'GET', `/queues/${vhost}?columns=name,messages&sort=name`)
  const counts = [3, 3, 3, 0].map((messages) => ({messages}))
  await vi.waitFor(async () => expect(await listCounts()).toMatchObject(counts), {timeout: 60_000})
})
afterAll(() => broker.stop())

/** Runs describe_queue through a proxy that records the paths of the requests and the size of the responses. */
async function describeQueue(name: string, env = {}) {
  const proxy = new InterceptingProxy(broker.url)
  const paths: string[] = []
  let byteCount = 0
  const url = await proxy.http(async (request, response) => {
    const {status, headers, body} = await proxy.forward(request)
    paths.push(new URL(`${request.url}`, broker.url).pathname)
    byteCount += body.length
    response.writeHead(status, headers).end(body)
  })
  const args = ['describe_queue', '-p', vhost, name, '--formatter', 'json']
  const {stdout} = await runRmqctl({...broker, url}, args, {link: asRmqctl.link, env}).finally(proxy.close)
  return {report: JSON.parse(stdout), paths: paths.sort(), byteCount}
}

async function addQueues(prefix: string, length: number) {
  const names = Array.from({length}, (_, index) => `${prefix}.${index}`)
  const bindings = names.map((name) => binding('amq.direct', name, name))
  await sendRequest(broker, 'POST', '/definitions', {queues: names.map((name) => queue(name)), bindings})
}

const route = {exchange: 'failed', queues: ['dead'], arrival: 'certainly'}

describe('with few queues', () => {
  it('recognises a dead-letter queue', async () => {
    expect((await describeQueue('dead')).report.findings).toMatchObject([
      {rule: 'no-consumer', message: expect.stringContaining('; it is a dead-letter queue')},
    ])
  })

  it('follows dead letters for a user with only the management tag', async () => {
    await sendRequest(broker, 'PUT', '/users/viewer', {password: 's3cret', tags: 'management'})
    await sendRequest(broker, 'PUT', `/permissions/${vhost}/viewer`, {configure: '', write: '', read: '.*'})
    const {report} = await describeQueue('orders', {RMQCTL_USERNAME: 'viewer', RMQCTL_PASSWORD: 's3cret'})
    expect(report.dead_letters).toMatchObject(route)
  })
})

describe('with more than 1,000 queues', () => {
  beforeAll(() => addQueues('first', 1000))
  /** Whether only a filtered listing has the current counts of a classic queue. A second one queries no queue. */
  const needsListing = !isVersionAtLeast('3.13')

  it.each(['dead', 'invoices', 'events'])('counts the messages of %s without a needless listing', async (name) => {
    const {report, paths} = await describeQueue(name)
    expect(report).toMatchObject({messages: 3, state: 'running', durable: true, node: broker.node})
    expect(paths.filter((path) => /^\/api\/(queues|bindings|exchanges|consumers)(\/shop)?$/.test(path))).toEqual(
      report.type === 'classic' && needsListing ? Array(2).fill(`/api/queues/${vhost}`) : [],
    )
  })

  it('reports that it has not searched for the source of dead letters', async () => {
    const {findings} = (await describeQueue('dead')).report
    expect(findings).toMatchObject([{severity: 'warning', message: expect.stringContaining('run doctor to check')}])
  })

  it('follows dead letters with the same requests and responses, however many queues there are', async () => {
    const before = await describeQueue('orders')
    await addQueues('second', 300)
    const after = await describeQueue('orders')
    expect(after.report.dead_letters).toMatchObject(route)
    expect(after.paths).toEqual(before.paths)
    expect(after.paths.includes(`/api/queues/${vhost}`)).toBe(needsListing)
    // Samples vary in size. The names of the new queues alone would be 3,000 bytes.
    expect(after.byteCount - before.byteCount).toBeLessThan(1000)
  })
})
