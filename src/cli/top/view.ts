import {getClientName, type MonitoredConnection} from '../../client/api/connections/index.ts'
import type {MonitoredNode} from '../../client/api/nodes/index.ts'
import {formatCount, formatPerSecond, formatQuantity, formatSize, formatTime} from '../../lib/numbers.ts'
import {pluralize} from '../../lib/text.ts'
import type {ScreenLine, TextSpan} from '../../output/screen/lines.ts'
import {drawSparkline} from '../../output/screen/sparkline.ts'
import {measureWidth} from '../../output/width.ts'
import {drawQueueDetails, drawQueueTable, getMessageHistory, getSamples, type Viewport} from './queues.ts'
import {isSelected, listVhostOptions, type TopSnapshot, type TopViewState} from './state.ts'
import {drawTable, numberColumn, type ScreenColumn} from './table.ts'

/** The refresh status that the header displays. */
export interface RefreshStatus {
  seconds: number
  /** The current outage: why requests fail, and since when. */
  outage?: {reason: string; since: Date} | undefined
  /** The last period in which the broker did not respond to `top`, once it responds again. */
  lastOutage?: {from: Date; to: Date} | undefined
}

const formatMemoryPercent = ({mem_used = 0, mem_limit = 0}: MonitoredNode) =>
  mem_limit > 0 ? `${Math.round((mem_used / mem_limit) * 100)}%` : ''

function formatAlarms(node: MonitoredNode): string {
  const {running, mem_alarm, disk_free_alarm, disk_free_limit: limit, partitions = []} = node
  const alarms = [
    running === false && 'DOWN',
    mem_alarm && 'MEMORY ALARM',
    disk_free_alarm && `DISK ALARM${limit ? ` BELOW ${formatSize(limit)}` : ''}`,
    partitions.length > 0 && 'PARTITIONED',
  ]
  return alarms.filter(Boolean).join(' ')
}

/** The screen rows that `top` needs for everything but the rows of its table, such as the header and the key hints. */
export const reservedRows = 9

export function drawScreen(
  snapshot: TopSnapshot,
  viewState: TopViewState,
  refreshStatus: RefreshStatus,
  viewport: Viewport,
): ScreenLine[] {
  const headerLines = drawHeader(snapshot, viewState, refreshStatus, viewport)
  const bodyViewport = {...viewport, rows: viewport.rows - headerLines.length - 2}
  const body = drawBody(snapshot, viewState, bodyViewport).slice(0, viewport.rows - headerLines.length - 1)
  const blankLines = Array<ScreenLine>(Math.max(0, viewport.rows - headerLines.length - body.length - 1)).fill([])
  return [...headerLines, ...body, ...blankLines, drawFooter(viewState, viewport)]
}

function drawHeader(
  {totals, nodes, vhost, queueCount, tookMs, fetchedAt}: TopSnapshot,
  viewState: TopViewState,
  refreshStatus: RefreshStatus,
  viewport: Viewport,
): ScreenLine[] {
  const {queue_totals: queues = {}, message_stats: stats, object_totals: objects = {}} = totals
  const separator = viewport.isAscii ? '|' : '·'
  const churn = totals.churn_rates?.connection_created_details?.rate
  const churnText = churn === undefined ? '' : ` (${formatPerSecond(churn)} new/s)`
  const running = nodes.filter(({running}) => running).length
  const nodeSummary =
    nodes.length > 0
      ? ` ${separator} ${running} of ${pluralize(nodes.length, 'node')}${running < nodes.length ? ' (totals incomplete)' : ''}`
      : ''
  const title = ` ${totals.cluster_name} ${separator} RabbitMQ ${totals.rabbitmq_version}${nodeSummary}`
  const refreshText = `every ${refreshStatus.seconds} s (takes ${(tookMs / 1000).toFixed(1)} s) ${separator} ${formatTime(fetchedAt)} `
  const drawHistory = (values: readonly number[], minutes: number): TextSpan[] => [
    {text: drawSparkline(values, 15, viewport.isAscii), style: 'cyan'},
    `  ${minutes} min `,
  ]
  const status = title.length + refreshText.length < viewport.columns ? refreshText : `${formatTime(fetchedAt)} `
  return [
    justify({text: title, style: 'bold'}, [viewState.isPaused ? 'paused ' : status], viewport.columns),
    ...drawOutage(refreshStatus),
    justify(
      formatMetrics('messages', viewport, [
        [formatCount(queues.messages_ready), 'ready'],
        [formatCount(queues.messages_unacknowledged), 'unacked'],
      ]),
      drawHistory(getMessageHistory(queues), 5),
      viewport.columns,
    ),
    stats
      ? justify(
          formatMetrics('msg/s', viewport, [
            [formatPerSecond(stats.publish_details?.rate), 'in'],
            [formatPerSecond(stats.deliver_get_details?.rate), 'out'],
            [formatPerSecond(stats.ack_details?.rate), 'acked'],
            [formatPerSecond(stats.redeliver_details?.rate), 'redelivered'],
          ]),
          drawHistory(toDeltas(getSamples(stats.publish_details)), 1),
          viewport.columns,
        )
      : [' no rates: message statistics are unavailable'],
    ...(nodes.length > 0 ? [drawNodeSummary(nodes, viewport)] : []),
    [
      ` ${formatQuantity(objects.queues ?? queueCount, 'queue')} ${separator} ${formatQuantity(objects.connections, 'connection')}${churnText} ${separator} ${formatQuantity(objects.channels, 'channel')} ${separator} ${formatQuantity(objects.consumers, 'consumer')}`,
    ],
    vhost === viewState.vhost ? drawFilter(queueCount, viewState) : [],
  ]
}

