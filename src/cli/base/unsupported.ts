import type {Command} from '@oclif/core/command'

import {UsageError} from '../../lib/errors.js'
import {chosenColumns} from '../../output/columns.js'
import {BaseCommand, type Route} from './base.js'

/** The columns of a list that only the node's own tool can print. */
export const columnNames = (...names: string[]): Record<string, true> =>
  Object.fromEntries(names.map((name) => [name, true as const]))

/** A command that the management API cannot do. rmqctl checks the arguments, and the node's own tool does the rest (--via). */
export abstract class UnsupportedCommand<T extends typeof Command> extends BaseCommand<T> {
  /** Why the management API cannot do it, as a clause. */
  static override viaReason: string
  static columns: Record<string, true> = {}

  protected override get statics() {
    return this.ctor as typeof UnsupportedCommand
  }

  protected override validate(): void {
    const {columns} = this.statics
    chosenColumns(columns, (this.args as {column?: string[]}).column ?? [])
  }

  protected override async route(): Promise<Route> {
    return 'via'
  }

  protected override async runVia(): Promise<void> {
    this.validate()
    await super.runVia()
  }

  /** Never called, since `route` sends every call to the node's own tool. */
  protected override async work(): Promise<void> {
    throw new UsageError('only a node itself can do this.')
  }
}
