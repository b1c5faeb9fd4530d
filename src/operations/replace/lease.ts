import {randomInt} from 'node:crypto'
import * as queues from '../../client/api/queues/index.js'
import {ignoreNotFound} from '../../client/broker_errors.js'
import type {HttpClient} from '../../client/http/client.js'
import {clock} from '../../lib/clock.js'
import {HttpError, isTimeoutOrRateLimit, ToolError, UnknownOutcome} from '../../lib/errors.js'
import {poll} from '../../lib/poll.js'
import {isAvailable} from '../../model/queue_counts.js'
import type {ResourceRef} from '../state/counts.js'
import {LeaseLostError} from './errors.js'

/** How long a lease remains valid after its last renewal. */
const leaseTtlMs = 5000

/**
 * The timeouts, in seconds, for renewing a `Lease` by redeclaring its queue. They double from `first` to `last`. If the
 * queue's node was killed, the request hangs for minutes (seen on 4.2.5). A short first timeout detects that early,
 * which matters because clients may be blocked until the replacement ends.
 */
const renewalTimeouts = {first: 2, last: 64}

/**
 * Fetches the ID (`Lease.owner`) of the rmqctl command that last wrote a replacement's journal; `undefined` if the journal
 * is gone.
 */
type FindOwner = () => Promise<number | undefined>

/**
 * A lock that shows that an rmqctl command is still working on a replacement, and keeps others from resuming it. It is a
 * classic queue with a TTL (`x-expires`), which the holder redeclares periodically and the broker deletes soon after the
 * holder has died.
 *
 * A queue does not expire while its node is down. The lease then moves to a queue with the next suffix (`-1`, `-2` …) on a
 * running node: its holder moves it at the next renewal, and another command may take it after the TTL.
 */
export class Lease {
  /**
   * A random ID of the rmqctl command that holds this lock. It is stored as the lock queue's `x-max-length`, so the broker
   * rejects another command's declaration of that queue as inequivalent.
   */
  readonly owner = randomInt(1, 2 ** 31)
  #queueName: string
  /**
   * The `Date.now()` time at which the last successful renewal was sent. Expiry is counted from then, because the response
   * may have been read much later.
   */
  #renewedAt = Date.now()
  #isLost = false
  #renewal: Promise<void> | undefined
  #timer: NodeJS.Timeout | undefined
  readonly #client: HttpClient
  readonly #ref: ResourceRef
  readonly #findOwner: FindOwner

  private constructor(client: HttpClient, ref: ResourceRef, findOwner: FindOwner) {
    this.#client = client
    this.#ref = ref
    this.#findOwner = findOwner
    this.#queueName = ref.name
  }