function drawFilter(queueCount: number, {vhost, filter, isEditingFilter}: TopViewState): ScreenLine {
  const vhostText = vhost === undefined ? '' : ` in ${vhost}`
  const filterText = filter || isEditingFilter ? ` filter: ${filter}${isEditingFilter ? '_' : ''}` : ''
  if (vhostText === '' && filterText === '') return []
  return [
    {text: ` ${formatQuantity(queueCount, 'queue')}${vhostText}${filterText}`, style: 'yellow'},
    ...(vhost === undefined ? [] : ['  (the totals above include other vhosts)']),
  ]
}

/** Formats labelled numbers, aligned in columns if the screen is wide enough. */
function formatMetrics(title: string, {columns}: Viewport, metrics: readonly [number: string, name: string][]): string {
  const width = columns < 90 ? 0 : 9
  const texts = metrics.map(([number, name]) => `${(number || '0').padStart(width)} ${name.padEnd(width && 7)}`)
  return ` ${title.padEnd(8)} ${texts.join(width ? '' : '  ')}`.trimEnd()
}

/** An increase from 0 counts as 0, because the broker also reports 0 for samples that it no longer retains. */
const toDeltas = (samples: readonly number[]): number[] =>
  samples.slice(1).map((sample, index) => Math.max(0, sample - (samples[index] || sample)))

function drawOutage({outage, lastOutage}: RefreshStatus): ScreenLine[] {
  if (outage) return [[{text: ` no response since ${formatTime(outage.since)}: ${outage.reason}`, style: 'red'}]]
  if (!lastOutage) return []
  const {from, to} = lastOutage
  return [[{text: ` did not respond from ${formatTime(from)} to ${formatTime(to)}`, style: 'yellow'}]]
}

/** Places text at both ends of a line. The right part is omitted if it does not fit. */
function justify(left: TextSpan, right: readonly TextSpan[], columns: number): ScreenLine {
  const gapWidth = columns - measureSpans([left, ...right])
  return gapWidth > 0 ? [left, ' '.repeat(gapWidth), ...right] : [left]
}

const measureSpans = (spans: readonly TextSpan[]): number =>
  spans.reduce((sum, span) => sum + measureWidth(typeof span === 'string' ? span : span.text), 0)

function drawNodeSummary(nodes: readonly MonitoredNode[], {isAscii}: Viewport): ScreenLine {
  // The line is cut off at the edge of the screen, so nodes with a problem come first.
  const sorted = nodes.toSorted((a, b) => Number(!formatAlarms(a)) - Number(!formatAlarms(b)))
  return sorted.flatMap((node, index): TextSpan[] => {
    const alarms = formatAlarms(node)
    return [
      index > 0 ? (isAscii ? ' | ' : ' │ ') : ' nodes    ',
      `${node.name.replace(/^rabbit@/, '')} `,
      ...(alarms ? [{text: `${alarms} `, style: 'red'} as const] : []),
      node.running ? `memory ${formatMemoryPercent(node)} disk ${formatSize(node.disk_free)}` : '',
    ]
  })
}

const loading: ScreenLine[] = [[' Loading ...']]

const describeNoConnections = ({totals}: TopSnapshot): string =>
  totals.object_totals?.connections === undefined ? ' No connections of this user.' : ' No connections.'

