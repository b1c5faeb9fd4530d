import {HttpError} from '../../lib/errors.js'
import {type HttpClient, path} from '../http/client.js'
import {missingFeatureError} from './versions.js'

/** Authentication attempt counters by protocol and, if the node tracks sources, by client address and user. */
export interface AuthAttemptCounts {
  protocol: string
  auth_attempts: number
  auth_attempts_failed: number
  auth_attempts_succeeded: number
  remote_address?: string
  username?: string
}

/**
 * Lists the authentication attempt counters of a node: `GET /api/auth/attempts/{node}[/source]`.
 *
 * @throws ToolError (69) before 3.8.10, which introduced the counters
 */
export async function list(client: HttpClient, node: string, isBySource: boolean): Promise<AuthAttemptCounts[]> {
  const basePath = path`/auth/attempts/${node}`
  return withVersionError(
    client,
    client.list<AuthAttemptCounts>(isBySource ? `${basePath}/source` : basePath, {}, {protocol: 'string'}),
  )
}

/**
 * Resets all authentication attempt counters of a node: `DELETE /api/auth/attempts/{node}`.
 *
 * @throws ToolError (69) before 3.8.10
 */
export const reset = (client: HttpClient, node: string) =>
  withVersionError(client, client.delete(path`/auth/attempts/${node}`))

async function withVersionError<T>(client: HttpClient, request: Promise<T>): Promise<T> {
  try {
    return await request
  } catch (error) {
    throw HttpError.is(error, 404) ? await missingFeatureError(client, 'counters of login attempts', '3.8.10') : error
  }
}
