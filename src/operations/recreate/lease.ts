import {randomInt} from 'node:crypto'
import {setTimeout} from 'node:timers/promises'

import * as queues from '../../client/api/queues.js'
import type {HttpClient} from '../../client/http/client.js'
import {HttpError, ToolError} from '../../lib/errors.js'
import type {Io} from '../../output/io.js'
import type {Place} from '../messages/move/counts.js'
import {Overtaken} from './rollback.js'

/** How long a run is believed to live after it last said so, in milliseconds. */
const leaseMs = 5000

/** Finds the run that has done the work last; nothing if the work is finished. */
type FindOwner = () => Promise<number | undefined>

/** Shows that a run lives, and keeps others out: a queue that the run renews, and that the broker deletes soon after it has ended. */
export class Lease {
  /** Tells runs apart. It is the limit of the queue, so the broker refuses to declare the queue for another run. */
  readonly owner = randomInt(1, 2 ** 31)
  /** When the last request was sent that has renewed the lease. Its answer may have been read much later. */
  #renewedAt = Date.now()
  #isLost = false
  #renewal: Promise<void> | undefined
  #timer: NodeJS.Timeout | undefined

  private constructor(
    private readonly client: HttpClient,
    private readonly place: Place,
    private readonly findOwner: FindOwner,
  ) {}

  /** @throws HttpError (400) if another run has it */
  static async take(client: HttpClient, place: Place, findOwner: FindOwner): Promise<Lease> {
    const lease = new Lease(client, place, findOwner)
    await lease.#declare()
    lease.#timer = setInterval(() => void lease.#renew().catch(() => {}), leaseMs / 4)
    return lease
  }

  /**
   * Asks the broker if the last renewal is too long ago: the program may have been suspended, or the broker slow.
   * @throws Overtaken if another run has gone on with the work meanwhile
   */
  expectHeld = async (): Promise<void> => {
    while (!this.#isLost && Date.now() - this.#renewedAt > leaseMs) await this.#renew()
    if (this.#isLost) throw new Overtaken()
  }

  /** Joins the renewal that is under way, if there is one. */
  #renew(): Promise<void> {
    this.#renewal ??= this.#declareAgain().finally(() => {
      this.#renewal = undefined
    })
    return this.#renewal
  }

  async #declareAgain(): Promise<void> {
    if (this.#isLost) return
    const sentAt = Date.now()
    try {
      await this.#declare()
      const mayHaveEnded = Date.now() - this.#renewedAt > leaseMs
      this.#isLost = mayHaveEnded && (await this.findOwner()) !== this.owner
      this.#renewedAt = sentAt
    } catch (error) {
      if (!HttpError.is(error, 400)) throw error
      this.#isLost = true
    }
  }

  #declare = (): Promise<number> =>
    queues.declare(this.client, this.place.vhost, this.place.name, {
      durable: true,
      auto_delete: false,
      arguments: {'x-queue-type': 'classic', 'x-expires': leaseMs, 'x-max-length': this.owner},
    })

  /** Safe to call twice: the second call would end the lease of somebody else. */
  async end(): Promise<void> {
    if (!this.#timer) return
    clearInterval(this.#timer)
    this.#timer = undefined
    try {
      await this.#renewal
      await this.expectHeld()
      await queues.remove(this.client, this.place.vhost, this.place.name, [])
    } catch {
      // The queue belongs to another run, or the broker deletes it soon.
    }
  }
}

/** Waits until nobody has a lease. @throws ToolError (75) if that takes long */
export async function waitForEnd(client: HttpClient, io: Io, {vhost, name}: Place): Promise<void> {
  const end = Date.now() + 1.5 * leaseMs
  await io.withProgress({kind: 'work', describe: () => 'Waiting for another rmqctl that replaces queues'}, async () => {
    while (await queues.exists(client, vhost, name)) {
      if (Date.now() > end)
        throw new ToolError('another rmqctl is replacing queues or exchanges: wait until it has finished.', 'temporary')
      await setTimeout(500)
    }
  })
}
