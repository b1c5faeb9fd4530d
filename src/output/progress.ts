import {clock} from '../lib/clock.js'
import {isStdoutPiped, terminationSignals} from './signals.js'
import {cellForTerminal} from './terminal.js'

/** How long an activity runs before it is shown. */
const delayMs = {work: 1000, response: 3000}

const refreshMs = 200

/** Something that may take long. */
export interface Activity {
  /** Whether rmqctl is working, or waiting for a response. */
  kind: 'work' | 'response'
  /** Says how far it is, or what it waits for. An empty text is not shown. */
  describe: () => string
}

/** The last line of the terminal, which shows what is taking long. It is cleared before other output, and at the end. */
export class ProgressLine {
  /** The running activities with their start times, the oldest first. */
  readonly #activities = new Map<Activity, number>()
  #timer: NodeJS.Timeout | undefined
  #isShown = false
  /** Whether a prompt occupies the last line. */
  #isLineOpen = false
  /** Whether another program reads stdout. It may write to the same terminal at any time. */
  #hasReader = false

  constructor(private readonly stream: {readonly columns?: number | undefined; write(text: string): unknown}) {}

  async track<T>(activity: Activity, work: () => Promise<T>): Promise<T> {
    this.#activities.set(activity, clock.now())
    this.#timer ??= setInterval(() => this.#draw(), refreshMs).unref()
    try {
      return await work()
    } finally {
      this.#activities.delete(activity)
      if (this.#activities.size === 0) {
        clearInterval(this.#timer)
        this.#timer = undefined
        this.#clear()
      }
    }
  }

  /** Must be called before any other output, which begins where the line was. */
  clearBefore(isTerminal: boolean, output: string | Uint8Array): void {
    this.#clear()
    this.#hasReader ||= !isTerminal && isStdoutPiped()
    this.#isLineOpen = isTerminal && output.at(-1) !== '\n'
  }

  #draw(): void {
    const text = [this.#describeOldest('work'), this.#describeOldest('response')].filter(Boolean).join('. ')
    if (text === '' || this.#isLineOpen || this.#hasReader) {
      this.#clear()
      return
    }
    if (!this.#isShown) {
      for (const name of terminationSignals) process.prependListener(name, this.#onSignal)
      process.on('exit', this.#clear)
    }
    this.#isShown = true
    const line = cellForTerminal(text).slice(0, (this.stream.columns || 80) - 1)
    // The terminal must not wrap the line, even if it has wide characters.
    this.stream.write(`\r\u001b[K\u001b[?7l${line}\u001b[?7h`)
  }

  readonly #clear = (): void => {
    if (!this.#isShown) return
    this.#isShown = false
    for (const name of terminationSignals) process.off(name, this.#onSignal)
    process.off('exit', this.#clear)
    this.stream.write('\r\u001b[K')
  }

  /** Only the oldest is shown, because the commands of a batch are activities too. */
  #describeOldest(wanted: Activity['kind']): string | undefined {
    for (const [{kind, describe}, startedAt] of this.#activities) {
      const elapsedMs = clock.now() - startedAt
      const text = kind === wanted && elapsedMs >= delayMs[kind] ? describe().replace(/\.$/, '') : ''
      if (text !== '') return `${text.replaceAll('\n', ' ')} (${Math.floor(elapsedMs / 1000)} s)`
    }
    return undefined
  }

  /** Clears the line before the signal ends the process, or before other listeners write something. */
  readonly #onSignal = (name: NodeJS.Signals): void => {
    this.#clear()
    if (process.listenerCount(name) === 0) process.kill(process.pid, name)
  }
}
