import {Readable} from 'node:stream'

import type {Context} from './context.ts'
import {type Input, Io, type Output} from './io.ts'
import {Shutdown} from './signals.ts'

interface CaptureOptions {
  /** The stream on which the output will be printed. The nested command formats for it, but without colours. */
  target?: Output
  /** Opens standard input, which is empty by default. */
  openStdin?: () => Input
}

const pipeCapabilities = {isTTY: false, isInteractive: false, canRedraw: false}

/** Buffers the output of a command that runs inside another one, such as a line of `batch` or a refresh of --watch. */
export class Capture {
  readonly context: Context
  stderr = ''
  readonly #chunks: Uint8Array[] = []

  constructor(parent: Context, {target, openStdin = () => Readable.from([])}: CaptureOptions = {}) {
    const bufferCapabilities = {hasColor: false, isBuffered: true}
    const streams = {
      get stdin() {
        return openStdin()
      },
      stdout: {
        ...pipeCapabilities,
        ...target,
        ...bufferCapabilities,
        write: (chunk) => this.#chunks.push(Buffer.from(chunk)),
      } as Output,
      stderr: {...pipeCapabilities, ...bufferCapabilities, write: (text) => (this.stderr += text)} as Output,
    }
    const io = new Io(streams, parent.io.options, parent.io)
    const shutdown = new Shutdown(parent.shutdown)
    this.context = {io, env: parent.env, signal: shutdown.signal, shutdown}
  }

  get bytes(): Buffer {
    return Buffer.concat(this.#chunks)
  }

  /** The output decoded as UTF-8, for commands that print no payloads. */
  get stdout(): string {
    return this.bytes.toString()
  }
}

/** Holds back the output of nested commands, so that it can be printed later exactly as they would have printed it. */
export class DeferredOutput {
  readonly context: Context
  readonly #writes: {text: string; isStderr: boolean}[] = []
  readonly #io: Io

  constructor(parent: Context) {
    const {io} = parent
    this.#io = io
    const defer = (stream: Output): Output => ({
      ...stream,
      isBuffered: true,
      write: (chunk) => this.#writes.push({text: `${chunk}`, isStderr: stream === io.stderr}),
    })
    const [stdout, stderr] = [defer(io.stdout), defer(io.stderr)]
    this.context = {...parent, io: new Io({stdin: Readable.from([]), stdout, stderr}, io.options, io)}
  }

  /** Prints and empties the buffer. Texts on stderr are skipped if `messages` has them, and otherwise added to it. */
  flush(messages: Set<string>): void {
    for (const {text, isStderr} of this.#writes.splice(0)) {
      if (!isStderr) this.#io.printRedacted(text)
      else if (!messages.has(text)) this.#io.writeRedacted(this.#io.stderr, text)
      if (isStderr) messages.add(text)
    }
  }
}
