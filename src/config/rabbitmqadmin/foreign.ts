import {ConfigError} from '../../lib/errors.js'
import type {Key, Layer, Values} from '../layers.js'

/** A profile of rabbitmqadmin, converted to our settings. */
export interface Foreign {
  layer: Layer
  /** About settings that rmqctl ignores or reads differently. */
  warnings: string[]
}

export interface Place {
  profile: string
  file: string
}

export const describeKey = (key: string, {profile, file}: Place) =>
  `${key} of profile ${JSON.stringify(profile)} in ${file}`

/** @param names the keys of rabbitmqadmin, by our keys */
export function createLayer(
  values: Values,
  names: Partial<Record<Key, string>>,
  place: Place,
  more: Pick<Layer, 'standsForApi' | 'ignoresNames'>,
): Layer {
  const source = (key: Key) => describeKey(names[key] ?? key, place)
  return {
    kind: 'profile',
    profile: place.profile,
    values,
    file: place.file,
    source,
    refuse: (message) => new ConfigError(message),
    ...more,
  }
}

/** Returns one warning for all unknown keys, or none. */
export function warnOfUnknownKeys(keys: readonly string[], version: 1 | 2, place: Place): string[] {
  if (keys.length === 0) return []
  const named = keys.map((key) => JSON.stringify(key)).join(', ')
  return [`rabbitmqadmin ${version} has no setting ${describeKey(named, place)}; ignored.`]
}

/** @throws ConfigError for an invalid port */
export function parsePort(text: string, place: Place): number {
  if (/^\d{1,5}$/.test(text) && Number(text) > 0 && Number(text) < 65_536) return Number(text)
  throw new ConfigError(`${describeKey('port', place)} must be a port number.`)
}

/** Puts an IPv6 address in brackets. */
export const joinHostAndPort = (host: string, port: number) =>
  `${host.includes(':') && !host.startsWith('[') ? `[${host}]` : host}:${port}`

/** With a slash at the start and none at the end. */
export const normalizePrefix = (text: string) => text.replace(/^\/*/, '/').replace(/\/+$/, '')
