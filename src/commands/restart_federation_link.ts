import * as Args from '@oclif/core/args'
import {ApiCommand} from '../cli/base/api.ts'
import * as federation from '../client/api/federation.ts'

export default class RestartFederationLink extends ApiCommand<typeof RestartFederationLink> {
  static override summary = 'Restart a federation link'
  static override examples = ['<%= config.bin %> <%= command.id %> 5c470aa2']
  static override section = 'Federation plugin'
  static override guides = ['federation']
  static override access =
    'the monitoring tag, from 4.2.6 on the policymaker tag too, and access to the virtual host of the link'
  static override verifyWith = 'federation_status'
  static override args = {
    link_id: Args.string({required: true, description: 'Link ID, as shown by federation_status'}),
  }
  static override effect = 'write' as const
  static override actsOnNode = true

  protected override banner() {
    return `Restarting federation link ${this.args.link_id} on node ${this.flags.node}`
  }

  protected override async work() {
    await federation.restart(this.client, await this.node.getName(), this.args.link_id)
  }
}
