import type {Command} from '@oclif/core/command'

import {qualifyNodeName} from '../../config/node_name.js'
import {type Row, type Term, Tuple, termMap} from '../../lib/erlang/term.js'
import {lastValue} from '../parser/invocation.js'
import type {BaseCommand} from './base.js'

/** The output methods of a command. */
export type Printer = Pick<
  BaseCommand<typeof Command>,
  | 'context'
  | 'invocation'
  | 'formatterName'
  | 'isObjectFormat'
  | 'isQuiet'
  | 'printValue'
  | 'printRows'
  | 'printResultAs'
>

/** Prints one fact about a node. @param object for JSON and YAML */
export const printMessage = (
  printer: Printer,
  message: Term,
  object: Record<string, Term> = {result: 'ok', value: message},
): Promise<void> => printer.printValue(printer.isObjectFormat ? termMap(object) : message)

/** Prints a short table. With `erlang`, its headings are strings, whereas those of a list are atoms. */
export async function printSummary(printer: Printer, rows: Row[]): Promise<void> {
  const toPairs = (row: Row): Term => row.map((pair) => new Tuple(pair))
  if (printer.formatterName === 'erlang') await printer.printValue(rows.map(toPairs))
  else if (printer.formatterName === 'string') for (const row of rows) await printer.printValue(toPairs(row))
  else await printer.printRows(rows)
}

/** Prints the result of a command that needs no broker. JSON and YAML include the node that rabbitmqctl would use. */
export async function printLocalResult(printer: Printer, value: Term): Promise<void> {
  if (!printer.isObjectFormat) return printer.printValue(value)
  const node = lastValue(printer.invocation.options, 'node') ?? (printer.context.env.RABBITMQ_NODENAME || 'rabbit')
  await printer.printValue(termMap({node: qualifyNodeName(node), result: 'ok', value}))
}
