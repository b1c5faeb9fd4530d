import * as Flags from '@oclif/core/flags'
import {ApiCommand} from '../cli/base/api.js'
import {PlanRunner, planExits, planFlags} from '../cli/base/plan_runner.js'
import {readDefinitionsText} from '../cli/flags/definition_files.js'
import {definitionFileArgs, scopeFlags, toScopeOptions} from '../cli/flags/definitions.js'
import {vhost} from '../cli/parser/flags.js'
import {assertExpectedPlan} from '../operations/definitions/apply/expected_plan.js'
import {Comparison} from '../operations/definitions/plan/comparison.js'

export default class Apply extends ApiCommand<typeof Apply> {
  static override summary = 'Make the broker match definitions files'
  static override description =
    'Make the broker match definitions files. Objects that the files do not list stay, unless --prune is given. A change that could lose something needs an option of its own: without it nothing at all is changed'
  static override usage =
    'apply <file> [<file> ...] [--override <file>] [--prune] [--replace] [--disconnect] [--allow-data-loss] [--undo-file <file>]'
  static override examples = [
    '<%= config.bin %> <%= command.id %> orders.yaml',
    '<%= config.bin %> <%= command.id %> base.yaml --override production.yaml',
    '<%= config.bin %> <%= command.id %> --prune --undo-file undo.yaml definitions/',
  ]
  static override section = 'Definitions'
  static override access =
    'the administrator tag for users, permissions and limits; access to the virtual host for everything else'
  static override args = definitionFileArgs
  static override flags = {
    ...vhost,
    ...scopeFlags,
    replace: Flags.boolean({
      summary: 'Replace queues and exchanges that the broker cannot change in place, with their messages and bindings',
    }),
    ...planFlags,
    expect: Flags.string({
      helpValue: '<plan.json>',
      summary: 'Change nothing if the plan differs from this one, as printed by diff --formatter json',
    }),
  }
  static override verifyWith = 'diff'
  static override isExtension = true
  static override exits = planExits
  static override limits = {idleMs: 0}
  static override effect = 'write' as const

  private readonly planRunner = new PlanRunner(this, {
    compare: () => this.compare(),
    getFlags: () => this.flags,
    dependsOn: (vhost, comparison) => !comparison || comparison.vhosts.has(vhost) || this.flags['prune-vhosts'],
    review: async (comparison) => {
      if (this.flags.expect !== undefined)
        await assertExpectedPlan(await readDefinitionsText(this.io, this.flags.expect), comparison)
    },
  })

  private compare() {
    const {vhost, override: overrides} = this.flags
    const options = {context: this.context, vhost: this.explicitVhost, defaultVhost: vhost, overrides}
    return Comparison.fromFiles(this.client, this.args.file, options, toScopeOptions(this.flags))
  }

  protected override banner() {
    if (!this.io.stdout.isInteractive) return undefined
    return this.flags['dry-run'] ? 'Planning changes ...' : 'Applying definitions ...'
  }

  protected override reportInterruption() {}

  protected override preview() {
    return this.planRunner.preview()
  }

  protected override progress() {
    return this.planRunner.progress
  }

  protected override work() {
    return this.planRunner.apply()
  }
}
