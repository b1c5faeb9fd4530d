import {spawn} from 'node:child_process'
import {once} from 'node:events'
import {buffer, text} from 'node:stream/consumers'

import {afterAll} from 'vitest'

import {program} from './built.js'
import {Resident} from './resident.js'

const defaults = {PATH: process.env.PATH ?? '', XDG_CONFIG_HOME: '/nonexistent', RMQCTL_RETRIES: '0'}

interface Options {
  env?: NodeJS.ProcessEnv
  stdin?: string | Buffer
  /** A file descriptor to use instead of a pipe. */
  stdout?: number
}

/** Runs rmqctl in a process of its own, for tests of what it reads and writes byte for byte. */
export async function runProcess(args: readonly string[], {env, stdin = '', stdout}: Options = {}) {
  const child = spawn(process.execPath, [program, ...args], {
    env: {...defaults, ...env},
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
 * Returns a function like `runProcess` that uses one process for all command lines of a test file, which saves the time to
 * start one. It runs one at a time, and does not see the output of programs that rmqctl starts.
 */
export function sharedProcess() {
  const resident = new Resident(process.execPath)
  afterAll(() => resident.close())
  return (args: readonly string[], {env, stdin = ''}: Omit<Options, 'stdout'> = {}) =>
    resident.run({
      program: 'rmqctl',
      args: [...args],
      env: {...defaults, ...env},
      stdin: Buffer.from(stdin).toString('base64'),
    })
}
