import {type SpawnSyncOptions, spawnSync} from 'node:child_process'
import {accessSync, constants, existsSync, readFileSync} from 'node:fs'
import {homedir} from 'node:os'
import {delimiter, isAbsolute, join} from 'node:path'

import type {Words} from './plan.js'

export type Say = (line: string) => void

/** The facts about this machine that decide where RabbitMQ comes from. */
export interface Machine {
  path: string
  isRoot: boolean
  /** the text of /etc/os-release */
  osRelease: string
  /** directories with the scripts of a package; the scripts on the PATH are only wrappers */
  packaged: string[]
  /** the directory for downloads */
  cache: string
}

/** A source of RabbitMQ cannot be used on this machine. The message is a clause, such as `micromamba is not installed`. */
export class SourceUnavailable extends Error {}

/** As the XDG specification says, a relative `XDG_CACHE_HOME` is ignored. */
export function cacheFolder({XDG_CACHE_HOME: named = ''}: NodeJS.ProcessEnv = process.env) {
  return join(isAbsolute(named) ? named : join(homedir(), '.cache'), 'rmqctl')
}

export const thisMachine = (): Machine => ({
  // On Debian, these directories are only on the PATH of root.
  path: [process.env.PATH, '/usr/local/sbin', '/usr/sbin', '/sbin'].join(delimiter),
  isRoot: process.getuid?.() === 0,
  osRelease: existsSync('/etc/os-release') ? readFileSync('/etc/os-release', 'utf8') : '',
  packaged: ['/usr/lib/rabbitmq/bin'],
  cache: cacheFolder(),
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
  const folders = path.split(delimiter).filter(Boolean)
  return folders.map((folder) => join(folder, name)).find(isExecutable)
}

/** @throws SourceUnavailable if one of the programs is not on the PATH */
export function assertPrograms(machine: Machine, ...names: string[]) {
  const missing = names.find((name) => !which(name, machine))
  if (missing) throw new SourceUnavailable(`${missing} is not installed`)
}

function spawnOn(machine: Machine, [command, ...args]: Words, options: SpawnSyncOptions) {
  const env = {...process.env, PATH: machine.path, ...options.env}
  return spawnSync(command, args, {...options, env, encoding: 'utf8'})
}

interface RunOptions {
  /** the name of the program in an error, if it runs in a wrapper */
  name?: string
  cwd?: string
  /** additions to the environment of this process */
  env?: Record<string, string>
}

/**
 * Runs a program and shows its output on stderr, because stdout may belong to a command of `npm start`.
 *
 * @throws SourceUnavailable if the program fails
 */
export function run(machine: Machine, words: Words, {name = words[0], ...options}: RunOptions = {}) {
  if (spawnOn(machine, words, {...options, stdio: ['ignore', 2, 2]}).status !== 0)
    throw new SourceUnavailable(`${name} failed`)
}

/** Runs a program silently. @returns its stdout, or undefined if it fails */
export function outputOf(machine: Machine, words: Words): string | undefined {
  const {status, stdout} = spawnOn(machine, words, {env: {LC_ALL: 'C'}, stdio: ['ignore', 'pipe', 'ignore']})
  return status === 0 ? stdout : undefined
}
