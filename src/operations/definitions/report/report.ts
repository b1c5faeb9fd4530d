import {compareBytes} from '../../../lib/byte_order.ts'
import {countBy, groupBy} from '../../../lib/collections.ts'
import {type Json, type JsonObject, omitUndefined} from '../../../lib/json.ts'
import {maxOf} from '../../../lib/numbers.ts'
import {pluralize} from '../../../lib/text.ts'
import type {Risk} from '../../../model/risks/risk.ts'
import {escapeLineForTerminal} from '../../../output/terminal.ts'
import {type DefinitionItem, isInVhost} from '../kinds/kind.ts'
import {describeItem, quote} from '../load/naming.ts'
import {formatOverrides} from '../load/overrides.ts'
import type {Outcome, Outcomes} from '../plan/outcomes.ts'
import {
  type Change,
  type ChangeAction,
  hasWrites,
  listNeeds,
  type Plan,
  type Recovery,
  type RequiredFlag,
  requiredFlags,
} from '../plan/plan.ts'
import {describeChange, redactDifference} from './details.ts'
import {describeSharedCause, redactRisks} from './risks.ts'

/** The action or failure that determines the colour of a line in a printed plan. */
type PlanTone = ChangeAction | 'failed'

/** The display form of one object in a plan. Its strings contain no control characters. */
export interface PlanEntry {
  tone: PlanTone
  mark: string
  /**
   * Whether the entry is a deletion, may lose messages, disconnects or may break clients, or relies on an untrusted
   * journal. A replacement alone is not destructive.
   */
  isDestructive: boolean
  kind: string
  title: string
  /** The lines that describe the change. The first is printed next to the title, if there is room. */
  details: string[]
  /** Why the change was not, or cannot be, applied. */
  outcome: string[]
}

/**
 * One section of a printed plan, headed by a virtual host's name or `cluster`. Do not use the heading as a key:
 * `${env:X}` may be either a reference or the literal name of another virtual host.
 */
export type PlanGroup = [heading: string, entries: PlanEntry[]]

const marks: Readonly<Record<ChangeAction, string>> = {create: '+', update: '~', replace: '±', delete: '-'}

/** A plan to print, with the options that it still needs, any reason why it cannot be applied, and its results if it was. */
export interface PlanReport {
  cluster: string
  plan: Plan
  /** The options still required to apply the plan, without their dashes, such as `replace` or `allow-data-loss-for=orders`. */
  missingFlags: readonly string[]
  /** Whether an error follows that names `missingFlags`, so that the summary omits them. */
  isRefused?: boolean
  /** Why the plan cannot be applied, as redacted sentences. */
  failure?: string | undefined
  /** The results of the changes. Set once the plan has been applied. */
  outcomes?: Outcomes
}

/** Lists the flags that a plan requires before it can be applied. */
export function listRequiredFlags({recoveries, changes, risks}: Plan): RequiredFlag[] {
  const needs = new Set([...recoveries.flatMap((each) => each.needs), ...changes.flatMap(listNeeds)])
  return requiredFlags.filter((flag) => (flag === 'allow-data-loss' ? risks.length > 0 : needs.has(flag)))
}

export const legend = 'Symbols: + create, ~ change, ± replace (delete and declare again), - delete'

/** Returns the entries of a plan, grouped by virtual host name. Cluster-wide objects come last, under `cluster`. */
export function groupPlanEntries({plan: {recoveries, changes}, outcomes}: PlanReport): PlanGroup[] {
  const groups = groupBy(changes, ({kind, item}) => (isInVhost(kind) ? `vhost ${item.vhost}` : 'cluster'))
  const recoveryGroups = groupBy(recoveries, ({run}) => `vhost ${run.journal.vhost}`)
  const names = [...new Set([...groups.keys(), ...recoveryGroups.keys()])].sort(
    (a, b) => Number(a === 'cluster') - Number(b === 'cluster') || compareBytes(a, b),
  )
  const firstFailures = new Map<string, Change>()
  // One cause, such as a broker that has stopped, can fail thousands of changes.
  const getOutcome = (change: Change): Outcome | undefined => {
    const outcome = outcomes?.get(change)
    if (outcome?.error === undefined) return outcome
    const first = firstFailures.getOrInsertComputed(outcome.error, () => change)
    return first === change ? outcome : {...outcome, error: `same error as ${first.kind.name} ${formatTitle(first)}`}
  }
  return names.map((name) => {
    const group = groups.get(name) ?? []
    const entries = [
      ...(recoveryGroups.get(name) ?? []).map(toRecoveryEntry),
      ...group.map((change) => toChangeEntry(change, getOutcome(change))),
    ]
    return [
      name === 'cluster' ? name : formatVhostHeading(name.slice('vhost '.length), group),
      entries.map(escapeEntry),
    ]
  })
}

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

const toChangeEntry = (change: Change, outcome: Outcome | undefined): PlanEntry => ({
  tone: change.action,
  mark: marks[change.action],
  isDestructive:
    change.action === 'delete' ||
    change.effects.disconnectedUsers !== undefined ||
    listNeeds(change).some((flag) => flag !== 'replace'),
  kind: change.kind.name,
  title: formatTitle(change),
  details: describeChange(change),
  outcome: describeOutcome(change, outcome),
})

export interface PlanLine {
  /** The column at which continuation lines start if the line is wrapped. */
  indent: number
  text: string
  tone: PlanTone
}

/** The indent, in columns, of the details of a change when they are printed below its title. */
export const detailIndent = 4

/** The last column in which details may start next to their title, to leave enough of an 80-column terminal. */
const maxDetailColumn = 46

