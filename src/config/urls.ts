import {withoutUserinfo} from '../lib/redact.js'
import type {Layer} from './layers.js'

export interface Address {
  /** Without user and password. The path is the prefix before `/api`, without a trailing slash. */
  url: URL
  username?: string
  password?: string
}

/**
 * Reads a URL, with or without a trailing slash or `/api`.
 * @throws UsageError or ConfigError for an invalid URL. The message has no user and password.
 */
export function parseUrl(text: string, layer: Layer): Address {
  const refuse = (problem: string) =>
    layer.refuse(`The URL ${withoutUserinfo(text)} of ${layer.source('url')} ${problem}.`)
  if (!/^https?:\/\//i.test(text.trim())) {
    const isHost = /^[\w.-]+(:\d+)?$/.test(text.trim())
    throw refuse(`must begin with http:// or https://${isHost ? `, such as http://${text.trim()}` : ''}`)
  }
  if (!URL.canParse(text)) throw refuse('is malformed (a user or password may need percent-encoding)')
  const url = new URL(text)
  // If a password has a slash, as in http://alice:12/34@mq, the URL parser takes alice for the host.
  if (url.pathname.includes('@')) throw refuse('has an @ in its path (a user or password may need percent-encoding)')
  if (url.search || url.hash)
    throw refuse(
      `must not have a query or a fragment${url.hash.startsWith('#/') ? ': leave out /#/ and what follows' : ''}`,
    )
  if (url.hostname.includes(',')) throw refuse('must be a single URL')

  const address: Address = {url, ...readUserinfo(url, () => refuse('has a user or password that cannot be decoded'))}
  url.username = ''
  url.password = ''
  url.pathname = url.pathname
    .replace(/\/+$/, '')
    .replace(/\/api$/, '')
    .replace(/\/+$/, '')
  return address
}

export function readUserinfo(url: URL, undecodable: () => Error): Pick<Address, 'username' | 'password'> {
  try {
    return {
      ...(url.username && {username: decodeURIComponent(url.username)}),
      ...(url.password && {password: decodeURIComponent(url.password)}),
    }
  } catch {
    throw undecodable()
  }
}
