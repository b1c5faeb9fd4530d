import * as session from '../../../client/api/session/index.ts'
import type {HttpClient} from '../../../client/http/client.ts'
import {clock} from '../../../lib/clock.ts'
import {groupValues} from '../../../lib/collections.ts'
import {ToolError} from '../../../lib/errors.ts'
import {type JsonObject, omitFields} from '../../../lib/json.ts'
import {findArrivalRisks} from '../../../model/risks/arrivals.ts'
import {isExempt} from '../../../model/risks/exemptions.ts'
import {emptyVolume} from '../../../model/vhost_state.ts'
import {assertRequirements} from '../../preflight.ts'
import {replaceAll} from '../../replace/index.ts'
import type {ReplacementItem, ResourceDefinition} from '../../replace/item.ts'
import {fetchDepth} from '../../state/counts.ts'
import {loadVhost} from '../../state/load.ts'
import {queue, vhost} from '../kinds/index.ts'
import {toDefinition} from '../kinds/kind.ts'
import {findQueueRisks} from '../plan/disconnections.ts'
import {type Change, movesMessages, vhostNameOf} from '../plan/plan.ts'
import {toRiskObject} from '../plan/replacement_risks.ts'
import {checkRisks, type Execution, revalidate} from './revalidate.ts'

/**
 * Replaces queues and exchanges, one virtual host at a time. Its default queue type changes in the same step, because
 * clients that omit `x-queue-type` cannot redeclare a queue whose type differs from the default.
 */
export async function applyReplacements(execution: Execution, changes: Change[]): Promise<void> {
  for (const group of groupValues(changes, vhostNameOf)) {
    if (execution.signal.aborted) return
    const checkedAt = clock.now()
    await revalidate(execution, group, checkRisks)
    // The default queue type changes only if all replacements in the virtual host go ahead.
    const isIntact = group.every(execution.outcomes.isPending)
    await replaceInVhost(
      execution,
      group.filter(execution.outcomes.isPending).filter(({kind}) => isIntact || kind !== vhost),
      checkedAt,
    )
  }
}

/** @param checkedAt the `clock.now()` at which `checkRisks` began */
async function replaceInVhost(execution: Execution, changes: Change[], checkedAt: number) {
  const {client, io, outcomes, signal, allowsLoss} = execution
  const vhostChange = changes.find(({kind}) => kind === vhost)
  const replacements = changes.filter(({kind}) => kind !== vhost)
  const changesByItem = new Map<ReplacementItem, Change>(
    replacements.map((change) => [
      {...toReplacementItem(change), allowsLoss: allowsLoss(toRiskObject(change))},
      change,
    ]),
  )
  const users = new Set(replacements.flatMap(({effects}) => effects.blockedUsers ?? []))
  for (const change of replacements) if (change.kind !== queue) outcomes.inFlight.add(change)
  try {
    const isComplete = await replaceAll(client, io, [...changesByItem.keys()], {
      blockedUsers: [...users],
      mayBlock: (names) => mayBlock(execution, [...changesByItem.keys()], names),
      shovels: replacements.flatMap(({effects}) => effects.shovels ?? []),
      movesNothing: !replacements.some(movesMessages),
      defaultType: vhostChange?.item.default_queue_type as string | undefined,
      signal,
      async checkExchange(item) {
        if (client.delays.sumSince(checkedAt) === 0) return
        const change = changesByItem.get(item) as Change
        await revalidate(execution, [change], checkRisks)
        const {error} = outcomes.get(change)
        if (error !== undefined) throw new ToolError(error, 'differs')
      },
      checkQueue: (item) => assertSourcesEmpty(client, item, changesByItem.get(item) as Change),
      onItemProgress(item, share) {
        const change = changesByItem.get(item) as Change
        outcomes.inFlight.add(change)
        outcomes.shares.set(change, share)
      },
      onQuorumQueueFilled(item) {
        outcomes.pendingCounts.set(item, {changedAt: clock.now(), expected: changesByItem.get(item)?.effects.messages})
      },
      onItemDone(item, error) {
        const change = changesByItem.get(item) as Change
        outcomes.inFlight.delete(change)
        if (error) outcomes.failWith(change, error)
        else outcomes.complete(change)
      },
    })
    if (vhostChange && isComplete) outcomes.complete(vhostChange)
  } catch (error) {
    // If everything was replaced, users or shovels could not be restored. The next run restores them.
    const pendingChanges = changes.filter(outcomes.isPending)
    for (const change of changes.every(outcomes.isDone) ? changes : pendingChanges) outcomes.failWith(change, error)
  } finally {
    for (const change of changes) outcomes.inFlight.delete(change)
  }
}

/** Whether a plan could block `users` during the replacement of `items`, which are in one virtual host. */
export async function mayBlock(
  {client, allowsLoss, allowsBlocking}: Pick<Execution, 'client' | 'allowsLoss' | 'allowsBlocking'>,
  items: readonly ReplacementItem[],
  users: readonly string[],
): Promise<boolean> {
  const [first] = items
  if (!allowsBlocking || !first || users.includes((await session.whoami(client)).name)) return false
  await assertRequirements(client, {purpose: 'disconnect clients', tag: 'administrator', blockedUsers: users})
  const names = items.filter(({kind}) => kind === 'queue').map(({name}) => name)
  const state = await loadVhost(client, first.vhost, {queues: names})
  // Only its clients keep a queue from expiring.
  const expiries = names
    .flatMap((name) => (state.findQueue(name) ? findArrivalRisks(state, name, emptyVolume) : []))
    .filter((risk) => risk.cause === 'expires' && !isExempt('hold', risk))
  return [...expiries, ...(await findQueueRisks(client, first.vhost, new Set(users)))].every(allowsLoss)
}

/** A queue that dead-letters to the replaced one may have got messages just before its workers were blocked. */
async function assertSourcesEmpty(client: HttpClient, item: ReplacementItem, {effects}: Change): Promise<void> {
  if (item.allowsLoss) return
  for (const name of effects.blockedSources?.keys() ?? [])
    if ((await fetchDepth(client, {vhost: item.vhost, name})).messages > 0)
      throw new ToolError(
        `'${item.name}' was not replaced, because '${name}' now has messages that it may dead-letter meanwhile: empty it and stop its clients, or accept the risk with --allow-data-loss.`,
        'differs',
      )
}

/** Converts a planned replacement for `replaceAll`. A queue keeps its type if the file specifies none. */
export function toReplacementItem({
  kind,
  item,
  live = {},
  effects: {outage, hadAmqp10Clients},
}: Change): ReplacementItem {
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
    ...(hadAmqp10Clients && {hadAmqp10Clients}),
  }
}
