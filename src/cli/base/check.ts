import type {Command} from '@oclif/core/command'
import type {FlagInput} from '@oclif/core/interfaces'
import type {CheckResult} from '../../output/check_result.ts'
import type {Effect} from '../parser/command_class.ts'
import {timeout} from '../parser/flags.ts'
import {ApiCommand} from './api.ts'

/** A health check, which reports its result through the exit code. */
export abstract class CheckCommand<T extends typeof Command> extends ApiCommand<T> {
  static override effect: Effect = 'read'
  static override section = 'Monitoring, observability and health checks'
  static override flags: FlagInput = timeout
  static override supportsNagios = true
  static override actsOnNode = true
  static override exits: typeof ApiCommand.exits = {unavailable: 'The check failed, or the broker did not respond'}

  /** How long the health check must keep passing before `rmqctl await` succeeds, since one pass may rest on stale statistics. */
  get stableSeconds(): number {
    return 0
  }

  protected override async work(): Promise<void> {
    await this.printer.printCheck(await this.probe())
  }

  /** @throws ToolError if the broker does not respond */
  protected abstract probe(): Promise<CheckResult>
}