function drawBody(snapshot: TopSnapshot, viewState: TopViewState, viewport: Viewport): ScreenLine[] {
  const isCurrent = snapshot.vhost === viewState.vhost
  switch (viewState.view) {
    case 'queues':
      if (!isCurrent) return loading
      return snapshot.queues.length > 0
        ? drawQueueTable(snapshot.queues, viewState, viewport)
        : [[` No queues. ${snapshot.hint ?? ''}`]]
    case 'details': {
      const {selectedQueue} = viewState
      const queue = snapshot.queues.find((queue) => isSelected(queue, viewState))
      return queue ? drawQueueDetails(queue, viewport) : [[` ${selectedQueue?.name} is no longer listed.`]]
    }
    case 'nodes':
      return drawTable(nodeColumns, snapshot.nodes, viewport)
    case 'connections':
      if (!isCurrent || !snapshot.connections) return loading
      if (snapshot.connections.length === 0) return [[describeNoConnections(snapshot)]]
      return drawTable(connectionColumns, snapshot.connections, viewport)
    case 'vhosts': {
      const names = listVhostOptions(viewState, snapshot).map((name) => name ?? 'all virtual hosts')
      const scrollOffset = Math.max(0, viewState.cursor - viewport.rows + 1)
      const rows = names.slice(scrollOffset, scrollOffset + viewport.rows)
      const column = {
        heading: `VHOST ${viewState.vhostFilter}_`,
        width: 20,
        expands: true,
        text: (name: string) => name,
      }
      return drawTable([column], rows, {...viewport, cursor: viewState.cursor - scrollOffset})
    }
    case 'help':
      return helpLines.map((text): ScreenLine => [` ${text}`])
  }
}

/** The client side of a connection name, such as `10.0.0.5:50123`. */
const getClientAddress = (name: string) => name.split(' -> ', 1)[0] ?? name

const nodeColumns: ScreenColumn<MonitoredNode>[] = [
  {heading: 'NODE', width: 20, expands: true, text: ({name}) => name},
  numberColumn('MEMORY', 8, (node) => formatSize(node.mem_used)),
  numberColumn('OF LIMIT', 8, formatMemoryPercent),
  numberColumn('DISK FREE', 9, (node) => formatSize(node.disk_free)),
  {
    heading: 'STATE',
    width: 12,
    text: (node) => formatAlarms(node) || 'ok',
    style: (node) => (formatAlarms(node) ? 'red' : undefined),
  },
]

const connectionColumns: ScreenColumn<MonitoredConnection>[] = [
  {heading: 'CLIENT', width: 12, expands: true, text: (item) => getClientName(item) || getClientAddress(item.name)},
  {heading: 'ADDRESS', width: 21, minScreenWidth: 80, isQualifier: true, text: ({name}) => getClientAddress(name)},
  {heading: 'USER', width: 10, text: ({user = ''}) => user},
  {heading: 'VHOST', width: 10, minScreenWidth: 90, text: ({vhost = ''}) => vhost},
  {
    heading: 'STATE',
    width: 8,
    text: ({state = ''}) => state,
    style: ({state = ''}) => (/^block/.test(state) ? 'red' : state === 'flow' ? 'yellow' : undefined),
  },
  {...numberColumn('CHANNELS', 8, ({channels}) => formatCount(channels)), minScreenWidth: 100},
  numberColumn('IN/S', 8, (connection) => formatSize(connection.recv_oct_details?.rate)),
  numberColumn('OUT/S', 8, (connection) => formatSize(connection.send_oct_details?.rate)),
]

const helpLines = [
  'up, down     choose a queue          enter  show its details',
  '/            filter by name          escape go back, or clear the filter',
  's            sort by another column  r      reverse the order',
  'v            choose a virtual host   n      nodes',
  'c            busiest connections     p      pause',
  '+ -          increase or decrease the refresh interval',
  'q            quit                    top is read-only',
  '',
  'CONS is "none" instead of 0 if messages are waiting for a consumer.',
]

/** Draws the key hints for the current view. The list of queues omits the optional hints that do not fit. */
function drawFooter({view, isEditingFilter}: TopViewState, {columns, isAscii}: Viewport): ScreenLine {
  if (view === 'vhosts') return [{text: ' type part of the name, then press Enter; Escape goes back', style: 'dim'}]
  if (isEditingFilter) return [{text: ' type part of the name, then press Enter; Escape clears it', style: 'dim'}]
  const [arrows, enter] = isAscii ? ['up/down', 'enter'] : ['↑↓', '⏎']
  const requiredHints = [formatKeyHint('?', 'help'), formatKeyHint('q', 'quit')]
  if (view !== 'queues') return [formatKeyHint('escape', 'back'), ...requiredHints].flat()
  const hints = [formatKeyHint(arrows, 'choose'), formatKeyHint(enter, 'details')]
  const optionalHints = ['/ filter', 's sort', 'v vhost', 'n nodes', 'c connections', 'p pause', 'r reverse']
  for (const hint of optionalHints) {
    const nextHint = formatKeyHint(...(hint.split(' ') as [string, string]))
    if (measureSpans([...hints, nextHint, ...requiredHints].flat()) <= columns) hints.push(nextHint)
  }
  return [...hints, ...requiredHints].flat()
}

const formatKeyHint = (name: string, description: string): TextSpan[] => [
  ` ${name}`,
  {text: ` ${description} `, style: 'dim'},
]
