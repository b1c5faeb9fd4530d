import {ToolError} from '../../lib/errors.js'
import type {HttpClient} from '../http/client.js'
import * as overview from './overview.js'

/** The characters that Erlang's string:trim/1 removes. */
const whitespace = String.raw`[\t-\r \x85\u200e\u200f\u2028\u2029]`

/** Tags that the API would trim. */
const trimmedTagPatterns = {user: /^ | $/, vhost: new RegExp(`^${whitespace}|${whitespace}$`)}

/**
 * Checks that the API would store tags unchanged. Non-ASCII tags need the version from `GET /api/overview`.
 *
 * @throws ToolError (65) for a tag that the API would trim or, on 3.10.8, garble
 */
export async function assertStorableTags(
  client: HttpClient,
  owner: keyof typeof trimmedTagPatterns,
  tags: string[] | string,
): Promise<void> {
  const throwAltered = (tag: string, effect: string) => {
    throw new ToolError(
      `the management API ${effect} the tag '${tag}', so nothing was changed: use another tag.`,
      'dataError',
    )
  }
  for (const tag of [tags].flat()) {
    if (/[^\0-\x7f]/.test(tag) && (await overview.getMajorVersion(client)) < 4)
      throwAltered(tag, 'of this release would garble')
    if (trimmedTagPatterns[owner].test(tag)) throwAltered(tag, 'would trim')
  }
}
