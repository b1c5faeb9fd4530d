import {resolve} from 'node:path'
import {ConfigError} from '../../lib/errors.js'
import {configError, type SettingKey, type SettingsLayer, type SettingValues} from '../layers.js'

/** A rabbitmqadmin profile converted to rmqctl's settings. */
export interface ConvertedProfile {
  layer: SettingsLayer
  /** Warnings about settings that rmqctl ignores or interprets differently. */
  warnings: string[]
}

export interface ProfileLocation {
  profile: string
  file: string
}

export const describeKey = (key: string, {profile, file}: ProfileLocation) =>
  `${key} of profile ${JSON.stringify(profile)} in ${file}`

/** @param sourceKeys maps rmqctl's keys to rabbitmqadmin's, for messages */
export function createLayer(
  values: SettingValues,
  sourceKeys: Partial<Record<SettingKey, string>>,
  location: ProfileLocation,
  options: Pick<SettingsLayer, 'skipsHostnameCheck' | 'replacesApiPath'>,
): SettingsLayer {
  const source = (key: SettingKey) => describeKey(sourceKeys[key] ?? key, location)
  const {profile, file} = location
  return {kind: 'profile', profile, values, file, source, createError: configError, ...options}
}

/** Returns a single warning that lists all unknown keys, or an empty array if there are none. */
export function describeUnknownKeys(keys: readonly string[], version: 1 | 2, location: ProfileLocation): string[] {
  if (keys.length === 0) return []
  const keyList = keys.map((key) => JSON.stringify(key)).join(', ')
  return [`rabbitmqadmin ${version} has no setting ${describeKey(keyList, location)}; ignored.`]
}

/** @throws ConfigError (78) if the port is invalid */
export function parsePort(text: string, location: ProfileLocation): number {
  if (/^\d{1,5}$/.test(text) && Number(text) > 0 && Number(text) < 65_536) return Number(text)
  throw new ConfigError(`${describeKey('port', location)} must be a port number.`)
}

/** Encloses an IPv6 address in brackets. */
export const joinHostAndPort = (host: string, port: number) =>
  `${host.includes(':') && !host.startsWith('[') ? `[${host}]` : host}:${port}`

/** Returns a path prefix with a leading slash and no trailing slash, or '' for the root. */
export const normalizePrefix = (text: string) => text.replace(/^\/*/, '/').replace(/\/+$/, '')

/** Resolves a path relative to the working directory, unless it is absent or empty. */
export const resolvePath = (text: string | undefined) => text && resolve(text)
