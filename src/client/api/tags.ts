import {ToolError} from '../../lib/errors.js'
import type {HttpClient} from '../http/client.js'
import * as overview from './overview.js'

/** The characters that Erlang's string:trim/1 removes. */
const space = String.raw`[\t-\r \x85\u200e\u200f\u2028\u2029]`

/** Tags that the API would trim. */
const trimmable = {user: /^ | $/, vhost: new RegExp(`^${space}|${space}$`)}

/** @throws ToolError (65) for a tag that the API would trim or, on 3.10.8, store with the wrong characters */
export async function expectUnchanged(
  client: HttpClient,
  of: keyof typeof trimmable,
  tags: string[] | string,
): Promise<void> {
  const refuse = (tag: string, what: string) => {
    throw new ToolError(
      `the management API ${what} the tag '${tag}', so nothing was changed: use another tag.`,
      'dataError',
    )
  }
  for (const tag of [tags].flat()) {
    if (/[^\0-\x7f]/.test(tag) && (await overview.majorRelease(client)) < 4) refuse(tag, 'of this release would garble')
    if (trimmable[of].test(tag)) refuse(tag, 'would trim')
  }
}
