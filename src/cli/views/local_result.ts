import {qualifyNodeName} from '../../config/node_name.ts'
import {type Term, termMap} from '../../lib/erlang/term.ts'
import type {Context} from '../../output/context.ts'
import type {Printer} from '../../output/printer.ts'
import {type Invocation, lastValue} from '../parser/invocation.ts'

/** Prints the result of a command that needs no broker. JSON and YAML include the node that rabbitmqctl would use. */
export async function printLocalResult(
  {printer, invocation, context}: {printer: Printer; invocation: Invocation; context: Context},
  value: Term,
): Promise<void> {
  if (!printer.isObjectFormat) return printer.printValue(value)
  const node = lastValue(invocation.options, 'node') ?? (context.env.RABBITMQ_NODENAME || 'rabbit')
  await printer.printValue(termMap({node: qualifyNodeName(node), result: 'ok', value}))
}
