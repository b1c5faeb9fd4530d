import * as Args from '@oclif/core/args'
import {ActionCommand} from '../cli/base/action.ts'
import * as vhosts from '../client/api/vhosts/index.ts'

export default class EnableVhostDeletionProtection extends ActionCommand<typeof EnableVhostDeletionProtection> {
  static override summary = 'Protect a virtual host from deletion (from RabbitMQ 4.0.6 on)'
  static override examples = ['<%= config.bin %> <%= command.id %> orders']
  static override section = 'Virtual hosts'
  static override guides = ['vhosts']
  static override access = 'the administrator tag'
  static override verifyWith = 'list_vhosts name protected_from_deletion'
  static override args = {vhost: Args.string({required: true, description: 'Virtual host to protect'})}

  protected override banner() {
    return `Protecting virtual host "${this.args.vhost}" from removal by updating its metadata...`
  }

  protected override async perform() {
    await vhosts.setDeletionProtection(this.client, this.args.vhost, true)
  }
}
