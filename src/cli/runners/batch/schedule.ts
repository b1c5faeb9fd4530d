import {type Claims, collide} from './conflicts.js'

export interface Schedule {
  /** How many jobs may run at the same time. */
  parallel: number
  /** Is called before each job. Once it returns false, no more jobs start. */
  mayStart: () => boolean
}

/** Starts jobs in their order, each after those that it collides with, and waits until all are done. */
export async function runAll<J extends {claims: Claims}>(
  jobs: readonly J[],
  {parallel, mayStart}: Schedule,
  run: (job: J) => Promise<void>,
): Promise<void> {
  const running = new Set<J>()
  const failures: unknown[] = []
  let wake = () => {}
  const change = () => new Promise<void>((resolve) => (wake = resolve))
  const isHeld = ({claims}: J) => {
    if (running.size >= parallel) return true
    for (const other of running) if (collide(claims, other.claims)) return true
    return false
  }
  const start = async (job: J) => {
    try {
      await run(job)
    } catch (error) {
      failures.push(error)
    }
    running.delete(job)
    wake()
  }
  for (const job of jobs) {
    while (isHeld(job)) await change()
    if (!mayStart() || failures.length > 0) break
    running.add(job)
    void start(job)
  }
  while (running.size > 0) await change()
  if (failures.length > 0) throw failures[0]
}
