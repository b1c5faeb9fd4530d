import type {HttpClient} from '../http/client.js'
import {path} from '../http/path.js'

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
  const requestPath = path`/auth/attempts/${node}` + (isBySource ? '/source' : '')
  return client.list<AuthAttemptCounts>(requestPath, {}, {protocol: 'string'})
}

/**
 * Resets all authentication attempt counters of a node: `DELETE /api/auth/attempts/{node}`.
 *
 * @throws ToolError (69) before 3.8.10
 */
export const reset = (client: HttpClient, node: string) => client.delete(path`/auth/attempts/${node}`)
