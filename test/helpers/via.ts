import {spawn} from 'node:child_process'
import {once} from 'node:events'
import {chmodSync, mkdtempSync, symlinkSync, writeFileSync} from 'node:fs'
import {join} from 'node:path'
import {program} from './paths.ts'
import {runInSharedProcess} from './persistent_process.ts'

/** The arguments, stdin and environment that the program of `--via` received. */
export interface RecordedInvocation {
  argv: string[]
  stdin: string
  env: string[]
}

/** Writes a program that prints its arguments, stdin and environment as JSON. */
export function writeRecorder(directory: string): string {
  const path = join(directory, 'recorder')
  writeFileSync(
    path,
    `#!${process.execPath}
import {readFileSync} from 'node:fs'
const env = Object.keys(process.env).filter((name) => /^RMQCTL_|^KEPT$/.test(name))
process.stdout.write(JSON.stringify({argv: process.argv.slice(2), stdin: readFileSync(0, 'utf8'), env}))
`,
  )
  chmodSync(path, 0o755)
  return path
}

const defaultEnv = {PATH: process.env.PATH ?? '', XDG_CONFIG_HOME: '/nonexistent'}

/** Spawns rmqctl as a child process, because `--via` passes on the process's standard streams. */
export const spawnVia = (args: string[], env: NodeJS.ProcessEnv = {}) =>
  spawn(process.execPath, [program, ...args], {
    env: {...defaultEnv, ...env},
    stdio: 'pipe',
  })

export async function runVia(args: string[], env: NodeJS.ProcessEnv = {}, stdin = '') {
  const child = spawnVia(args, env)
  const outcome = {stdout: '', stderr: ''}
  child.stdout.setEncoding('utf8').on('data', (text) => (outcome.stdout += text))
  child.stderr.setEncoding('utf8').on('data', (text) => (outcome.stderr += text))
  child.stdin.on('error', () => {}).end(stdin)
  const [exitCode] = await once(child, 'close')
  return {...outcome, exitCode}
}

/** Like `runVia`, but starts a process only if there is input, which a shared process cannot pass on. */
export const runViaShared = (args: string[], env: NodeJS.ProcessEnv = {}, stdin = '') =>
  stdin === '' ? runInSharedProcess({program: 'rmqctl', args, env: {...defaultEnv, ...env}}) : runVia(args, env, stdin)

/**
 * Sets up the host of a broker: a link to rmqctl, and a stand-in for the real rabbitmqctl, which prints its arguments.
 *
 * @returns the directories of both, and `limiter`, a program that runs its arguments only five times, to end a loop
 */
export function createHiddenTool(parent: string) {
  const links = mkdtempSync(join(parent, 'links-'))
  const tools = mkdtempSync(join(parent, 'tools-'))
  const limiter = join(tools, 'limiter')
  symlinkSync(program, join(links, 'rabbitmqctl'))
  symlinkSync(process.execPath, join(links, 'node'))
  writeFileSync(join(tools, 'rabbitmqctl'), '#!/bin/sh\necho "real $*"\nexit 7\n', {mode: 0o755})
  const script = 'for run in 1 2 3 4 5; do /bin/mkdir "$0.$run" 2>/dev/null && exec "$@"; done; exit 99'
  writeFileSync(limiter, `#!/bin/sh\n${script}\n`, {mode: 0o755})
  return {links, tools, limiter}
}
