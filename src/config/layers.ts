import {dirname, resolve} from 'node:path'
import {ConfigError, type ToolError, UsageError} from '../lib/errors.js'
import {isSecretName} from '../lib/redact.js'
import type {TomlTable} from './toml.js'

/** The keys of a profile, and the kind of value that each takes. */
const settingKinds = {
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
  wait_for_statistics: 'switch',
  vhost: 'text',
  node: 'text',
  keep_creator_permissions: 'switch',
  allow_lockout: 'switch',
  via: 'text',
  via_always: 'switch',
  via_secrets_in_argv: 'switch',
} as const

interface KindTypes {
  texts: readonly string[]
  text: string
  words: string | readonly string[]
  switch: boolean
  seconds: number
  count: number
}

export type SettingKey = keyof typeof settingKinds
export type SettingValues = {[K in SettingKey]?: KindTypes[(typeof settingKinds)[K]]}

/** One source of settings: the flags, the environment variables or a profile. */
export interface SettingsLayer {
  readonly kind: 'flags' | 'environment' | 'profile'
  readonly values: SettingValues
  /** The settings that were removed from `values`, because they belong to another cluster. */
  readonly ignoredKeys?: readonly SettingKey[]
  /** The profile name, if the layer is a profile. */
  readonly profile?: string
  /** The config file that contains the profile. */
  readonly file?: string
  /** Names the flag, environment variable or profile key of a setting, for messages. */
  source(key: SettingKey): string
  /** Creates the error for an invalid value: UsageError for a flag, otherwise ConfigError. */
  createError(message: string): ToolError
}

/** The value of a setting, and where it comes from. */
export interface SourcedValue<T> {
  value: T
  source: string
  layer: SettingsLayer
}

export const settingKeys = Object.keys(settingKinds) as SettingKey[]
export const isSettingKey = (text: string): text is SettingKey => Object.hasOwn(settingKinds, text)
/** The keys whose values are secrets. */
export const secretKeys: readonly string[] = settingKeys.filter(isSecretName)
/** The keys whose values are commands to run. */
export const commandKeys: ReadonlySet<string> = new Set<SettingKey>(['password_command', 'token_command', 'via'])
/** The keys whose values are paths. In a profile, they are relative to the config file. */
export const pathKeys: ReadonlySet<SettingKey> = new Set(['password_file', 'cacert', 'cert', 'key'])

/** Returns a setting from the first layer that defines it, or `undefined` if none does. */
export function findSetting<K extends SettingKey>(
  layers: readonly SettingsLayer[],
  key: K,
): SourcedValue<NonNullable<SettingValues[K]>> | undefined {
  for (const layer of layers) {
    const value = layer.values[key]
    if (value !== undefined && value !== null) return {value, source: layer.source(key), layer}
  }
  return undefined
}

/** The `createError` of every layer but the flags. */
export const configError = (message: string) => new ConfigError(message)

export function createFlagLayer(flags: Readonly<Record<string, unknown>>): SettingsLayer {
  const toFlagName = (key: SettingKey) => key.replaceAll('_', '-')
  const values = Object.fromEntries(settingKeys.map((key) => [key, flags[toFlagName(key)]])) as SettingValues
  return {
    kind: 'flags',
    values,
    source: (key) => `--${toFlagName(key)}`,
    createError: (message) => new UsageError(message),
  }
}

/**
 * An empty variable counts as unset, except for the password: a missing secret must not fall back to the password of
 * `guest`.
 */
export function createEnvironmentLayer(env: NodeJS.ProcessEnv): SettingsLayer {
  const toVariableName = (key: SettingKey) => (key === 'node' ? 'RABBITMQ_NODENAME' : `RMQCTL_${key.toUpperCase()}`)
  const values: Record<string, unknown> = {}
  for (const key of settingKeys) {
    const text = env[toVariableName(key)]
    if (text === undefined || (text === '' && key !== 'password') || settingKinds[key] === 'words') continue
    values[key] = parseSettingText(key, toVariableName(key), text)
  }
  return {kind: 'environment', values: values as SettingValues, source: toVariableName, createError: configError}
}

