import {fstatSync, fsyncSync} from 'node:fs'

import {UsageError} from '../lib/errors.js'
import {endForOutput} from './signals.js'
import {outputWritten, stdout} from './streams.js'

/**
 * Checks that `deliver` is possible. Call it before the first request of a command that removes what it prints.
 * @throws UsageError if the command runs inside another one, which buffers its output
 */
export function assertUnbuffered(): void {
  if (stdout().isBuffered)
    throw new UsageError('messages cannot be removed in a batch or with several profiles, where output is buffered')
}

/**
 * Waits until all that was printed has arrived: in a file on the disk, or in a pipe. If that fails, the program ends and
 * this never returns.
 *
 * @throws UsageError as `assertUnbuffered` does
 */
export async function deliver(): Promise<void> {
  assertUnbuffered()
  await outputWritten()
  try {
    if (fstatSync(1).isFile()) fsyncSync(1)
  } catch (error) {
    endForOutput(error as Error)
    await new Promise(() => {})
  }
}
