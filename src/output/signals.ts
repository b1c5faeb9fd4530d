import {type EventEmitter, errorMonitor} from 'node:events'
import {fstatSync, writeFileSync} from 'node:fs'
import {AlreadyReported, exitCodes} from '../lib/errors.ts'
import {type ShutdownHook, Termination, toSignalExitCode} from './termination.ts'

const outputErrorReasons: Record<string, string> = {
  ENOSPC: 'no space is left on the device',
  EDQUOT: 'the disk quota is exceeded',
  EFBIG: 'the file is too large',
  EIO: 'the terminal or device is gone',
}

/** Lets a command decide what happens if the process ends early: after a signal, or when stdout cannot be written. */
export class Shutdown {
  readonly #cleanups = new Set<ShutdownHook>()
  readonly #parent: Shutdown | undefined
  readonly #termination: Termination
  readonly signal: AbortSignal
  /** Where to print the notice of `defer`, and why stdout cannot be written. `createContext` sets it. */
  io: Record<'alert' | 'warn', (line: string) => void> | undefined

  /** @param parent the `Shutdown` of the enclosing command, such as `batch` */
  constructor(parent?: Shutdown) {
    this.#parent = parent
    this.#termination = parent ? parent.#termination : new Termination((notice) => this.io?.warn(notice))
    this.signal = this.#termination.signal
  }

  /** Registers a hook that runs, and is awaited, before an early termination. Returns a function that removes it. */
  addHook(hook: ShutdownHook): () => void {
    return this.#termination.add({hook})
  }

  /**
   * Like `addHook`, for a function that runs after all hooks, which may need what it releases. It does not keep `defer` from
   * letting its work finish.
   */
  addFinalHook(finalHook: ShutdownHook): () => void {
    return this.#termination.add({finalHook})
  }

  /** Never resolves once the final hooks have started, so that an interrupted command does not go on meanwhile. */
  async stopIfTerminating(): Promise<void> {
    if (this.#termination.isFinal) await new Promise(() => {})
  }

  /**
   * Registers a function that releases a resource, such as a tunnel, when the command ends, and returns one that
   * unregisters it. It does not run after a terminating signal, because the hooks may still need the resource.
   */
  addCleanup(cleanup: ShutdownHook): () => void {
    const removeFromParent = this.#parent?.addCleanup(cleanup)
    this.#cleanups.add(cleanup)
    return () => {
      removeFromParent?.()
      this.#cleanups.delete(cleanup)
    }
  }

  /** Runs the functions that this command and its nested commands have registered with `addCleanup`. */
  async cleanUp(): Promise<void> {
    await Promise.all([...this.#cleanups].map((cleanup) => cleanup()))
  }

  /**
   * Runs `work`, during which the first signal only aborts `signal` and prints `notice`, so that the changes in flight can
   * finish. A second SIGINT or SIGTERM terminates the process. Call `reraise` after the work.
   *
   * `addHook` takes precedence: while a hook is registered, as during a prompt, the first signal runs it and terminates.
   */
  async defer<T>(notice: string, work: () => Promise<T>): Promise<T> {
    const remove = this.#termination.add({deferralNotice: notice})
    try {
      return await work()
    } finally {
      remove()
    }
  }

  /**
   * Runs nested commands in `work`, and then `report`, which prints their captured output. If a signal ends the process
   * earlier, `report` runs after the shutdown hooks, and so can print what they have written. It never runs twice.
   */
  async withReport(work: () => Promise<void>, report: () => Promise<void>): Promise<void> {
    let reporting: Promise<void> | undefined
    const reportOnce = () => (reporting ??= report())
    const remove = this.#termination.add({report: reportOnce})
    await work().finally(remove)
    await reportOnce()
    this.reraise()
  }

  /**
   * If `defer` has intercepted a signal, raises it again, so that the shell sees that this signal has ended rmqctl.
   *
   * @throws AlreadyReported (128 plus the signal's number) instead in a nested command, because the enclosing command still
   *   has to print its output
   */
  reraise(): void {
    if (!this.signal.aborted) return
    if (this.#parent) throw this.createInterruption()
    this.#termination.raise(this.signal.reason)
  }

  /** Creates the error that ends a command silently after a signal, or after stdout has failed. */
  createInterruption(): AlreadyReported {
    return new AlreadyReported(this.signal.aborted ? toSignalExitCode(this.signal.reason) : exitCodes.output)
  }

  /** Makes the process exit when a write to stdout fails, as with a closed pipe or a full disk. Call it once. */
  watchOutput(): void {
    const onError = (error: Error) => this.failOutput(error)
    if (!process.stdout.isTTY && !isStdoutPiped()) process.stdout._write = this.#writeFully
    // Each copy of oclif adds a listener that throws, which would end the process before the hooks have finished.
    const stdout: EventEmitter = process.stdout
    stdout.on(errorMonitor, () => stdout.removeAllListeners('error').on('error', onError))
    stdout.on('error', onError)
    // An error on stderr cannot be reported anywhere.
    process.stderr.on('error', () => {})
  }

  /** Runs the shutdown hooks and exits, because stdout cannot be written. */
  failOutput({code = ''}: NodeJS.ErrnoException): void {
    this.#termination.exitAfterHooks(() => {
      if (code === 'EPIPE') process.exit(exitCodes.closedPipe)
      this.io?.alert(`Error: the output cannot be written: ${outputErrorReasons[code] ?? code}.`)
      process.exit(exitCodes.output)
    })
  }

  /**
   * Node.js would report success after a partial write to a file, as on a full disk. After an error, `done` is never
   * called, so that nothing more is written.
   */
  readonly #writeFully: NodeJS.WriteStream['_write'] = (chunk, _encoding, done) => {
    try {
      writeFileSync(1, chunk)
    } catch (error) {
      return this.failOutput(error as Error)
    }
    done()
  }
}

/** Whether stdout is a pipe or a socket, whose reader may exit before it has read all output. */
export function isStdoutPiped(): boolean {
  const stats = fstatSync(1)
  // On Windows, `isFIFO` and `isSocket` are always false.
  if (process.platform === 'win32') return !stats.isFile() && !stats.isCharacterDevice()
  return stats.isFIFO() || stats.isSocket()
}
