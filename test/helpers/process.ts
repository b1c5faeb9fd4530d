import {spawn} from 'node:child_process'
import {once} from 'node:events'
import {buffer, text} from 'node:stream/consumers'

import {program} from './built.js'

interface Options {
  env?: NodeJS.ProcessEnv
  stdin?: string | Buffer
  /** A file descriptor to use instead of a pipe. */
  stdout?: number
}

/** Runs rmqctl in a process of its own, for tests of what it reads and writes byte for byte. */
export async function runProcess(args: readonly string[], {env, stdin = '', stdout}: Options = {}) {
  const child = spawn(process.execPath, [program, ...args], {
    env: {PATH: process.env.PATH ?? '', XDG_CONFIG_HOME: '/nonexistent', RMQCTL_RETRIES: '0', ...env},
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
