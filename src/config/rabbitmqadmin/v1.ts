import {resolve} from 'node:path'
import {ConfigError} from '../../lib/errors.ts'
import type {ConnectionFlags} from '../layers.ts'

interface ConvertedProfile {
  flags: ConnectionFlags
  /** Whether to skip TLS hostname verification. The certificate chain is still verified. */
  skipsHostnameCheck: boolean
  /** Warnings about settings that rmqctl ignores or interprets differently. */
  warnings: string[]
}

interface ProfileLocation {
  profile: string
  file: string
}

const describeKey = (key: string, {profile, file}: ProfileLocation) =>
  `${key} of profile ${JSON.stringify(profile)} in ${file}`

/**
 * Converts a section of a rabbitmqadmin v1 config file. In v1, the default port is 15672 even with TLS, the path prefix
 * precedes `/api`, and file paths are relative to the working directory.
 *
 * @throws ConfigError (78) if a value is invalid
 */
export function convertV1Profile(section: ReadonlyMap<string, string>, location: ProfileLocation): ConvertedProfile {
  const warnings: string[] = []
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
  const port = parsePort(baseUri.port ?? getString('port') ?? '15672', location)
  const scheme = getBoolean('ssl') || baseUri.isTls ? 'https' : 'http'
  const key = resolvePath(getString('ssl_key_file'))
  const prefix = normalizePrefix(getString('path_prefix') ?? '')
  const flags: ConnectionFlags = {
    url: [`${scheme}://${joinHostAndPort(host, port)}${prefix}/api`],
    username: baseUri.username ?? section.get('username'),
    password: baseUri.password ?? section.get('password'),
    cacert: resolvePath(getString('ssl_ca_cert_file')),
    cert: key && resolvePath(getString('ssl_cert_file')),
    key,
    ...(getBoolean('ssl_insecure') && {insecure: true}),
  }
  return {flags, skipsHostnameCheck: getBoolean('ssl_disable_hostname_verification'), warnings}
}

function parsePort(text: string, location: ProfileLocation): number {
  if (/^\d{1,5}$/.test(text) && Number(text) > 0 && Number(text) < 65_536) return Number(text)
  throw new ConfigError(`${describeKey('port', location)} must be a port number.`)
}

const joinHostAndPort = (host: string, port: number) =>
  `${host.includes(':') && !host.startsWith('[') ? `[${host}]` : host}:${port}`

const normalizePrefix = (text: string) => text.replace(/^\/*/, '/').replace(/\/+$/, '')

const resolvePath = (text: string | undefined) => text && resolve(text)

type BaseUri = {isTls: boolean} & Partial<Record<'host' | 'port' | 'username' | 'password', string | undefined>>

/** Nothing is percent-decoded. As in rabbitmqadmin, the path is ignored. Unlike there, https enables TLS. */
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
