/** How many items are worked on at once. */
export const parallel = 8

/**
 * Calls a function for each item of a list, for some at once, and takes the items off the list.
 * @param goesOn whether to begin with another item
 * @throws the first error, after the calls in flight have ended. No call starts after an error.
 */
export async function inParallel<T>(
  items: T[],
  run: (item: T) => Promise<unknown>,
  goesOn: () => boolean = () => true,
): Promise<void> {
  let hasFailed = false
  const next = async () => {
    try {
      while (items.length > 0 && !hasFailed && goesOn()) await run(items.shift() as T)
    } catch (error) {
      hasFailed = true
      throw error
    }
  }
  await awaitAll(Array.from({length: parallel}, next))
}

/**
 * Waits for concurrent writes. `Promise.all` rejects while the others are still in flight, so that they would race with
 * the clean-up and be missing from the report.
 *
 * @throws the error that occurred first, after all promises have settled
 */
export async function awaitAll(writes: readonly Promise<unknown>[]): Promise<void> {
  const errors: unknown[] = []
  await Promise.all(writes.map((write) => write.catch((error) => errors.push(error))))
  if (errors.length > 0) throw errors[0]
}
