import {once} from 'node:events'
import {dirname, resolve} from 'node:path'
import {ConfigError, TimedOut} from '../lib/errors.js'
import {expectTrusted} from '../lib/file_owners.js'
import {plainWords} from '../lib/shell_split.js'
import type {Context} from '../output/context.js'
import {decodeText} from '../output/input.js'
import type {Io} from '../output/io.js'
import type {Layer} from './layers.js'

/** Long enough for a user who must touch a security key. */
const usualSeconds = 60
const outputLimit = 100_000

/**
 * Checks a command of a profile that prints a secret, such as that of a password manager.
 *
 * @returns a function that runs the command and returns the first line of its output
 * @throws ConfigError for shell syntax, and when other users may write the config file
 */
export async function prepareSecretCommand(
  {io}: Context,
  layer: Layer,
  key: 'password_command' | 'token_command',
  seconds = usualSeconds,
): Promise<() => Promise<string>> {
  const {file = '', values} = layer
  const source = layer.source(key)
  const [program = '', ...args] = splitCommand(values[key] ?? [], source)
  await expectTrusted(file, `${source} is not run`)
  const path = resolveProgram(program, file)
  return () => run(io, path, args, source, Math.min(seconds, usualSeconds))
}

/** A path is relative to the config file. A name without a slash is looked up in PATH later. */
export const resolveProgram = (program: string, file: string) =>
  program.includes('/') ? resolve(dirname(file), program) : program

/** @throws ConfigError for shell syntax, and for an empty command */
export function splitCommand(command: string | readonly string[], source: string): readonly string[] {
  const words = split(command, source)
  if (!words[0]) throw new ConfigError(`${source} names no program.`)
  return words
}

function split(command: string | readonly string[], source: string): readonly string[] {
  if (typeof command !== 'string') return command
  const words = plainWords(command)
  if (!words) {
    throw new ConfigError(`${source} is run without a shell: put special characters in quotes, or run a script.`)
  }
  return words
}

/** The command must not read our standard input, which may hold data. Its stderr is shown only at a terminal. */
async function run(io: Io, program: string, args: readonly string[], source: string, seconds: number): Promise<string> {
  const {spawn} = await import('node:child_process')
  const child = spawn(program, args, {stdio: ['ignore', 'pipe', io.root.stderr.isTTY ? 'inherit' : 'ignore']})
  const end = () => {
    child.kill('SIGKILL')
    // A child process of the command may still hold the pipe open.
    child.stdout?.destroy()
  }
  let output = Buffer.alloc(0)
  child.stdout?.on('data', (chunk: Buffer) => {
    output = Buffer.concat([output, chunk])
    if (output.length > outputLimit) end()
  })
  let isLate = false
  const timer = setTimeout(() => {
    isLate = true
    end()
  }, seconds * 1000)
  try {
    const [code, signal] = (await once(child, 'close')) as [number | null, NodeJS.Signals | null]
    if (isLate) {
      const unit = seconds === 1 ? 'second' : 'seconds'
      throw new TimedOut('idle', `The command of ${source} did not end within ${seconds} ${unit}.`)
    }
    if (code !== 0) throw new ConfigError(`The command of ${source} failed (${signal ?? `exit code ${code}`}).`)
  } catch (error) {
    const {code} = error as NodeJS.ErrnoException
    throw code === undefined ? error : new ConfigError(`The command of ${source} cannot be run (${code}).`)
  } finally {
    clearTimeout(timer)
  }
  const line = firstLineOf(output, source)
  if (!line) throw new ConfigError(`The command of ${source} printed nothing on its first line.`)
  return line
}

function firstLineOf(output: Buffer, source: string): string | undefined {
  try {
    return decodeText(output, `The output of ${source}`).split(/\r?\n/, 1)[0]
  } catch (error) {
    throw new ConfigError((error as Error).message)
  }
}
