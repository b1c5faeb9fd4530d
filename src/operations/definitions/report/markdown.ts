import {asText, block} from '../../../output/formatters/markdown.js'
import type {Comparison} from '../plan/comparison.js'
import type {Need} from '../plan/plan.js'
import {type Entry, entriesOf, linesOf, summaryLines} from './report.js'

/**
 * A plan for a pull request: first what is deleted or may lose something, then the rest.
 * @param missing the options that would be needed to apply it
 */
export function planMarkdown({cluster, plan}: Comparison, missing: readonly Need[], isQuiet: boolean): string {
  const [first = '', ...rest] = summaryLines(plan, missing)
  const groups = [...entriesOf(plan)]
  const toLines = linesOf(groups.flatMap(([, entries]) => entries))
  const part = (title: string, isWanted: (entry: Entry) => boolean) => {
    const lines = groups.flatMap(([place, entries]) => {
      const own = entries.filter(isWanted).flatMap((entry) => {
        // GitHub colours lines that begin with `+`, `-` and `!`: green, red and orange.
        const mark = '+-'.includes(entry.mark) ? entry.mark : '!'
        return toLines(entry).map(({text}) => `${mark}${text.slice(1)}`)
      })
      return own.length > 0 ? [`@@ ${place} @@`, ...own] : []
    })
    return lines.length > 0 ? [`**${title}**\n\n${block('diff', lines)}`] : []
  }
  const parts = [
    ...part('Deletes or may lose something', ({isDangerous}) => isDangerous),
    ...part('Creates or changes', ({isDangerous}) => !isDangerous),
  ]
  const summary = isQuiet ? [] : [`### Plan for ${asText(cluster)}\n\n${first}\n`]
  const notes = isQuiet || rest.length === 0 ? [] : [block('text', rest)]
  return [...summary, ...parts, ...notes].join('\n')
}
