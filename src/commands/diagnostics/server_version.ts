import {StatusCommand} from '../../cli/base/status.ts'
import * as overview from '../../client/api/overview.ts'

export default class ServerVersion extends StatusCommand<typeof ServerVersion> {
  static override summary = 'Print the RabbitMQ version of the node'
  static override examples = ['<%= config.bin %> <%= command.id %> --quiet']
  static override guides = ['monitoring']
  static override access = 'the management tag'

  protected override banner() {
    return `Asking node ${this.flags.node} for its RabbitMQ version...`
  }

  protected override async work() {
    await this.node.assertServing('the version of RabbitMQ')
    return this.printer.printMessage((await overview.get(this.client)).rabbitmq_version)
  }
}
