import {hasAccess} from '../../client/api/access.js'
import * as session from '../../client/api/session.js'
import * as vhosts from '../../client/api/vhosts.js'
import type {HttpClient} from '../../client/http/client.js'
import {compareBytes} from '../../lib/byte_order.js'
import type {Term} from '../../lib/erlang/term.js'
import {ToolError} from '../../lib/errors.js'
import {Float} from '../../lib/float.js'
import {formatList} from '../../lib/text.js'
import {formatCell} from '../../output/cell.js'
import {type Column, readCell} from '../../output/columns.js'
import type {Io} from '../../output/io.js'

/**
 * Applies --sort, --reverse and --limit.
 *
 * @param items in their natural order, which breaks ties
 * @param column the column to sort by
 */
export function sortAndLimit<R>(items: readonly R[], column?: Column<never>, reverse = false, limit?: number): R[] {
  const entries = items.map((item) => ({item, value: readCell(column, item)}))
  if (column) entries.sort((one, other) => compare(one.value, other.value, reverse ? -1 : 1))
  else if (reverse) entries.reverse()
  return entries.slice(0, limit).map(({item}) => item)
}

/** Empty values come last in both directions. */
function compare(one: Term, other: Term, direction: 1 | -1): number {
  if (one === null || other === null) return Number(one === null) - Number(other === null)
  const [a, b] = [toNumber(one), toNumber(other)]
  if (a !== undefined && b !== undefined) return direction * (a < b ? -1 : Number(a > b))
  return direction * compareBytes(formatCell(one), formatCell(other))
}

function toNumber(term: Term): number | bigint | undefined {
  if (term instanceof Float) return term.value
  return typeof term === 'number' || typeof term === 'bigint' ? term : undefined
}

const maxVhostsToSearch = 20

export async function hasItemsInOtherVhosts<R>(
  client: HttpClient,
  vhost: string,
  list: (vhost: string) => Promise<R[]>,
): Promise<boolean> {
  const others = (await vhosts.list(client, ['name'])).filter(({name}) => name !== vhost)
  for (const {name} of others.slice(0, maxVhostsToSearch))
    if ((await list(name).catch(() => [])).length > 0) return true
  return false
}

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
  const listed = await vhosts.list(client, ['name'])
  for (const {name: vhost} of listed) {
    try {
      for (const item of await list(vhost)) all.push({...item, vhost})
    } catch (error) {
      const isDenied = error instanceof ToolError && error.exit === 'noPermission'
      if (!isDenied || (await hasAccess(client, vhost))) throw error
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
