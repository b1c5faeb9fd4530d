import * as Args from '@oclif/core/args'
import {ActionCommand} from '../../cli/base/action.ts'
import {vhost} from '../../cli/parser/flags.ts'
import {translateNotFound} from '../../client/api/queues/index.ts'
import {parseMaxAgeMs} from '../../client/api/streams/arguments.ts'
import * as streams from '../../client/api/streams/index.ts'
import {ToolError} from '../../lib/errors.ts'
import {shellQuote} from '../../lib/shell_quote.ts'
import {toExactPattern} from '../../model/byte_pattern.ts'

export default class SetStreamRetentionPolicy extends ActionCommand<typeof SetStreamRetentionPolicy> {
  static override summary = 'Set how long a stream keeps its segments, for example 7D'
  static override examples = ['<%= config.bin %> <%= command.id %> --vhost orders invoices 7D']
  static override section = 'Policies'
  static override guides = ['streams']
  static override limitation =
    'the API can set the retention only through a policy: if it has to change, the command fails and prints the set_policy command to run'
  static override access = 'the management tag and access to the virtual host'
  static override verifyWith = 'list_policies'
  static override args = {
    name: Args.string({required: true, description: 'Name of the stream'}),
    policy: Args.string({
      required: true,
      description: 'How long to keep segments: a number and a unit (Y, M, D, h, m or s)',
    }),
  }
  static override flags = vhost

  protected override banner() {
    return `Setting retention policy of stream queue ${this.args.name} to ${this.args.policy} ...`
  }

  protected override async perform() {
    const desiredMs = parseMaxAgeMs(this.args.policy)
    if (desiredMs === undefined) throw ToolError.block('invalid_max_age', 'unavailable')
    const {client, flags, args} = this
    const {ageMs, policy} = await streams.getRetention(client, flags.vhost, args.name).catch(translateNotFound(client))
    if (ageMs === desiredMs) return
    await this.via.prefer('can set the retention of a stream only through a policy')
    const reason = 'the management API can set the retention of a stream only with a policy'
    throw new ToolError(`${reason}: ${this.#formatAdvice(policy)}`, 'unavailable')
  }

  /** The advice is to change `policy`, if there is one, since only one policy can apply to the stream. */
  #formatAdvice(policy: string | undefined): string {
    const {name, policy: age} = this.args
    if (policy) return `set "max-age" to ${JSON.stringify(age)} in the policy '${policy}', which applies to it.`
    const args = [this.flags.vhost, `${name}-retention`, toExactPattern(name), JSON.stringify({'max-age': age})]
    return `to create one, run: rmqctl set_policy --apply-to queues -p ${args.map(shellQuote).join(' ')}`
  }
}
