import {writeFileSync} from 'node:fs'

import {type Exit, exitCodes, ToolError} from '../lib/errors.js'
import {complain, isPiped} from './streams.js'

const signals = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const

/** Functions to call before the program ends early. */
const endings = new Set<Ending>()

type Ending = () => void | Promise<void>

/**
 * Calls a function if the program is interrupted by a signal or because its output is closed. The program then ends as
 * usual, after all promises that the functions return.
 *
 * @returns a function that cancels this
 */
export function whenInterrupted(ending: Ending): () => void {
  if (endings.size === 0) for (const signal of signals) process.on(signal, interrupt)
  endings.add(ending)
  return () => {
    endings.delete(ending)
    if (endings.size === 0) for (const signal of signals) process.off(signal, interrupt)
  }
}

/** Ends with the signal itself, so that the shell sees which one it was. */
function interrupt(signal: NodeJS.Signals): void {
  // A second signal ends the program at once.
  for (const each of signals) process.off(each, interrupt)
  finish(() => process.kill(process.pid, signal))
}

/** @param end ends the program */
function finish(end: () => void): void {
  const promises = [...endings].map((ending) => ending()).filter((promise) => promise instanceof Promise)
  endings.clear()
  if (promises.length === 0) end()
  else void Promise.allSettled(promises).then(end)
}

/** Lets the work under way finish after the first SIGINT or SIGTERM. The second one ends the program. */
export class Interrupt {
  name: NodeJS.Signals | undefined
  readonly #listen = (name: NodeJS.Signals) => {
    this.name = name
    this.release()
    this.tell()
  }

  constructor(private readonly tell: () => void) {
    for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, this.#listen)
  }

  release(): void {
    for (const signal of ['SIGINT', 'SIGTERM']) process.off(signal, this.#listen)
  }

  /** Ends the program by the same signal, so that a shell sees why it ended. */
  end(): void {
    if (this.name) process.kill(process.pid, this.name)
  }
}

let isGuarded = false

/** Ends the program if nobody reads its output any more, or if the disk is full. */
export function guardOutput(): void {
  if (isGuarded) return
  isGuarded = true
  if (!process.stdout.isTTY && !isPiped()) process.stdout._write = writeWhole
  process.stdout.on('error', endForOutput)
  // Nobody reads stderr any more, so there is nothing to report.
  process.stderr.on('error', () => {})
}

/** Ends the program because its output cannot be written. */
export function endForOutput(error: NodeJS.ErrnoException): void {
  const isClosed = error.code === 'EPIPE'
  finish(() => {
    if (!isClosed)
      complain(
        new ToolError(`the output cannot be written: ${reasons[error.code ?? ''] ?? error.code}.`, 'output').report,
      )
    end(isClosed ? 'closedPipe' : 'output')
  })
}

/**
 * Writes to a file. Node.js itself reports success if the disk takes only a part. After an error the stream waits for ever,
 * until the program has ended.
 */
const writeWhole: NodeJS.WriteStream['_write'] = (chunk, _encoding, done) => {
  try {
    writeFileSync(1, chunk)
  } catch (error) {
    return endForOutput(error as Error)
  }
  done()
}

const end = (exit: Exit) => process.exit(exitCodes[exit])

const reasons: Record<string, string> = {
  ENOSPC: 'no space is left on the device',
  EDQUOT: 'the disk quota is exceeded',
  EFBIG: 'the file is too large',
  EIO: 'the terminal or device is gone',
}
