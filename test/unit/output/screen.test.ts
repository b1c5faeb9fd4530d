import {PassThrough} from 'node:stream'
import {describe, expect, it, vi} from 'vitest'
import {TopApp} from '../../../src/cli/top/app.ts'
import {getRefreshInterval, subtractLatency} from '../../../src/cli/top/monitor.ts'
import {drawQueueDetails} from '../../../src/cli/top/queues.ts'
import {
  applyKey,
  createViewState,
  isDescending,
  type TopSnapshot,
  type TopViewState,
} from '../../../src/cli/top/state.ts'
import {drawScreen} from '../../../src/cli/top/view.ts'
import {formatCount, formatPerSecond, formatSize} from '../../../src/lib/numbers.ts'
import {Frame} from '../../../src/output/screen/frame.ts'
import {renderLine} from '../../../src/output/screen/lines.ts'
import {drawChart, drawSparkline} from '../../../src/output/screen/sparkline.ts'
import {useFakeClock} from '../../helpers/clock.ts'
import {createTestContext} from '../../helpers/context.ts'

const esc = '\u001b'

describe('a line', () => {
  it('is truncated at the edge of the screen, where wide characters count twice', () => {
    expect(renderLine(['ab', {text: 'cd', style: 'red'}], 3, false)).toBe('abc')
    expect(renderLine(['漢字'], 3, false)).toBe('漢')
  })

  it('shows control characters of the broker as text', () => {
    expect(renderLine([`a${esc}[2Jb`], 80, true)).toBe('a\\u{1b}[2Jb')
  })

  it('has colours only if they are enabled', () => {
    expect(renderLine([{text: 'x', style: 'red'}], 80, true)).toBe(`${esc}[31mx${esc}[39m`)
    expect(renderLine([{text: 'x', style: 'red'}], 80, false)).toBe('x')
  })
})

describe('a frame', () => {
  it('writes only the rows that differ, and none below the last', () => {
    const frame = new Frame(false)
    const size = {columns: 80, rows: 2}
    expect(frame.draw([['a'], ['b'], ['c']], size)).toBe(`${esc}[1;1Ha${esc}[K${esc}[2;1Hb${esc}[K`)
    expect(frame.draw([['a'], ['B']], size)).toBe(`${esc}[2;1HB${esc}[K`)
    expect(frame.draw([['a'], ['B']], size)).toBe('')
    frame.clear()
    expect(frame.draw([['a'], ['B']], size)).toContain('a')
  })
})

describe('bars', () => {
  it('are scaled to the maximum and right-aligned', () => {
    expect(drawSparkline([0, 4, 8], 5, false)).toBe('  ▁▅█')
    expect(drawSparkline([0, 4, 8], 2, true)).toBe('+@')
    expect(drawSparkline([0, 0], 2, false)).toBe('▁▁')
  })

  it('fill a chart from below', () => {
    expect(drawChart([0, 1, 2], 3, 2, true)).toEqual(['  @', ' @@'])
  })
})

it('numbers are abbreviated', () => {
  expect([
    formatCount(12408),
    formatCount(undefined),
    formatPerSecond(12.44),
    formatPerSecond(1204.4),
    formatSize(62e9),
    formatSize(1500),
  ]).toEqual([...['12,408', '', '12.4', '1,204', '62 GB', '1.5 kB']])
})

const queue = (name: string, messages_ready: number) => ({vhost: '/', name, type: 'classic', messages_ready})
const snapshot: TopSnapshot = {
  totals: {cluster_name: 'prod', rabbitmq_version: '4.3.6'},
  nodes: [{name: 'rabbit@mq1', running: true, mem_alarm: true, mem_used: 91, mem_limit: 100, disk_free: 12e9}],
  queues: [queue('long', 12), queue('short', 3)],
  queueCount: 2,
  connections: [],
  vhosts: ['/', 'orders'],
  tookMs: 120,
  busyMs: 100,
  fetchedAt: new Date(0),
}

