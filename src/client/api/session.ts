import {HttpError, InvalidName, ToolError} from '../../lib/errors.js'
import {shellWord} from '../../lib/shell_quote.js'
import type {HttpClient} from '../http/client.js'

export interface Whoami {
  name: string
  /** A list since 3.9, comma-separated text before. */
  tags: string[] | string
}

const known = new WeakMap<HttpClient, Promise<Whoami>>()

/** Sends only one request per client. */
export function whoami(client: HttpClient): Promise<Whoami> {
  const answer = known.get(client) ?? client.get<Whoami>('/whoami', {}, {name: 'string'})
  known.set(client, answer)
  return answer
}

/**
 * Whether the user can see all virtual hosts, nodes, connections and channels. The contents of virtual hosts may still
 * be hidden.
 */
export const seesAll = ({tags}: Whoami) =>
  parseTags(tags).some((tag) => tag === 'administrator' || tag === 'monitoring')

/** Only administrators can see the contents of virtual hosts that they have no access to. */
export const isAdministrator = ({tags}: Whoami) => parseTags(tags).includes('administrator')

/**
 * For commands that need the contents of all virtual hosts: other users would get an incomplete list without a warning.
 *
 * @param what a noun, such as `queues`
 * @throws ToolError (77) unless the user is an administrator
 */
export async function expectAdministrator(client: HttpClient, what: string): Promise<void> {
  const user = await whoami(client)
  if (isAdministrator(user)) return
  throw new ToolError(
    `user '${user.name}' can see only the ${what} of virtual hosts that it has access to: give the user the administrator tag.`,
    'noPermission',
  )
}

export const parseTags = (tags: string[] | string): string[] =>
  typeof tags === 'string'
    ? tags
        .split(',')
        .map((tag) => tag.trim())
        .filter(Boolean)
    : tags

/**
 * Adds the command that helps to a refusal. For some requests the API acts as an AMQP client, so that even an
 * administrator needs permissions, unlike with the original.
 */
export async function withPermissionHint(client: HttpClient, vhost: string, error: unknown): Promise<unknown> {
  if (!HttpError.is(error, 401, 403) || !/refused|not authorised/i.test(error.reason)) return error
  const {name} = await whoami(client)
  const words = ['set_permissions', '-p', shellWord(vhost), shellWord(name), "'.*' '.*' '.*'"].join(' ')
  return new ToolError(
    `${error.message} Even an administrator needs permissions in the virtual host for this: run ${words}`,
    'noPermission',
    {cause: error},
  )
}

/**
 * For some requests the API acts as an AMQP client and removes line feeds from the name, which may then be that of
 * another queue.
 *
 * @throws InvalidName
 */
export function expectOneLine(name: string): void {
  if (/[\r\n]/.test(name))
    throw new InvalidName(name, 'the broker would remove the line feeds and act on another object')
}
