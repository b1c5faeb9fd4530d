import {Chalk} from 'chalk'

/** The caller has already decided whether to use colours. */
const chalk = new Chalk({level: 1})

export const bold = (text: string) => chalk.bold(text)
export const green = (text: string) => chalk.green(text)
export const yellow = (text: string) => chalk.yellow(text)
export const red = (text: string) => chalk.red(text)

const states = {
  green: new Set('running idle up ok live open available'.split(' ')),
  yellow: new Set(
    'warning flow blocked blocking syncing minority starting opening tuning securing closing recovering'.split(' '),
  ),
  red: new Set('stopped down crashed terminated nodedown partitioned failed failure error dead'.split(' ')),
}

const empty = new Set(['-', '[]', '#{}'])

/** Colours cells that show a state, such as `running` in green, and dims empty ones. */
export function paint(text: string, column: string): string {
  if (empty.has(text)) return chalk.dim(text)
  if (/_alarm$/.test(column)) return text === 'true' ? chalk.red(text) : text
  if (!/(^|_)(state|status|verdict)$/.test(column)) return text
  if (states.green.has(text)) return chalk.green(text)
  if (states.yellow.has(text)) return chalk.yellow(text)
  return states.red.has(text) ? chalk.red(text) : text
}
