interface Member {
  isRam: boolean
  isRunning: boolean
  cluster: Set<string>
}

/** The expected output of `rabbitmqctl cluster_status`. */
export interface ClusterView {
  disc: string[]
  ram: string[]
  running: string[]
}

/** Tracks cluster membership and which nodes are running by interpreting the guide's command lines. */
export class ClusterModel {
  readonly #nodes: Map<string, Member>

  constructor(names: readonly string[]) {
    this.#nodes = new Map(names.map((name) => [name, {isRam: false, isRunning: false, cluster: new Set([name])}]))
  }

  /** @param line a command line with the real node names */
  apply(line: string): void {
    const startedHost = /^ssh mq(\d) systemctl start/.exec(line)?.[1]
    if (startedHost) this.#setRunning(`rabbit${startedHost}@mq${startedHost}`, true)
    const [, node = '', command = '', args = ''] = /^rmqctl -n (\S+) (\S+) ?(.*)/.exec(line) ?? []
    const lastArg = args.split(' ').at(-1) ?? ''
    if (/^(stop_app|stop|shutdown)$/.test(command)) this.#setRunning(node, false)
    else if (command === 'start_app') this.#setRunning(node, true)
    else if (/^(force_)?reset$/.test(command)) this.#leave(node)
    else if (command === 'forget_cluster_node') this.#leave(lastArg)
    else if (command === 'join_cluster') this.#join(node, lastArg, args.includes('--ram'))
    else if (command === 'change_cluster_node_type') this.#getMember(node).isRam = args === 'ram'
  }

  /** Returns the first running node and its expected view of the cluster, or `undefined` if no node is running. */
  getExpectedView(): [node: string, view: ClusterView] | undefined {
    const node = [...this.#nodes.keys()].find((name) => this.#getMember(name).isRunning)
    if (!node) return undefined
    const members = [...this.#getMember(node).cluster].sort()
    return [
      node,
      {
        disc: members.filter((name) => !this.#getMember(name).isRam),
        ram: members.filter((name) => this.#getMember(name).isRam),
        running: members.filter((name) => this.#getMember(name).isRunning),
      },
    ]
  }

  #getMember(name: string): Member {
    const member = this.#nodes.get(name)
    if (!member) throw new Error(`no node ${name}`)
    return member
  }

  #setRunning(name: string, isRunning: boolean): void {
    this.#getMember(name).isRunning = isRunning
  }

  #leave(name: string): void {
    this.#getMember(name).cluster.delete(name)
    Object.assign(this.#getMember(name), {isRam: false, cluster: new Set([name])})
  }

  #join(name: string, peer: string, isRam: boolean): void {
    const {cluster} = this.#getMember(peer)
    cluster.add(name)
    Object.assign(this.#getMember(name), {isRam, cluster})
  }
}
