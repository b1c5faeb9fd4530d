import {atom, type Row} from '../../../lib/erlang/term.ts'
import type {Risk} from '../../../model/risks/risk.ts'
import {green, red, yellow} from '../../../output/colors.ts'
import {fromJson} from '../../../output/columns.ts'
import {escapeMarkdown, formatCodeBlock} from '../../../output/formatters/markdown.ts'
import {foldFor, type Output} from '../../../output/io.ts'
import {escapeLineForTerminal} from '../../../output/terminal.ts'
import type {DefinitionItem} from '../kinds/kind.ts'
import {mapScalars} from '../kinds/values.ts'
import type {Outcome} from '../plan/outcomes.ts'
import {type Change, listNeeds, type Recovery} from '../plan/plan.ts'
import * as report from './report.ts'
import {describeSharedCause, listPlanSections, type PlanSection, redactRisks} from './risks.ts'

const colors = {create: green, update: yellow, replace: yellow, delete: red, failed: red}
const failureTitle = 'Applying this plan would fail'

/** Renders a plan, or its results, for every formatter. `isQuiet` omits the summary from the text and the Markdown. */
export function renderPlan(stdout: Output, planReport: report.PlanReport, isQuiet: boolean) {
  const {cluster, plan, failure, outcomes} = planReport
  const groups = report.groupPlanEntries(planReport)
  const sections = listPlanSections(plan)
  const summary = isQuiet ? [] : report.formatSummary(planReport)
  const failures = failure === undefined ? [] : [escapeLineForTerminal(failure)]
  const fold = (line: string) => foldFor(stdout, line).split('\n')
  const formatEntry = report.createEntryFormatter(groups.flatMap(([, entries]) => entries))
  // The other symbols are those of a diff.
  const hasLegend = !isQuiet && plan.changes.some(({action}) => action === 'replace')
  // On a terminal, the error follows right after the plan.
  const failureLines = stdout.isInteractive ? [] : failures.map((reason) => `${failureTitle}: ${reason}`)
  const lines = [
    ...groups.flatMap(([heading, entries]) => [heading, ...formatLines(stdout, entries.flatMap(formatEntry))]),
    ...(hasLegend ? fold(report.legend) : []),
    ...sections.flatMap((section) => ['', `${section.title}:`, ...formatLines(stdout, toSectionLines(section))]),
    ...(sections.length > 0 && !isQuiet ? [''] : []),
    ...[...summary, ...failureLines].flatMap(fold),
  ]
  return {
    lines,
    markdown: formatPlanMarkdown(cluster, groups, sections, summary, failures),
    // Formatters print `nil` as null, and `null` as an empty string.
    object: fromJson(mapScalars(report.toPlanJson(planReport), (scalar) => (scalar === null ? atom('nil') : scalar))),
    rows: [
      ...plan.recoveries.map((recovery) => toRecoveryRow(recovery, outcomes && 'done')),
      ...plan.changes.map((change) => toRow(change, outcomes?.get(change))),
      ...plan.protectedItems.map(toProtectedRow),
      ...redactRisks(plan).map(toRiskRow),
      ...failures.map((error) => toCells({action: 'apply', kind: 'plan', result: 'would fail', error})),
    ],
    isRedacted: true,
  }
}

const formatLines = (stdout: Output, lines: readonly report.PlanLine[]): string[] =>
  lines.flatMap(({tone, indent, text}) =>
    foldFor(stdout, `  ${text}`, indent + 2)
      .split('\n')
      .map((line) => (stdout.hasColor ? colors[tone](line) : line)),
  )

function toSectionLines({isHarmful, causes}: PlanSection): report.PlanLine[] {
  const tone = isHarmful ? 'delete' : 'update'
  const indent = report.detailIndent
  return causes.flatMap(({cause, lines}): report.PlanLine[] => [
    {tone, indent: indent / 2, text: cause},
    ...lines.map((line) => ({tone, indent, text: `${' '.repeat(indent)}${line}`}) as const),
  ])
}

const columns = ['action', 'kind', 'vhost', 'name', 'needs', 'result', 'error'] as const

const toCells = (cells: Partial<Record<(typeof columns)[number], string | undefined>>): Row =>
  columns.map((column) => [column, cells[column] ?? ''])

const toRecoveryRow = ({run, needs}: Recovery, result: string | undefined): Row =>
  toCells({
    action: 'recover',
    kind: 'journal',
    vhost: run.journal.vhost,
    name: run.name,
    needs: needs.join(' '),
    result,
  })

const toProtectedRow = ({kind, item}: DefinitionItem): Row =>
  toCells({...(item as {vhost?: string; name: string}), action: 'keep', kind: kind.name, result: 'protected'})

const toRiskRow = (risk: Risk): Row =>
  toCells({...risk, action: 'risk', needs: 'allow-data-loss', error: describeSharedCause(risk)})

function toRow(change: Change, outcome: Outcome | undefined): Row {
  const {action, kind, blocker} = change
  const {vhost} = (change.redactedItem ?? change.item) as {vhost?: string}
  const needs = listNeeds(change).join(' ')
  return toCells({action, kind: kind.name, vhost, name: report.formatTitle(change), needs, error: blocker, ...outcome})
}

/** Formats a plan for a pull request, with the risks first. An empty `summary` omits the heading too. */
function formatPlanMarkdown(
  cluster: string,
  groups: readonly report.PlanGroup[],
  planSections: readonly PlanSection[],
  summary: readonly string[],
  failures: readonly string[],
) {
  const [summaryLine, ...noteLines] = summary
  const formatEntry = report.createEntryFormatter(groups.flatMap(([, entries]) => entries))
  const formatSection = (title: string, predicate: (entry: report.PlanEntry) => boolean) => {
    const lines = groups.flatMap(([heading, entries]) => {
      const groupLines = entries.filter(predicate).flatMap((entry) => {
        // GitHub highlights lines that start with `+`, `-` and `!` in green, red and orange.
        const mark = '+-'.includes(entry.mark) ? entry.mark : '!'
        return formatEntry(entry).map(({text}) => `${mark}${text.slice(1)}`)
      })
      return groupLines.length > 0 ? [`@@ ${heading} @@`, ...groupLines] : []
    })
    return lines.length > 0 ? [`**${title}**\n\n${formatCodeBlock('diff', lines)}`] : []
  }
  const formatCauses = (section: PlanSection) => {
    const lines = toSectionLines(section).map(({text}) => text)
    return `**${section.title}**\n\n${formatCodeBlock('text', lines)}`
  }
  const sections = [
    ...failures.map((reason) => `**${failureTitle}**\n\n${formatCodeBlock('text', [reason])}`),
    ...planSections.filter(({isHarmful}) => isHarmful).map(formatCauses),
    ...formatSection('Destructive changes', ({isDestructive}) => isDestructive),
    ...formatSection('Creates or changes', ({isDestructive}) => !isDestructive),
    ...planSections.filter(({isHarmful}) => !isHarmful).map(formatCauses),
  ]
  const header = summaryLine === undefined ? [] : [`### Plan for ${escapeMarkdown(cluster)}\n\n${summaryLine}\n`]
  const notes = noteLines.length === 0 ? [] : [formatCodeBlock('text', noteLines)]
  return [...header, ...sections, ...notes].join('\n')
}
