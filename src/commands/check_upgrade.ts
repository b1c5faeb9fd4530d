import * as Args from '@oclif/core/args'
import * as Flags from '@oclif/core/flags'
import {ApiCommand} from '../cli/base/api.ts'
import {accessFlags, toAccessOptions} from '../cli/flags/definitions.ts'
import {timeout} from '../cli/parser/flags.ts'
import * as overview from '../client/api/overview.ts'
import * as versions from '../client/api/versions.ts'
import {ToolError, UsageError} from '../lib/errors.ts'
import {formatList, pluralize} from '../lib/text.ts'
import type {AccessOptions} from '../operations/definitions/load/access.ts'
import {readSnapshot} from '../operations/definitions/load/snapshot.ts'
import {ClusterView} from '../operations/diagnostics/cluster_view.ts'
import {type Finding, isError, prependCommandFlags} from '../operations/diagnostics/finding.ts'
import {
  createFindingStyle,
  findingToJson,
  formatCommand,
  formatFindingSentence,
  formatFindings,
} from '../operations/diagnostics/text.ts'
import type {PreUpgradeState} from '../operations/diagnostics/upgrade/cluster_state.ts'
import {checkUpgrade, runUpgradeRules} from '../operations/diagnostics/upgrade/index.ts'
import type {UpgradeContext} from '../operations/diagnostics/upgrade/rule.ts'
import {
  findNextVersion,
  findUpgradePath,
  isKnownVersion,
  knownSeries,
  oldestSeries,
} from '../operations/diagnostics/upgrade/versions.ts'
import {fromJson} from '../output/columns.ts'
import type {Context} from '../output/context.ts'

type Upgrade = Pick<UpgradeContext, 'from' | 'to' | 'path'>

export default class CheckUpgrade extends ApiCommand<typeof CheckUpgrade> {
  static override isExtension = true
  static override isForAllVhosts = true
  static override summary = 'Check a cluster for RabbitMQ upgrade blockers and breaking changes'
  static override description =
    'Check a cluster for RabbitMQ upgrade blockers and breaking changes. Findings name the affected objects and applications, and suggest a fix. This command is read-only'
  static override usage = 'check_upgrade [<version>] [--file <file>] [--verbose]'
  static override examples = [
    '<%= config.bin %> <%= command.id %> 4.4',
    '<%= config.bin %> <%= command.id %> 4.4 --file definitions.json',
  ]
  static override ignoresDryRun = true
  static override section = 'Monitoring, observability and health checks'
  static override guides = ['upgrade']
  static override access = 'the management tag; the administrator tag for a complete check'
  static override exits = {unavailable: 'A blocker or a breaking change was found'}
  static override args = {
    version: Args.string({
      description: `Target version, such as ${knownSeries.at(-1)} (default: the next step on the upgrade path to ${knownSeries.at(-1)})`,
    }),
  }
  static override flags = {
    file: Flags.string({
      helpValue: '<file>',
      summary: 'Check an export or another definitions file instead of a broker',
    }),
    ...accessFlags,
    verbose: Flags.boolean({summary: 'Show all findings instead of collapsing similar ones'}),
    ...timeout,
  }
  static override effect = 'read' as const

  protected override validate() {
    const {version} = this.args
    if (version !== undefined && !isKnownVersion(version))
      throw new UsageError(`unknown RabbitMQ version ${version}. Known series: ${formatList(knownSeries)}.`)
  }

  protected override async route() {
    return this.flags.file === undefined ? super.route() : 'local'
  }

  protected override async prepare() {
    if (this.flags.file === undefined) await super.prepare()
  }

  protected override async work() {
    const {file} = this.flags
    const {
      cluster,
      upgrade,
      findings: found,
    } = await (file === undefined ? this.#checkCluster() : this.#checkFile(file))
    const {from, to} = upgrade
    const findings = prependCommandFlags(found, this.connectionArgs)
    const blockerCount = findings.filter(isError).length
    const lines = formatFindings(findings, createFindingStyle(this.io.stdout, this.flags.verbose))
    const conclusion = blockerCount === 0 ? formatConclusion(upgrade, findings, this.args.version) : []
    await this.printer.printResult({
      lines: [formatHeading(cluster, upgrade), '', ...lines, ...conclusion, ...this.#formatFullPathAdvice(from)],
      object: fromJson({cluster, from, to, path: upgrade.path ?? null, findings: findings.map(findingToJson)}),
      rows: findings.map((finding) => Object.entries(toFindingRow(finding))),
    })
    const subject = pluralize(blockerCount, 'problem')
    if (blockerCount > 0) throw ToolError.bare(`${subject} must be fixed before the upgrade.`, 'unavailable')
  }

  protected override get sizeAdvice() {
    return ['run rabbitmqctl export_definitions on a node, and check its output with --file']
  }

  #toUpgrade(from: string): Upgrade {
    const to = this.args.version ?? findNextVersion(from) ?? from
    return {from, to, path: findUpgradePath(from, to)}
  }

  async #checkCluster() {
    const [cluster, [from = '']] = await Promise.all([overview.getClusterName(this.client), versions.list(this.client)])
    const upgrade = this.#toUpgrade(from)
    return {cluster, upgrade, findings: await checkUpgrade(this.client, upgrade.to)}
  }

  async #checkFile(file: string) {
    const state = await readFile(this.context, file, toAccessOptions(this.flags, this.context))
    const upgrade = this.#toUpgrade(state.from)
    return {cluster: file, upgrade, findings: runUpgradeRules({...state, ...upgrade})}
  }

  #formatFullPathAdvice(from: string): string[] {
    const newest = String(knownSeries.at(-1))
    const isFullPath = this.args.version !== undefined || (findUpgradePath(from, newest) ?? []).length < 2
    if (isFullPath) return []
    const {file} = this.flags
    const argv = [...this.connectionArgs, 'check_upgrade', newest]
    return [`To check the full upgrade path: ${formatCommand(file === undefined ? argv : [...argv, '--file', file])}`]
  }
}

async function readFile(context: Context, file: string, access: AccessOptions): Promise<PreUpgradeState> {
  const {version, grants, vhosts, ...snapshot} = await readSnapshot(context, [file], oldestSeries, access)
  return {
    cluster: new ClusterView({...snapshot, version}),
    from: version,
    grants,
    vhosts,
    skippedChecks: [
      'feature flags, Erlang, plugins and applications cannot be checked from a file: also check the running cluster',
    ],
  }
}

function formatHeading(cluster: string, {from, to, path}: Upgrade): string {
  const between = path?.slice(0, -1) ?? []
  const versions = path?.length === 0 ? from : `${from} → ${to}`
  const detour = between.length > 0 ? ` · via ${formatList(between)}` : ''
  return `${cluster} · RabbitMQ ${versions}${detour}`
}

function formatConclusion({path}: Upgrade, findings: readonly Finding[], requested: string | undefined): string[] {
  if (path?.length === 0 && requested === undefined)
    return [`rmqctl knows no series after ${knownSeries.at(-1)}. To check an upgrade to a newer one, upgrade rmqctl.`]
  if (path?.length === 0) return findings.length === 0 ? ['There is nothing to upgrade.'] : []
  const hasUnknown = findings.some(({category}) => category === 'unknown')
  return hasUnknown
    ? ['No blockers found. Verify the unknown items manually before you upgrade.']
    : ['No blockers found.']
}

const toFindingRow = (finding: Finding): Record<'category' | 'rule' | 'detail' | 'advice', string> => ({
  category: finding.category,
  rule: finding.rule,
  detail: formatFindingSentence(finding),
  advice: String(findingToJson(finding).command ?? ''),
})
