import {compareBytes} from '../../../lib/byte_order.js'
import {countBy, groupBy, groupValues} from '../../../lib/collections.js'
import type {Json, JsonObject} from '../../../lib/json.js'
import {omitUndefined} from '../../../lib/json.js'
import {maxOf} from '../../../lib/numbers.js'
import {formatList, pluralize, selectPlural} from '../../../lib/text.js'
import {escapeLineForTerminal} from '../../../output/terminal.js'
import {type DefinitionItem, isInVhost} from '../kinds/kind.js'
import {describeItem, quote} from '../load/naming.js'
import {formatOverrides} from '../load/overrides.js'
import type {Recovery} from '../plan/plan.js'
import {type Change, type ChangeAction, hasWrites, type Plan, type RequiredFlag} from '../plan/plan.js'
import type {QueueLoss} from '../plan/queue_losses.js'
import {describeChange, describeQueueLoss, redactDifference} from './details.js'

/** Determines the color of an entry. */
type PlanTone = ChangeAction | 'failed'

/** The display form of one object in a plan. Its strings contain no control characters. */
export interface PlanEntry {
  tone: PlanTone
  mark: string
  /** Whether the change deletes an object, loses data or disconnects clients. */
  isDestructive: boolean
  kind: string
  title: string
  /** One line each. The first is printed next to the title. */
  details: string[]
  /** Why the change was not, or cannot be, applied. */
  outcome: string[]
}

/** Headings are not unique, because a virtual host can be named like a reference. */
export type PlanGroup = [heading: string, entries: PlanEntry[]]

const marks: Readonly<Record<ChangeAction, string>> = {create: '+', update: '~', replace: '±', delete: '-'}

/** Lists the flags that a plan requires before it can be applied. */
export const listRequiredFlags = ({recoveries, changes, losses}: Plan): RequiredFlag[] =>
  (['replace', 'disconnect', 'allow-data-loss', 'ignore-clients'] as const).filter(
    (flag) =>
      [...recoveries, ...changes].some(({needs}) => needs.includes(flag)) ||
      (flag === 'allow-data-loss' && losses.length > 0),
  )

/** Returns the entries of a plan, grouped by virtual host name. Cluster-wide objects come last, under `cluster`. */
export function groupPlanEntries({recoveries, changes, losses}: Plan): PlanGroup[] {
  const groups = groupBy(changes, ({kind, item}) => (isInVhost(kind) ? `vhost ${item.vhost}` : 'cluster'))
  const recoveryGroups = groupBy(recoveries, ({run}) => `vhost ${run.journal.vhost}`)
  const names = [...new Set([...groups.keys(), ...recoveryGroups.keys()])].sort(
    (a, b) => Number(a === 'cluster') - Number(b === 'cluster') || compareBytes(a, b),
  )
  return names.map((name) => {
    const group = groups.get(name) ?? []
    const entries = [
      ...(recoveryGroups.get(name) ?? []).map(toRecoveryEntry),
      ...group.map(toChangeEntry),
      ...losses.filter(({vhost}) => name === `vhost ${vhost}`).map(toLossEntry),
      ...toBehaviourEntries(group),
    ]
    return [
      name === 'cluster' ? name : formatVhostHeading(name.slice('vhost '.length), group),
      entries.map(escapeEntry),
    ]
  })
}

/** Quotes a name that could be mistaken for another line of the plan. */
function formatVhostHeading(vhost: string, changes: readonly Change[]): string {
  const name = String(changes.find((change) => change.redactedItem)?.redactedItem?.vhost ?? vhost)
  if (name === 'cluster') return 'vhost cluster'
  return /^[\p{L}\p{N}/_$][\p{L}\p{N}/_$.:{}-]*$/u.test(name) ? name : escapeLineForTerminal(`vhost ${quote(name)}`)
}

const escapeEntry = (entry: PlanEntry): PlanEntry => ({
  ...entry,
  title: escapeLineForTerminal(entry.title),
  details: entry.details.map(escapeLineForTerminal),
  outcome: entry.outcome.map(escapeLineForTerminal),
})

