import {spawn} from 'node:child_process'
import {once} from 'node:events'
import {existsSync} from 'node:fs'
import {fileURLToPath} from 'node:url'

import {expect, vi} from 'vitest'

import {processesOf} from '../broker/processes.js'
import type {Release} from '../broker/releases.js'

export const isGone = async (folder: string) => {
  await vi.waitFor(() => expect([processesOf(folder), existsSync(folder)]).toEqual([[], false]), {timeout: 20_000})
}

/** Runs a process that starts a broker or a cluster, prints where it is, and ends in the given way. */
export async function runThatEnds(how: 'return' | 'throw' | 'wait', release: Release, size = 1) {
  const script = fileURLToPath(new URL('../broker/run.ts', import.meta.url))
  const args = ['--import', 'tsx', script, how, release, String(size)]
  const run = spawn(process.execPath, args, {stdio: ['ignore', 'pipe', 'ignore']})
  const exited = once(run, 'exit')
  const [line] = await once(run.stdout.setEncoding('utf8'), 'data')
  return {run, exited, folder: String(line).trim()}
}
