import type {HttpClient} from '../../../client/http/client.ts'
import {formatList} from '../../../lib/text.ts'
import {type Risk, toRisk} from '../../../model/risks/risk.ts'
import type {ItemRef} from '../../replace/item.ts'
import {describeJournal, isVerified, type Journal, quoteName, readJournals} from '../../replace/journal.ts'
import {describeOrphans} from '../../replace/lost_journal.ts'
import {
  inspectRun,
  listRecoverySteps,
  type RunSelection,
  selectsRun,
  type UnfinishedRun,
} from '../../replace/recovery.ts'
import {usesItem} from '../../replace/shovels.ts'
import {temporaryObjectName} from '../../temporary.ts'
import {binding, exchange, parameter, permission, queue, topicPermission, user, vhost} from '../kinds/index.ts'
import {type DefinitionItem, itemKeyOf} from '../kinds/kind.ts'
import {selectMatching} from './affected_state.ts'
import {type Change, isPolicyKind, type Plan, type Recovery, type RequiredFlag} from './plan.ts'
import {duringReplacement} from './replacement_risks.ts'

const toKey = ({kind, vhost, name}: ItemRef) => itemKeyOf(kind === 'queue' ? queue : exchange, {vhost, name})

/** Returns a filter for the interrupted replacements that involve a queue or an exchange in `items`. */
export function toSelection(items: readonly DefinitionItem[]): RunSelection {
  const resources = items.filter(({kind}) => kind === queue || kind === exchange)
  const keys = new Set(resources.map(({kind, item}) => itemKeyOf(kind, item)))
  return {
    includes: (item) => keys.has(toKey(item)),
    includesVhost: (name) => resources.some(({item}) => item.vhost === name),
  }
}

/** Plans how to finish the interrupted replacements that involve a plan's objects or users, with notes on others. */
export async function planRecoveries(
  client: HttpClient,
  listedItems: readonly DefinitionItem[],
  {changes, internalQueues}: Plan,
  selection = toSelection([...listedItems, ...changes]),
): Promise<{recoveries: Recovery[]; notes: string[]}> {
  const {journals, unusable} = await readJournals(client)
  const notes = [...unusable.map(({problem}) => problem), ...describeOrphans(client, internalQueues, journals)]
  const recoveries: Recovery[] = []
  for (const stored of journals) {
    const {journal} = stored
    const mayCoverChange = stored.hasUnknownFormat && changes.some((change) => mayDisturbRun(change, journal.vhost))
    const concernsObjects =
      mayCoverChange || selectsRun(selection, journal) || concernsRun(journal, listedItems, changes)
    if (concernsObjects || (concernsUsers(journal, changes) && (await isVerified(client, stored))))
      recoveries.push(toRecovery(await inspectRun(client, stored, selection), changes))
    else if (selection.includesVhost(journal.vhost)) notes.push(`${describeJournal(journal)} is unfinished`)
  }
  return {recoveries, notes}
}

/**
 * A journal of an unknown format may involve any queue or exchange of its virtual host. Changes to permissions are
 * exempt: a user could otherwise forge a journal to keep their access from being revoked.
 */
function mayDisturbRun({kind, item, action}: Change, vhostName: string): boolean {
  if (kind === vhost) return action === 'delete' && item.name === vhostName
  return kind !== permission && kind !== topicPermission && item.vhost === vhostName
}

function toRecovery(run: UnfinishedRun, allChanges: readonly Change[]): Recovery {
  const changesByKey = new Map(allChanges.map((change) => [itemKeyOf(change.kind, change.item), change]))
  const changes: Recovery['changes'] = new Map()
  const risks: Risk[] = []
  const needs = new Set<RequiredFlag>()
  for (const object of run.objects) {
    const {item} = object
    const change = changesByKey.get(toKey(item))
    if (change && change.action !== 'delete') changes.set(item, change)
    if (mayLoseTemporaryMessages(object, change))
      risks.push(toRisk(item, duringReplacement('may lose the messages in the temporary queue of an interrupted run')))
  }
  if (risks.length > 0) needs.add('allow-data-loss')
  const journaledUsers = changes.size > 0 ? run.journal.blockedUsers.map(({user}) => user) : []
  const connectedUsers = [...changes.values()].flatMap((change) => change.effects.blockedUsers ?? [])
  const blockedUsers = [...new Set([...journaledUsers, ...connectedUsers])]
  const steps = listRecoverySteps(run, (item) => changes.has(item))
  if (changes.size > 0) needs.add('replace')
  if (blockedUsers.length > 0) needs.add('disconnect')
  if (journaledUsers.length > 0)
    steps.unshift(
      `temporarily blocks clients of ${formatList(journaledUsers.map(quoteName))} from connecting to any vhost`,
    )
  const plannedType = changesByKey.get(itemKeyOf(vhost, {name: run.journal.vhost}))?.item.default_queue_type
  const defaultType = plannedType === run.journal.defaultType ? run.journal.defaultType : undefined
  return {run, changes, blockedUsers, defaultType, steps, risks, needs: [...needs]}
}

function mayLoseTemporaryMessages(
  {item, isReplaced, hasTemporaryObject}: UnfinishedRun['objects'][number],
  change: Change | undefined,
): boolean {
  if (item.kind !== 'queue' || !hasTemporaryObject) return false
  return change?.action === 'delete' || Boolean(item.allowsLoss && (change || isReplaced))
}

/** Whether `changes` modify or block any of the blocked users of a journal. */
export const concernsUsers = (journal: Journal, changes: readonly Change[]): boolean =>
  changes.some(({kind, item, effects: {blockedUsers}}) =>
    journal.blockedUsers.some((blocked) =>
      kind === user ? blocked.user === item.name : blockedUsers?.includes(blocked.user),
    ),
  )

/**
 * Whether a plan lists or affects a queue or an exchange of a journal. If so, the broker may lack objects that the
 * replacement has yet to restore, and a change could lose the messages in its temporary queue.
 */
export function concernsRun(
  journal: Journal,
  listedItems: readonly DefinitionItem[],
  changes: readonly Change[],
): boolean {
  return listedItems.some((entry) => refersToItem(journal, entry)) || changes.some((change) => affects(journal, change))
}

function refersToItem(journal: Journal, {kind, item}: DefinitionItem): boolean {
  const isReplaced = (type: unknown, name: unknown) =>
    item.vhost === journal.vhost && journal.items.some((replaced) => replaced.kind === type && replaced.name === name)
  if (kind === queue || kind === exchange) return isReplaced(kind.name, item.name)
  if (kind === binding)
    return isReplaced('exchange', item.source) || isReplaced(item.destination_type, item.destination)
  if (kind === parameter)
    return journal.items.some((replaced) => usesItem({value: item.value ?? null}, replaced, 'local'))
  return isReplaced('exchange', item.exchange)
}

function affects(journal: Journal, change: Change): boolean {
  const {kind, action, item, live} = change
  if (kind === vhost) return item.name === journal.vhost && action !== 'update'
  if (!isPolicyKind(kind)) return refersToItem(journal, change)
  const objects = journal.items.flatMap((replaced) => [replaced, {name: temporaryObjectName(replaced)}])
  return item.vhost === journal.vhost && selectMatching([item, live ?? item], objects).length > 0
}