const toRecoveryEntry = ({run, steps, needs}: Recovery): PlanEntry => ({
  tone: 'update',
  mark: marks.update,
  isDestructive: run.distrustReason !== undefined || needs.some((flag) => flag !== 'replace'),
  kind: 'journal',
  title: run.name,
  details: [
    `ends an interrupted replacement${run.distrustReason ? ', if confirmed with --trust-journal' : ''}`,
    ...steps,
  ],
  outcome: [],
})

const toChangeEntry = (change: Change): PlanEntry => ({
  tone: change.action,
  mark: marks[change.action],
  isDestructive: change.action === 'delete' || change.needs.some((flag) => flag !== 'replace'),
  kind: change.kind.name,
  title: formatTitle(change),
  details: describeChange(change),
  outcome: describeOutcome(change),
})

const toLossEntry = (loss: QueueLoss): PlanEntry => ({
  tone: 'delete',
  mark: '!',
  isDestructive: true,
  kind: 'queue',
  title: loss.name,
  details: [describeQueueLoss(loss)],
  outcome: [],
})

const behaviourStyles = {
  loss: {tone: 'delete', mark: '!', prefix: 'may lose messages: '},
  clients: {tone: 'delete', mark: '!', prefix: 'may break clients: '},
  notice: {tone: 'update', mark: '*', prefix: ''},
} as const

/** Returns one entry for each change of behaviour, with all queues that have it. The harmful ones come first. */
function toBehaviourEntries(changes: readonly Change[]): PlanEntry[] {
  const all = changes.flatMap((change) => change.behaviour?.map((each) => ({...each, name: formatTitle(change)})) ?? [])
  return Object.entries(behaviourStyles).flatMap(([impact, {prefix, ...style}]) => {
    const withImpact = all.filter((each) => each.impact === impact)
    return groupValues(withImpact, ({message}) => message).map((group) => ({
      ...style,
      isDestructive: impact !== 'notice',
      kind: selectPlural(group, 'queue', 'queues'),
      title: formatList(
        group.map(({name}) => name),
        impact === 'notice' ? 3 : Number.POSITIVE_INFINITY,
      ),
      details: [prefix + group[0].message],
      outcome: [],
    }))
  })
}

export interface PlanLine {
  /** The column at which continuation lines start if the line is wrapped. */
  indent: number
  text: string
  tone: PlanTone
}

/** Returns a function that formats an entry as lines, with columns aligned across all `entries`. */
export function createEntryFormatter(entries: readonly PlanEntry[]): (entry: PlanEntry) => PlanLine[] {
  const kindWidth = Math.max(9, maxOf(entries.map(({kind}) => kind.length)))
  const titleWidth = Math.max(20, maxOf(entries.map(({title}) => title.length)))
  return ({tone, mark, kind, title, details: [firstDetail = '', ...otherDetails], outcome}) => {
    const prefix = `${mark} ${kind.padEnd(kindWidth)} ${title.padEnd(Math.min(40, titleWidth))} `
    const indent = prefix.length
    const indentLine = (text: string) => `${' '.repeat(indent)}${text}`
    return [
      {indent, tone, text: `${prefix}${firstDetail}`.trimEnd()},
      ...otherDetails.map((text) => ({indent, tone, text: indentLine(text)})),
      ...outcome.map((text) => ({indent, tone: 'failed' as const, text: indentLine(text)})),
    ]
  }
}

function describeOutcome({result, error, blocker}: Change): string[] {
  // RabbitMQ wraps long reasons across lines.
  if (result === 'failed') return [`failed: ${error?.replace(/\s*\n\s*/g, ' ')}`]
  if (result === 'skipped') return ['not started']
  return result === undefined && blocker !== undefined ? [`cannot be applied: ${blocker}`] : []
}

/** Returns the display name of a change's object, safe for a terminal. */
export const formatTitle = ({kind, item, redactedItem = item}: Change) =>
  escapeLineForTerminal(kind.title?.(redactedItem) ?? String(redactedItem.name))

const verbs: Readonly<Record<ChangeAction, [toDo: string, done: string]>> = {
  create: ['to create', 'created'],
  update: ['to change', 'changed'],
  replace: ['to replace', 'replaced'],
  delete: ['to delete', 'deleted'],
}

/**
 * Formats the summary lines of a plan: the numbers of planned or applied changes, the ignored objects, the overrides
 * and the missing flags.
 */
