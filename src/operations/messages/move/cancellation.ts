import type {HttpClient} from '../../../client/http/client.ts'
import {tokenAdvice} from '../../../client/http/login.ts'
import {createHooks} from '../../../config/connect.ts'
import type {Settings} from '../../../config/resolve.ts'
import {clock} from '../../../lib/clock.ts'
import {ToolError} from '../../../lib/errors.ts'
import type {Context} from '../../../output/context.ts'

export interface Cancellation {
  /** Aborted by a termination signal or --timeout, and shortly before an OAuth 2 token that cannot be renewed expires. */
  signal: AbortSignal
  /**
   * If a signal such as Ctrl-C has interrupted the move, prints `summary` and exits.
   *
   * @returns whether the move was interrupted
   * @throws ToolError (75) if --timeout has ended the move before it was complete, (3) if an expiring token has ended it
   */
  report(summary: string, isComplete: boolean): boolean
}

/**
 * Runs a move so that a signal or --timeout can cancel it safely: the running shovel normally finishes its chunk, and
 * no further one starts. `move` gets a client without a deadline, so that it can watch that shovel after --timeout.
 */
export async function withCancellation<T>(
  context: Context,
  command: {client: HttpClient; settings: Settings},
  move: (client: HttpClient, cancellation: Cancellation) => Promise<T>,
): Promise<T> {
  const {io, shutdown, signal} = context
  const {timeout, ...settings} = command.settings
  const client = command.client.withOptions({...settings, hooks: createHooks(io, settings)}, command.client.facts)
  const controller = new AbortController()
  const cancelTimer = timeout ? clock.setTimer(() => controller.abort(), timeout * 1000) : undefined
  const notice = 'Waiting for in-flight messages. Interrupt again to exit now; you must then run the command again.'
  const createReport = (expiry: AbortSignal) => (summary: string, isComplete: boolean) => {
    if (signal.aborted) {
      io.alert(`Interrupted: ${summary}`)
      shutdown.reraise()
    } else if (controller.signal.aborted && !isComplete) {
      throw new ToolError(`timed out (--timeout ${timeout}): ${summary}`, 'temporary')
    } else if (expiry.aborted && !isComplete) {
      throw new ToolError(`${summary} The token is about to expire: ${tokenAdvice}.`, 'partial')
    }
    return signal.aborted
  }
  try {
    return await shutdown.defer(notice, () =>
      client.login.withExpirySignal((expiry) =>
        move(client, {signal: AbortSignal.any([signal, controller.signal, expiry]), report: createReport(expiry)}),
      ),
    )
  } finally {
    cancelTimer?.()
  }
}
