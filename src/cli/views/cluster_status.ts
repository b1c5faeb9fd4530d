import type {ClusterStatus} from '../../client/api/cluster.js'
import {type ClusterNode, toAlarms} from '../../client/api/nodes.js'
import {isAtLeast} from '../../client/api/versions.js'
import {compareBytes} from '../../lib/byte_order.js'
import {parseAddress} from '../../lib/erlang/address.js'
import {atom, atoms, type Term, TermMap, Tuple} from '../../lib/erlang/term.js'
import {fromJson} from '../../output/columns.js'
import {orNone, type Section, section} from '../../output/sections.js'
import {formatAlarm} from './checks.js'
import {describePurpose, formatInterface, formatListener, sortListeners} from './listeners.js'

/** The output of `cluster_status` as text sections, as a JSON object and as an Erlang term. */
export class ClusterReport {
  readonly #status: ClusterStatus
  readonly #nodes: ClusterNode[]
  readonly #runningNodes: ClusterNode[]

  constructor(status: ClusterStatus) {
    this.#status = status
    this.#nodes = status.nodes.toSorted((a, b) => compareBytes(a.name, b.name))
    this.#runningNodes = this.#nodes.filter(({running}) => running)
  }

  /** The values that the API does not report, as phrases for a warning. */
  get gaps(): string[] {
    const joinNames = (nodes: ClusterNode[]) => nodes.map(({name}) => name).join(', ')
    const {feature_flags} = this.#status
    const unknownMaintenanceNodes = this.#runningNodes.filter(
      (node) => this.#getMaintenanceStatus(node) === unknownStatus,
    )
    const unknownErlangNodes = this.#runningNodes.filter((node) => this.#getVersions(node).erlang_version === '')
    return [
      ...(unknownErlangNodes.length > 0 ? [`the Erlang version of ${joinNames(unknownErlangNodes)}`] : []),
      ...(unknownMaintenanceNodes.length > 0
        ? [
            `whether ${joinNames(unknownMaintenanceNodes)} ${unknownMaintenanceNodes.length === 1 ? 'is' : 'are'} under maintenance`,
          ]
        : []),
      ...(feature_flags ? [] : ['the feature flags']),
    ]
  }

  get sections(): Section[] {
    const {cluster_name, cluster_tags, feature_flags = []} = this.#status
    const formatPerNode = (describe: (node: ClusterNode) => string) =>
      this.#runningNodes.map((node) => `Node: ${node.name}, ${describe(node)}`)
    const ramNodes = this.#listNodeNames('ram')
    const totalCores = this.#runningNodes.reduce((sum, {processors = 0}) => sum + processors, 0)
    const tags = Object.entries(cluster_tags ?? {}).map(([name, value]) => `${name}: ${value}`)
    return [
      section('Basics', [
        `Cluster name: ${cluster_name}`,
        ...(this.#reportsCpuCores ? [`Total CPU cores available cluster-wide: ${totalCores}`] : []),
      ]),
      ...(cluster_tags ? [section('Cluster Tags', orNone(tags))] : []),
      section('Disk Nodes', this.#listNodeNames('disc')),
      ...(ramNodes.length > 0 ? [section('RAM Nodes', ramNodes)] : []),
      section('Running Nodes', this.#runningNames),
      section(
        'Versions',
        this.#runningNodes.map((node) => this.#formatVersions(node)),
      ),
      ...(this.#reportsCpuCores
        ? [
            section(
              'CPU Cores',
              formatPerNode(({processors}) => `available CPU cores: ${processors ?? ''}`),
            ),
          ]
        : []),
      section(
        'Maintenance status',
        formatPerNode((node) => `status: ${this.#getMaintenanceStatus(node)}`),
      ),
      section('Alarms', orNone(this.#alarms.map(formatAlarm))),
      section(
        'Network Partitions',
        orNone(
          this.#partitions.map(
            ([node, unreachableNodes]) => `Node ${node} cannot communicate with ${unreachableNodes.join(', ')}`,
          ),
        ),
      ),
      section(
        'Listeners',
        orNone(
          this.#listeners.flatMap(([node, listeners]) =>
            listeners.map((listener) => `Node: ${node}, ${formatListener(listener)}`),
          ),
        ),
      ),
      section(
        'Feature flags',
        feature_flags.map(({name, state}) => `Flag: ${name}, state: ${state}`),
      ),
    ]
  }

  /** For JSON and YAML. The keys depend on the RabbitMQ version. */
  get object(): Term {
    const {cluster_name, cluster_tags, feature_flags = []} = this.#status
    const mapNodes = (getValue: (node: ClusterNode) => Term) =>
      new TermMap(this.#runningNodes.map((node) => [node.name, getValue(node)]))
    return toSortedMap({
      alarms: this.#alarms.map((alarm) => toSortedMap({...alarm, type: 'resource_limit'})),
      cluster_name,
      ...(cluster_tags && {cluster_tags: Object.entries(cluster_tags).map(([name, value]) => [name, value])}),
      ...(this.#reportsCpuCores && {cpu_cores: mapNodes(({processors}) => processors ?? null)}),
      disk_nodes: this.#listNodeNames('disc'),
      feature_flags: feature_flags.map(toSortedMap),
      listeners: new TermMap(
        this.#listeners.map(([name, listeners]) => [
          name,
          listeners.map((listener) => {
            const {node, port, protocol} = listener
            return toSortedMap({
              interface: formatInterface(listener),
              node,
              port,
              protocol,
              purpose: describePurpose(listener),
            })
          }),
        ]),
      ),
      maintenance_status: mapNodes((node) => this.#getMaintenanceStatus(node)),
      partitions: new TermMap(this.#partitions),
      ...(isAtLeast(this.#status.rabbitmq_version, '4.3') ? {} : {ram_nodes: this.#listNodeNames('ram')}),
      running_nodes: this.#runningNames,
      versions: mapNodes((node) => toSortedMap(this.#getVersions(node))),
    })
  }

  /**
   * For the `erlang` formatter. The host names and options of listeners are empty, since the API does not report all of
   * them.
   */
  get term(): Term {
    const {cluster_name, cluster_tags, feature_flags = []} = this.#status
    const ramNodes = this.#listNodeNames('ram')
    const mapNodes = (getValue: (node: ClusterNode) => Term) =>
      this.#runningNodes.map((node) => pair(node.name, getValue(node)))
    const toAlarmTerms = (name: string) =>
      this.#alarms
        .filter(({node}) => node === name)
        .map(({resource}) => new Tuple(['resource_limit', resource, name].map(atom)))
    return [
      pair('nodes', [
        pair('disc', atoms(this.#listNodeNames('disc'))),
        ...(ramNodes.length > 0 ? [pair('ram', atoms(ramNodes))] : []),
      ]),
      pair('running_nodes', atoms(this.#runningNames)),
      pair('cluster_name', cluster_name),
      pair(
        'partitions',
        this.#partitions.map(([node, unreachableNodes]) => pair(node, atoms(unreachableNodes))),
      ),
      ...(cluster_tags
        ? [
            pair(
              'cluster_tags',
              Object.entries(cluster_tags).map((tag) => new Tuple(tag)),
            ),
          ]
        : []),
      pair(
        'alarms',
        mapNodes(({name}) => toAlarmTerms(name)),
      ),
      pair(
        'listeners',
        this.#listeners.map(([name, listeners]) =>
          pair(
            name,
            listeners.map(
              ({node, protocol, ip_address, port}) =>
                new Tuple([atom('listener'), atom(node), atom(protocol), [], parseAddress(ip_address), port, []]),
            ),
          ),
        ),
      ),
      pair(
        'versions',
        mapNodes((node) => toSortedMap(this.#getVersions(node))),
      ),
      ...(this.#reportsCpuCores
        ? [
            pair(
              'cpu_cores',
              mapNodes(({processors}) => processors ?? null),
            ),
          ]
        : []),
      pair(
        'maintenance_status',
        mapNodes((node) => this.#getMaintenanceStatus(node)),
      ),
      pair(
        'feature_flags',
        feature_flags.map((flag) =>
          Object.entries(flag).map(([key, value]) => pair(key, toFeatureFlagTerm(key, value))),
        ),
      ),
    ]
  }

  #listNodeNames(type: ClusterNode['type']): string[] {
    return this.#nodes.filter((node) => node.type === type).map(({name}) => name)
  }

  get #runningNames(): string[] {
    return this.#runningNodes.map(({name}) => name)
  }

  get #reportsCpuCores(): boolean {
    return isAtLeast(this.#status.rabbitmq_version, '3.10.18')
  }

  #formatVersions(node: ClusterNode): string {
    const {rabbitmq_name, rabbitmq_version, erlang_version} = this.#getVersions(node)
    return `${node.name}: ${rabbitmq_name} ${rabbitmq_version} on Erlang ${erlang_version}`
  }

  /** The API reports the Erlang version only for the serving node. */
  #getVersions({name, applications = []}: ClusterNode) {
    const {node, erlang_version, product_name, rabbitmq_version} = this.#status
    const version = applications.find((application) => application.name === 'rabbit')?.version ?? ''
    return name === node
      ? {erlang_version, rabbitmq_name: product_name, rabbitmq_version}
      : {erlang_version: '', rabbitmq_name: product_name, rabbitmq_version: version}
  }

  /**
   * Up to 3.x the API does not report this. The serving node is not under maintenance, since that would close its API
   * listener.
   */
  #getMaintenanceStatus({name, being_drained}: ClusterNode): string {
    if (being_drained === undefined && name !== this.#status.node) return unknownStatus
    return being_drained ? 'marked for maintenance' : 'not under maintenance'
  }

  get #alarms() {
    return this.#runningNodes.flatMap(toAlarms)
  }

  get #partitions(): [string, string[]][] {
    return this.#runningNodes.flatMap(({name, partitions = []}): [string, string[]][] =>
      partitions.length > 0 ? [[name, partitions.toSorted(compareBytes)]] : [],
    )
  }

  get #listeners() {
    return this.#runningNames.map(
      (name) => [name, sortListeners(this.#status.listeners.filter(({node}) => node === name))] as const,
    )
  }
}

const unknownStatus = 'unknown'

const pair = (key: string, value: Term) => new Tuple([atom(key), value])

function toFeatureFlagTerm(key: string, value: unknown): Term {
  if (/^(desc|doc_url)$/.test(key)) return fromJson(value)
  if (typeof value === 'string') return atom(value)
  return Array.isArray(value) ? value.map((item) => toFeatureFlagTerm(key, item)) : fromJson(value)
}

const toSortedMap = (object: Readonly<Record<string, unknown>>) =>
  new TermMap(
    Object.entries(object)
      .sort(([a], [b]) => compareBytes(a, b))
      .map(([key, value]) => [key, isTerm(value) ? value : fromJson(value)]),
  )

const isTerm = (value: unknown): value is Term => value instanceof TermMap || Array.isArray(value)
