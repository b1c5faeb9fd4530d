import {StartupCommand} from '../cli/base/startup.js'

export default class AwaitStartup extends StartupCommand<typeof AwaitStartup> {
  static override summary = 'Wait until a node has started and accepts clients'
  static override description =
    'Wait until the management API responds and the node accepts clients; refused connections are retried until the timeout'
  static override examples = ['<%= config.bin %> <%= command.id %> --timeout 60']
  static override guides = ['monitoring']

  /** The command waits for the API, so an unreachable API is no reason to use the node's CLI tool. */
  protected override get avoidsVia() {
    return true
  }

  protected override async work() {
    await this.awaitStartup()
    await this.printOutcome(undefined)
  }
}
