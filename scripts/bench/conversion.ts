import {Pool} from 'undici'

import {callApi} from '../../test/helpers/broker/api.ts'
import type {Broker} from '../../test/helpers/broker/index.ts'
import {drainQueue, fillQueueByExchange} from '../../test/helpers/live/queue_messages.ts'
import {measureUsage, type Usage} from './peak_memory.ts'
import {buildEnv, builds, formatAuthorization} from './subjects.ts'
import {formatAsMs, formatMegabytes, formatRatio, formatTable} from './table.ts'

const vhost = 'conversion'
const concurrency = 8

/** Classic queues that each have one binding and the same number of messages. */
export interface Workload {
  queueCount: number
  messagesPerQueue: number
}

const listNames = ({queueCount}: Workload) => Array.from({length: queueCount}, (_, i) => `orders.${i}`)

async function forEachQueue(workload: Workload, run: (name: string) => Promise<void>): Promise<void> {
  const names = listNames(workload).values()
  const work = async () => {
    for (const name of names) await run(name)
  }
  await Promise.all(Array.from({length: concurrency}, work))
}

/** Declares and binds each queue. @param isReplaced whether to delete it first */
async function declareQueues(broker: Broker, workload: Workload, type: string, isReplaced: boolean): Promise<void> {
  const pool = new Pool(broker.url, {connections: concurrency})
  const headers = {authorization: formatAuthorization(broker), 'content-type': 'application/json'}
  const send = async (method: string, path: string, body?: object) => {
    const response = await pool.request({method, path: `/api${path}`, headers, body: JSON.stringify(body) ?? null})
    const text = await response.body.text()
    if (response.statusCode >= 300) throw new Error(`${method} ${path}: ${response.statusCode} ${text}`)
  }
  await forEachQueue(workload, async (name) => {
    if (isReplaced) await send('DELETE', `/queues/${vhost}/${name}`)
    await send('PUT', `/queues/${vhost}/${name}`, {durable: true, arguments: {'x-queue-type': type}})
    await send('POST', `/bindings/${vhost}/e/amq.topic/q/${name}`, {routing_key: name})
  }).finally(() => pool.close())
}

/** Runs `measure` in a new virtual host that has the workload. */
async function withWorkload<T>(broker: Broker, workload: Workload, measure: () => Promise<T>): Promise<T> {
  await callApi(broker, 'PUT', `/vhosts/${vhost}`, {})
  await declareQueues(broker, workload, 'classic', false)
  if (workload.messagesPerQueue > 0)
    await forEachQueue(workload, (name) => fillQueueByExchange(broker, vhost, name, workload.messagesPerQueue))
  const result = await measure()
  await callApi(broker, 'DELETE', `/vhosts/${vhost}`)
  return result
}

/** Times the fewest requests that change the type of the queues, in seconds. They lose all messages. */
async function timeFloor(broker: Broker, workload: Workload): Promise<number> {
  const start = performance.now()
  await declareQueues(broker, workload, 'quorum', true)
  return (performance.now() - start) / 1000
}

/** @throws Error unless every queue is a quorum queue with all its messages */
async function assertConverted(broker: Broker, workload: Workload): Promise<void> {
  await forEachQueue(workload, async (name) => {
    const {body} = await callApi(broker, 'GET', `/queues/${vhost}/${name}?disable_stats=true`)
    const count = workload.messagesPerQueue > 0 ? (await drainQueue(broker, vhost, name)).length : 0
    if (body.type !== 'quorum' || count !== workload.messagesPerQueue)
      throw new Error(`${name} is a ${body.type} queue with ${count} messages.`)
  })
}

/** Measures one run of `convert_queues` for each workload, and the floor right before it. */
export async function measureConversion(broker: Broker, nodePath: string, workloads: Workload[]): Promise<string> {
  const rows: string[][] = []
  for (const workload of workloads) {
    const floor = await withWorkload(broker, {...workload, messagesPerQueue: 0}, () => timeFloor(broker, workload))
    const usages: Usage[] = []
    for (const build of builds)
      await withWorkload(broker, workload, async () => {
        usages.push(
          measureUsage([nodePath, build, 'convert_queues', '-p', vhost], buildEnv(broker.url, broker.directory)),
        )
        await assertConverted(broker, workload)
      })
    const formatBuilds = (format: (usage: Usage) => string) => usages.map(format).join(' → ')
    rows.push([
      ...[workload.queueCount, workload.messagesPerQueue].map((count) => count.toLocaleString('en')),
      `${floor.toFixed(1)} s`,
      formatBuilds(({seconds}) => `${seconds.toFixed(1)} s`),
      formatBuilds(({seconds}) => formatRatio(seconds, floor)),
      formatBuilds(({seconds}) => formatAsMs(seconds / workload.queueCount)),
      formatBuilds(({requestCount}) => requestCount.toLocaleString('en')),
      formatBuilds(({memoryMb}) => formatMegabytes(memoryMb)),
    ])
  }
  const header = [
    'Queues',
    'Messages per queue',
    'Lower bound',
    'rmqctl',
    'rmqctl : lower bound',
    'Per queue',
    'Requests',
    'Memory',
  ]
  return `One run each.\n\n${formatTable(header, rows)}`
}
