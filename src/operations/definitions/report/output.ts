import {atom, type Row} from '../../../lib/erlang/term.js'
import {green, red, yellow} from '../../../output/colors.js'
import {fromJson} from '../../../output/columns.js'
import {escapeMarkdown, formatCodeBlock} from '../../../output/formatters/markdown.js'
import type {Output} from '../../../output/io.js'
import {escapeLineForTerminal, foldText} from '../../../output/terminal.js'
import {mapScalars} from '../kinds/values.js'
import type {Comparison} from '../plan/comparison.js'
import type {Change, Recovery, RequiredFlag} from '../plan/plan.js'
import * as report from './report.js'

const colors = {create: green, update: yellow, replace: yellow, delete: red, failed: red}
const failureTitle = 'Applying this plan would fail'

/**
 * Renders a plan, or its results, for every formatter: as text, Markdown, an object and rows.
 *
 * @param missingFlags the flags that are still required to apply the plan
 * @param isQuiet whether to omit the summary from the text and the Markdown
 */
export function renderPlan(
  stdout: Output,
  {cluster, plan}: Comparison,
  missingFlags: readonly RequiredFlag[],
  isQuiet: boolean,
) {
  const groups = report.groupPlanEntries(plan)
  const summary = isQuiet ? [] : report.formatSummary(plan, missingFlags)
  const failures = plan.failure === undefined ? [] : [escapeLineForTerminal(plan.failure)]
  const closingLines = [...summary, ...failures.map((reason) => `${failureTitle}: ${reason}`)]
  const lines = [...formatPlanLines(stdout, groups), ...closingLines.map((line) => foldText(line, wrapWidth(stdout)))]
  return {
    text: lines.map((line) => `${line}\n`).join(''),
    markdown: formatPlanMarkdown(cluster, groups, summary, failures),
    // Formatters print `nil` as null, and `null` as an empty string.
    object: fromJson(
      mapScalars(report.toPlanJson(cluster, plan), (scalar) => (scalar === null ? atom('nil') : scalar)),
    ),
    rows: [...plan.recoveries.map(toRecoveryRow), ...plan.changes.map(toRow), ...failures.map(toFailureRow)],
    isRedacted: true,
  }
}

/** Long lines are wrapped only in an interactive terminal. */
const wrapWidth = (stdout: Output) => (stdout.isInteractive ? stdout.columns || undefined : undefined)

/** Formats the changes of a plan, grouped by virtual host. */
function formatPlanLines(stdout: Output, groups: readonly report.PlanGroup[]): string[] {
  const formatEntry = report.createEntryFormatter(groups.flatMap(([, entries]) => entries))
  const wrapAndColor = ({tone, indent, text}: report.PlanLine) =>
    foldText(`  ${text}`, wrapWidth(stdout), indent + 2)
      .split('\n')
      .map((line) => (stdout.hasColor ? colors[tone](line) : line))
  return groups.flatMap(([heading, entries]) => [heading, ...entries.flatMap(formatEntry).flatMap(wrapAndColor)])
}

const toRecoveryRow = ({run, needs, result}: Recovery): Row =>
  Object.entries({
    action: 'recover',
    kind: 'journal',
    vhost: run.journal.vhost,
    name: run.name,
    needs: needs.join(' '),
    result: result ?? '',
    error: '',
  })

const toFailureRow = (error: string): Row =>
  Object.entries({action: 'apply', kind: 'plan', vhost: '', name: '', needs: '', result: 'would fail', error})

function toRow(change: Change): Row {
  const {action, kind, needs, result, error = change.blocker} = change
  const {vhost} = (change.redactedItem ?? change.item) as {vhost?: string}
  const cells = {
    action,
    kind: kind.name,
    vhost,
    name: report.formatTitle(change),
    needs: needs.join(' '),
    result,
    error,
  }
  return Object.entries(cells).map(([name, value]) => [name, value ?? ''])
}

/**
 * Formats a plan as Markdown for a pull request, with the destructive changes first.
 *
 * @param summary the summary line and the notes; empty to omit them and the heading
 */
function formatPlanMarkdown(
  cluster: string,
  groups: readonly report.PlanGroup[],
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
  const sections = [
    ...failures.map((reason) => `**${failureTitle}**\n\n${formatCodeBlock('text', [reason])}`),
    ...formatSection('Destructive changes', ({isDestructive}) => isDestructive),
    ...formatSection('Creates or changes', ({isDestructive}) => !isDestructive),
  ]
  const header = summaryLine === undefined ? [] : [`### Plan for ${escapeMarkdown(cluster)}\n\n${summaryLine}\n`]
  const notes = noteLines.length === 0 ? [] : [formatCodeBlock('text', noteLines)]
  return [...header, ...sections, ...notes].join('\n')
}