  /**
   * Takes the lease by declaring its queue, and keeps renewing it. To take over an existing lease, call
   * `waitForLeaseRelease` first.
   *
   * @returns `undefined` if another rmqctl command holds it
   */
  static async acquire(client: HttpClient, ref: ResourceRef, findOwner: FindOwner): Promise<Lease | undefined> {
    const lease = new Lease(client, ref, findOwner)
    if (!(await lease.#claim(await listQueues(client, ref)))) return undefined
    lease.#timer = setInterval(() => void lease.#renew().catch(() => {}), leaseTtlMs / 4)
    return lease
  }

  /**
   * Checks that this command still holds the lock. Renews it first if the last renewal is older than `leaseTtlMs`, as after
   * rmqctl was suspended or the broker was slow.
   *
   * @throws LeaseLostError (3) if another rmqctl command has taken over
   */
  assertHeld = async (): Promise<void> => {
    while (!this.#isLost && Date.now() - this.#renewedAt > leaseTtlMs) await this.#renew()
    if (this.#isLost) throw new LeaseLostError()
  }

  /** Renews the lease, or joins the renewal in flight. */
  #renew(): Promise<void> {
    this.#renewal ??= this.#redeclare().finally(() => {
      this.#renewal = undefined
    })
    return this.#renewal
  }

  async #redeclare(): Promise<void> {
    if (this.#isLost) return
    const sentAt = Date.now()
    const isHeld = await this.#declareOrMove(renewalTimeouts.first)
    const mayHaveExpired = Date.now() - this.#renewedAt > leaseTtlMs
    this.#isLost =
      !isHeld || (mayHaveExpired && ((await this.#findOwner()) !== this.owner || (await this.#hasOtherHolder())))
    this.#renewedAt = sentAt
  }

  /**
   * Renews the lease by redeclaring its queue or, if that queue's node is down, by declaring one with the next suffix (`-1`,
   * `-2` …). Retries with twice the `timeout` (in seconds) if there was no response. Returns false if another command holds
   * the lease.
   */
  async #declareOrMove(timeout: number): Promise<boolean> {
    try {
      return await this.#declare(this.#client.withTimeout(timeout))
    } catch (error) {
      const leaseQueues = await listQueues(this.#client, this.#ref)
      if (leaseQueues.some((queue) => queue.name === this.#queueName && !isAvailable(queue)))
        return this.#claim(leaseQueues)
      const isRetryable = isTimeoutOrRateLimit(error) || error instanceof UnknownOutcome
      if (!isRetryable || timeout >= renewalTimeouts.last) throw error
      return this.#declareOrMove(2 * timeout)
    }
  }

  /**
   * Takes the lease by declaring its queue. If that queue is down, switches to the first of `NAME-1`, `NAME-2` … that
   * is not. Returns false if another rmqctl command holds the lease, with or without a suffix.
   */
  async #claim(leaseQueues: readonly queues.Queue[]): Promise<boolean> {
    const isDown = (name: string) => leaseQueues.some((queue) => queue.name === name && !isAvailable(queue))
    for (let suffix = 1; isDown(this.#queueName); suffix++) this.#queueName = `${this.#ref.name}-${suffix}`
    if (!(await this.#declare())) return false
    if (!(await this.#hasOtherHolder())) return true
    await this.#removeQueue()
    return false
  }

  #hasOtherHolder = async (): Promise<boolean> =>
    (await listQueues(this.#client, this.#ref)).some((queue) => queue.name !== this.#queueName && isAvailable(queue))

  /**
   * Declares the queue that serves as the lock, which restarts its expiry.
   *
   * @returns false if another rmqctl command owns the queue
   */
  async #declare(client = this.#client): Promise<boolean> {
    const queueArguments = {'x-queue-type': 'classic', 'x-expires': leaseTtlMs, 'x-max-length': this.owner}
    const declaration = {durable: true, auto_delete: false, arguments: queueArguments}
    try {
      await queues.declare(client, this.#ref.vhost, this.#queueName, declaration)
      return true
    } catch (error) {
      if (HttpError.is(error, 400) && error.brokerCause === 'inequivalentArgument') return false
      throw error
    }
  }

  #removeQueue = () => ignoreNotFound(queues.remove(this.#client, this.#ref.vhost, this.#queueName, []))

  /**
   * Releases the lock by deleting its queue. A second call does nothing, because another rmqctl command may have declared
   * the queue by then.
   */
  async release(): Promise<void> {
    if (!this.#timer) return
    clearInterval(this.#timer)
    this.#timer = undefined
    try {
      await this.#renewal
      await this.assertHeld()
      await this.#removeQueue()
    } catch {
      // The queue belongs to another run, or it will expire soon.
    }
  }
}

const listQueues = (client: HttpClient, {vhost, name}: ResourceRef) =>
  queues.list(client, vhost, ['name', 'state'], {prefix: name, source: 'metadata'})

/**
 * Whether the lock queue of a replacement (see `Lease`) exists on a running node, which means that its holder has renewed it
 * within `leaseTtlMs`.
 */
export const isLeaseHeld = async (client: HttpClient, ref: ResourceRef): Promise<boolean> =>
  (await listQueues(client, ref)).some(isAvailable)

/**
 * Waits until the lock of a replacement (`Lease`) is released or has expired. If the node of the lock queue is down, waits
 * for `leaseTtlMs`. By then, a command that holds the lock has either moved it to another node or stopped writing.
 *
 * @throws ToolError (75) if the lock is still held after 1.5 times `leaseTtlMs`
 */
export async function waitForLeaseRelease(client: HttpClient, ref: ResourceRef): Promise<void> {
  let lastHeldAt = clock.now()
  const isReleased = async () => {
    const leaseQueues = await listQueues(client, ref)
    if (leaseQueues.some(isAvailable)) lastHeldAt = clock.now()
    return leaseQueues.length === 0 || clock.now() - lastHeldAt > leaseTtlMs
  }
  const wait = () => poll(isReleased, {until: Boolean, intervalMs: 500, timeoutMs: 1.5 * leaseTtlMs})
  if (!(await client.waitFor('another rmqctl process to finish replacing queues', wait)))
    throw new ToolError('another rmqctl is replacing queues or exchanges: wait until it has finished.', 'temporary')
}
