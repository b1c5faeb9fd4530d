import * as Flags from '@oclif/core/flags'
import {PlanCommand, planFlags} from '../cli/base/plan.js'
import {readText} from '../cli/flags/definition_files.js'
import {files, reachOf, scopeFlags} from '../cli/flags/definitions.js'
import {vhost} from '../cli/parser/flags.js'
import {assertExpectedPlan} from '../operations/definitions/apply/expected_plan.js'
import {Comparison} from '../operations/definitions/plan/comparison.js'

export default class Apply extends PlanCommand<typeof Apply> {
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
  static override args = files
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

  protected override get allowed() {
    return this.flags
  }

  protected override dependsOn(vhost: string) {
    return this.comparison === undefined || this.comparison.vhosts.has(vhost) || this.flags['prune-vhosts']
  }

  protected override compare() {
    const {vhost, override: overrides} = this.flags
    const options = {context: this.context, vhost: this.explicitVhost, defaultVhost: vhost, overrides}
    return Comparison.fromFiles(this.client, this.args.file as unknown as string[], options, reachOf(this.flags))
  }

  protected override banner() {
    if (!this.io.stdout.isInteractive) return undefined
    return this.flags['dry-run'] ? 'Planning changes ...' : 'Applying definitions ...'
  }

  protected override async review() {
    if (this.flags.expect !== undefined)
      await assertExpectedPlan(await readText(this.io, this.flags.expect), this.comparison)
  }
}
