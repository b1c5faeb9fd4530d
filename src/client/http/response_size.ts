import {getHeapStatistics} from 'node:v8'

/** More than RabbitMQ sends in 100 MB. Names are counted apart, since each new name costs more memory than a value. */
const most = {values: 8_000_000, names: 2000}
/** The memory for a value, the JSON that it came from and the line that it is printed in. */
const bytesOfValue = 150
const samples = 100
const length = 2000

/**
 * Estimates whether JSON would take too long to read, or too much memory: 100 MB of text can hold 32 million empty objects, which
 * take 3 GB. It looks at samples at regular distances.
 */
export function isHeavy(text: string): boolean {
  let found = 0
  const names = new Set<string>()
  for (let sample = 0; sample < samples; sample++) {
    const at = Math.floor((sample / (samples - 1)) * (text.length - length))
    const part = text.slice(at, at + length)
    found += part.match(/[[{,]/g)?.length ?? 0
    for (const [name] of part.matchAll(/"[^"]*":/g)) names.add(name)
  }
  const values = (found * text.length) / (samples * length)
  return names.size > most.names || values > Math.min(most.values, getHeapStatistics().heap_size_limit / bytesOfValue)
}
