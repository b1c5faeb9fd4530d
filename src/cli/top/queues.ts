import type {MetricDetails, MonitoredQueue} from '../../client/api/monitor.js'
import {formatCount, formatPerSecond, formatSize, toPlainNumber} from '../../lib/numbers.js'
import type {Line} from '../../output/screen/lines.js'
import {chart, sparkline} from '../../output/screen/sparkline.js'
import {type Choice, isDescending} from './state.js'
import {type Column, table} from './table.js'

export interface Look {
  columns: number
  rows: number
  /** Whether the terminal shows only ASCII. */
  isAscii: boolean
}

/** The numbers of messages in the last five minutes, the oldest first. */
export const historyOf = ({messages_details: details}: Pick<MonitoredQueue, 'messages_details'>): number[] =>
  samplesOf(details)

export const samplesOf = (details: MetricDetails | undefined): number[] =>
  (details?.samples ?? []).map(({sample}) => toPlainNumber(sample)).reverse()

export const publishRate = ({message_stats: stats}: MonitoredQueue) => stats?.publish_details?.rate
export const deliverRate = ({message_stats: stats}: MonitoredQueue) => stats?.deliver_get_details?.rate

/** Whether messages wait, and nobody takes them. */
const isAbandoned = ({consumers, messages_ready: ready = 0}: MonitoredQueue) => consumers === 0 && ready > 0

const columnsOf = ({isAscii}: Look): (Column<MonitoredQueue> & {sort?: Choice['sort']})[] => [
  {head: 'VHOST', width: 10, from: 80, text: ({vhost}) => vhost, sort: 'vhost'},
  {head: 'QUEUE', width: 14, isWide: true, text: ({name}) => name, sort: 'name'},
  {head: 'TYPE', width: 8, from: 90, text: ({type}) => type},
  {head: 'READY', width: 10, isRight: true, text: (queue) => formatCount(queue.messages_ready), sort: 'messages_ready'},
  {
    head: 'UNACKED',
    width: 8,
    isRight: true,
    text: (queue) => formatCount(queue.messages_unacknowledged),
    sort: 'messages_unacknowledged',
  },
  {head: 'IN/S', width: 7, isRight: true, text: (queue) => formatPerSecond(publishRate(queue))},
  {head: 'OUT/S', width: 7, isRight: true, text: (queue) => formatPerSecond(deliverRate(queue))},
  {
    head: 'CONS',
    width: 5,
    isRight: true,
    text: (queue) => (isAbandoned(queue) ? 'none' : formatCount(queue.consumers)),
    style: (queue) => (isAbandoned(queue) ? 'yellow' : undefined),
  },
  {
    head: 'MESSAGES, 5 MIN',
    width: 15,
    from: 100,
    text: (queue) => sparkline(historyOf(queue), 15, isAscii),
    style: () => 'cyan',
  },
]

/** The list of queues, with a mark at the column that it is sorted by. */
export function queueTable(queues: readonly MonitoredQueue[], choice: Choice, look: Look): Line[] {
  const [down, up] = look.isAscii ? ['v', '^'] : ['▼', '▲']
  const mark = isDescending(choice) ? down : up
  const columns = columnsOf(look).map((column) =>
    column.sort === choice.sort ? {...column, head: `${column.head}${mark}`} : column,
  )
  const room = Math.max(1, look.rows)
  const first = Math.max(0, Math.min(choice.cursor - room + 1, queues.length - room))
  const cursor = choice.cursor - first
  return table(columns, queues.slice(first, first + room), {...look, cursor})
}

/** One queue with a chart of its messages. */
export function queueDetails(queue: MonitoredQueue, {columns, rows, isAscii}: Look): Line[] {
  const {vhost, name, type, state = '', policy, members, node, leader, memory, consumers} = queue
  const values = historyOf(queue)
  const facts: [string, string][] = [
    ['virtual host', vhost],
    ['type', `${type}${state && `, ${state}`}`],
    ['leader', leader ?? node ?? ''],
    ['members', members?.join(', ') ?? ''],
    ['policy', policy ?? ''],
    ['memory', formatSize(memory)],
    ['consumers', formatCount(consumers)],
    [
      'messages',
      `${formatCount(queue.messages_ready)} ready, ${formatCount(queue.messages_unacknowledged)} unacknowledged`,
    ],
    ['a second', `${formatPerSecond(publishRate(queue)) || '-'} in, ${formatPerSecond(deliverRate(queue)) || '-'} out`],
  ]
  const shown = facts.filter(([, text]) => text !== '').map(([label, text]): Line => [` ${label.padEnd(13)}`, text])
  const height = Math.min(10, rows - shown.length - 3)
  if (height < 2 || values.length === 0) return [[{text: ` ${name}`, style: 'bold'}], ...shown]
  // Each value gets several columns, so that five minutes fill the width.
  const wide = values.flatMap((value) =>
    Array<number>(Math.max(1, Math.floor((columns - 2) / values.length))).fill(value),
  )
  return [
    [{text: ` ${name}`, style: 'bold'}],
    ...shown,
    [],
    [` messages in the last 5 minutes, at most ${formatCount(Math.max(...values))}`],
    ...chart(wide, columns - 2, height, isAscii).map((text): Line => [{text: ` ${text}`, style: 'cyan'}]),
  ]
}
