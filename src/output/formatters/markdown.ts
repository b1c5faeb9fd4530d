import {getPairs, isList, type Row, type Term} from '../../lib/erlang/term.ts'
import {maxOf} from '../../lib/numbers.ts'
import {formatCell} from '../cell.ts'
import {escapeLineForTerminal} from '../terminal.ts'

/** Formats a map or pairs as a one-row table, multiline text as a code block, and other terms as a paragraph. */
export function formatValue(term: Term): string {
  const pairs = getPairs(term)
  if (pairs && pairs.length > 0) return formatRows([pairs.map(([key, item]) => [formatCell(key), item])])
  if (isList(term) && term.length === 0) return ''
  const text = formatCell(term)
  return text.includes('\n') ? formatCodeBlock('text', text.trimEnd().split('\n')) : `${escapeMarkdown(text)}\n`
}

/** Formats a table that GitHub and GitLab render in pull requests and summaries. */
export function formatRows(rows: Iterable<Row>): string {
  const formatLine = (cells: readonly string[]) => `| ${cells.join(' | ')} |\n`
  const lines: string[] = []
  for (const row of rows) {
    if (lines.length === 0)
      lines.push(formatLine(row.map(([name]) => escapeMarkdown(name))), formatLine(row.map(() => '---')))
    lines.push(formatLine(row.map(([, item]) => escapeMarkdown(formatCell(item)))))
  }
  return lines.join('')
}

/** Escapes the characters that Markdown or HTML would interpret. */
export const escapeMarkdown = (text: string) => escapeLineForTerminal(text.replace(/[\\`*_~[\]<>|&#]/g, '\\$&'))

/** Formats a code block whose fence is longer than any run of backticks, so that the text cannot close it. */
export function formatCodeBlock(language: string, lines: readonly string[]): string {
  const backtickRuns = lines.flatMap((line) => (line.match(/`+/g) ?? []).map(({length}) => length))
  const fence = '`'.repeat(Math.max(2, maxOf(backtickRuns)) + 1)
  return `${[`${fence}${language}`, ...lines, fence].join('\n')}\n`
}
