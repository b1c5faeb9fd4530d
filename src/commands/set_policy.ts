import {ActionCommand} from '../cli/base/action.ts'
import {parsePolicy, policyArgs, policyFlags, setPolicy} from '../cli/flags/policies.ts'
import {vhost} from '../cli/parser/flags.ts'
import {ignoreError, ToolError} from '../lib/errors.ts'
import type {NamedPolicy} from '../model/policy.ts'
import {describeDisplacedDeadLettering} from '../operations/diagnostics/displaced_policies.ts'

export default class SetPolicy extends ActionCommand<typeof SetPolicy> {
  static override summary = 'Create or replace a policy'
  static override description =
    'Create or replace a policy. Only one policy applies to a queue: to add a limit to queues that already have one, use update_policy or set_operator_policy'
  static override examples = [
    `<%= config.bin %> <%= command.id %> --vhost orders --apply-to queues limit '^billing' '{"max-length":1000}'`,
    `<%= config.bin %> <%= command.id %> --vhost orders limit '^billing' "@limit.json"`,
  ]
  static override section = 'Policies'
  static override guides = ['parameters']
  static override access = 'the policymaker tag and access to the virtual host'
  static override verifyWith = 'list_policies'
  static override args = policyArgs
  static override flags = {...vhost, ...policyFlags}

  protected override banner() {
    const {name, pattern, definition} = this.args
    const {priority, vhost} = this.flags
    return `Setting policy "${name}" for pattern "${pattern}" to "${definition}" with priority "${priority}" for vhost "${vhost}" ...`
  }

  protected override async perform() {
    const policy = await parsePolicy(this.client, this.io, this.args, this.flags)
    const identity = {vhost: this.flags.vhost, name: this.args.name}
    await setPolicy(this, 'policies', identity, policy)
    // A script that sets many policies must not pay for a listing of the queues each time.
    if (this.io.stderr.isTTY && !this.io.options.isCompatibilityMode)
      await this.#warnOfDisplaced({...identity, ...policy})
  }

  async #warnOfDisplaced(policy: NamedPolicy) {
    // The policy is set, so the command has succeeded.
    const warnings = await describeDisplacedDeadLettering(this.client, policy).catch(ignoreError(ToolError))
    for (const warning of warnings ?? [])
      this.io.warn(
        `Warning: ${warning}. To get both, clear '${policy.name}', and use update_policy, or set_operator_policy for a limit.`,
      )
  }
}
