import {clock} from '../../lib/clock.js'
import {HttpError, InvalidName, ignoreStatus, UnexpectedResponse} from '../../lib/errors.js'
import {poll} from '../../lib/poll.js'

interface NewObjects<List, Item> {
  initial: List
  list(): Promise<List>
  /**
   * Selects the queues or connections in `listed` that have no statistics yet. The function must ignore objects created
   * since the first listing (`initial`). Otherwise clients that keep creating them would prolong the wait in
   * `awaitNewObjects`.
   */
  selectPending(listed: List): Item[]
  /**
   * Fetches one queue or connection, and returns true if it exists but has no statistics yet. A thrown 404 counts as false.
   */
  isPending(item: Item): Promise<boolean>
  intervalMs: number
  timeoutMs: number
}

/**
 * The maximum number of new queues or connections that are polled individually for their first statistics. A node collects
 * the statistics of all its objects at once, so a few are enough.
 */
const maxPolledObjects = 8

/**
 * The errors after which it is unknown whether a new queue or connection has statistics. `awaitNewObjects` then stops
 * polling single queues or connections, and requests the whole list again.
 */
const inconclusiveErrors = [HttpError, InvalidName, UnexpectedResponse]

/**
 * Waits until the newly created queues or connections in a listing have their first statistics. Polls them one at a time,
 * and then repeats the whole listing, so that the values of the older objects are up to date too.
 *
 * @returns the latest listing. If the timeout has expired, some of its objects may still lack statistics.
 */
export async function awaitNewObjects<List, Item>(objects: NewObjects<List, Item>): Promise<List> {
  const {initial, list, selectPending, isPending, intervalMs, timeoutMs} = objects
  const deadline = clock.now() + timeoutMs
  const dropSettled = async (items: Item[]) => {
    try {
      while (items[0] !== undefined && !(await isPending(items[0]).catch(ignoreStatus(404)))) items.shift()
      return items
    } catch (error) {
      if (inconclusiveErrors.some((errorClass) => error instanceof errorClass)) return []
      throw error
    }
  }
  let listed = initial
  while (clock.now() < deadline) {
    const polled = selectPending(listed).slice(0, maxPolledObjects)
    if (polled.length === 0) break
    const until = (pending: Item[]) => pending.length === 0
    await poll(() => dropSettled(polled), {initial: polled, until, intervalMs, timeoutMs: deadline - clock.now()})
    listed = await list()
  }
  return listed
}
