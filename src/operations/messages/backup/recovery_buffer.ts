import {mkdtemp, writeFile} from 'node:fs/promises'
import {homedir, tmpdir} from 'node:os'
import {join} from 'node:path'

import type {Received} from '../../../client/api/messages.js'
import {stringify} from '../../../lib/json.js'
import {isStdoutPiped} from '../../../output/signals.js'

/** As much as a pipe and its reader may hold, in characters of payload. A reader that sends them on may hold megabytes. */
const mostHeld = 16_000_000

/**
 * Messages that were removed from their queue and may be lost: the reader of a pipe can end before it has read them, and a
 * file may take no more.
 */
export class Keepsakes {
  #messages: Received[] = []

  add(messages: readonly Received[]): void {
    for (const message of messages) this.#messages.push(message)
  }

  /** Forgets those that have arrived. */
  release(): void {
    let room = isStdoutPiped() ? mostHeld : 0
    let kept = this.#messages.length
    for (; kept > 0 && room > 0; kept--) room -= this.#messages[kept - 1]?.payload.length ?? 0
    this.#messages = this.#messages.slice(kept)
  }

  /**
   * Writes them to a file that only the user can read, also if the disk with temporary files is full.
   * @returns how many there are, and the file or else their lines; nothing if there are none
   */
  async write(): Promise<{count: number; file?: string; lines: string} | undefined> {
    const count = this.#messages.length
    if (count === 0) return undefined
    const lines = (await Promise.all(this.#messages.map(stringify))).join('\n')
    for (const folder of [tmpdir(), homedir()])
      try {
        const file = join(await mkdtemp(join(folder, 'rmqctl-')), 'messages.jsonl')
        await writeFile(file, `${lines}\n`, {mode: 0o600})
        return {count, file, lines}
      } catch {}
    return {count, lines}
  }
}
