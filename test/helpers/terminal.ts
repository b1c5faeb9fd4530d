import {execFile} from 'node:child_process'
import {randomUUID} from 'node:crypto'
import {setTimeout} from 'node:timers/promises'
import {promisify} from 'node:util'

import {requireProgram} from './programs.ts'
import {assertNoSecrets} from './secret_scan.ts'

const execFileAsync = promisify(execFile)

/** A tmux terminal that runs one program. */
export class Terminal {
  readonly #server = `rmqctl-${randomUUID()}`

  static async open(
    command: string[],
    {env = {}, columns = 120, rows = 30}: {env?: Record<string, string>; columns?: number; rows?: number} = {},
  ): Promise<Terminal> {
    const terminal = new Terminal()
    const variables = Object.entries({PATH: process.env.PATH ?? '', LANG: 'C.UTF-8', ...env})
    const argv = ['env', '-i', 'TERM=screen-256color', ...variables.map((pair) => pair.join('=')), ...command]
    await terminal.#tmux('new-session', '-d', '-x', `${columns}`, '-y', `${rows}`, '--', ...argv)
    return terminal
  }

  /** Types text literally. */
  type = (text: string) => this.#tmux('send-keys', '-l', '--', text)

  /** Presses keys by their tmux names, such as `Tab` and `C-c`. */
  press = (...keys: string[]) => this.#tmux('send-keys', ...keys)

  resize = (columns: number, rows: number) => this.#tmux('resize-window', '-x', `${columns}`, '-y', `${rows}`)

  /** Returns the text on the screen, with wrapped lines joined. */
  async screen(...flags: string[]): Promise<string> {
    const {stdout} = await this.#tmux('capture-pane', '-p', '-J', ...flags)
    assertNoSecrets({stdout})
    return stdout.trimEnd()
  }

  /** Waits until the screen matches, and returns it. */
  async waitFor(pattern: RegExp, timeoutMs = 60_000): Promise<string> {
    const deadline = Date.now() + timeoutMs
    for (;;) {
      const screen = await this.screen()
      if (pattern.test(screen)) return screen
      if (Date.now() > deadline) throw new Error(`${pattern} does not appear on the screen:\n${screen}`)
      await setTimeout(100)
    }
  }

  close = () => this.#tmux('kill-server').catch(() => undefined)

  #tmux(...args: string[]) {
    const env = {...process.env, LC_ALL: 'C.UTF-8'}
    return execFileAsync(requireProgram('tmux'), ['-u', '-L', this.#server, '-f', '/dev/null', ...args], {env})
  }
}
