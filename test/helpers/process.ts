import {spawn} from 'node:child_process'
import {once} from 'node:events'
import {buffer, text} from 'node:stream/consumers'

import {inject} from 'vitest'

import {program} from './paths.ts'
import {runInSharedProcess} from './persistent_process.ts'

const defaultEnv = {...inject('isolatedEnv'), ...inject('singleCaEnv'), RMQCTL_RETRIES: '0'}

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

/** Like `runProcess`, but saves the start of a process. The programs that rmqctl starts do not get `stdin`. */
export const runShared = (args: readonly string[], {env, stdin = ''}: Omit<Options, 'stdout'> = {}) =>
  runInSharedProcess({
    program: 'rmqctl',
    args: [...args],
    env: {...defaultEnv, ...env},
    stdin: Buffer.from(stdin).toString('base64'),
  })
