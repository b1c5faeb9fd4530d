import type {MonitoredConnection} from '../../client/api/connections/index.ts'
import type {MonitoredNode} from '../../client/api/nodes/index.ts'
import type {ClusterTotals} from '../../client/api/overview.ts'
import type {MonitoredQueue, QueueSelection} from '../../client/api/queues/statistics.ts'

/** The data from the last refresh. */
export interface TopSnapshot {
  totals: ClusterTotals
  nodes: MonitoredNode[]
  queues: MonitoredQueue[]
  /** The number of queues that match the virtual host and the name filter, including those that do not fit on the screen. */
  queueCount: number
  /** The virtual host of the queues and connections; `undefined` for all. */
  vhost?: string | undefined
  /** The busiest client connections. They are fetched only while `top` shows the connections view. */
  connections?: MonitoredConnection[] | undefined
  vhosts: string[]
  /** A note on the user's missing access, if that may be why the list of queues is empty. */
  hint?: string | undefined
  /** The elapsed time from the start of the refresh to its last response. */
  tookMs: number
  /** The estimated time that the broker spent on the refresh: `tookMs` without the network latency. */
  busyMs: number
  fetchedAt: Date
}

/** The state that the user controls with the keyboard. */
export interface TopViewState {
  view: 'queues' | 'details' | 'nodes' | 'connections' | 'vhosts' | 'help'
  cursor: number
  /** The queue that the user last moved the cursor to or opened, if any. Its row may change between refreshes. */
  selectedQueue?: Pick<MonitoredQueue, 'vhost' | 'name' | 'type'> | undefined
  vhost?: string | undefined
  /** The filter text in the virtual host picker. */
  vhostFilter: string
  filter: string
  isEditingFilter: boolean
  sort: QueueSelection['sort']
  isReversed: boolean
  isPaused: boolean
  /** The minimum interval between refreshes. */
  seconds: number
}

const sortKeys: TopViewState['sort'][] = ['messages_ready', 'messages_unacknowledged', 'name', 'vhost']
const intervals: readonly number[] = [5, 10, 15, 30, 60]

export const createViewState = (vhost?: string): TopViewState => ({
  view: 'queues',
  cursor: 0,
  vhost,
  vhostFilter: '',
  filter: '',
  isEditingFilter: false,
  sort: 'messages_ready',
  isReversed: false,
  isPaused: false,
  seconds: 5,
})

/** Whether the queues are sorted in descending order. By default, that holds for counts, but not for names. */
export const isDescending = ({sort, isReversed}: TopViewState): boolean => sort.startsWith('messages') !== isReversed

export const isSelected = ({vhost, name}: MonitoredQueue, {selectedQueue}: TopViewState): boolean =>
  vhost === selectedQueue?.vhost && name === selectedQueue.name

/** Returns the state after a key press, or `undefined` to quit. `q` quits unless the user is typing a filter. */
export function applyKey(viewState: TopViewState, key: string, snapshot: TopSnapshot): TopViewState | undefined {
  if (viewState.isEditingFilter) return {...viewState, ...applyFilterKey(viewState, key)}
  if (key === 'q' && viewState.view !== 'vhosts') return undefined
  const {view, cursor} = viewState
  const rowCount = view === 'vhosts' ? listVhostOptions(viewState, snapshot).length : snapshot.queues.length
  const cursorOffsets: Record<string, number> = {
    up: -1,
    down: 1,
    ...(view !== 'vhosts' && {k: -1, j: 1}),
    pageup: -10,
    pagedown: 10,
    home: -rowCount,
    end: rowCount,
  }
  const offset = cursorOffsets[key]
  if (offset !== undefined) {
    const index = Math.max(0, Math.min(rowCount - 1, cursor + offset))
    return view === 'vhosts'
      ? {...viewState, cursor: index}
      : {...viewState, cursor: index, selectedQueue: snapshot.queues[index]}
  }
  if (key === 'escape') {
    if (view !== 'queues') return {...viewState, view: 'queues', cursor: 0}
    return {...viewState, filter: ''}
  }
  if (key === 'return' || key === 'enter') return applyEnter(viewState, snapshot)
  if (view === 'vhosts') return {...viewState, vhostFilter: editText(viewState.vhostFilter, key), cursor: 0}
  return {...viewState, ...applyShortcut(viewState, key)}
}

/** Returns the entries of the picker that contain the typed text. `undefined` means all virtual hosts. */
export const listVhostOptions = ({vhostFilter: text}: TopViewState, {vhosts}: TopSnapshot): (string | undefined)[] => [
  ...(text === '' ? [undefined] : []),
  ...vhosts.filter((name) => name.toLowerCase().includes(text.toLowerCase())),
]

function applyEnter(viewState: TopViewState, snapshot: TopSnapshot): TopViewState {
  const {view, cursor} = viewState
  if (view === 'vhosts') {
    const vhostOptions = listVhostOptions(viewState, snapshot)
    if (vhostOptions.length === 0) return viewState
    const vhost = vhostOptions[cursor]
    return {...viewState, view: 'queues', cursor: 0, selectedQueue: undefined, vhostFilter: '', vhost}
  }
  const selectedQueue = viewState.selectedQueue ?? snapshot.queues[cursor]
  return view === 'queues' && selectedQueue ? {...viewState, view: 'details', selectedQueue} : viewState
}

const viewsByKey: Record<string, TopViewState['view']> = {v: 'vhosts', n: 'nodes', c: 'connections', '?': 'help'}

function applyShortcut({view, sort, seconds, isReversed, isPaused}: TopViewState, key: string): Partial<TopViewState> {
  const toggledView = viewsByKey[key]
  if (toggledView) return {view: view === toggledView ? 'queues' : toggledView, cursor: 0, vhostFilter: ''}
  if (key === '/') return {view: 'queues', isEditingFilter: true}
  if (key === 's') return {sort: sortKeys[sortKeys.indexOf(sort) + 1] ?? 'messages_ready', isReversed: false}
  if (key === 'r') return {isReversed: !isReversed}
  if (key === 'p') return {isPaused: !isPaused}
  if (key === '+') return {seconds: intervals.find((each) => each > seconds) ?? seconds}
  if (key === '-') return {seconds: intervals.findLast((each) => each < seconds) ?? seconds}
  return {}
}

function applyFilterKey({filter}: TopViewState, key: string): Partial<TopViewState> {
  if (key === 'return' || key === 'enter') return {isEditingFilter: false}
  if (key === 'escape') return {isEditingFilter: false, filter: ''}
  return {filter: editText(filter, key), cursor: 0, selectedQueue: undefined}
}

function editText(text: string, key: string): string {
  if (key === 'backspace') return [...text].slice(0, -1).join('')
  if (key === 'space') return `${text} `
  return [...key].length === 1 ? text + key : text
}
