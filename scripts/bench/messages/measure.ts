import {readFileSync, rmSync} from 'node:fs'
import {join} from 'node:path'

import type {Broker} from '../../../test/helpers/broker/index.js'
import {drainQueue} from '../../../test/helpers/live/queue_messages.js'
import {measureUsage, type Usage} from '../peak_memory.js'
import {buildEnv, builds, formatAuthorization} from '../subjects.js'
import {type JobName, jobs, type Task} from './jobs.js'
import {declareQueue, listIds, readId, vhost, type Workload, withChannel, withVhost} from './workload.js'

export interface Comparison {
  /** One for each of `builds`. */
  rmqctl: Usage[]
  script: Usage
  lowerBound: Usage
}

/** Runs a job once with each build of rmqctl and with both baselines. @throws Error if a result is wrong */
export async function measureJob(
  broker: Broker,
  nodePath: string,
  job: JobName,
  workload: Workload,
): Promise<Comparison> {
  const task: Task = {
    ...workload,
    job,
    amqpUrl: broker.amqpUrl,
    url: broker.url,
    authorization: formatAuthorization(broker),
    vhost,
    file: join(broker.directory, 'backup.jsonl'),
  }
  const runBaseline = (name: string) =>
    runOnce(broker, task, [nodePath, join(import.meta.dirname, 'programs', name), JSON.stringify(task)])
  const script = await runBaseline('amqp.js')
  const lowerBound = await runBaseline('http.js')
  const rmqctl: Usage[] = []
  for (const build of builds)
    rmqctl.push(await runOnce(broker, task, [nodePath, build, ...jobs[job].toArgs(task), '--vhost', vhost]))
  return {rmqctl, script, lowerBound}
}

function runOnce(broker: Broker, task: Task, argv: [nodePath: string, program: string, ...string[]]): Promise<Usage> {
  return withVhost(broker, async () => {
    await withChannel(broker, async (channel) => {
      await declareQueue(channel, task, 'source')
      await jobs[task.job].prepare(channel, task)
    })
    const usage = measureUsage(argv, buildEnv(broker.url, broker.directory))
    await assertDelivered(broker, task, argv[1])
    rmSync(task.file, {force: true})
    return usage
  })
}

/** @throws Error unless each message is at its destination once, and no other is there or in the source */
async function assertDelivered(broker: Broker, task: Task, program: string): Promise<void> {
  const idsByDestination = Map.groupBy(listIds(task), (id) => jobs[task.job].findDestination(id, task))
  idsByDestination.getOrInsert('source', [])
  for (const [queue, expected] of idsByDestination) {
    const payloads = queue === undefined ? readPayloads(task.file) : await drainQueue(broker, vhost, queue)
    const ids = new Set(payloads.map(readId))
    const missingCount = expected.filter((id) => !ids.has(id)).length
    if (missingCount > 0 || payloads.length !== expected.length)
      throw new Error(
        `After ${program}, ${queue ?? 'the backup'} has ${payloads.length} of ${expected.length} messages, and lacks ${missingCount} IDs.`,
      )
  }
}

function readPayloads(file: string): string[] {
  const lines = readFileSync(file, 'utf8').trimEnd().split('\n')
  return lines.map((line) => JSON.parse(line).payload)
}
