import {type JsonObject, omitFields} from '../../lib/json.ts'
import {type Death, readDeaths} from '../../model/deaths.ts'

/** Converts a valid `x-death` to `[label, text]` rows, and returns them with the headers that remain to be shown. */
export function describeDeaths(headers: JsonObject): {rows: string[][]; otherHeaders: JsonObject} {
  const deaths = readDeaths(headers)
  if (deaths.length === 0) return {rows: [], otherHeaders: headers}
  const otherHeaders = {...omitFields(headers, ['x-death'])}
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
