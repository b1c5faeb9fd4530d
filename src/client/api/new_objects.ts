import {clock} from '../../lib/clock.ts'
import {HttpError, InvalidName, ignoreStatus, UnexpectedResponse} from '../../lib/errors.ts'
import {poll} from '../../lib/poll.ts'

interface NewObjects<List, Item> {
  initial: List
  list(): Promise<List>
  /**
   * Selects the objects that have no statistics yet. It must ignore those created since `initial`, or clients that keep
   * creating them would prolong the wait.
   */
  selectPending(listed: List): Item[]
  /** Fetches one object, and returns whether it still has no statistics. A thrown 404 counts as false. */
  isPending(item: Item): Promise<boolean>
  intervalMs: number
  timeoutMs: number
}

/** A node collects the statistics of all its objects at once, so polling a few is enough. */
const maxPolledObjects = 8

/** After these errors, it is unknown whether an object has statistics, so the whole list is requested again. */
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
