import {type ChildProcessByStdio, spawn} from 'node:child_process'
import {randomBytes} from 'node:crypto'
import {once} from 'node:events'
import {mkdirSync, mkdtempSync, readFileSync, writeFileSync} from 'node:fs'
import {connect, type Socket} from 'node:net'
import {tmpdir} from 'node:os'
import {basename, join} from 'node:path'
import type {Readable, Writable} from 'node:stream'
import {setTimeout as sleep} from 'node:timers/promises'
import {fileURLToPath} from 'node:url'
import {callApi} from './api.ts'
import {InstallationNotFound, locateInstallation} from './locate.ts'
import type {Logger} from './machine.ts'
import type {CliTools, ClusterSettings, Installation, NodePorts, NodeSettings, ProcessSpec} from './plan.ts'
import {findFreePorts} from './ports.ts'
import {writeStockDefaults} from './stock_defaults.ts'
import {type BrokerVersion, matchesVersion} from './versions.ts'

/** Describes a running node. It is serializable, so it can be passed to another process. */
export interface BrokerInfo {
  /** The RabbitMQ version, such as `3.10.8`. */
  version: string
  /** The node name, such as `rmqctl-x7f3Qa-1@localhost`. */
  node: string
  /** The URL of the management API, without credentials. */
  url: string
  username: string
  password: string
  /** Includes the credentials. */
  amqpUrl: string
  amqpPort: number
  managementPort: number
  /** The data directory, shared by the nodes of a cluster. */
  directory: string
  tools: CliTools
}

export interface ToolOptions {
  stdin?: string
  env?: NodeJS.ProcessEnv
}

export interface CommandOutcome {
  stdout: string
  stderr: string
  exitCode: number
}

export interface Broker extends BrokerInfo {
  /** Whether the broker outlives the test file. */
  isShared?: boolean
  /** Runs the installation's rabbitmqctl against this node. */
  rabbitmqctl(...args: string[]): Promise<CommandOutcome>
  /** Runs any CLI tool of the installation, such as rabbitmq-diagnostics. */
  tool(name: string, args: string[], options?: ToolOptions): Promise<CommandOutcome>
}

interface Lifecycle {
  /** Resolves with a description of the exit when one of the broker's processes has exited. */
  exited: Promise<string>
  /** Stops the nodes and their epmd, and removes the data directory. */
  stop(): Promise<void>
}

export interface StartedBroker extends Broker, Lifecycle {}

export interface Cluster extends Lifecycle {
  nodes: [Broker, ...Broker[]]
  /** Restarts killed nodes. Resolves when all nodes of the cluster accept clients and see each other. */
  restart(...killed: Broker[]): Promise<void>
  /**
   * Upgrades a node in place: starts a node whose process has exited with another version and the same data. It does
   * not wait for the boot. Afterwards, the node's version and tools are the new ones.
   */
  startWithVersion(node: Broker, version: BrokerVersion): void
}

export interface StartOptions {
  /** Default: any supported version. */
  version?: BrokerVersion
  /** Lines for rabbitmq.conf, appended to those of the harness. */
  config?: string[]
  /** Whether statistics refresh at RabbitMQ's default interval of five seconds instead of twice a second. */
  hasDefaultIntervals?: boolean
  /** Additional plugins to enable, if the installation has them. */
  plugins?: string[]
  /** Whether the management plugin is the only default plugin, as in the Docker image. */
  isStock?: boolean
  /** Whether the nodes have the host names `mq1`, `mq2` and so on, which only Erlang resolves, instead of `localhost`. */
  hasHostNames?: boolean
  /** Logs slow or persistent steps, such as an installation. */
  log?: Logger
  installation?: Installation
  pickPorts?: (size: number) => Promise<NodePorts[]>
}

export const defaultUsername = 'guest'
export const defaultPassword = 'guest'
const startTimeoutMs = 240_000
const toolTimeoutMs = 200_000

export const defaultPlugins = [
  'rabbitmq_management',
  'rabbitmq_shovel',
  'rabbitmq_shovel_management',
  'rabbitmq_federation',
  'rabbitmq_federation_management',
  'rabbitmq_stream',
  'rabbitmq_stream_management',
]

const fastStatisticsConfig = [
  'collect_statistics_interval = 500',
  // The broker reads counters from samples, by default one every five seconds.
  ...['global', 'basic', 'detailed'].map((kind) => `management.sample_retention_policies.${kind}.minute = 1`),
]

const fastTicksConfig = '[{rabbit, [{quorum_tick_interval, 500}, {stream_tick_interval, 500}]}].\n'

