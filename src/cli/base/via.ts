import type {Command} from '@oclif/core/command'

import {parseColumnNames, splitNames} from '../../output/columns.ts'
import type {Effect} from '../parser/command_class.ts'
import {BaseCommand} from './base.ts'

/** The columns of a list that only the node's CLI tool can print. @param lines names separated by spaces */
export const columnNames = (...lines: string[]): Record<string, true> =>
  Object.fromEntries(splitNames(...lines).map((name) => [name, true as const]))

/** A command that the management API cannot serve. rmqctl checks the arguments, and the node's CLI tool runs it (--via). */
export abstract class ViaCommand<T extends typeof Command> extends BaseCommand<T> {
  /** Every `ViaCommand` counts as a write, because rmqctl cannot promise that the program in --via changes nothing. */
  static override effect: Effect = 'write'
  static override viaReason: string
  static columns: Record<string, true> = {}

  /** The CLI tool prints the banner and the result. */
  override async run(): Promise<void> {
    this.validate()
    await this.work()
  }

  protected override async work(): Promise<void> {
    const {columns, viaReason} = this.ctor as typeof ViaCommand
    parseColumnNames(columns, (this.args as {column?: string[]}).column ?? [])
    await this.via.run(await this.via.plan(viaReason))
  }
}

// Common values of `viaReason`. Each is a clause that completes a sentence.
export const runsCodeReason = 'it runs code in the node, which the management API cannot do'
export const nodeFilesReason = "it reads or writes files on the node's machine"
export const followsNodeReason = 'it streams from the node, which the management API does not support'
export const listenersReason = 'the management API has no endpoint for it, and is itself one of the listeners'
export const maintenanceReason = 'the management API cannot put a node into maintenance mode or take it out'
export const clusterMembershipReason = 'the management API is down while a node joins or leaves a cluster'
export const replicasReason = 'the management API cannot change the replicas of streams'
export const runtimeStateReason = 'the management API does not expose this runtime information'
export const nodeSettingReason = 'the management API cannot change the settings of a running node'
export const signingKeysReason = 'the management API does not accept OAuth 2 keys; rabbitmq.conf does'
export const nodeLifecycleReason = 'the management API runs in the node that the command starts or stops'
