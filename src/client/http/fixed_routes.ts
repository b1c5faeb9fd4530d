// A few fixed routes of the API take precedence over those that have a name in the same position
// (rabbit_mgmt_dispatcher.erl). rmqctl uses none of the fixed ones, so such a path always means an object.
import {InvalidName} from '../../lib/errors.ts'
import type {HttpRequest} from './endpoint.ts'

/** Returns an error for a user name for which `/api/users/{name}` is a different endpoint, or else `undefined`. */
export const findUserNameError = (name: string): InvalidName | undefined =>
  ['bulk-delete', 'without-permissions'].includes(name)
    ? new InvalidName(name, `/api/users/${name} is another endpoint`)
    : undefined

/**
 * Adjusts a request for an object whose name collides with a fixed route. From 3.13 on, `/api/queues/detailed` lists
 * the queues of all virtual hosts, unless the `x-vhost` header selects one.
 *
 * @throws InvalidName (65) if no request can reach the object
 */
export function avoidFixedRoutes(request: HttpRequest): HttpRequest {
  const [, resource, name = ''] = /^\/api\/(\w+)\/([^/?]+)(?:\?|$)/.exec(request.path) ?? []
  const error = resource === 'users' && findUserNameError(name)
  if (error) throw error
  return resource === 'queues' && name === 'detailed'
    ? {...request, headers: {...request.headers, 'x-vhost': name}}
    : request
}
