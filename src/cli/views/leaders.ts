import type {LeaderCounts} from '../../client/api/leaders.js'
import {supports} from '../../client/capabilities.js'
import {atom, type Row, type Term, TermMap} from '../../lib/erlang/term.js'

const headings: Record<string, string> = {
  quorum: 'Number of quorum queues',
  classic: 'Number of replicated classic queues',
  stream: 'Number of streams',
}

/** The number of leaders on each node, by queue type. From 4.0 on, a type that no node has is omitted. */
export function toLeaderRows(leaderCounts: readonly LeaderCounts[]): Row[] {
  const types = Object.keys(leaderCounts[0]?.counts ?? {}).filter(
    (type) => type !== 'stream' || leaderCounts.some(({counts}) => counts[type]),
  )
  return leaderCounts.map(({node, counts}) => [
    ['Node name', atom(node)],
    ...types.map((type) => [headings[type] ?? type, counts[type] ?? 0] as const),
  ])
}

/** Converts the rows for JSON: objects from 4.3 on, lists of pairs before. */
export const toLeaderTerms = (rows: readonly Row[], version: string): Term[] =>
  rows.map((row) => (supports(version, 'cliLeaderObjects') ? new TermMap([...row]) : row.map((pair) => [...pair])))
