import {ConfigError} from '../../lib/errors.js'
import type {Login} from './options.js'

const known = new WeakMap<Login, string>()

/** The value of the header `authorization`. @throws ConfigError for a user name with a colon */
export function authorizationHeader(login: Login): string {
  const text = known.get(login) ?? buildHeader(login)
  known.set(login, text)
  return text
}

function buildHeader(login: Login): string {
  if ('token' in login) return `Bearer ${login.token}`
  const {username, password} = login
  if (username.includes(':')) throw new ConfigError('A user name with a colon cannot log in over HTTP.')
  return `Basic ${Buffer.from(`${username}:${password}`).toString('base64')}`
}

/** The user of a request, for messages. */
export interface LoginDescription {
  name: string
  /** Continues the sentence `… refused`. */
  refusal: string
}

export function describeLogin(login: Login): LoginDescription {
  if ('token' in login) {
    return {
      name: 'the user of the token',
      refusal: `the token (401): check that it has not expired, that the broker accepts its issuer, and that ${login.source} has the right one`,
    }
  }
  const name = `the user ${JSON.stringify(login.username)}`
  return {name, refusal: `${name} or its password (401)${suggestCheck(login)}`}
}

function suggestCheck({username, source}: Exclude<Login, {token: string}>): string {
  if (source !== undefined) return `: check ${source}`
  return username === 'guest' ? ': name another user with --username, RMQCTL_USERNAME or a profile' : ''
}
