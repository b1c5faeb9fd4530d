import {type ChildProcessByStdio, spawn} from 'node:child_process'
import {randomBytes} from 'node:crypto'
import {once} from 'node:events'
import {mkdirSync, mkdtempSync, readFileSync, writeFileSync} from 'node:fs'
import type {Socket} from 'node:net'
import {tmpdir} from 'node:os'
import {basename, join} from 'node:path'
import type {Readable, Writable} from 'node:stream'
import {setTimeout as sleep} from 'node:timers/promises'
import {fileURLToPath} from 'node:url'
import {api} from './api.js'
import {locate, NoInstallation} from './locate.js'
import type {Say} from './machine.js'
import type {Command, Installation, Nodes, Ports, Settings, Tools} from './plan.js'
import {freePorts} from './ports.js'
import type {Release} from './releases.js'

/** Describes a running node. It is plain data, so another process can use it. */
export interface BrokerInfo {
  /** such as `3.10.8` */
  release: string
  /** such as `rmqctl-x7f3Qa-1@localhost` */
  node: string
  /** the URL of the management API, without credentials */
  url: string
  username: string
  password: string
  /** with credentials */
  amqpUrl: string
  amqpPort: number
  managementPort: number
  /** the data folder, which the nodes of a cluster share */
  folder: string
  tools: Tools
}

export interface ToolOptions {
  stdin?: string
  env?: Record<string, string>
}

export interface Outcome {
  stdout: string
  stderr: string
  exitCode: number
}

export interface Broker extends BrokerInfo {
  /** whether it outlives the test file */
  isShared?: boolean
  /** Runs the release's own rabbitmqctl on this node. */
  rabbitmqctl(...args: string[]): Promise<Outcome>
  /** Runs another tool of the release, such as rabbitmq-diagnostics. */
  tool(name: string, args: string[], options?: ToolOptions): Promise<Outcome>
}

interface Started {
  /** Resolves when a node has ended, with the end of its log. */
  died: Promise<string>
  /** Stops the nodes and their epmd, and removes the data folder. */
  stop(): Promise<void>
}

export interface StartedBroker extends Broker, Started {}

export interface Cluster extends Started {
  nodes: [Broker, ...Broker[]]
  /** Starts killed nodes again, and resolves when all nodes of the cluster accept clients and see each other. */
  revive(...killed: Broker[]): Promise<void>
  /**
   * Starts a node whose process has ended, with another version and the same data: an upgrade in place. It does not wait.
   * The node's `release` and tools are those of the new version afterwards.
   */
  startAs(node: Broker, release: Release): void
}

export interface StartOptions {
  /** default: any supported version */
  release?: Release
  /** lines for rabbitmq.conf, which follow those of the harness */
  config?: string[]
  /** whether statistics refresh at RabbitMQ's default interval of five seconds, instead of twice a second */
  hasDefaultIntervals?: boolean
  /** more plugins to enable, if the installation has them */
  plugins?: string[]
  /** prints messages about slow or permanent steps, such as an installation */
  say?: Say
  installation?: Installation
  pickPorts?: (size: number) => Promise<Ports[]>
}

export const username = 'guest'
export const password = 'guest'
const startTimeoutMs = 240_000
const toolTimeoutMs = 200_000

export const plugins = [
  'rabbitmq_management',
  'rabbitmq_shovel',
  'rabbitmq_shovel_management',
  'rabbitmq_federation',
  'rabbitmq_federation_management',
  'rabbitmq_stream',
  'rabbitmq_stream_management',
]

const fastStatistics = [
  'collect_statistics_interval = 500',
  // The broker takes counters from samples. By default there is one in five seconds.
  ...['global', 'basic', 'detailed'].map((kind) => `management.sample_retention_policies.${kind}.minute = 1`),
]

const fastTicks = '[{rabbit, [{quorum_tick_interval, 500}, {stream_tick_interval, 500}]}].\n'

/** Makes the lines for the rabbitmq.conf of a node. */
export const configuration = (address: string, ports: Ports, hasDefaultIntervals = false) => [
  `listeners.tcp.default = ${address}:${ports.amqp}`,
  `management.tcp.ip = ${address}`,
  `management.tcp.port = ${ports.management}`,
  `stream.listeners.tcp.default = ${address}:${ports.stream}`,
  'loopback_users = none',
  ...(hasDefaultIntervals ? [] : fastStatistics),
  'disk_free_limit.absolute = 1MB',
]

/** Nodes with this setting form a cluster when they boot. */
const cluster = (nodes: Nodes) => [
  'cluster_formation.peer_discovery_backend = classic_config',
  ...nodes.map(({node}, i) => `cluster_formation.classic_config.nodes.${i + 1} = ${node}`),
]