const pressAll = (...keys: string[]) =>
  keys.reduce<TopViewState>((choice, key) => applyKey(choice, key, snapshot) as TopViewState, createViewState())

describe('the keys of top', () => {
  it('choose a queue and show its details; Escape goes back, then clears the filter', () => {
    expect(pressAll('down', 'down', 'return')).toMatchObject({view: 'details', selectedQueue: {name: 'short'}})
    expect(pressAll('/', 'a', 'q', 'return', 'return', 'escape')).toMatchObject({view: 'queues', filter: 'aq'})
    expect(pressAll('/', 'a', 'q', 'return', 'escape')).toMatchObject({filter: ''})
  })

  it('quit from every view', () => {
    for (const keys of [[], ['return'], ['n'], ['c'], ['?']])
      expect(applyKey(pressAll(...keys), 'q', snapshot)).toBe(undefined)
  })

  it('choose a virtual host', () => {
    expect(pressAll('v', 'down', 'down', 'return')).toMatchObject({view: 'queues', vhost: 'orders'})
    expect(pressAll('v', 'return').vhost).toBe(undefined)
    // All characters belong to the name, also those that are keys elsewhere.
    expect(pressAll('v', 'r', 'D', 'return')).toMatchObject({view: 'queues', vhost: 'orders', vhostFilter: ''})
    expect(pressAll('v', 'q', 'return')).toMatchObject({view: 'vhosts', vhostFilter: 'q'})
    expect(pressAll('v', 'q', 'escape')).toMatchObject({view: 'queues', vhost: undefined})
  })

  it('sort numbers in descending and names in ascending order', () => {
    expect(isDescending(pressAll())).toBe(true)
    expect(isDescending(pressAll('r'))).toBe(false)
    expect(pressAll('s', 's').sort).toBe('name')
    expect(isDescending(pressAll('s', 's'))).toBe(false)
  })

  it('change the interval, which is never shorter than the minimum for the broker', () => {
    expect(getRefreshInterval({busyMs: 100}, pressAll())).toBe(5)
    expect(getRefreshInterval({busyMs: 100}, pressAll('+'))).toBe(10)
    expect(getRefreshInterval({busyMs: 1200}, pressAll('-'))).toBe(12)
    expect(getRefreshInterval({busyMs: 9000}, pressAll())).toBe(30)
  })

  it('does not take the latency of the link for load', () => {
    const queues = Array(20).fill({type: 'classic'})
    expect([1, 200, 300].map((latencyMs) => subtractLatency(1500, latencyMs, queues))).toEqual([1493, 100, 0])
  })
})

