import * as Args from '@oclif/core/args'
import {ActionCommand} from '../cli/base/action.ts'
import {declareLinkExits, declareLinkFlags, toLinkValue, upstreamSettings} from '../cli/flags/links.ts'
import {timeout, vhost} from '../cli/parser/flags.ts'
import {declareLink} from '../operations/links/declare.ts'
import {upstream} from '../operations/links/upstream.ts'

export default class DeclareFederationUpstream extends ActionCommand<typeof DeclareFederationUpstream> {
  static override isExtension = true
  static override summary = 'Create a federation upstream'
  static override description =
    'Create a federation upstream. If it exists with the same settings, nothing is changed. Links start when a policy selects the upstream, for example with the key federation-upstream: see federation_status'
  static override usage = 'declare_federation_upstream <name> --uri <uri> [--uri <uri> ...]'
  static override examples = [
    '<%= config.bin %> <%= command.id %> --vhost orders eu --uri amqps://eu.example.com/orders',
    `<%= config.bin %> <%= command.id %> --vhost orders eu --uri '\${file:eu-uris.txt}' --max-hops 2`,
  ]
  static override section = 'Federation plugin'
  static override guides = ['federation']
  static override access = 'the policymaker tag and access to the virtual host'
  static override verifyWith = 'list_parameters'
  static override args = {name: Args.string({required: true, description: 'Name of the upstream'})}
  static override flags = {...vhost, ...upstreamSettings, ...declareLinkFlags, ...timeout}
  static override exits = declareLinkExits

  protected override banner() {
    return `Declaring federation upstream '${this.args.name}' in vhost '${this.flags.vhost}' ...`
  }

  protected override async preview() {
    await this.work()
  }

  protected override perform() {
    const {client, flags} = this
    const value = toLinkValue(this.context.env, upstreamSettings, flags)
    return declareLink(client, upstream, {vhost: flags.vhost, name: this.args.name, value}, flags)
  }
}
