import {resolve} from 'node:path'

import {ConfigError} from '../../lib/errors.js'
import type {Values} from '../layers.js'
import {
  createLayer,
  describeKey,
  type Foreign,
  joinHostAndPort,
  normalizePrefix,
  type Place,
  parsePort,
  warnOfUnknownKeys,
} from './foreign.js'

/** All options of rabbitmqadmin 1, also those about its output, which are ignored. */
const known = new Set([
  ...[
    'hostname',
    'port',
    'path_prefix',
    'vhost',
    'declare_vhost',
    'username',
    'password',
    'base_uri',
    'request_timeout',
  ],
  ...['ssl', 'ssl_key_file', 'ssl_cert_file', 'ssl_ca_cert_file', 'ssl_disable_hostname_verification', 'ssl_insecure'],
  ...['config', 'node', 'verbose', 'format', 'sort', 'sort_reverse', 'depth', 'bash_completion', 'version'],
])

/**
 * Converts a section of rabbitmqadmin 1. There the port is 15672 also with TLS, the path prefix comes before `/api`, and paths are
 * relative to the working directory.
 *
 * @throws ConfigError for a wrong value
 */
export function profileV1(section: ReadonlyMap<string, string>, place: Place): Foreign {
  const warnings = warnOfUnknownKeys(
    [...section.keys()].filter((key) => !known.has(key)),
    1,
    place,
  )
  const text = (key: string) => section.get(key) || undefined
  const isOn = (key: string) => {
    const value = section.get(key) ?? ''
    if (/^(no|off|0|false)$/i.test(value) && value !== 'False') {
      warnings.push(
        `${describeKey(key, place)} is read as False; rabbitmqadmin 1 reads every word except False as True.`,
      )
    }
    if (/^(no|off|0|false|)$/i.test(value)) return false
    if (/^(yes|on|1|true)$/i.test(value)) return true
    throw new ConfigError(`${describeKey(key, place)} must be True or False.`)
  }

  const base = parseBase(text('base_uri'), place, warnings)
  const host = base.host ?? text('hostname') ?? 'localhost'
  const port = parsePort(base.port ?? text('port') ?? '15672', place)
  const scheme = isOn('ssl') || base.isTls ? 'https' : 'http'
  const username = base.username ?? section.get('username')
  const password = base.password ?? section.get('password')
  const vhostKey = text('vhost') ? 'vhost' : 'declare_vhost'
  const vhost = text(vhostKey)
  const key = path(text('ssl_key_file'))
  const cert = key && path(text('ssl_cert_file'))
  const cacert = path(text('ssl_ca_cert_file'))
  const seconds = text('request_timeout')
  if (seconds !== undefined && !/^\d{1,9}$/.test(seconds))
    throw new ConfigError(`${describeKey('request_timeout', place)} must be a whole number of seconds.`)

  const values: Values = {
    url: [`${scheme}://${joinHostAndPort(host, port)}${normalizePrefix(text('path_prefix') ?? '')}/api`],
    ...(username !== undefined && {username}),
    ...(password !== undefined && {password}),
    ...(vhost !== undefined && {vhost}),
    ...(cacert && {cacert}),
    ...(cert && {cert}),
    ...(key && {key}),
    ...(isOn('ssl_insecure') && {insecure: true}),
    ...(seconds !== undefined && {timeout: Number(seconds)}),
  }
  const names = {
    url: base.host === undefined ? 'hostname' : 'base_uri',
    username: base.username === undefined ? 'username' : 'base_uri',
    password: base.password === undefined ? 'password' : 'base_uri',
    vhost: vhostKey,
    ...{cacert: 'ssl_ca_cert_file', cert: 'ssl_cert_file', key: 'ssl_key_file'},
    ...{insecure: 'ssl_insecure', timeout: 'request_timeout'},
  }
  const more = isOn('ssl_disable_hostname_verification') ? {ignoresNames: true} : {}
  return {layer: createLayer(values, names, place, more), warnings}
}

const path = (text: string | undefined) => text && resolve(text)

interface Base {
  isTls: boolean
  host?: string | undefined
  port?: string | undefined
  username?: string | undefined
  password?: string | undefined
}

/** Splits a base URI without decoding it. Like rabbitmqadmin, it ignores the path. Unlike there, https turns on TLS. */
function parseBase(uri: string | undefined, place: Place, warnings: string[]): Base {
  if (uri === undefined) return {isTls: false}
  const parts = /^(?:([a-z][a-z0-9+.-]*):)?\/\/(?:(.*)@)?(\[[^\]]*\]|[^:/?#@]*)(?::(\d+))?([/?#].*)?$/i.exec(uri)
  if (!parts) throw new ConfigError(`${describeKey('base_uri', place)} must be a URL.`)
  const [, scheme = '', user, host, port, rest = ''] = parts
  if (rest !== '' && rest !== '/')
    warnings.push(`The path in ${describeKey('base_uri', place)} is ignored: use path_prefix instead.`)
  const colon = user?.indexOf(':') ?? -1
  return {
    isTls: scheme.toLowerCase() === 'https',
    host: host || undefined,
    port,
    username: colon === -1 ? user : user?.slice(0, colon),
    password: colon === -1 ? undefined : user?.slice(colon + 1),
  }
}
