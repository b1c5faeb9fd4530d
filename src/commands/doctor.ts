import * as Flags from '@oclif/core/flags'
import {ConfigCommand} from '../cli/base/config.ts'
import {parseIgnoredRules} from '../cli/flags/ignored_rules.ts'
import {repeatable} from '../cli/parser/flags.ts'
import {describeIgnored, toDoctorStatus} from '../cli/views/doctor_status.ts'
import * as session from '../client/api/session/index.ts'
import {checkFilePermissions} from '../config/check.ts'
import {connect} from '../config/connect.ts'
import {resolveSettings, type Settings} from '../config/resolve.ts'
import {groupBy} from '../lib/collections.ts'
import {TooLarge, ToolError} from '../lib/errors.ts'
import {omitLoginArgs} from '../lib/login_args.ts'
import {prefetch} from '../lib/parallel.ts'
import {pluralize} from '../lib/text.ts'
import {accessRules, checkAccess} from '../operations/diagnostics/access.ts'
import {addActivity} from '../operations/diagnostics/activity.ts'
import {ClusterView} from '../operations/diagnostics/cluster_view.ts'
import {type ConnectivityResult, warningResult} from '../operations/diagnostics/connectivity/check_results.ts'
import {checkEndpoint} from '../operations/diagnostics/connectivity/endpoint.ts'
import {
  type Finding,
  type IgnoreTest,
  isError,
  isIgnoredFinding,
  mergeFindings,
  prependCommandFlags,
  runRules,
} from '../operations/diagnostics/finding.ts'
import {healthRules} from '../operations/diagnostics/health/index.ts'
import {
  createFindingStyle,
  findingToJson,
  formatFindingSentence,
  formatFindingsBySeverity,
} from '../operations/diagnostics/text.ts'
import {findInterrupted, interruptionRules, selectLeftoverMessages} from '../operations/replace/interrupted.ts'
import {measureChurn} from '../operations/snapshot/churn.ts'
import {createLimitLoader} from '../operations/snapshot/limits.ts'
import {createLinkParameterLoader} from '../operations/snapshot/link_parameters.ts'
import {fetchLinks, withLinks} from '../operations/snapshot/links.ts'
import {mapSnapshots, type Snapshot} from '../operations/snapshot/snapshot.ts'
import {listIdlyTracedVhosts} from '../operations/snapshot/tracing.ts'
import {mayBeInUse} from '../operations/temporary.ts'
import {colorizeCell} from '../output/colors.ts'
import {fromJson} from '../output/columns.ts'
import {formatDescriptionList, getWrapWidth} from '../output/description_list.ts'
import type {Output} from '../output/io.ts'

/** The result of one check of an API endpoint or, if `endpoint` is empty, of the configuration file. */
interface Check extends ConnectivityResult {
  endpoint: string
}

export default class Doctor extends ConfigCommand<typeof Doctor> {
  static override summary = 'Diagnose connectivity and cluster problems'
  static override description =
    "Check the connection to each endpoint, and then the cluster for alarms, network partitions, stuck consumers, backlogs and message loss. Each finding suggests a remedy. For the rules, see 'rmqctl help findings'"
  static override examples = [
    '<%= config.bin %> <%= command.id %>',
    '<%= config.bin %> <%= command.id %> --profile prod --vhost orders',
    "<%= config.bin %> <%= command.id %> --ignore 'no-consumer:^parked$' --ignore tls",
  ]
  static override singleClusterReason = undefined
  static override supportsNagios = true
  static override ignoresDryRun = true
  static override section = 'Monitoring, observability and health checks'
  static override guides = ['management', 'troubleshooting-networking']
  static override access = 'the management tag; the administrator tag for a complete check'
  static override exits = {
    unavailable: 'A check failed, or an error was found; warnings do not count',
    noPermission: 'The broker denied access',
  }
  static override flags = {
    verbose: Flags.boolean({summary: 'Also show passed checks, and do not collapse similar findings'}),
    ignore: repeatable({
      helpValue: '<rule>[:<regexp>]',
      summary: 'Ignore the findings of a rule, or only for the objects whose names match; repeat it for other rules',
    }),
  }
  static override defaultFormatter = 'string' as const
  static override effect = 'read' as const

  #ignores: IgnoreTest = () => false

  protected override validate() {
    this.#ignores = parseIgnoredRules(this.flags.ignore ?? [])
  }

  protected override banner() {
    return 'Running diagnostics ...'
  }

