import type {Command} from '@oclif/core/command'
import {type Term, termMap} from '../../lib/erlang/term.js'
import {ToolError} from '../../lib/errors.js'
import type {Effect} from '../parser/load.js'
import {ApiCommand} from './api.js'

/** The result of a check. */
export interface Verdict {
  passed: boolean
  /** For people. '' to print nothing. */
  message: string
  /** The message with -s. By default there is none. Some checks of the original ignore -s. */
  silent?: string
  /** For JSON and YAML. By default, only `result`. */
  object?: Record<string, Term>
}

/** A health check, whose exit code is the answer. With -s it prints nothing. */
export abstract class CheckCommand<T extends typeof Command> extends ApiCommand<T> {
  static override effect: Effect = 'read'
  static override actsOnNode = true
  static override exits: typeof ApiCommand.exits = {unavailable: 'The check failed, or the broker did not answer'}

  /** For how many seconds the check must pass before `await` believes it, since some numbers of the broker are old. */
  get secondsToLast(): number {
    return 0
  }

  protected override async work(): Promise<void> {
    const {passed, message, silent = '', object = {result: passed ? 'ok' : 'error'}} = await this.probe()
    const text = this.flags.silent ? silent : message
    if (!passed) {
      const report = this.isObjectFormat ? (await this.formatValue(termMap(object))).trimEnd() : text
      throw new ToolError(report, 'unavailable', {layout: 'bare'})
    }
    if (this.isObjectFormat) await this.printValue(termMap(object))
    else if (text !== '') await this.printValue(text)
  }

  /** Asks the broker. @throws ToolError when there is no answer, which must not count as success */
  protected abstract probe(): Promise<Verdict>
}
