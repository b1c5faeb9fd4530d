import {emitKeypressEvents} from 'node:readline'
import type {ReadStream, WriteStream} from 'node:tty'
import type {Context} from '../context.js'
import {Frame, type Size, sizeOf} from './frame.js'
import type {Line} from './lines.js'

const enter = '\u001b[?1049h\u001b[?25l'
const leave = '\u001b[?25h\u001b[?1049l'

interface Key {
  name?: string
  ctrl?: boolean
  sequence?: string
}

/** What somebody does at the terminal. */
export interface Listener {
  /** @param key a character, or a name such as `up`, `return` and `escape` */
  press(key: string): void
  /** The size has changed, or the program goes on after Ctrl-Z. */
  redraw(): void
  /** Nobody can press a key any more. */
  hangUp(): void
}

/** The whole screen of a terminal. After `close`, and after any other end, the terminal is as it was before. */
export class Session {
  readonly #frame: Frame
  #isOpen = false
  #forget = () => {}

  constructor(
    private readonly context: Context,
    private readonly input: ReadStream,
    private readonly output: WriteStream,
    private readonly listener: Listener,
  ) {
    this.#frame = new Frame(context.io.stdout.hasColor)
  }

  open(): void {
    this.context.io.options.showsProgress = false
    this.#show()
    this.#forget = this.context.shutdown.addHook(this.#restore)
    // A crash ends here too.
    process.on('exit', this.#restore).on('SIGCONT', this.#resume)
    this.output.on('resize', this.#redraw)
    emitKeypressEvents(this.input, {escapeCodeTimeout: 50} as never)
    this.input.on('keypress', this.#press).on('end', this.#hangUp).on('error', this.#hangUp).resume()
  }

  close(): void {
    this.#restore()
    this.#forget()
    process.off('exit', this.#restore).off('SIGCONT', this.#resume)
    this.output.off('resize', this.#redraw)
    this.input.off('keypress', this.#press).off('end', this.#hangUp).off('error', this.#hangUp).pause()
  }

  get size(): Size {
    return sizeOf(this.output)
  }

  draw(lines: readonly Line[]): void {
    if (this.#isOpen) this.output.write(this.#frame.draw(lines, this.size))
  }

  #show(): void {
    this.#isOpen = true
    if (this.input.isTTY) this.input.setRawMode(true)
    this.output.write(enter + this.#frame.clear())
  }

  readonly #restore = (): void => {
    if (!this.#isOpen) return
    this.#isOpen = false
    if (this.input.isTTY) this.input.setRawMode(false)
    this.output.write(leave)
  }

  readonly #resume = (): void => {
    if (!this.#isOpen) this.#show()
    this.listener.redraw()
  }

  readonly #redraw = (): void => {
    if (this.#isOpen) this.output.write(this.#frame.clear())
    this.listener.redraw()
  }

  readonly #hangUp = (): void => this.listener.hangUp()

  readonly #press = (text: string | undefined, {name = '', ctrl, sequence}: Key): void => {
    if (ctrl && name === 'c') {
      this.close()
      process.kill(process.pid, 'SIGINT')
    } else if (ctrl && name === 'z') {
      this.#restore()
      // Programs that wait for this one, such as a script, stop with it.
      process.kill(0, 'SIGTSTP')
    } else if (!ctrl) {
      const isCharacter = text !== undefined && text === sequence && /^[^\p{Cc}]$/u.test(text)
      this.listener.press(isCharacter ? text : name)
    }
  }
}
