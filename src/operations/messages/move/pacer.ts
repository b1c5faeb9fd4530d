import type {HttpClient} from '../../../client/http/client.ts'
import {clock} from '../../../lib/clock.ts'
import {ToolError} from '../../../lib/errors.ts'
import {formatApproximateDuration, formatCount, formatQuantity} from '../../../lib/numbers.ts'
import {describeRetryDelay} from '../../../model/retention.ts'
import {describeRisk} from '../../../model/risks/risk.ts'
import {findLocalShovelObstacle, hasAmqp10Clients} from '../../state/amqp10.ts'
import type {HeaderFilter} from './header_filter.ts'
import type {TemporaryRoute} from './route.ts'
import {maxSampleSize, type Sampler} from './sample.ts'
import {type MoveSource, mayMissAcknowledgements} from './source.ts'

/** The size of a paced chunk, which is 0 after an interruption, and the prefetch count that keeps the order. */
export interface PacedChunk {
  size: number
  minPrefetchCount: number
}

/** A late chunk makes up for at most this delay, so that a stall does not end in a flood. */
const maxCatchUpMs = 2000

/** Each chunk costs the redelivered messages of a quorum queue a delivery, so they get this many chunks at most. */
const maxExtraDeliveries = 6

/**
 * A quorum staging queue adds `x-delivery-count` to each message that a shovel prefetches beyond its chunk. A smaller prefetch
 * count spares more of them, but takes more round trips.
 */
const roundTripsPerDelivery = 10

/** Sizes and delays the chunks of a move with --rate: normally one chunk a second. */
export class Pacer {
  /** The number of messages to deliver. If `isStaged`, it is known only once they are staged. */
  total = 0
  #count = 0
  #startedAt = 0
  #dueAt: number | undefined
  /** The number of redelivered messages at the head of the queue, before the first chunk and now. */
  readonly #redelivered = {initial: 0, current: 0}

  readonly rate: number
  readonly signal: AbortSignal
  readonly isStaged: boolean

  /** @param isStaged whether one shovel stages all messages, and only their deliveries are paced */
  constructor(rate: number, signal: AbortSignal, isStaged = false) {
    this.rate = rate
    this.signal = signal
    this.isStaged = isStaged
  }

  /**
   * Prepares to keep the order of the redelivered messages in a quorum source, unless they are too many or have too few
   * attempts left. Call it after the checks that may take a sample, and before the move opens its route.
   *
   * @throws ToolError (2) if the move could then take other messages than the first
   */
  async inspect(sampler: Sampler): Promise<void> {
    if (this.isStaged) return
    await sampler.countReady()
    const {redeliveredCount: count = 0, spareDeliveries, source, wanted} = sampler
    const chunkCount = Math.min(maxExtraDeliveries, Math.ceil(Math.min(count, wanted) / this.rate))
    if (count <= maxSampleSize(source) && spareDeliveries > chunkCount)
      Object.assign(this.#redelivered, {initial: count, current: count})
    else if (count > wanted)
      throw new ToolError(
        `nothing was moved: with --rate, the small shovels would skip some of the ${count} redelivered messages at the head of '${source.name}'. Leave out --count or --rate.`,
        'differs',
      )
  }

  /** Waits until the next chunk is due, and plans it. @throws ToolError (3) as `TemporaryRoute.assertOpen` does */
  async next(route: TemporaryRoute, maxSize: number): Promise<PacedChunk> {
    if (this.#dueAt === undefined) this.#startedAt = clock.now()
    const dueAt = this.#dueAt ?? this.#startedAt
    while (clock.now() < dueAt && !this.signal.aborted)
      await clock.sleep(Math.min(1000, Math.ceil(dueAt - clock.now())))
    if (this.signal.aborted) return {size: 0, minPrefetchCount: 0}
    // A chunk out of the source checks the route itself.
    if (this.isStaged) await route.assertOpen()
    const lateMs = Math.min(clock.now() - dueAt, maxCatchUpMs)
    const {initial, current} = this.#redelivered
    const minSize = this.#count < initial ? Math.ceil(initial / maxExtraDeliveries) : 0
    const size = Math.min(maxSize, Math.max(minSize, this.rate * (1 + Math.round(lateMs / 1000))))
    this.#dueAt = clock.now() - lateMs + (1000 * size) / this.rate
    this.#count += size
    // A shovel takes its chunk plus its prefetch count, and requeues the latter behind any redelivered message that it has
    // not reached (seen on 3.13.7, 4.2.5 and 4.3).
    this.#redelivered.current = Math.max(this.isStaged ? Math.ceil(size / roundTripsPerDelivery) : size, current - size)
    return {size, minPrefetchCount: this.#redelivered.current}
  }

  describeProgress(): string {
    const count = Math.min(this.#count, this.total)
    // The broker may be slower than the rate.
    const msPerMessage = Math.max(1000 / this.rate, count && (clock.now() - this.#startedAt) / count)
    const remaining = formatApproximateDuration(msPerMessage * (this.total - count))
    return `${formatCount(count)} of ${formatQuantity(this.total, 'message')} moved, about ${remaining} left`
  }
}

interface PaceRequest {
  source: MoveSource
  total: number
  filter: HeaderFilter | undefined
  /** The number of messages that match `filter`, if it is known. */
  selected?: number | undefined
  signal: AbortSignal
}

/**
 * Returns the pacer for --rate; `undefined` without a `rate`, or if one chunk meets it. It paces the deliveries out of the
 * staging queues if the share of a chunk that --header selects is unknown, or if each shovel could duplicate messages of the source.
 *
 * @throws ToolError (2) if small chunks could drop, delay or reorder messages
 */
export async function planPace(client: HttpClient, rate: number | undefined, request: PaceRequest) {
  const {source, filter, total, selected = total, signal} = request
  if (rate === undefined || selected <= rate) return undefined
  const reason = await findPaceObstacle(client, request)
  if (reason) throw new ToolError(`nothing was moved: --rate needs many small shovels, but ${reason}.`, 'differs')
  return new Pacer(rate, signal, filter !== undefined || (await mayMissAcknowledgements(client, source)))
}

async function findPaceObstacle(client: HttpClient, {source, filter}: PaceRequest): Promise<string | undefined> {
  const {vhost, name, risk, retryDelay} = source
  const cure = 'Move them to a new quorum queue first and go on from there, or leave out --rate'
  if ((await hasAmqp10Clients(client, vhost)) && !(await findLocalShovelObstacle(client)))
    return `beside the AMQP 1.0 clients of vhost '${vhost}', each would requeue up to 1,000 messages. Leave out --rate`
  // With --header, the small shovels read from staging queues.
  if (filter) return undefined
  if (risk) return `${describeRisk(risk)}. ${cure}`
  return retryDelay && `${describeRetryDelay(name, retryDelay)}. ${cure}`
}
