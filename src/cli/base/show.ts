import type {Command} from '@oclif/core/command'

import {type Term, termMap} from '../../lib/erlang/term.js'
import {NodeCommand} from './node.js'

export interface Shown {
  /** For people: a sentence, a number, lines. */
  message: Term
  /** For JSON and YAML. By default, `result` and the message as `value`. */
  object?: Record<string, Term>
}

/** A command that prints a single value of a node. */
export abstract class ShowCommand<T extends typeof Command> extends NodeCommand<T> {
  static override isReadOnly = true

  protected override async work(): Promise<void> {
    const {message, object = {result: 'ok', value: message}} = await this.answer()
    await this.printValue(this.isObjectFormat ? termMap(object) : message)
  }

  /** Asks the broker. */
  protected abstract answer(): Promise<Shown>
}
