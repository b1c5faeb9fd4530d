import {hasAccess} from '../../client/api/session/access.js'
import * as session from '../../client/api/session/index.js'
import * as vhosts from '../../client/api/vhosts.js'
import type {HttpClient} from '../../client/http/client.js'
import {isAccessDenied} from '../../lib/errors.js'
import {formatList} from '../../lib/text.js'
import type {Io} from '../../output/io.js'

/**
 * Lists the items of each virtual host in turn, and adds a `vhost` field to them. A monitoring user also sees the names of
 * virtual hosts that it cannot access. They are skipped with a note.
 *
 * @throws ToolError (77) if the user can access none
 */
export async function listInAllVhosts<R>(
  client: HttpClient,
  io: Io,
  list: (vhost: string) => Promise<R[]>,
): Promise<R[]> {
  const all: R[] = []
  const hidden: string[] = []
  const listed = await vhosts.listNames(client)
  for (const vhost of listed) {
    try {
      for (const item of await list(vhost)) all.push({...item, vhost})
    } catch (error) {
      if (!isAccessDenied(error) || (await hasAccess(client, vhost))) throw error
      hidden.push(`'${vhost}'`)
      if (hidden.length === listed.length) throw error
    }
  }
  if (hidden.length > 0) {
    const {name} = await session.whoami(client)
    io.warn(
      `Note: the list omits the virtual hosts in which user '${name}' has no permissions: ${formatList(hidden, 10)}.`,
    )
  }
  return all
}
