import {ConfigError} from '../../lib/errors.js'
import type {SettingValues} from '../layers.js'
import type {TomlTable} from '../toml.js'
import * as conversion from './conversion.js'
import {type ConvertedProfile, describeKey, type ProfileLocation, resolvePath} from './conversion.js'

const keyTypes = {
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
  non_interactive: 'boolean',
  quiet: 'boolean',
  verbose: 'boolean',
  table_style: 'string',
} as const

type ValueTypes = {string: string; boolean: boolean; number: number}

type V2Profile = {[Key in keyof typeof keyTypes]?: ValueTypes[(typeof keyTypes)[Key]]}

/**
 * Converts a table of a rabbitmqadmin v2 config file. In v2, the path prefix replaces `/api`, `tls` changes the default
 * port but `scheme` does not, and file paths are relative to the working directory.
 *
 * @throws ConfigError (78) if a value is invalid
 */
export function convertV2Profile(rawTable: TomlTable, location: ProfileLocation): ConvertedProfile {
  const unknownKeys = Object.keys(rawTable).filter((key) => !Object.hasOwn(keyTypes, key))
  const warnings = conversion.describeUnknownKeys(unknownKeys, 2, location)
  if (unknownKeys.includes('vhost')) warnings.push(`rabbitmqadmin 2 calls the virtual host virtual_host, not vhost.`)
  const table = validateTypes(rawTable, location)
  const {username, password, virtual_host: vhost} = table
  const url = `${buildOrigin(table, location)}${conversion.normalizePrefix(table.path_prefix ?? '/api')}`
  const cacert = resolvePath(table.ca_certificate_bundle_path)
  const [cert, key] = [resolvePath(table.client_certificate_file_path), resolvePath(table.client_private_key_file_path)]
  const values: SettingValues = {
    url: [url],
    ...(username !== undefined && {username}),
    ...(password !== undefined && {password}),
    ...(vhost !== undefined && {vhost}),
    ...(cacert && {cacert}),
    ...(cert && key && {cert, key}),
  }
  const sourceKeys = {
    url: table.base_uri === undefined ? 'hostname' : 'base_uri',
    vhost: 'virtual_host',
    cacert: 'ca_certificate_bundle_path',
    cert: 'client_certificate_file_path',
    key: 'client_private_key_file_path',
  }
  const options = url.endsWith('/api') ? {} : {replacesApiPath: true}
  return {layer: conversion.createLayer(values, sourceKeys, location, options), warnings}
}

function validateTypes(rawTable: TomlTable, location: ProfileLocation): V2Profile {
  for (const [key, type] of Object.entries(keyTypes)) {
    if (rawTable[key] !== undefined && typeof rawTable[key] !== type) {
      const expected = type === 'boolean' ? 'true or false' : `a ${type}`
      throw new ConfigError(`${describeKey(key, location)} must be ${expected}.`)
    }
  }
  return rawTable as V2Profile
}

/** Only the scheme, host and port of a base URI are used. The username, password and path have separate keys. */
function buildOrigin(profile: V2Profile, location: ProfileLocation): string {
  const {base_uri: uri, tls = false, scheme = 'http', hostname, port} = profile
  if (!/^https?$/.test(scheme)) throw new ConfigError(`${describeKey('scheme', location)} must be http or https.`)
  if (uri !== undefined && !(URL.canParse(uri) && /^https?:/i.test(uri)))
    throw new ConfigError(`${describeKey('base_uri', location)} must be an http:// or https:// URL.`)
  const base = uri === undefined ? undefined : new URL(uri)
  const usesTls = tls || base?.protocol === 'https:'
  const defaultPort = usesTls ? 15_671 : 15_672
  const host = base ? base.hostname : (hostname ?? 'localhost')
  const effectivePort = base ? base.port || defaultPort : (port ?? defaultPort)
  return `${usesTls ? 'https' : scheme}://${conversion.joinHostAndPort(host, conversion.parsePort(`${effectivePort}`, location))}`
}
