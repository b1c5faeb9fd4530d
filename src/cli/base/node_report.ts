import type {Command} from '@oclif/core/command'
import type {Term} from '../../lib/erlang/term.js'
import type {Io} from '../../output/io.js'
import {bold} from '../../output/io.js'
import {formatSections, type Section} from '../../output/sections.js'
import {escapeForTerminal} from '../../output/terminal.js'
import type {BaseCommand} from './base.js'

/** The status of a node or a cluster, in its three output forms. */
export interface NodeReport {
  /** Human-readable. */
  sections: Section[]
  /** For JSON and YAML. */
  object: Term
  /** For the formatter `erlang`. */
  term: Term
  /** What the API does not report, as clauses. */
  unreported: string[]
}

export const describeUnreported = ({unreported}: NodeReport): string => `does not report ${unreported.join(', nor ')}`

export async function printReport(command: BaseCommand<typeof Command>, report: NodeReport): Promise<void> {
  const {io} = command.context
  const format = command.formatterName
  const isText = format === 'string' || format === 'table'
  if (isText && io.stdout.isInteractive) return printInteractive(io, report.sections)
  if (report.unreported.length > 0) io.warn(`Warning: the management API ${describeUnreported(report)}.`)
  if (command.isObjectFormat) await command.printValue(report.object)
  else if (format === 'erlang') await command.printValue(report.term)
  else if (isText) printSections(io, report.sections)
  else await command.printValue(formatSections(report.sections))
}

function printSections(io: Io, sections: readonly Section[]): void {
  const line = io.stdout.isTTY ? escapeForTerminal : undefined
  io.print(`${formatSections(sections, bold(io.stdout), line)}\n`)
}

/** Omits lines without a value, such as `OS: `, and lists them in one note. */
function printInteractive(io: Io, sections: readonly Section[]): void {
  const isEmpty = (line: string) => line.endsWith(': ')
  const omitEmpty = (lines: readonly string[]) =>
    lines.filter((line) => !isEmpty(line)).map((line) => line.replaceAll(': , ', ': unknown, '))
  const missing = sections.flatMap(({lines}) => lines.filter(isEmpty)).map((line) => line.slice(0, -': '.length))
  printSections(
    io,
    sections.map(({heading, lines}) => ({heading, lines: omitEmpty(lines)})),
  )
  if (missing.length > 0)
    io.warn(`\nNot reported by the management API: ${missing.join(', ')}. Use --via to query the node directly.`)
}