/** Returns a function that formats an entry as lines. The details of all `entries` start in the same column. */
export function createEntryFormatter(entries: readonly PlanEntry[]): (entry: PlanEntry) => PlanLine[] {
  const kindWidth = Math.max(9, maxOf(entries.map(({kind}) => kind.length)))
  const column = kindWidth + Math.max(20, maxOf(entries.map(({title}) => title.length))) + 4
  const isStacked = column > maxDetailColumn
  const indent = isStacked ? detailIndent : column
  return ({tone, mark, kind, title, details, outcome}) => {
    const [firstDetail = '', ...otherDetails] = isStacked ? ['', ...details.filter(Boolean)] : details
    const heading = `${mark} ${isStacked ? kind : kind.padEnd(kindWidth)} ${title}`
    const indentLine = (text: string) => `${' '.repeat(indent)}${text}`
    return [
      {indent, tone, text: `${heading.padEnd(column)}${firstDetail}`.trimEnd()},
      ...otherDetails.map((text) => ({indent, tone, text: indentLine(text)})),
      ...outcome.map((text) => ({indent, tone: 'failed' as const, text: indentLine(text)})),
    ]
  }
}

function describeOutcome({blocker}: Change, {result, error}: Partial<Outcome> = {}): string[] {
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

/** Formats the summary lines of a plan: its counts, its overrides, and the options that must be added to apply it. */
export function formatSummary({plan, missingFlags, isRefused, failure, outcomes}: PlanReport): string[] {
  const {recoveries, changes, unchanged, unmanaged, dangling} = plan
  const isApplied = outcomes !== undefined
  const countedChanges = isApplied ? changes.filter(outcomes.isDone) : changes
  const formatCount = (label: string, count?: number) => (count ? [`${count} ${label}`] : [])
  const byAction = countBy(countedChanges, ({action}) => action)
  const byResult = countBy(changes, (change) => outcomes?.get(change).result)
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
  if (unmanaged !== 'unknown' && unmanaged > 0) totals.push(`${pluralize(unmanaged, 'unmanaged object')} ignored`)

  const lines = [`${totals.filter(Boolean).join('; ')}.`]
  for (const item of plan.protectedItems) lines.push(`The ${describeItem(item)} is protected and was not pruned.`)
  if (dangling > 0) lines.push(`${pluralize(dangling, 'binding')} in the export ignored (queue or exchange missing).`)
  lines.push(...formatOverrides(plan.overrides))
  const options = missingFlags.map((flag) => `--${flag}`)
  const advice = failure === undefined ? 'To apply this, add' : 'Once the plan can be applied, add'
  if (options.length > 0 && !isRefused) lines.push(`${advice} ${options.join(' ')}.`)
  if (missingFlags.includes('allow-data-loss') && new Set(plan.risks.map(({name}) => name)).size > 1)
    lines.push('To accept the risks of one queue or exchange, use --allow-data-loss-for <name>.')
  return lines.map(escapeLineForTerminal)
}

/** Returns the redacted JSON form of a plan, which `diff` and `apply` print and `--expect` reads. */
export function toPlanJson({cluster, plan, failure, outcomes}: PlanReport): JsonObject {
  return {
    format: 1,
    cluster,
    unchanged: plan.unchanged,
    ignored: plan.unmanaged === 'unknown' ? null : plan.unmanaged + plan.builtIn + plan.dangling,
    needs: listRequiredFlags(plan),
    ...omitUndefined({failure}),
    overrides: plan.overrides.map(({file, target, fields}) => ({
      file,
      kind: target.kind.name,
      ...pickIdentityFields(target),
      fields,
    })),
    ...(plan.protectedItems.length > 0 && {
      protected: plan.protectedItems.map((each) => ({kind: each.kind.name, ...pickIdentityFields(each)})),
    }),
    ...(plan.recoveries.length > 0 && {recoveries: plan.recoveries.map((each) => toRecoveryJson(each, outcomes))}),
    changes: plan.changes.map((change) => ({...toChangeJson(change), ...outcomes?.get(change)})),
    losses: redactRisks(plan).map(toRiskJson),
  }
}

const pickIdentityFields = ({kind, item, redactedItem = item}: DefinitionItem): JsonObject =>
  Object.fromEntries(kind.identity.map((field) => [field, redactedItem[field] as Json]))

const toRecoveryJson = ({run, steps}: Recovery, outcomes: Outcomes | undefined): JsonObject => ({
  journal: run.name,
  vhost: run.journal.vhost,
  checksum: run.checksum,
  trusted: run.distrustReason === undefined,
  steps,
  ...(outcomes && {result: 'done'}),
})

function toChangeJson(change: Change): JsonObject {
  const {action, kind, differences, blocker} = change
  const {messages, consumers, outage, queues, bindings, shovels, behaviour, grantee, disconnectedUsers} = change.effects
  const fields = differences.map((difference): JsonObject => {
    const redacted = redactDifference(change, difference)
    return 'from' in redacted || 'to' in redacted ? {...redacted} : {...redacted, changed: true}
  })
  return {
    action,
    kind: kind.name,
    ...pickIdentityFields(change),
    fields,
    needs: listNeeds(change),
    ...(disconnectedUsers && {disconnects: disconnectedUsers}),
    ...(shovels && {shovels: shovels.map((each) => ({...each}))}),
    ...(behaviour && {behaviour: behaviour.map((each) => ({...each}))}),
    ...omitUndefined({messages, consumers, outage, queues, bindings: bindings?.length, grantee, objection: blocker}),
  }
}

function toRiskJson(risk: Risk): JsonObject {
  const {kind, vhost, name, cause, when, messages, backlog, outage, fields} = risk
  const description = describeSharedCause(risk)
  return omitUndefined({kind, vhost, name, cause, description, when, messages, backlog, outage, fields: [...fields]})
}
