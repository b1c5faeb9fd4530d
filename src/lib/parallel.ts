import {pMapIterable} from 'p-map'

/** The most calls, typically API requests, that helpers such as `mapConcurrently` run at the same time. */
export const concurrency = 8

/**
 * Calls `run` for each item with limited concurrency, removing each item from the array as it starts.
 *
 * @param shouldContinue checked before each item. Items that were not started remain in the array.
 * @throws the first error, after the calls in flight have settled. No call starts after an error.
 */
export async function consumeConcurrently<T>(
  items: T[],
  run: (item: T) => Promise<unknown>,
  shouldContinue: () => boolean = () => true,
  limit = concurrency,
): Promise<void> {
  let hasFailed = false
  const runWorker = async () => {
    try {
      while (items.length > 0 && !hasFailed && shouldContinue()) await run(items.shift() as T)
    } catch (error) {
      hasFailed = true
      throw error
    }
  }
  await awaitAll(Array.from({length: limit}, runWorker))
}

/** Converts items with limited concurrency, and keeps their order. It throws as `consumeConcurrently` does. */
export async function mapConcurrently<T, U>(items: Iterable<T>, map: (item: T) => Promise<U>): Promise<U[]> {
  const results: U[] = []
  await consumeConcurrently([...[...items].entries()], async ([index, item]) => {
    results[index] = await map(item)
  })
  return results
}

/** Reads with limited concurrency, and yields the results in order. Only a few are in memory at a time. */
export const mapInOrder = <T, U>(items: Iterable<T>, read: (item: T) => Promise<U>): AsyncIterable<U> =>
  pMapIterable(items, (item) => read(item), {concurrency})

/**
 * Waits for all concurrent writes to settle. `Promise.all` would reject while others are still in flight, so that they would
 * race with the caller's cleanup, and be missing from its account of what was changed.
 *
 * @throws the earliest error, after all promises have settled
 */
export async function awaitAll<T extends readonly Promise<unknown>[] | []>(writes: T) {
  const errors: unknown[] = []
  await Promise.all(writes.map((write) => write.catch((error) => errors.push(error))))
  if (errors.length > 0) throw errors[0]
  return Promise.all(writes)
}

/**
 * Waits for concurrent reads, and fails as if they had been sent one after the other.
 *
 * @throws the error of the first read in the list that has failed, after all have settled
 */
export async function awaitInOrder<T extends readonly unknown[] | []>(reads: T) {
  for (const result of await Promise.allSettled(reads)) if (result.status === 'rejected') throw result.reason
  return Promise.all(reads)
}

/** Marks a promise as handled, so that it can be awaited later. Its error is ignored if it never is. */
export function prefetch<T>(request: Promise<T>): Promise<T> {
  request.catch(() => {})
  return request
}

/** Lets one task run at a time, in the order in which they have asked. */
export class Mutex {
  #lastRelease: Promise<void> = Promise.resolve()

  /** Waits for the lock, and returns a function that releases it and may be called more than once. */
  acquire(): Promise<() => void> {
    const previous = this.#lastRelease
    return new Promise((onAcquired) => {
      this.#lastRelease = previous.then(() => new Promise((release) => onAcquired(release)))
    })
  }

  async run<T>(task: () => Promise<T>): Promise<T> {
    const release = await this.acquire()
    try {
      return await task()
    } finally {
      release()
    }
  }
}
