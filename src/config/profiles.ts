import {join, resolve} from 'node:path'
import {ConfigError} from '../lib/errors.ts'
import {locateXdgDirectory} from '../lib/home_directory.ts'
import type {Context} from '../output/context.ts'
import {readTextFileSync} from '../output/input.ts'
import {emptyValueError} from './empty_variables.ts'
import {type ConnectionFlags, createProfileLayer, type SettingsLayer} from './layers.ts'
import {isTable, parseToml, type TomlTable} from './toml.ts'

/** A value, and its source, such as a flag, an environment variable or a key in the config file. */
export interface ExplicitValue {
  value: string
  source: string
}

/** The top-level key that stores the profile selected with `config use`. */
export const currentProfileKey = 'current_profile'

export class Profiles {
  readonly tables: ReadonlyMap<string, unknown>
  /** The name of the profile selected with `config use`. */
  readonly current?: string
  /**
   * The profile that applies without --profile: RMQCTL_PROFILE, then the one selected with `config use`, then the one
   * named `default`. With --profile, it is still read, with the lowest precedence.
   */
  readonly defaultProfile?: ExplicitValue
  readonly file: string

  constructor(file: string, content: TomlTable, {env}: Context) {
    this.file = file
    const {[currentProfileKey]: current, ...tables} = content
    const hasCurrent = typeof current === 'string'
    this.tables = new Map(Object.entries(hasCurrent ? tables : content))
    if (hasCurrent) this.current = current
    if (env.RMQCTL_PROFILE) this.defaultProfile = {value: env.RMQCTL_PROFILE, source: 'RMQCTL_PROFILE'}
    else if (hasCurrent) this.defaultProfile = {value: current, source: currentProfileKey}
    else if (this.tables.has('default')) this.defaultProfile = {value: 'default', source: 'built in'}
  }

  /** @throws ConfigError (78) if the profile or one of its keys is unknown, or a value has the wrong type */
  find({value: name, source}: ExplicitValue): SettingsLayer {
    if (!this.tables.has(name))
      throw new ConfigError(`The profile ${JSON.stringify(name)} of ${source} is not in ${this.file}.`)
    const table = this.tables.get(name)
    if (!isTable(table))
      throw new ConfigError(`${this.file} must contain only tables, one for each profile, not ${name}.`)
    return createProfileLayer(table, name, this.file)
  }
}

/**
 * Reads the config file.
 *
 * @param mayBeMissing whether a missing file counts as empty. By default it does, unless --config or RMQCTL_CONFIG names
 *   the file
 * @throws ConfigError (78) if the file is unreadable or is not valid TOML. The message does not quote the file's
 *   content.
 */
export async function readProfiles(
  flags: ConnectionFlags,
  context: Context,
  mayBeMissing?: boolean,
): Promise<Profiles> {
  const explicitConfig = findExplicitConfig(flags, context.env)
  if (explicitConfig?.value === '') throw emptyValueError(explicitConfig.source)
  const file = locateConfig(explicitConfig, context.env)
  let text: string
  try {
    text = readTextFileSync(file)
  } catch (error) {
    const {code} = error as NodeJS.ErrnoException
    const isMissing = code === 'ENOENT' || code === 'ENOTDIR'
    if (isMissing && (mayBeMissing ?? !explicitConfig)) return new Profiles(file, {}, context)
    throw new ConfigError(
      `The file ${file}${explicitConfig ? ` of ${explicitConfig.source}` : ''} cannot be read (${code}).`,
    )
  }
  return new Profiles(file, await parseToml(text, file), context)
}

/** @throws ConfigError (78) if the file is unreadable */
export function readSettingFile({value, source}: ExplicitValue): string {
  try {
    return readTextFileSync(value)
  } catch (error) {
    throw new ConfigError(`The file ${value} of ${source} cannot be read (${(error as NodeJS.ErrnoException).code}).`)
  }
}

/** Returns the path of the config file, which need not exist. */
export function locateConfig(explicitConfig: ExplicitValue | undefined, env: NodeJS.ProcessEnv): string {
  if (explicitConfig) return resolve(explicitConfig.value)
  return join(locateXdgDirectory(env, 'XDG_CONFIG_HOME', '.config'), 'rmqctl', 'config.toml')
}

export function findExplicitConfig({config}: ConnectionFlags, env: NodeJS.ProcessEnv): ExplicitValue | undefined {
  if (config !== undefined) return {value: config, source: '--config'}
  return env.RMQCTL_CONFIG === undefined ? undefined : {value: env.RMQCTL_CONFIG, source: 'RMQCTL_CONFIG'}
}
