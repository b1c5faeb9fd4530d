import {type Denial, ignoreError, ToolError} from '../../../lib/errors.js'
import type {HttpClient} from '../../http/client.js'
import {parseTags, whoami} from './index.js'

/**
 * Tells whether an error means that the broker has refused the login (`login`) or that the user lacks a permission
 * (`permission`). Some responses could also mean a missing user tag, such as policymaker; the tags are then read with
 * `GET /api/whoami` (cached).
 *
 * @returns `undefined` for a missing tag, for a refusal by rmqctl, a gateway or a tunnel, and for any other error
 */
export async function findDenial(
  client: HttpClient,
  error: unknown,
): Promise<Exclude<Denial, 'tagOrPermission'> | undefined> {
  if (!(error instanceof ToolError)) return undefined
  if (error.denial !== 'tagOrPermission') return error.denial
  const user = await whoami(client).catch(ignoreError(ToolError))
  const hasTag = parseTags(user?.tags ?? []).some((tag) => tag === 'policymaker' || tag === 'administrator')
  return hasTag ? 'permission' : undefined
}
