import type {Row} from '../../../lib/erlang/term.js'
import type {JsonObject} from '../../../lib/json.js'
import {green, red, yellow} from '../../../output/colors.js'
import {fromJson} from '../../../output/columns.js'
import type {Output} from '../../../output/io.js'
import {foldText} from '../../../output/terminal.js'
import type {Comparison} from '../plan/comparison.js'
import type {Change, Plan, RequiredFlag} from '../plan/plan.js'
import {formatPlanMarkdown} from './markdown.js'
import {
  createEntryFormatter,
  formatSummary,
  formatTitle,
  groupPlanEntries,
  type PlanLine,
  toPlanJson,
} from './report.js'

const colors = {create: green, update: yellow, replace: yellow, delete: red, failed: red}

/**
 * Renders a plan, or its results, for every formatter: as text, Markdown, an object and rows.
 *
 * @param missingFlags the flags that are still required to apply the plan
 * @param isQuiet whether to omit the summary from the text and the Markdown
 */
export function renderPlan(
  stdout: Output,
  comparison: Comparison,
  missingFlags: readonly RequiredFlag[],
  isQuiet: boolean,
) {
  const {cluster, plan} = comparison
  const lines = [
    ...formatPlanLines(stdout, plan),
    ...(isQuiet ? [] : formatSummary(plan, missingFlags).map((line) => foldText(line, wrapWidth(stdout)))),
  ]
  return {
    text: lines.map((line) => `${line}\n`).join(''),
    markdown: formatPlanMarkdown(comparison, missingFlags, isQuiet),
    object: fromJson(toPlanJson(cluster, plan)),
    rows: plan.changes.map(toRow),
  }
}

/** Long lines are wrapped only in an interactive terminal. */
const wrapWidth = (stdout: Output) => (stdout.isInteractive ? stdout.columns || undefined : undefined)

/** Formats the changes of a plan, grouped by virtual host. */
function formatPlanLines(stdout: Output, plan: Plan): string[] {
  const groups = groupPlanEntries(plan)
  const formatEntry = createEntryFormatter([...groups.values()].flat())
  const wrapAndColor = ({tone, indent, text}: PlanLine) =>
    foldText(`  ${text}`, wrapWidth(stdout), indent + 2)
      .split('\n')
      .map((line) => (stdout.hasColor ? colors[tone](line) : line))
  return [...groups].flatMap(([heading, entries]) => [heading, ...entries.flatMap(formatEntry).flatMap(wrapAndColor)])
}

const toRow = (change: Change): Row => {
  const {action, kind, needs, result, error} = change
  const {vhost} = change.item as {vhost?: string} & JsonObject
  return Object.entries({
    action,
    kind: kind.name,
    vhost,
    name: formatTitle(change),
    needs: needs.join(' '),
    result,
    error,
  }).map(([name, value]) => [name, value ?? ''])
}