  protected override async work() {
    const settings =
      this.scope.parent?.share(this.invocation.options).settings ?? (await resolveSettings(this.flags, this.context))
    const allChecks = await this.#checkConnectivity(settings)
    const checks = allChecks.filter(({check, status}) => status !== 'warning' || !this.#ignores(check))
    const failures = checks.filter(({status}) => status === 'failed')
    // An unreachable URL may belong to a node that is down, which the other nodes can tell.
    const targets = settings.targets.filter((target) => !failures.some(({endpoint}) => endpoint === toEndpoint(target)))
    const report = targets.length > 0 ? await this.#checkCluster({...settings, targets}) : undefined
    const {findings: allFindings = [], hidden = []} = report ?? {}
    const findings = allFindings.filter((finding) => !isIgnoredFinding(finding, this.#ignores))
    const ignored = allChecks.length - checks.length + allFindings.length - findings.length
    if (this.printer.isNagios)
      return this.printer.printCheck(toDoctorStatus(checks, report && {findings, hidden}, this.flags.ignore && ignored))
    const results = checks.map(({isAccessDenied: _, ...result}) => result)
    await this.printer.printResult({
      lines: [
        ...describeChecks(this.io.stdout, checks, this.flags.verbose),
        ...this.#describe(findings, checks),
        ...(ignored > 0 ? [describeIgnored(ignored)] : []),
      ],
      object: fromJson({checks: results, findings: findings.map(findingToJson), hidden, ignored}),
      rows: [...results.map(toCheckRow), ...findings.map(toFindingRow)].map((row) => Object.entries(row)),
    })
    if (ignored > 0 && this.printer.formatterName !== 'string') this.io.warn(describeIgnored(ignored))
    if (hidden.length > 0) this.io.warn(`Not checked (insufficient permissions): ${hidden.join(', ')}.`)
    assertHealthy(failures, findings)
  }

  async #checkConnectivity(settings: Settings): Promise<Check[]> {
    const fileFindings = await checkFilePermissions(await this.profiles({mayBeMissing: true}))
    const checks: Check[] = fileFindings.map(({summary, detail}) => ({
      endpoint: '',
      ...warningResult('config', summary, detail),
    }))
    for (const target of settings.targets) {
      const results = await checkEndpoint(this.context, target, {...settings, waitsForStatistics: false})
      checks.push(...results.map((result) => ({endpoint: toEndpoint(target), ...result})))
    }
    return checks
  }

  /** Only --vhost limits the checks to one virtual host; the default virtual host of a profile does not. */
  async #checkCluster(settings: Settings): Promise<{findings: Finding[]; hidden: string[]}> {
    const client = connect(this.context, {...settings, isDryRun: this.flags['dry-run']})
    try {
      const {vhost} = this.flags
      const links = prefetch(fetchLinks(client, vhost))
      const loadLinkParameters = createLinkParameterLoader(client, vhost)
      // These are the same for all snapshots, and share the round trip of the limits.
      let tracing: ReturnType<typeof listIdlyTracedVhosts> | undefined
      let churn: ReturnType<typeof measureChurn> | undefined
      const addLimits = createLimitLoader(client)
      const parts = await mapSnapshots(client, vhost, async (snapshot, scope) => {
        if (vhost !== undefined && snapshot.hidden.includes('queues'))
          throw new ToolError(
            `virtual host '${vhost}' cannot be checked, because the user has no permissions in it.`,
            'noPermission',
            {notes: [await session.describeGrant(client, vhost)]},
          )
        const linked = withLinks(snapshot, await links, scope)
        tracing ??= listIdlyTracedVhosts(client, vhost)
        churn ??= measureChurn(client)
        const [{queues, channels}, withLimits, parameters, idlyTracedVhosts, connectionChurn] = await Promise.all([
          addActivity(client, linked),
          addLimits(linked, scope),
          loadLinkParameters(linked, scope),
          tracing,
          churn,
        ])
        const hidden = [...withLimits.hidden, ...parameters.hidden]
        const additions = {...parameters, queues, channels, idlyTracedVhosts, connectionChurn, hidden}
        return checkSnapshot({...withLimits, ...additions}, this.#ignores)
      })
      const note = parts[0]?.note
      if (note) this.io.warn(`Note: ${note}.`)
      const leftovers = parts.flatMap((part) => part.leftovers)
      const [interrupted, access] = await Promise.all([
        findInterrupted(client, leftovers, vhost),
        checkAccess(client, vhost, {
          shovels: (await links).shovels,
          checkedVhosts: new Set(parts.flatMap(({vhosts}) => vhosts)),
        }),
      ])
      const findings = mergeFindings(
        parts.map((part) => part.findings),
        [interruptionRules.temporaryPolicy, ...healthRules],
      )
      const unchecked = access.filter(({rule}) => rule === accessRules.unchecked.name)
      const leaks = access.filter(({rule}) => rule !== accessRules.unchecked.name)
      return {
        // The leftovers of an interrupted run may be the cause of the other findings, so they come first.
        findings: [
          ...prependCommandFlags([...interrupted, ...findings, ...leaks], this.connectionArgs),
          ...prependCommandFlags(unchecked, omitLoginArgs(this.connectionArgs)),
        ],
        hidden: [
          ...new Set([
            ...parts.flatMap(({hidden}) => hidden),
            ...(unchecked.length > 0 ? ['virtual hosts without permissions'] : []),
          ]),
        ].sort(),
      }
    } catch (error) {
      const detail = 'check one virtual host at a time with --vhost.'
      const isAvoidable = error instanceof TooLarge && this.flags.vhost === undefined
      throw isAvoidable ? new TooLarge({summary: error.summary, detail}, {cause: error}) : error
    } finally {
      await client.close()
    }
  }

  #describe(findings: readonly Finding[], checks: readonly ConnectivityResult[]): string[] {
    const has = (status: ConnectivityResult['status']) => checks.some((check) => check.status === status)
    if (findings.length === 0) return has('failed') ? [] : [`No ${has('warning') ? 'other ' : ''}problems found.`]
    const style = {...createFindingStyle(this.io.stdout, this.flags.verbose), showsRule: true}
    return formatFindingsBySeverity(findings, style)
  }
}

function assertHealthy(failures: readonly Check[], findings: readonly Finding[]): void {
  const errorCount = findings.filter(isError).length
  if (failures.length > 0) {
    const errors = errorCount > 0 ? `, ${pluralize(errorCount, 'error')} found` : ''
    const isRefused = failures.every(({isAccessDenied}) => isAccessDenied)
    throw new ToolError(
      `${pluralize(failures.length, 'check')} failed${errors}.`,
      isRefused ? 'noPermission' : 'unavailable',
    )
  }
  if (errorCount > 0) throw new ToolError(`${pluralize(errorCount, 'error')} found.`, 'unavailable')
}

/** The result holds no reference to the snapshot, so that the snapshot can be garbage-collected. */
function checkSnapshot(snapshot: Snapshot, ignores: IgnoreTest) {
  const cluster = new ClusterView(snapshot)
  // Another rmqctl may be moving messages at this moment.
  const persistent = runRules(healthRules, cluster, ignores).filter(
    ({objects}) => objects.length === 0 || !objects.every(({name}) => mayBeInUse(name)),
  )
  return {
    findings: [
      ...runRules([interruptionRules.temporaryPolicy, interruptionRules.stagedMessages], snapshot),
      ...persistent,
    ],
    leftovers: selectLeftoverMessages(snapshot),
    // Every virtual host has exchanges.
    vhosts: [...new Set(snapshot.exchanges.map(({vhost}) => vhost))],
    hidden: snapshot.hidden,
    note: cluster.unknownMaintenanceReason,
  }
}

const toEndpoint = ({url}: {url: URL}) => `${url.origin}${url.pathname.replace(/\/$/, '')}`

type Row = Record<keyof Omit<Check, 'isAccessDenied'> | 'severity', string>

const toCheckRow = (check: Omit<Check, 'isAccessDenied'>): Row => ({
  ...check,
  severity: {ok: '', warning: 'warning', failed: 'error'}[check.status],
})

const toFindingRow = (finding: Finding): Row => ({
  endpoint: '',
  check: finding.rule,
  status: finding.category,
  detail: formatFindingSentence(finding),
  advice: String(findingToJson(finding).command ?? ''),
  severity: finding.severity,
})

function describeChecks(stdout: Output, checks: readonly Check[], showsAll: boolean): string[] {
  const color = stdout.hasColor ? colorizeCell : (text: string) => text
  const visible = checks.filter(({status}) => showsAll || status !== 'ok')
  return [...groupBy(visible, ({endpoint}) => endpoint)].flatMap(([endpoint, group]) => {
    const items = group.map(
      ({check, status, detail, advice}) =>
        [`${status.padEnd(7)}  ${check}`, [detail, advice].filter(Boolean).join(': ')] as const,
    )
    const lines = formatDescriptionList(items, getWrapWidth(stdout)).map((line) =>
      line.replace(/^ {2}(\w+)/, (_, status) => `  ${color(status, 'status')}`),
    )
    return [endpoint || 'Configuration file', ...lines, '']
  })
}
