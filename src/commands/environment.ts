import {StatusCommand} from '../cli/base/status.ts'
import * as environment from '../client/api/nodes/environment.ts'
import {charlistsToBinaries, parseTerm} from '../lib/erlang/parse.ts'

export default class Environment extends StatusCommand<typeof Environment> {
  static override summary = 'Print the application environment of a node as Erlang terms'
  static override aliases = ['diagnostics:environment']
  static override examples = ['<%= config.bin %> <%= command.id %> --quiet']
  static override section = 'Configuration and Environment'
  static override guides = ['configure', 'monitoring']
  static override limitation = 'works only for the serving node, and only from 3.9.27, 3.10.13 and 3.11.5 on'
  static override access = 'the administrator tag'
  // The usage line of rabbitmqctl does not list --timeout.
  static override flags = {}
  static override defaultFormatter = 'erlang' as const

  protected override banner() {
    return `Application environment of node ${this.flags.node} ...`
  }

  protected override async work() {
    await this.node.assertServing('the application environment')
    const term = parseTerm(await environment.getText(this.client))
    await this.printer.printValue(this.printer.isObjectFormat ? charlistsToBinaries(term) : term)
  }
}