/**
 * Writes a new data folder and starts its keeper. There must be no `await` between the two, or a crash would leave the
 * folder.
 */
function launch({listen, plugins: available, launch}: Installation, ports: Ports[], options: StartOptions) {
  const {config = [], plugins: more = [], hasDefaultIntervals} = options
  const home = mkdtempSync(join(tmpdir(), 'rmqctl-'))
  const nodes = ports.map((ports, i): Settings => {
    const name = `${basename(home)}-${i + 1}`
    return {node: `${name}@localhost`, home, folder: join(home, name), ports}
  }) as Nodes
  const {plan, tools} = launch(nodes)
  const write = (name: string, text: string, mode = 0o644) => writeFileSync(join(home, name), text, {mode})
  write('plan.json', JSON.stringify(plan), 0o600)
  write('.erlang.cookie', randomBytes(20).toString('hex'), 0o400)
  for (const {folder, ports} of nodes) {
    const own = [
      ...configuration(listen, ports, hasDefaultIntervals),
      ...(nodes.length > 1 ? cluster(nodes) : []),
      ...config,
    ]
    const name = basename(folder)
    mkdirSync(folder)
    write(`${name}/rabbitmq.conf`, `${own.join('\n')}\n`)
    write(`${name}/advanced.config`, hasDefaultIntervals ? '[].\n' : fastTicks)
    const enabled = [...plugins, ...more].filter((plugin) => available?.includes(plugin) ?? true)
    write(`${name}/enabled_plugins`, `[${enabled.join(',')}].\n`)
  }
  const keeper = spawn(process.execPath, [fileURLToPath(new URL('keeper.js', import.meta.url)), home], {
    cwd: home,
    detached: true,
    env: {},
    stdio: ['pipe', 'pipe', 'ignore'],
  })
  return {
    home,
    settings: nodes,
    // The last processes of a plan are its nodes.
    commands: plan.processes.slice(-nodes.length) as Command[],
    nodes: nodes.map((node, i) => ({...node, tools: tools[i] as Tools})),
    ...supervise(keeper),
  }
}

/** Waits for the keeper's messages. The broker does not keep this process running; it ends with it. */
export function supervise(keeper: ChildProcessByStdio<Writable, Readable, null>) {
  const exited = once(keeper, 'exit')
  const news = once(keeper.stdout, 'data')
  const died = Promise.race([news.then(([line]) => String(line).trim()), exited.then(() => 'its keeper ended')])
  for (const handle of [keeper, keeper.stdin as Socket, keeper.stdout as Socket]) handle.unref()
  const stop = async () => {
    keeper.ref()
    keeper.stdin.end()
    await exited
  }
  const again = (command: Command) => keeper.stdin.write(`${JSON.stringify(command)}\n`)
  return {died, stop, again}
}

type Endpoint = Pick<BrokerInfo, 'url' | 'username' | 'password' | 'amqpPort'>

/** Returns the release of a node if it accepts clients and sees all others. */
async function answers({amqpPort, ...endpoint}: Endpoint, size: number): Promise<string | undefined> {
  const get = async (path: string) => (await api(endpoint, 'GET', path)).body
  try {
    const [{listeners, rabbitmq_version: release}, nodes] = [await get('/overview'), await get('/nodes')]
    // The API answers before the node accepts clients.
    const takesClients = listeners.some(({port}: {port: number}) => port === amqpPort)
    const isWhole = nodes.filter(({running}: {running: boolean}) => running).length === size
    return takesClients && isWhole ? release : undefined
  } catch {
    return undefined
  }
}

/**
 * Waits for the last step of the boot, which the API does not show. A node accepts clients before that step, but its peers
 * leave it out when they start a new virtual host. On 3.10.8, `PUT /api/vhosts/NAME` then times out.
 */
async function awaitBoot(nodes: Broker[]): Promise<void> {
  if (nodes.length === 1) return
  const outcomes = await Promise.all(nodes.map((node) => node.rabbitmqctl('await_startup')))
  const failure = outcomes.find(({exitCode}) => exitCode !== 0)
  if (failure) throw new Error(`rabbitmqctl await_startup failed: ${failure.stderr}`)
}

