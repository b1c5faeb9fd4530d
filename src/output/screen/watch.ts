import {clock} from '../../lib/clock.ts'
import {LoginRefused, ToolError} from '../../lib/errors.ts'
import {formatTime} from '../../lib/numbers.ts'
import {pluralize} from '../../lib/text.ts'
import {Capture} from '../capture.ts'
import type {Context} from '../context.ts'
import type {Io, LiveView} from '../io.ts'
import {getScreenSize} from './frame.ts'
import {renderLine, type ScreenLine, type TextSpan} from './lines.ts'

/**
 * Implements --watch: runs `task` repeatedly and prints its output. On a terminal, each output replaces the previous
 * one; elsewhere it is appended. After the first run, it continues even if the broker does not respond.
 *
 * @param interval the pause between runs, in seconds
 * @param isJson whether the output is JSON, in which case each appended result takes one line
 * @throws any error of the first run; after that, LoginRefused (77) and any error that is not a ToolError
 */
export async function watch(
  context: Context,
  interval: number,
  isJson: boolean,
  task: (child: Context) => Promise<void>,
): Promise<never> {
  const {io} = context
  const isTerminal = io.stdout.canRedraw
  const region = new LiveRegion(io)
  if (isTerminal) io.root.liveView = region
  for (let isFirst = true; ; isFirst = false) {
    const capture = new Capture(context, {target: io.stdout})
    const errorMessage = await task(capture.context).then(
      () => '',
      (error) => tolerateError(error, isFirst),
    )
    // Warnings go above the region, where it does not overwrite them.
    if (isFirst && capture.stderr !== '') io.stderr.write(capture.stderr)
    if (isTerminal) region.update(capture.stdout, errorMessage)
    else if (errorMessage !== '') io.alert(`Error: ${errorMessage}`)
    else io.print(isJson ? toJsonLine(capture.stdout) : capture.stdout)
    await clock.sleep(interval * 1000)
  }
}

function tolerateError(error: unknown, isFirstRun: boolean): string {
  if (isFirstRun || error instanceof LoginRefused || !(error instanceof ToolError)) throw error
  return error.message
}

/** Puts a JSON text on one line. A JSON string never contains a literal newline. */
const toJsonLine = (json: string) => `${json.replaceAll('\n', '')}\n`

/** The last lines of a terminal, which are redrawn in place. */
class LiveRegion implements LiveView {
  readonly readsKeys = false
  #previousLines: string[] = []
  #visibleLines: readonly ScreenLine[] = []
  #failingSince: Date | undefined
  readonly #io: Io

  constructor(io: Io) {
    this.#io = io
  }

  /** Redraws the region, and highlights changes. Unless `errorMessage` is '', it follows the previous output. */
  update(text: string, errorMessage: string): void {
    const {rows} = getScreenSize(this.#io.stdout)
    const outputLines = errorMessage === '' ? text.trimEnd().split('\n') : this.#previousLines
    this.#failingSince = errorMessage === '' ? undefined : (this.#failingSince ?? new Date())
    const maxLines = rows - 2
    const lines: ScreenLine[] = outputLines
      .slice(0, maxLines)
      .map((line, row) => highlightChanges(line, this.#previousLines[row]))
    if (outputLines.length > maxLines)
      lines.push([{text: `${pluralize(outputLines.length - maxLines, 'more line')} not shown`, style: 'dim'}])
    if (this.#failingSince)
      lines.push([{text: `no response since ${formatTime(this.#failingSince)}: ${errorMessage}`, style: 'red'}])
    this.#io.flushDeferredLine()
    this.#draw(lines)
    this.#previousLines = outputLines
  }

  /** Erases the region while the task runs, because another program may write any number of lines. */
  shareTerminal<T>(task: () => Promise<T>): Promise<T> {
    const lines = this.#visibleLines
    this.#draw([])
    return task().finally(() => {
      if (this.#visibleLines.length === 0) this.#draw(lines)
    })
  }

  #draw(lines: readonly ScreenLine[]): void {
    const {columns} = getScreenSize(this.#io.stdout)
    const height = this.#visibleLines.length
    // Erases line by line, because tmux saves a fully cleared screen to its history.
    const staleLineCount = Math.max(0, height - lines.length)
    const renderedLines = [
      ...lines.map((line) => renderLine(line, columns, true)),
      ...Array<string>(staleLineCount).fill(''),
    ]
    this.#io.stdout.write(
      cursorUp(height) + renderedLines.map((text) => `${text}\u001b[K\n`).join('') + cursorUp(staleLineCount),
    )
    this.#visibleLines = lines
  }
}

const cursorUp = (count: number) => (count > 0 ? `\u001b[${count}A\r` : '')

function highlightChanges(line: string, previousLine: string | undefined): ScreenLine {
  if (previousLine === undefined || previousLine === line) return [line]
  const previousWords = previousLine.split(/( +)/)
  return line.split(/( +)/).map((word, index): TextSpan => {
    const hasChanged = word !== previousWords[index] && word.trim() !== ''
    return hasChanged ? {text: word, style: 'inverse'} : word
  })
}
