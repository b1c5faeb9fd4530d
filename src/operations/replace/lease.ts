import {randomInt} from 'node:crypto'
import * as queues from '../../client/api/queues/index.ts'
import {ignoreNotFound} from '../../client/broker_errors.ts'
import type {HttpClient} from '../../client/http/client.ts'
import {clock} from '../../lib/clock.ts'
import {HttpError, isTimeoutOrRateLimit, ToolError, UnknownOutcome} from '../../lib/errors.ts'
import {poll} from '../../lib/poll.ts'
import {isAvailable} from '../../model/queue_counts.ts'
import type {ResourceRef} from '../state/counts.ts'
import {LeaseLostError} from './errors.ts'

const leaseTtlMs = 5000

/**
 * In seconds, doubling from `first` to `last`. If the queue's node was killed, a renewal hangs for minutes (seen on
 * 4.2.5). A short first timeout detects that early, which matters because clients may be blocked meanwhile.
 */
const renewalTimeouts = {first: 2, last: 64}

/** Fetches `Journal.owner`; `undefined` if the journal is gone. */
type FindOwner = () => Promise<number | undefined>

/**
 * The lease of a replacement: a classic queue with `x-expires`, which its holder keeps redeclaring.
 *
 * A queue does not expire while its node is down. The lease then moves to a queue with the next suffix (`-1`, `-2` …)
 * on a running node: its holder moves it at the next renewal, and another command may take it after the TTL.
 */
export class Lease {
  /** The holder's ID. It is the queue's `x-max-length`, so the broker rejects another command's declaration. */
  readonly owner = randomInt(1, 2 ** 31)
  #queueName: string
  /** When the last successful renewal was sent. Its response may have been read much later. */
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
   * Takes the lease and keeps renewing it, or returns `undefined` if another command holds it. To take over an existing
   * lease, call `waitForLeaseRelease` first.
   *
   * @param isNew whether the name was just generated, so that no other command can hold the lease under a suffix
   */
  static async acquire(client: HttpClient, ref: ResourceRef, findOwner: FindOwner, isNew = false) {
    const lease = new Lease(client, ref, findOwner)
    if (!(await (isNew ? lease.#declare() : lease.#claim(await listQueues(client, ref))))) return undefined
    lease.#timer = setInterval(() => void lease.#renew().catch(() => {}), leaseTtlMs / 4)
    return lease
  }

  /**
   * Checks that this command still holds the lease. Renews it first if it is overdue, as after rmqctl was suspended.
   *
   * @throws LeaseLostError (3) if another command has taken over
   */
  assertHeld = async (): Promise<void> => {
    while (!this.#isLost && Date.now() - this.#renewedAt > leaseTtlMs) await this.#renew()
    if (this.#isLost) throw new LeaseLostError()
  }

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

  /** Returns false if another command holds the lease. */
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

  /** Returns false if another command holds the lease, with or without a suffix. */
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

  /** Restarts the queue's expiry. Returns false if another command owns the queue. */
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

  /** Deletes the queue. A second call does nothing, because another command may have declared it by then. */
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

/** Whether a lease's queue exists on a running node, which means that it was renewed within `leaseTtlMs`. */
export const isLeaseHeld = async (client: HttpClient, ref: ResourceRef): Promise<boolean> =>
  (await listQueues(client, ref)).some(isAvailable)

/**
 * Waits until a lease is released or has expired. If its node is down, waits for `leaseTtlMs`, by which time its holder
 * has either moved it or stopped writing.
 *
 * @throws ToolError (75) if it is still held after 1.5 times `leaseTtlMs`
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
