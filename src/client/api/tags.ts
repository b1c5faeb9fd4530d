import {ToolError} from '../../lib/errors.ts'
import type {HttpClient} from '../http/client.ts'
import {nodeSupports} from './versions.ts'

/** The whitespace that the API trims from tags with Erlang's string:trim/1. Before 4.4, it trims only spaces from those of users. */
const whitespace = String.raw`[\t-\r \x85\u200e\u200f\u2028\u2029]`

const outerWhitespacePattern = new RegExp(`^${whitespace}|${whitespace}$`)

/**
 * Checks that the API would store tags unchanged, which can depend on the version: `GET /api/overview`.
 *
 * @throws ToolError (65) for a tag that the API would trim or corrupt
 */
export async function assertStorableTags(
  client: HttpClient,
  owner: 'user' | 'vhost',
  tags: string[] | string,
): Promise<void> {
  const throwTagError = (tag: string, effect: string) => {
    throw new ToolError(`the management API ${effect} the tag '${tag}': use another tag.`, 'dataError')
  }
  for (const tag of [tags].flat()) {
    if (/[^\0-\x7f]/.test(tag)) {
      // Every version up to 4.3 stores each UTF-8 byte of a user's tag as a character. 4.4 trims such bytes, as in Å.
      if (owner === 'user') throwTagError(tag, 'would corrupt')
      if (!(await nodeSupports(client, 'unicodeVhostTags'))) throwTagError(tag, 'of this version would corrupt')
    }
    if (outerWhitespacePattern.test(tag)) throwTagError(tag, 'would trim')
  }
}
