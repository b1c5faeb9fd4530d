import {ConfigError} from '../../lib/errors.js'
import type {SettingValues} from '../layers.js'
import * as conversion from './conversion.js'
import {type ConvertedProfile, describeKey, type ProfileLocation, resolvePath} from './conversion.js'

/** All options of rabbitmqadmin v1, including the output options, which rmqctl ignores. */
const knownKeys = new Set([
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
 * Converts a section of a rabbitmqadmin v1 config file. In v1, the default port is 15672 even with TLS, the path prefix
 * precedes `/api`, and file paths are relative to the working directory.
 *
 * @throws ConfigError (78) if a value is invalid
 */
export function convertV1Profile(section: ReadonlyMap<string, string>, location: ProfileLocation): ConvertedProfile {
  const unknownKeys = [...section.keys()].filter((key) => !knownKeys.has(key))
  const warnings = conversion.describeUnknownKeys(unknownKeys, 1, location)
  const getString = (key: string) => section.get(key) || undefined
  const getBoolean = (key: string) => {
    const value = section.get(key) ?? ''
    if (/^(no|off|0|false)$/i.test(value) && value !== 'False') {
      warnings.push(
        `${describeKey(key, location)} is read as False; rabbitmqadmin 1 reads every word except False as True.`,
      )
    }
    if (/^(no|off|0|false|)$/i.test(value)) return false
    if (/^(yes|on|1|true)$/i.test(value)) return true
    throw new ConfigError(`${describeKey(key, location)} must be True or False.`)
  }

  const baseUri = parseBaseUri(getString('base_uri'), location, warnings)
  const host = baseUri.host ?? getString('hostname') ?? 'localhost'
  const port = conversion.parsePort(baseUri.port ?? getString('port') ?? '15672', location)
  const scheme = getBoolean('ssl') || baseUri.isTls ? 'https' : 'http'
  const username = baseUri.username ?? section.get('username')
  const password = baseUri.password ?? section.get('password')
  const vhostKey = getString('vhost') ? 'vhost' : 'declare_vhost'
  const vhost = getString(vhostKey)
  const key = resolvePath(getString('ssl_key_file'))
  const cert = key && resolvePath(getString('ssl_cert_file'))
  const cacert = resolvePath(getString('ssl_ca_cert_file'))
  const timeout = getString('request_timeout')
  if (timeout !== undefined && !/^\d{1,9}$/.test(timeout))
    throw new ConfigError(`${describeKey('request_timeout', location)} must be an integer number of seconds.`)

  const prefix = conversion.normalizePrefix(getString('path_prefix') ?? '')
  const values: SettingValues = {
    url: [`${scheme}://${conversion.joinHostAndPort(host, port)}${prefix}/api`],
    ...(username !== undefined && {username}),
    ...(password !== undefined && {password}),
    ...(vhost !== undefined && {vhost}),
    ...(cacert && {cacert}),
    ...(cert && {cert}),
    ...(key && {key}),
    ...(getBoolean('ssl_insecure') && {insecure: true}),
    ...(timeout !== undefined && {timeout: Number(timeout)}),
  }
  const sourceKeys = {
    url: baseUri.host === undefined ? 'hostname' : 'base_uri',
    username: baseUri.username === undefined ? 'username' : 'base_uri',
    password: baseUri.password === undefined ? 'password' : 'base_uri',
    vhost: vhostKey,
    cacert: 'ssl_ca_cert_file',
    cert: 'ssl_cert_file',
    key: 'ssl_key_file',
    insecure: 'ssl_insecure',
    timeout: 'request_timeout',
  }
  const options = getBoolean('ssl_disable_hostname_verification') ? {skipsHostnameCheck: true} : {}
  return {layer: conversion.createLayer(values, sourceKeys, location, options), warnings}
}

type BaseUri = {isTls: boolean} & Partial<Record<'host' | 'port' | 'username' | 'password', string | undefined>>

/**
 * Splits a base URI without percent-decoding it. As in rabbitmqadmin, the path is ignored. Unlike in rabbitmqadmin,
 * https enables TLS.
 */
function parseBaseUri(uri: string | undefined, location: ProfileLocation, warnings: string[]): BaseUri {
  if (uri === undefined) return {isTls: false}
  const parts = /^(?:([a-z][a-z0-9+.-]*):)?\/\/(?:(.*)@)?(\[[^\]]*\]|[^:/?#@]*)(?::(\d+))?([/?#].*)?$/i.exec(uri)
  if (!parts) throw new ConfigError(`${describeKey('base_uri', location)} must be a URL.`)
  const [, scheme = '', userinfo, host, port, path = ''] = parts
  if (path !== '' && path !== '/')
    warnings.push(`The path in ${describeKey('base_uri', location)} is ignored: use path_prefix instead.`)
  const colonIndex = userinfo?.indexOf(':') ?? -1
  return {
    isTls: scheme.toLowerCase() === 'https',
    host: host || undefined,
    port,
    username: colonIndex === -1 ? userinfo : userinfo?.slice(0, colonIndex),
    password: colonIndex === -1 ? undefined : userinfo?.slice(colonIndex + 1),
  }
}
