import type {Term} from '../../lib/erlang/term.ts'
import {bold, type Io} from '../../output/io.ts'
import type {Printer} from '../../output/printer.ts'
import {formatSections, isUnknown, type Section} from '../../output/sections.ts'
import {escapeForTerminal} from '../../output/terminal.ts'

/** The status of a node or a cluster, in its three output forms. */
export interface NodeReport {
  sections: Section[]
  /** The status for JSON and YAML. */
  object: Term
  /** The status for the `erlang` formatter. */
  term: Term
  /** The values missing from the report, as phrases that complete "the management API does not report …". */
  unreported: string[]
  /** The entries of `unreported` that may hide a problem. If set, only compatibility mode warns of the others. */
  unreportedHealth?: string[]
}

export const describeUnreported = ({unreported}: Pick<NodeReport, 'unreported'>): string =>
  `does not report ${unreported.join(', nor ')}`

export async function printReport({io, printer}: {io: Io; printer: Printer}, report: NodeReport): Promise<void> {
  const format = printer.formatterName
  const isText = format === 'string' || format === 'table'
  const unreported = io.options.isCompatibilityMode ? report.unreported : (report.unreportedHealth ?? report.unreported)
  if (unreported.length > 0) io.warn(`Warning: the management API ${describeUnreported({unreported})}.`)
  if (printer.isObjectFormat) await printer.printValue(report.object)
  else if (format === 'erlang') await printer.printValue(report.term)
  else if (isText) printSections(io, io.stdout.isInteractive ? report.sections.map(omitUnknown) : report.sections)
  else await printer.printValue(formatSections(report.sections))
}

function printSections(io: Io, sections: readonly Section[]): void {
  const line = io.stdout.isTTY ? escapeForTerminal : undefined
  io.print(`${formatSections(sections, bold(io.stdout), line)}\n`)
}

/** Omits the lines of a section whose last value is unknown, such as `OS: unknown`. */
const omitUnknown = ({heading, lines}: Section): Section => ({
  heading,
  lines: lines.filter((line) => typeof line === 'string' || !line.slice(-1).some(isUnknown)),
})
