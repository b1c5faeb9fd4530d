import {once} from 'node:events'
import {basename, dirname, resolve} from 'node:path'
import {ConfigError, TimedOut} from '../lib/errors.ts'
import {assertTrusted} from '../lib/file_owners.ts'
import {shellSplit} from '../lib/shell_split.ts'
import {pluralize} from '../lib/text.ts'
import type {Context} from '../output/context.ts'
import {decodeText} from '../output/input.ts'
import {isProgramPath, spawnProgram} from './executables.ts'
import type {SettingsLayer} from './layers.ts'

/** The longest that a command may run, in seconds. That is enough for a user to touch a security key. */
const maxTimeout = 60
const maxOutputBytes = 100_000

export type SecretCommandKey = 'password_command' | 'token_command'

/**
 * Validates a profile's `password_command` or `token_command`, such as a call to a password manager.
 *
 * @returns a function that runs the command and returns the first line of its output
 * @throws ConfigError (78) if the command uses shell syntax, or the config file is writable by other users
 */
export async function prepareSecretCommand(
  context: Context,
  layer: SettingsLayer,
  key: SecretCommandKey,
  timeout = maxTimeout,
): Promise<() => Promise<string>> {
  const {file = '', values} = layer
  const source = layer.source(key)
  const [program = '', ...args] = splitCommand(values[key] ?? [], source)
  await assertTrusted(file, `${source} is not run`)
  const path = resolveProgram(program, file)
  const run = () =>
    runSecretCommand(context, path, args, source, Math.min(timeout || maxTimeout, maxTimeout)).catch((error) => {
      const {code} = error as NodeJS.ErrnoException
      if (code === undefined) throw error
      const hint = program.startsWith('.') ? ' Its path is relative to the configuration file.' : ''
      throw new ConfigError(`The command of ${source} cannot be run (${basename(program)}: ${code}).${hint}`)
    })
  return () => context.io.root.liveView?.shareTerminal(run) ?? run()
}

/** Resolves a path relative to the config file. A name without a slash is left to be looked up in PATH. */
export const resolveProgram = (program: string, file: string) =>
  isProgramPath(program) ? resolve(dirname(file), program) : program

/** @throws ConfigError (78) if the command is empty or uses shell syntax */
export function splitCommand(command: string | readonly string[], source: string): readonly string[] {
  const argv = typeof command === 'string' ? shellSplit(command) : command
  if (!argv)
    throw new ConfigError({
      summary: `${source} is run without a shell`,
      detail: 'put special characters in quotes, or run a script.',
    })
  if (!argv[0]) throw new ConfigError(`${source} does not specify a program.`)
  return argv
}

/** The command does not inherit stdin, which may carry data for rmqctl. */
async function runSecretCommand(
  {io, env}: Context,
  program: string,
  args: readonly string[],
  source: string,
  timeout: number,
): Promise<string> {
  const child = spawnProgram(program, args, {
    env,
    stdio: ['ignore', 'pipe', io.root.stderr.isTTY ? 'inherit' : 'ignore'],
  })
  const kill = () => {
    child.kill('SIGKILL')
    // A child process of the command may still hold the pipe open.
    child.stdout?.destroy()
  }
  let output = Buffer.alloc(0)
  child.stdout?.on('data', (chunk: Buffer) => {
    output = Buffer.concat([output, chunk])
    if (output.length > maxOutputBytes) kill()
  })
  const deadline = AbortSignal.timeout(timeout * 1000)
  deadline.addEventListener('abort', kill)
  const [code, signal] = (await once(child, 'close')) as [number | null, NodeJS.Signals | null]
  if (deadline.aborted)
    throw new TimedOut('idle', `The command of ${source} did not exit within ${pluralize(timeout, 'second')}.`)
  if (code !== 0) throw new ConfigError(`The command of ${source} failed (${signal ?? `exit code ${code}`}).`)
  const line = decodeFirstLine(output, source)
  if (!line) throw new ConfigError(`The command of ${source} printed nothing on its first line.`)
  return line
}

function decodeFirstLine(output: Buffer, source: string): string | undefined {
  try {
    return decodeText(output, `The output of ${source}`).split(/\r?\n/, 1)[0]
  } catch (error) {
    throw new ConfigError((error as Error).message)
  }
}
