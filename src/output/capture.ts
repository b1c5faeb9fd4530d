import {AsyncLocalStorage} from 'node:async_hooks'
import {Readable} from 'node:stream'

import {Redactor} from './redactor.js'
import {type Output, redactor, redirect, type Streams} from './streams.js'

/** Collects the output of a command instead of printing it. Standard input is empty. */
export class Capture implements Streams {
  readonly #chunks: Uint8Array[] = []
  err = ''
  readonly redactor = new Redactor(redactor())
  readonly stdout: Output
  readonly stderr: Output = {isTTY: false, isPlain: true, isBuffered: true, write: (text) => (this.err += text)}

  /** @param target the stream that the output is printed on later: it is laid out for that, but without colours */
  constructor({isTTY, columns}: Pick<Output, 'isTTY' | 'columns'> = {isTTY: false}) {
    const write = (chunk: string | Uint8Array) => this.#chunks.push(Buffer.from(chunk))
    this.stdout = {isTTY, isPlain: true, isBuffered: true, columns, write}
  }

  /** What was written to stdout, byte for byte. */
  get bytes(): Buffer {
    return Buffer.concat(this.#chunks)
  }

  /** The same as text, for commands that print no payloads. */
  get out(): string {
    return this.bytes.toString()
  }

  get stdin(): Readable {
    return Readable.from([])
  }
}

const storage = new AsyncLocalStorage<Capture>()

/** Runs a function and sends its output to `capture`. */
export function captured<T>(capture: Capture, run: () => Promise<T>): Promise<T> {
  redirect(() => storage.getStore())
  return storage.run(capture, run)
}