/** Builds the lines of a node's rabbitmq.conf. */
export const buildNodeConfig = (address: string, ports: NodePorts, hasDefaultIntervals = false) => [
  `listeners.tcp.default = ${address}:${ports.amqp}`,
  `management.tcp.ip = ${address}`,
  `management.tcp.port = ${ports.management}`,
  `stream.listeners.tcp.default = ${address}:${ports.stream}`,
  'loopback_users = none',
  ...(hasDefaultIntervals ? [] : fastStatisticsConfig),
  'disk_free_limit.absolute = 1MB',
]

/** Builds the configuration of a node of 3.6, which keeps the default statistics interval. */
const buildClassicConfig = (address: string, ports: NodePorts) => `[
  {rabbit, [{tcp_listeners, [{"${address}", ${ports.amqp}}]}, {loopback_users, []}, {disk_free_limit, 1000000}]},
  {rabbitmq_management, [{listener, [{ip, "${address}"}, {port, ${ports.management}}]}]}
].
`

/** Builds an Erlang inetrc file that resolves the host names to the loopback address. */
export const buildInetrc = (hostNames: string[]) =>
  `{host, {127,0,0,1}, [${hostNames.map((name) => `"${name}"`).join(', ')}]}.\n{lookup, [file, native]}.\n`

/** Builds the rabbitmq.conf lines that make the nodes form a cluster at boot. */
const buildClusterConfig = (nodes: ClusterSettings) => [
  'cluster_formation.peer_discovery_backend = classic_config',
  ...nodes.map(({node}, i) => `cluster_formation.classic_config.nodes.${i + 1} = ${node}`),
]

/**
 * Creates a data directory and starts its supervisor. There must be no `await` between the two steps, or a crash would
 * leak the directory.
 */
function launch(
  {listenAddress, plugins: availablePlugins, version = '', launch}: Installation,
  ports: NodePorts[],
  options: StartOptions,
) {
  const {config = [], plugins: extraPlugins = [], hasDefaultIntervals, hasHostNames} = options
  const home = mkdtempSync(join(tmpdir(), 'rmqctl-'))
  const hostNames = ports.map((_, i) => `mq${i + 1}`)
  const nodes = ports.map((ports, i): NodeSettings => {
    const name = `${basename(home)}-${i + 1}`
    const settings = {node: `${name}@localhost`, home, directory: join(home, name), ports}
    return hasHostNames ? {...settings, node: `${name}@${hostNames[i]}`, inetrc: join(home, 'inetrc')} : settings
  }) as ClusterSettings
  const {plan, tools} = launch(nodes)
  const write = (name: string, text: string, mode = 0o644) => writeFileSync(join(home, name), text, {mode})
  write('plan.json', JSON.stringify(plan), 0o600)
  write('.erlang.cookie', randomBytes(20).toString('hex'), 0o400)
  if (hasHostNames) write('inetrc', buildInetrc(hostNames))
  for (const {directory, ports} of nodes) {
    const configLines = [
      ...buildNodeConfig(listenAddress, ports, hasDefaultIntervals),
      ...(nodes.length > 1 ? buildClusterConfig(nodes) : []),
      ...config,
    ]
    const name = basename(directory)
    mkdirSync(directory)
    const isKnownSetting = (line: string) => !line.startsWith('stream.') || !matchesVersion('3.8', version)
    write(`${name}/rabbitmq.conf`, `${configLines.filter(isKnownSetting).join('\n')}\n`)
    writeStockDefaults(join(directory, 'rabbitmq.conf'), version)
    // 3.6 reads only Erlang terms, and appends the extension to RABBITMQ_CONFIG_FILE.
    if (matchesVersion('3.6', version)) write(`${name}/rabbitmq.conf.config`, buildClassicConfig(listenAddress, ports))
    write(`${name}/advanced.config`, hasDefaultIntervals ? '[].\n' : fastTicksConfig)
    const enabledPlugins = [...(options.isStock ? ['rabbitmq_management'] : defaultPlugins), ...extraPlugins].filter(
      (plugin) => availablePlugins?.includes(plugin) ?? true,
    )
    write(`${name}/enabled_plugins`, `[${enabledPlugins.join(',')}].\n`)
  }
  const supervisor = spawn(process.execPath, [fileURLToPath(new URL('supervisor.js', import.meta.url)), home], {
    cwd: home,
    detached: true,
    env: {},
    stdio: ['pipe', 'pipe', 'ignore'],
  })
  return {
    home,
    settings: nodes,
    // The last processes of a plan are its nodes.
    commands: plan.processes.slice(-nodes.length) as ProcessSpec[],
    nodes: nodes.map((node, i) => ({...node, tools: tools[i] as CliTools})),
    ...attachSupervisor(supervisor),
  }
}

