import {clock} from '../lib/clock.ts'
import {toClause} from '../lib/text.ts'
import {isStdoutPiped} from './signals.ts'
import {escapeLineForTerminal} from './terminal.ts'
import {raiseSignal, terminationSignals} from './termination.ts'

/** How long an `Activity` must run before the progress line shows it, by its `kind`. */
const delayMs = {work: 1000, wait: 1000, response: 3000}

const refreshMs = 200

/** An operation, such as a request or a wait, that the progress line shows if it takes long. */
export interface Activity {
  /** Whether rmqctl is working, waiting for a condition, or waiting for a response. Only a terminal shows `work`. */
  kind: 'work' | 'wait' | 'response'
  /** Describes the progress, or what is being waited for. An empty string is not shown. */
  describe: () => string
}

/** Shows long activities on the last line of the terminal. The line is cleared before other output and on exit. */
export class ProgressLine {
  /** The running activities with their start times, oldest first. */
  readonly #activities = new Map<Activity, number>()
  #timer: NodeJS.Timeout | undefined
  #isVisible = false
  /** Whether the last output to the terminal, such as a prompt, did not end with a newline. */
  #isLineOpen = false
  /** Once output is piped, the line is hidden, because the other program may write to the terminal at any time. */
  #isPiped = false
  readonly #stream: {readonly columns?: number | undefined; write(text: string): unknown}

  constructor(stream: {readonly columns?: number | undefined; write(text: string): unknown}) {
    this.#stream = stream
  }

  async track<T>(activity: Activity, task: () => Promise<T>): Promise<T> {
    this.#activities.set(activity, clock.now())
    this.#timer ??= setInterval(() => this.#draw(), refreshMs).unref()
    try {
      return await task()
    } finally {
      this.#activities.delete(activity)
      if (this.#activities.size === 0) {
        clearInterval(this.#timer)
        this.#timer = undefined
        this.#clear()
      }
    }
  }

  /** Clears the line, and no longer shows the activities that are running. */
  dismiss(): void {
    this.#activities.clear()
    this.#clear()
  }

  /** Clears the progress line. Call it before any other output is written. */
  clearBefore(isTerminal: boolean, output: string | Uint8Array): void {
    this.#clear()
    this.#isPiped ||= !isTerminal && isStdoutPiped()
    this.#isLineOpen = isTerminal && output.at(-1) !== '\n'
  }

  #draw(): void {
    const text = (['work', 'wait', 'response'] as const).flatMap((kind) => this.#describeOldest(kind) ?? []).join('. ')
    if (text === '' || this.#isLineOpen || this.#isPiped) {
      this.#clear()
      return
    }
    if (!this.#isVisible) {
      for (const signal of terminationSignals) process.prependListener(signal, this.#onSignal)
      process.on('exit', this.#clear)
    }
    this.#isVisible = true
    const line = escapeLineForTerminal(text).slice(0, (this.#stream.columns || 80) - 1)
    // The terminal must not wrap the line, even if it has wide characters.
    this.#stream.write(`\r\u001b[K\u001b[?7l${line}\u001b[?7h`)
  }

  readonly #clear = (): void => {
    if (!this.#isVisible) return
    this.#isVisible = false
    for (const signal of terminationSignals) process.off(signal, this.#onSignal)
    process.off('exit', this.#clear)
    this.#stream.write('\r\u001b[K')
  }

  /** Activities nest, so the oldest shows the progress of a batch instead of that of its current command. */
  #describeOldest(activityKind: Activity['kind']): string | undefined {
    for (const [{kind, describe}, startedAt] of this.#activities) {
      const elapsedMs = clock.now() - startedAt
      const text = kind === activityKind && elapsedMs >= delayMs[kind] ? toClause(describe()) : ''
      if (text !== '') return `${text.replaceAll('\n', ' ')} (${Math.floor(elapsedMs / 1000)} s)`
    }
    return undefined
  }

  /** Clears the progress line when a signal arrives. If nothing else listens for the signal, raises it again to end rmqctl. */
  readonly #onSignal = (signal: NodeJS.Signals): void => {
    this.#clear()
    if (process.listenerCount(signal) === 0) raiseSignal(signal)
  }
}
