import type {Command} from '@oclif/core/command'

import {type Term, termMap} from '../../lib/erlang/term.js'
import {BrokerCommand} from './broker.js'

/** A command that changes something. After its banner it prints nothing, unless `perform` returns a result. */
export abstract class ActionCommand<T extends typeof Command> extends BrokerCommand<T> {
  protected override async work(): Promise<void> {
    const result = await this.perform()
    if (result !== undefined) await this.printValue(result)
    else if (this.isObjectFormat) await this.printValue(termMap({node: await this.nodeForResult(), result: 'ok'}))
  }

  /** Makes the change. Returns the result to print, if there is one. */
  protected abstract perform(): Promise<Term | undefined> | Promise<void>
}
