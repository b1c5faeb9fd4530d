import {ActionCommand} from '../cli/base/action.ts'
import {waitFor} from '../cli/base/wait.ts'
import * as startup from '../client/api/nodes/startup.ts'
import type {TargetNode} from '../config/resolve.ts'
import {ToolError} from '../lib/errors.ts'

export default class AwaitStartup extends ActionCommand<typeof AwaitStartup> {
  static override summary = 'Wait until a node has started and accepts clients'
  static override description =
    'Wait until the management API responds and the node accepts clients; refused connections are retried until the timeout. In compatibility mode with --via local, the real tool takes over instead'
  static override examples = ['<%= config.bin %> <%= command.id %> --timeout 60']
  static override section = 'Nodes'
  static override guides = ['monitoring']
  static override limitation =
    'up to 4.1.0, a node counts as started once it has client listeners, so the command times out on a node without any'
  static override access =
    'the management tag; the monitoring tag to wait for a node other than the serving node and, up to 4.1.0, to see whether it accepts clients'
  static override defaultTimeout = 300
  static override effect = 'read' as const

  #blocker: string | undefined

  /**
   * Accepts `--timeout 0` and an unreachable API. In compatibility mode with `via = "local"`, the real rabbitmqctl
   * waits instead. Waiting for the API would hang a script that enables the management plugin after `await_startup`.
   */
  protected override async assertCanStart(contactsApi: boolean) {
    if (contactsApi && this.hidesLocalTool) await this.via.assertApiResponds()
  }

  /** Only prefers the node's URL. `perform` checks that the node exists, because the broker may not respond yet. */
  protected override verifyNode({name}: TargetNode) {
    return this.connection.preferNode(name)
  }

  protected override timeoutError() {
    const error = super.timeoutError()
    if (this.#blocker === undefined || this.invocation.tool.isCompatibilityMode) return error
    return new ToolError(error.message, error.exit, {notes: [`${this.#blocker}.`]})
  }

  protected override async perform() {
    const findBlocker = async () => {
      this.#blocker = await startup.findBlocker(this.client, this.flags.node)
      return this.#blocker
    }
    if (this.flags.timeout !== 0) await waitFor(this.io, findBlocker)
    else if (await findBlocker()) throw this.timeoutError()
  }
}