/** @throws ConfigError (78) if a key is unknown or a value has the wrong type */
export function createProfileLayer(table: TomlTable, name: string, file: string): SettingsLayer {
  const location = `profile ${JSON.stringify(name)} in ${file}`
  const source = (key: string) => `${key} of ${location}`
  const values: Record<string, unknown> = {}
  for (const [key, value] of Object.entries(table)) {
    if (!Object.hasOwn(settingKinds, key)) throw new ConfigError(`Unknown setting ${source(JSON.stringify(key))}.`)
    const validated = validateTomlValue(key as SettingKey, source(key), value)
    values[key] = pathKeys.has(key as SettingKey) ? resolve(dirname(file), validated as string) : validated
  }
  return {kind: 'profile', values: values as SettingValues, profile: name, file, source, createError: configError}
}

/**
 * Parses the values of the `key=value` arguments for one key. Several values form a list.
 *
 * @throws ConfigError (78) if a value is invalid, or the key does not accept a list
 */
export function parseSettingArgs(key: SettingKey, args: readonly string[]): unknown {
  const [text = '', ...extraArgs] = args
  if (extraArgs.length === 0) return settingKinds[key] === 'texts' ? text : parseSettingText(key, key, text)
  if (settingKinds[key] === 'texts' || settingKinds[key] === 'words') return args
  throw new ConfigError(`${key} can be specified only once.`)
}

function parseSettingText(key: SettingKey, source: string, text: string): unknown {
  const kind = settingKinds[key]
  switch (kind) {
    case 'texts':
      return splitUrls(text)
    case 'switch':
      return parseBoolean(source, text)
    case 'seconds':
    case 'count':
      if (!/^\d{1,15}$/.test(text)) throw new ConfigError(`${source} must be ${numberDescriptions[kind]}.`)
      return Number(text)
    default:
      return text
  }
}

/** A comma is a separator only if another URL follows it. Otherwise it may be part of a password. */
function splitUrls(text: string): string[] | undefined {
  const urls = text.split(/,(?=\s*(?:[a-z]+:\/\/|,|$))/i).flatMap((part) => part.trim() || [])
  return urls.length > 0 ? urls : undefined
}

const numberDescriptions = {seconds: 'an integer number of seconds', count: 'an integer'} as const

const isString = (value: unknown) => typeof value === 'string'

function validateTomlValue(key: SettingKey, source: string, value: unknown): unknown {
  const kind = settingKinds[key]
  switch (kind) {
    case 'words':
    case 'texts': {
      if (kind === 'words' && isString(value)) return value
      const list = isString(value) ? [value] : value
      if (Array.isArray(list) && list.length > 0 && list.every(isString)) return list
      throw new ConfigError(`${source} must be a string or a list of strings.`)
    }
    case 'switch':
      if (typeof value === 'boolean') return value
      throw new ConfigError(`${source} must be true or false.`)
    case 'seconds':
    case 'count':
      if (Number.isSafeInteger(value) && (value as number) >= 0) return value
      throw new ConfigError(`${source} must be ${numberDescriptions[kind]}.`)
    case 'text':
      if (isString(value)) return value
      throw new ConfigError(`${source} must be a string.`)
  }
}

/**
 * Parses `1`, `true`, `0` or `false`, ignoring case. An empty string is false.
 *
 * @throws ConfigError (78) for any other value, naming `source`
 */
export function parseBoolean(source: string, text: string): boolean {
  if (/^(1|true)$/i.test(text)) return true
  if (/^(0|false|)$/i.test(text)) return false
  throw new ConfigError(`${source} must be 1 or true, or 0 or false.`)
}

type FlagName<Key extends string> = Key extends `${infer A}_${infer B}` ? `${A}-${FlagName<B>}` : Key
type FlagValues = {[K in SettingKey as FlagName<K>]: SettingValues[K]} & {
  config: string
  profile: string[]
  'trace-http': boolean
}

/** The connection flags of a command line. A flag that was not specified is absent or `undefined`. */
export type ConnectionFlags = {[Name in keyof FlagValues]?: FlagValues[Name] | undefined}
