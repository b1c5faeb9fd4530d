import {type EventEmitter, errorMonitor} from 'node:events'
import {fstatSync, writeFileSync} from 'node:fs'
import {constants} from 'node:os'
import {AlreadyReported, exitCodes} from '../lib/errors.js'

export const terminationSignals = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const

type ShutdownHook = () => void | Promise<void>
type HookOrder = 'first' | 'last'

const outputErrorReasons: Record<string, string> = {
  ENOSPC: 'no space is left on the device',
  EDQUOT: 'the disk quota is exceeded',
  EFBIG: 'the file is too large',
  EIO: 'the terminal or device is gone',
}

/**
 * Terminates the process early: after a signal, or when stdout cannot be written. It listens for signals only while a hook
 * is registered or `defer` is in effect, because a listener prevents Ctrl-C from interrupting a busy event loop.
 */
export class Shutdown {
  readonly #hooks = new Map<ShutdownHook, HookOrder>()
  readonly #cleanups = new Set<ShutdownHook>()
  readonly #controller = new AbortController()
  readonly signal = this.#controller.signal
  /** Prints why stdout cannot be written. `createContext` sets it to a function that writes to stderr. */
  reportError = (_message: string) => {}
  readonly #parent: Shutdown | undefined
  #isDeferring = false

  /**
   * Creates the shutdown handling of one command.
   *
   * @param parent the `Shutdown` of the enclosing command, such as `batch`. Hooks are registered there. The abort
   *   `signal` is not shared, so that a line of an interrupted batch finishes, unless it calls `defer` itself.
   */
  constructor(parent?: Shutdown) {
    this.#parent = parent
  }

  /**
   * Registers a shutdown hook, which runs before the process terminates early. If it returns a promise, the process
   * waits for it.
   *
   * @param order `last` runs the hook after the others have finished. A command such as `batch` needs that to print what
   *   the hooks of its nested commands have written to their `Capture`.
   * @returns a function that removes the hook
   */
  addHook(hook: ShutdownHook, order: HookOrder = 'first'): () => void {
    if (this.#parent) return this.#parent.addHook(hook, order)
    if (this.#hooks.size === 0) for (const name of terminationSignals) process.on(name, this.#onSignal)
    this.#hooks.set(hook, order)
    return () => {
      this.#hooks.delete(hook)
      if (this.#hooks.size === 0) this.#stopListening()
    }
  }

  /**
   * Registers a function that releases a resource, such as an SSH tunnel, when the command has ended. It does not run when a
   * signal terminates rmqctl, because the functions registered with `addHook` run then and may still need the resource.
   *
   * @returns a function that unregisters `cleanup`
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
   * Makes the first termination signal abort `signal` instead of terminating the process, so that the work in flight can
   * finish. A second signal terminates the process. Call `reraise` after the work.
   *
   * `addHook` takes precedence: while a hook is registered, as during a prompt, the first signal runs it and terminates.
   *
   * @returns a function that cancels the deferral
   */
  defer(onAbort: () => void): () => void {
    const abort = (name: NodeJS.Signals) => {
      cancel()
      this.#controller.abort(name)
      onAbort()
    }
    const cancel = () => {
      this.#isDeferring = false
      for (const name of terminationSignals) process.off(name, abort)
    }
    for (const name of terminationSignals) process.on(name, abort)
    this.#isDeferring = true
    // The enclosing command may have received the signal while this command was still preparing its work.
    if (this.#parent?.signal.aborted) abort(this.#parent.signal.reason)
    return cancel
  }

  /** Whether `defer` is in effect, and has not intercepted a signal yet. */
  get isDeferring(): boolean {
    return this.#isDeferring
  }

  /**
   * If `defer` has intercepted a signal, raises it again, so that the shell sees that this signal has ended
   * rmqctl.
   *
   * @throws AlreadyReported (128 plus the signal's number) instead, if the enclosing command, such as `batch`, has deferred
   *   the signal too. That command still has to print this command's output.
   */
  reraise(): void {
    if (!this.signal.aborted) return
    if (this.#parent?.signal.aborted) throw new AlreadyReported(toSignalExitCode(this.signal.reason))
    raiseSignal(this.signal.reason)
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
    this.#runHooks(() => {
      if (code === 'EPIPE') process.exit(exitCodes.closedPipe)
      this.reportError(`Error: the output cannot be written: ${outputErrorReasons[code] ?? code}.`)
      process.exit(exitCodes.output)
    })
  }

  readonly #onSignal = (name: NodeJS.Signals): void => {
    // A callback of `defer` may have removed the last hook in response to this signal.
    if (this.#hooks.size === 0 && this.signal.aborted) return
    // A second signal terminates the process immediately.
    this.#stopListening()
    this.#runHooks(() => raiseSignal(name))
  }

  #stopListening(): void {
    for (const name of terminationSignals) process.off(name, this.#onSignal)
  }

  #runHooks(exit: () => void): void {
    const hooks = [...this.#hooks]
    this.#hooks.clear()
    const select = (selected: HookOrder) => hooks.filter(([, order]) => order === selected).map(([hook]) => hook)
    runHooks(select('first'), () => runHooks(select('last'), exit))
  }

  /**
   * Writes a whole chunk to stdout when that is redirected to a file. Node.js itself would report success after a partial
   * write, as on a full disk. An error starts the shutdown, and `done` is never called, so nothing more is written.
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

/** Runs shutdown hooks, and then `next`. Unless a hook returns a promise, no other code can run in between. */
function runHooks(hooks: readonly ShutdownHook[], next: () => void): void {
  const pending = hooks.map((hook) => hook()).filter((result) => result instanceof Promise)
  if (pending.length === 0) next()
  else void Promise.allSettled(pending).then(next)
}

/** Whether stdout is a pipe or a socket, whose reader may exit before it has read all output. */
export function isStdoutPiped(): boolean {
  const stats = fstatSync(1)
  // On Windows, `isFIFO` and `isSocket` are always false.
  if (process.platform === 'win32') return !stats.isFile() && !stats.isCharacterDevice()
  return stats.isFIFO() || stats.isSocket()
}

/**
 * Sends a signal to this process. On Windows, `process.kill` would throw, or exit with 1 and skip the shutdown hooks. So on
 * Windows this function calls the signal's listeners directly. If there are none, it exits with 128 plus the signal's
 * number, as a POSIX shell would report.
 */
export function raiseSignal(name: NodeJS.Signals): void {
  if (process.platform !== 'win32') process.kill(process.pid, name)
  else if (!process.emit(name, name)) process.exit(toSignalExitCode(name))
}

const toSignalExitCode = (name: NodeJS.Signals) => 128 + constants.signals[name]
