export type Argv = [command: string, ...args: string[]]

/** A command line with its complete environment. */
export interface ProcessSpec {
  argv: Argv
  env: Record<string, string>
}

/**
 * The processes that a broker's supervisor starts, in order, and a command that stops whatever is not its child
 * process.
 */
export interface Plan {
  processes: (ProcessSpec & {/** The next process starts once this port is open. */ port?: number})[]
  end?: ProcessSpec
}

/** How to run a node's CLI tools: an `env` command that runs where the node does, and the directory of the tools. */
export interface CliTools {
  prefix: Argv
  bin: string
  env: Record<string, string>
  /** Whether the tools can access this machine's data directory and loopback interface. */
  isLocal: boolean
}

export interface NodePorts {
  amqp: number
  management: number
  stream: number
  distribution: number
  /** Shared by the nodes of a cluster. */
  epmd: number
}

export interface NodeSettings {
  /** The node name, such as `rmqctl-x7f3Qa-1@localhost`. */
  node: string
  /** The data directory of the whole cluster, which contains the Erlang cookie. */
  home: string
  /** The node's subdirectory of `home`, for its configuration and everything that it writes. */
  directory: string
  ports: NodePorts
  /** The path of an Erlang inetrc file, for host names that only Erlang can resolve. */
  inetrc?: string
}

/** The settings of a single node, or of each node of a cluster. */
export type ClusterSettings = [NodeSettings, ...NodeSettings[]]

/** A RabbitMQ installation that can start nodes. */
export interface Installation {
  /** The address that listeners bind to. It must be reachable only from this machine. */
  listenAddress: string
  /** Whether its nodes are unable to reach each other. */
  isSingleNodeOnly?: boolean
  /** Such as `4.0.5`, if known before a node starts. */
  version?: string | undefined
  /** The available plugins, if known. */
  plugins?: string[]
  launch(nodes: ClusterSettings): {plan: Plan /** One per node. */; tools: CliTools[]}
}
