import {getPairs, type Row, type Term} from '../lib/erlang/term.js'
import {cell} from './cell.js'
import {bold, paint} from './colors.js'
import {fitColumns} from './fit_columns.js'
import type {FormatOptions} from './formatters/formatter.js'
import {value as tableValue} from './formatters/table.js'
import {type ReadableColumn, readableColumns} from './readable.js'
import {cellForTerminal} from './terminal.js'
import {cut, cutMiddle, measureWidth, wrap} from './width.js'

/** Stands for an empty cell. */
const empty = '-'

/** Prints a map or a list of pairs as a row, and other terms as `table` does. */
export function value(term: Term, options: FormatOptions): string {
  const pairs = getPairs(term)
  if (!pairs) return tableValue(term, options)
  return rows(pairs.length === 0 ? [] : [pairs.map(([key, item]) => [cell(key), item])], options)
}

/**
 * Prints aligned columns. If the terminal is too narrow for them, it leaves out the empty ones that nobody asked for, and if
 * that does not help, it prints a block for each row.
 */
export function rows(some: Iterable<Row>, options: FormatOptions): string {
  const rows = [...some]
  if (rows.length === 0) return emptyList(options)
  const all = readableColumns(rows, options)
  const filled = options.list?.isChosen ? all : all.filter(({texts}) => texts.some((text) => text !== ''))
  for (const columns of [all, filled]) {
    const widths = fitColumns(columns, options.list?.width || Number.POSITIVE_INFINITY)
    if (widths && columns.length > 0) return table(columns, widths, rows.length, options)
  }
  return blocks(all, rows.length, options)
}

/** Such as `No queues in vhost orders.`, from the banner `Listing queues for vhost orders ...`. */
function emptyList({list, terminal}: FormatOptions): string {
  if (list?.banner === undefined) return ''
  const [, listed] = /^Listing (.+?) ?\.{3}$/m.exec(list.banner) ?? []
  if (listed === undefined) return 'Nothing to list.\n'
  const none = `No ${listed.replace(' for vhost ', ' in vhost ').replace(/ (in|for) all (.+)s$/, ' $1 any $2')}.`
  const text = list.hint === undefined ? none : `${none} ${list.hint}`
  return `${terminal ? cellForTerminal(text) : text}\n`
}

/** Puts two spaces between columns and none at the end of a line. */
function table(
  columns: readonly ReadableColumn[],
  widths: readonly number[],
  length: number,
  {headers, color, list}: FormatOptions,
): string {
  const mark = list?.isAscii ? '~' : '…'
  const line = (read: (column: ReadableColumn) => string, style: (text: string, column: string) => string) => {
    const cells = columns.map((column, index) => {
      const width = widths[index] ?? 0
      const text = (column.isKey ? cutMiddle : cut)(read(column), width, mark)
      const space = ' '.repeat(width - measureWidth(text))
      const styled = color ? style(text, column.name) : text
      return column.isNumeric ? space + styled : styled + space
    })
    return `${cells.join('  ').trimEnd()}\n`
  }
  const head = headers ? [line(({heading}) => heading, bold)] : []
  const body = Array.from({length}, (_, row) => line(({texts}) => texts[row] || empty, paint))
  return [...head, ...body].join('')
}

/** A long text is wrapped, but never into less than this. */
const leastRoom = 20

/** Prints `name: value` lines for each row, without the empty ones. */
function blocks(columns: readonly ReadableColumn[], length: number, {headers, color, list}: FormatOptions): string {
  const indent = headers ? Math.max(...columns.map(({heading}) => measureWidth(heading))) + 2 : 0
  const room = Math.max(leastRoom, (list?.width ?? 0) - indent)
  const line = ({name, heading, texts}: ReadableColumn, row: number) => {
    const label = headers ? `${heading}:` : ''
    const space = ' '.repeat(indent - measureWidth(label))
    const lines = wrap(texts[row] || empty, room).map((text) => (color ? paint(text, name) : text))
    return `${color ? bold(label) : label}${space}${lines.join(`\n${' '.repeat(indent)}`)}\n`
  }
  return Array.from({length}, (_, row) => {
    const filled = list?.isChosen ? columns : columns.filter(({texts}) => texts[row] !== '')
    return (filled.length > 0 ? filled : columns).map((column) => line(column, row)).join('')
  }).join('\n')
}
