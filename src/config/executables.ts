/** Finds and starts other programs. It loads cross-spawn, so import it only where a program is needed. */

import type {ChildProcess, SpawnOptions} from 'node:child_process'
import {accessSync, constants, lstatSync, statSync} from 'node:fs'
import {delimiter, extname, resolve} from 'node:path'
import {spawn} from 'cross-spawn'
import {ConfigError} from '../lib/errors.ts'

/** Whether a program is given by its path, instead of a name to look up in PATH. */
export const isProgramPath = (program: string): boolean => (process.platform === 'win32' ? /[/\\]/ : /\//).test(program)

/**
 * Checks that a program can be run. A name without a slash is looked up in PATH.
 *
 * @param program how the error message refers to the program
 * @param source the setting that requires the program, such as `--ssh`
 * @throws ConfigError (78) if `path` is not found or is not executable
 */
export function checkExecutable(env: NodeJS.ProcessEnv, program: string, path: string, source: string): void {
  if (!findExecutable(env, path)) throw new ConfigError(`${program} of ${source} was not found or is not executable.`)
}

/**
 * Starts a program without shell expansion. Unlike Node.js's `spawn`, it can start a `.cmd` or `.bat` file on Windows.
 *
 * @throws Error with a `code` such as ENOENT; the child process may emit such an error instead
 */
export function spawnProgram(
  program: string,
  args: readonly string[],
  options: SpawnOptions & {env: NodeJS.ProcessEnv},
): ChildProcess {
  if (process.platform !== 'win32') return spawn(program, args, options)
  const createError = (code: string) => Object.assign(new Error(code), {code})
  // Windows and cross-spawn would prefer a program in the working directory, which may be an untrusted checkout.
  const path = findExecutable(options.env, program)
  if (!path) throw createError('ENOENT')
  if (!/\.(com|exe)$/i.test(path) && args.some((arg) => /[\r\n]/.test(arg)))
    throw createError('cmd does not allow newlines in arguments')
  return spawn(path, args, options)
}

/** Returns the environment for another program, without rmqctl's variables, which may hold credentials. */
export const withoutOwnVariables = (env: NodeJS.ProcessEnv): NodeJS.ProcessEnv =>
  Object.fromEntries(Object.entries(env).filter(([name]) => !name.startsWith('RMQCTL_')))

const findExecutable = (env: NodeJS.ProcessEnv, program: string): string | undefined => listExecutables(env, program)[0]

/** Lists the paths of all programs with a name, in the order of PATH. */
export function listExecutables(env: NodeJS.ProcessEnv, program: string): string[] {
  const searchPath = (readVariable(env, 'PATH') ?? '').split(delimiter)
  const directories =
    process.platform === 'win32' ? searchPath.filter(Boolean).map((entry) => entry.replaceAll('"', '')) : searchPath
  const names = process.platform === 'win32' ? addExtensions(env, program) : [program]
  return (isProgramPath(program) ? [''] : directories)
    .flatMap((directory) => names.map((name) => resolve(directory, name)))
    .filter(isExecutable)
}

function addExtensions(env: NodeJS.ProcessEnv, program: string): string[] {
  const extensions = (readVariable(env, 'PATHEXT') ?? '.com;.exe;.bat;.cmd').toLowerCase().split(';').filter(Boolean)
  return extensions.includes(extname(program).toLowerCase()) ? [program] : extensions.map((each) => program + each)
}

/** Windows ignores the case of a name such as `Path`, but a copy of the environment does not. */
const readVariable = (env: NodeJS.ProcessEnv, name: string) =>
  process.platform === 'win32' ? Object.entries(env).find(([key]) => key.toUpperCase() === name)?.[1] : env[name]

function isExecutable(path: string): boolean {
  try {
    // Programs from the Microsoft Store are links that `stat` cannot follow.
    if (process.platform === 'win32') return !lstatSync(path).isDirectory()
    accessSync(path, constants.X_OK)
    return statSync(path).isFile()
  } catch {
    return false
  }
}
