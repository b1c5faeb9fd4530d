import type {Readable} from 'node:stream'
import {clock} from '../lib/clock.ts'
import {toClause} from '../lib/text.ts'
import {foldText} from './fold.ts'
import {type Activity, ProgressLine} from './progress.ts'
import {Redactor} from './redactor.ts'
import {escapeForTerminal, escapeLineForTerminal, escapeStyledForTerminal, joinLines} from './terminal.ts'

/** How often a long wait may log its progress. The same line is repeated only after `waitLogRepeatMs`. */
const waitLogIntervalMs = 5000
const waitLogRepeatMs = 29_000

/** Standard output or standard error, with its display capabilities. */
export interface Output {
  readonly isTTY: boolean
  /** The width of the terminal in characters, or `undefined` if it does not report its size. */
  readonly columns?: number | undefined
  readonly rows?: number | undefined
  /** The file descriptor, unless the stream is in memory. */
  readonly fd?: number | undefined
  /** Whether the stream is a terminal outside compatibility mode, so that rmqctl may add hints and formatting. */
  readonly isInteractive: boolean
  /** Whether text can be redrawn in place: true on a terminal, unless `TERM` is `dumb`, as in some editors. */
  readonly canRedraw: boolean
  readonly hasColor: boolean
  /** Whether output is held in memory, and is therefore lost if the process exits. */
  readonly isBuffered: boolean
  /** Writes without redaction or escaping. Use the methods of `Io` instead. Buffered output ignores `onWritten`. */
  write(chunk: string | Uint8Array, onWritten?: (error?: Error | null) => void): unknown
}

export type Input = Readable & {isTTY?: boolean}

export interface Streams {
  /** Access this only when needed: doing so makes a pipe non-blocking, also for other programs that share it. */
  readonly stdin: Input
  readonly stdout: Output
  readonly stderr: Output
}

/** Output that is redrawn in place, and so depends on what else is written to the terminal. */
export interface LiveView {
  /** Whether the view reads the keyboard, so that another program cannot prompt. */
  readonly readsKeys: boolean
  /** Runs a task in which another program may write to the terminal, and restores the view afterwards. */
  shareTerminal<T>(task: () => Promise<T>): Promise<T>
}

interface IoOptions {
  isCompatibilityMode: boolean
  /** Whether the locale of the terminal lacks UTF-8. */
  isAscii: boolean
  showsProgress: boolean
  /** Whether a long wait is reported in ordinary lines, because stderr cannot redraw a line, as in a CI log. */
  logsWaits: boolean
}

/**
 * The input and output of one command. It redacts the secrets known to `redactor` from text, and escapes control
 * characters on a terminal. The methods for rmqctl's own messages, such as `log` and `warn`, escape them even if the
 * output is piped.
 */
export class Io {
  readonly stdout: Output
  readonly stderr: Output
  /** Redacts the secrets of this command from its output. Each line of a batch and each profile has a separate redactor. */
  readonly redactor: Redactor
  /**
   * Redacts the secrets of a definitions file from the broker's error messages, which may quote a rejected request.
   * Unlike `redactor`, it is not applied to rmqctl's own warnings. A file could otherwise hide a warning by using the
   * warning's text as a password.
   */
  readonly requestRedactor: Redactor
  /** Whether the output may quote untrusted text, such as a definitions file. It is then escaped even in a pipe. */
  hasUntrustedInput = false
  /** The `Io` of the process, for prompts and notices that must not be buffered. */
  readonly root: Io
  /** The view that is being redrawn in place, as with `top` or --watch, if any. Only the outermost `Io` (`root`) holds it. */
  liveView: LiveView | undefined
  readonly #streams: Streams
  readonly #warnings = new Set<string>()
  /** When each text was last logged, so that concurrent waits with the same text are logged once. */
  readonly #waitLogTimes = new Map<string, number>()
  #progress: ProgressLine | undefined
  #deferredLine: string | undefined
  readonly options: IoOptions

