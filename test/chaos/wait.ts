import {setTimeout as sleep} from 'node:timers/promises'

/** Polls until `findProblems` returns none or the time is up, and returns the last result. An error is a problem. */
export async function pollProblems(timeoutMs: number, findProblems: () => Promise<string[]>): Promise<string[]> {
  const deadline = Date.now() + timeoutMs
  for (;;) {
    const problems = await findProblems().catch((error) => [String(error)])
    if (problems.length === 0 || Date.now() > deadline) return problems
    await sleep(500)
  }
}

/** Like `pollProblems`, for a condition without which the round cannot continue. */
export async function waitFor(description: string, findProblems: () => Promise<string[]>): Promise<void> {
  const problems = await pollProblems(180_000, findProblems)
  if (problems.length > 0) throw new Error(`timed out waiting for ${description}: ${problems.join('; ')}`)
}
