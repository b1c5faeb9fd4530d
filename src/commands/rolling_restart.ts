import * as Flags from '@oclif/core/flags'
import {ApiCommand} from '../cli/base/api.ts'
import {trustJournalFlag} from '../cli/flags/trust_journal.ts'
import {parseExecFlag, resolveNodeCommands} from '../cli/via/node_commands.ts'
import {AlreadyReported, NothingChanged, ResponseOverdue, TimedOut, ToolError, UsageError} from '../lib/errors.ts'
import {formatList} from '../lib/text.ts'
import {prependCommandFlags} from '../operations/diagnostics/finding.ts'
import {isKnownVersion, knownSeries} from '../operations/diagnostics/upgrade/versions.ts'
import {preflight} from '../operations/preflight.ts'
import {LeaseHeldError} from '../operations/restart/journal.ts'
import {planRestart, type RestartOptions, type RestartPlan, restartRequirements} from '../operations/restart/plan.ts'
import {
  formatCompletion,
  formatFailure,
  formatPlan,
  formatRestarted,
  listRefusals,
  nodeToJson,
  type RestartStatus,
  reportToJson,
} from '../operations/restart/report.ts'
import {type RestartResult, RestartRun} from '../operations/restart/restart.ts'
import {summarize} from '../operations/restart/wait.ts'
import {fromJson} from '../output/columns.ts'
import {confirm} from '../output/prompt.ts'
import {joinLines} from '../output/terminal.ts'

const defaultTimeoutSeconds = 600

export default class RollingRestart extends ApiCommand<typeof RollingRestart> {
  static override summary = 'Restart or upgrade the nodes of a cluster, one at a time'
  static override description =
    'Restart or upgrade the nodes of a cluster with the --exec command, each once it is safe to stop. After a failure, run the same command again to resume'
  static override usage =
    'rolling_restart --exec <command> [--upgrade-to <version>] [--enable-feature-flags] [--allow-data-loss] [--timeout <seconds>] [--dry-run] [--yes]'
  static override examples = [
    "<%= config.bin %> <%= command.id %> --exec 'ssh {host} sudo systemctl restart rabbitmq-server' --dry-run",
    "<%= config.bin %> <%= command.id %> --exec './upgrade-node {node}' --upgrade-to 4.2 --yes",
  ]
  static override section = 'Upgrade'
  static override guides = ['rolling-upgrade']
  static override access = 'the administrator tag'
  static override flags = {
    exec: Flags.string({
      required: true,
      helpValue: '<command>',
      summary: 'Command that restarts one node, with {node}, {host} or {short_host}; it is run without a shell',
    }),
    'upgrade-to': Flags.string({
      helpValue: '<version>',
      summary: 'Version that the command installs, such as 4.2 or 4.2.5; check_upgrade must pass for it',
    }),
    'enable-feature-flags': Flags.boolean({
      dependsOn: ['upgrade-to'],
      summary: 'After the upgrade, enable all stable feature flags, which cannot be undone',
    }),
    'allow-data-loss': Flags.boolean({
      summary: 'Restart nodes even if messages are lost, such as transient ones',
    }),
    timeout: Flags.integer({
      char: 't',
      min: 1,
      helpValue: '<seconds>',
      summary: `Time for each node to become safe to stop, and again to return (default: ${defaultTimeoutSeconds})`,
    }),
    ...trustJournalFlag,
    'dry-run': Flags.boolean({summary: 'Print the plan and restart nothing'}),
    yes: Flags.boolean({summary: 'Do not ask for confirmation'}),
  }
  static override effect = 'write' as const
  static override verifyWith = 'cluster_status'
  static override isExtension = true
  static override state = 'beta'
  static override isForAllVhosts = true
  static override singleClusterReason = 'each cluster needs its own plan and restart command'
  static override exits = {
    differs: 'No node was restarted, because it is not safe or was not confirmed',
    partial: 'The restart stopped partway: run the same command again to resume',
  }

  #options!: RestartOptions

