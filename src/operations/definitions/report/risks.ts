import {countBy, groupBy} from '../../../lib/collections.ts'
import type {BehaviourChange} from '../../../model/behaviour/change.ts'
import {describeMessages} from '../../../model/queue_counts.ts'
import {type Risk, riskCauses, toRiskKey} from '../../../model/risks/risk.ts'
import {escapeLineForTerminal} from '../../../output/terminal.ts'
import {isRiskOf, type Plan} from '../plan/plan.ts'
import {formatDifference} from './details.ts'

/** A section below the changes of a plan, such as "Risk of message loss". Its strings have no control characters. */
export interface PlanSection {
  title: string
  /** Whether the section lists risks that need an option, such as `--allow-data-loss`. */
  isHarmful: boolean
  /** The distinct causes in the section, each with one line per affected object, unless it is harmless and affects all. */
  causes: {cause: string; lines: string[]}[]
}

/** Returns the risks of a plan for display: a name that came from a `${env:…}` reference is replaced by that reference. */
export function redactRisks({changes, risks}: Plan): Risk[] {
  const redacted = changes.filter(({redactedItem}) => redactedItem)
  return risks.map((risk) => ({
    ...risk,
    vhost: String(redacted.find(({item}) => item.vhost === risk.vhost)?.redactedItem?.vhost ?? risk.vhost),
    name: String(redacted.find((change) => isRiskOf(change, risk))?.redactedItem?.name ?? risk.name),
  }))
}

/** Describes the cause of a risk without naming its queue or exchange, so that a report can group objects by cause. */
export function describeSharedCause({kind, cause, detail, fields}: Risk): string {
  const settings = fields.length > 0 ? ` (${fields.map(formatDifference).join(', ')})` : ''
  return `${detail === undefined ? riskCauses[cause] : `the ${kind} ${detail}`}${settings}`
}

function describeCounts({cause, when, messages, backlog, outage}: Risk): string {
  if (outage) return `is unavailable, and ${when === 'now' ? 'loses' : 'holds'} ${describeMessages('unknown')}`
  if (backlog === undefined) return ''
  if (messages === 'unknown')
    return cause === 'deletion' && backlog === 0 ? 'may hold messages' : `holds ${describeMessages(backlog)}`
  return `loses ${backlog !== 'unknown' && messages < backlog ? `${messages} of ${backlog}` : describeMessages(messages)}`
}

/** Builds the non-empty sections between a plan's changes and its summary, least serious first. */
export function listPlanSections(plan: Plan): PlanSection[] {
  const {changes, risks} = plan
  const vhosts = new Set([...changes.flatMap(({item}) => item.vhost ?? []), ...risks.map(({vhost}) => vhost)])
  const label = (kind: string, {vhost, name}: {vhost?: unknown; name?: unknown}) =>
    `${kind} ${name}${vhosts.size > 1 && vhost !== undefined ? ` in vhost ${vhost}` : ''}`
  // A setting that is a risk is not also listed as a change in behaviour.
  const listSettings = ({cause, fields}: Risk) => [cause, ...fields.map(({path}) => path)]
  const riskKeys = new Set(risks.flatMap((risk) => listSettings(risk).map((cause) => toRiskKey({...risk, cause}))))
  const totals = countBy(changes, ({kind}) => kind)
  const listBehaviour = (impact: BehaviourChange['impact']) =>
    changes.flatMap(({kind, item, redactedItem = item, effects: {behaviour = []}}) =>
      behaviour
        .filter(
          (each) => each.impact === impact && !riskKeys.has(toRiskKey({...item, kind: 'queue', cause: each.feature})),
        )
        .map(({message}) => ({cause: message, line: label(kind.name, redactedItem), total: totals.get(kind)})),
    )
  const losses = redactRisks(plan).map((risk) => ({
    cause: describeSharedCause(risk),
    line: [label(risk.kind, risk), describeCounts(risk)].filter(Boolean).join(': '),
    widensAccess: risk.cause === 'topic-permissions',
  }))
  const byAccess = groupBy(losses, ({widensAccess}) => widensAccess)
  return [
    toSection('Changes in behaviour', false, listBehaviour('notice')),
    toSection('Risk of breaking clients', true, listBehaviour('clients')),
    toSection('Risk of wider access', true, byAccess.get(true) ?? []),
    toSection('Risk of message loss', true, byAccess.get(false) ?? []),
  ].filter(({causes}) => causes.length > 0)
}

const maxHarmlessLines = 3

/** A cause and an object that it affects. `total` is the number of objects of that kind in the plan. */
type CauseRow = {cause: string; line: string; total?: number | undefined}

function toSection(title: string, isHarmful: boolean, rows: CauseRow[]): PlanSection {
  const causes = [...groupBy(rows, ({cause}) => cause)].map(([cause, group]) => {
    const isGeneral = !isHarmful && group.length === group[0].total
    const lines = isGeneral ? [] : [...new Set(group.map(({line}) => escapeLineForTerminal(line)))]
    if (!isHarmful && lines.length > maxHarmlessLines) {
      const omitted = lines.splice(maxHarmlessLines - 1)
      lines.push(`and ${omitted.length} more: --json lists all`)
    }
    return {cause: escapeLineForTerminal(cause), lines}
  })
  // Otherwise, the objects of a later cause would seem to belong to those without any.
  causes.sort((a, b) => Number(a.lines.length === 0) - Number(b.lines.length === 0))
  return {title, isHarmful, causes}
}
