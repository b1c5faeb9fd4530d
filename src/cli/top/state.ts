import type {
  ClusterTotals,
  MonitoredConnection,
  MonitoredNode,
  MonitoredQueue,
  QueueSelection,
} from '../../client/api/monitor.js'

/** What the broker said last. */
export interface Snapshot {
  totals: ClusterTotals
  nodes: MonitoredNode[]
  queues: MonitoredQueue[]
  /** How many queues there are to choose from. */
  count: number
  connections: MonitoredConnection[]
  vhosts: string[]
  /** Why there are no queues. */
  hint?: string | undefined
  /** How long the broker took for all answers. */
  tookMs: number
  at: Date
}

/** What somebody has chosen to see. */
export interface Choice {
  view: 'queues' | 'details' | 'nodes' | 'connections' | 'vhosts' | 'help'
  cursor: number
  /** The queue under the cursor, which may move. */
  chosen?: Pick<MonitoredQueue, 'vhost' | 'name' | 'type'> | undefined
  vhost?: string | undefined
  /** A part of the name of a virtual host, while one is chosen. */
  vhostFilter: string
  filter: string
  /** Whether the filter is being typed. */
  isTyping: boolean
  sort: QueueSelection['sort']
  isReversed: boolean
  isPaused: boolean
  /** The least number of seconds between two refreshes. */
  seconds: number
}

export const sorts: readonly QueueSelection['sort'][] = ['messages_ready', 'messages_unacknowledged', 'name', 'vhost']
export const intervals: readonly number[] = [5, 10, 15, 30, 60]

export const firstChoice = (vhost?: string): Choice => ({
  ...{view: 'queues', cursor: 0, vhost, vhostFilter: '', filter: '', isTyping: false},
  ...{sort: 'messages_ready', isReversed: false, isPaused: false, seconds: 5},
})

/** Numbers begin with the greatest, names with the first. */
export const isDescending = ({sort, isReversed}: Choice): boolean => sort.startsWith('messages') !== isReversed

const next = <T>(all: readonly T[], one: T, step = 1): T =>
  all[Math.min(all.length - 1, Math.max(0, all.indexOf(one) + step))] as T

/** Finds out what a key changes. Nothing for `q`, which ends the program. */
export function press(choice: Choice, key: string, snapshot: Snapshot): Choice | undefined {
  if (choice.isTyping) return {...choice, ...typeFilter(choice, key)}
  if (key === 'q' && choice.view !== 'vhosts') return undefined
  const {view, cursor} = choice
  const rows = view === 'vhosts' ? vhostsToChoose(choice, snapshot).length : snapshot.queues.length
  const moves: Record<string, number> = {
    up: -1,
    down: 1,
    ...(view !== 'vhosts' && {k: -1, j: 1}),
    pageup: -10,
    pagedown: 10,
    home: -rows,
    end: rows,
  }
  const move = moves[key]
  if (move !== undefined) {
    const at = Math.max(0, Math.min(rows - 1, cursor + move))
    return view === 'vhosts' ? {...choice, cursor: at} : {...choice, cursor: at, chosen: snapshot.queues[at]}
  }
  if (key === 'escape') {
    if (view !== 'queues') return {...choice, view: 'queues', cursor: 0}
    return {...choice, filter: ''}
  }
  if (key === 'return' || key === 'enter') return enter(choice, snapshot)
  if (view === 'vhosts') return {...choice, vhostFilter: typeKey(choice.vhostFilter, key), cursor: 0}
  return toggle(choice, key)
}

/** The virtual hosts whose names have the text that was typed; nothing stands for all of them together. */
export const vhostsToChoose = (
  {vhostFilter: text}: Pick<Choice, 'vhostFilter'>,
  {vhosts}: Pick<Snapshot, 'vhosts'>,
): (string | undefined)[] => [
  ...(text === '' ? [undefined] : []),
  ...vhosts.filter((name) => name.toLowerCase().includes(text.toLowerCase())),
]

function enter(choice: Choice, snapshot: Snapshot): Choice {
  const {view, cursor} = choice
  if (view === 'vhosts') {
    const all = vhostsToChoose(choice, snapshot)
    return all.length === 0
      ? choice
      : {...choice, view: 'queues', cursor: 0, chosen: undefined, vhostFilter: '', vhost: all[cursor]}
  }
  const chosen = choice.chosen ?? snapshot.queues[cursor]
  return view === 'queues' && chosen ? {...choice, view: 'details', chosen} : choice
}

function toggle(choice: Choice, key: string): Choice {
  const show = (view: Choice['view']): Choice => ({
    ...choice,
    view: choice.view === view ? 'queues' : view,
    cursor: 0,
    vhostFilter: '',
  })
  const {sort, seconds} = choice
  switch (key) {
    case '/':
      return {...choice, view: 'queues', isTyping: true}
    case 's':
      return {...choice, sort: sorts[(sorts.indexOf(sort) + 1) % sorts.length] as Choice['sort'], isReversed: false}
    case 'r':
      return {...choice, isReversed: !choice.isReversed}
    case 'p':
      return {...choice, isPaused: !choice.isPaused}
    case '+':
      return {...choice, seconds: next(intervals, seconds)}
    case '-':
      return {...choice, seconds: next(intervals, seconds, -1)}
    case 'v':
      return show('vhosts')
    case 'n':
      return show('nodes')
    case 'c':
      return show('connections')
    case '?':
      return show('help')
    default:
      return choice
  }
}

function typeFilter({filter}: Choice, key: string): Partial<Choice> {
  if (key === 'return' || key === 'enter') return {isTyping: false}
  if (key === 'escape') return {isTyping: false, filter: ''}
  return {filter: typeKey(filter, key), cursor: 0, chosen: undefined}
}

/** The text after a key was pressed. */
function typeKey(text: string, key: string): string {
  if (key === 'backspace') return [...text].slice(0, -1).join('')
  if (key === 'space') return `${text} `
  return [...key].length === 1 ? text + key : text
}
