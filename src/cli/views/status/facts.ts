import {isCoreApplication} from '../../../client/api/erlang_applications.js'
import {type NodeAlarm, toAlarms} from '../../../client/api/nodes.js'
import type {NodeDetails, NodeStatus, StatusOverview} from '../../../client/api/status.js'
import {isAtLeast} from '../../../client/api/versions.js'
import {compareBytes} from '../../../lib/byte_order.js'
import {getProplistValue, parseTerm, termToString} from '../../../lib/erlang/parse.js'
import {sortListeners} from '../listeners.js'

/** RabbitMQ uses fewer file descriptors than the system allows: 19903 of 20000. */
const reservedFiles = 97

/** The values that all forms of the output show. */
export class Facts {
  readonly node: NodeDetails
  readonly overview: StatusOverview
  /** Paths from the environment of the node. */
  readonly files: {plugins: string | undefined; raft: string | undefined}

  constructor(readonly status: NodeStatus) {
    this.node = status.node
    this.overview = status.overview
    const environment = status.environment === undefined ? [] : parseTerm(status.environment)
    const raft = termToString(getProplistValue(environment, 'ra', 'data_dir'))
    this.files = {
      plugins: termToString(getProplistValue(environment, 'rabbit', 'enabled_plugins_file')),
      raft: raft && `${raft}/${status.node.name}`,
    }
  }

  /** What the API does not tell, as clauses. */
  get gaps(): string[] {
    const {fd_used, fd_total, uptime} = this.node
    const missing = Object.entries({
      'its statistics, which a node that has just started does not have yet': uptime,
      'the operating system': undefined,
      'its Erlang configuration': this.erlang,
      'its crypto library': this.cryptoLibrary,
      'whether it is under maintenance': this.maintenance,
      'its tags': this.hasTags ? this.tags : [],
      'the file of its enabled plugins': this.files.plugins,
      'its Raft data directory': this.files.raft,
      'the memory high watermark as it was set': undefined,
      [`how many files RabbitMQ itself counts as open (the system: ${fd_used ?? ''} of ${fd_total ?? ''})`]: this
        .countsFiles
        ? undefined
        : 0,
    })
    return missing.flatMap(([what, value]) => (value === undefined ? [what] : []))
  }

  private get isAnswering(): boolean {
    return this.overview.node === this.node.name
  }

  /** The overview has these values only for the node that answers. */
  private onlyIfAnswering<K extends 'erlang_full_version' | 'crypto_lib_version' | 'node_tags'>(member: K) {
    return this.isAnswering ? this.overview[member] : undefined
  }

  get erlang() {
    return this.onlyIfAnswering('erlang_full_version')
  }

  get cryptoLibrary() {
    return this.onlyIfAnswering('crypto_lib_version')
  }

  get tags() {
    return this.onlyIfAnswering('node_tags')
  }

  get version(): string {
    if (this.isAnswering) return this.overview.rabbitmq_version
    return this.node.applications?.find(({name}) => name === 'rabbit')?.version ?? ''
  }

  /** For distributions with a name of their own. */
  get product(): {name: string; version: string} | undefined {
    const {product_name: name, product_version: version, rabbitmq_version} = this.overview
    return name === 'RabbitMQ' && version === rabbitmq_version ? undefined : {name, version}
  }

  get is4(): boolean {
    return isAtLeast(this.overview.rabbitmq_version, '4')
  }

  get hasTags(): boolean {
    return this.is4
  }

  /** `status` shows file descriptors up to 4.2. */
  get countsFiles(): boolean {
    return !isAtLeast(this.overview.rabbitmq_version, '4.3')
  }

  get uptime(): number | undefined {
    const {uptime} = this.node
    return uptime === undefined ? undefined : Math.trunc(uptime / 1000)
  }

  /** Up to 3.x the API does not say. The node that answers is not under maintenance, since that would close its API. */
  get maintenance(): boolean | undefined {
    return this.node.being_drained ?? (this.isAnswering ? false : undefined)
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

  /** The API does not count the open files as RabbitMQ does, only as the system does. */
  get descriptors() {
    const {fd_total, sockets_total, sockets_used} = this.node
    const limit = fd_total === undefined ? undefined : fd_total - reservedFiles
    const isUsual = limit !== undefined && Math.trunc(limit * 0.9) - 2 === sockets_total
    return {
      sockets_limit: sockets_total,
      sockets_used,
      total_limit: isUsual || this.is4 ? limit : undefined,
      total_used: undefined,
    }
  }
}
