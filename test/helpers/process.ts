import {spawn} from 'node:child_process'
import {once} from 'node:events'
import {buffer, text} from 'node:stream/consumers'

import {afterAll, inject} from 'vitest'

import {program} from './paths.js'
import {PersistentProcess} from './persistent_process.js'

const defaultEnv = {...inject('isolatedEnv'), RMQCTL_RETRIES: '0'}

interface Options {
  env?: NodeJS.ProcessEnv
  stdin?: string | Buffer
  /** A file descriptor to use instead of a pipe. */
  stdout?: number
}

/** Runs rmqctl in a child process, for tests of its exact input and output bytes. */
export async function runProcess(args: readonly string[], {env, stdin = '', stdout}: Options = {}) {
  const child = spawn(process.execPath, [program, ...args], {
    env: {...defaultEnv, ...env},
    stdio: ['pipe', stdout ?? 'pipe', 'pipe'],
  })
  child.stdin?.on('error', () => {}).end(stdin)
  const [bytes, stderr, [exitCode]] = await Promise.all([
    child.stdout ? buffer(child.stdout) : Buffer.alloc(0),
    child.stderr ? text(child.stderr) : '',
    once(child, 'close'),
  ])
  return {exitCode: exitCode as number | null, bytes, stdout: bytes.toString(), stderr}
}

/**
 * Returns a function like `runProcess` that reuses one process for a whole test file, to save startup time. It runs one
 * command at a time, and does not capture the output of rmqctl's child processes.
 */
export function useSharedProcess() {
  const persistentProcess = new PersistentProcess(process.execPath)
  afterAll(() => persistentProcess.close())
  return (args: readonly string[], {env, stdin = ''}: Omit<Options, 'stdout'> = {}) =>
    persistentProcess.run({
      program: 'rmqctl',
      args: [...args],
      env: {...defaultEnv, ...env},
      stdin: Buffer.from(stdin).toString('base64'),
    })
}
