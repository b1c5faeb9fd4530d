import type {Command} from '@oclif/core/command'
import {type Term, termMap} from '../../lib/erlang/term.js'
import {ToolError} from '../../lib/errors.js'
import {finishCheck, type Metric} from '../../output/nagios.js'
import type {Effect} from '../parser/command_class.js'
import {ApiCommand} from './api.js'

export interface CheckResult {
  passed: boolean
  /** Human-readable; '' prints no output. */
  message: string
  /** The message with -s. By default there is none. Some checks of rabbitmqctl ignore -s. */
  silent?: string
  /** For JSON and YAML. By default, only `result`. */
  object?: Record<string, Term>
  /** Whether it has passed, but beyond a warning threshold. */
  isWarning?: boolean
}

/** A health check, which reports its result through the exit code. With -s it prints no output. */
export abstract class CheckCommand<T extends typeof Command> extends ApiCommand<T> {
  static override effect: Effect = 'read'
  static override section = 'Monitoring, observability and health checks'
  static override supportsNagios = true
  static override actsOnNode = true
  static override exits: typeof ApiCommand.exits = {unavailable: 'The check failed, or the broker did not respond'}

  /** The performance data for `--formatter nagios`, which `probe` adds to. */
  protected readonly metrics: Metric[] = []

  /** How long the check must keep passing before `await` accepts it, since some statistics of the broker lag. */
  get stableSeconds(): number {
    return 0
  }

  protected override async work(): Promise<void> {
    const {passed, isWarning, message, silent = '', object = {result: passed ? 'ok' : 'error'}} = await this.probe()
    if (this.printer.isNagios) {
      const status = passed ? (isWarning ? 'WARNING' : 'OK') : 'CRITICAL'
      return finishCheck(this.io, {status, message, metrics: this.metrics})
    }
    const text = this.flags.silent ? silent : message
    if (!passed) {
      const report = this.printer.isObjectFormat ? (await this.printer.format(termMap(object))).trimEnd() : text
      throw ToolError.bare(report, 'unavailable')
    }
    if (this.printer.isObjectFormat) await this.printer.printValue(termMap(object))
    else if (text !== '') await this.printer.printValue(text)
  }

  /** Runs the check. @throws ToolError if there is no response, which must not count as success */
  protected abstract probe(): Promise<CheckResult>
}