  protected override validate() {
    const {exec, 'upgrade-to': targetVersion, timeout = defaultTimeoutSeconds} = this.flags
    if (this.invocation.options.has('node'))
      throw new UsageError('rolling_restart restarts all nodes: omit --node, and choose the cluster with --url.')
    if (targetVersion !== undefined && !isKnownVersion(targetVersion))
      throw new UsageError(`unknown RabbitMQ version ${targetVersion}. Known series: ${formatList(knownSeries)}.`)
    const template = parseExecFlag(exec)
    this.#options = {
      template,
      resolveCommands: (node) => resolveNodeCommands(this.context, this.flags, template, node),
      targetVersion,
      allowsLoss: this.flags['allow-data-loss'],
      enablesFeatureFlags: this.flags['enable-feature-flags'],
      trustedChecksums: this.flags['trust-journal'] ?? [],
      timeoutMs: timeout * 1000,
    }
  }

  /** Ignores `timeout`, which would limit the entire restart, and a configured `node`, which may be down. */
  protected override async prepare() {
    const {timeout: _timeout, node: _node, ...settings} = this.connection.settings
    this.connection.settings = settings
    await super.prepare()
  }

  protected override async preflight() {
    await preflight(this.client, restartRequirements).catch((error) => {
      throw error instanceof ResponseOverdue ? frozenNodeError(error) : error
    })
  }

  protected override reportInterruption() {}

  protected override async preview() {
    await this.#printReport('planned', await this.#plan())
  }

  protected override async work() {
    const {client, context, io} = this
    const plan = await this.#plan()
    await this.#assertConfirmed(plan)
    const restart = new RestartRun(client, plan, this.#options, {
      io,
      signal: context.signal,
      onStep: (text) => this.printer.isQuiet || io.warn(text),
      onRestarted: (node) =>
        this.#isText ? io.log(formatRestarted(node)) : this.printer.isQuiet || io.warn(formatRestarted(node)),
    })
    const notice = 'Stopping the rolling restart. Interrupt again to exit immediately, which may leave a node drained.'
    const result = await context.shutdown.defer(notice, () => restart.run())
    await this.#conclude(plan, result)
  }

  get #isText(): boolean {
    return this.printer.formatterName === 'string'
  }

  async #plan(): Promise<RestartPlan> {
    const plan = await planRestart(this.client, this.#options).catch((error) => {
      if (error instanceof LeaseHeldError) throw new NothingChanged(`${error.message}.`)
      if (error instanceof TimedOut) throw frozenNodeError(error)
      throw error
    })
    plan.upgradeBlockers = prependCommandFlags(plan.upgradeBlockers, this.connectionArgs)
    const refusals = listRefusals(plan, this.#options)
    if (refusals.length === 0) return plan
    await this.#printReport('refused', plan)
    throw new NothingChanged(`${summarize(refusals)}.`)
  }

  async #assertConfirmed(plan: RestartPlan): Promise<void> {
    const {io, flags} = this
    if (!flags.yes && !io.canPrompt) {
      await this.#printReport('planned', plan)
      throw new NothingChanged('add --yes to restart the nodes.')
    }
    const lines = [...formatPlan(plan, this.#options), '']
    if (!flags.yes && !(this.#isText && io.stdout.isTTY)) io.notify(joinLines(lines))
    else if (this.#isText && !(flags.yes && this.printer.isQuiet)) io.printLines(lines)
    if (!flags.yes && !(await confirm(this.context, 'Restart these nodes?')))
      throw new NothingChanged('the restart was not confirmed.')
  }

  async #conclude(plan: RestartPlan, result: RestartResult): Promise<void> {
    if (result.failure === undefined) {
      await this.#printReport('completed', plan, result, formatCompletion(plan, result, this.connectionArgs))
      return this.context.shutdown.reraise()
    }
    await this.#printReport(result.hasBegun ? 'failed' : 'refused', plan, result, [])
    const error = result.hasBegun
      ? new ToolError(formatFailure(plan, result), 'partial')
      : new ToolError(`no node was restarted: ${result.failure}.`, 'differs')
    if (!this.context.signal.aborted) throw error
    this.io.alert(error.report)
    this.context.shutdown.reraise()
    throw new AlreadyReported(error.exitCode)
  }

  #printReport(
    status: RestartStatus,
    plan: RestartPlan,
    result?: RestartResult,
    lines = formatPlan(plan, this.#options),
  ) {
    return this.printer.printResult({
      lines,
      object: fromJson(reportToJson(status, plan, this.#options, result, this.connectionArgs)),
      rows: plan.nodes
        .map(nodeToJson)
        .map(({seconds = '', reason = '', ...node}) => Object.entries({...node, seconds, reason})),
    })
  }
}

/** A timeout suggests a frozen node, because a request that involves all nodes would wait for it. */
const frozenNodeError = ({message}: TimedOut) => new NothingChanged(`a node may be frozen, because ${message}`)
