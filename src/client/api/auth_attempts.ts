import type {HttpClient} from '../http/client.ts'
import {path} from '../http/path.ts'

/** Authentication attempt counters by protocol and, if the node tracks sources, by client address and user. */
export interface AuthAttemptCounts {
  protocol: string
  auth_attempts: number
  auth_attempts_failed: number
  auth_attempts_succeeded: number
  remote_address?: string
  username?: string
}

/** Lists a node's counters: `GET /api/auth/attempts/{node}[/source]`. Throws a ToolError (69) before 3.8.10. */
export async function list(client: HttpClient, node: string, isBySource: boolean): Promise<AuthAttemptCounts[]> {
  const requestPath = path`/auth/attempts/${node}` + (isBySource ? '/source' : '')
  return client.list<AuthAttemptCounts>(requestPath, {}, {protocol: 'string'})
}

/** Resets a node's counters: `DELETE /api/auth/attempts/{node}`. Throws a ToolError (69) before 3.8.10. */
export const reset = (client: HttpClient, node: string) => client.delete(path`/auth/attempts/${node}`)
