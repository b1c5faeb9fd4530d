import type {Json} from '../lib/json.ts'
import {formatDuration} from '../lib/numbers.ts'
import {supports} from './capabilities.ts'
import type {EffectivePolicy} from './effective_policy.ts'
import type {Queue} from './queue.ts'

/** The limits that apply to messages waiting in a classic or quorum queue. */
export const backlogLimits = ['max-length', 'max-length-bytes', 'message-ttl', 'expires'] as const

/** The settings that make a queue drop messages. Of a policy and an argument, the stricter usually applies. */
export const retentionLimits = [...backlogLimits, 'delivery-limit', 'max-age'] as const

export const lengthLimits = ['max-length', 'max-length-bytes'] as const
export const timeLimits = ['expires', 'message-ttl', 'max-age'] as const

export type RetentionLimit = (typeof retentionLimits)[number]

/** How a quorum queue delays requeued messages: by `minMs` times their failed deliveries, up to `maxMs`. */
export interface RetryDelay {
  minMs: number
  maxMs: number
  /**
   * Whether that includes `basic.nack`, which the management API sends. The type `failed` covers only `basic.reject` and a
   * closed channel, such as that of a shovel that ends.
   */
  includesNacks: boolean
}

/** Describes the delayed retry of queue `name`, as a clause. */
export function describeRetryDelay(name: string, {minMs, maxMs}: RetryDelay): string {
  const range = minMs < maxMs ? `${formatDuration(minMs)} to ` : ''
  return `'${name}' has delayed retry, which can withhold requeued messages from consumers for ${range}${formatDuration(maxMs)}`
}

/** The effective retention settings of a queue, from its policies and arguments. */
export class Retention {
  readonly #queue: Pick<Queue, 'type' | 'arguments'>
  readonly #policy: Pick<EffectivePolicy, 'definition'>
  readonly #version: string
  readonly #limits = new Map<RetentionLimit, number>()
  #hasBacklogLimit: boolean | undefined
  #mayDiscard: boolean | undefined
  #countsMetadata: boolean | undefined
  #dropsOldest: boolean | undefined

  constructor(queue: Pick<Queue, 'type' | 'arguments'>, policy: Pick<EffectivePolicy, 'definition'>, version: string) {
    this.#queue = queue
    this.#policy = policy
    this.#version = version
  }

  /** Returns the effective raw value of a setting by its policy key: `max-length`, not `x-max-length`. */
  get(name: RetentionLimit | 'overflow' | `dead-letter-${'exchange' | 'routing-key' | 'strategy'}`): Json | undefined {
    const value = this.#resolve(name)
    // A quorum queue accepts reject-publish-dlx, and ignores it.
    return name === 'overflow' && value === 'reject-publish-dlx' && this.#queue.type !== 'classic' ? 'drop-head' : value
  }

  #resolve(name: string): Json | undefined {
    const {type, arguments: args} = this.#queue
    const [policyValue, argumentValue] = [this.#policy.definition[name], args[`x-${name}`]]
    if (policyValue === undefined || argumentValue === undefined) return policyValue ?? argumentValue
    if (type === 'stream') return policyValue
    if (name === 'expires' && type === 'quorum' && !supports(this.#version, 'lowerQuorumExpiry')) return policyValue
    if ((retentionLimits as readonly string[]).includes(name))
      return toNumber(policyValue) < toNumber(argumentValue) ? policyValue : argumentValue
    return name === 'overflow' && type !== 'classic' ? policyValue : argumentValue
  }

  /** Returns a limit as a number of messages, bytes, milliseconds or deliveries; `Infinity` if unlimited. */
  limit(name: RetentionLimit): number {
    return this.#limits.getOrInsertComputed(name, () => {
      const value = this.get(name)
      const hasDefault =
        name === 'delivery-limit' && this.#queue.type === 'quorum' && supports(this.#version, 'defaultDeliveryLimit')
      return value === undefined && hasDefault ? 20 : toNumber(value)
    })
  }

  get deadLetterExchange(): string | undefined {
    return this.get('dead-letter-exchange')?.toString()
  }

  get deadLetterKey(): string | undefined {
    return this.get('dead-letter-routing-key')?.toString()
  }

  /** Whether a full queue drops its oldest messages instead of rejecting publishes. */
  get dropsOldest(): boolean {
    this.#dropsOldest ??= !(
      ['reject-publish', 'reject-publish-dlx'].includes(String(this.get('overflow'))) &&
      supports(this.#version, 'rejectPublish')
    )
    return this.#dropsOldest
  }

