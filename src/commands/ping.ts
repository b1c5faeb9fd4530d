import {StatusCommand} from '../cli/base/status.ts'
import * as nodes from '../client/api/nodes/index.ts'
import {NodeNotRunning} from '../client/broker_errors.ts'
import {AlreadyReported, isTransient, ToolError} from '../lib/errors.ts'

export default class Ping extends StatusCommand<typeof Ping> {
  static override summary = 'Check that a node responds and accepts the credentials'
  static override description =
    'Check that the management API responds and accepts the credentials. For any other node of the cluster, check that it is running'
  static override aliases = ['diagnostics:ping']
  static override examples = ['<%= config.bin %> <%= command.id %> --timeout 5']
  static override guides = ['monitoring']
  static override limitation = 'checks the management API, not the operating system process of the node'
  static override access = 'the management tag'
  static override defaultTimeout = 60
  static override supportsNagios = true

  /** `work` checks the node later, so that "Will ping …" is printed before any error. */
  protected override async assertNode() {}

  protected override banner() {
    return `Will ping ${this.flags.node}. This only checks if the OS process is running and registered with epmd. Timeout: ${this.#timeoutMs} ms.`
  }

  protected override async work() {
    const {node} = this.connection.settings
    if (node) await nodes.assertRunning(this.client, node.name)
    const summary = 'Ping succeeded'
    if (this.printer.isNagios) await this.printer.printCheck({status: 'OK', summary})
    else await this.printer.printValue(summary)
  }

  override async catch(error: Error) {
    if (this.printer.isNagios && error instanceof NodeNotRunning)
      return this.printer.printCheck({status: 'CRITICAL', summary: `Node ${error.subject} is not running`})
    if (error instanceof AlreadyReported || !isTransient(error)) throw error
    const detail = error instanceof NodeNotRunning ? '' : `\n${error.message}`
    const target = this.flags.node ?? this.client.url
    const text = `Failed to connect and authenticate to ${target} in ${this.#timeoutMs} ms${detail}`
    throw new ToolError(text, 'unavailable', {layout: 'block', cause: error})
  }

  get #timeoutMs() {
    return (this.flags.timeout ?? 0) * 1000
  }
}
