import {constants} from 'node:os'

export const terminationSignals = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const

export type ShutdownHook = () => void | Promise<void>

/** A command's part in the early end of the process. See `addHook`, `addFinalHook`, `defer` and `withReport` of `Shutdown`. */
interface Participant {
  hook?: ShutdownHook
  finalHook?: ShutdownHook
  /** Set for work that the first signal lets finish: the sentence to print meanwhile. */
  deferralNotice?: string
  report?: ShutdownHook
}

/**
 * Ends the process early, in three steps: it waits for deferred work, runs the hooks, and prints the reports. Each further
 * SIGINT or SIGTERM skips the rest of the current step. A command and its nested commands share one instance.
 *
 * It listens for signals only while it has to, because a listener prevents Ctrl-C from interrupting a busy event loop.
 */
export class Termination {
  readonly #participants = new Set<Participant>()
  readonly #controller = new AbortController()
  /** Aborted by the first signal, whose name is the `reason`. */
  readonly signal = this.#controller.signal
  readonly #printNotice: (notice: string) => void
  #phase: 'work' | 'hooks' | 'exit' = 'work'
  #isListening = false
  /** Whether the final hooks have started. */
  isFinal = false

  constructor(printNotice: (notice: string) => void) {
    this.#printNotice = printNotice
  }

  /** Registers a participant, and returns a function that removes it. */
  add(participant: Participant): () => void {
    this.#participants.add(participant)
    this.#updateListeners()
    return () => {
      this.#participants.delete(participant)
      this.#updateListeners()
    }
  }

  /** Runs the hooks, the final hooks and `exit`. Does nothing while hooks are running, since their first caller will exit. */
  exitAfterHooks(exit: () => void): void {
    if (this.#phase === 'hooks') return
    const run = (key: 'hook' | 'finalHook', next: () => void) => {
      const hooks = this.#phase === 'exit' ? [] : this.#list(key)
      if (hooks.length > 0) this.#phase = 'hooks'
      this.isFinal ||= key === 'finalHook' && hooks.length > 0
      runHooks(hooks, next)
    }
    run('hook', () => run('finalHook', exit))
  }

  /** Ends the process with a signal, after the hooks and the reports. Does not wait for hooks that are already running. */
  raise(name: NodeJS.Signals): void {
    const exit = () => {
      this.#phase = 'exit'
      this.#updateListeners()
      runHooks(this.#list('report'), () => {
        // proper-lockfile keeps a listener once it is loaded, which would let the command go on.
        process.removeAllListeners(name)
        raiseSignal(name)
      })
    }
    if (this.#phase === 'work') this.exitAfterHooks(exit)
    else exit()
  }

  readonly #onSignal = (name: NodeJS.Signals): void => {
    if (this.signal.aborted) {
      // When a terminal is closed, both the shell and the kernel send SIGHUP.
      if (name !== 'SIGHUP') this.raise(name)
      return
    }
    this.#controller.abort(name)
    // Ctrl-C also ends the reader of a pipe, so a failed write may have started the hooks already.
    if (this.#phase === 'hooks') return
    const notice = this.#list('deferralNotice').at(-1)
    if (notice !== undefined && this.#list('hook').length === 0) this.#printNotice(notice)
    else this.raise(name)
  }

  #list<Key extends keyof Participant>(key: Key): NonNullable<Participant[Key]>[] {
    return [...this.#participants].flatMap((participant) => participant[key] ?? [])
  }

  #updateListeners(): void {
    const mustListen = this.#phase === 'work' ? this.#participants.size > 0 : this.#phase === 'hooks'
    if (mustListen === this.#isListening) return
    this.#isListening = mustListen
    for (const name of terminationSignals) {
      if (mustListen) process.on(name, this.#onSignal)
      else process.off(name, this.#onSignal)
    }
  }
}

/** Runs shutdown hooks, and then `next`. Unless a hook returns a promise, no other code can run in between. */
function runHooks(hooks: readonly ShutdownHook[], next: () => void): void {
  const pending = hooks.map((hook) => hook()).filter((result) => result instanceof Promise)
  if (pending.length === 0) next()
  else void Promise.allSettled(pending).then(next)
}

/**
 * Sends a signal to this process. On Windows, `process.kill` would throw, or exit with 1 and skip the shutdown hooks.
 * So there it calls the listeners directly or, without any, exits with the code that a POSIX shell would report.
 */
export function raiseSignal(name: NodeJS.Signals): void {
  if (process.platform !== 'win32') process.kill(process.pid, name)
  else if (!process.emit(name, name)) process.exit(toSignalExitCode(name))
}

/** The exit code that a shell reports for a process that a signal has ended, such as 130 for SIGINT. */
export const toSignalExitCode = (name: NodeJS.Signals) => 128 + constants.signals[name]
