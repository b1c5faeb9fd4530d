import * as Args from '@oclif/core/args'
import * as Flags from '@oclif/core/flags'
import {MultiStepCommand} from '../cli/base/multi_step.ts'
import {accessFlags, definitionFileArgs, scopeFlags, toAccessOptions, toScopeOptions} from '../cli/flags/definitions.ts'
import {vhost} from '../cli/parser/flags.ts'
import {PlanRunner, planExits, planFlags, recoveryFlags} from '../cli/plans/plan_runner.ts'
import {UsageError} from '../lib/errors.ts'
import type {DesiredState} from '../operations/definitions/load/desired_state.ts'
import {loadDesiredState} from '../operations/definitions/load/reader.ts'
import {compareWithBroker} from '../operations/definitions/plan/comparison.ts'
import type {AnalysisOptions} from '../operations/definitions/plan/effects.ts'
import {ItemFilter} from '../operations/definitions/plan/item_filter.ts'
import {toSelection} from '../operations/definitions/plan/unfinished_runs.ts'
import type {RunSelection} from '../operations/replace/recovery.ts'

export default class Apply extends MultiStepCommand<typeof Apply> {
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
    'the administrator tag for users, permissions and limits; access to the virtual host for everything else; to replace queues, the rabbitmq_shovel plugin and the administrator tag or, without --disconnect and before RabbitMQ 4.3.8 and 4.4.1, the policymaker and monitoring tags'
  static override args = {
    file: Args.string({multiple: true, description: `${definitionFileArgs.file.description}; optional with --abort`}),
  }
  static override flags = {
    ...vhost,
    ...scopeFlags,
    ...accessFlags,
    replace: Flags.boolean({
      summary:
        'Replace queues and exchanges that cannot be changed in place, preserving their messages and bindings (beta)',
    }),
    ...planFlags,
    ...recoveryFlags(...Object.keys(scopeFlags), 'replace', 'expect'),
    expect: Flags.string({
      helpValue: '<plan.json>',
      summary: 'Apply only if the plan matches this file, the output of diff --json',
    }),
  }
  static override verifyWith = 'diff'
  static override exits = planExits
  static override limits = {idleMs: 0}

  #desired: DesiredState | undefined
  readonly #planRunner = new PlanRunner(this, {
    compare: (options) => this.#compare(options),
    getFlags: () => ({...this.flags, 'trust-journal': this.flags['trust-journal'] ?? []}),
    selectRuns: () => this.#selectRuns(),
  })

  protected override validate() {
    if (!this.flags.abort && !this.args.file) throw UsageError.notEnoughArguments()
  }

  get #loadOptions() {
    const {vhost, override: overrides} = this.flags
    const access = toAccessOptions(this.flags, this.context, this.connection.settings)
    return {context: this.context, access, vhost: this.explicitVhost, defaultVhost: vhost, overrides}
  }

  /** The files are loaded only once, because PlanRunner may call this again, and stdin cannot be read twice. */
  async #compare(options: AnalysisOptions) {
    const scope = toScopeOptions(this.flags)
    this.#desired ??= await loadDesiredState(this.args.file ?? [], {...this.#loadOptions, filter: scope.filter})
    return compareWithBroker(this.client, this.#desired, {...scope, ...options})
  }

  /** Rolls back the unfinished replacements in the files or, without files, all in --vhost or in the cluster. */
  async #selectRuns() {
    const {file: files} = this.args
    const options = {...this.#loadOptions, filter: new ItemFilter(['queues,exchanges'])}
    const items = files && [...(await loadDesiredState(files, options)).present.values()]
    const includesVhost = (name: string) => (this.explicitVhost ?? name) === name
    const selection: RunSelection = items
      ? toSelection(items)
      : {includesVhost, includes: (item) => includesVhost(item.vhost)}
    return {selection, vhost: this.explicitVhost}
  }

  protected override get partitionGuard() {
    return {mustProceed: this.flags.abort}
  }

  protected override banner() {
    return this.#planRunner.formatBanner('Applying definitions')
  }

  protected override reportInterruption() {}

  protected override preview() {
    return this.#planRunner.preview()
  }

  protected override progress() {
    return this.#planRunner.progress
  }

  protected override work() {
    return this.#planRunner.apply()
  }
}