  /** @param parent the `Io` of the command that runs this one */
  constructor(streams: Streams, options: IoOptions, parent?: Io) {
    this.options = options
    this.#streams = streams
    this.stdout = streams.stdout
    this.stderr = streams.stderr
    this.redactor = new Redactor(parent?.redactor)
    this.requestRedactor = new Redactor(parent?.requestRedactor)
    this.root = parent?.root ?? this
  }

  get stdin(): Input {
    return this.#streams.stdin
  }

  get canPrompt(): boolean {
    return this.root.stdin.isTTY === true && this.root.stderr.isTTY
  }

  /** Writes formatted text to stdout. On a terminal it may contain rmqctl's colours. */
  print(text: string): void {
    this.printRedacted(this.redactor.text(text))
  }

  /** Writes serialised output to stdout, without redacting it again. On a terminal, control characters are escaped. */
  printRedacted(text: string): void {
    this.flushDeferredLine()
    this.#write(this.stdout, this.stdout.isTTY ? escapeStyledForTerminal(text) : text)
  }

  /** Waits at most `timeoutMs` for pending writes to stdout, so that output for a slow pipe does not pile up. */
  async drain(timeoutMs: number): Promise<void> {
    if (this.stdout.isBuffered) return
    let cancelTimer = () => {}
    await new Promise<void>((resolve) => {
      cancelTimer = clock.setTimer(resolve, timeoutMs)
      this.stdout.write('', () => resolve())
    })
    cancelTimer()
  }

  /** Writes bytes to stdout unchanged, or escaped on a terminal. */
  printBytes(bytes: Buffer): void {
    this.flushDeferredLine()
    if (this.stdout.isTTY) this.writeRedacted(this.stdout, bytes.toString())
    else this.#write(this.stdout, bytes)
  }

  /** Writes a line of prose to stdout, wrapped if interactive. It is escaped, so that a name cannot forge a line. */
  log(line: string): void {
    this.printRedacted(foldFor(this.stdout, joinLines([this.redactor.text(line)])))
  }

  /** Writes lines of prose to stdout, redacted and escaped but not wrapped. `hasStyles` keeps rmqctl's colours. */
  printLines(lines: readonly string[], {hasStyles = false, redactor = this.redactor} = {}): void {
    const redacted = lines.map((line) => redactor.text(line))
    this.printRedacted(joinLines(redacted, hasStyles && this.stdout.hasColor))
  }

  /** Writes data, or text that must match a CLI tool, to stdout: redacted, unwrapped, escaped only on a terminal. */
  logVerbatim(line: string): void {
    this.flushDeferredLine()
    this.writeRedacted(this.stdout, this.redactor.text(`${line}\n`))
  }

  /** Writes a banner, such as `Listing queues ...`, to stdout. It is wrapped and escaped only on a terminal. */
  logBanner(line: string): void {
    this.flushDeferredLine()
    this.writeRedacted(this.stdout, foldFor(this.stdout, this.redactor.text(`${line}\n`)))
  }

  /**
   * Writes an error message to stderr, redacted. It is wrapped if `stderr.isInteractive` is true, and escaped on any
   * terminal. In a pipe, it is escaped only if it may quote untrusted input.
   *
   * @param usage text to append, which may have bold headings
   */
  errorVerbatim(message: string, usage = ''): void {
    const redacted = this.redactor.text(message)
    this.#writeError(this.hasUntrustedInput ? escapeLineForTerminal(redacted) : redacted, usage)
  }

  /** Writes to stderr, even in compatibility mode. Each line is escaped, so that a name cannot forge a line. */
  alert(...lines: string[]): void {
    this.#writeError(lines.map((line) => escapeLineForTerminal(this.redactor.text(line))).join('\n'))
  }

