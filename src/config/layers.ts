import {dirname, resolve} from 'node:path'
import {ConfigError, type ToolError, UsageError} from '../lib/errors.ts'
import {isSecretName} from '../lib/redact.ts'
import type {TomlTable} from './toml.ts'

/**
 * Determines whether a setting still applies if the broker's URL comes from another layer. For example, a profile's
 * password is not sent to a --url.
 *
 * A `general` setting always applies. Any other setting is ignored if its layer has a URL that is overridden
 * (`restrictToTarget` makes an exception for `kube_context` and `kube_cluster`). If the layer has no URL:
 * - `trust`, such as a CA certificate, applies to every URL.
 * - `credentials` in flags and environment variables apply to every URL, and in a profile only to the default URL.
 * - `node` settings, such as `via`, identify a cluster by themselves, so they are ignored if a URL has higher
 *   precedence. A profile with `via` or `node` does not inherit a URL either.
 */
export type SettingScope = 'general' | 'trust' | 'credentials' | 'node'

/** All settings by their key in a profile. */
export const settingSpecs = {
  url: {kind: 'texts', scope: 'node'},
  kubernetes: {kind: 'text', scope: 'node'},
  kube_context: {kind: 'text', scope: 'credentials'},
  kube_cluster: {kind: 'text', scope: 'credentials'},
  kube_service: {kind: 'text', scope: 'credentials'},
  kube_secret: {kind: 'text', scope: 'credentials'},
  ssh: {kind: 'text', scope: 'credentials'},
  endpoint_order: {kind: 'text', scope: 'general'},
  username: {kind: 'text', scope: 'credentials'},
  password: {kind: 'text', scope: 'credentials'},
  password_file: {kind: 'text', scope: 'credentials'},
  password_command: {kind: 'words', scope: 'credentials'},
  token: {kind: 'text', scope: 'credentials'},
  token_command: {kind: 'words', scope: 'credentials'},
  oauth_issuer: {kind: 'text', scope: 'credentials'},
  oauth_client_id: {kind: 'text', scope: 'credentials'},
  oauth_client_secret: {kind: 'text', scope: 'credentials'},
  oauth_scope: {kind: 'text', scope: 'credentials'},
  oauth_parameters: {kind: 'text', scope: 'credentials'},
  http_header: {kind: 'lines', scope: 'credentials'},
  cacert: {kind: 'text', scope: 'trust'},
  cert: {kind: 'text', scope: 'credentials'},
  key: {kind: 'text', scope: 'credentials'},
  key_passphrase: {kind: 'text', scope: 'credentials'},
  tls_server_name: {kind: 'text', scope: 'credentials'},
  insecure: {kind: 'switch', scope: 'credentials'},
  proxy: {kind: 'text', scope: 'credentials'},
  timeout: {kind: 'seconds', scope: 'general'},
  retries: {kind: 'count', scope: 'general'},
  wait_for_statistics: {kind: 'switch', scope: 'general'},
  vhost: {kind: 'text', scope: 'general'},
  node: {kind: 'text', scope: 'node'},
  keep_creator_permissions: {kind: 'switch', scope: 'general'},
  temporary_users: {kind: 'switch', scope: 'general'},
  allow_lockout: {kind: 'switch', scope: 'credentials'},
  via: {kind: 'text', scope: 'node'},
  via_always: {kind: 'switch', scope: 'node'},
  via_secrets_in_argv: {kind: 'switch', scope: 'node'},
} as const satisfies Record<string, {kind: keyof KindTypes; scope: SettingScope}>

interface KindTypes {
  texts: readonly string[]
  lines: readonly string[]
  text: string
  words: string | readonly string[]
  switch: boolean
  seconds: number
  count: number
}

export type SettingKey = keyof typeof settingSpecs
export type SettingValues = {[K in SettingKey]?: KindTypes[(typeof settingSpecs)[K]['kind']]}

/** One source of settings: the flags, the environment variables or a profile. */
export interface SettingsLayer {
  readonly kind: 'flags' | 'environment' | 'profile'
  readonly values: SettingValues
  /** The settings that `restrictToTarget` has removed from `values`, because they are for another cluster. */
  readonly ignoredKeys?: readonly SettingKey[]
  readonly profile?: string
  /** The config file that contains the profile. */
  readonly file?: string
  /** Names the flag, environment variable or profile key of a setting, for messages. */
  source(key: SettingKey): string
  /** Creates the error for an invalid value: UsageError for a flag, otherwise ConfigError. */
  createError(message: string): ToolError
}

