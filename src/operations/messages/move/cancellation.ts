import {HttpClient} from '../../../client/http/client.js'
import type {ClientSettings} from '../../../client/http/failover.js'
import {ToolError} from '../../../lib/errors.js'
import {Interrupt} from '../../../output/signals.js'
import {complain, remark} from '../../../output/streams.js'

/** Ends a move between two portions: after Ctrl-C or SIGTERM, or when the time of --timeout is over. */
export class Stop {
  readonly #interrupt = new Interrupt(() =>
    remark('Waiting for the messages that are on their way. Interrupt again to leave them to the broker.'),
  )
  readonly #deadline: number

  /** @param timeout in seconds */
  constructor(private readonly timeout: number | undefined) {
    this.#deadline = timeout ? Date.now() + timeout * 1000 : Number.POSITIVE_INFINITY
  }

  get isInterrupted(): boolean {
    return this.#interrupt.name !== undefined
  }

  get isAsked(): boolean {
    return this.isInterrupted || Date.now() > this.#deadline
  }

  release(): void {
    this.#interrupt.release()
  }

  /**
   * Says how far the move is, and ends the program if it was interrupted.
   * @throws ToolError (75) if the time is over
   */
  end(summary: string): void {
    if (!this.#interrupt.name)
      throw new ToolError(`the time of --timeout ${this.timeout} is over: ${summary}`, 'temporary')
    complain(`Interrupted: ${summary}`)
    this.#interrupt.end()
  }
}

/** Runs a move, which may be stopped, over requests without a time limit: a shovel is looked after to its end. */
export async function withStop<T>(
  {timeout, ...endless}: ClientSettings,
  run: (client: HttpClient, stop: Stop) => Promise<T>,
): Promise<T> {
  const client = HttpClient.connect(endless)
  const stop = new Stop(timeout)
  try {
    return await run(client, stop)
  } finally {
    stop.release()
    await client.close()
  }
}
