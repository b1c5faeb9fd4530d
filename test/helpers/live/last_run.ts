import {TestRunner} from 'vitest'

import {findSecret} from '../secret_scan.ts'

const maxLineCount = 20
const lastRuns = new WeakMap<object, string>()

/** Remembers a run of rmqctl for the current test. An assertion on the exit code alone does not show why it differs. */
export function recordRun(args: readonly string[], exitCode: number, output: string): void {
  const test = TestRunner.getCurrentTest()
  if (!test) return
  const lines = [`$ rmqctl ${args.join(' ')}`, ...output.trimEnd().split('\n').slice(-maxLineCount)]
  const redacted = lines.map((line) => (findSecret(line) ? '(redacted)' : line.slice(0, 500)))
  lastRuns.set(test, `The last run exited with ${exitCode}:\n${redacted.join('\n')}`)
}

/** Returns the command line, exit code and last lines of a test's last run of rmqctl, if there was one. */
export const describeLastRun = (test: object): string | undefined => lastRuns.get(test)
