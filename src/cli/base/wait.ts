import type {Command} from '@oclif/core/command'
import {termMap} from '../../lib/erlang/term.ts'
import {TimedOut, type ToolError} from '../../lib/errors.ts'
import {poll} from '../../lib/poll.ts'
import type {Io} from '../../output/io.ts'
import type {Effect} from '../parser/command_class.ts'
import {ApiCommand} from './api.ts'

const pollMs = 500

/** Polls until `findBlocker` returns `undefined`. A long wait shows its last sentence as progress. */
export async function waitFor(io: Io, findBlocker: () => Promise<string | undefined>): Promise<void> {
  let lastBlocker = ''
  const describe = () => lastBlocker && `Waiting: ${lastBlocker}`
  const check = async () => {
    const reason = await findBlocker()
    lastBlocker = reason ?? lastBlocker
    return reason === undefined
  }
  await io.withProgress({kind: 'wait', describe}, () => poll(check, {until: Boolean, intervalMs: pollMs}))
}

const singleNodePrefix = 'Target node seems to be the only one in a single node cluster, the'

/** A command that polls the broker until `findBlocker` finds no more reason to wait, or --timeout expires. */
export abstract class WaitCommand<T extends typeof Command> extends ApiCommand<T> {
  static override effect: Effect = 'read'
  static override access = 'the monitoring tag'
  static override actsOnNode = true

  protected abstract readonly timeoutMessage: string

  protected override async work(): Promise<void> {
    try {
      await waitFor(this.io, () => this.findBlocker())
    } catch (error) {
      throw error instanceof TimedOut && error.limit === 'deadline' ? await this.createWaitError() : error
    }
    if (this.printer.isObjectFormat) await this.printer.printValue(termMap({node: `${this.flags.node}`, result: 'ok'}))
  }

  /** Returns a sentence that says why the command is still waiting, or `undefined` when the wait is over. */
  protected abstract findBlocker(): Promise<string | undefined>

  protected async createWaitError(): Promise<ToolError> {
    const message = this.timeoutMessage
    return this.printer.createError(message, {message, node: `${this.flags.node}`, result: 'error'}, 'unavailable')
  }

  protected async printDoesNotApply(): Promise<void> {
    if (this.printer.isObjectFormat)
      await this.printer.printValue(termMap({message: `${singleNodePrefix} check does not apply`, result: 'ok'}))
    else if (!this.printer.isQuiet) await this.printer.printValue(`${singleNodePrefix} command does not apply`)
  }
}
