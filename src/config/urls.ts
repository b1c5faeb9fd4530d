import {unescape as unescapeUri} from 'node:querystring'
import {stripUserinfo} from '../lib/redact.ts'
import {shellJoin} from '../lib/shell_quote.ts'
import type {SettingsLayer} from './layers.ts'

/** A management API URL, with its userinfo split off and decoded. */
export interface ParsedUrl {
  /** The base URL, without userinfo. Its path is the prefix before `/api`, such as `/rabbitmq`, or else `/`. */
  url: URL
  username?: string
  password?: string
}

/**
 * Parses a management API URL. A trailing slash or `/api` is optional.
 *
 * @throws UsageError (64) or ConfigError (78) if the URL is invalid. The message omits its userinfo.
 */
export function parseUrl(text: string, layer: SettingsLayer): ParsedUrl {
  const createError = (problem: string) =>
    layer.createError(`The URL ${stripUserinfo(text)} in ${layer.source('url')} ${problem}.`)
  if (/^\s*amqps?:\/\//i.test(text)) throw amqpUriError(text.trim(), layer.source('url'), layer.createError)
  if (!/^https?:\/\//i.test(text.trim())) {
    const isHost = /^[\w.-]+(:\d+)?$/.test(text.trim())
    throw createError(`must begin with http:// or https://${isHost ? `, such as http://${text.trim()}` : ''}`)
  }
  if (/,\s*https?:\/\//i.test(text)) throw createError('must be a single URL: repeat the setting for each node')
  if (!URL.canParse(text)) throw createError('is malformed (a user or password may need percent-encoding)')
  const url = new URL(text)
  // If a password contains a slash, as in http://alice:12/34@mq, the URL parser treats alice as the host.
  if (url.pathname.includes('@'))
    throw createError('has an @ in its path (a user or password may need percent-encoding)')
  if (url.search || url.hash)
    throw createError(
      `must not have a query or a fragment${url.hash.startsWith('#/') ? ': remove /#/ and everything after it' : ''}`,
    )
  if (url.hostname.includes(',')) throw createError('must be a single URL')

  const userinfo = takeUserinfo(url, createError)
  url.pathname = url.pathname
    .replace(/\/+$/, '')
    .replace(/\/api$/, '')
    .replace(/\/+$/, '')
  return {url, ...userinfo}
}

/** Returns the decoded credentials in the URL of a broker or a proxy, even a malformed one. An absent part is ''. */
export function extractUserinfo(url: string): {username: string; password: string} {
  const [, username = '', password = ''] = /^([^:]*)(?::(.*))?@/.exec(url.replace(/^\s*\w+:\/\//, '')) ?? []
  return {username: unescapeUri(username), password: unescapeUri(password)}
}

/** Creates the error for an AMQP URI. For `amqps`, it suggests HTTPS on port 443, as on hosted brokers. */
export function amqpUriError(uri: string, source: string, createError: SettingsLayer['createError']): Error {
  const [, userinfo = '', address = ''] = /^[^/]*\/\/(?:(.*)@)?(.*)$/s.exec(uri) ?? []
  // Without an @, a password could be taken for the port or the virtual host.
  const [, host = 'HOST', vhost = ''] = /^(\[.*?\]|[\w.-]+)(?::\d+)?(?:\/([^?#]*))?(?:[?#]|$)/.exec(address) ?? []
  const [username = ''] = userinfo.split(':')
  const isTls = /^amqps/i.test(uri)
  const settings = {url: isTls ? `https://${host}` : `http://${host}:15672`, username, vhost}
  const args = Object.entries(settings).flatMap(([key, value]) => (value ? `${key}=${unescapeUri(value)}` : []))
  const note = isTls ? ' (on a self-managed broker, add the port 15671)' : ''
  return createError(
    `${source} is an AMQP URI, but rmqctl uses the management API. To save its URL${note}, run: rmqctl config add NAME ${shellJoin(args)} --prompt password`,
  )
}

/** Returns the host name or IP address of a URL, without the brackets of IPv6. */
export const getHost = ({hostname}: URL): string => hostname.replace(/^\[|\]$/g, '')

export const getPort = ({port, protocol}: URL): number => Number(port || (protocol === 'https:' ? 443 : 80))

/** Removes the username and password from a URL, and returns them percent-decoded. */
export function takeUserinfo(url: URL, createError: (problem: string) => Error): Omit<ParsedUrl, 'url'> {
  const {username, password} = url
  url.username = ''
  url.password = ''
  try {
    return {
      ...(username && {username: decodeURIComponent(username)}),
      ...(password && {password: decodeURIComponent(password)}),
    }
  } catch {
    throw createError('has a user or password that cannot be decoded')
  }
}
