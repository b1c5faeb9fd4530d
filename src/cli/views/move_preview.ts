import {formatList, pluralize} from '../../lib/text.ts'
import {fromJson} from '../../output/columns.ts'

/** What the dry run of a move or a requeue has found, without reading a message. */
export interface MovePreview {
  /** The number of messages that would be moved, or an upper bound. */
  messages: number
  exact: boolean
  /** The virtual host of `destinations`. */
  vhost: string
  /** The queue or exchange; for a requeue, the likely queues of origin. */
  destinations: readonly string[]
}

export function formatMovePreview(preview: MovePreview, verb: 'moved' | 'requeued') {
  const {messages, exact, destinations} = preview
  const quoted = destinations.map((name) => `'${name}'`)
  const names = formatList(quoted, 5)
  const target = verb === 'moved' ? names : `the queues that their headers name${names && `, probably ${names}`}`
  const count = `${exact ? '' : 'Up to '}${pluralize(messages, 'message')}`
  return {
    lines: [`${count} would be ${verb}${messages > 0 ? ` to ${target}` : ''}`],
    object: fromJson(preview),
    rows: [Object.entries(preview).map(([name, value]) => [name, fromJson(value)] as const)],
  }
}
