import {ActionCommand} from '../cli/base/action.ts'
import {parsePolicy, policyArgs, policyFlags, setPolicy} from '../cli/flags/policies.ts'
import {vhost} from '../cli/parser/flags.ts'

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
    await setPolicy(this, 'operator-policies', {vhost: this.flags.vhost, name: this.args.name}, policy)
  }
}
