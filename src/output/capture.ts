import {Readable} from 'node:stream'

import type {Context} from './context.js'
import {type Input, Io, type Output} from './io.js'

interface CaptureOptions {
  /** The stream that the output is printed on later. It is laid out for that stream, but without colours. */
  target?: Output
  /** Opens standard input, which is empty by default. */
  openStdin?: () => Input
}

const pipe = {isTTY: false, isInteractive: false, canRedraw: false}

/** Buffers the output of a nested command. */
export class Capture {
  /** The context to run the command in. */
  readonly context: Context
  stderr = ''
  readonly #chunks: Uint8Array[] = []

  constructor(parent: Context, {target, openStdin = () => Readable.from([])}: CaptureOptions = {}) {
    const buffered = {hasColor: false, isBuffered: true}
    const streams = {
      get stdin() {
        return openStdin()
      },
      stdout: {...pipe, ...target, ...buffered, write: (chunk) => this.#chunks.push(Buffer.from(chunk))} as Output,
      stderr: {...pipe, ...buffered, write: (text) => (this.stderr += text)} as Output,
    }
    this.context = {...parent, io: new Io(streams, parent.io.options, parent.io)}
  }

  /** What was written to stdout, byte for byte. */
  get bytes(): Buffer {
    return Buffer.concat(this.#chunks)
  }

  /** The same as text, for commands that print no payloads. */
  get stdout(): string {
    return this.bytes.toString()
  }
}
