import {clock} from '../../lib/clock.js'
import {HttpError, InvalidName, ignoreStatus, UnexpectedResponse} from '../../lib/errors.js'
import {poll} from '../../lib/poll.js'

interface NewObjects<List, Item> {
  initial: List
  list(): Promise<List>
  /**
   * Selects the listed queues or connections that have no statistics yet. It must omit those that were not in the `initial`
   * list, or a steady supply of new ones would prolong the wait in `awaitNewObjects`.
   */
  selectPending(listed: List): Item[]
  /** Requests one object, and tells whether it still exists without statistics. It may throw for 404. */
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
 * polling them individually, and requests the whole list again.
 */
const inconclusiveErrors = [HttpError, InvalidName, UnexpectedResponse]

/**
 * Waits for the first statistics of the new objects in a list, such as that of `GET /api/connections`. It polls one of them
 * at a time, and then requests the whole list again, so that the other objects are up to date too.
 *
 * @returns the last list, which still has objects without statistics if the timeout has expired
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
