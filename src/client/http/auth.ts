import {ConfigError} from '../../lib/errors.js'

/**
 * A username and password, or an OAuth 2 token. `source` is the flag, environment variable or profile key that supplied
 * the secret, for error messages. It is absent for a password entered at a prompt and for the default password.
 */
export type Credentials = {username: string; password: string; source?: string} | {token: string; source: string}

/**
 * Returns the value of the `Authorization` header: `Bearer` for a token, otherwise `Basic`.
 *
 * @throws ConfigError (78) if the username contains a colon, which basic authentication cannot represent
 */
export function authorizationHeader(credentials: Credentials): string {
  if ('token' in credentials) return `Bearer ${credentials.token}`
  const {username, password} = credentials
  if (username.includes(':'))
    throw new ConfigError('HTTP authentication does not support user names that contain a colon.')
  return `Basic ${Buffer.from(`${username}:${password}`).toString('base64')}`
}

/** Describes the user of a request in error messages. Contains no secrets. */
export interface CredentialsDescription {
  name: string
  /** What a 401 response refuses, as a noun phrase. */
  secret: string
  /** What to check after a 401 response. */
  advice: string | undefined
}

/** Describes credentials for error messages, with a hint about which setting to check. */
export function describeCredentials(credentials: Credentials): CredentialsDescription {
  if ('token' in credentials) {
    return {
      name: 'the user of the token',
      secret: 'the token',
      advice: `check that it has not expired, that the broker accepts its issuer, and that ${credentials.source} has the right one.`,
    }
  }
  const name = `the user ${JSON.stringify(credentials.username)}`
  return {name, secret: `${name} or its password`, advice: formatHint(credentials)}
}

function formatHint({username, source}: Exclude<Credentials, {token: string}>): string | undefined {
  if (source !== undefined) return `check ${source}.`
  return username === 'guest' ? 'set another user with --username, RMQCTL_USERNAME or a profile.' : undefined
}
