import type {Json, JsonObject} from '../../lib/json.js'
import type {EffectivePolicy} from './effective_policy.js'
import type {Queue} from './queue.js'
import {isAtLeast} from './versions.js'

/** The limits for messages that wait in a queue. */
export const waitingLimits = ['max-length', 'max-length-bytes', 'message-ttl', 'expires'] as const

/** The settings by which a queue drops messages. Where a policy and an argument set one, the stricter counts. */
export const limits = [...waitingLimits, 'delivery-limit', 'max-age'] as const

export type Limit = (typeof limits)[number]

/** Which messages a queue keeps, by its policies and its arguments together. */
export class Retention {
  readonly #queue: Pick<Queue, 'type' | 'arguments'>
  readonly #definition: JsonObject
  readonly #release: string

  constructor(
    queue: Pick<Queue, 'type' | 'arguments'>,
    {definition}: Pick<EffectivePolicy, 'definition'>,
    release: string,
  ) {
    this.#queue = queue
    this.#definition = definition
    this.#release = release
  }

  /** A setting as it was written, under the name that policies use: `max-length`, and not `x-max-length`. */
  get(name: Limit | 'overflow' | 'dead-letter-exchange' | 'dead-letter-routing-key'): Json | undefined {
    const {type, arguments: own} = this.#queue
    const [ofPolicy, ofQueue] = [this.#definition[name], own[`x-${name}`]]
    if (ofPolicy === undefined || ofQueue === undefined) return ofPolicy ?? ofQueue
    if ((limits as readonly string[]).includes(name)) return toNumber(ofPolicy) < toNumber(ofQueue) ? ofPolicy : ofQueue
    return name === 'overflow' && type !== 'classic' ? ofPolicy : ofQueue
  }

  /** A limit as a number that can be compared: of messages, bytes, milliseconds or deliveries; Infinity for none. */
  limit(name: Limit): number {
    const value = this.get(name)
    const hasDefault = name === 'delivery-limit' && this.#queue.type === 'quorum' && isAtLeast(this.#release, '4.0')
    return value === undefined && hasDefault ? 20 : toNumber(value)
  }

  /** Whether a full queue drops its oldest messages, and does not refuse new ones. */
  get dropsOldest(): boolean {
    const overflow = this.get('overflow')
    // A quorum queue accepts reject-publish-dlx, and ignores it.
    return overflow !== 'reject-publish' && (overflow !== 'reject-publish-dlx' || this.#queue.type !== 'classic')
  }

  /** Whether it may be meant to hold messages for a while, and then to send them on. */
  get isDelay(): boolean {
    return Number.isFinite(this.limit('message-ttl')) && this.get('dead-letter-exchange') !== undefined
  }

  /**
   * Lists the limits by which it drops messages that nobody consumes.
   * @param other leaves out the limits by which this other queue drops at least as many
   */
  listLosingLimits(other?: Retention): Limit[] {
    const dropsAt = (queue: Retention | undefined, name: Limit) =>
      queue && (queue.dropsOldest || !name.startsWith('max-length')) ? queue.limit(name) : Number.POSITIVE_INFINITY
    return waitingLimits.filter((name) => dropsAt(this, name) < dropsAt(other, name))
  }
}

const unitMs: Partial<Record<string, number>> = {
  Y: 365 * 86_400_000,
  M: 30 * 86_400_000,
  D: 86_400_000,
  h: 3_600_000,
  m: 60_000,
  s: 1000,
}

/** Reads ages such as `7D` too. A negative limit is none. */
function toNumber(value: Json | undefined): number {
  const [, count, unit = ''] = /^(\d+)([YMDhms])$/.exec(String(value)) ?? []
  const number = count === undefined ? Number(value ?? Number.POSITIVE_INFINITY) : Number(count) * (unitMs[unit] ?? 0)
  return number < 0 ? Number.POSITIVE_INFINITY : number
}
