import {isObject, type Json, type JsonObject} from '../../lib/json.js'

/**
 * An entry of the `x-death` header. It records how often a message was dead-lettered from one queue for one reason. The
 * header lists the newest entry first.
 *
 * @see https://www.rabbitmq.com/docs/dlx#effects
 */
type Death = JsonObject & {
  queue: string
  reason: string
  exchange: string
  count: number
  /** When the message was first dead-lettered from `queue` for `reason`, in seconds since 1970. */
  time: number
  'routing-keys': string[]
}

/** Whether a value is a well-formed entry of `x-death`. A publisher can set the header to anything. */
const isDeath = (value: unknown): value is Death =>
  isObject(value) &&
  Array.isArray(value['routing-keys']) &&
  [value.queue, value.reason, value.exchange, ...value['routing-keys']].every((each) => typeof each === 'string') &&
  typeof value.count === 'number' &&
  typeof value.time === 'number' &&
  !Number.isNaN(new Date(value.time * 1000).getTime())

/** Converts a valid `x-death` to `[label, text]` rows, and returns them with the headers that remain to be shown. */
export function describeDeaths(headers: JsonObject): {rows: string[][]; otherHeaders: JsonObject} {
  const {'x-death': deaths, ...otherHeaders}: Record<string, Json> = headers
  if (!Array.isArray(deaths) || deaths.length === 0 || !deaths.every(isDeath)) return {rows: [], otherHeaders: headers}
  for (const [position, death] of Object.entries({first: deaths.at(-1), last: deaths[0]})) {
    const fields = ['queue', 'reason', 'exchange']
    const toName = (field: string) => `x-${position}-death-${field}`
    if (fields.every((field) => headers[toName(field)] === death?.[field]))
      for (const field of fields) delete otherHeaders[toName(field)]
  }
  return {rows: deaths.flatMap(toRows), otherHeaders}
}

function toRows({queue, reason, exchange, count, time, 'routing-keys': keys, ...otherFields}: Death): string[][] {
  const date = new Date(time * 1000).toISOString().replace(/T(.{8}).*/, ' $1 UTC')
  return [
    ['dead-lettered', `from ${queue} (${reason})`],
    ['', count === 1 ? `once, at ${date}` : `${count} times, first at ${date}`],
    ['', `exchange ${exchange || '(default)'}, routing key ${keys.map((key) => key || '(empty)').join(', ')}`],
    ...Object.entries(otherFields).map(([name, value]) => ['', `${name} ${JSON.stringify(value)}`]),
  ]
}
