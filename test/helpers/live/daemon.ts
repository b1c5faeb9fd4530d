import {spawn} from 'node:child_process'
import {closeSync, openSync, readFileSync} from 'node:fs'
import {setTimeout as sleep} from 'node:timers/promises'

import type {Argv} from '../broker/plan.ts'

const startTimeoutMs = 120_000

/**
 * Runs a server in the foreground, with its output in a file, and waits until it is ready.
 *
 * @throws Error with its output, if it exits or does not become ready
 */
export async function startDaemon(
  [program, ...args]: Argv,
  logFile: string,
  isReady: (log: string) => boolean | Promise<boolean>,
) {
  const output = openSync(logFile, 'a')
  const child = spawn(program, args, {stdio: ['ignore', output, output]})
  closeSync(output)
  const exited = new Promise((resolve) => child.on('error', resolve).on('exit', resolve))
  const readLog = () => readFileSync(logFile, 'utf8')

  /** @param signal SIGTERM for a server that must end its child processes */
  async function stop(signal: NodeJS.Signals = 'SIGKILL'): Promise<void> {
    child.kill(signal)
    await exited
  }

  const deadline = Date.now() + startTimeoutMs
  while (child.pid && child.exitCode === null && child.signalCode === null && Date.now() < deadline) {
    if (await isReady(readLog())) return {pid: child.pid, readLog, stop}
    await sleep(100)
  }
  await stop()
  throw new Error(`${program} did not start: ${readLog().slice(-4000)}`)
}
