import {execFile} from 'node:child_process'
import {randomUUID} from 'node:crypto'
import {setTimeout} from 'node:timers/promises'
import {promisify} from 'node:util'

import {requireProgram} from './programs.js'
import {search} from './scan.js'

const run = promisify(execFile)

/** A terminal, by tmux, that runs one program. */
export class Terminal {
  readonly #server = `rmqctl-${randomUUID()}`

  static async open(
    command: string[],
    {env = {}, columns = 120, rows = 30}: {env?: Record<string, string>; columns?: number; rows?: number} = {},
  ): Promise<Terminal> {
    const terminal = new Terminal()
    const variables = Object.entries({PATH: process.env.PATH ?? '', LANG: 'C.UTF-8', ...env})
    const words = ['env', '-i', 'TERM=screen-256color', ...variables.map((pair) => pair.join('=')), ...command]
    await terminal.#tmux('new-session', '-d', '-x', `${columns}`, '-y', `${rows}`, '--', ...words)
    return terminal
  }

  /** Types text as it is. */
  type = (text: string) => this.#tmux('send-keys', '-l', '--', text)

  /** Presses keys by tmux's names, such as `Tab` and `C-c`. */
  press = (...keys: string[]) => this.#tmux('send-keys', ...keys)

  resize = (columns: number, rows: number) => this.#tmux('resize-window', '-x', `${columns}`, '-y', `${rows}`)

  /** The text on the screen. Lines that were wrapped are joined. */
  async screen(...options: string[]): Promise<string> {
    const {stdout} = await this.#tmux('capture-pane', '-p', '-J', ...options)
    search({stdout})
    return stdout.trimEnd()
  }

  /** Waits until the screen matches, and returns it. */
  async waitFor(pattern: RegExp, ms = 60_000): Promise<string> {
    const end = Date.now() + ms
    for (;;) {
      const screen = await this.screen()
      if (pattern.test(screen)) return screen
      if (Date.now() > end) throw new Error(`${pattern} does not appear on the screen:\n${screen}`)
      await setTimeout(100)
    }
  }

  close = () => this.#tmux('kill-server').catch(() => undefined)

  #tmux(...args: string[]) {
    const env = {...process.env, LC_ALL: 'C.UTF-8'}
    return run(requireProgram('tmux'), ['-u', '-L', this.#server, '-f', '/dev/null', ...args], {env})
  }
}