export interface SourcedValue<T> {
  value: T
  source: string
  layer: SettingsLayer
}

export const settingKeys = Object.keys(settingSpecs) as SettingKey[]
export const isSettingKey = (text: string): text is SettingKey => Object.hasOwn(settingSpecs, text)
export const secretKeys: readonly string[] = settingKeys.filter(isSecretName)
/** The names of the settings that make rmqctl run another program, such as ssh or a password manager. */
export const commandKeys: ReadonlySet<string> = new Set<SettingKey>([
  'password_command',
  'token_command',
  'via',
  'ssh',
  'kubernetes',
])
/** The keys whose values are paths. In a profile, they are relative to the config file. */
export const pathKeys: ReadonlySet<SettingKey> = new Set(['password_file', 'cacert', 'cert', 'key'])

/** Returns a setting from the first of `layers` that defines it, or else `undefined`. */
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
 * An empty variable of these settings is a value, as an empty option is. Ignoring it would silently switch to the default
 * password of `guest`, an interactive login, or another virtual host or Kubernetes cluster.
 */
const keysWithEmptyValue: SettingKey[] = ['password', 'oauth_client_secret', 'vhost', 'kube_context', 'kube_service']

/** Any other empty variable counts as unset, but see `assertNoEmptyTarget`. */
export function createEnvironmentLayer(env: NodeJS.ProcessEnv): SettingsLayer {
  const toVariableName = (key: SettingKey) => (key === 'node' ? 'RABBITMQ_NODENAME' : `RMQCTL_${key.toUpperCase()}`)
  const values: Record<string, unknown> = {}
  for (const key of settingKeys) {
    const text = env[toVariableName(key)]
    if (text === undefined || (text === '' && !keysWithEmptyValue.includes(key)) || settingSpecs[key].kind === 'words')
      continue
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
    if (!Object.hasOwn(settingSpecs, key)) throw new ConfigError(`Unknown setting ${source(JSON.stringify(key))}.`)
    const validated = validateTomlValue(key as SettingKey, source(key), value)
    values[key] = pathKeys.has(key as SettingKey) ? resolve(dirname(file), validated as string) : validated
  }
  return {kind: 'profile', values: values as SettingValues, profile: name, file, source, createError: configError}
}

/**
 * Parses the values of one setting in `key=value` arguments. The values of a repeated key form a list.
 *
 * @throws ConfigError (78) if a value is invalid, or the key does not accept a list
 */
export function parseSettingArgs(key: SettingKey, args: readonly string[]): unknown {
  const [text = '', ...extraArgs] = args
  if (['texts', 'lines', 'words'].includes(settingSpecs[key].kind)) return extraArgs.length === 0 ? text : args
  if (extraArgs.length === 0) return parseSettingText(key, key, text)
  throw new ConfigError(`${key} can be specified only once.`)
}

function parseSettingText(key: SettingKey, source: string, text: string): unknown {
  const {kind} = settingSpecs[key]
  switch (kind) {
    case 'texts':
      return splitUrls(text)
    case 'lines':
      return text.split(/\r?\n/).filter(Boolean)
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

/** Splits a list of URLs at each comma that another URL follows. Any other comma may be part of a password. */
export function splitUrls(text: string): string[] | undefined {
  const urls = text.split(/,(?=\s*(?:[a-z]+:\/\/|,|$))/i).flatMap((part) => part.trim() || [])
  return urls.length > 0 ? urls : undefined
}

const numberDescriptions = {seconds: 'an integer number of seconds', count: 'an integer'} as const

const isString = (value: unknown) => typeof value === 'string'

function validateTomlValue(key: SettingKey, source: string, value: unknown): unknown {
  const {kind} = settingSpecs[key]
  switch (kind) {
    case 'words':
      return isString(value) ? value : toStringList(source, value)
    case 'lines':
    case 'texts':
      return toStringList(source, value)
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

function toStringList(source: string, value: unknown): string[] {
  const list = isString(value) ? [value] : value
  if (Array.isArray(list) && list.length > 0 && list.every(isString)) return list
  throw new ConfigError(`${source} must be a string or a list of strings.`)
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

export type ConnectionFlags = {[Name in keyof FlagValues]?: FlagValues[Name] | undefined}

/** Whether RMQCTL_DRY_RUN is on. @throws ConfigError (78) for an invalid value */
export function isDryRunSet(env: NodeJS.ProcessEnv): boolean {
  return parseBoolean('RMQCTL_DRY_RUN', env.RMQCTL_DRY_RUN ?? '')
}