/**
 * Listens for the supervisor's messages. The broker does not keep this process alive, and stops when this process
 * exits.
 */
export function attachSupervisor(supervisor: ChildProcessByStdio<Writable, Readable, null>) {
  const supervisorExited = once(supervisor, 'exit')
  const firstMessage = once(supervisor.stdout, 'data')
  const exited = Promise.race([
    firstMessage.then(([line]) => String(line).trim()),
    supervisorExited.then(() => 'its supervisor ended'),
  ])
  for (const handle of [supervisor, supervisor.stdin as Socket, supervisor.stdout as Socket]) handle.unref()
  const stop = async () => {
    supervisor.ref()
    supervisor.stdin.end()
    await supervisorExited
  }
  const startProcess = (command: ProcessSpec) => supervisor.stdin.write(`${JSON.stringify(command)}\n`)
  return {died: exited, stop, again: startProcess}
}

type Endpoint = Pick<BrokerInfo, 'url' | 'username' | 'password' | 'amqpPort'>

/** For a node without statistics, whose API does not list the listeners. */
async function isOpen(port: number): Promise<boolean> {
  const socket = connect(port, '127.0.0.1')
  await once(socket, 'connect').finally(() => socket.destroy())
  return true
}

/** Returns the version of a node that accepts clients and sees all its peers; otherwise `undefined`. */
async function probeNode({amqpPort, ...endpoint}: Endpoint, size: number): Promise<string | undefined> {
  const get = async (path: string) => (await callApi(endpoint, 'GET', path)).body
  try {
    const [{listeners, rabbitmq_version: version}, nodes] = [await get('/overview'), await get('/nodes')]
    // The API responds before the node accepts clients.
    const acceptsClients = listeners?.some(({port}: {port: number}) => port === amqpPort) ?? (await isOpen(amqpPort))
    const areAllNodesRunning = nodes.filter(({running}: {running: boolean}) => running).length === size
    return acceptsClients && areAllNodesRunning ? version : undefined
  } catch {
    return undefined
  }
}

/**
 * Waits for the last boot step, which the API does not report. A node accepts clients before that step, but its peers
 * skip it when they start a new virtual host. On 3.10.8, `PUT /api/vhosts/{name}` then times out.
 */
async function awaitBoot(nodes: Broker[]): Promise<void> {
  const outcomes = await Promise.all(nodes.map((node) => node.rabbitmqctl('await_startup')))
  const failure = outcomes.find(({exitCode}) => exitCode !== 0)
  if (failure) throw new Error(`rabbitmqctl await_startup failed: ${failure.stderr}`)
}

async function start(installation: Installation, ports: NodePorts[], options: StartOptions): Promise<Cluster> {
  const {
    home,
    settings,
    commands,
    nodes,
    died: exited,
    stop,
    again: startProcess,
  } = launch(installation, ports, options)
  let failure: string | undefined
  // A broker that starts leaves this pending.
  void exited.then((reason) => {
    failure = reason
  })
  const deadline = Date.now() + startTimeoutMs
  const brokers: Broker[] = []
  for (const {node, tools, ports} of nodes) {
    const url = `http://127.0.0.1:${ports.management}`
    const amqpUrl = `amqp://${defaultUsername}:${defaultPassword}@127.0.0.1:${ports.amqp}`
    const info = {
      node,
      url,
      username: defaultUsername,
      password: defaultPassword,
      amqpUrl,
      amqpPort: ports.amqp,
      managementPort: ports.management,
    }
    while (!failure) {
      const version = await probeNode(info, nodes.length)
      if (version) {
        brokers.push(attachBroker({version, ...info, directory: home, tools}))
        break
      }
      if (Date.now() > deadline) failure = `it did not respond within ${startTimeoutMs / 1000} seconds`
      await sleep(100)
    }
  }
  const startWithVersion = (broker: Broker, version: BrokerVersion) => {
    const index = brokers.indexOf(broker)
    const {plan, tools} = locateInstallation(console.error, version).launch(settings)
    writeStockDefaults(join((settings[index] as NodeSettings).directory, 'rabbitmq.conf'), version)
    commands[index] = plan.processes.at(index - settings.length) as ProcessSpec
    Object.assign(broker, attachBroker({...broker, version, tools: tools[index] as CliTools}))
    startProcess(commands[index])
  }
  const restart = async (...killed: Broker[]) => {
    for (const broker of killed) startProcess(commands[brokers.indexOf(broker)] as ProcessSpec)
    const restartDeadline = Date.now() + startTimeoutMs
    for (const broker of brokers) {
      while (!(await probeNode(broker, brokers.length))) {
        if (Date.now() > restartDeadline) {
          const logTail = readFileSync(join(home, 'output.log'), 'utf8').split('\n').slice(-60).join('\n')
          throw new Error(`${broker.node} did not rejoin the cluster of ${brokers.length} nodes:\n${logTail}`)
        }
        await sleep(100)
      }
    }
    if (brokers.length > 1) await awaitBoot(killed.length > 0 ? killed : brokers)
  }
  if (brokers.length > 1) failure ??= await awaitBoot(brokers).then(() => undefined, String)
  const [first, ...others] = brokers
  if (first && !failure) return {nodes: [first, ...others], exited, stop, restart, startWithVersion}
  const log = readFileSync(join(home, 'output.log'), 'utf8')
  await stop()
  throw new StartError(`The broker ${basename(home)} did not start: ${failure}\n${extractFailureReason(log)}`, log)
}

