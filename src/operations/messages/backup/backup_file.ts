import {closeSync, fsyncSync, ftruncateSync, lstatSync, openSync, rmSync, writeFileSync} from 'node:fs'
import {dirname} from 'node:path'

import type {ShownMessage} from '../../../client/api/messages/index.ts'
import {ToolError} from '../../../lib/errors.ts'
import {stringify} from '../../../lib/json.ts'
import {syncDirectory} from '../../../output/files.ts'

/** Thrown if a backup file cannot be created or written (exit code 74). */
export class BackupFileError extends ToolError {
  override name = 'BackupFileError'

  constructor(path: string, cause: unknown) {
    const {code} = cause as NodeJS.ErrnoException
    const problem = code === 'EEXIST' ? 'already exists, and is never overwritten' : `cannot be written (${code})`
    super(`The file ${path} ${problem}.`, 'output')
  }
}

/**
 * A new file that only its owner can read, with one JSON object in UTF-8 for each message, for `publish_message --from`.
 * Writes are synchronous, so that a shutdown hook cannot end the process within a line.
 */
export class BackupFile {
  /** The number of messages on disk. */
  count = 0
  /** The number of ready messages left in the queue when the most recently saved message was fetched. */
  remainingCount: number | undefined
  #sizeBytes = 0
  readonly #descriptor: number

  /** Checks, without creating the file, that its directory exists and its name is free. @throws BackupFileError */
  static assertCreatable(path: string): void {
    try {
      lstatSync(dirname(path))
      if (!lstatSync(path, {throwIfNoEntry: false})) return
    } catch (error) {
      throw new BackupFileError(path, error)
    }
    throw new BackupFileError(path, {code: 'EEXIST'})
  }

  readonly path: string

  /** Creates the file. @throws BackupFileError, also if it exists */
  constructor(path: string) {
    this.path = path
    try {
      this.#descriptor = openSync(path, 'wx', 0o600)
    } catch (error) {
      throw new BackupFileError(path, error)
    }
  }

  /**
   * Appends messages, and resolves once they are on disk.
   *
   * @throws BackupFileError; the file is then truncated to its size before the call, if possible
   */
  async append(messages: readonly ShownMessage[]): Promise<void> {
    if (this.count === 0) await syncDirectory(dirname(this.path))
    const bytes = Buffer.concat(messages.map((message) => Buffer.from(`${stringify(message)}\n`)))
    try {
      writeFileSync(this.#descriptor, bytes)
      fsyncSync(this.#descriptor)
    } catch (error) {
      bestEffort(() => ftruncateSync(this.#descriptor, this.#sizeBytes))
      throw new BackupFileError(this.path, error)
    }
    this.#sizeBytes += bytes.length
    this.count += messages.length
    this.remainingCount = messages.at(-1)?.message_count
  }

  close(): void {
    closeSync(this.#descriptor)
  }

  /** Closes the file after a failure, and deletes it if it has no message, so that the command can be repeated. */
  abort(): void {
    bestEffort(() => this.close())
    if (this.count === 0) bestEffort(() => rmSync(this.path))
  }
}

function bestEffort(action: () => void): void {
  try {
    action()
  } catch {}
}
