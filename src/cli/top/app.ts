import type {ReadStream, WriteStream} from 'node:tty'
import type {Context} from '../../output/context.js'
import {type Listener, Session} from '../../output/screen/session.js'
import {secondsBetween} from './monitor.js'
import {type Choice, press, type Snapshot} from './state.js'
import {draw, type Pace, rowsBeside} from './view.js'

interface Options {
  context: Context
  input: ReadStream
  output: WriteStream
  look(choice: Choice, rows: number): Promise<Snapshot>
}

/** The interactive program. It shows the last answer until there is a newer one, and asks again after each pause. */
export class App implements Listener {
  readonly #session: Session
  #pace: Omit<Pace, 'seconds'> = {}
  #timer: NodeJS.Timeout | undefined
  #isAsking = false
  /** Whether the choice has changed since the broker was asked. */
  #isStale = false
  #end = () => {}

  constructor(
    private snapshot: Snapshot,
    private choice: Choice,
    private readonly options: Options,
  ) {
    this.#session = new Session(options.context, options.input, options.output, this)
  }

  /** Resolves when somebody ends the program. */
  async run(): Promise<void> {
    const ended = new Promise<void>((resolve) => {
      this.#end = resolve
    })
    this.#session.open()
    try {
      this.redraw()
      this.#plan()
      await ended
    } finally {
      clearTimeout(this.#timer)
      this.#session.close()
    }
  }

  press(key: string): void {
    const next = press(this.choice, key, this.snapshot)
    if (!next) {
      this.#end()
      return
    }
    const isOther = (['vhost', 'filter', 'sort', 'isReversed', 'view'] as const).some(
      (part) => next[part] !== this.choice[part],
    )
    const goesOn = this.choice.isPaused && !next.isPaused
    this.choice = next
    this.redraw()
    if (isOther || goesOn) void this.#ask()
    else if (!this.#isAsking) this.#plan()
  }

  hangUp(): void {
    this.#end()
  }

  redraw(): void {
    const {size} = this.#session
    const pace = {...this.#pace, seconds: this.#seconds}
    this.#session.draw(
      draw(this.snapshot, this.choice, pace, {...size, isAscii: this.options.context.io.options.isAscii}),
    )
  }

  get #seconds(): number {
    return secondsBetween(this.snapshot, this.choice)
  }

  #plan(): void {
    clearTimeout(this.#timer)
    if (!this.choice.isPaused) this.#timer = setTimeout(() => void this.#ask(), this.#seconds * 1000)
  }

  /** Never asks twice at the same time. */
  async #ask(): Promise<void> {
    clearTimeout(this.#timer)
    this.#isStale = this.#isAsking
    if (this.#isAsking) return
    this.#isAsking = true
    try {
      this.snapshot = await this.options.look(this.choice, this.#session.size.rows - rowsBeside)
      const {outage} = this.#pace
      if (outage) this.#pace = {wasAway: {from: outage.since, to: new Date()}}
      this.#follow()
    } catch (error) {
      const since = this.#pace.outage?.since ?? new Date()
      this.#pace = {outage: {reason: (error as Error).message, since}}
    }
    this.#isAsking = false
    this.redraw()
    if (this.#isStale) await this.#ask()
    else this.#plan()
  }

  /** Keeps the cursor on the same queue when the order has changed. */
  #follow(): void {
    const {chosen, view} = this.choice
    if (!chosen || view === 'vhosts') return
    const at = this.snapshot.queues.findIndex(({vhost, name}) => vhost === chosen.vhost && name === chosen.name)
    if (at !== -1) this.choice = {...this.choice, cursor: at}
  }
}
