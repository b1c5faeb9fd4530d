import type * as federation from '../../client/api/federation.js'
import type * as shovels from '../../client/api/shovels.js'
import {compareBytes} from '../../lib/byte_order.js'
import {atom, MapRow, type Row, type Term} from '../../lib/erlang/term.js'
import type {FormatterName} from '../../output/formatters/index.js'

type Shovel = shovels.Shovel

/** A shovel or a federation link. Links may have different members. */
type Entry = Record<string, Term>

/** The rows of links, each with the columns of its own. Formats for people need the same columns in all rows. */
export function linkRows(links: readonly Entry[], format: FormatterName): Row[] {
  const rows = links.map((link) => MapRow.from(Object.entries(link).sort(([one], [other]) => compareBytes(one, other))))
  if (format !== 'aligned' && format !== 'pretty_table') return rows
  const names = [...new Set(links.flatMap((link) => Object.keys(link)))].sort(compareBytes)
  return links.map((link) => names.map((name) => [name, link[name] ?? null]))
}

/** For users other than administrators. @param what a noun, such as `shovels` */
export const permissionNote = (user: string, what: string) =>
  `Note: the list holds only ${what} of virtual hosts that user '${user}' has permissions on.`

/** A shovel with the names of the original. If it does not run, most values are empty. */
export function shovelEntry(shovel: Shovel): Entry {
  const {name, vhost, type, state, timestamp, reason = ''} = shovel
  const isRunning = shovel.src_uri !== undefined || shovel.dest_uri !== undefined
  const entry = {
    ...messageCounts(shovel),
    name,
    ...(vhost !== undefined && {vhost}),
    type: atom(type),
    state: atom(state),
    last_changed: padHour(timestamp),
    termination_reason: reason,
    source: shovel.src_uri ?? '',
    destination: shovel.dest_uri ?? '',
  }
  return isRunning ? {...entry, ...endMembers(shovel)} : entry
}

/** Message counts. The broker leaves out those that it does not have. */
const messageCounts = (shovel: Shovel): Record<string, Term> =>
  Object.fromEntries(
    (['remaining', 'remaining_unacked', 'pending', 'forwarded'] as const).flatMap((member) => {
      const count = shovel[member]
      return count === undefined ? [] : [[member, typeof count === 'string' ? atom(count) : count]]
    }),
  )

const end = {src: 'source', dest: 'destination'} as const

/** Protocol, address, queue and exchange at both ends, as far as the broker has them. */
const endMembers = (shovel: Shovel): Record<string, Term> =>
  Object.fromEntries(
    Object.entries(shovel).flatMap(([member, value]) => {
      const [, side, what] = /^(src|dest)_(protocol|address|queue|exchange|exchange_key)$/.exec(member) ?? []
      return side && what ? [[`${end[side as keyof typeof end]}_${what}`, value as string]] : []
    }),
  )

/** A federation link with the names of the original. */
export function linkEntry(link: federation.FederationLink): Entry {
  const {id, vhost, type, status, timestamp, upstream, uri, consumer_tag: tag, error = ''} = link
  return {
    id,
    vhost,
    type: atom(type),
    status: atom(status),
    last_changed: padHour(timestamp),
    upstream,
    uri,
    exchange: link.exchange ?? '',
    upstream_exchange: link.upstream_exchange ?? '',
    queue: link.queue ?? '',
    upstream_queue: link.upstream_queue ?? '',
    local_connection: link.local_connection ?? '',
    // The API turns an error into text. Only an atom can be recognised again.
    error: /^[a-z]\w*$/.test(error) ? atom(error) : error,
    ...(tag !== undefined && {consumer_tag: tag}),
  }
}

/** The API writes hours before 10 with one digit, the original with two. */
const padHour = (timestamp: string) => timestamp.replace(/ (\d):/, ' 0$1:')

/** From 4.0 on, delete_shovel adds that it deletes the parameter of a failing shovel. rmqctl has tried that too. */
export const shovelNotFound = (node: string, vhost: string, isNewDeletion = false) =>
  isNewDeletion
    ? `Shovel with the given name was not found on the target node '${node}' and/or virtual host '${vhost}'. It may be failing to connect and report its state, will delete its runtime parameter...`
    : `Shovel with the given name was not found on the target node '${node}' and / or virtual host '${vhost}'`