  #writeError(text: string, usage = ''): void {
    const {stderr} = this
    const folded = foldFor(stderr, text)
    this.flushDeferredLine()
    this.#write(
      stderr,
      stderr.isTTY ? `${escapeForTerminal(folded)}${escapeStyledForTerminal(usage)}\n` : `${text}${usage}\n`,
    )
  }

  /**
   * Writes a warning to stderr. In compatibility mode, it writes only to a terminal, because many scripts treat any
   * text on stderr as an error or as part of the result.
   */
  warn(...lines: string[]): void {
    if (!this.options.isCompatibilityMode || this.stderr.isTTY) this.alert(...lines)
  }

  /** Writes advice about a likely mistake to stderr, except in compatibility mode. */
  hint(line: string): void {
    if (!this.options.isCompatibilityMode) this.alert(line)
  }

  /** Writes a warning once per `scope`, by default the process. Pass a command's own `Io` to warn once per command. */
  warnOnce(message: string, scope: Io = this.root): void {
    if (!scope.#warnings.has(message)) this.warn(message)
    scope.#warnings.add(message)
  }

  /** Writes to the stderr of the process immediately, even if the output of this command is buffered. */
  notify(text: string): void {
    this.root.writeRedacted(this.root.stderr, this.redactor.text(text))
  }

  /** Writes text that is already redacted, such as the output of a nested command. */
  writeRedacted(stream: Output, text: string): void {
    this.#write(stream, stream.isTTY ? escapeForTerminal(text) : text)
  }

  /** Holds back a banner line until just before the next output. `undefined` discards a line that is held back. */
  deferLine(line: string | undefined): void {
    this.#deferredLine = line
  }

  flushDeferredLine(): void {
    const line = this.#deferredLine
    this.#deferredLine = undefined
    if (line !== undefined) this.logBanner(line)
  }

  /** Runs `task` and, if it takes long, reports the text of `describe`, as `showsProgress` and `logsWaits` specify. */
  async withProgress<T>({kind, describe}: Activity, task: () => Promise<T>): Promise<T> {
    if (this.options.logsWaits && kind !== 'work') return this.#logWait(describe, task)
    if (!this.options.showsProgress) return task()
    this.root.#progress ??= new ProgressLine(this.root.stderr)
    return this.root.#progress.track({kind, describe: () => this.redactor.text(describe())}, task)
  }

  /** Clears the progress line and shows no further progress. Called before a full-screen view, such as `top`, opens. */
  stopProgress(): void {
    this.options.showsProgress = false
    this.root.#progress?.dismiss()
  }

  async #logWait<T>(describe: () => string, task: () => Promise<T>): Promise<T> {
    const startedAt = Date.now()
    const log = () => {
      const text = escapeLineForTerminal(toClause(this.redactor.text(describe())).replaceAll('\n', ' '))
      if (text === '' || Date.now() - (this.root.#waitLogTimes.get(text) ?? 0) < waitLogRepeatMs) return
      this.root.#waitLogTimes.set(text, Date.now())
      this.notify(`${text} (${Math.round((Date.now() - startedAt) / 1000)} s)\n`)
    }
    const timer = setInterval(log, waitLogIntervalMs).unref()
    try {
      return await task()
    } finally {
      clearInterval(timer)
    }
  }

  #write(stream: Output, chunk: string | Uint8Array): void {
    if (chunk.length === 0) return
    this.#progress?.clearBefore(stream.isTTY, chunk)
    stream.write(chunk)
  }
}

/** Returns a function that makes a heading bold if the stream has colour, with rabbitmqctl's escape sequences. */
export const bold = (stream: Output) => (heading: string) =>
  stream.hasColor ? `\u001b[1m${heading}\u001b[0m` : heading

/** Wraps text if the stream is interactive. Redact the text first, since a secret may contain spaces. */
export const foldFor = (stream: Output, text: string, indent = 0): string =>
  stream.isInteractive ? foldText(text, stream.columns || undefined, indent) : text