export function formatSummary(plan: Plan, missingFlags: readonly RequiredFlag[]): string[] {
  const {recoveries, changes, unchanged, unmanaged, builtIn, dangling} = plan
  const isApplied = [...recoveries, ...changes].some(({result}) => result !== undefined)
  const countedChanges = isApplied ? changes.filter(({result}) => result === 'done') : changes
  const formatCount = (label: string, count?: number) => (count ? [`${count} ${label}`] : [])
  const byAction = countBy(countedChanges, ({action}) => action)
  const byResult = countBy(changes, ({result}) => result)
  const counts = [
    ...formatCount(isApplied ? 'recovered' : 'to recover', recoveries.length),
    ...(Object.keys(verbs) as ChangeAction[]).flatMap((action) =>
      formatCount(verbs[action][isApplied ? 1 : 0], byAction.get(action)),
    ),
    ...formatCount('failed', byResult.get('failed')),
    ...formatCount('not started', byResult.get('skipped')),
  ]
  const totals = [!hasWrites(plan) ? 'There is nothing to change' : counts.join(', ')]
  if (unchanged > 0) totals.push(`${unchanged} unchanged`)
  if (unmanaged > 0) totals.push(`${pluralize(unmanaged, 'unmanaged object')} ignored`)

  const lines = [`${totals.filter(Boolean).join('; ')}.`]
  for (const item of plan.protectedItems) lines.push(`The ${describeItem(item)} is protected and was not pruned.`)
  if (builtIn > 0) lines.push(`${pluralize(builtIn, 'object')} in the files ignored (managed by RabbitMQ or rmqctl).`)
  if (dangling > 0) lines.push(`${pluralize(dangling, 'binding')} in the export ignored (queue or exchange missing).`)
  lines.push(...formatOverrides(plan.overrides))
  if (missingFlags.length > 0) lines.push(`To apply this, add ${missingFlags.map((flag) => `--${flag}`).join(' ')}.`)
  return lines.map(escapeLineForTerminal)
}

/**
 * Returns the machine-readable form of a plan, which `diff` and `apply` print and `--expect` reads. Secrets are
 * redacted.
 */
export function toPlanJson(cluster: string, plan: Plan): JsonObject {
  return {
    format: 1,
    cluster,
    unchanged: plan.unchanged,
    ignored: plan.unmanaged + plan.builtIn + plan.dangling,
    needs: listRequiredFlags(plan),
    ...omitUndefined({failure: plan.failure}),
    overrides: plan.overrides.map(({file, target, fields}) => ({
      file,
      kind: target.kind.name,
      ...pickIdentityFields(target),
      fields,
    })),
    ...(plan.recoveries.length > 0 && {recoveries: plan.recoveries.map(toRecoveryJson)}),
    changes: plan.changes.map(toChangeJson),
    losses: plan.losses.map((loss) => ({...loss, fields: loss.fields.map((field) => ({...field}))})),
  }
}

const pickIdentityFields = ({kind, item, redactedItem = item}: DefinitionItem): JsonObject =>
  Object.fromEntries(kind.identity.map((field) => [field, redactedItem[field] as Json]))

const toRecoveryJson = ({run, steps, result}: Recovery): JsonObject => ({
  journal: run.name,
  vhost: run.journal.vhost,
  checksum: run.checksum,
  trusted: run.distrustReason === undefined,
  steps,
  ...omitUndefined({result}),
})

function toChangeJson(change: Change): JsonObject {
  const {action, kind, differences, needs} = change
  const {messages, consumers, outage, queues, bindings, blocker, result, error} = change
  const fields = differences.map((difference): JsonObject => {
    const redacted = redactDifference(change, difference)
    return 'from' in redacted || 'to' in redacted ? {...redacted} : {...redacted, changed: true}
  })
  return {
    action,
    kind: kind.name,
    ...pickIdentityFields(change),
    fields,
    needs,
    ...(change.shovels && {shovels: change.shovels.map((each) => ({...each}))}),
    ...(change.behaviour && {behaviour: change.behaviour.map((each) => ({...each}))}),
    ...omitUndefined({
      messages,
      consumers,
      outage,
      queues,
      bindings: bindings?.length,
      objection: blocker,
      result,
      error,
    }),
  }
}
