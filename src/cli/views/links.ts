import type * as federation from '../../client/api/federation.ts'
import type * as shovels from '../../client/api/shovels.ts'
import {compareBytes, sortEntries} from '../../lib/byte_order.ts'
import {atom, MapRow, type Row, type Term} from '../../lib/erlang/term.ts'
import type {FormatterName} from '../../output/formatters/index.ts'

type Shovel = shovels.Shovel

/** A shovel or a federation link. The set of fields varies between links. */
type LinkRecord = Record<string, Term>

/** The default columns on a terminal. With all fields, the list would be 200 characters wide. */
const summaryFields = [
  ...['vhost', 'name', 'upstream', 'state', 'status', 'exchange', 'queue'],
  ...['source', 'destination'].flatMap((side) => [`${side}_queue`, `${side}_exchange`, `${side}_address`]),
  ...['termination_reason', 'error'],
]

/** With `aligned` and `pretty_table`, all rows get the same columns. Otherwise each has only its own fields. */
export function toLinkRows(links: readonly LinkRecord[], format: FormatterName): Row[] {
  const rows = links.map((link) => MapRow.from(sortEntries(link)))
  if (format !== 'aligned' && format !== 'pretty_table') return rows
  const names =
    format === 'aligned'
      ? summaryFields.filter((name) => links.some((link) => (link[name] ?? '') !== ''))
      : [...new Set(links.flatMap((link) => Object.keys(link)))].sort(compareBytes)
  return links.map((link) => names.map((name) => [name, link[name] ?? null]))
}

/** Converts a shovel to the field names of rabbitmqctl. If it is not running, most values are `missing`. */
export function toShovelRecord(shovel: Shovel, missing: '' | null): LinkRecord {
  const {name, vhost, type, state, timestamp, reason = missing} = shovel
  const isRunning = shovel.src_uri !== undefined || shovel.dest_uri !== undefined
  const record = {
    ...getMessageCounts(shovel),
    name,
    ...(vhost !== undefined && {vhost}),
    type: atom(type),
    state: atom(state),
    last_changed: padHour(timestamp),
    termination_reason: reason,
    source: shovel.src_uri ?? missing,
    destination: shovel.dest_uri ?? missing,
  }
  return isRunning ? {...record, ...getEndpointFields(shovel)} : record
}

const getMessageCounts = (shovel: Shovel): Record<string, Term> =>
  Object.fromEntries(
    (['remaining', 'remaining_unacked', 'pending', 'forwarded'] as const).flatMap((field) => {
      const count = shovel[field]
      return count === undefined ? [] : [[field, typeof count === 'string' ? atom(count) : count]]
    }),
  )

const endpointNames = {src: 'source', dest: 'destination'} as const

const getEndpointFields = (shovel: Shovel): Record<string, Term> =>
  Object.fromEntries(
    Object.entries(shovel).flatMap(([field, value]) => {
      const [, side, property] = /^(src|dest)_(protocol|address|queue|exchange|exchange_key)$/.exec(field) ?? []
      return side && property
        ? [[`${endpointNames[side as keyof typeof endpointNames]}_${property}`, value as string]]
        : []
    }),
  )

/** Converts a federation link to the field names of rabbitmqctl. */
export function toFederationLinkRecord(link: federation.FederationLink, missing: '' | null): LinkRecord {
  const {id, vhost, type, status, timestamp, upstream, uri, consumer_tag: tag, error} = link
  return {
    id,
    vhost,
    type: atom(type),
    status: atom(status),
    last_changed: padHour(timestamp),
    upstream,
    uri,
    exchange: link.exchange ?? missing,
    upstream_exchange: link.upstream_exchange ?? missing,
    queue: link.queue ?? missing,
    upstream_queue: link.upstream_queue ?? missing,
    local_connection: link.local_connection ?? missing,
    // The API converts an error term to a string. Only an atom can be recovered from it.
    error: error && /^[a-z]\w*$/.test(error) ? atom(error) : (error ?? missing),
    ...(tag !== undefined && {consumer_tag: tag}),
  }
}

/** Pads the hour of a timestamp. The API writes hours before 10 with one digit, rabbitmqctl with two. */
const padHour = (timestamp: string) => timestamp.replace(/ (\d):/, ' 0$1:')

/** Formats rabbitmqctl's message. From 4.0 on, its `delete_shovel` mentions the deletion of the parameter. */
export const formatShovelNotFound = (node: string, vhost: string, mentionsParameterDeletion = false) =>
  mentionsParameterDeletion
    ? `Shovel with the given name was not found on the target node '${node}' and/or virtual host '${vhost}'. It may be failing to connect and report its state, will delete its runtime parameter...`
    : `Shovel with the given name was not found on the target node '${node}' and / or virtual host '${vhost}'`