class StartError extends Error {
  /** Whether another program was using one of the ports. */
  readonly isPortConflict: boolean

  constructor(message: string, log: string) {
    super(message)
    this.isPortConflict = /eaddrinuse|already.used|already in use/i.test(log)
  }
}

/** Extracts the cause of a failure from a node's log, omitting Erlang's long supervisor and crash reports. */
function extractFailureReason(log: string) {
  const [reason = ''] = log.split(/^.* {2,}(?:supervisor|crasher): /m)
  return reason.trimEnd().split('\n').slice(-40).join('\n')
}

/**
 * Starts a disposable node on free loopback ports, and resolves when it accepts clients. The node runs until `stop` is
 * called or this process exits, even by being killed.
 *
 * @throws InstallationNotFound if the version cannot be installed on this machine
 */
export async function startBroker(options: StartOptions = {}): Promise<StartedBroker> {
  const {nodes, exited, stop} = await startCluster({...options, size: 1})
  return {...nodes[0], exited, stop}
}

/**
 * Like `startBroker`, but starts several nodes that form a cluster. They share the data directory, the Erlang cookie
 * and epmd.
 */
export async function startCluster(options: StartOptions & {size: number}): Promise<Cluster> {
  const {log = console.error, pickPorts = findFreePorts, version, size} = options
  const installation = options.installation ?? locateInstallation(log, version)
  if (installation.isSingleNodeOnly && size > 1)
    throw new InstallationNotFound('No cluster to start: containers do not meet.')
  for (let attempt = 1; ; attempt++) {
    try {
      return await start(installation, await pickPorts(size), options)
    } catch (error) {
      if (attempt === 3 || !(error instanceof StartError && error.isPortConflict)) throw error
    }
  }
}

/** Adds the functions that run CLI tools to the description of a broker, which another process may have started. */
export function attachBroker(info: BrokerInfo): Broker {
  const {prefix, bin, env: baseEnv} = info.tools
  const [command, ...prefixArgs] = prefix
  const tool = async (
    name: string,
    args: string[],
    {stdin = '', env = {}}: ToolOptions = {},
  ): Promise<CommandOutcome> => {
    const assignments = Object.entries(env).map(([key, value]) => `${key}=${value}`)
    const toolArgs = [...prefixArgs, ...assignments, join(bin, name), ...args]
    // The tool gets its own process group, so that its child processes can be killed with it.
    const child = spawn(command, toolArgs, {env: baseEnv, stdio: 'pipe', detached: true})
    const killTimer = setTimeout(() => child.pid && process.kill(-child.pid, 'SIGKILL'), toolTimeoutMs)
    const output = {stdout: '', stderr: ''}
    child.stdout.setEncoding('utf8').on('data', (text) => {
      output.stdout += text
    })
    child.stderr.setEncoding('utf8').on('data', (text) => {
      output.stderr += text
    })
    // A tool that does not read stdin may exit before all input is written.
    child.stdin.on('error', () => {}).end(stdin)
    const [exitCode, signal] = await once(child, 'close').finally(() => clearTimeout(killTimer))
    if (signal) throw new Error(`${name} was terminated by ${signal}: ${output.stderr}`)
    return {...output, exitCode}
  }
  return {...info, tool, rabbitmqctl: (...args) => tool('rabbitmqctl', args)}
}
