import {execFile} from 'node:child_process'
import {writeFileSync} from 'node:fs'
import {promisify} from 'node:util'

import {callApi} from '../../../test/helpers/broker/api.ts'
import type {Broker} from '../../../test/helpers/broker/index.ts'
import {SlowLink} from '../slow_link.ts'
import {buildEnv, builds} from '../subjects.ts'
import {formatTable} from '../table.ts'
import {type Job, jobs} from './jobs.ts'
import {createTask, runJob} from './measure.ts'
import {vhost} from './workload.ts'

const roundTripMs = 200
const declarationCount = 400

interface Cost {
  seconds: number
  roundTrips: number
}

/** @throws Error unless the virtual host has `count` queues, all of this type */
async function assertQueues(broker: Broker, count: number, type: string): Promise<void> {
  const {body} = await callApi(broker, 'GET', `/queues/${vhost}?disable_stats=true`)
  const types = body.map((queue: {type: string}) => queue.type)
  if (types.length !== count || types.some((actual: string) => actual !== type))
    throw new Error(`Expected ${count} ${type} queues, but found these types: ${types}.`)
}

const conversion: Job = {
  prepare: jobs.backup.prepare,
  toArgs: () => ['convert_queues', 'source'],
  findDestination: () => 'source',
  verify: (broker) => assertQueues(broker, 1, 'quorum'),
}

const declarations: Job = {
  async prepare(_, {file}) {
    const lines = Array.from({length: declarationCount}, (_, i) => `declare_queue --vhost ${vhost} orders.${i}\n`)
    writeFileSync(file, lines.join(''))
  },
  toArgs: ({file}) => ['batch', file],
  findDestination: () => 'source',
  verify: (broker) => assertQueues(broker, declarationCount + 1, 'classic'),
}

const inVhost = ['--vhost', vhost]

const cases: [title: string, job: Job, messageCount: number, options: string[]][] = [
  ['Move of 1 message', jobs.move, 1, inVhost],
  ['Move of 1,000 messages', jobs.move, 1000, inVhost],
  ['Move of 100 messages, `--rate 10`', jobs.move, 100, [...inVhost, '--rate', '10']],
  ['Requeue of 1 message', jobs.requeue, 1, inVhost],
  ['Requeue of 1,000 messages', jobs.requeue, 1000, inVhost],
  ['Requeue of 100 messages, `--rate 10`', jobs.requeue, 100, [...inVhost, '--rate', '10']],
  ['Backup of 1,000 messages', jobs.backup, 1000, inVhost],
  ['Restore of 1,000 messages, `--concurrency 32`', jobs.restore, 1000, [...inVhost, '--concurrency', '32']],
  ['Conversion of 1 queue with 1 message', conversion, 1, inVhost],
  [`Batch of ${declarationCount} \`declare_queue\``, declarations, 0, []],
]

/** @throws Error unless the program exits with 0 */
async function runOverSlowLink(broker: Broker, nodePath: string, args: string[]): Promise<Cost> {
  const link = new SlowLink(roundTripMs)
  const env = buildEnv(`http://127.0.0.1:${await link.forward(broker.managementPort)}`, broker.directory)
  const start = performance.now()
  try {
    await promisify(execFile)(nodePath, args, {env})
    return {seconds: (performance.now() - start) / 1000, roundTrips: link.roundTrips}
  } finally {
    await link.close()
  }
}

/** Measures the time and the round trips of the message jobs, a conversion and a batch. @throws Error if a result is wrong */
export async function measureOverSlowLink(broker: Broker, nodePath: string): Promise<string> {
  const rows: string[][] = []
  for (const [title, job, messageCount, options] of cases) {
    const task = createTask(broker, {queueType: 'classic', messageCount, payloadBytes: 200, originCount: 1})
    const costs: Cost[] = []
    for (const build of builds) {
      const args = [build, ...job.toArgs(task), ...options]
      costs.push(await runJob(broker, job, task, build, () => runOverSlowLink(broker, nodePath, args)))
    }
    const formatBuilds = (format: (cost: Cost) => string) => costs.map(format).join(' → ')
    rows.push([
      title,
      formatBuilds(({seconds}) => `${seconds.toFixed(1)} s`),
      formatBuilds(({roundTrips}) => roundTrips.toLocaleString('en')),
    ])
  }
  const table = formatTable(['Job', 'Time', 'Round trips'], rows)
  return `One run each, on classic queues, with a round-trip time of ${roundTripMs} ms.\n\n${table}`
}
