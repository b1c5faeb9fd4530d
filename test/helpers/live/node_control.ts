import {existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync} from 'node:fs'
import {tmpdir} from 'node:os'
import {join} from 'node:path'
import {text} from 'node:stream/consumers'

import {poll} from '../../../src/lib/poll.ts'
import type {Broker, Cluster} from '../broker/index.ts'
import {type BrokerVersion, matchesVersion, matrixVersions} from '../broker/versions.ts'
import {Servers} from '../servers.ts'

export type NodeAction = 'restart' | 'stop' | 'start' | 'install' | 'upgrade' | 'drain' | 'revive'

/** Runs instead of an action, which it can call as `proceed`. If it throws, the program exits with 1. */
export type Override = (proceed: () => Promise<void>) => unknown

/** The remote commands that the program understands. The group is a version. */
const commandPatterns: [NodeAction, RegExp][] = [
  ['restart', /^systemctl restart rabbitmq-server$/],
  ['stop', /^systemctl stop rabbitmq-server$/],
  ['start', /^systemctl start rabbitmq-server$/],
  ['install', /^apt-get install --yes '?rabbitmq-server=(\d+(?:\.\d+)+)/],
  ['upgrade', /^upgrade (\S+)$/],
  ['drain', /^rabbitmq-upgrade drain\b/],
  ['revive', /^rabbitmq-upgrade revive\b/],
]

/**
 * A fake `ssh` for `--exec` and `--via`: `ssh NODE-OR-HOST COMMAND…` asks this process to act on a node of a test
 * cluster. A start returns before the node has booted.
 */
export class NodeControl {
  /** The directory of the program `ssh`, for `PATH`. */
  readonly bin = mkdtempSync(join(tmpdir(), 'node-control-'))
  /** The requested actions in order, including overridden ones. */
  readonly calls: {action: NodeAction; node: string}[] = []
  readonly #program = join(this.bin, 'ssh')
  /** The value of `--exec` that restarts a node. */
  readonly restartTemplate = `${this.#program} {node} systemctl restart rabbitmq-server`
  /** The value of `--via`, for draining and reviving. */
  readonly viaTemplate = `${this.#program} {node} {command}`
  readonly #servers = new Servers()
  readonly #overrides = new Map<string, Override>()
  readonly #installedVersions = new Map<Broker, BrokerVersion>()
  readonly #running = new Set<Promise<unknown>>()
  readonly #cluster: Cluster

  private constructor(cluster: Cluster) {
    this.#cluster = cluster
  }

  /** The caller must call `close`. */
  static async start(cluster: Cluster): Promise<NodeControl> {
    const control = new NodeControl(cluster)
    const port = await control.#servers.http(async (request, response) => {
      const result = text(request)
        .then((line) => control.#handle(line))
        .then(
          () => response.end(),
          (error) => response.writeHead(500).end(`${error}\n`),
        )
      control.#running.add(result)
      await result
      control.#running.delete(result)
    })
    writeFileSync(control.#program, buildProgram(port), {mode: 0o755})
    return control
  }

  /** Returns the value of `--exec` that restarts a node with another version. */
  upgradeTemplate = (version: BrokerVersion) => `${this.#program} {node} upgrade ${version}`

  /** Replaces an action on a node until `reset`. */
  override(node: Broker, action: NodeAction, override: Override): void {
    this.#overrides.set(`${action} ${node.node}`, override)
  }

  /** Waits for the actions in progress, which outlive a killed rmqctl. Then forgets the calls and the overrides. */
  async reset(): Promise<void> {
    await Promise.all(this.#running)
    this.calls.length = 0
    this.#overrides.clear()
  }

  async close(): Promise<void> {
    await this.#servers.close()
    rmSync(this.bin, {recursive: true, force: true})
  }

  /** Performs an action without recording it. Stopping a stopped node and starting a running one do nothing. */
  async perform(node: Broker, action: NodeAction, version?: BrokerVersion): Promise<void> {
    if (version) this.#installedVersions.set(node, version)
    if (action === 'drain' || action === 'revive') await runTool(node, 'rabbitmq-upgrade', action)
    if (action === 'stop' || action === 'restart' || action === 'upgrade') await stopNode(node)
    if (action === 'start' || action === 'restart' || action === 'upgrade') await this.#startNode(node)
  }

  async #startNode(node: Broker): Promise<void> {
    if (findRunningPid(node)) return
    this.#cluster.startWithVersion(node, this.#installedVersions.get(node) ?? findInstalledVersion(node))
    await waitUntil(`${node.node} to start`, () => findRunningPid(node) !== undefined)
  }

  async #handle(line: string): Promise<void> {
    const [, target = '', command = ''] = /^(\S+) (?:sudo )?(.*)$/.exec(line) ?? []
    const node = this.#cluster.nodes.find(({node}) => node === target || node.endsWith(`@${target}`))
    const [action, pattern] = commandPatterns.find(([, pattern]) => pattern.test(command)) ?? []
    if (!node || !action) throw new Error(`unexpected command: ${line}`)
    this.calls.push({action, node: node.node})
    const proceed = () => this.perform(node, action, pattern?.exec(command)?.[1])
    const override = this.#overrides.get(`${action} ${node.node}`)
    await (override ? override(proceed) : proceed())
  }
}

/** Unlike `vi.waitUntil`, this also works outside vitest, as in the chaos suite. */
async function waitUntil(description: string, isMet: () => boolean): Promise<void> {
  if (!(await poll(async () => isMet(), {until: Boolean, intervalMs: 100, timeoutMs: 120_000})))
    throw new Error(`timed out waiting for ${description}`)
}

/** Unlike `fetch`, `http.request` waits for a response without a time limit. */
const buildProgram = (port: number) => `#!${process.execPath}
require('node:http')
  .request('http://127.0.0.1:${port}', {method: 'POST', agent: false}, (response) => {
    response.pipe(process.stderr)
    process.exitCode = response.statusCode === 200 ? 0 : 1
  })
  .end(process.argv.slice(2).join(' '))
`

/** The harness knows 4.3 by its series, and all other versions in full. */
const findInstalledVersion = ({version: brokerVersion}: Broker): BrokerVersion =>
  matrixVersions.find((version) => matchesVersion(version, brokerVersion)) ?? brokerVersion

/** Returns the OS process ID of a node from its PID file, or `undefined` if it is not running. It may be frozen. */
export function findRunningPid({directory, node}: Broker): number | undefined {
  try {
    const pid = Number(readFileSync(join(directory, node.replace(/@.*/, ''), 'mnesia', `${node}.pid`), 'utf8'))
    return pid > 0 && existsSync(`/proc/${pid}`) ? pid : undefined
  } catch {
    return undefined
  }
}

async function stopNode(node: Broker): Promise<void> {
  const pid = findRunningPid(node)
  if (!pid) return
  await runTool(node, 'rabbitmqctl', 'stop')
  await waitUntil(`${node.node} to exit`, () => !existsSync(`/proc/${pid}`))
}

async function runTool(node: Broker, tool: string, command: string): Promise<void> {
  const {exitCode, stderr} = await node.tool(tool, [command])
  if (exitCode !== 0) throw new Error(`${tool} ${command} exited with ${exitCode}: ${stderr}`)
}
