import {spawn} from 'node:child_process'
import {once} from 'node:events'
import {existsSync} from 'node:fs'
import {fileURLToPath} from 'node:url'

import {expect, vi} from 'vitest'

import {findProcesses} from '../broker/processes.ts'
import type {BrokerVersion} from '../broker/versions.ts'

/** Waits until a broker's processes have exited and its data directory is removed. */
export const waitForCleanup = async (directory: string) => {
  await vi.waitFor(() => expect([findProcesses(directory), existsSync(directory)]).toEqual([[], false]), {
    timeout: 20_000,
  })
}

/**
 * Spawns a process that starts a broker or a cluster, prints its data directory, and ends as `exitMode` says without
 * stopping it.
 */
export async function spawnAbandoningProcess(exitMode: 'return' | 'throw' | 'wait', version: BrokerVersion, size = 1) {
  const script = fileURLToPath(new URL('../broker/start_and_abandon.ts', import.meta.url))
  const args = [script, exitMode, version, String(size)]
  const run = spawn(process.execPath, args, {stdio: ['ignore', 'pipe', 'ignore']})
  const exited = once(run, 'exit')
  const [line] = await once(run.stdout.setEncoding('utf8'), 'data')
  return {run, exited, directory: String(line).trim()}
}
