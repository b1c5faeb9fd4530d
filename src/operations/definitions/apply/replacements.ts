import type {HttpClient} from '../../../client/http/client.js'
import {groupBy} from '../../../lib/collections.js'
import type {JsonObject} from '../../../lib/json.js'
import {omitFields} from '../../../lib/json.js'
import type {Io} from '../../../output/io.js'
import {replaceAll} from '../../recreate/index.js'
import type {ReplacementItem, ResourceDefinition} from '../../recreate/item.js'
import {queue, vhost} from '../kinds/index.js'
import {toDefinition} from '../kinds/kind.js'
import type {Change} from '../plan/plan.js'
import {vhostNameOf} from '../plan/plan.js'
import {recordFailure} from './revalidate.js'

export interface ReplacementOptions {
  /** Whether queues may lose messages, because the user has seen the plan and allowed it. */
  allowsLoss: boolean
  /** Once it is aborted, no further change is begun. */
  signal: AbortSignal
  io: Io
}

/**
 * Replaces queues and exchanges, one virtual host at a time, and records the result in each change. A new default queue
 * type is applied together with the queues; otherwise, clients that omit the type could declare neither the old nor the
 * new queues.
 */
export async function applyReplacements(
  client: HttpClient,
  changes: Change[],
  options: ReplacementOptions,
): Promise<void> {
  for (const vhostChanges of groupBy(changes, vhostNameOf).values())
    if (!options.signal.aborted) await replaceInVhost(client, vhostChanges, options)
}

async function replaceInVhost(client: HttpClient, changes: Change[], {io, signal, allowsLoss}: ReplacementOptions) {
  const vhostChange = changes.find(({kind}) => kind === vhost)
  const replacements = changes.filter(({kind}) => kind !== vhost)
  const changesByItem = new Map<ReplacementItem, Change>(
    replacements.map((change) => [{...toReplacementItem(change), allowsLoss}, change]),
  )
  const users = new Set(replacements.flatMap(({blockedUsers = []}) => blockedUsers))
  for (const change of replacements) change.isInFlight = change.kind !== queue
  try {
    const isComplete = await replaceAll(client, io, [...changesByItem.keys()], {
      blockedUsers: [...users],
      shovels: replacements.flatMap(({shovels = []}) => shovels),
      defaultType: vhostChange?.item.default_queue_type as string | undefined,
      signal,
      onItemProgress: (item, progress) =>
        Object.assign(changesByItem.get(item) as Change, {isInFlight: true, progress}),
      onItemDone(item, error) {
        const change = changesByItem.get(item) as Change
        change.isInFlight = false
        if (error) recordFailure(change, error)
        else change.result = 'done'
      },
    })
    if (vhostChange && isComplete) vhostChange.result = 'done'
  } catch (error) {
    // If everything was replaced, users or shovels could not be restored. The next run restores them.
    const pendingChanges = changes.filter(({result}) => result === undefined)
    for (const change of changes.every(({result}) => result === 'done') ? changes : pendingChanges)
      recordFailure(change, error)
  } finally {
    for (const change of changes) change.isInFlight = false
  }
}

/** A queue whose file specifies no type keeps its current type. */
export function toReplacementItem({kind, item, live = {}, outage}: Change): ReplacementItem {
  const toResourceDefinition = (source: JsonObject) => {
    const definition = toDefinition(kind, {...source, type: source.type ?? live.type ?? null})
    const {type, ...properties} = omitFields(definition, ['vhost', 'name'])
    // The type of a queue is already in its arguments.
    return (kind === queue ? properties : {...properties, type}) as ResourceDefinition
  }
  return {
    kind: kind === queue ? 'queue' : 'exchange',
    vhost: String(item.vhost),
    name: String(item.name),
    from: toResourceDefinition(live),
    to: toResourceDefinition(item),
    ...(outage !== undefined && {discardsIfUnavailable: true}),
  }
}
