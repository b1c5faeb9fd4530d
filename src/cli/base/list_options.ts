import * as vhosts from '../../client/api/vhosts.js'
import type {HttpClient} from '../../client/http/client.js'
import {compareBytes} from '../../lib/byte_order.js'
import type {Term} from '../../lib/erlang/term.js'
import {Float} from '../../lib/float.js'
import {formatCell} from '../../output/cell.js'
import type {Column} from '../../output/columns.js'

/**
 * Applies --sort, --reverse and --limit.
 *
 * @param items in their natural order, which breaks ties
 * @param column the column to sort by
 */
export function sortAndLimit<R>(items: readonly R[], column?: Column<never>, reverse = false, limit?: number): R[] {
  const entries = items.map((item) => ({item, value: column?.read(item as never) ?? null}))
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

/** Lists the items of each virtual host in turn, and adds a `vhost` field to them. */
export async function listInAllVhosts<R>(client: HttpClient, list: (vhost: string) => Promise<R[]>): Promise<R[]> {
  const all: R[] = []
  for (const {name: vhost} of await vhosts.list(client, ['name'])) {
    for (const item of await list(vhost)) all.push({...item, vhost})
  }
  return all
}
