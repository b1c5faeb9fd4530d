import * as Args from '@oclif/core/args'
import * as Flags from '@oclif/core/flags'
import {abortAndReport, assertAbortIsAlone} from '../cli/base/abort.js'
import {ApiCommand} from '../cli/base/api.js'
import {abortFlag, PlanRunner, planExits, planFlags} from '../cli/base/plan_runner.js'
import {readDefinitionsText} from '../cli/flags/definition_files.js'
import {definitionFileArgs, scopeFlags, toScopeOptions} from '../cli/flags/definitions.js'
import {vhost} from '../cli/parser/flags.js'
import {UsageError} from '../lib/errors.js'
import {assertExpectedPlan} from '../operations/definitions/apply/expected_plan.js'
import {loadDesiredState} from '../operations/definitions/load/reader.js'
import {Comparison} from '../operations/definitions/plan/comparison.js'
import {concernsRun} from '../operations/definitions/plan/unfinished_runs.js'
import type {Journal} from '../operations/recreate/journal.js'

export default class Apply extends ApiCommand<typeof Apply> {
  static override summary = 'Apply definitions files to the broker'
  static override description =
    'Apply definitions files to the broker. Objects that the files do not list are kept unless --prune is set. A destructive change requires an explicit option; without it, nothing is changed'
  static override usage =
    'apply <file> [<file> ...] [--override <file>] [--prune] [--replace] [--disconnect] [--allow-data-loss] [--undo-file <file>] [--abort]'
  static override examples = [
    '<%= config.bin %> <%= command.id %> orders.yaml',
    '<%= config.bin %> <%= command.id %> base.yaml --override production.yaml',
    '<%= config.bin %> <%= command.id %> --prune --undo-file undo.yaml definitions/',
    '<%= config.bin %> <%= command.id %> --abort --vhost orders',
  ]
  static override section = 'Definitions'
  static override access =
    'the administrator tag for users, permissions and limits; access to the virtual host for everything else'
  static override args = {
    file: Args.string({multiple: true, description: `${definitionFileArgs.file.description}; optional with --abort`}),
  }
  static override flags = {
    ...vhost,
    ...scopeFlags,
    replace: Flags.boolean({
      summary: 'Recreate queues and exchanges that cannot be changed in place, preserving their messages and bindings',
    }),
    ...planFlags,
    ...abortFlag,
    expect: Flags.string({
      helpValue: '<plan.json>',
      summary: 'Apply only if the plan matches this file, the output of diff --formatter json',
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
    review: async (comparison) => {
      if (this.flags.expect !== undefined)
        await assertExpectedPlan(await readDefinitionsText(this.io, this.flags.expect), comparison)
    },
  })

  protected override validate() {
    if (this.flags.abort) assertAbortIsAlone(this, [...Object.keys({...planFlags, ...scopeFlags}), 'replace', 'expect'])
    else if (!this.args.file) throw UsageError.notEnoughArguments()
  }

  private get loadOptions() {
    const {vhost, override: overrides} = this.flags
    return {context: this.context, vhost: this.explicitVhost, defaultVhost: vhost, overrides}
  }

  private compare() {
    return Comparison.fromFiles(this.client, this.args.file ?? [], this.loadOptions, toScopeOptions(this.flags))
  }

  /** Aborts the runs that concern the objects of the files, or else those of --vhost, or else all. */
  private async abort() {
    const {file: files} = this.args
    const items = files && [...(await loadDesiredState(files, this.loadOptions)).present.values()]
    const isSelected = (journal: Journal) =>
      items ? concernsRun(journal, items, []) : (this.explicitVhost ?? journal.vhost) === journal.vhost
    await abortAndReport(this, isSelected, this.isDryRun)
  }

  protected override banner() {
    if (!this.io.stdout.isInteractive) return undefined
    if (this.flags.abort) return 'Aborting interrupted replacements ...'
    return this.flags['dry-run'] ? 'Planning changes ...' : 'Applying definitions ...'
  }

  protected override reportInterruption() {}

  protected override preview() {
    return this.flags.abort ? this.abort() : this.planRunner.preview()
  }

  protected override progress() {
    return this.planRunner.progress
  }

  protected override work() {
    return this.flags.abort ? this.abort() : this.planRunner.apply()
  }
}
