import {type SpawnSyncOptions, spawnSync} from 'node:child_process'
import {accessSync, constants, existsSync, readFileSync} from 'node:fs'
import {homedir} from 'node:os'
import {delimiter, isAbsolute, join} from 'node:path'

import type {Argv} from './plan.ts'

export type Logger = (line: string) => void

/** The properties of this machine that determine where RabbitMQ is installed from. */
export interface Machine {
  path: string
  isRoot: boolean
  /** The contents of /etc/os-release. */
  osRelease: string
  /** Directories with a package's actual scripts; the scripts on the PATH are only wrappers. */
  packageDirectories: string[]
  /** The directory for downloads. */
  cacheDirectory: string
  /** The value of `RMQCTL_TEST_RABBITMQ`: the directory of an installation, which contains `sbin` and `plugins`. */
  chosenDirectory?: string | undefined
}

/** A source of RabbitMQ is unusable on this machine. The message is a clause, such as `micromamba is not installed`. */
export class SourceUnavailable extends Error {}

/** Ignores a relative `XDG_CACHE_HOME`, as the XDG specification requires. */
export function getCacheDirectory({XDG_CACHE_HOME: cacheHome = ''}: NodeJS.ProcessEnv = process.env) {
  return join(isAbsolute(cacheHome) ? cacheHome : join(homedir(), '.cache'), 'rmqctl')
}

export const detectMachine = (): Machine => ({
  // On Debian, these directories are only on root's PATH.
  path: [process.env.PATH, '/usr/local/sbin', '/usr/sbin', '/sbin'].join(delimiter),
  isRoot: process.getuid?.() === 0,
  osRelease: existsSync('/etc/os-release') ? readFileSync('/etc/os-release', 'utf8') : '',
  packageDirectories: ['/usr/lib/rabbitmq/bin'],
  cacheDirectory: getCacheDirectory(),
  chosenDirectory: process.env.RMQCTL_TEST_RABBITMQ || undefined,
})

export function isExecutable(file: string) {
  try {
    accessSync(file, constants.X_OK)
    return true
  } catch {
    return false
  }
}

export function which(name: string, {path}: Machine) {
  const directories = path.split(delimiter).filter(Boolean)
  return directories.map((directory) => join(directory, name)).find(isExecutable)
}

/** @throws SourceUnavailable if one of the programs is not on the PATH */
export function assertPrograms(machine: Machine, ...names: string[]) {
  const missingProgram = names.find((name) => !which(name, machine))
  if (missingProgram) throw new SourceUnavailable(`${missingProgram} is not installed`)
}

function spawnOn(machine: Machine, [command, ...args]: Argv, options: SpawnSyncOptions) {
  const env = {...process.env, PATH: machine.path, ...options.env}
  return spawnSync(command, args, {...options, env, encoding: 'utf8'})
}

interface RunOptions {
  /** The program's name in error messages, if it runs in a wrapper. */
  name?: string
  cwd?: string
  /** Added to the environment of this process. */
  env?: Record<string, string>
}

/**
 * Runs a program and redirects its output to stderr, because stdout may belong to a command run by `npm start`.
 *
 * @throws SourceUnavailable if the program fails
 */
export function runProgram(machine: Machine, argv: Argv, {name = argv[0], ...options}: RunOptions = {}) {
  if (spawnOn(machine, argv, {...options, stdio: ['ignore', 2, 2]}).status !== 0)
    throw new SourceUnavailable(`${name} failed`)
}

/** Runs a program silently and returns its stdout, or `undefined` if it fails. */
export function captureOutput(machine: Machine, argv: Argv): string | undefined {
  const {status, stdout} = spawnOn(machine, argv, {env: {LC_ALL: 'C'}, stdio: ['ignore', 'pipe', 'ignore']})
  return status === 0 ? stdout : undefined
}
