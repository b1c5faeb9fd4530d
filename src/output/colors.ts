import {Chalk} from 'chalk'

/** The chalk instance, with colour forced on, because callers have already decided whether to use colour. */
const chalk = new Chalk({level: 1})

export type TextStyle = 'bold' | 'dim' | 'red' | 'yellow' | 'cyan' | 'inverse'

export const applyStyle = (style: TextStyle, text: string) => chalk[style](text)

export const green = (text: string) => chalk.green(text)
export const yellow = (text: string) => chalk.yellow(text)
export const red = (text: string) => chalk.red(text)

const statesByColor = {
  green: new Set('running idle up ok live open available'.split(' ')),
  yellow: new Set(
    'warning flow blocked blocking syncing minority starting opening tuning securing closing recovering'.split(' '),
  ),
  red: new Set('stopped down crashed terminated nodedown partitioned failed failure error dead'.split(' ')),
}

const emptyCells = new Set(['-', '[]', '#{}'])

/** Colours cells that show a state, such as `running` in green, and dims empty ones. */
export function colorizeCell(text: string, column: string): string {
  if (emptyCells.has(text)) return chalk.dim(text)
  if (/_alarm$/.test(column)) return text === 'true' ? chalk.red(text) : text
  if (!/(^|_)(state|status)$/.test(column)) return text
  if (statesByColor.green.has(text)) return chalk.green(text)
  if (statesByColor.yellow.has(text)) return chalk.yellow(text)
  return statesByColor.red.has(text) ? chalk.red(text) : text
}
