import type {Json} from '../../lib/json.ts'
import {formatCount, formatQuantity} from '../../lib/numbers.ts'
import type {Group} from '../../operations/messages/summary.ts'
import {formatCell} from '../../output/cell.ts'
import {fromJson} from '../../output/columns.ts'
import {alignColumns} from '../../output/layout.ts'
import {escapeLineForTerminal} from '../../output/terminal.ts'

/** Which messages of a queue or a stream a summary or a search has covered. */
export interface Scope {
  queue: string
  inspected: number
  /** The messages that there are to inspect. */
  ready: number
  /** The offset at which the inspection of a stream has begun. */
  offset?: number | undefined
}

/** Describes a scope, such as `the first 30 of 500 ready messages in 'failed'`. */
function describeScope({queue, inspected, ready, offset}: Scope): string {
  const share = inspected < ready ? `${offset === undefined ? 'the first ' : ''}${formatCount(inspected)} of ` : ''
  const messages = formatQuantity(ready, offset === undefined ? 'ready message' : 'message')
  return `${share}${messages} in '${queue}'${offset === undefined ? '' : `, from offset ${offset}`}`
}

const formatValue = (value: Json | undefined): string =>
  value === null || value === undefined ? '-' : formatCell(fromJson(value)) || '(empty)'

/**
 * Formats the result of `get_messages --summary`. Each row has the totals too, so that no format hides a partial look.
 *
 * @param by the fields of --by, if any
 * @param matched the number of messages that --where has selected, if it is given
 */
export function formatMessageSummary(scope: Scope, groups: readonly Group[], by: readonly string[], matched?: number) {
  const {queue, inspected, ready} = scope
  const totals = {inspected, ready, ...(matched !== undefined && {matched})}
  const matches = matched === undefined ? '' : `${formatQuantity(matched, 'match', 'matches')} among `
  const names = [...(by.length > 0 ? by : ['origin', 'reason', 'routing_key']), 'oldest', 'newest']
  const toCells = (group: Group) =>
    names.map((name) => {
      const isStuck = name === 'origin' && group.origin !== null && group.requeueable === false
      return `${formatValue(group[name])}${isStuck ? ' (cannot requeue)' : ''}`
    })
  const table = alignColumns(
    [
      ['Messages', ...(by.length > 0 ? by : ['Origin', 'Reason', 'Routing key']), 'Oldest', 'Newest'],
      ...groups.map((group) => [formatCount(group.messages), ...toCells(group)]),
    ].map((row) => row.map(escapeLineForTerminal)),
  )
  const emptyLines = matched === undefined ? [`No messages are ready in '${queue}'.`] : []
  return {
    lines: groups.length > 0 ? [`Summary of ${matches}${describeScope(scope)}:`, ...table] : emptyLines,
    object: fromJson({queue, ...totals, groups}),
    rows: groups.map((group) =>
      Object.entries({...group, ...totals}).map(([name, value]) => [name, fromJson(value)] as const),
    ),
  }
}
