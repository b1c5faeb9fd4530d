export type Words = [command: string, ...args: string[]]

/** A command line with its whole environment. */
export interface Command {
  words: Words
  env: Record<string, string>
}

/** The processes that the keeper of a broker starts, in this order, and commands that end what is not its own child. */
export interface Plan {
  processes: (Command & {/** the next one waits until this port answers */ port?: number})[]
  end?: Command
}

/** How to call the tools of a node: an `env` command that runs where the node does, and the folder of the tools. */
export interface Tools {
  prefix: Words
  bin: string
  env: Record<string, string>
  /** whether the tools see the data folder and the loopback of this machine */
  isHere: boolean
}

export interface Ports {
  amqp: number
  management: number
  stream: number
  distribution: number
  /** the port of epmd, which the nodes of a cluster share */
  epmd: number
}

export interface Settings {
  /** such as `rmqctl-x7f3Qa-1@localhost` */
  node: string
  /** the data folder of the whole cluster, which has the cookie */
  home: string
  /** the folder of the node below it, for its configuration and all that it writes */
  folder: string
  ports: Ports
  /** Erlang's file of host names, for hosts that only Erlang can resolve */
  inetrc?: string
}

/** One node, or the nodes of a cluster. */
export type Nodes = [Settings, ...Settings[]]

/** An installed RabbitMQ that can start nodes. */
export interface Installation {
  /** the address that listeners bind; it must be reachable only from this machine */
  listen: string
  /** whether its nodes cannot reach each other */
  isSingle?: boolean
  /** such as `4.0.5`, if known before the start */
  version?: string | undefined
  /** the available plugins, if known */
  plugins?: string[]
  launch(nodes: Nodes): {plan: Plan /** of each node */; tools: Tools[]}
}
