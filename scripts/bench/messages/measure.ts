import {readFileSync, rmSync} from 'node:fs'
import {join} from 'node:path'

import type {Broker} from '../../../test/helpers/broker/index.ts'
import {drainQueue} from '../../../test/helpers/live/queue_messages.ts'
import {measureUsage, type Usage} from '../peak_memory.ts'
import {buildEnv, builds, formatAuthorization} from '../subjects.ts'
import {type Job, type JobName, jobs, type Task} from './jobs.ts'
import {declareQueue, listIds, readId, vhost, type Workload, withChannel, withVhost} from './workload.ts'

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
  const task = createTask(broker, workload)
  const runOnce = (program: string, ...args: string[]) =>
    runJob(broker, jobs[job], task, program, async () =>
      measureUsage([nodePath, program, ...args], buildEnv(broker.url, broker.directory)),
    )
  const runBaseline = (name: string) =>
    runOnce(join(import.meta.dirname, 'programs', name), JSON.stringify({...task, job}))
  const script = await runBaseline('amqp.js')
  const lowerBound = await runBaseline('http.js')
  const rmqctl: Usage[] = []
  for (const build of builds) rmqctl.push(await runOnce(build, ...jobs[job].toArgs(task), '--vhost', vhost))
  return {rmqctl, script, lowerBound}
}

/** Adds the broker's addresses and the path of a file to a workload. */
export const createTask = (broker: Broker, workload: Workload): Task => ({
  ...workload,
  amqpUrl: broker.amqpUrl,
  url: broker.url,
  authorization: formatAuthorization(broker),
  vhost,
  file: join(broker.directory, 'backup.jsonl'),
})

/** Prepares a job in a new virtual host, and calls `run`, which starts `program`. @throws Error if the result is wrong */
export function runJob<T>(broker: Broker, job: Job, task: Task, program: string, run: () => Promise<T>): Promise<T> {
  return withVhost(broker, async () => {
    await withChannel(broker, async (channel) => {
      await declareQueue(channel, task, 'source')
      await job.prepare(channel, task)
    })
    const result = await run()
    await assertDelivered(broker, job, task, program)
    await job.verify?.(broker)
    rmSync(task.file, {force: true})
    return result
  })
}

/** @throws Error unless each message is at its destination once, and no other is there or in the source */
async function assertDelivered(broker: Broker, job: Job, task: Task, program: string): Promise<void> {
  const idsByDestination = Map.groupBy(listIds(task), (id) => job.findDestination(id, task))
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
