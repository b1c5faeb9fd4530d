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

const types = {
  base_uri: 'string',
  tls: 'boolean',
  scheme: 'string',
  hostname: 'string',
  port: 'number',
  path_prefix: 'string',
  username: 'string',
  password: 'string',
  virtual_host: 'string',
  ca_certificate_bundle_path: 'string',
  client_certificate_file_path: 'string',
  client_private_key_file_path: 'string',
  ...{non_interactive: 'boolean', quiet: 'boolean', verbose: 'boolean', table_style: 'string'},
} as const

interface Table {
  base_uri?: string
  tls?: boolean
  scheme?: string
  hostname?: string
  port?: number
  path_prefix?: string
  username?: string
  password?: string
  virtual_host?: string
  ca_certificate_bundle_path?: string
  client_certificate_file_path?: string
  client_private_key_file_path?: string
}

/**
 * Converts a table of rabbitmqadmin 2. There the path prefix replaces `/api`, `tls` changes the default port and `scheme` does not,
 * and paths are relative to the working directory.
 *
 * @throws ConfigError for a wrong value
 */
export function profileV2(read: Readonly<Record<string, unknown>>, place: Place): Foreign {
  const unknown = Object.keys(read).filter((key) => !Object.hasOwn(types, key))
  const warnings = warnOfUnknownKeys(unknown, 2, place)
  if (unknown.includes('vhost')) warnings.push(`rabbitmqadmin 2 calls the virtual host virtual_host, not vhost.`)
  const table = checkTypes(read, place)
  const {username, password, virtual_host: vhost} = table
  const url = `${buildAddress(table, place)}${normalizePrefix(table.path_prefix ?? '/api')}`
  const cacert = path(table.ca_certificate_bundle_path)
  const [cert, key] = [path(table.client_certificate_file_path), path(table.client_private_key_file_path)]
  const values: Values = {
    url: [url],
    ...(username !== undefined && {username}),
    ...(password !== undefined && {password}),
    ...(vhost !== undefined && {vhost}),
    ...(cacert && {cacert}),
    ...(cert && key && {cert, key}),
  }
  const names = {
    url: table.base_uri === undefined ? 'hostname' : 'base_uri',
    vhost: 'virtual_host',
    cacert: 'ca_certificate_bundle_path',
    cert: 'client_certificate_file_path',
    key: 'client_private_key_file_path',
  }
  return {layer: createLayer(values, names, place, url.endsWith('/api') ? {} : {standsForApi: true}), warnings}
}

const path = (text: string | undefined) => text && resolve(text)

function checkTypes(read: Readonly<Record<string, unknown>>, place: Place): Table {
  for (const [key, type] of Object.entries(types)) {
    if (read[key] !== undefined && typeof read[key] !== type) {
      const article = type === 'boolean' ? 'true or false' : `a ${type}`
      throw new ConfigError(`${describeKey(key, place)} must be ${article}.`)
    }
  }
  return read as Table
}

/** Takes only the scheme, host and port from a base URI. User, password and path have keys of their own. */
function buildAddress({base_uri: uri, tls = false, scheme = 'http', hostname, port}: Table, place: Place): string {
  if (!/^https?$/.test(scheme)) throw new ConfigError(`${describeKey('scheme', place)} must be http or https.`)
  if (uri !== undefined && !(URL.canParse(uri) && /^https?:/i.test(uri)))
    throw new ConfigError(`${describeKey('base_uri', place)} must be a URL of http or https.`)
  const base = uri === undefined ? undefined : new URL(uri)
  const usesTls = tls || base?.protocol === 'https:'
  const usual = usesTls ? 15_671 : 15_672
  const host = base ? base.hostname : (hostname ?? 'localhost')
  const number = base ? base.port || usual : (port ?? usual)
  return `${usesTls ? 'https' : scheme}://${joinHostAndPort(host, parsePort(`${number}`, place))}`
}
