import {HttpError} from '../../lib/errors.js'
import {type HttpClient, path} from '../http/client.js'
import {missingFeature} from './versions.js'

/** Counts of login attempts by protocol and, if the node tracks them, by client address and user. */
export interface Attempts {
  protocol: string
  auth_attempts: number
  auth_attempts_failed: number
  auth_attempts_succeeded: number
  remote_address?: string
  username?: string
}

/** @throws ToolError (69) for releases before 3.8.10, which do not count */
export async function list(client: HttpClient, node: string, isBySource: boolean): Promise<Attempts[]> {
  const all = path`/auth/attempts/${node}`
  return explainMissingCounters(
    client,
    client.list<Attempts>(isBySource ? `${all}/source` : all, {}, {protocol: 'string'}),
  )
}

/** Resets all counters of a node. @throws ToolError as `list` does */
export const reset = (client: HttpClient, node: string) =>
  explainMissingCounters(client, client.delete(path`/auth/attempts/${node}`))

async function explainMissingCounters<T>(client: HttpClient, answer: Promise<T>): Promise<T> {
  try {
    return await answer
  } catch (error) {
    throw HttpError.is(error, 404) ? await missingFeature(client, 'counters of login attempts', '3.8.10') : error
  }
}
