import * as Args from '@oclif/core/args'
import * as Flags from '@oclif/core/flags'
import {MultiStepCommand} from '../cli/base/multi_step.ts'
import {vhost} from '../cli/parser/flags.ts'
import {PlanRunner, planExits, planFlags, recoveryFlags} from '../cli/plans/plan_runner.ts'
import {compilePattern} from '../cli/views/conditions.ts'
import * as vhosts from '../client/api/vhosts/index.ts'
import {ignoreError, ToolError, UsageError} from '../lib/errors.ts'
import {describePreservingPolicies} from '../model/behaviour/policies.ts'
import {toDesiredState} from '../operations/definitions/load/reader.ts'
import {compareWithBroker} from '../operations/definitions/plan/comparison.ts'
import {planQuorumConversion, type QuorumConversion} from '../operations/definitions/plan/conversion.ts'
import type {AnalysisOptions} from '../operations/definitions/plan/effects.ts'
import {listRequiredFlags} from '../operations/definitions/report/report.ts'
import {queueCommandArgs} from '../operations/diagnostics/finding.ts'
import type {Requirements} from '../operations/preflight.ts'
import {assertNoLeftoverMessages} from '../operations/replace/lost_journal.ts'
import type {RunSelection} from '../operations/replace/recovery.ts'

type ConversionScope = {names?: string[] | undefined; match?: string | undefined; ignoresClients: boolean}

export default class ConvertQueues extends MultiStepCommand<typeof ConvertQueues> {
  static override summary = 'Convert classic queues to quorum queues, preserving their messages'
  static override description =
    "Convert the named classic queues, or all eligible ones, to quorum queues with the same messages and bindings. Messages can be duplicated: see 'rmqctl help replacements'"
  static override usage =
    'convert_queues [<queue> ...] [--match <regexp>] [--dry-run] [--disconnect] [--undo-file <file>] [--abort]'
  static override examples = [
    '<%= config.bin %> <%= command.id %> --vhost orders --dry-run',
    '<%= config.bin %> <%= command.id %> --vhost orders --disconnect invoices',
    '<%= config.bin %> <%= command.id %> --vhost orders --abort',
  ]
  static override section = 'Queues'
  static override guides = ['quorum-queues']
  static override access = 'the administrator tag and the rabbitmq_shovel plugin'
  static override args = {
    queue: Args.string({multiple: true, required: false, description: 'Names of queues to convert'}),
  }
  static override flags = {
    ...vhost,
    'all-vhosts': Flags.boolean({
      exclusive: ['vhost'],
      summary: 'Convert the queues of all virtual hosts, one after the other',
    }),
    match: Flags.string({
      helpValue: '<regexp>',
      summary: 'Convert only queues whose names match a regular expression',
    }),
    ...planFlags,
    ...recoveryFlags(),
  }
  static override verifyWith = 'list_queues'
  static override state = 'beta'
  static override exits = planExits
  static override limits = {idleMs: 0}

  readonly #planRunner = new PlanRunner(this, {
    compare: (options) =>
      this.#compare(options, {
        names: this.args.queue,
        match: this.flags.match,
        ignoresClients: this.flags['ignore-clients'],
      }),
    getFlags: () => ({...this.flags, replace: true, 'trust-journal': this.flags['trust-journal'] ?? []}),
    selectRuns: () => ({selection: this.#select(this.args.queue, this.flags.match), vhost: this.flags.vhost}),
  })

  #conversion: QuorumConversion | undefined

  #select(names?: readonly string[], match?: string): RunSelection {
    const isMatch = compilePattern(match)
    const includesVhost = (name: string) => this.flags['all-vhosts'] || name === this.flags.vhost
    return {
      includesVhost,
      includes: ({kind, vhost, name}) =>
        kind === 'queue' && includesVhost(vhost) && (names?.includes(name) ?? true) && isMatch(name),
    }
  }

  protected override validate() {
    compilePattern(this.flags.match)
    if (this.flags['all-vhosts'] && this.args.queue)
      throw new UsageError('--all-vhosts does not accept queue names: use --match')
  }

  /** These are the requirements of planning. Those of replacing each queue are checked later, with the plan. */
  protected override get requirements(): Requirements | undefined {
    const purpose = 'convert queues'
    return this.flags.abort
      ? undefined
      : {purpose, features: ['quorumQueues'], tag: 'policymaker', needsStatistics: true}
  }

  /** Converting all queues also changes the default queue type, so that clients can still declare them without a type. */
  async #canConvertAll(options: AnalysisOptions): Promise<boolean> {
    if (!this.args.queue && this.flags.match === undefined) return false
    const {plan} = (await this.#compare(options, {ignoresClients: true}).catch(ignoreError(ToolError))) ?? {}
    if (!plan || plan.changes.some(({blocker}) => blocker)) return false
    return listRequiredFlags(plan).every((flag) => flag === 'replace' || flag === 'disconnect')
  }

  async #compare(options: AnalysisOptions, {names, match, ignoresClients}: ConversionScope) {
    const {client, flags} = this
    const selection = this.#select(names, match)
    const vhostNames = flags['all-vhosts'] ? await vhosts.listNames(client) : [flags.vhost]
    const conversion = await planQuorumConversion(client, {
      vhosts: vhostNames,
      names: names ?? [],
      selection,
      ignoresClients,
      canConvertAll: () => this.#canConvertAll(options),
    })
    // A plan that follows a recovery no longer has the converted queues.
    this.#conversion ??= conversion
    const {definitions, notes, loaded} = conversion
    const desired = await toDesiredState('the plan', definitions, {context: this.context, defaultVhost: flags.vhost})
    const comparison = await compareWithBroker(client, {...desired, notes}, {...options, selection, loaded})
    // Without definitions files, no object is unmanaged.
    return {...comparison, plan: {...comparison.plan, unmanaged: 0}}
  }

  protected override get partitionGuard() {
    return {mustProceed: this.flags.abort}
  }

  protected override banner() {
    return this.#planRunner.formatBanner('Converting queues')
  }

  protected override reportInterruption() {}

  protected override preview() {
    return this.#planRunner.preview()
  }

  protected override progress() {
    return this.#planRunner.progress
  }

  protected override async work() {
    await this.#planRunner.apply()
    const {addedPolicies = [], obsoletePolicies = [], unsettledQueues = []} = this.#conversion ?? {}
    this.printer.printNotes(describePreservingPolicies(addedPolicies))
    for (const policy of obsoletePolicies) {
      const command = this.client.formatCommand(queueCommandArgs('clear_policy', policy))
      this.io.warn(`Note: '${policy.name}' is now unused. Unless future objects need it, run: rmqctl ${command}`)
    }
    for (const queue of unsettledQueues) await assertNoLeftoverMessages(this.client, queue)
  }
}
