import {clock} from '../../lib/clock.js'
import {HttpError, InvalidName, ignoreStatus, UnexpectedResponse} from '../../lib/errors.js'
import {poll} from '../../lib/poll.js'

interface NewObjects<List, Item> {
  initial: List
  list(): Promise<List>
  /**
   * Selects the objects that lack statistics. It must omit objects that were not in the `initial` list, or a steady supply
   * of new objects would prolong the wait.
   */
  selectPending(listed: List): Item[]
  /** Requests one object, and tells whether it still exists without statistics. It may throw for 404. */
  isPending(item: Item): Promise<boolean>
  intervalMs: number
  timeoutMs: number
}

/**
 * The most new objects that are polled individually for their first statistics. A node collects the statistics of all its
 * objects at once, so a few are enough.
 */
const maxPolledObjects = 8

/** The errors that leave the state of a polled object unknown. Polling then stops, and the whole list is requested again. */
const inconclusiveErrors = [HttpError, InvalidName, UnexpectedResponse]

/**
 * Waits for the first statistics of the new objects in a list, such as that of `GET /api/connections`. It polls one of them
 * at a time, and then repeats the list, so that no row is older than the wait.
 *
 * @returns the last list, which still has pending objects if the timeout has expired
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
