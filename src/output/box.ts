import Table from 'cli-table3'
import {strlen} from 'cli-table3/src/utils.js'
import {type CellGrid, measureColumns} from './layout.ts'

/**
 * The run time of cli-table3 is quadratic in the number of rows, and grows even faster with the height of a row. Long
 * tables are therefore drawn in chunks, and tall rows line by line.
 */
const maxChunkRows = 200
const maxRowHeight = 10

/** Draws a table with a border around every cell, including the header. */
export function drawBoxTable(lines: CellGrid): string {
  // cli-table3 has an older string-width, and would truncate a cell that it takes for wider.
  const colWidths = measureColumns(lines, strlen).map((width) => width + 2)
  const chunks = splitIntoChunks(lines)
  const drawChunk = ({rows, isTall}: TableChunk, index: number) => {
    const chars = {
      ...(index > 0 && noTopBorder),
      ...(index < chunks.length - 1 && openBottomBorder),
      ...(isTall && noRowSeparators),
    }
    const table = new Table({chars, colWidths, style: plainStyle})
    for (const row of rows) table.push([...row])
    return `${table}\n`
  }
  return chunks.map(drawChunk).join('')
}

interface TableChunk {
  rows: CellGrid[number][]
  /** Whether this chunk is one table row with many lines of text, split into one entry of `rows` per line. */
  isTall: boolean
}

function splitIntoChunks(lines: CellGrid): TableChunk[] {
  const chunks: TableChunk[] = []
  for (const line of lines) {
    const cells = line.map((cell) => cell.split('\n'))
    const height = Math.max(...cells.map(({length}) => length))
    const lastChunk = chunks.at(-1)
    if (height > maxRowHeight) {
      const rows = Array.from({length: height}, (_, index) => cells.map((cell) => cell[index] ?? ''))
      chunks.push({rows, isTall: true})
    } else if (!lastChunk || lastChunk.isTall || lastChunk.rows.length === maxChunkRows)
      chunks.push({rows: [line], isTall: false})
    else lastChunk.rows.push(line)
  }
  return chunks
}

/** The style without the colours that cli-table3 gives headers and borders by default. */
const plainStyle = {head: [], border: []}
const noTopBorder = {top: '', 'top-left': '', 'top-mid': '', 'top-right': ''}
const openBottomBorder = {'bottom-left': '├', 'bottom-mid': '┼', 'bottom-right': '┤'}
const noRowSeparators = {mid: '', 'left-mid': '', 'mid-mid': '', 'right-mid': ''}
