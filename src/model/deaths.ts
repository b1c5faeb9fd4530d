import {isObject, type JsonObject} from '../lib/json.ts'

/**
 * An entry of the `x-death` header. It records how often a message was dead-lettered from one queue for one reason. The
 * header lists the newest entry first.
 *
 * @see https://www.rabbitmq.com/docs/dlx#effects
 */
export type Death = JsonObject & {
  queue: string
  reason: string
  exchange: string
  count: number
  /** When the message was first dead-lettered from `queue` for `reason`, in seconds since 1970. */
  time: number
  'routing-keys': string[]
}

const isDeath = (value: unknown): value is Death =>
  isObject(value) &&
  Array.isArray(value['routing-keys']) &&
  [value.queue, value.reason, value.exchange, ...value['routing-keys']].every((each) => typeof each === 'string') &&
  typeof value.count === 'number' &&
  typeof value.time === 'number' &&
  !Number.isNaN(new Date(value.time * 1000).getTime())

/** Returns the entries of `x-death`, or none if it is malformed. A publisher can set the header to anything. */
export const readDeaths = ({'x-death': deaths}: JsonObject = {}): Death[] =>
  Array.isArray(deaths) && deaths.every(isDeath) ? deaths : []
