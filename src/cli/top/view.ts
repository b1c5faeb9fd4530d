import type {MonitoredConnection, MonitoredNode} from '../../client/api/monitor.js'
import {formatCount, formatPerSecond, formatSize, formatTime} from '../../lib/numbers.js'
import type {Line, Span} from '../../output/screen/lines.js'
import {sparkline} from '../../output/screen/sparkline.js'
import {measureWidth} from '../../output/width.js'
import {historyOf, type Look, queueDetails, queueTable, samplesOf} from './queues.js'
import {type Choice, type Snapshot, vhostsToChoose} from './state.js'
import {table} from './table.js'

/** What the first line says about the refreshes. */
export interface Pace {
  seconds: number
  /** Why the broker does not answer, and since when. */
  outage?: {reason: string; since: Date} | undefined
  /** The last outage that is over. */
  wasAway?: {from: Date; to: Date} | undefined
}

const percent = ({mem_used = 0, mem_limit = 0}: MonitoredNode) =>
  mem_limit > 0 ? `${Math.round((mem_used / mem_limit) * 100)}%` : ''

const alarm = ({running, mem_alarm, disk_free_alarm, disk_free_limit: limit, partitions = []}: MonitoredNode): string =>
  [
    running === false && 'DOWN',
    mem_alarm && 'MEMORY ALARM',
    disk_free_alarm && `DISK ALARM${limit ? ` BELOW ${formatSize(limit)}` : ''}`,
    partitions.length > 0 && 'PARTITIONED',
  ]
    .filter(Boolean)
    .join(' ')

/** How many rows of the screen are not for queues. */
export const rowsBeside = 9

/** Draws everything that `top` shows. */
export function draw(snapshot: Snapshot, choice: Choice, pace: Pace, look: Look): Line[] {
  const head = header(snapshot, choice, pace, look)
  const room = {...look, rows: look.rows - head.length - 2}
  const body = bodyOf(snapshot, choice, room).slice(0, look.rows - head.length - 1)
  const space = Array<Line>(Math.max(0, look.rows - head.length - body.length - 1)).fill([])
  return [...head, ...body, ...space, footer(choice, look)]
}

function header({totals, nodes, count: all, tookMs, at}: Snapshot, choice: Choice, pace: Pace, look: Look): Line[] {
  const {queue_totals: queues = {}, message_stats: stats, object_totals: objects = {}} = totals
  const dot = look.isAscii ? '|' : '·'
  const running = nodes.filter(({running}) => running).length
  const members = nodes.length > 0 ? ` ${dot} ${running} of ${nodes.length} nodes` : ''
  const title = ` ${totals.cluster_name} ${dot} RabbitMQ ${totals.rabbitmq_version}${members}`
  const took = `every ${pace.seconds} s (takes ${(tookMs / 1000).toFixed(1)} s) ${dot} ${formatTime(at)} `
  const history = (values: readonly number[], minutes: number): Span[] => [
    {text: sparkline(values, 15, look.isAscii), style: 'cyan'},
    `  ${minutes} min `,
  ]
  const shown = choice.vhost === undefined ? '' : ` in ${choice.vhost}`
  return [
    ends({text: title, style: 'bold'}, [choice.isPaused ? 'paused ' : took], look.columns),
    ...outageOf(pace),
    ends(
      figures('messages', look, [
        [formatCount(queues.messages_ready), 'ready'],
        [formatCount(queues.messages_unacknowledged), 'unacked'],
      ]),
      history(historyOf(queues), 5),
      look.columns,
    ),
    stats
      ? ends(
          figures('a second', look, [
            [formatPerSecond(stats.publish_details?.rate), 'in'],
            [formatPerSecond(stats.deliver_get_details?.rate), 'out'],
            [formatPerSecond(stats.ack_details?.rate), 'acked'],
            [formatPerSecond(stats.redeliver_details?.rate), 'redelivered'],
          ]),
          history(growth(samplesOf(stats.publish_details)), 1),
          look.columns,
        )
      : [' no rates: the broker has no statistics of messages'],
    ...(nodes.length > 0 ? [nodeLine(nodes, look)] : []),
    [
      ` ${formatCount(objects.queues ?? all)} queues ${dot} ${formatCount(objects.connections)} connections ${dot} ${formatCount(objects.channels)} channels ${dot} ${formatCount(objects.consumers)} consumers`,
    ],
    choice.isTyping || choice.filter !== '' || choice.vhost !== undefined
      ? [
          {
            text: ` ${formatCount(all)} ${all === 1 ? 'queue' : 'queues'}${shown}${choice.filter || choice.isTyping ? ` with: ${choice.filter}` : ''}${choice.isTyping ? '_' : ''}`,
            style: 'yellow',
          },
        ]
      : [],
  ]
}

/** Numbers with their names, in columns if there is room. */
function figures(title: string, {columns}: Look, all: readonly [number: string, name: string][]): string {
  const width = columns < 90 ? 0 : 9
  const texts = all.map(([number, name]) => `${(number || '0').padStart(width)} ${name.padEnd(width && 7)}`)
  return ` ${title} ${texts.join(width ? '' : '  ')}`.trimEnd()
}

/** What a counter has counted between its samples. The broker says 0 for times that it does not know any more. */
const growth = (samples: readonly number[]): number[] =>
  samples.slice(1).map((sample, index) => Math.max(0, sample - (samples[index] || sample)))

function outageOf({outage, wasAway}: Pace): Line[] {
  if (outage) return [[{text: ` no answer since ${formatTime(outage.since)}: ${outage.reason}`, style: 'red'}]]
  return wasAway
    ? [[{text: ` did not answer from ${formatTime(wasAway.from)} to ${formatTime(wasAway.to)}`, style: 'yellow'}]]
    : []
}

