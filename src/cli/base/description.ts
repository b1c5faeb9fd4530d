import type {Term} from '../../lib/erlang/term.js'
import type {FormatterName} from '../../output/formatters/index.js'
import type {Io} from '../../output/io.js'
import {bold} from '../../output/io.js'
import {formatSections, type Section} from '../../output/sections.js'
import {escapeForTerminal} from '../../output/terminal.js'

/** The description of a node or a cluster, in the three forms that it is printed in. */
export interface Report {
  /** For people. */
  sections: Section[]
  /** For JSON and YAML. */
  object: Term
  /** For the formatter `erlang`. */
  term: Term
  /** What the API does not tell, as clauses. */
  gaps: string[]
}

export const describeGaps = ({gaps}: Report): string => `does not tell ${gaps.join(', nor ')}`

/** @param printValue prints a term in the format that the user asked for */
export async function printReport(
  io: Io,
  report: Report,
  format: FormatterName,
  printValue: (term: Term) => Promise<void>,
): Promise<void> {
  const isText = format === 'string' || format === 'table'
  if (isText && io.stdout.isInteractive) return printForPeople(io, report.sections)
  if (report.gaps.length > 0) io.warn(`Warning: the management API ${describeGaps(report)}.`)
  if (format === 'json' || format === 'yaml') await printValue(report.object)
  else if (format === 'erlang') await printValue(report.term)
  else if (isText) printSections(io, report.sections)
  else await printValue(formatSections(report.sections))
}

function printSections(io: Io, sections: readonly Section[]): void {
  const line = io.stdout.isTTY ? escapeForTerminal : undefined
  io.print(`${formatSections(sections, bold(io.stdout), line)}\n`)
}

/** Leaves out the lines without a value, such as `OS: `, and names them in one line. */
function printForPeople(io: Io, sections: readonly Section[]): void {
  const isEmpty = (line: string) => line.endsWith(': ')
  const missing = sections.flatMap(({lines}) => lines.filter(isEmpty)).map((line) => line.slice(0, -': '.length))
  printSections(
    io,
    sections.map(({heading, lines}) => ({
      heading,
      lines: lines.filter((line) => !isEmpty(line)).map((line) => line.replaceAll(': , ', ': unknown, ')),
    })),
  )
  if (missing.length > 0)
    io.warn(`\nNot known to the management API: ${missing.join(', ')}. With --via, the node itself tells them.`)
}