describe('the screen of top', () => {
  const text = (choice: TopViewState, columns = 120, isAscii = false, pace = {}) =>
    drawScreen(snapshot, choice, {seconds: 5, ...pace}, {columns, rows: 20, isAscii}).map((line) =>
      renderLine(line, columns, false),
    )

  it('shows alarms, and marks the column that the queues are sorted by', () => {
    const lines = text(pressAll()).join('\n')
    expect(lines).toContain('mq1 MEMORY ALARM memory 91% disk 12 GB')
    expect(lines).toContain('READY▼')
    expect(lines).toMatch(/^>\/ +long +classic +12 /m)
    expect(lines).toContain('no rates: message statistics are unavailable')
  })

  const draw = (changes: Partial<TopSnapshot>, columns: number, ...keys: string[]) =>
    drawScreen({...snapshot, ...changes}, pressAll(...keys), {seconds: 5}, {columns, rows: 20, isAscii: false}).map(
      (line) => renderLine(line, columns, false),
    )

  it.each([60, 80])('tells similar queues apart in %d columns', (columns) => {
    const names = ['eu.invoices.retry.1', 'eu.invoices.retry.2', 'us.invoices.retry.1']
    const queues = ['production-orders-eu', 'production-orders-us'].flatMap((vhost) =>
      names.map((name) => ({...queue(`orders.fulfilment.${name}`, 777), vhost})),
    )
    const rows = draw({queues}, columns).filter((line) => line.includes('777'))
    expect(new Set(rows.map((row) => row.slice(1))).size).toBe(6)
  })

  it('tells similar nodes apart, and names one with an alarm first', () => {
    const name = (index: number) => `rabbit@rabbitmq-production-server-${index}.rabbitmq-production-nodes.messaging`
    const nodes = [0, 1, 2].map((index) => ({name: name(index), running: true, mem_alarm: index === 2}))
    const lines = draw({nodes}, 80, 'n')
    expect(new Set(lines.filter((line) => line.startsWith(' rabbit@')).map((line) => line.slice(0, 38))).size).toBe(3)
    expect(lines.find((line) => line.startsWith(' nodes'))).toContain('server-2')
  })

  it('uses the singular, and marks an unknown count', () => {
    const totals = {...snapshot.totals, object_totals: {queues: 1, connections: 1, channels: 2}}
    const screen = draw({totals}, 80).join('\n')
    expect(screen).toContain(' 1 of 1 node ')
    expect(screen).toContain(' 1 queue · 1 connection · 2 channels · ? consumers')
  })

  it('shows the limit of a disk alarm, and queues without consumers', () => {
    const nodes = [{name: 'mq1', running: true, disk_free_alarm: true, disk_free: 12e9, disk_free_limit: 50e9}]
    const queues = [
      {...queue('forgotten', 7), consumers: 0},
      {...queue('empty', 0), consumers: 0},
    ]
    const lines = drawScreen(
      {...snapshot, nodes, queues},
      createViewState(),
      {seconds: 5},
      {columns: 120, rows: 20, isAscii: true},
    )
    const text = lines.map((line) => renderLine(line, 120, false)).join('\n')
    expect(text).toContain('mq1 DISK ALARM BELOW 50 GB ')
    expect(text).toMatch(/forgotten .* none /)
    expect(text).toMatch(/empty .* 0 /)
  })

  it('names an MQTT connection by its client ID', () => {
    const connections = [{name: '10.0.0.5:50123 -> 10.0.0.1:1883', client_properties: {client_id: 'sensor'}}]
    const viewport = {columns: 120, rows: 20, isAscii: true}
    const lines = drawScreen({...snapshot, connections}, pressAll('c'), {seconds: 5}, viewport)
    expect(JSON.stringify(lines)).toContain('sensor')
  })

  it('names clients and shows that they are blocked', () => {
    const connections = [
      {name: '10.0.0.5:50123 -> 10.0.0.1:5672', user_provided_name: 'billing', user: 'bill', state: 'blocked'},
      {name: '10.0.0.6:50124 -> 10.0.0.1:5672', user: 'bill', state: 'running'},
    ]
    const viewport = {columns: 120, rows: 20, isAscii: true}
    const lines = drawScreen({...snapshot, connections}, pressAll('c'), {seconds: 5}, viewport)
    const text = lines.map((line) => renderLine(line, 120, false)).join('\n')
    expect(text).toMatch(/^ billing +10\.0\.0\.5:50123 +bill .* blocked /m)
    expect(text).toMatch(/^ 10\.0\.0\.6:50124 +10\.0\.0\.6:50124 +bill .* running /m)
  })

  it.each([
    ['connections', {...snapshot, connections: undefined}, pressAll('c')],
    ['queues of another virtual host', snapshot, createViewState('orders')],
  ])('shows nothing in place of the %s before they are loaded', (_, loaded, viewState) => {
    const lines = drawScreen(loaded, viewState, {seconds: 5}, {columns: 120, rows: 20, isAscii: true})
    const screen = lines.map((line) => renderLine(line, 120, false)).join('\n')
    expect(screen).toContain('Loading ...')
    expect(screen).not.toMatch(/No connections|queues in orders|long/)
  })

  it('keeps the time of the last refresh on a narrow screen', () => {
    expect(text(createViewState(), 60)[0]).toMatch(/1 of 1 node +\d\d:\d\d:\d\d *$/)
  })

  it('marks the totals as incomplete while a node is down', () => {
    const nodes = snapshot.nodes.map((node) => ({...node, running: false}))
    const lines = drawScreen(
      {...snapshot, nodes},
      createViewState(),
      {seconds: 5},
      {columns: 120, rows: 20, isAscii: true},
    )
    const screen = lines.map((line) => renderLine(line, 120, false)).join('\n')
    expect(screen).toContain('(totals incomplete)')
    expect(screen).not.toMatch(/DOWN.* memory/)
  })

  it('explains why there are no queues', () => {
    const hint = "User 'watcher' has no permissions in any virtual host."
    const lines = drawScreen(
      {...snapshot, queues: [], hint},
      createViewState(),
      {seconds: 5},
      {columns: 120, rows: 20, isAscii: true},
    )
    expect(lines.map((line) => renderLine(line, 120, false))).toContain(` No queues. ${hint}`)
  })

  it('shows rates, and what was published in the last minute', () => {
    const samples = [70, 50, 30, 20, 0].map((sample, i) => ({sample, timestamp: -5000 * i}))
    const totals = {...snapshot.totals, message_stats: {publish_details: {rate: 4, samples}}}
    const lines = drawScreen(
      {...snapshot, totals},
      createViewState(),
      {seconds: 5},
      {columns: 120, rows: 20, isAscii: false},
    )
    expect(renderLine(lines[2] ?? [], 120, false)).toMatch(/^ msg\/s +4\.0 in +0 out .* ▁▅██ {2}1 min $/)
  })

  it('has only ASCII if the terminal shows nothing else, in every view', () => {
    for (const keys of [[], ['return'], ['n'], ['c'], ['v'], ['?'], ['/']])
      expect(text(pressAll(...keys), 60, true).join('')).toMatch(/^[ -~]*$/)
  })

  it('fits into the terminal', () => {
    for (const columns of [60, 80, 200])
      for (const line of text(pressAll(), columns)) expect([...line].length).toBeLessThanOrEqual(columns)
    expect(text(pressAll())).toHaveLength(20)
  })

  it('shows how long the broker has been unresponsive', () => {
    const outage = {reason: 'http://mq refused the connection', since: new Date(2026, 0, 1, 18, 4, 5)}
    expect(text(pressAll(), 120, false, {outage}).join('\n')).toContain('no response since 18:04:05: http://mq refused')
  })
})

it('top stops polling if the user quits during a refresh', async () => {
  useFakeClock()
  const input = new PassThrough() as unknown as typeof process.stdin
  const output = new PassThrough() as unknown as typeof process.stdout
  const fetchSnapshot = vi.fn(async (): Promise<TopSnapshot> => running.then(() => snapshot))
  const app = new TopApp(snapshot, createViewState(), {context: createTestContext(), input, output, fetchSnapshot})
  const running = app.run()
  app.onKey('r')
  app.onKey('q')
  await vi.advanceTimersByTimeAsync(60_000)
  expect(fetchSnapshot).toHaveBeenCalledTimes(1)
})

it.each([
  [3, '2 ready, 0 unacknowledged, 3 delayed'],
  [0, '2 ready, 0 unacknowledged'],
])('shows %i delayed messages in the details of a queue', (delayed, text) => {
  const counts = {messages_ready: 2, messages_unacknowledged: 0, messages_delayed: delayed}
  const queue = {vhost: '/', name: 'jobs', type: 'quorum', ...counts}
  expect(drawQueueDetails(queue, {columns: 80, rows: 24, isAscii: true}).flat()).toContain(text)
})
