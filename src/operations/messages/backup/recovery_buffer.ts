import {mkdtemp, writeFile} from 'node:fs/promises'
import {homedir, tmpdir} from 'node:os'
import {join} from 'node:path'

import type {ReceivedMessage} from '../../../client/api/messages/index.ts'
import {stringify} from '../../../lib/json.ts'
import {isStdoutPiped} from '../../../output/signals.ts'

/** How many printed characters are kept if stdout is a pipe, whose reader may buffer megabytes. */
const maxBufferedChars = 16_000_000

/**
 * Holds messages that were removed from their queue and could still be lost: the reader of a pipe may exit before
 * reading them, and a write to a file may fail.
 */
export class RecoveryBuffer {
  #messages: ReceivedMessage[] = []

  add(messages: readonly ReceivedMessage[]): void {
    for (const message of messages) this.#messages.push(message)
  }

  clear(): void {
    this.#messages = []
  }

  /** Empties the buffer after printing. For a pipe, the newest messages stay, which its reader may not have stored. */
  trim(): void {
    let remainingChars = isStdoutPiped() ? maxBufferedChars : 0
    let startIndex = this.#messages.length
    for (; startIndex > 0 && remainingChars > 0; startIndex--)
      remainingChars -= this.#messages[startIndex - 1]?.payload.length ?? 0
    this.#messages = this.#messages.slice(startIndex)
  }

  /**
   * Writes the messages as JSON Lines to a file that only the user can read, in the temporary directory or, failing
   * that, the home directory.
   *
   * @returns the count, the lines and, unless both writes failed, the file; `undefined` if the buffer is empty
   */
  async writeToFile(): Promise<{count: number; file?: string; lines: string} | undefined> {
    const count = this.#messages.length
    if (count === 0) return undefined
    const lines = this.#messages.map(stringify).join('\n')
    for (const directory of [tmpdir(), homedir()])
      try {
        const file = join(await mkdtemp(join(directory, 'rmqctl-')), 'messages.jsonl')
        await writeFile(file, `${lines}\n`, {mode: 0o600})
        return {count, file, lines}
      } catch {}
    return {count, lines}
  }
}
