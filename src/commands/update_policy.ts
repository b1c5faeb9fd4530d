import {MultiStepCommand} from '../cli/base/multi_step.ts'
import {planUpdate, policyUpdateArgs, policyUpdateFlags, validatePolicyUpdate} from '../cli/flags/policy_update.ts'
import {PlanRunner, planExits} from '../cli/plans/plan_runner.ts'
import {policy} from '../operations/definitions/kinds/index.ts'

export default class UpdatePolicy extends MultiStepCommand<typeof UpdatePolicy> {
  static override summary = 'Update individual keys of a policy'
  static override description =
    'Update individual keys of a policy. Its other keys, pattern, priority and apply-to are preserved unless specified. As with apply, a change that would make a queue lose messages needs --allow-data-loss'
  static override usage = 'update_policy <name> [<key=value> ...] [--unset <key> ...]'
  static override examples = [
    '<%= config.bin %> <%= command.id %> --vhost orders limit max-length=5000 --unset message-ttl',
    '<%= config.bin %> <%= command.id %> --vhost orders limit --priority 10 --dry-run',
  ]
  static override section = 'Policies'
  static override guides = ['parameters']
  static override access = 'the policymaker tag and access to the virtual host'
  static override verifyWith = 'list_policies'
  static override args = policyUpdateArgs
  static override flags = policyUpdateFlags
  static override exits = planExits

  readonly #planRunner: PlanRunner = new PlanRunner(this, {
    compare: (options) => planUpdate(this.client, policy, this.args, this.flags, options),
    getFlags: () => this.flags,
  })

  protected override validate() {
    validatePolicyUpdate(this.args, this.flags)
  }

  protected override banner() {
    return `Updating policy '${this.args.name}' in vhost '${this.flags.vhost}' ...`
  }

  protected override async preview() {
    await this.#planRunner.preview()
  }

  protected override work() {
    return this.#planRunner.apply()
  }
}
