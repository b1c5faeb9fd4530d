import {fstatSync, fsyncSync} from 'node:fs'

import {UsageError} from '../lib/errors.ts'
import type {Context} from './context.ts'
import type {Io} from './io.ts'

/**
 * Call this before the first request of a command that removes the messages it prints.
 *
 * @throws UsageError if the command runs inside another one, which buffers its output
 */
export function assertUnbuffered({stdout}: Io): void {
  if (stdout.isBuffered)
    throw new UsageError('messages cannot be removed in a batch or with several profiles, where output is buffered')
}

/**
 * Waits until all output has been written to the pipe or synced to disk. On failure the process shuts down and the
 * promise never settles, so the caller cannot go on to remove the messages that it printed.
 *
 * @throws UsageError if the command runs inside another one, which buffers its output
 */
export async function flushDurably({io, shutdown}: Context): Promise<void> {
  assertUnbuffered(io)
  const {fd} = io.stdout
  await new Promise<void>((resolve) => {
    io.stdout.write('', (writeError) => {
      if (writeError) return
      try {
        if (fd !== undefined && fstatSync(fd).isFile()) fsyncSync(fd)
        resolve()
      } catch (error) {
        shutdown.failOutput(error as Error)
      }
    })
  })
}