  /** Whether the queue has a length limit at which it rejects publishes. */
  get mayReject(): boolean {
    return !this.dropsOldest && Number.isFinite(Math.min(this.limit('max-length'), this.limit('max-length-bytes')))
  }

  /** Whether the queue limits the number, the size or the age of its messages, or has `expires`. */
  get hasBacklogLimit(): boolean {
    this.#hasBacklogLimit ??= [...lengthLimits, ...timeLimits].some((name) => Number.isFinite(this.limit(name)))
    return this.#hasBacklogLimit
  }

  /**
   * Whether a limit, other than a stream's `max-age`, may drop or dead-letter messages that no consumer has received.
   */
  get mayDiscard(): boolean {
    this.#mayDiscard ??= this.deadLettersRejections || this.listDroppingLimits().length > 0
    return this.#mayDiscard
  }

  /** Whether the properties and headers of messages count toward `max-length-bytes`. */
  get countsMetadata(): boolean {
    this.#countsMetadata ??= this.#queue.type === 'quorum' && supports(this.#version, 'quorumMetadataSize')
    return this.#countsMetadata
  }

  /** Whether the queue dead-letters the publishes that it rejects. */
  get deadLettersRejections(): boolean {
    return this.mayReject && this.get('overflow') === 'reject-publish-dlx' && this.deadLetterExchange !== undefined
  }

  /**
   * Whether at-least-once dead-lettering is in effect: the queue holds each dead letter until the dead-letter queues
   * confirm it. The broker discards the held messages if `dead-letter-strategy` changes.
   */
  get deadLettersAtLeastOnce(): boolean {
    const isRequested = this.#queue.type === 'quorum' && this.get('dead-letter-strategy') === 'at-least-once'
    return isRequested && !this.dropsOldest && this.deadLetterExchange !== undefined
  }

  /**
   * The queue's delayed retry, if any. The type of a policy takes precedence over that of an argument, and the lower delays
   * apply (rabbit_quorum_queue.erl, seen on 4.3.6).
   */
  get retryDelay(): RetryDelay | undefined {
    if (this.#queue.type !== 'quorum' || !supports(this.#version, 'quorumRedeliverySettings')) return undefined
    const [policy, args] = [this.#policy.definition, this.#queue.arguments]
    const getLower = (name: string) => Math.min(toNumber(policy[name]), toNumber(args[`x-${name}`])) || Number.NaN
    const type = String(policy['delayed-retry-type'] ?? args['x-delayed-retry-type'])
    const [minMs, maxMs] = [getLower('delayed-retry-min'), getLower('delayed-retry-max')]
    if (!['all', 'failed', 'returned'].includes(type) || !Number.isFinite(minMs)) return undefined
    return {minMs, maxMs: Number.isFinite(maxMs) ? maxMs : minMs, includesNacks: type !== 'failed'}
  }

  /** Whether the queue may be a delay queue: it has a message TTL and a dead letter exchange. */
  get isDelayQueue(): boolean {
    return Number.isFinite(this.limit('message-ttl')) && this.deadLetterExchange !== undefined
  }

  /** Lists the limits that drop or dead-letter unconsumed messages; with `baseline`, only those stricter than there. */
  listDroppingLimits(baseline?: Retention): RetentionLimit[] {
    const getDropThreshold = (retention: Retention | undefined, name: RetentionLimit) =>
      retention && (retention.dropsOldest || !name.startsWith('max-length'))
        ? retention.limit(name)
        : Number.POSITIVE_INFINITY
    return backlogLimits.filter((name) => getDropThreshold(this, name) < getDropThreshold(baseline, name))
  }
}

/** An age such as `7D` becomes milliseconds, and an absent or negative limit becomes `Infinity`. */
function toNumber(value: Json | undefined): number {
  const [, count, unit = ''] = /^(\d+)([YMDhms])$/.exec(String(value)) ?? []
  const unitMs = (secondsPerAgeUnit[unit] ?? 0) * 1000
  const number = count === undefined ? Number(value ?? Number.POSITIVE_INFINITY) : Number(count) * unitMs
  return number < 0 ? Number.POSITIVE_INFINITY : number
}

/** The length in seconds of each unit of a stream's `max-age`, such as the `D` of `7D`. */
export const secondsPerAgeUnit: Record<string, number> = {Y: 365 * 86400, M: 30 * 86400, D: 86400, h: 3600, m: 60, s: 1}
