import type {Command} from '@oclif/core/command'
import * as startup from '../../client/api/startup.js'
import type {TargetNode} from '../../config/resolve.js'
import {ApiCommand} from './api.js'
import {waitFor} from './wait.js'

/** A command that waits for a node to start, and so may begin before the management API listens. */
export abstract class StartupCommand<T extends typeof Command> extends ApiCommand<T> {
  static override section = 'Nodes'
  static override limitation =
    'up to 4.1.0, a node counts as started once it has client listeners, so the command times out on a node without any'
  static override access =
    'the management tag; the monitoring tag to wait for a node other than the serving node and, up to 4.1.0, to see whether it accepts clients'
  static override defaultTimeout = 300
  static override effect = 'read' as const

  /** With `--timeout 0` it checks once. */
  protected override assertTimeLeft() {}

  /** The broker may not respond yet, so `awaitStartup` checks the node instead. */
  protected override verifyNode({name}: TargetNode) {
    return this.connection.preferNode(name)
  }

  /** @param assertAlive runs before each attempt, and throws if waiting is pointless */
  protected async awaitStartup(assertAlive?: () => void): Promise<void> {
    const findBlocker = () => {
      assertAlive?.()
      return startup.findBlocker(this.client, this.flags.node)
    }
    if (this.flags.timeout !== 0) await waitFor(this.io, findBlocker)
    else if (await findBlocker()) throw this.timeoutError()
  }
}
