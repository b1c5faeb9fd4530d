import type {LeaderCounts} from '../../client/api/leaders.js'
import {isAtLeast} from '../../client/api/versions.js'
import {atom, type Row, type Term, TermMap} from '../../lib/erlang/term.js'

const headings: Record<string, string> = {
  quorum: 'Number of quorum queues',
  classic: 'Number of replicated classic queues',
  stream: 'Number of streams',
}

/** How many leaders each node has, by type of queue. From 4.0 on, a type that no node has is left out. */
export function leaderRows(loads: readonly LeaderCounts[]): Row[] {
  const types = Object.keys(loads[0]?.counts ?? {}).filter(
    (type) => type !== 'stream' || loads.some(({counts}) => counts[type]),
  )
  return loads.map(({node, counts}) => [
    ['Node name', atom(node)],
    ...types.map((type) => [headings[type] ?? type, counts[type] ?? 0] as const),
  ])
}

/** The rows for JSON: objects from 4.3 on, lists of pairs before. */
export const leaderTerms = (rows: readonly Row[], release: string): Term[] =>
  rows.map((row) => (isAtLeast(release, '4.3') ? new TermMap([...row]) : row.map((pair) => [...pair])))
