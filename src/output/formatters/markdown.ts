import {getPairs, isList, type Row, type Term} from '../../lib/erlang/term.js'
import {maxOf} from '../../lib/numbers.js'
import {cell} from '../cell.js'
import {cellForTerminal} from '../terminal.js'

/** Prints a map or a list of pairs as a table of one row, text of several lines as it is, and other terms as a paragraph. */
export function value(term: Term): string {
  const pairs = getPairs(term)
  if (pairs && pairs.length > 0) return rows([pairs.map(([key, item]) => [cell(key), item])])
  if (isList(term) && term.length === 0) return ''
  const text = cell(term)
  return text.includes('\n') ? block('text', text.trimEnd().split('\n')) : `${asText(text)}\n`
}

/** Prints a table, as GitHub and GitLab show it in pull requests and summaries. */
export function rows(some: Iterable<Row>): string {
  const line = (cells: readonly string[]) => `| ${cells.join(' | ')} |\n`
  const lines: string[] = []
  for (const row of some) {
    if (lines.length === 0) lines.push(line(row.map(([name]) => asText(name))), line(row.map(() => '---')))
    lines.push(line(row.map(([, item]) => asText(cell(item)))))
  }
  return lines.join('')
}

/** Keeps Markdown and HTML from reading anything into a text. */
export const asText = (text: string) => cellForTerminal(text.replace(/[\\`*_~[\]<>|&#]/g, '\\$&'))

/** A block that is shown as it is. Its fence is longer than any in the text, which therefore cannot end it. */
export function block(language: string, lines: readonly string[]): string {
  const longest = Math.max(2, maxOf(lines.flatMap((line) => (line.match(/`+/g) ?? []).map(({length}) => length))))
  const fence = '`'.repeat(longest + 1)
  return `${[`${fence}${language}`, ...lines, fence].join('\n')}\n`
}
