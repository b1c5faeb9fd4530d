import {getHeapStatistics, setFlagsFromString} from 'node:v8'

/**
 * These limits on a response's estimated values and sampled field names bound rmqctl's memory use. Even a 100 MB
 * response from RabbitMQ has fewer. Names have their own limit, because each costs more memory than a value.
 */
const maxCounts = {values: 8_000_000, names: 2000}
/** The estimated heap bytes for each JSON value, including its source text and its output. */
const bytesPerValue = 150
const sampleCount = 100
const sampleLength = 2000

/**
 * Estimates, from evenly spaced samples, whether parsing a JSON text would take too much time or memory. For example,
 * 100 MB can hold 32 million empty objects, which take 3 GB when parsed.
 */
export function isTooExpensiveToParse(text: string): boolean {
  let sampledValueCount = 0
  const names = new Set<string>()
  for (let sample = 0; sample < sampleCount; sample++) {
    const offset = Math.floor((sample / (sampleCount - 1)) * (text.length - sampleLength))
    const excerpt = text.slice(offset, offset + sampleLength)
    sampledValueCount += excerpt.match(/[[{,]/g)?.length ?? 0
    for (const [name] of excerpt.matchAll(/"[^"]*":/g)) names.add(name)
  }
  const estimatedValueCount = (sampledValueCount * text.length) / (sampleCount * sampleLength)
  return (
    names.size > maxCounts.names ||
    estimatedValueCount > Math.min(maxCounts.values, getHeapStatistics().heap_size_limit / bytesPerValue)
  )
}

const largeResponseBytes = 5_000_000
const hugeResponseBytes = 20_000_000

/**
 * Makes V8 collect garbage more often from now on if a response is large, to lower the peak memory use. By default, on a
 * machine with much memory, V8 lets the heap grow to four times the live data.
 *
 * Call it before decoding the response. Allocating the text can start a collection, which sets the limit for the next one.
 */
export function limitHeapGrowth(responseBytes: number): void {
  if (responseBytes > largeResponseBytes) setFlagsFromString('--heap-growing-percent=15')
  // This shrinks the young generation, at the cost of time.
  if (responseBytes > hugeResponseBytes) setFlagsFromString('--memory-saver-mode')
}
