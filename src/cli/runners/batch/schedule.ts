import {isConflicting, type LineAccess} from './conflicts.ts'

export interface Schedule {
  parallel: number
  /** Called before each line of the batch starts. Once it returns false, no more lines start. */
  mayStart: () => boolean
  /** Whether a virtual host may have `max-queues`, which concurrent declarations can exceed (seen on 4.2.5). */
  mayLimitQueues?: (vhost: string) => Promise<boolean>
}

/** Starts the lines in order, each once no running line conflicts with it, and waits until all have ended. */
export async function runAll<J extends {access: LineAccess}>(
  jobs: readonly J[],
  {parallel, mayStart, mayLimitQueues}: Schedule,
  run: (job: J) => Promise<void>,
): Promise<void> {
  const running = new Map<J, Promise<void>>()
  const failures: unknown[] = []
  const isBlocked = ({access}: J) =>
    running.size >= parallel || [...running.keys()].some((other) => isConflicting(access, other.access))
  const start = async (job: J) => {
    await run(job).catch((error) => failures.push(error))
    running.delete(job)
  }
  for (const job of jobs) {
    while (isBlocked(job)) await Promise.race(running.values())
    const {queueVhost} = job.access
    const hasRival = queueVhost !== undefined && running.keys().some(({access}) => access.queueVhost === queueVhost)
    if (hasRival && (await mayLimitQueues?.(queueVhost))) await Promise.all(running.values())
    if (!mayStart() || failures.length > 0) break
    running.set(job, start(job))
  }
  await Promise.all(running.values())
  if (failures.length > 0) throw failures[0]
}
