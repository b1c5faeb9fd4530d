import {clock} from '../../lib/clock.js'
import {ToolError} from '../../lib/errors.js'
import {Capture} from '../capture.js'
import type {Context} from '../context.js'
import type {Io} from '../io.js'
import {sizeOf} from './frame.js'
import {type Line, lineText, type Span} from './lines.js'

/**
 * Does some work again and again, and prints what it prints: on a terminal always in the same place, else one after the
 * other. If the broker does not answer later, it goes on.
 *
 * @param isJson whether to print each result on one line
 * @throws what the work throws the first time
 */
export async function watch(
  context: Context,
  seconds: number,
  isJson: boolean,
  work: (child: Context) => Promise<void>,
): Promise<never> {
  const {io} = context
  const isTerminal = io.stdout.canRedraw
  const shown = new Shown(io)
  for (let isFirst = true; ; isFirst = false) {
    const capture = new Capture(context, {target: io.stdout})
    let trouble = ''
    try {
      await work(capture.context)
    } catch (error) {
      if (isFirst || !(error instanceof ToolError)) throw error
      trouble = error.message
    }
    if (isTerminal) shown.update(trouble === '' ? capture.stdout : undefined, trouble)
    else if (trouble !== '') io.error(`Error: ${trouble}`)
    // In JSON, a line feed is never within a text.
    else io.print(isJson ? `${capture.stdout.replaceAll('\n', '')}\n` : capture.stdout)
    if (isFirst && capture.stderr !== '') io.stderr.write(capture.stderr)
    await clock.sleep(seconds * 1000)
  }
}

/** The last lines of a terminal, which are written again in place. */
class Shown {
  #texts: string[] = []
  #height = 0
  #since: Date | undefined

  constructor(private readonly io: Io) {}

  /** @param text nothing if the old one stays, because of some trouble */
  update(text: string | undefined, trouble: string): void {
    const {columns, rows} = sizeOf(process.stdout)
    const texts = text === undefined ? this.#texts : text.trimEnd().split('\n')
    this.#since = trouble === '' ? undefined : (this.#since ?? new Date())
    const room = rows - 2
    const lines: Line[] = texts.slice(0, room).map((line, row) => highlight(line, this.#texts[row]))
    if (texts.length > room) lines.push([{text: `${texts.length - room} more lines do not fit`, style: 'dim'}])
    if (this.#since)
      lines.push([{text: `no answer since ${this.#since.toTimeString().slice(0, 8)}: ${trouble}`, style: 'red'}])
    this.io.flushDeferredLine()
    // Line by line, since tmux keeps a screen that is cleared as a whole in its history.
    const rest = Math.max(0, this.#height - lines.length)
    const next = [...lines.map((line) => lineText(line, columns, true)), ...Array<string>(rest).fill('')]
    this.io.stdout.write(up(this.#height) + next.map((text) => `${text}\u001b[K\n`).join('') + up(rest))
    this.#height = lines.length
    this.#texts = texts
  }
}

const up = (lines: number) => (lines > 0 ? `\u001b[${lines}A\r` : '')

/** Marks the words of a line that have changed. */
function highlight(line: string, before: string | undefined): Line {
  if (before === undefined || before === line) return [line]
  const old = before.split(/( +)/)
  return line.split(/( +)/).map((word, index): Span => {
    const isNew = word !== old[index] && word.trim() !== ''
    return isNew ? {text: word, style: 'inverse'} : word
  })
}
