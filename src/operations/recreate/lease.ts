import {randomInt} from 'node:crypto'

import * as queues from '../../client/api/queues.js'
import type {HttpClient} from '../../client/http/client.js'
import {HttpError, ToolError} from '../../lib/errors.js'
import {poll} from '../../lib/poll.js'
import type {Io} from '../../output/io.js'
import type {ResourceRef} from '../messages/move/counts.js'
import {LeaseLostError} from './rollback.js'

/** How long a lease remains valid after its last renewal. */
const leaseTtlMs = 5000

/** Returns the owner that last wrote the journal, or `undefined` if the run is finished. */
type FindOwner = () => Promise<number | undefined>

/**
 * A lock that shows that a run is alive and excludes other runs. It is a queue with a TTL (`x-expires`), which the run
 * redeclares periodically and the broker deletes soon after the run has died.
 */
export class Lease {
  /**
   * Identifies the run. It is stored as the queue's `x-max-length`, so the broker rejects a declaration by any other
   * run.
   */
  readonly owner = randomInt(1, 2 ** 31)
  /** When the last successful renewal request was sent. Its response may have been read much later. */
  #renewedAt = Date.now()
  #isLost = false
  #renewal: Promise<void> | undefined
  #timer: NodeJS.Timeout | undefined

  private constructor(
    private readonly client: HttpClient,
    private readonly queue: ResourceRef,
    private readonly findOwner: FindOwner,
  ) {}

  /** @throws HttpError (400) if another run holds the lease */
  static async acquire(client: HttpClient, queue: ResourceRef, findOwner: FindOwner): Promise<Lease> {
    const lease = new Lease(client, queue, findOwner)
    await lease.#declare()
    lease.#timer = setInterval(() => void lease.#renew().catch(() => {}), leaseTtlMs / 4)
    return lease
  }

  /**
   * Renews the lease if it may have expired, because the process was suspended or the broker was slow.
   *
   * @throws LeaseLostError (3) if another run has taken over
   */
  assertHeld = async (): Promise<void> => {
    while (!this.#isLost && Date.now() - this.#renewedAt > leaseTtlMs) await this.#renew()
    if (this.#isLost) throw new LeaseLostError()
  }

  /** Joins the renewal in flight, if there is one. */
  #renew(): Promise<void> {
    this.#renewal ??= this.#redeclare().finally(() => {
      this.#renewal = undefined
    })
    return this.#renewal
  }

  async #redeclare(): Promise<void> {
    if (this.#isLost) return
    const sentAt = Date.now()
    try {
      await this.#declare()
      const mayHaveExpired = Date.now() - this.#renewedAt > leaseTtlMs
      this.#isLost = mayHaveExpired && (await this.findOwner()) !== this.owner
      this.#renewedAt = sentAt
    } catch (error) {
      if (!HttpError.is(error, 400)) throw error
      this.#isLost = true
    }
  }

  #declare = (): Promise<number> =>
    queues.declare(this.client, this.queue.vhost, this.queue.name, {
      durable: true,
      auto_delete: false,
      arguments: {'x-queue-type': 'classic', 'x-expires': leaseTtlMs, 'x-max-length': this.owner},
    })

  /** Idempotent: a second call does nothing, because it could delete another run's lease. */
  async release(): Promise<void> {
    if (!this.#timer) return
    clearInterval(this.#timer)
    this.#timer = undefined
    try {
      await this.#renewal
      await this.assertHeld()
      await queues.remove(this.client, this.queue.vhost, this.queue.name, [])
    } catch {
      // The queue belongs to another run, or it will expire soon.
    }
  }
}

/**
 * Waits until a lease is released or has expired.
 *
 * @throws ToolError (75) if it is still held after 1.5 times the lease TTL
 */
export async function waitForLeaseRelease(client: HttpClient, io: Io, {vhost, name}: ResourceRef): Promise<void> {
  const describe = () => 'Waiting for another rmqctl that replaces queues'
  const options = {until: (exists: boolean) => !exists, intervalMs: 500, timeoutMs: 1.5 * leaseTtlMs}
  const waitWhileHeld = () => poll(() => queues.exists(client, vhost, name), options)
  const isHeld = await io.withProgress({kind: 'work', describe}, waitWhileHeld)
  if (isHeld)
    throw new ToolError('another rmqctl is replacing queues or exchanges: wait until it has finished.', 'temporary')
}
