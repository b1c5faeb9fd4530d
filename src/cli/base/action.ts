import type {Command} from '@oclif/core/command'
import {type Term, termMap} from '../../lib/erlang/term.ts'
import type {Effect} from '../parser/command_class.ts'
import {ApiCommand} from './api.ts'

/** A command that makes a change. */
export abstract class ActionCommand<T extends typeof Command> extends ApiCommand<T> {
  static override effect: Effect = 'write'

  protected override async work(): Promise<void> {
    await printOutcome(this, (await this.perform()) as Term | undefined)
  }

  /** Makes the change. Returns the result to print, if there is one. */
  protected abstract perform(): Promise<Term | undefined> | Promise<void>
}

/** Prints the result of a write command. Without one, only JSON and YAML print `{node, result: 'ok'}`. */
export async function printOutcome(
  {printer, node}: ApiCommand<typeof Command>,
  result: Term | undefined,
): Promise<void> {
  if (result !== undefined) await printer.printValue(result)
  else if (printer.isObjectFormat)
    await printer.printValue(termMap({node: await node.getNameForResult(), result: 'ok'}))
}