async function start(installation: Installation, ports: Ports[], options: StartOptions): Promise<Cluster> {
  const {home, settings, commands, nodes, died, stop, again} = launch(installation, ports, options)
  let trouble: string | undefined
  died.then((how) => {
    trouble = how
  })
  const deadline = Date.now() + startTimeoutMs
  const brokers: Broker[] = []
  for (const {node, tools, ports} of nodes) {
    const url = `http://127.0.0.1:${ports.management}`
    const amqpUrl = `amqp://${username}:${password}@127.0.0.1:${ports.amqp}`
    const info = {node, url, username, password, amqpUrl, amqpPort: ports.amqp, managementPort: ports.management}
    while (!trouble) {
      const release = await answers(info, nodes.length)
      if (release) {
        brokers.push(connect({release, ...info, folder: home, tools}))
        break
      }
      if (Date.now() > deadline) trouble = `it did not answer within ${startTimeoutMs / 1000} seconds`
      await sleep(100)
    }
  }
  const startAs = (broker: Broker, release: Release) => {
    const index = brokers.indexOf(broker)
    const {plan, tools} = locate(console.error, release).launch(settings)
    commands[index] = plan.processes.at(index - settings.length) as Command
    Object.assign(broker, connect({...broker, release, tools: tools[index] as Tools}))
    again(commands[index])
  }
  const revive = async (...killed: Broker[]) => {
    for (const broker of killed) again(commands[brokers.indexOf(broker)] as Command)
    const limit = Date.now() + startTimeoutMs
    for (const broker of brokers) {
      while (!(await answers(broker, brokers.length))) {
        if (Date.now() > limit) throw new Error(`${broker.node} was not one of ${brokers.length} nodes again`)
        await sleep(100)
      }
    }
    await awaitBoot(brokers)
  }
  trouble ??= await awaitBoot(brokers).then(() => undefined, String)
  const [first, ...others] = brokers
  if (first && !trouble) return {nodes: [first, ...others], died, stop, revive, startAs}
  const log = readFileSync(join(home, 'output.log'), 'utf8')
  await stop()
  throw new StartError(`The broker ${basename(home)} did not start: ${trouble}\n${lastWords(log)}`, log)
}

class StartError extends Error {
  /** whether another program has taken one of the ports */
  readonly isCollision: boolean

  constructor(message: string, log: string) {
    super(message)
    this.isCollision = /eaddrinuse|already.used|already in use/i.test(log)
  }
}

/** Finds the reason in the log of a node, without Erlang's long reports on the processes that ended with it. */
function lastWords(log: string) {
  const [reason = ''] = log.split(/^.* {2,}(?:supervisor|crasher): /m)
  return reason.trimEnd().split('\n').slice(-40).join('\n')
}

/**
 * Starts a throwaway node on free loopback ports, and returns when it accepts clients. The node ends with `stop`, or with
 * this process, even if that is killed.
 *
 * @throws NoInstallation if the release cannot be installed on this machine
 */
export async function startBroker(options: StartOptions = {}): Promise<StartedBroker> {
  const {nodes, died, stop} = await startCluster({...options, size: 1})
  return {...nodes[0], died, stop}
}

/** Starts several nodes that form a cluster, as `startBroker` starts one. They share data folder, cookie and epmd. */
export async function startCluster(options: StartOptions & {size: number}): Promise<Cluster> {
  const {say = console.error, pickPorts = freePorts, release, size} = options
  const installation = options.installation ?? locate(say, release)
  if (installation.isSingle && size > 1) throw new NoInstallation('No cluster to start: containers do not meet.')
  for (let attempt = 1; ; attempt++) {
    try {
      return await start(installation, await pickPorts(size), options)
    } catch (error) {
      if (attempt === 3 || !(error instanceof StartError && error.isCollision)) throw error
    }
  }
}

/** Connects to a broker that another process has started. */
export function connect(info: BrokerInfo): Broker {
  const {prefix, bin, env: base} = info.tools
  const [command, ...before] = prefix
  const tool = async (name: string, args: string[], {stdin = '', env = {}}: ToolOptions = {}): Promise<Outcome> => {
    const settings = Object.entries(env).map(([key, value]) => `${key}=${value}`)
    const words = [...before, ...settings, join(bin, name), ...args]
    // The tool gets its own process group, so that programs that it starts can be killed with it.
    const child = spawn(command, words, {env: base, stdio: 'pipe', detached: true})
    const limit = setTimeout(() => child.pid && process.kill(-child.pid, 'SIGKILL'), toolTimeoutMs)
    const output = {stdout: '', stderr: ''}
    child.stdout.setEncoding('utf8').on('data', (text) => {
      output.stdout += text
    })
    child.stderr.setEncoding('utf8').on('data', (text) => {
      output.stderr += text
    })
    // A tool that does not read stdin may end before all of it is written.
    child.stdin.on('error', () => {}).end(stdin)
    const [exitCode, signal] = await once(child, 'close').finally(() => clearTimeout(limit))
    if (signal) throw new Error(`${name} ended by ${signal}: ${output.stderr}`)
    return {...output, exitCode}
  }
  return {...info, tool, rabbitmqctl: (...args) => tool('rabbitmqctl', args)}
}
