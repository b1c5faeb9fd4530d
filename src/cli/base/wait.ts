import type {Command} from '@oclif/core/command'
import {termMap} from '../../lib/erlang/term.js'
import {TimedOut, ToolError} from '../../lib/errors.js'
import {poll} from '../../lib/poll.js'
import type {Io} from '../../output/io.js'
import type {Effect} from '../parser/load.js'
import {ApiCommand} from './api.js'

const pollMs = 500

/**
 * Repeats a question until there is no obstacle left. People at a terminal see the obstacle.
 *
 * @param findObstacle returns a sentence, or `undefined` when there is nothing more to wait for
 */
export async function waitFor(io: Io, findObstacle: () => Promise<string | undefined>): Promise<void> {
  let latest = ''
  const describe = () => latest && `Waiting: ${latest}`
  const check = async () => {
    const reason = await findObstacle()
    latest = reason ?? latest
    return reason === undefined
  }
  await io.withProgress({kind: 'work', describe}, () => poll(check, {until: Boolean, intervalMs: pollMs}))
}

const alone = 'Target node seems to be the only one in a single node cluster, the'

/** A command that waits until a node reports something. */
export abstract class WaitCommand<T extends typeof Command> extends ApiCommand<T> {
  static override effect: Effect = 'read'
  static override actsOnNode = true

  /** The sentence for when the time is over. */
  protected abstract readonly complaint: string

  protected override async work(): Promise<void> {
    try {
      await waitFor(this.io, () => this.findObstacle())
    } catch (error) {
      throw error instanceof TimedOut && error.limit === 'deadline' ? await this.stillWaitingError() : error
    }
    if (this.isObjectFormat) await this.printValue(termMap({node: `${this.flags.node}`, result: 'ok'}))
  }

  /** Asks the broker. Returns a sentence that says why the command still waits, or `undefined` when it need not. */
  protected abstract findObstacle(): Promise<string | undefined>

  protected async stillWaitingError(): Promise<ToolError> {
    if (!this.isObjectFormat) return new ToolError(this.complaint, 'unavailable', {layout: 'block'})
    const object = termMap({message: this.complaint, node: `${this.flags.node}`, result: 'error'})
    return new ToolError((await this.formatValue(object)).trimEnd(), 'unavailable', {layout: 'bare'})
  }

  /** For a command that waits for other nodes, in a cluster that has none. */
  protected async printDoesNotApply(): Promise<void> {
    if (this.isObjectFormat) await this.printValue(termMap({message: `${alone} check does not apply`, result: 'ok'}))
    else if (!this.isQuiet) await this.printValue(`${alone} command does not apply`)
  }
}
