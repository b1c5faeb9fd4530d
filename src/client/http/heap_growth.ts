import {setFlagsFromString} from 'node:v8'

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
