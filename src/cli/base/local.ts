import type {Command} from '@oclif/core/command'
import {fullName} from '../../config/node_name.js'
import {type Term, termMap} from '../../lib/erlang/term.js'
import {BaseCommand} from './base.js'

/** A command that asks no broker. */
export abstract class LocalCommand<T extends typeof Command> extends BaseCommand<T> {
  static override isReadOnly = true
  static override access = 'no broker'

  /** JSON and YAML also have the node that the original would ask. @param value the result for these formats */
  protected async printResult(result: Term, value = result): Promise<void> {
    if (!this.isObjectFormat) return this.printValue(result)
    const node = fullName(this.flags.node ?? (this.context.env.RABBITMQ_NODENAME || 'rabbit'))
    await this.printValue(termMap({node, result: 'ok', value}))
  }
}
