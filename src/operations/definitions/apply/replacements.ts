import type {HttpClient} from '../../../client/http/client.js'
import type {JsonObject} from '../../../lib/json.js'
import {groupBy} from '../../../lib/text.js'
import type {Io} from '../../../output/io.js'
import {replaceAll} from '../../recreate/index.js'
import type {Definition, Item} from '../../recreate/item.js'
import {queue, vhost} from '../kinds/index.js'
import {definitionOf} from '../kinds/kind.js'
import type {Change} from '../plan/plan.js'
import {noteFailure} from './outcome.js'

interface Caller {
  allowsLoss: boolean
  signal: AbortSignal
  io: Io
}

/**
 * Replaces queues and exchanges, one virtual host after the other, and writes the result into each change. A new default queue
 * type comes with the queues, since clients that name no type could declare neither old nor new ones otherwise.
 */
export async function replaceObjects(client: HttpClient, changes: readonly Change[], caller: Caller): Promise<void> {
  const homeOf = ({kind, item}: Change) => String(kind === vhost ? item.name : item.vhost)
  for (const own of groupBy(changes, homeOf).values()) if (!caller.signal.aborted) await replaceIn(client, own, caller)
}

async function replaceIn(
  client: HttpClient,
  changes: readonly Change[],
  {io, signal, allowsLoss}: Caller,
): Promise<void> {
  const home = changes.find(({kind}) => kind === vhost)
  const replaced = changes.filter(({kind}) => kind !== vhost)
  const byItem = new Map<Item, Change>(replaced.map((change) => [{...replacementFor(change), allowsLoss}, change]))
  const users = new Set(replaced.flatMap(({keepOut = []}) => keepOut))
  for (const change of replaced) change.isUnderWay = true
  try {
    const isWhole = await replaceAll(client, io, [...byItem.keys()], {
      keepOut: [...users],
      defaultType: home?.item.default_queue_type as string | undefined,
      signal,
      done(item, error) {
        const change = byItem.get(item) as Change
        change.isUnderWay = false
        if (error) noteFailure(change, error)
        else change.result = 'done'
      },
    })
    if (home && isWhole) home.result = 'done'
  } catch (error) {
    // If all was replaced, users or shovels could not be let back, which the next run does.
    const open = changes.filter(({result}) => result === undefined)
    for (const change of open.length > 0 ? open : changes.filter(({result}) => result === 'done'))
      noteFailure(change, error)
  } finally {
    for (const change of changes) change.isUnderWay = false
  }
}

/** A queue whose file names no type keeps the one that it has. */
function replacementFor({kind, item, live = {}, outage}: Change): Item {
  const definition = (own: JsonObject) => {
    const {vhost: _, name: __, type, ...rest} = definitionOf(kind, {...own, type: own.type ?? live.type ?? null})
    // The type of a queue is an argument too.
    return (kind === queue ? rest : {...rest, type}) as Definition
  }
  return {
    kind: kind === queue ? 'queue' : 'exchange',
    vhost: String(item.vhost),
    name: String(item.name),
    from: definition(live),
    to: definition(item),
    ...(outage !== undefined && {discardsIfUnavailable: true}),
  }
}
