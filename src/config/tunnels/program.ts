/** Runs ssh and kubectl so that they never outlive rmqctl, and turns their failures into errors. */

import type {ChildProcess} from 'node:child_process'
import {clock} from '../../lib/clock.ts'
import {ConfigError, LoginRefused, TimedOut, ToolError} from '../../lib/errors.ts'
import {pluralize, toClause} from '../../lib/text.ts'
import type {Context} from '../../output/context.ts'
import {checkExecutable, spawnProgram, withoutOwnVariables} from '../executables.ts'

export interface TunnelProgram {
  name: string
  /** The flag, variable or profile key that makes rmqctl run ssh or kubectl, such as `--ssh`. Error messages name it. */
  source: string
  /** How long to wait for the result or the tunnel, in seconds. The default and maximum, 60, allows for a prompt. */
  timeout: number | undefined
  /** Matches a line on stderr that reports a refused login or a missing permission, for LoginRefused (77). */
  denied: RegExp
  /** Matches a line on stderr that reports a configuration error, for ConfigError (78). */
  misconfigured: RegExp
}

export interface RunOptions {
  args: readonly string[]
  /** What the run is for, such as `read its configuration`. It follows "kubectl cannot" or "ssh cannot" in errors. */
  purpose: string
  /** Whether the program gets its own session: it then cannot prompt on the terminal, and does not receive Ctrl-C. */
  isDetached?: boolean
  /** Matches a line on stderr after which the program keeps running, but no longer works. */
  broken?: RegExp
  /** Advice, as a clause, to append to an error line of the program that matches `pattern`. */
  advice?: {pattern: RegExp; text: string}
}

const maxTimeout = 60
/** After this time, the program may be waiting for the user, so its stderr is shown on a terminal. */
const showOutputAfterMs = 2000
/** How long to wait for an exit after SIGTERM, and for child processes to close the pipes they inherited. */
const graceMs = 1000

/**
 * A shell script that runs ssh or kubectl so that it cannot outlive rmqctl. A background process waits for the stdin pipe
 * from rmqctl to close, which happens even after SIGKILL or a crash. It then terminates the program and its children, such
 * as a ProxyCommand. The script ignores SIGINT and ssh inherits that, so the tunnel stays open while rmqctl finishes its
 * work after Ctrl-C. Windows needs no script, because Node.js puts child processes into a job object.
 */
const launcher = `trap '' INT QUIT
exec 3<&0 </dev/null
terminate() {
  for child in $(pgrep -P "$1"); do terminate "$child"; done
  kill -TERM "$1"; kill -CONT "$1"
}
({ read -r _ <&3; terminate $$; kill -TERM -$$; } >/dev/null 2>&1 &)
exec "$@" 3<&-`

/** One child process of ssh or kubectl. The constructor starts it. */
export class ProgramRun {
  isRunning = true
  /** Resolves to the exit code, or to `null` after a signal. */
  readonly #exit: Promise<number | null>
  readonly #child: ChildProcess
  readonly #context: Context
  readonly #program: TunnelProgram
  readonly #options: RunOptions
  #stdout = ''
  #lines: Array<{text: string; atMs: number}> = []
  #onOutput: (() => void) | undefined
  #showsLines = false

