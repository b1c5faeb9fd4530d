import type {Readable} from 'node:stream'

import type {Activity, ProgressLine} from './progress.js'
import {Redactor} from './redactor.js'
import {fold, forTerminal, styledForTerminal} from './terminal.js'

/** Standard output or standard error, with what it can display. */
export interface Output {
  readonly isTTY: boolean
  /** The width of a terminal. Some terminals do not report it. */
  readonly columns?: number | undefined
  /** Whether it is a terminal outside compatibility mode. rmqctl may then print more than rabbitmqctl does. */
  readonly isInteractive: boolean
  /** Whether text can be redrawn in place. Editors and simple consoles set TERM=dumb. */
  readonly canRedraw: boolean
  readonly hasColor: boolean
  /** Whether what is written stays in memory, so that it is lost if the process ends. */
  readonly isBuffered: boolean
  /** Writes without redaction or escaping. Use the methods of `Io` instead. */
  write(chunk: string | Uint8Array): unknown
}

export type Input = Readable & {isTTY?: boolean}

export interface Streams {
  /** Read it only when needed: that makes a pipe non-blocking, also for the programs that share it. */
  readonly stdin: Input
  readonly stdout: Output
  readonly stderr: Output
}

interface IoOptions {
  /** Whether rmqctl was called by the name of one of RabbitMQ's CLI tools. */
  isCompatibilityMode: boolean
  /** Whether the locale of the terminal lacks UTF-8. */
  isAscii: boolean
  showsProgress: boolean
}

/**
 * The input and output of one command. All text passes through here, so that secrets are redacted, and control characters
 * are escaped on a terminal.
 */
export class Io {
  readonly stdout: Output
  readonly stderr: Output
  /** The secrets of this command. Each line of a batch and each profile has its own. */
  readonly redactor: Redactor
  /** The `Io` of the process, for prompts and notices that must not be buffered. */
  readonly root: Io
  readonly #streams: Streams
  readonly #warnings = new Set<string>()
  #progress: ProgressLine | undefined
  #deferredLine: string | undefined

  /** @param parent that of the command which runs this one */
  constructor(
    streams: Streams,
    readonly options: IoOptions,
    parent?: Io,
  ) {
    this.#streams = streams
    this.stdout = streams.stdout
    this.stderr = streams.stderr
    this.redactor = new Redactor(parent?.redactor)
    this.root = parent?.root ?? this
  }

  get stdin(): Input {
    return this.#streams.stdin
  }

  /** Whether a person can respond to a prompt. */
  get canPrompt(): boolean {
    return this.root.stdin.isTTY === true && this.root.stderr.isTTY
  }

  /** Writes formatted text to stdout. On a terminal it may contain rmqctl's colours. */
  print(text: string): void {
    this.printRedacted(this.redactor.text(text))
  }

  /** Like `print`, for serialized output whose values were redacted before. */
  printRedacted(text: string): void {
    this.flushDeferredLine()
    this.#send(this.stdout, this.stdout.isTTY ? styledForTerminal(text) : text)
  }

  /** Writes bytes to stdout unchanged, or escaped on a terminal. */
  printBytes(bytes: Buffer): void {
    this.flushDeferredLine()
    if (this.stdout.isTTY) this.writeRedacted(this.stdout, bytes.toString())
    else this.#send(this.stdout, bytes)
  }

  /** Writes one line to stdout, such as a banner. */
  log(line: string): void {
    this.flushDeferredLine()
    this.writeRedacted(this.stdout, this.redactor.text(`${line}\n`))
  }

  /** Writes a message to stderr. @param usage text to append, which may have bold headings */
  error(message: string, usage = ''): void {
    const {stderr} = this
    const text = this.redactor.text(message)
    const folded = stderr.isInteractive ? fold(text, stderr.columns || undefined) : text
    this.flushDeferredLine()
    this.#send(stderr, stderr.isTTY ? `${forTerminal(folded)}${styledForTerminal(usage)}\n` : `${text}${usage}\n`)
  }

  /**
   * Writes a warning or a note to stderr. In compatibility mode only a terminal gets it, because many scripts treat any text
   * on stderr as an error or as part of the result.
   */
  warn(message: string): void {
    if (!this.options.isCompatibilityMode || this.stderr.isTTY) this.error(message)
  }

  /** Like `warn`, but once for the whole process. */
  warnOnce(message: string): void {
    if (!this.root.#warnings.has(message)) this.warn(message)
    this.root.#warnings.add(message)
  }

  /** Writes to the stderr of the process at once, even if the output of this command is buffered. */
  notify(text: string): void {
    this.root.writeRedacted(this.root.stderr, this.redactor.text(text))
  }

  /** Writes text that was redacted already, such as the output of a nested command. */
  writeRedacted(stream: Output, text: string): void {
    this.#send(stream, stream.isTTY ? forTerminal(text) : text)
  }

  /** Holds a line back until the next output. `undefined` discards it. */
  deferLine(line: string | undefined): void {
    this.#deferredLine = line
  }

  flushDeferredLine(): void {
    const line = this.#deferredLine
    this.#deferredLine = undefined
    if (line !== undefined) this.log(line)
  }

  /** Runs `work`, and describes it on the last line of the terminal if it takes long. */
  async withProgress<T>({kind, describe}: Activity, work: () => Promise<T>): Promise<T> {
    if (!this.options.showsProgress) return work()
    const {ProgressLine} = await import('./progress.js')
    this.root.#progress ??= new ProgressLine(this.root.stderr)
    return this.root.#progress.track({kind, describe: () => this.redactor.text(describe())}, work)
  }

  #send(stream: Output, chunk: string | Uint8Array): void {
    if (chunk.length === 0) return
    this.#progress?.clearBefore(stream.isTTY, chunk)
    stream.write(chunk)
  }
}

/** Makes a heading bold if the stream shows colours, with the same bytes as rabbitmqctl. */
export const bold = (stream: Output) => (heading: string) =>
  stream.hasColor ? `\u001b[1m${heading}\u001b[0m` : heading
