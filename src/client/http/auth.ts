import {ConfigError} from '../../lib/errors.ts'
import {formatDateTime} from '../../lib/numbers.ts'

/**
 * `source` tells error messages where the secret came from, and is absent for a prompted or the default password.
 * `renewal` says how to get a new token, with its final punctuation.
 */
export type Credentials =
  {username: string; password: string; source?: string} | {token: string; source: string; renewal?: string}

export type PasswordCredentials = Extract<Credentials, {password: string}>

/** Returns the `Authorization` header. Throws a ConfigError (78) for a colon in the username, which `Basic` forbids. */
export function authorizationHeader(credentials: Credentials): string {
  if ('token' in credentials) return `Bearer ${credentials.token}`
  if (credentials.username.includes(':'))
    throw new ConfigError('HTTP authentication does not support user names that contain a colon.')
  return toBasicCredentials(credentials)
}

/** Returns an OAuth 2 token from `source`, or throws a ConfigError (78) if it cannot be sent in an HTTP header. */
export function validateToken(text: string, source: string): string {
  if (/^[\x21-\x7e]+$/.test(text)) return text
  throw new ConfigError(`The token of ${source} is empty or has invalid characters.`)
}

/** Encodes a username and password for basic authentication (RFC 7617). */
export const toBasicCredentials = ({username, password}: {username: string; password: string}): string =>
  `Basic ${Buffer.from(`${username}:${password}`).toString('base64')}`

/** Returns the `exp` claim of a JWT (RFC 7519) in milliseconds since the epoch, or Infinity for other credentials. */
export function readExpiry(credentials: Credentials): number {
  const [, payload = ''] = 'token' in credentials ? credentials.token.split('.') : []
  try {
    const {exp} = JSON.parse(Buffer.from(payload, 'base64url').toString())
    return typeof exp === 'number' && !Number.isNaN(new Date(exp * 1000).getTime())
      ? exp * 1000
      : Number.POSITIVE_INFINITY
  } catch {
    return Number.POSITIVE_INFINITY
  }
}

/** Describes the user of a request in error messages. Contains no secrets. */
export interface CredentialsDescription {
  name: string
  /** How the message for a 401 response names the credentials, as a noun phrase such as `the token`. */
  secret: string
  /** What to check after a 401 response. */
  advice: string | undefined
  /** Whether the credentials are a token, whose scopes determine the tags of the user. */
  isToken?: true
}

/** Describes credentials for error messages, with a hint about which setting to check. */
export function describeCredentials(credentials: Credentials): CredentialsDescription {
  if ('token' in credentials) {
    const {source, renewal = `replace it in ${source}.`} = credentials
    const identity = {name: 'the user of the token', isToken: true} as const
    const expiry = readExpiry(credentials)
    if (expiry <= Date.now())
      return {
        ...identity,
        secret: `the token, which expired at ${formatDateTime(new Date(expiry))}`,
        advice: renewal,
      }
    const expiryAdvice = Number.isFinite(expiry) ? '' : 'that it has not expired, '
    const advice = `check ${expiryAdvice}that the broker accepts its issuer and audience, and that ${source} has the right token.`
    return {...identity, secret: 'the token', advice}
  }
  const name = `the user ${JSON.stringify(credentials.username)}`
  return {name, secret: `${name} or its password`, advice: formatHint(credentials)}
}

function formatHint({username, source}: Exclude<Credentials, {token: string}>): string | undefined {
  if (source !== undefined) return `check ${source}.`
  return username === 'guest' ? 'set another user with --username, RMQCTL_USERNAME or a profile.' : undefined
}
