import {escapeMarkdown, formatCodeBlock} from '../../../output/formatters/markdown.js'
import type {Comparison} from '../plan/comparison.js'
import type {RequiredFlag} from '../plan/plan.js'
import {createEntryFormatter, formatSummary, groupPlanEntries, type PlanEntry} from './report.js'

/**
 * Formats a plan as Markdown for a pull request, with the destructive changes first.
 *
 * @param missingFlags the flags that are still required to apply the plan
 * @param isQuiet whether to omit the summary and the notes
 */
export function formatPlanMarkdown(
  {cluster, plan}: Comparison,
  missingFlags: readonly RequiredFlag[],
  isQuiet: boolean,
): string {
  const [summaryLine = '', ...noteLines] = formatSummary(plan, missingFlags)
  const groups = [...groupPlanEntries(plan)]
  const formatEntry = createEntryFormatter(groups.flatMap(([, entries]) => entries))
  const formatSection = (title: string, predicate: (entry: PlanEntry) => boolean) => {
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
    ...formatSection('Deletes or may lose something', ({isDestructive}) => isDestructive),
    ...formatSection('Creates or changes', ({isDestructive}) => !isDestructive),
  ]
  const summary = isQuiet ? [] : [`### Plan for ${escapeMarkdown(cluster)}\n\n${summaryLine}\n`]
  const notes = isQuiet || noteLines.length === 0 ? [] : [formatCodeBlock('text', noteLines)]
  return [...summary, ...sections, ...notes].join('\n')
}
