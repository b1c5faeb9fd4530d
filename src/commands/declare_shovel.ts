import * as Args from '@oclif/core/args'
import {ActionCommand} from '../cli/base/action.ts'
import {declareLinkExits, declareLinkFlags, shovelSettings, toShovelValue, validateShovel} from '../cli/flags/links.ts'
import {offsetFlag} from '../cli/flags/stream_offset.ts'
import {timeout, vhost} from '../cli/parser/flags.ts'
import {declareLink} from '../operations/links/declare.ts'
import {shovel} from '../operations/links/shovel.ts'
import {startAtOffset} from '../operations/links/stream_source.ts'

export default class DeclareShovel extends ActionCommand<typeof DeclareShovel> {
  static override isExtension = true
  static override summary = 'Create a dynamic shovel'
  static override description =
    'Create a dynamic shovel, unless it exists with the same settings. It connects in the background: see shovel_status'
  static override usage =
    'declare_shovel <name> [--src-uri <uri>] --src-queue <queue> [--dest-uri <uri>] --dest-queue <queue>'
  static override examples = [
    '<%= config.bin %> <%= command.id %> --vhost orders archive --src-queue paid --dest-queue archive',
    `<%= config.bin %> <%= command.id %> export --src-queue outbox --dest-uri '\${env:EU_URI}' --dest-queue inbox`,
  ]
  static override section = 'Shovel plugin'
  static override guides = ['shovel']
  static override access =
    'the policymaker tag and access to the virtual host; from RabbitMQ 4.3.8 and 4.4.1, the administrator tag unless both URIs have a host or a password'
  static override verifyWith = 'shovel_status'
  static override args = {name: Args.string({required: true, description: 'Name of the shovel'})}
  static override flags = {
    ...vhost,
    ...shovelSettings,
    offset: offsetFlag({
      dependsOn: ['src-queue'],
      summary:
        "For a stream: start at 'first', an offset, a time, or an age such as 2h. A restart replays from there (default: only new messages)",
    }),
    ...declareLinkFlags,
    ...timeout,
  }
  static override exits = declareLinkExits

  protected override validate() {
    validateShovel(this.flags)
  }

  protected override banner() {
    return `Declaring shovel '${this.args.name}' in vhost '${this.flags.vhost}' ...`
  }

  protected override async preview() {
    await this.work()
  }

  protected override async perform() {
    const {client, flags} = this
    const value = toShovelValue(this.context.env, flags)
    const options = {offset: flags.offset, shutdown: this.context.shutdown, isDryRun: this.isDryRun || flags['dry-run']}
    const {link, caveat} = await startAtOffset(client, {vhost: flags.vhost, name: this.args.name, value}, options)
    const outcome = await declareLink(client, shovel, link, flags)
    if (caveat) this.warn(caveat)
    return outcome
  }
}
