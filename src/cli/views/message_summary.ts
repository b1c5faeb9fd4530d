import type {ReceivedMessage} from '../../client/api/messages/index.js'
import {formatCount, formatQuantity} from '../../lib/numbers.js'
import type {Origins} from '../../operations/messages/move/origins.js'
import {readQueueLength} from '../../operations/messages/ordered_peek.js'
import {groupMessages} from '../../operations/messages/summary.js'
import {fromJson} from '../../output/columns.js'
import {alignColumns} from '../../output/layout.js'
import {escapeLineForTerminal} from '../../output/terminal.js'

/** Formats the result of `get_messages --summary`. Each row has the totals too, so that no format hides a partial look. */
export function formatMessageSummary(queue: string, received: readonly ReceivedMessage[], origins: Origins) {
  const groups = groupMessages(received, origins)
  const totals = {inspected: received.length, ready: readQueueLength(received)}
  const scope = totals.inspected < totals.ready ? `the first ${formatCount(totals.inspected)} of ` : ''
  const title = `Summary of ${scope}${formatQuantity(totals.ready, 'ready message')} in '${queue}'`
  const cells = groups.map(({messages, origin, requeueable, reason, routing_key: key, oldest, newest}) => [
    formatCount(messages),
    origin === null || requeueable ? (origin ?? '-') : `${origin} (cannot requeue)`,
    ...[reason, key || '(empty)', oldest, newest].map((text) => text ?? '-'),
  ])
  const table = alignColumns([
    ['Messages', 'Origin', 'Reason', 'Routing key', 'Oldest', 'Newest'],
    ...cells.map((row) => row.map(escapeLineForTerminal)),
  ])
  return {
    lines: groups.length > 0 ? [`${title}:`, ...table] : [`No messages are ready in '${queue}'.`],
    object: fromJson({queue, ...totals, groups}),
    rows: groups.map((group) =>
      Object.entries({...group, ...totals}).map(([name, value]) => [name, fromJson(value)] as const),
    ),
  }
}