/** Text at both ends of a line; the right one is left out if there is no room. */
function ends(left: Span, right: readonly Span[], columns: number): Line {
  const space = columns - widthOf([left, ...right])
  return space > 0 ? [left, ' '.repeat(space), ...right] : [left]
}

const widthOf = (spans: readonly Span[]): number =>
  spans.reduce((sum, span) => sum + measureWidth(typeof span === 'string' ? span : span.text), 0)

function nodeLine(nodes: readonly MonitoredNode[], {isAscii}: Look): Line {
  const parts = nodes.flatMap((node, index): Span[] => {
    const trouble = alarm(node)
    return [
      index > 0 ? (isAscii ? ' | ' : ' │ ') : ' nodes    ',
      `${node.name.replace(/^rabbit@/, '')} `,
      ...(trouble ? [{text: `${trouble} `, style: 'red'} as const] : []),
      `memory ${percent(node)} disk ${formatSize(node.disk_free)}`,
    ]
  })
  return parts
}

function bodyOf(snapshot: Snapshot, choice: Choice, look: Look): Line[] {
  switch (choice.view) {
    case 'queues':
      return snapshot.queues.length > 0
        ? queueTable(snapshot.queues, choice, look)
        : [[` No queues. ${snapshot.hint ?? ''}`]]
    case 'details': {
      const {chosen} = choice
      const queue = snapshot.queues.find(({vhost, name}) => vhost === chosen?.vhost && name === chosen.name)
      return queue ? queueDetails(queue, look) : [[` ${chosen?.name} is no longer among the queues that are listed.`]]
    }
    case 'nodes':
      return table<MonitoredNode>(
        [
          {head: 'NODE', width: 20, isWide: true, text: ({name}) => name},
          {head: 'MEMORY', width: 8, isRight: true, text: (node) => formatSize(node.mem_used)},
          {head: 'OF LIMIT', width: 8, isRight: true, text: percent},
          {head: 'DISK FREE', width: 9, isRight: true, text: (node) => formatSize(node.disk_free)},
          {
            head: 'STATE',
            width: 12,
            text: (node) => alarm(node) || 'ok',
            style: (node) => (alarm(node) ? 'red' : undefined),
          },
        ],
        snapshot.nodes,
        look,
      )
    case 'connections':
      if (snapshot.connections.length === 0) return [[' No connections.']]
      return table<MonitoredConnection>(
        [
          {head: 'CLIENT', width: 12, isWide: true, text: ({name, user_provided_name: own}) => own || addressOf(name)},
          {head: 'ADDRESS', width: 21, from: 80, text: ({name}) => addressOf(name)},
          {head: 'USER', width: 10, text: ({user = ''}) => user},
          {head: 'VHOST', width: 10, from: 90, text: ({vhost = ''}) => vhost},
          {
            head: 'STATE',
            width: 8,
            text: ({state = ''}) => state,
            style: ({state = ''}) => (/^block/.test(state) ? 'red' : state === 'flow' ? 'yellow' : undefined),
          },
          {head: 'CHANNELS', width: 8, from: 100, isRight: true, text: ({channels}) => formatCount(channels)},
          {head: 'IN/S', width: 8, isRight: true, text: (each) => formatSize(each.recv_oct_details?.rate)},
          {head: 'OUT/S', width: 8, isRight: true, text: (each) => formatSize(each.send_oct_details?.rate)},
        ],
        snapshot.connections,
        look,
      )
    case 'vhosts': {
      const names = vhostsToChoose(choice, snapshot).map((name) => name ?? 'all virtual hosts')
      const first = Math.max(0, choice.cursor - look.rows + 1)
      const rows = names.slice(first, first + look.rows)
      return table(
        [{head: `VHOST ${choice.vhostFilter}_`, width: 20, isWide: true, text: (name: string) => name}],
        rows,
        {
          ...look,
          cursor: choice.cursor - first,
        },
      )
    }
    case 'help':
      return help.map((text): Line => [` ${text}`])
  }
}

/** The client's end of a connection, such as `10.0.0.5:50123`. */
const addressOf = (name: string) => name.split(' -> ', 1)[0] ?? name

const help = [
  'up, down     choose a queue          enter  show its details',
  '/            filter by name          escape go back, or clear the filter',
  's            sort by another column  r      reverse the order',
  'v            choose a virtual host   n      nodes',
  'c            busiest connections     p      pause',
  '+ -          refresh less or more often, as far as the broker is quick enough',
  'q            end                     top only reads: no key changes anything',
]

/** Names the keys, as many as there is room for. The last two are always there. */
function footer({view, isTyping}: Choice, {columns, isAscii}: Look): Line {
  if (view === 'vhosts') return [{text: ' type a part of the name, then press Enter; Escape goes back', style: 'dim'}]
  if (isTyping) return [{text: ' type a part of the name, then press Enter; Escape clears it', style: 'dim'}]
  const [arrows, enter] = isAscii ? ['up/down', 'enter'] : ['↑↓', '⏎']
  const last = [key('?', 'help'), key('q', 'end')]
  if (view !== 'queues') return [key('escape', 'back'), ...last].flat()
  const line = [key(arrows, 'choose'), key(enter, 'details')]
  const others = ['/ filter', 's sort', 'v vhost', 'n nodes', 'c connections', 'p pause', 'r reverse']
  for (const other of others) {
    const next = key(...(other.split(' ') as [string, string]))
    if (widthOf([...line, next, ...last].flat()) <= columns) line.push(next)
  }
  return [...line, ...last].flat()
}

const key = (name: string, meaning: string): Span[] => [` ${name}`, {text: ` ${meaning} `, style: 'dim'}]