  /** @throws ConfigError (78) if the program is not installed */
  constructor(context: Context, program: TunnelProgram, options: RunOptions) {
    this.#context = context
    this.#program = program
    this.#options = options
    const {name, source} = program
    const env = withoutOwnVariables(context.env)
    checkExecutable(env, name, name, source)
    this.#child =
      process.platform === 'win32'
        ? spawnProgram(name, options.args, {env, stdio: ['ignore', 'pipe', 'pipe']})
        : spawnProgram('/bin/sh', ['-c', launcher, 'sh', name, ...options.args], {env, detached: options.isDetached})
    this.#child.stdout?.setEncoding('utf8').on('data', (text: string) => {
      if (this.#onOutput) this.#stdout += text
      this.#onOutput?.()
    })
    let partialLine = ''
    this.#child.stderr?.setEncoding('utf8').on('data', (text: string) => {
      const lines = (partialLine + text).split(/\r?\n/)
      partialLine = lines.pop() ?? ''
      for (const line of lines) this.#addLine(line)
    })
    const removeCleanup = context.shutdown.addCleanup(() => this.stop())
    this.#exit = this.#waitForExit().finally(() => {
      this.#addLine(partialLine)
      removeCleanup()
    })
  }

  /**
   * Returns stdout once it matches `pattern` or, without one, once the program has succeeded.
   *
   * @throws LoginRefused (77), ConfigError (78), TimedOut (75) or ToolError (69), with the program's own reason
   */
  async waitForOutput(pattern?: RegExp): Promise<string> {
    const {io} = this.#context
    const seconds = Math.min(this.#program.timeout || maxTimeout, maxTimeout)
    const cancelTimers = [clock.setTimer(() => this.#showLines(), showOutputAfterMs)]
    const wait = () =>
      new Promise<'ready' | 'timeout' | 'failed'>((resolve) => {
        cancelTimers.push(clock.setTimer(() => resolve('timeout'), seconds * 1000))
        // A line that was written to stderr earlier is read in the same iteration of the event loop.
        this.#onOutput = () => pattern?.test(this.#stdout) && setImmediate(() => this.isRunning && resolve('ready'))
        void this.#exit.then((code) => resolve(code === 0 && !pattern ? 'ready' : 'failed'))
      })
    const outcome = await (io.root.liveView?.shareTerminal(wait) ?? wait())
    for (const cancel of cancelTimers) cancel()
    this.#onOutput = undefined
    this.#showsLines = false
    if (outcome === 'ready') return this.#stdout
    await this.stop()
    throw this.#createError(outcome === 'timeout' ? seconds : undefined)
  }

  /** Returns the first line that the program has written to stderr since `startMs`, a value of `clock.now()`. */
  async findLineSince(startMs: number): Promise<string | undefined> {
    // The program logs a failure before it closes the socket, but Node.js may read the socket first.
    await new Promise((resolve) => setImmediate(resolve))
    return this.#lines.find(({atMs}) => atMs >= startMs)?.text
  }

  /** Sends SIGCONT. While the program is suspended, its local port accepts connections but forwards nothing. */
  resume(): void {
    if (process.platform !== 'win32') this.#child.kill('SIGCONT')
  }

  async stop(): Promise<void> {
    this.isRunning = false
    if (this.#child.stdin) this.#child.stdin.destroy()
    else this.#child.kill()
    const cancel = clock.setTimer(() => this.#child.kill('SIGKILL'), graceMs)
    await this.#exit
    cancel()
  }

  #waitForExit(): Promise<number | null> {
    return new Promise((resolve) => {
      let cancelTimer = () => {}
      this.#child.on('exit', (code) => {
        this.isRunning = false
        cancelTimer = clock.setTimer(() => resolve(code), graceMs)
      })
      this.#child.on('error', (error) => this.#addLine(error.message))
      this.#child.on('close', (code) => {
        this.isRunning = false
        cancelTimer()
        resolve(code)
      })
    })
  }

  #addLine(line: string): void {
    // kubectl's log lines begin with a level, a time, a process ID and a source location.
    const text = line.replace(/^[EWI]\d{4} [\d:.]+ +\d+ \S+\] ("Unhandled Error" err=)?/, '').trim()
    if (!/\w/.test(text)) return
    this.#lines = [...this.#lines.slice(-49), {text, atMs: clock.now()}]
    if (this.#showsLines) this.#context.io.notify(`${text}\n`)
    if (this.#options.broken?.test(text)) void this.stop()
  }

  #showLines(): void {
    const {io} = this.#context
    this.#showsLines = io.root.stderr.isTTY
    if (this.#showsLines) for (const {text} of this.#lines) io.notify(`${text}\n`)
  }

  /** @param seconds the timeout, if it has expired */
  #createError(seconds: number | undefined): ToolError {
    const {name, denied, misconfigured} = this.#program
    const summary = `${name} cannot ${this.#options.purpose}`
    const lines = this.#lines.map(({text}) => toClause(text))
    const {advice} = this.#options
    const explain = (line: string) => {
      const text = advice?.pattern.test(line) ? `${line}; ${advice.text}` : line
      return {summary, detail: text.endsWith('?') ? text : `${text}.`}
    }
    const denial = lines.findLast((line) => denied.test(line))
    const mistake = lines.find((line) => misconfigured.test(line))
    if (mistake) return new ConfigError(explain(mistake))
    if (denial) return new LoginRefused(explain(denial))
    // A jump host's ssh reports the reason, and the other one only that the connection was closed.
    const reason = lines.findLast((line) => !/^(kex_exchange_identification|Connection closed by UNKNOWN)/.test(line))
    if (seconds === undefined) return new ToolError(explain(reason ?? 'it exited without a reason'), 'unavailable')
    return new TimedOut('connect', {
      summary: `${summary} within ${pluralize(seconds, 'second')}`,
      detail: reason && `${reason}.`,
    })
  }
}
