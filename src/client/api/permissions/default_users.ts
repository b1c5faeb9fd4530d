import {getProplistValue, parseTerm, termToString} from '../../../lib/erlang/parse.js'
import {getPairs, isList, type Term} from '../../../lib/erlang/term.js'
import {ignoreError, MissingFromApi} from '../../../lib/errors.js'
import {compileBytePattern} from '../../../model/byte_pattern.js'
import type {HttpClient} from '../../http/client.js'

/** Returns the permissions that a user is granted in a new virtual host, or `undefined` if there are none. */
export type DefaultPermissions = (vhost: string) => Record<'configure' | 'write' | 'read', string> | undefined

/**
 * Reads the permissions that `default_users.NAME.*` in rabbitmq.conf grants a user in new virtual hosts:
 * `GET /api/config/effective` (administrators only). Versions without that endpoint (before 3.10.13 and 3.11.5) do not
 * have the setting either.
 *
 * @throws ToolError or SyntaxError if the configuration cannot be read
 */
export async function getDefaultPermissions(client: HttpClient, username: string): Promise<DefaultPermissions> {
  const text = await client.getText('/config/effective').catch(ignoreError(MissingFromApi))
  if (!text?.includes('default_users')) return () => undefined
  const settings = findValue(getProplistValue(parseTerm(text), 'rabbit', 'default_users'), username)
  if (settings === undefined) return () => undefined
  const matches = compileBytePattern(readPattern(settings, 'vhost_pattern'))
  const permissions = {
    configure: readPattern(settings, 'configure'),
    write: readPattern(settings, 'write'),
    read: readPattern(settings, 'read'),
  }
  return (vhost) => (matches(vhost) ? permissions : undefined)
}

const findValue = (proplist: Term | undefined, key: string): Term | undefined =>
  getPairs(proplist ?? [])?.find(([name]) => termToString(name) === key)?.[1]

/** A pattern that is not set matches everything (rabbit_db_vhost_defaults.erl). */
function readPattern(settings: Term, key: string): string {
  const value = findValue(settings, key) ?? '.*'
  const pattern = isList(value) && value.length === 0 ? '' : termToString(value)
  if (pattern === undefined) throw new SyntaxError(`${key} is not text`)
  return pattern
}
