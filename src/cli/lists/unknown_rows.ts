import {formatCount} from '../../lib/numbers.ts'
import {selectPlural} from '../../lib/text.ts'
import type {Io} from '../../output/io.ts'

/** An object whose value in a column that is tested or sorted by is unknown. */
export interface UnknownRow {
  name: string
  /** Set only if the objects are those of several virtual hosts. */
  vhost: string | undefined
  column: string
  /** See `UnknownValues.explain`. */
  reason: string
}

const maxNamedRows = 20

/** Names the rows on stderr, if there are any. @param outcome what has become of the rows, such as `not listed` */
export function warnOfUnknownRows(io: Io, rows: readonly UnknownRow[], outcome: string): void {
  if (rows.length === 0) return
  const columns = [...new Set(rows.map(({column}) => column))].join(' or ')
  const lines = rows
    .slice(0, maxNamedRows)
    .map(({name, vhost, reason}) => `  '${name}'${vhost === undefined ? '' : ` in vhost '${vhost}'`} ${reason}`)
  if (rows.length > lines.length) lines.push(`  and ${formatCount(rows.length - lines.length)} more`)
  const subject = `${formatCount(rows.length)} ${selectPlural(rows, 'row is', 'rows are')}`
  io.warn(`Warning: ${subject} ${outcome}, because ${columns} is unknown:`, ...lines)
}
