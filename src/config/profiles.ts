import {homedir} from 'node:os'
import {isAbsolute, join, resolve} from 'node:path'
import {ConfigError} from '../lib/errors.js'
import type {Context} from '../output/context.js'
import {readTextFileSync} from '../output/input.js'
import {type Layer, profileLayer} from './layers.js'
import type {Rabbitmqadmin} from './rabbitmqadmin/file.js'
import {isTable, parseToml} from './toml.js'

/** The value of an option or a variable. */
export interface GivenValue {
  value: string
  source: string
}

/** The key above the profiles that names the one of `config use`. */
export const currentKey = 'current_profile'

/** The profiles of a config file, and those of rabbitmqadmin. */
export class Profiles {
  readonly tables: ReadonlyMap<string, unknown>
  /** The profile of `config use`. */
  readonly current?: string

  /** @param content the file as TOML */
  constructor(
    readonly file: string,
    content: Readonly<Record<string, unknown>>,
    private readonly context: Context,
  ) {
    const {[currentKey]: current, ...tables} = content
    const isNamed = typeof current === 'string'
    this.tables = new Map(Object.entries(isNamed ? tables : content))
    if (isNamed) this.current = current
  }

  /** The profile that counts if --profile names none: that of RMQCTL_PROFILE, else of `config use`, else `default`. */
  get usual(): GivenValue | undefined {
    if (this.context.env.RMQCTL_PROFILE) return {value: this.context.env.RMQCTL_PROFILE, source: 'RMQCTL_PROFILE'}
    if (this.current !== undefined) return {value: this.current, source: currentKey}
    // That of rabbitmqadmin must be named.
    return this.tables.has('default') ? {value: 'default', source: 'built in'} : undefined
  }

  /**
   * Finds a profile by its name. Warns once about settings of rabbitmqadmin that rmqctl reads differently.
   * @throws ConfigError for an unknown profile or key, and for a value of the wrong type
   */
  async find({value, source}: GivenValue): Promise<Layer> {
    const own = this.#own(value)
    if (own) return own
    const others = await this.others()
    const named = `The profile ${JSON.stringify(value)} of ${source}`
    if (!others) throw new ConfigError(`${named} is not in ${this.file}.`)
    if (!others.names.includes(value))
      throw new ConfigError(`${named} is neither in ${this.file} nor in ${others.file}.`)
    const {layer, warnings} = others.profile(value)
    for (const warning of warnings) this.context.io.warnOnce(`Warning: ${warning}`)
    return layer
  }

  /** The profiles of rabbitmqadmin. A profile of ours with the same name comes first. */
  async others(): Promise<Rabbitmqadmin | undefined> {
    const {readRabbitmqadmin} = await import('./rabbitmqadmin/file.js')
    return readRabbitmqadmin(this.context.env)
  }

  #own(name: string): Layer | undefined {
    if (!this.tables.has(name)) return undefined
    const table = this.tables.get(name)
    if (!isTable(table)) throw new ConfigError(`${this.file} must hold only tables, one for each profile, not ${name}.`)
    return profileLayer(table, name, this.file)
  }
}

/**
 * @param given the file of --config or RMQCTL_CONFIG. Without it, the file in the user's config folder is read, if it exists.
 * @throws ConfigError for a file that cannot be read or is not TOML. The message does not quote the file.
 */
export async function readProfiles(
  given: GivenValue | undefined,
  context: Context,
  mayBeMissing = given === undefined,
): Promise<Profiles> {
  const file = locateConfig(given, context.env)
  let text: string
  try {
    text = readTextFileSync(file)
  } catch (error) {
    const {code} = error as NodeJS.ErrnoException
    if (mayBeMissing && (code === 'ENOENT' || code === 'ENOTDIR')) return new Profiles(file, {}, context)
    throw new ConfigError(`The file ${file}${given ? ` of ${given.source}` : ''} cannot be read (${code}).`)
  }
  return new Profiles(file, await parseToml(text, file), context)
}

/** The path of the config file, which need not exist. */
export function locateConfig(given: GivenValue | undefined, env: NodeJS.ProcessEnv): string {
  if (given) return resolve(given.value)
  const xdg = env.XDG_CONFIG_HOME
  const folder = xdg && isAbsolute(xdg) ? xdg : join(env.HOME || homedir(), '.config')
  return join(folder, 'rmqctl', 'config.toml')
}
