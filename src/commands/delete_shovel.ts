import * as Args from '@oclif/core/args'
import * as Flags from '@oclif/core/flags'
import {ApiCommand} from '../cli/base/api.ts'
import {ifExistsFlag, vhost} from '../cli/parser/flags.ts'
import {formatShovelNotFound} from '../cli/views/links.ts'
import * as shovels from '../client/api/shovels.ts'
import {nodeSupports} from '../client/api/versions.ts'
import {ShovelNotFound} from '../client/broker_errors.ts'
import {NoSuchObject, ToolError} from '../lib/errors.ts'
import {isObject} from '../lib/json.ts'

export default class DeleteShovel extends ApiCommand<typeof DeleteShovel> {
  static override summary = 'Delete a dynamic shovel'
  static override usage = 'delete_shovel [--vhost <vhost>] <name>'
  static override examples = ['<%= config.bin %> <%= command.id %> --vhost orders to-archive']
  static override section = 'Shovel plugin'
  static override guides = ['shovel']
  static override access = 'the policymaker tag and access to the virtual host'
  static override verifyWith = 'shovel_status'
  static override args = {name: Args.string({required: true, description: 'Name of the shovel to delete'})}
  static override flags = {
    ...vhost,
    force: Flags.boolean({summary: 'Delete it even if it is protected'}),
    ...ifExistsFlag,
  }
  static override effect = 'write' as const

  protected override banner() {
    return `Deleting shovel ${this.args.name} in vhost ${this.flags.vhost}`
  }

  protected override async work() {
    const {vhost, force} = this.flags
    try {
      await shovels.remove(this.client, vhost, this.args.name, force ? undefined : this.#assertUnprotected)
    } catch (error) {
      if (!(error instanceof ShovelNotFound)) throw error
      const mentionsParameter = await nodeSupports(this.client, 'cliDeletesShovelParameter')
      const message = formatShovelNotFound(await this.node.getName(), vhost, mentionsParameter)
      throw new NoSuchObject(message, 'unavailable', {layout: 'block'})
    }
  }

  /** Only RabbitMQ 4.2 and later accept `internal`. The text is that of their rabbitmqctl. */
  readonly #assertUnprotected = ({internal, internal_owner: owner}: shovels.ShovelDefinition): void => {
    if (internal !== true) return
    const advice = isObject(owner)
      ? ` It was declared as protected, delete it with --force or delete its owner entity instead: ${owner.kind} '${owner.name}' in vhost '${owner.virtual_host}'`
      : ''
    const reason = `Cannot delete protected shovel '${this.args.name}' in virtual host '${this.flags.vhost}'.${advice}`
    throw ToolError.block(`{:amqp_error, :resource_locked, ~c${JSON.stringify(reason)}, :none}`, 'unavailable')
  }
}
