import {fstatSync, writeFileSync} from 'node:fs'

import {exitCodes} from '../lib/errors.js'

export const terminationSignals = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const
const deferrableSignals = ['SIGINT', 'SIGTERM'] as const

type ShutdownHook = () => void | Promise<void>

const outputErrorReasons: Record<string, string> = {
  ENOSPC: 'no space is left on the device',
  EDQUOT: 'the disk quota is exceeded',
  EFBIG: 'the file is too large',
  EIO: 'the terminal or device is gone',
}

/**
 * Ends the process early: after a signal, or when stdout cannot be written. It listens for signals only while that is
 * needed, because a listener keeps Ctrl-C from ending a busy event loop.
 */
export class Shutdown {
  readonly #hooks = new Set<ShutdownHook>()
  readonly #controller = new AbortController()
  readonly signal = this.#controller.signal

  /**
   * Registers a function to call before the process ends early. The process waits for the promise that it returns.
   * @returns a function that removes the hook
   */
  addHook(hook: ShutdownHook): () => void {
    if (this.#hooks.size === 0) for (const name of terminationSignals) process.on(name, this.#onSignal)
    this.#hooks.add(hook)
    return () => {
      this.#hooks.delete(hook)
      if (this.#hooks.size === 0) this.#stopListening()
    }
  }

  /**
   * Makes the first SIGINT or SIGTERM abort `signal` instead of ending the process, so that the work in flight can finish.
   * The second one ends the process. Call `reraise` after the work.
   *
   * @returns a function that cancels this
   */
  defer(onAbort: () => void): () => void {
    const abort = (name: NodeJS.Signals) => {
      cancel()
      this.#controller.abort(name)
      onAbort()
    }
    const cancel = () => {
      for (const name of deferrableSignals) process.off(name, abort)
    }
    if (!this.signal.aborted) for (const name of deferrableSignals) process.on(name, abort)
    return cancel
  }

  /** Ends the process by the signal that was deferred, if any, so that a shell sees why it ended. */
  reraise(): void {
    if (this.signal.aborted) process.kill(process.pid, this.signal.reason)
  }

  /** Ends the process if the reader of stdout is gone or the disk is full. Call it once. */
  watchOutput(): void {
    if (!process.stdout.isTTY && !isStdoutPiped()) process.stdout._write = this.#writeFully
    process.stdout.on('error', (error) => this.failOutput(error))
    // An error of stderr cannot be reported anywhere.
    process.stderr.on('error', () => {})
  }

  /** Ends the process because stdout cannot be written. */
  failOutput({code = ''}: NodeJS.ErrnoException): void {
    this.#runHooks(() => {
      if (code === 'EPIPE') process.exit(exitCodes.closedPipe)
      process.stderr.write(`Error: the output cannot be written: ${outputErrorReasons[code] ?? code}.\n`)
      process.exit(exitCodes.output)
    })
  }

  readonly #onSignal = (name: NodeJS.Signals): void => {
    // A second signal ends the process at once.
    this.#stopListening()
    this.#runHooks(() => process.kill(process.pid, name))
  }

  #stopListening(): void {
    for (const name of terminationSignals) process.off(name, this.#onSignal)
  }

  #runHooks(exit: () => void): void {
    const pending = [...this.#hooks].map((hook) => hook()).filter((result) => result instanceof Promise)
    this.#hooks.clear()
    if (pending.length === 0) exit()
    else void Promise.allSettled(pending).then(exit)
  }

  /** Node.js reports success if the disk takes only a part of a chunk. After an error, the stream blocks until the process ends. */
  readonly #writeFully: NodeJS.WriteStream['_write'] = (chunk, _encoding, done) => {
    try {
      writeFileSync(1, chunk)
    } catch (error) {
      return this.failOutput(error as Error)
    }
    done()
  }
}

/** Whether stdout goes to another program, which may end before it has read all of it. */
export function isStdoutPiped(): boolean {
  const stats = fstatSync(1)
  return stats.isFIFO() || stats.isSocket()
}
