import type {Readable} from 'node:stream'
import {clock} from '../lib/clock.js'
import {toClause} from '../lib/text.js'
import {foldText} from './fold.js'
import {type Activity, ProgressLine} from './progress.js'
import {Redactor} from './redactor.js'
import {escapeForTerminal, escapeLineForTerminal, escapeStyledForTerminal, joinLines} from './terminal.js'

/**
 * How often a long wait may log its progress if `logsWaits` is set. The same line is repeated only after
 * `waitLogRepeatMs`.
 */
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
  /**
   * Whether rmqctl may add hints and formatting that rabbitmqctl does not print. True if the stream is a terminal and
   * rmqctl was not invoked under the name of a RabbitMQ CLI tool.
   */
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
  /**
   * Standard input. Access it only when needed: doing so makes a pipe non-blocking, also for other programs that share
   * it.
   */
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
  /** Whether rmqctl was invoked under the name of one of RabbitMQ's CLI tools. */
  isCompatibilityMode: boolean
  /** Whether the locale of the terminal lacks UTF-8. */
  isAscii: boolean
  showsProgress: boolean
  /**
   * Whether a long wait is reported in ordinary lines on stderr, because stderr cannot redraw a progress line, as in a CI
   * log.
   */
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
  /**
   * Whether the output may quote untrusted text, such as a definitions file or another user's shovel. `errorVerbatim`
   * and the formatters then escape control characters even if the output is piped.
   */
  hasUntrustedInput = false
  /** The `Io` of the process, for prompts and notices that must not be buffered. */
  readonly root: Io
  /** The view that is being redrawn in place, as with `top` or --watch, if any. Only the outermost `Io` (`root`) holds it. */
  liveView: LiveView | undefined
  readonly #streams: Streams
  readonly #warnings = new Set<string>()
  /**
   * When each progress message of a long wait was last written to stderr, by its text. Concurrent waits with the same text
   * are therefore logged once.
   */
  readonly #waitLogTimes = new Map<string, number>()
  #progress: ProgressLine | undefined
  #deferredLine: string | undefined

  /** @param parent the `Io` of the command that runs this one */
  constructor(
    streams: Streams,
    readonly options: IoOptions,
    parent?: Io,
  ) {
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

  /** Whether a user can respond to a prompt. */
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

  /**
   * Waits at most `timeoutMs` for pending writes to stdout to complete, so that output for a slow pipe does not pile up in
   * memory.
   */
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

  /**
   * Writes one line of prose to stdout. It is escaped, so that a newline in an object's name cannot forge another line,
   * and wrapped if `stdout.isInteractive` is true.
   */
  log(line: string): void {
    this.printRedacted(foldFor(this.stdout, joinLines([this.redactor.text(line)])))
  }

  /**
   * Writes lines of prose to stdout, redacted and escaped but not wrapped.
   *
   * @param hasStyles whether they may contain rmqctl's colours
   */
  printLines(lines: readonly string[], {hasStyles = false, redactor = this.redactor} = {}): void {
    const redacted = lines.map((line) => redactor.text(line))
    this.printRedacted(joinLines(redacted, hasStyles && this.stdout.hasColor))
  }

  /**
   * Writes a line to stdout without wrapping it. Use it for data, and for text that must match the output of RabbitMQ's
   * CLI tools. Secrets are redacted. Control characters are escaped only on a terminal.
   */
  logVerbatim(line: string): void {
    this.flushDeferredLine()
    this.writeRedacted(this.stdout, this.redactor.text(`${line}\n`))
  }

  /**
   * Writes a banner, such as `Listing queues ...`, to stdout. It is redacted, and wrapped and escaped only on a terminal.
   */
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

  /**
   * Writes a message to stderr. Unlike `warn`, it is never suppressed when rmqctl runs under a name such as `rabbitmqctl`.
   * Each line is escaped, so that a newline in an object's name cannot forge a line of output.
   */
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
   * Writes a warning to stderr. If rmqctl runs under the name of one of RabbitMQ's CLI tools, it writes only to a
   * terminal, because many scripts treat any text on stderr as an error or as part of the result.
   */
  warn(...lines: string[]): void {
    if (!this.options.isCompatibilityMode || this.stderr.isTTY) this.alert(...lines)
  }

  /**
   * Writes advice about a likely mistake to stderr, unless rmqctl runs under the name of one of RabbitMQ's CLI tools.
   */
  hint(line: string): void {
    if (!this.options.isCompatibilityMode) this.alert(line)
  }

  /**
   * Writes a warning to stderr, unless the same text has already been written for `scope`. By default, that means once per
   * rmqctl process. Pass a command's own `Io` to warn once per command, as for each line of a batch.
   */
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

  /**
   * Runs `task` and, if it takes long, reports the text of `describe`. With `showsProgress`, the text is shown on the
   * last line of the terminal. With `logsWaits`, it is written to stderr as ordinary lines, unless `kind` is `work`.
   */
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

/**
 * Returns a function that makes a heading bold if the stream supports colour, with the same escape sequences as
 * rabbitmqctl.
 */
export const bold = (stream: Output) => (heading: string) =>
  stream.hasColor ? `\u001b[1m${heading}\u001b[0m` : heading

/** Wraps text if the stream is interactive. Redact the text first, since a secret may contain spaces. */
export const foldFor = (stream: Output, text: string, indent = 0): string =>
  stream.isInteractive ? foldText(text, stream.columns || undefined, indent) : text
