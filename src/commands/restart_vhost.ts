import {ApiCommand} from '../cli/base/api.ts'
import {timeout, vhost} from '../cli/parser/flags.ts'
import * as vhosts from '../client/api/vhosts/index.ts'
import {VhostNotFound} from '../client/broker_errors.ts'
import {HttpError, ToolError} from '../lib/errors.ts'

export default class RestartVhost extends ApiCommand<typeof RestartVhost> {
  static override summary = 'Restart a virtual host that has failed on a node'
  static override examples = ['<%= config.bin %> <%= command.id %> --vhost orders --node rabbit@mq2']
  static override section = 'Virtual hosts'
  static override guides = ['vhosts', 'monitoring']
  static override access = 'the administrator tag'
  static override verifyWith = 'diagnostics check_virtual_hosts'
  static override flags = {...vhost, ...timeout}
  static override effect = 'write' as const
  static override actsOnNode = true

  get #target() {
    return `vhost '${this.flags.vhost}' on node '${this.flags.node}'`
  }

  protected override banner() {
    return `Trying to restart ${this.#target} ...`
  }

  protected override async work() {
    const {node = '', vhost} = this.flags
    const wasRestarted = await vhosts.start(this.client, vhost, node).catch((error) => {
      throw this.#toStartError(error)
    })
    await this.printer.printValue(
      wasRestarted ? `Successfully restarted ${this.#target}` : `Vhost '${vhost}' is already running on node '${node}'`,
    )
  }

  /** The missing space before `Reason` is copied from rabbitmqctl. */
  #toStartError(error: unknown): unknown {
    const isAbsent = error instanceof VhostNotFound
    if (!isAbsent && !HttpError.is(error, 400)) return error
    const reason = isAbsent ? `{:no_such_vhost, ${JSON.stringify(error.subject)}}` : error.reason
    return new ToolError(`Failed to start ${this.#target}Reason: ${reason}`, 'software', {
      layout: 'block',
      cause: error,
    })
  }
}
