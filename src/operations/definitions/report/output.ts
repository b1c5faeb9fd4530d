import type {Row} from '../../../lib/erlang/term.js'
import type {JsonObject} from '../../../lib/json.js'
import {green, red, yellow} from '../../../output/colors.js'
import {fromJson} from '../../../output/columns.js'
import type {Output} from '../../../output/io.js'
import {fold} from '../../../output/terminal.js'
import type {Comparison} from '../plan/comparison.js'
import type {Change, Need, Plan} from '../plan/plan.js'
import {planMarkdown} from './markdown.js'
import {entriesOf, type Line, linesOf, planObject, summaryLines, titleOf} from './report.js'

const colors = {create: green, update: yellow, replace: yellow, delete: red, failed: red}

/**
 * A plan, or what has become of it, in every form that a formatter may want.
 * @param missing the options that would be needed to apply it
 * @param isQuiet whether people want the changes alone, without the summary
 */
export function planResult(stdout: Output, comparison: Comparison, missing: readonly Need[], isQuiet: boolean) {
  const {cluster, plan} = comparison
  const lines = [
    ...planLines(stdout, plan),
    ...(isQuiet ? [] : summaryLines(plan, missing).map((line) => fold(line, width(stdout)))),
  ]
  return {
    text: lines.map((line) => `${line}\n`).join(''),
    markdown: planMarkdown(comparison, missing, isQuiet),
    object: fromJson(planObject(cluster, plan)),
    rows: plan.changes.map(rowOf),
  }
}

/** Only people at a terminal want long lines in pieces. */
const width = (stdout: Output) => (stdout.isInteractive ? stdout.columns || undefined : undefined)

/** The changes of a plan, below the virtual host that they are in. */
function planLines(stdout: Output, plan: Plan): string[] {
  const groups = entriesOf(plan)
  const toLines = linesOf([...groups.values()].flat())
  const paint = ({tone, indent, text}: Line) =>
    fold(`  ${text}`, width(stdout), indent + 2)
      .split('\n')
      .map((line) => (stdout.hasColor ? colors[tone](line) : line))
  return [...groups].flatMap(([place, entries]) => [place, ...entries.flatMap(toLines).flatMap(paint)])
}

const rowOf = (change: Change): Row => {
  const {action, kind, needs, result, error} = change
  const {vhost} = change.item as {vhost?: string} & JsonObject
  return Object.entries({
    action,
    kind: kind.name,
    vhost,
    name: titleOf(change),
    needs: needs.join(' '),
    result,
    error,
  }).map(([name, value]) => [name, value ?? ''])
}
