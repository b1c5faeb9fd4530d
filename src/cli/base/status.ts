import type {Command} from '@oclif/core/command'
import type {FlagInput} from '@oclif/core/interfaces'
import {timeout} from '../parser/flags.ts'
import {ApiCommand, type ApiFlags} from './api.ts'
import {workOrWatch} from './watch.ts'

/** A command that reports on one node: that of -n, or else the serving node. */
export abstract class StatusCommand<T extends typeof Command> extends ApiCommand<T> {
  static override effect = 'read' as const
  static override section = 'Monitoring, observability and health checks'
  static override flags: FlagInput = timeout
  static override actsOnNode = true

  /** The parsed flags. After `prepare`, `node` is set even without -n. */
  declare protected flags: ApiFlags<T> & {node: string; watch?: number}

  protected override runWork(): Promise<void> {
    return workOrWatch(this, this.flags.watch, () => this.work())
  }
}
