import type {MonitoredQueue} from '../../client/api/queues/statistics.ts'
import type {MetricDetails} from '../../client/api/statistics.ts'
import {formatCount, formatPerSecond, formatSize} from '../../lib/numbers.ts'
import {countOf, isAvailable, isKnownToReach} from '../../model/queue_counts.ts'
import type {ScreenLine} from '../../output/screen/lines.ts'
import {drawChart, drawSparkline} from '../../output/screen/sparkline.ts'
import {isDescending, type TopViewState} from './state.ts'
import {drawTable, numberColumn, type ScreenColumn} from './table.ts'

export interface Viewport {
  columns: number
  rows: number
  /** Whether the terminal supports only ASCII. */
  isAscii: boolean
}

/** Returns the message counts of the last five minutes, oldest first. */
export const getMessageHistory = ({messages_details: details}: Pick<MonitoredQueue, 'messages_details'>): number[] =>
  getSamples(details)

export const getSamples = (details: MetricDetails | undefined): number[] =>
  (details?.samples ?? []).map(({sample}) => Number(sample)).reverse()

export const getPublishRate = ({message_stats: stats}: MonitoredQueue) => stats?.publish_details?.rate
export const getDeliverRate = ({message_stats: stats}: MonitoredQueue) => stats?.deliver_get_details?.rate

export function findCount(queue: MonitoredQueue, field: Parameters<typeof countOf>[1]): number | undefined {
  const count = countOf(queue, field)
  return count === 'unknown' ? undefined : count
}

const hasUnconsumedMessages = (queue: MonitoredQueue) =>
  countOf(queue, 'consumers') === 0 && isKnownToReach(countOf(queue, 'messages_ready'), 1)

function formatReadyCount(queue: MonitoredQueue): string {
  if (isAvailable(queue)) return formatCount(findCount(queue, 'messages_ready'))
  return queue.state === 'unresponsive' ? 'no reply' : 'down'
}

const createQueueColumns = ({isAscii}: Viewport): (ScreenColumn<MonitoredQueue> & {sort?: TopViewState['sort']})[] => [
  {heading: 'VHOST', width: 10, minScreenWidth: 80, isQualifier: true, text: ({vhost}) => vhost, sort: 'vhost'},
  {heading: 'QUEUE', width: 14, expands: true, text: ({name}) => name, sort: 'name'},
  {heading: 'TYPE', width: 8, minScreenWidth: 90, text: ({type}) => type},
  {
    ...numberColumn('READY', 10, formatReadyCount),
    sort: 'messages_ready',
  },
  {
    ...numberColumn('UNACKED', 8, (queue) => formatCount(findCount(queue, 'messages_unacknowledged'))),
    sort: 'messages_unacknowledged',
  },
  numberColumn('IN/S', 7, (queue) => formatPerSecond(getPublishRate(queue))),
  numberColumn('OUT/S', 7, (queue) => formatPerSecond(getDeliverRate(queue))),
  {
    ...numberColumn('CONS', 5, (queue) =>
      hasUnconsumedMessages(queue) ? 'none' : formatCount(findCount(queue, 'consumers')),
    ),
    style: (queue) => (hasUnconsumedMessages(queue) ? 'yellow' : undefined),
  },
  {
    heading: 'MESSAGES, 5 MIN',
    width: 15,
    minScreenWidth: 100,
    text: (queue) => drawSparkline(getMessageHistory(queue), 15, isAscii),
    style: () => 'cyan',
  },
]

/** Draws the list of queues, with an indicator on the sort column. */
export function drawQueueTable(
  queues: readonly MonitoredQueue[],
  viewState: TopViewState,
  viewport: Viewport,
): ScreenLine[] {
  const [down, up] = viewport.isAscii ? ['v', '^'] : ['▼', '▲']
  const sortIndicator = isDescending(viewState) ? down : up
  const columns = createQueueColumns(viewport).map((column) =>
    column.sort === viewState.sort ? {...column, heading: `${column.heading}${sortIndicator}`} : column,
  )
  const visibleRows = Math.max(1, viewport.rows)
  const scrollOffset = Math.max(0, Math.min(viewState.cursor - visibleRows + 1, queues.length - visibleRows))
  const cursor = viewState.cursor - scrollOffset
  return drawTable(columns, queues.slice(scrollOffset, scrollOffset + visibleRows), {...viewport, cursor})
}

/** Draws the details of one queue, with a chart of its message count. */
export function drawQueueDetails(queue: MonitoredQueue, {columns, rows, isAscii}: Viewport): ScreenLine[] {
  const {vhost, name, type, state = '', policy, members, node, leader, memory, consumers} = queue
  const {messages_ready: ready, messages_unacknowledged: unacknowledged} = queue
  const delayed = queue.messages_delayed ? `, ${formatCount(queue.messages_delayed)} delayed` : ''
  const values = getMessageHistory(queue)
  const [publishRate, deliverRate] = [getPublishRate(queue), getDeliverRate(queue)].map(formatPerSecond)
  const properties: [string, string][] = [
    ['virtual host', vhost],
    ['type', `${type}${state && `, ${state}`}`],
    ['leader', leader ?? node ?? ''],
    ['members', members?.join(', ') ?? ''],
    ['policy', policy ?? ''],
    ['memory', formatSize(memory)],
    ['consumers', formatCount(consumers)],
    [
      'messages',
      ready === undefined
        ? 'unknown'
        : `${formatCount(ready)} ready, ${formatCount(unacknowledged)} unacknowledged${delayed}`,
    ],
    ['msg/s', `${publishRate || '-'} in, ${deliverRate || '-'} out`],
  ]
  const propertyLines = properties
    .filter(([, text]) => text !== '')
    .map(([label, text]): ScreenLine => [` ${label.padEnd(13)}`, text])
  const height = Math.min(10, rows - propertyLines.length - 3)
  if (height < 2 || values.length === 0) return [[{text: ` ${name}`, style: 'bold'}], ...propertyLines]
  // Each value spans several columns, so that five minutes fill the width.
  const stretchedValues = values.flatMap((value) =>
    Array<number>(Math.max(1, Math.floor((columns - 2) / values.length))).fill(value),
  )
  return [
    [{text: ` ${name}`, style: 'bold'}],
    ...propertyLines,
    [],
    [` messages in the last 5 minutes, at most ${formatCount(Math.max(...values))}`],
    ...drawChart(stretchedValues, columns - 2, height, isAscii).map(
      (text): ScreenLine => [{text: ` ${text}`, style: 'cyan'}],
    ),
  ]
}
