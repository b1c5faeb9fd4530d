import * as deletionMarks from '../../client/api/deletion_marks.js'
import {expectOneLine} from '../../client/api/session.js'
import * as vhosts from '../../client/api/vhosts.js'
import {type HttpClient, path} from '../../client/http/client.js'
import {InvalidName, ToolError} from '../../lib/errors.js'
import {inParallel} from '../../lib/parallel.js'
import type {Io} from '../../output/io.js'
import {isTemporary} from '../messages/move/temporary.js'
import {expectMayStop, letBack, sendAway} from './block_clients.js'
import {replaceExchange} from './exchange.js'
import type {Item} from './item.js'
import {Job} from './journal.js'
import {replaceQueue} from './queue.js'
import {Overtaken, Surplus, Unfinished} from './rollback.js'

export interface Wishes {
  /** Users whose clients are disconnected, and kept out until all is done. */
  keepOut?: readonly string[]
  /** The default queue type that the virtual host gets with the queues, if all of them are replaced. */
  defaultType?: string | undefined
  /** Once it is aborted, no further replacement is begun. Those in flight are finished. */
  signal?: AbortSignal
  /** Called after each item, with the error if it is as before. */
  done?: (item: Item, error?: ToolError) => void
}

/**
 * Replaces queues and exchanges of one virtual host with all that belongs to them. Whatever ends in the middle, nothing is lost:
 * the broker knows what is left to do, and the next call finishes it first, from any machine.
 *
 * @returns whether all were replaced
 * @throws ToolError if the broker is away, (75) if another program replaces something for long
 */
export async function replaceAll(
  client: HttpClient,
  io: Io,
  all: readonly Item[],
  wishes: Wishes = {},
): Promise<boolean> {
  const items = all.filter((item) => isAddressable(item, wishes))
  const [first] = items
  if (!first) return false
  await expectMayStop(client, items)
  const keptOut = (wishes.keepOut ?? []).map((user) => ({user}))
  const {defaultType} = items.length === all.length ? wishes : {}
  const notes = {vhost: first.vhost, items, shovels: [], keptOut, defaultType}
  const job = await Job.start(client, io, notes, (left) => finish(io, left))
  return job.whileOpen(() => work(job, wishes))
}

/** Whether requests for an item reach it, and no other object. */
function isAddressable(item: Item, {done = () => {}}: Wishes): boolean {
  try {
    expectOneLine(item.name)
    return path`/${item.vhost}/${item.name}` !== ''
  } catch (error) {
    if (!(error instanceof InvalidName)) throw error
    done(item, error)
    return false
  }
}

/**
 * Finishes what runs have left that were killed.
 * @returns whether there was anything
 * @throws Surplus at the end, if a new queue has no room for all messages
 */
export async function finishLeft(client: HttpClient, io: Io): Promise<boolean> {
  let surplus: Surplus | undefined
  const isFound = await Job.finishLeft(client, io, async (left) => {
    surplus ??= await finish(io, left)
  })
  if (surplus) throw surplus
  return isFound
}

async function finish(io: Io, left: Job): Promise<Surplus | undefined> {
  const names = left.notes.items.map(({name}) => `'${name}'`)
  const shown = `${names.slice(0, 3).join(', ')}${names.length > 3 ? ` and ${names.length - 3} others` : ''}`
  if (shown) io.warn(`Finishing an earlier run that was interrupted while it replaced ${shown}.`)
  let surplus: Surplus | undefined
  const done = ({name}: Item, error?: ToolError) => {
    if (error instanceof Surplus) surplus = error
    else if (error && !(error instanceof Unfinished)) io.warn(`Warning: '${name}' stays as it was: ${error.message}`)
  }
  await work(left, {done})
  await deletionMarks.clear(left.client, ({vhost, name}) => vhost === left.notes.vhost && isTemporary(name))
  return surplus
}

async function work(job: Job, {signal, done = () => {}}: Wishes): Promise<boolean> {
  const {client} = job
  await sendAway(client, job.notes, job.write)
  // Two exchanges may be bound to each other, so they are replaced one after the other.
  const exchanges = job.notes.items.filter(({kind}) => kind === 'exchange')
  const left = job.notes.items.filter(({kind}) => kind === 'queue')
  let unfinished: ToolError | undefined
  let open = job.notes.items.length
  const goesOn = () => unfinished === undefined && !signal?.aborted
  const replace = async (item: Item): Promise<void> => {
    try {
      await (item.kind === 'queue'
        ? replaceQueue(client, item, {signal, note: job.write})
        : replaceExchange(client, item))
      open--
      done(item)
    } catch (error) {
      if (!(error instanceof ToolError)) throw error
      if (error instanceof Unfinished || error instanceof Overtaken) unfinished = error
      done(item, error)
    }
  }
  for (const exchange of exchanges) if (goesOn()) await replace(exchange)
  await inParallel(left, replace, goesOn)
  if (unfinished !== undefined) throw unfinished
  const {vhost, defaultType} = job.notes
  // With another default, clients that name no type could not declare the new queues.
  if (open === 0 && defaultType !== undefined) await vhosts.update(client, vhost, {default_queue_type: defaultType})
  await letBack(client, job.notes)
  return open === 0
}
