import {isCoreApplication} from '../../../client/api/erlang_applications.js'
import {type NodeAlarm, toAlarms} from '../../../client/api/nodes.js'
import type {NodeDetails, NodeStatus, StatusOverview} from '../../../client/api/status.js'
import {isAtLeast} from '../../../client/api/versions.js'
import {compareBytes} from '../../../lib/byte_order.js'
import {getProplistValue, parseTerm, termToString} from '../../../lib/erlang/parse.js'
import {sortListeners} from '../listeners.js'

/** RabbitMQ uses fewer file descriptors than the system allows: 19903 of 20000. */
const reservedFileDescriptors = 97

/** The values that all output formats of `status` share. */
export class StatusValues {
  readonly node: NodeDetails
  readonly overview: StatusOverview
  /** Paths from the application environment of the node. */
  readonly paths: {plugins: string | undefined; raft: string | undefined}

  constructor(readonly status: NodeStatus) {
    this.node = status.node
    this.overview = status.overview
    const environment = status.environment === undefined ? [] : parseTerm(status.environment)
    const raftDirectory = termToString(getProplistValue(environment, 'ra', 'data_dir'))
    this.paths = {
      plugins: termToString(getProplistValue(environment, 'rabbit', 'enabled_plugins_file')),
      raft: raftDirectory && `${raftDirectory}/${status.node.name}`,
    }
  }

  /** The values that the API does not report, as phrases for a warning. */
  get gaps(): string[] {
    const {fd_used, fd_total, uptime} = this.node
    const valuesByDescription = Object.entries({
      'its statistics, which a node that has just started does not have yet': uptime,
      'the operating system': undefined,
      'its Erlang configuration': this.erlangVersion,
      'its crypto library': this.cryptoLibrary,
      'whether it is under maintenance': this.isUnderMaintenance,
      'its tags': this.hasTags ? this.tags : [],
      'the file of its enabled plugins': this.paths.plugins,
      'its Raft data directory': this.paths.raft,
      'the memory high watermark as it was set': undefined,
      [`how many files RabbitMQ itself counts as open (the system: ${fd_used ?? ''} of ${fd_total ?? ''})`]: this
        .showsFileDescriptors
        ? undefined
        : 0,
    })
    return valuesByDescription.flatMap(([description, value]) => (value === undefined ? [description] : []))
  }

  private get isServingNode(): boolean {
    return this.overview.node === this.node.name
  }

  /** The overview has these fields only for the serving node. */
  private getServingNodeField<K extends 'erlang_full_version' | 'crypto_lib_version' | 'node_tags'>(field: K) {
    return this.isServingNode ? this.overview[field] : undefined
  }

  get erlangVersion() {
    return this.getServingNodeField('erlang_full_version')
  }

  get cryptoLibrary() {
    return this.getServingNodeField('crypto_lib_version')
  }

  get tags() {
    return this.getServingNodeField('node_tags')
  }

  get version(): string {
    if (this.isServingNode) return this.overview.rabbitmq_version
    return this.node.applications?.find(({name}) => name === 'rabbit')?.version ?? ''
  }

  /** Defined only for distributions with a different product name or version. */
  get product(): {name: string; version: string} | undefined {
    const {product_name: name, product_version: version, rabbitmq_version} = this.overview
    return name === 'RabbitMQ' && version === rabbitmq_version ? undefined : {name, version}
  }

  get isAtLeast4(): boolean {
    return isAtLeast(this.overview.rabbitmq_version, '4')
  }

  get hasTags(): boolean {
    return this.isAtLeast4
  }

  /** `status` shows file descriptors up to 4.2. */
  get showsFileDescriptors(): boolean {
    return !isAtLeast(this.overview.rabbitmq_version, '4.3')
  }

  get uptime(): number | undefined {
    const {uptime} = this.node
    return uptime === undefined ? undefined : Math.trunc(uptime / 1000)
  }

  /**
   * Up to 3.x the API does not report this. The serving node is not under maintenance, since that would close its API
   * listener.
   */
  get isUnderMaintenance(): boolean | undefined {
    return this.node.being_drained ?? (this.isServingNode ? false : undefined)
  }

  get plugins(): string[] {
    const names = (this.node.applications ?? []).map(({name}) => name)
    return names.filter((name) => !isCoreApplication(name, this.version)).sort(compareBytes)
  }

  get alarms(): NodeAlarm[] {
    return toAlarms(this.node)
  }

  get listeners() {
    return sortListeners((this.overview.listeners ?? []).filter(({node}) => node === this.node.name))
  }

  get totals(): [string, number | undefined][] {
    const {connections, vhosts, overview} = this.status
    return [
      ['virtual_host_count', vhosts],
      ['connection_count', connections],
      ['queue_count', overview.object_totals?.queues],
    ]
  }

  /** The API reports the operating system's count of open files, not RabbitMQ's. */
  get fileDescriptors() {
    const {fd_total, sockets_total, sockets_used} = this.node
    const limit = fd_total === undefined ? undefined : fd_total - reservedFileDescriptors
    const matchesSocketLimit = limit !== undefined && Math.trunc(limit * 0.9) - 2 === sockets_total
    return {
      sockets_limit: sockets_total,
      sockets_used,
      total_limit: matchesSocketLimit || this.isAtLeast4 ? limit : undefined,
      total_used: undefined,
    }
  }
}
