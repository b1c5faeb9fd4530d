import * as Args from '@oclif/core/args'
import * as Flags from '@oclif/core/flags'
import {ApiCommand} from '../cli/base/api.js'
import {toConnectionArgs} from '../cli/parser/connection_args.js'
import {timeout} from '../cli/parser/flags.js'
import * as overview from '../client/api/overview.js'
import {ToolError, UsageError} from '../lib/errors.js'
import {formatList} from '../lib/text.js'
import {readSnapshot} from '../operations/definitions/load/snapshot.js'
import {ClusterView} from '../operations/diagnostics/cluster_view.js'
import {type Finding, isError, prependCommandFlags} from '../operations/diagnostics/finding.js'
import {
  createFindingStyle,
  findingToJson,
  formatCommand,
  formatFindingSentence,
  formatFindings,
} from '../operations/diagnostics/text.js'
import {fetchPreUpgradeState, type PreUpgradeState} from '../operations/diagnostics/upgrade/cluster_state.js'
import {runUpgradeRules} from '../operations/diagnostics/upgrade/index.js'
import type {UpgradeContext} from '../operations/diagnostics/upgrade/rule.js'
import {
  findNextVersion,
  findUpgradePath,
  isKnownVersion,
  knownSeries,
  oldestSeries,
} from '../operations/diagnostics/upgrade/versions.js'
import {fromJson} from '../output/columns.js'
import type {Context} from '../output/context.js'

export default class CheckUpgrade extends ApiCommand<typeof CheckUpgrade> {
  static override isExtension = true
  static override isForAllVhosts = true
  static override summary = 'Find out what an upgrade of RabbitMQ would stop, break or change'
  static override description =
    'Find out what an upgrade of RabbitMQ would stop, break or change, and whose application it is. It only reads. Each finding says what to do'
  static override usage = 'check_upgrade [<version>] [--file <file>] [--verbose]'
  static override examples = [
    '<%= config.bin %> <%= command.id %> 4.3',
    '<%= config.bin %> <%= command.id %> 4.3 --file definitions.json',
  ]
  static override ignoresDryRun = true
  static override section = 'Monitoring, observability and health checks'
  static override guides = ['upgrade']
  static override access = 'the management tag; with the administrator tag, nothing is left out'
  static override exits = {unavailable: 'Something must be repaired before the upgrade'}
  static override args = {
    version: Args.string({
      description: `Release to upgrade to, such as ${knownSeries.at(-1)} (default: the next one on the way to ${knownSeries.at(-1)})`,
    }),
  }
  static override flags = {
    file: Flags.string({
      helpValue: '<file>',
      summary: 'Check an export or another definitions file instead of a broker',
    }),
    verbose: Flags.boolean({summary: 'Show all findings of the same kind'}),
    ...timeout,
  }
  static override effect = 'read' as const

  protected override validate() {
    const {version} = this.args
    if (version !== undefined && !isKnownVersion(version))
      throw new UsageError(`rmqctl does not know RabbitMQ ${version}, but ${formatList(knownSeries)}.`)
  }

  /** A file needs no broker. */
  protected override async route() {
    return this.flags.file === undefined ? super.route() : 'local'
  }

  protected override async prepare() {
    if (this.flags.file === undefined) await super.prepare()
  }

  protected override async work() {
    const {file} = this.flags
    const cluster = file ?? (await overview.getClusterName(this.client))
    const state = file === undefined ? await fetchPreUpgradeState(this.client) : await readFile(this.context, file)
    const {from} = state
    const to = this.args.version ?? findNextVersion(from) ?? from
    const upgrade = {...state, to, path: findUpgradePath(from, to)}
    const findings = prependCommandFlags(runUpgradeRules(upgrade), toConnectionArgs(this.invocation.options))
    const blockerCount = findings.filter(isError).length
    const text = formatFindings(findings, createFindingStyle(this.io.stdout, this.flags.verbose))
    const conclusion = blockerCount === 0 ? formatConclusion(upgrade, findings) : ''
    await this.printResultAs({
      text: `${formatHeading(cluster, upgrade)}\n\n${text}${conclusion}${this.formatFullPathAdvice(from)}`,
      object: fromJson({cluster, from, to, path: upgrade.path ?? null, findings: findings.map(findingToJson)}),
      rows: findings.map((finding) => Object.entries(toFindingRow(finding))),
    })
    const subject = blockerCount === 1 ? 'One thing' : `${blockerCount} things`
    if (blockerCount > 0) throw ToolError.bare(`${subject} must be repaired before the upgrade.`, 'unavailable')
  }

  /** How to check the whole upgrade path, if only its first version was checked. */
  private formatFullPathAdvice(from: string): string {
    const newest = String(knownSeries.at(-1))
    const isFullPath = this.args.version !== undefined || (findUpgradePath(from, newest) ?? []).length < 2
    if (isFullPath) return ''
    const {file} = this.flags
    const argv = [...toConnectionArgs(this.invocation.options), 'check_upgrade', newest]
    return `For the whole way: ${formatCommand(file === undefined ? argv : [...argv, '--file', file])}\n`
  }
}

async function readFile(context: Context, file: string): Promise<PreUpgradeState> {
  const {version, grants, vhosts, ...snapshot} = await readSnapshot(context, [file], oldestSeries)
  return {
    cluster: new ClusterView({...snapshot, version}),
    from: version,
    grants,
    vhosts,
    skippedChecks: [
      'a file tells nothing about feature flags, Erlang, plugins and applications: check the running cluster too',
    ],
  }
}

/** Such as `prod · RabbitMQ 4.0.5 → 4.3 · by way of 4.2`. */
function formatHeading(cluster: string, {from, to, path}: UpgradeContext): string {
  const between = path?.slice(0, -1) ?? []
  const versions = path?.length === 0 ? from : `${from} → ${to}`
  const detour = between.length > 0 ? ` · by way of ${formatList(between)}` : ''
  return `${cluster} · RabbitMQ ${versions}${detour}`
}

function formatConclusion({path}: UpgradeContext, findings: readonly Finding[]): string {
  if (path?.length === 0) return findings.length === 0 ? 'There is nothing to upgrade.\n' : ''
  const hasUnknown = findings.some(({category}) => category === 'unknown')
  return hasUnknown
    ? 'Find out what is unknown. Nothing else has to be repaired before the upgrade.\n'
    : 'Nothing has to be repaired before the upgrade.\n'
}

const toFindingRow = (finding: Finding): Record<'category' | 'rule' | 'detail' | 'advice', string> => ({
  category: finding.category,
  rule: finding.rule,
  detail: formatFindingSentence(finding),
  advice: String(findingToJson(finding).command ?? ''),
})
