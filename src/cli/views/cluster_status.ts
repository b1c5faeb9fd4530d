import type {ClusterStatus} from '../../client/api/cluster.ts'
import {type ClusterNode, toAlarms} from '../../client/api/nodes/index.ts'
import {compareBytes} from '../../lib/byte_order.ts'
import {mapValues} from '../../lib/collections.ts'
import {atom, atomPairs, atoms, type Term, TermMap, Tuple, termMap} from '../../lib/erlang/term.ts'
import {statisticsDisabledReason} from '../../lib/errors.ts'
import {selectPlural} from '../../lib/text.ts'
import {supports} from '../../model/capabilities.ts'
import {fromJson} from '../../output/columns.ts'
import {type Line, orNone, type Section, section} from '../../output/sections.ts'
import {formatAlarm} from './checks.ts'
import {formatListener, sortListeners, toListenerMap} from './listeners.ts'
import {toAlarmMap, toAlarmTuple, toListenerTuple, toProplist} from './report_terms.ts'

/** The output of `cluster_status` as text sections, as a JSON object and as an Erlang term. */
export class ClusterReport {
  readonly #runningNodes: RunningNode[]
  readonly #nodeNames: Record<'disc' | 'ram' | 'running', string[]>
  readonly #reportsCpuCores: boolean
  readonly #hasStatistics: boolean
  readonly #status: ClusterStatus
  readonly isInteractive: boolean
  readonly isPlain: boolean

  /**
   * @param isInteractive whether the report is for a terminal, so that its version lines need not match rabbitmqctl's
   */
  constructor(status: ClusterStatus, isInteractive = false, isPlain = false) {
    this.isInteractive = isInteractive
    this.isPlain = isPlain
    this.#status = status
    const nodes = status.nodes.toSorted((a, b) => compareBytes(a.name, b.name))
    this.#runningNodes = nodes.filter(({running}) => running).map((node) => toRunningNode(node, status))
    this.#nodeNames = {
      disc: getNames(nodes.filter(({type}) => type === 'disc')),
      ram: getNames(nodes.filter(({type}) => type === 'ram')),
      running: getNames(this.#runningNodes),
    }
    this.#hasStatistics = status.listeners !== undefined
    this.#reportsCpuCores = supports(status.rabbitmq_version, 'cliCpuCores')
  }

