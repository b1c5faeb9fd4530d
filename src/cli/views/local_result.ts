import type {Command} from '@oclif/core/command'

import {qualifyNodeName} from '../../config/node_name.js'
import {type Row, type Term, Tuple, termMap} from '../../lib/erlang/term.js'
import type {BaseCommand} from '../base/base.js'
import {lastValue} from '../parser/invocation.js'

type AnyCommand = BaseCommand<typeof Command>

/** Prints one fact about a node. @param object for JSON and YAML */
export const printMessage = (
  command: AnyCommand,
  message: Term,
  object: Record<string, Term> = {result: 'ok', value: message},
): Promise<void> => command.printValue(command.isObjectFormat ? termMap(object) : message)

/** Prints a short table. With `erlang`, its headings are strings, whereas those of a list are atoms. */
export async function printSummary(command: AnyCommand, rows: Row[]): Promise<void> {
  const toPairs = (row: Row): Term => row.map((pair) => new Tuple(pair))
  if (command.formatterName === 'erlang') await command.printValue(rows.map(toPairs))
  else if (command.formatterName === 'string') for (const row of rows) await command.printValue(toPairs(row))
  else await command.printRows(rows)
}

/** Prints the result of a command that needs no broker. JSON and YAML include the node that rabbitmqctl would use. */
export async function printLocalResult(command: AnyCommand, value: Term): Promise<void> {
  if (!command.isObjectFormat) return command.printValue(value)
  const node = lastValue(command.invocation.options, 'node') ?? (command.context.env.RABBITMQ_NODENAME || 'rabbit')
  await command.printValue(termMap({node: qualifyNodeName(node), result: 'ok', value}))
}
