import type {Command} from '@oclif/core/command'

import {UsageError} from '../../lib/errors.js'
import {parseColumnNames, splitNames} from '../../output/columns.js'
import type {Effect} from '../parser/load.js'
import {BaseCommand, type Route} from './base.js'

/** The columns of a list that only the node's CLI tool can print. @param lines names separated by spaces */
export const columnNames = (...lines: string[]): Record<string, true> =>
  Object.fromEntries(splitNames(...lines).map((name) => [name, true as const]))

/** A command that the management API cannot serve. rmqctl checks the arguments, and the node's CLI tool runs it (--via). */
export abstract class ViaCommand<T extends typeof Command> extends BaseCommand<T> {
  /** It runs a program that the user has named, so rmqctl cannot promise that nothing changes. */
  static override effect: Effect = 'write'
  static override viaReason: string
  static columns: Record<string, true> = {}

  protected override async route(): Promise<Route> {
    return 'via'
  }

  protected override async runVia(): Promise<void> {
    this.validate()
    const {columns} = this.ctor as typeof ViaCommand
    parseColumnNames(columns, (this.args as {column?: string[]}).column ?? [])
    await super.runVia()
  }

  /** Never called, since `route` always chooses --via. */
  protected override async work(): Promise<void> {
    throw new UsageError('only a node itself can do this.')
  }
}