  /** What `cluster_status` lacks, as phrases that complete the warning "the management API does not report …". */
  get unreported(): string[] {
    const withoutErlang = getNames(this.#runningNodes.filter(({versions}) => versions.erlang_version === ''))
    return [
      ...(withoutErlang.length > 0 ? [`the Erlang version of ${withoutErlang.join(', ')}`] : []),
      ...this.unreportedHealth,
    ]
  }

  /** The entries of `unreported` whose absence may hide a problem in the cluster. */
  get unreportedHealth(): string[] {
    const withoutStatus = getNames(this.#runningNodes.filter(({maintenance}) => maintenance === unknownStatus))
    const silentNodes = this.#nodesWithoutStatistics
    const verb = selectPlural(withoutStatus, 'is', 'are')
    return [
      ...(withoutStatus.length > 0 ? [`whether ${withoutStatus.join(', ')} ${verb} under maintenance`] : []),
      ...(this.#status.feature_flags ? [] : ['the feature flags']),
      ...(this.#hasStatistics ? [] : [`network partitions and listeners (${statisticsDisabledReason})`]),
      ...(silentNodes.length > 0 ? [`the network partitions of ${silentNodes.join(', ')}`] : []),
    ]
  }

  get sections(): Section[] {
    const {cluster_name, cluster_tags, feature_flags = []} = this.#status
    const {disc, ram, running} = this.#nodeNames
    const nodes = this.#runningNodes
    const totalCores = nodes.reduce((sum, {processors}) => sum + Number(processors), 0)
    const tags = Object.entries(cluster_tags ?? {}).map(([name, value]) => `${name}: ${value}`)
    const cores = nodes.map(
      ({name, processors}): Line => [
        ['Node', name],
        ['available CPU cores', processors],
      ],
    )
    const statuses = nodes.map(({name, maintenance}) => `Node: ${name}, status: ${maintenance}`)
    const partitions = [
      ...this.#partitions.map(([name, peers]) => `Node ${name} cannot communicate with ${peers.join(', ')}`),
      ...this.#nodesWithoutStatistics.map((name) => `(unknown: node ${name} reports no statistics)`),
    ]
    const orUnknown = (lines: string[]) =>
      this.#hasStatistics ? orNone(lines) : [`(unknown: ${statisticsDisabledReason})`]
    const flags = feature_flags.map(({name, state}) => `Flag: ${name}, state: ${state}`)
    return [
      section('Basics', [
        `Cluster name: ${cluster_name}`,
        ...(this.#reportsCpuCores
          ? [`Total CPU cores available cluster-wide: ${Number.isNaN(totalCores) ? 'unknown' : totalCores}`]
          : []),
      ]),
      ...(cluster_tags ? [section('Cluster Tags', orNone(tags))] : []),
      section('Disk Nodes', disc),
      ...(ram.length > 0 ? [section('RAM Nodes', ram)] : []),
      section('Running Nodes', running),
      section(
        'Versions',
        nodes.map((node) => formatVersions(node, this.isInteractive)),
      ),
      ...(this.#reportsCpuCores ? [section('CPU Cores', cores)] : []),
      section('Maintenance status', statuses),
      section('Alarms', orNone(nodes.flatMap(({alarms}) => alarms.map(formatAlarm)))),
      section('Network Partitions', orUnknown(partitions)),
      section('Listeners', orUnknown(nodes.flatMap(formatListeners))),
      section('Feature flags', flags),
    ]
  }

  /** The status for JSON and YAML. The keys depend on the RabbitMQ version. */
  get object(): Term {
    const {cluster_name, cluster_tags, feature_flags, rabbitmq_version} = this.#status
    const {isPlain} = this
    const mapNodes = (getValue: (node: RunningNode) => Term) =>
      new TermMap(this.#runningNodes.map((node) => [node.name, getValue(node)]))
    return toSortedMap({
      alarms: this.#runningNodes.flatMap(({alarms}) => alarms.map(toAlarmMap)),
      cluster_name,
      ...(cluster_tags && {cluster_tags: isPlain ? fromJson(cluster_tags) : Object.entries(cluster_tags)}),
      ...(this.#reportsCpuCores && {cpu_cores: mapNodes(({processors}) => processors ?? null)}),
      disk_nodes: this.#nodeNames.disc,
      feature_flags: feature_flags?.map((flag) => toSortedMap({...flag})) ?? (isPlain ? null : []),
      listeners: this.#hasStatistics ? mapNodes(({listeners}) => listeners.map(toListenerMap)) : null,
      maintenance_status: mapNodes(({maintenance}) => (isPlain && maintenance === unknownStatus ? null : maintenance)),
      partitions: this.#hasStatistics ? new TermMap(this.#partitions) : null,
      ...(supports(rabbitmq_version, 'cliRamNodes') && {ram_nodes: this.#nodeNames.ram}),
      running_nodes: this.#nodeNames.running,
      versions: mapNodes(({versions}) => termMap(mapValues(versions, (version) => version || null))),
    })
  }

  /** The status for the `erlang` formatter. */
  get term(): Term {
    const {cluster_name, cluster_tags, feature_flags = []} = this.#status
    const {disc, ram, running} = this.#nodeNames
    const mapNodes = (getValue: (node: RunningNode) => Term) =>
      atomPairs(this.#runningNodes.map((node) => [node.name, getValue(node)]))
    return toProplist({
      nodes: toProplist({disc: atoms(disc), ram: ram.length > 0 ? atoms(ram) : undefined}),
      running_nodes: atoms(running),
      cluster_name,
      partitions: this.#hasStatistics
        ? atomPairs(this.#partitions.map(([name, peers]) => [name, atoms(peers)]))
        : undefined,
      cluster_tags: cluster_tags ? Object.entries(cluster_tags).map((tag) => new Tuple(tag)) : undefined,
      alarms: mapNodes(({alarms}) => alarms.map(toAlarmTuple)),
      listeners: this.#hasStatistics ? mapNodes(({listeners}) => listeners.map(toListenerTuple)) : undefined,
      versions: mapNodes(({versions}) => toSortedMap(versions)),
      cpu_cores: this.#reportsCpuCores ? mapNodes(({processors}) => processors ?? null) : undefined,
      maintenance_status: mapNodes(({maintenance}) => maintenance),
      feature_flags: feature_flags.map((flag) =>
        atomPairs(Object.entries(flag).map(([key, value]) => [key, toFeatureFlagTerm(key, value)])),
      ),
    })
  }

  /** The running nodes that report no statistics, although statistics are enabled. */
  get #nodesWithoutStatistics(): string[] {
    return this.#hasStatistics ? getNames(this.#runningNodes.filter(({processors}) => processors === undefined)) : []
  }

  get #partitions(): [string, string[]][] {
    return this.#runningNodes.flatMap(({name, partitions = []}): [string, string[]][] =>
      partitions.length > 0 ? [[name, partitions.toSorted(compareBytes)]] : [],
    )
  }
}

type RunningNode = ReturnType<typeof toRunningNode>

const unknownStatus = 'unknown'

const toRunningNode = (node: ClusterNode, status: ClusterStatus) => ({
  ...node,
  versions: getVersions(node, status),
  maintenance: getMaintenanceStatus(node, status),
  alarms: toAlarms(node),
  listeners: sortListeners((status.listeners ?? []).filter((listener) => listener.node === node.name)),
})

/** Returns the RabbitMQ and Erlang versions of a node. The API reports the Erlang version only for the serving node. */
function getVersions({name, applications = []}: ClusterNode, status: ClusterStatus) {
  const {node, erlang_version, product_name, rabbitmq_version} = status
  const version = applications.find((application) => application.name === 'rabbit')?.version ?? ''
  return name === node
    ? {erlang_version, rabbitmq_name: product_name, rabbitmq_version}
    : {erlang_version: '', rabbitmq_name: product_name, rabbitmq_version: version}
}

/**
 * Describes whether a node is under maintenance. Before 3.11.19 and 3.12.1 the API does not report this. The status is
 * then known only for the serving node, since maintenance mode would have closed its API listener.
 */
function getMaintenanceStatus({name, being_drained}: ClusterNode, status: ClusterStatus): string {
  if (being_drained === undefined && name !== status.node) return unknownStatus
  return being_drained ? 'marked for maintenance' : 'not under maintenance'
}

const getNames = (nodes: ClusterNode[]) => nodes.map(({name}) => name)

function formatVersions({name, versions}: RunningNode, omitsUnknown: boolean): string {
  const erlang = omitsUnknown && versions.erlang_version === '' ? '' : ` on Erlang ${versions.erlang_version}`
  return `${name}: ${versions.rabbitmq_name} ${versions.rabbitmq_version}${erlang}`
}

const formatListeners = ({name, listeners}: RunningNode) =>
  listeners.map((listener) => `Node: ${name}, ${formatListener(listener)}`)

function toFeatureFlagTerm(key: string, value: unknown): Term {
  if (/^(desc|doc_url)$/.test(key)) return fromJson(value)
  if (typeof value === 'string') return atom(value)
  return Array.isArray(value) ? value.map((item) => toFeatureFlagTerm(key, item)) : fromJson(value)
}

const toSortedMap = (object: Readonly<Record<string, unknown>>) => termMap(mapValues(object, fromJson))
