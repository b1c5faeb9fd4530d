import type {ReadStream, WriteStream} from 'node:tty'
import {LoginRefused} from '../../lib/errors.ts'
import type {Context} from '../../output/context.ts'
import {type ScreenListener, ScreenSession} from '../../output/screen/session.ts'
import {getRefreshInterval} from './monitor.ts'
import {applyKey, isSelected, type TopSnapshot, type TopViewState} from './state.ts'
import {drawScreen, type RefreshStatus, reservedRows} from './view.ts'

interface TopAppOptions {
  context: Context
  input: ReadStream
  output: WriteStream
  fetchSnapshot(viewState: TopViewState, rows: number): Promise<TopSnapshot>
}

/** The interactive mode of `top`. It polls the broker, and shows the last snapshot until a newer one arrives. */
export class TopApp implements ScreenListener {
  readonly #session: ScreenSession
  #refreshStatus: Omit<RefreshStatus, 'seconds'> = {}
  #timer: NodeJS.Timeout | undefined
  #isFetching = false
  #isClosed = false
  /** Whether the user has changed the view during the current refresh, so that another is needed. */
  #isStale = false
  readonly #finished = Promise.withResolvers<void>()
  #snapshot: TopSnapshot
  #viewState: TopViewState
  readonly #options: TopAppOptions

  constructor(snapshot: TopSnapshot, viewState: TopViewState, options: TopAppOptions) {
    this.#snapshot = snapshot
    this.#viewState = viewState
    this.#options = options
    this.#session = new ScreenSession(options.context, options.input, options.output, this)
  }

  /** Shows the screen and refreshes it until the user quits. @throws LoginRefused (77) */
  async run(): Promise<void> {
    this.#session.open()
    try {
      this.redraw()
      this.#scheduleRefresh()
      await this.#finished.promise
    } finally {
      this.#isClosed = true
      clearTimeout(this.#timer)
      this.#session.close()
    }
  }

  onKey(key: string): void {
    const nextState = applyKey(this.#viewState, key, this.#snapshot)
    if (!nextState) {
      this.#finished.resolve()
      return
    }
    const hasQueryChanged = (['vhost', 'filter', 'sort', 'isReversed', 'view'] as const).some(
      (field) => nextState[field] !== this.#viewState[field],
    )
    const isResumed = this.#viewState.isPaused && !nextState.isPaused
    this.#viewState = nextState
    this.redraw()
    if (hasQueryChanged || isResumed) void this.#refresh()
    else if (!this.#isFetching) this.#scheduleRefresh()
  }

  onHangUp(): void {
    this.#finished.resolve()
  }

  redraw(): void {
    const viewport = {...this.#session.size, isAscii: this.#options.context.io.options.isAscii}
    const refreshStatus = {...this.#refreshStatus, seconds: this.#interval}
    this.#session.draw(drawScreen(this.#snapshot, this.#viewState, refreshStatus, viewport))
  }

  get #interval(): number {
    return getRefreshInterval(this.#snapshot, this.#viewState)
  }

  #scheduleRefresh(): void {
    clearTimeout(this.#timer)
    if (!this.#viewState.isPaused) this.#timer = setTimeout(() => void this.#refresh(), this.#interval * 1000)
  }

  /** Fetches a snapshot and redraws the screen. At most one refresh is in flight at a time. */
  async #refresh(): Promise<void> {
    clearTimeout(this.#timer)
    this.#isStale = this.#isFetching
    if (this.#isFetching) return
    this.#isFetching = true
    try {
      this.#snapshot = await this.#options.fetchSnapshot(this.#viewState, this.#session.size.rows - reservedRows)
      const {outage} = this.#refreshStatus
      if (outage) this.#refreshStatus = {lastOutage: {from: outage.since, to: new Date()}}
      this.#followSelection()
    } catch (error) {
      if (error instanceof LoginRefused) return this.#finished.reject(error)
      const since = this.#refreshStatus.outage?.since ?? new Date()
      this.#refreshStatus = {outage: {reason: (error as Error).message, since}}
    }
    this.#isFetching = false
    if (this.#isClosed) return
    this.redraw()
    if (this.#isStale) await this.#refresh()
    else this.#scheduleRefresh()
  }

  /** Keeps the cursor on the same queue when the order changes. */
  #followSelection(): void {
    if (this.#viewState.view === 'vhosts') return
    const index = this.#snapshot.queues.findIndex((queue) => isSelected(queue, this.#viewState))
    if (index !== -1) this.#viewState = {...this.#viewState, cursor: index}
  }
}
