import {emitKeypressEvents} from 'node:readline'
import type {ReadStream, WriteStream} from 'node:tty'
import type {Context} from '../context.ts'
import type {LiveView} from '../io.ts'
import {raiseSignal} from '../termination.ts'
import {Frame, getScreenSize, type ScreenSize} from './frame.ts'
import type {ScreenLine} from './lines.ts'

const enterAlternateScreen = '\u001b[?1049h\u001b[?25l'
const leaveAlternateScreen = '\u001b[?25h\u001b[?1049l'

interface Key {
  name?: string
  ctrl?: boolean
  sequence?: string
}

/** Receives the events of a terminal. */
export interface ScreenListener {
  /** Called for a key without Ctrl, with a character or a name such as `up`, `return` and `escape`. */
  onKey(key: string): void
  /** Called after a resize or another program's output, and when the process resumes after Ctrl-Z. */
  redraw(): void
  /** Called when the input ends or fails. */
  onHangUp(): void
}

/** A full-screen terminal session. The terminal is restored on `close`, and on any other exit. */
export class ScreenSession implements LiveView {
  readonly readsKeys = true
  readonly #frame: Frame
  #isOpen = false
  #removeHook = () => {}
  readonly #context: Context
  readonly #input: ReadStream
  readonly #output: WriteStream
  readonly #listener: ScreenListener

  constructor(context: Context, input: ReadStream, output: WriteStream, listener: ScreenListener) {
    this.#context = context
    this.#input = input
    this.#output = output
    this.#listener = listener
    this.#frame = new Frame(context.io.stdout.hasColor)
  }

  open(): void {
    this.#context.io.stopProgress()
    this.#context.io.root.liveView = this
    this.#enterScreen()
    this.#removeHook = this.#context.shutdown.addHook(this.#restore)
    // A crash also emits `exit`.
    process.on('exit', this.#restore).on('SIGCONT', this.#onContinue)
    this.#output.on('resize', this.#repaint)
    emitKeypressEvents(this.#input, {escapeCodeTimeout: 50} as never)
    this.#input.on('keypress', this.#onKeypress).on('end', this.#onHangUp).on('error', this.#onHangUp).resume()
  }

  close(): void {
    this.#context.io.root.liveView = undefined
    this.#restore()
    this.#removeHook()
    process.off('exit', this.#restore).off('SIGCONT', this.#onContinue)
    this.#output.off('resize', this.#repaint)
    this.#input.off('keypress', this.#onKeypress).off('end', this.#onHangUp).off('error', this.#onHangUp).pause()
  }

  get size(): ScreenSize {
    return getScreenSize(this.#output)
  }

  draw(lines: readonly ScreenLine[]): void {
    if (this.#isOpen) this.#output.write(this.#frame.draw(lines, this.size))
  }

  shareTerminal<T>(task: () => Promise<T>): Promise<T> {
    return task().finally(this.#repaint)
  }

  #enterScreen(): void {
    this.#isOpen = true
    if (this.#input.isTTY) this.#input.setRawMode(true)
    this.#output.write(enterAlternateScreen + this.#frame.clear())
  }

  readonly #restore = (): void => {
    if (!this.#isOpen) return
    this.#isOpen = false
    if (this.#input.isTTY) this.#input.setRawMode(false)
    this.#output.write(leaveAlternateScreen)
  }

  readonly #onContinue = (): void => {
    if (!this.#isOpen) this.#enterScreen()
    this.#listener.redraw()
  }

  readonly #repaint = (): void => {
    if (this.#isOpen) this.#output.write(this.#frame.clear())
    this.#listener.redraw()
  }

  readonly #onHangUp = (): void => this.#listener.onHangUp()

  readonly #onKeypress = (text: string | undefined, {name = '', ctrl, sequence}: Key): void => {
    if (ctrl && name === 'c') {
      this.close()
      raiseSignal('SIGINT')
    } else if (ctrl && name === 'z' && process.platform !== 'win32') {
      this.#restore()
      // Signals the whole process group, so that a calling script is suspended too.
      process.kill(0, 'SIGTSTP')
    } else if (!ctrl) {
      const isCharacter = text !== undefined && text === sequence && /^[^\p{Cc}]$/u.test(text)
      this.#listener.onKey(isCharacter ? text : name)
    }
  }
}
