import {dirname, resolve} from 'node:path'
import {ConfigError, type ToolError, UsageError} from '../lib/errors.js'
import {isSecretName} from '../lib/redact.js'

/** The keys of a profile, and the kind of value that each takes. */
const kinds = {
  url: 'texts',
  endpoint_order: 'text',
  username: 'text',
  password: 'text',
  password_file: 'text',
  password_command: 'words',
  token: 'text',
  token_command: 'words',
  cacert: 'text',
  cert: 'text',
  key: 'text',
  key_passphrase: 'text',
  insecure: 'switch',
  proxy: 'text',
  timeout: 'seconds',
  retries: 'count',
  vhost: 'text',
  node: 'text',
  via: 'text',
  via_always: 'switch',
  via_secrets_in_argv: 'switch',
} as const

interface Kinds {
  texts: readonly string[]
  text: string
  words: string | readonly string[]
  switch: boolean
  seconds: number
  count: number
}

export type Key = keyof typeof kinds
export type Values = {[K in Key]?: Kinds[(typeof kinds)[K]]}

/** One source of settings: the options, the environment variables or a profile. */
export interface Layer {
  readonly kind: 'flags' | 'environment' | 'profile'
  readonly values: Values
  /** The name of the profile, if the layer is one. */
  readonly profile?: string
  /** Its config file. */
  readonly file?: string
  /** Whether the path of its URLs replaces `/api`, instead of coming before it. */
  readonly standsForApi?: boolean
  /** Whether to accept a trusted certificate for another host. */
  readonly ignoresNames?: boolean
  /** The option, variable or key of a value, for messages. */
  source(key: Key): string
  /** The error for a wrong value: UsageError for an option, ConfigError for anything else. */
  refuse(message: string): ToolError
}

/** A value and its source. */
export interface Sourced<T> {
  value: T
  source: string
  layer: Layer
}

export const keys = Object.keys(kinds) as Key[]
export const isKey = (text: string): text is Key => Object.hasOwn(kinds, text)
/** The keys whose values are secret. A function, since few commands need it. */
export const secretKeys = (): readonly string[] => keys.filter(isSecretName)
/** The keys whose values are commands to run. */
export const programs: ReadonlySet<string> = new Set<Key>(['password_command', 'token_command', 'via'])
/** The keys whose values are paths. In a profile, they are relative to the config file. */
export const files: ReadonlySet<Key> = new Set(['password_file', 'cacert', 'cert', 'key'])

/** The value of the first layer that has one. */
export function findSetting<K extends Key>(
  layers: readonly Layer[],
  key: K,
): Sourced<NonNullable<Values[K]>> | undefined {
  for (const layer of layers) {
    const value = layer.values[key]
    if (value !== undefined && value !== null) return {value, source: layer.source(key), layer}
  }
  return undefined
}

export function flagLayer(flags: Readonly<Record<string, unknown>>): Layer {
  const flag = (key: Key) => key.replaceAll('_', '-')
  const values = Object.fromEntries(keys.map((key) => [key, flags[flag(key)]])) as Values
  return {
    kind: 'flags',
    values,
    source: (key) => `--${flag(key)}`,
    refuse: (message) => new UsageError(message),
  }
}

/** An empty variable counts as unset. An empty password does not: otherwise a missing secret would turn into guest's password. */
export function environmentLayer(env: NodeJS.ProcessEnv): Layer {
  const variable = (key: Key) => (key === 'node' ? 'RABBITMQ_NODENAME' : `RMQCTL_${key.toUpperCase()}`)
  const values: Record<string, unknown> = {}
  for (const key of keys) {
    const text = env[variable(key)]
    if (text === undefined || (text === '' && key !== 'password') || kinds[key] === 'words') continue
    values[key] = fromText(key, variable(key), text)
  }
  return {
    kind: 'environment',
    values: values as Values,
    source: variable,
    refuse: (message) => new ConfigError(message),
  }
}

/** @throws ConfigError for an unknown key, or a value of the wrong type */
export function profileLayer(table: Readonly<Record<string, unknown>>, name: string, file: string): Layer {
  const place = `profile ${JSON.stringify(name)} in ${file}`
  const source = (key: string) => `${key} of ${place}`
  const values: Record<string, unknown> = {}
  for (const [key, value] of Object.entries(table)) {
    if (!Object.hasOwn(kinds, key)) throw new ConfigError(`There is no setting ${source(JSON.stringify(key))}.`)
    const checked = fromToml(key as Key, source(key), value)
    values[key] = files.has(key as Key) ? resolve(dirname(file), checked as string) : checked
  }
  return {
    kind: 'profile',
    values: values as Values,
    profile: name,
    file,
    source,
    refuse: (message) => new ConfigError(message),
  }
}

/** Reads `key=value` from the command line. Several values are a list. @throws ConfigError */
export function fromWords(key: Key, words: readonly string[]): unknown {
  const [text = '', ...more] = words
  if (more.length === 0) return kinds[key] === 'texts' ? text : fromText(key, key, text)
  if (kinds[key] === 'texts' || kinds[key] === 'words') return words
  throw new ConfigError(`${key} can be given once.`)
}

function fromText(key: Key, source: string, text: string): unknown {
  switch (kinds[key]) {
    case 'texts':
      return splitUrls(text)
    case 'switch':
      return parseSwitch(source, text)
    case 'seconds':
    case 'count':
      if (!/^\d{1,15}$/.test(text))
        throw new ConfigError(`${source} must be ${numberNames[kinds[key] as keyof typeof numberNames]}.`)
      return Number(text)
    default:
      return text
  }
}

/** A comma separates two URLs only if another URL follows. Otherwise it may be part of a password. */
function splitUrls(text: string): string[] | undefined {
  const urls = text.split(/,(?=\s*(?:[a-z]+:\/\/|,|$))/i).flatMap((part) => part.trim() || [])
  return urls.length > 0 ? urls : undefined
}

const numberNames = {seconds: 'a whole number of seconds', count: 'a whole number'} as const

const isText = (value: unknown) => typeof value === 'string'

function fromToml(key: Key, source: string, value: unknown): unknown {
  switch (kinds[key]) {
    case 'words':
    case 'texts': {
      if (kinds[key] === 'words' && isText(value)) return value
      const list = isText(value) ? [value] : value
      if (Array.isArray(list) && list.length > 0 && list.every(isText)) return list
      throw new ConfigError(`${source} must be a string or a list of strings.`)
    }
    case 'switch':
      if (typeof value === 'boolean') return value
      throw new ConfigError(`${source} must be true or false.`)
    case 'seconds':
    case 'count':
      if (Number.isSafeInteger(value) && (value as number) >= 0) return value
      throw new ConfigError(`${source} must be ${numberNames[kinds[key] as keyof typeof numberNames]}.`)
    case 'text':
      if (isText(value)) return value
      throw new ConfigError(`${source} must be a string.`)
  }
}

/** Reads `1`, `true`, `0` or `false`. An empty text is false. @throws ConfigError (78) that names `source` */
export function parseSwitch(source: string, text: string): boolean {
  if (/^(1|true)$/i.test(text)) return true
  if (/^(0|false|)$/i.test(text)) return false
  throw new ConfigError(`${source} must be 1 or true, or 0 or false.`)
}
