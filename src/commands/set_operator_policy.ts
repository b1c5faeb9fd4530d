import {ActionCommand} from '../cli/base/action.js'
import {parsePolicy, policyArgs, policyFlags} from '../cli/flags/policies.js'
import {vhost} from '../cli/parser/flags.js'
import * as policies from '../client/api/policies/index.js'

export default class SetOperatorPolicy extends ActionCommand<typeof SetOperatorPolicy> {
  static override summary = 'Create or replace an operator policy'
  static override examples = [
    `<%= config.bin %> <%= command.id %> --vhost orders --apply-to queues ceiling '^billing' '{"max-length":5000}'`,
  ]
  static override section = 'Policies'
  static override guides = ['parameters']
  static override access = 'the administrator tag'
  static override verifyWith = 'list_operator_policies'
  static override args = policyArgs
  static override flags = {...vhost, ...policyFlags}

  protected override banner() {
    const {name, pattern, definition} = this.args
    const {priority, vhost} = this.flags
    return `Setting operator policy override "${name}" for pattern "${pattern}" to "${definition}" with priority "${priority}" for vhost "${vhost}" ...`
  }

  protected override async perform() {
    const policy = await parsePolicy(this.client, this.io, this.args, this.flags)
    await policies.set(this.client, 'operator-policies', this.flags.vhost, this.args.name, policy)
  }
}
