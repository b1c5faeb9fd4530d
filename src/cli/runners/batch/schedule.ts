import {isConflicting, type LineAccess} from './conflicts.js'

export interface Schedule {
  /** How many jobs may run at the same time. */
  parallel: number
  /** Called before each job. Once it returns false, no more jobs start. */
  mayStart: () => boolean
}

/** Starts jobs in order, each after those that it conflicts with, and waits until all are done. */
export async function runAll<J extends {access: LineAccess}>(
  jobs: readonly J[],
  {parallel, mayStart}: Schedule,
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
    if (!mayStart() || failures.length > 0) break
    running.set(job, start(job))
  }
  await Promise.all(running.values())
  if (failures.length > 0) throw failures[0]
}
