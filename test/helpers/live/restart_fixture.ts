import {once} from 'node:events'

import {expect, vi} from 'vitest'

import {type Broker, type Cluster, startCluster} from '../broker/index.ts'
import type {BrokerVersion} from '../broker/versions.ts'
import {type NodeAction, NodeControl} from './node_control.ts'
import {sendRequest} from './requests.ts'
import {asRmqctl, runRmqctlInNewProcess, spawnRmqctl} from './tools.ts'
import {Workload} from './workload.ts'

interface RunOptions {
  /** Default: the URLs of all nodes. */
  url?: string
  /** Default: a command that restarts the node. */
  exec?: string
  hasVia?: boolean
  env?: Record<string, string>
}

/** Polling options for what takes up to the restart of a node. */
export const restartPollOptions = {timeout: 240_000, interval: 250}

/** Three nodes with default settings on the hosts `mq1` to `mq3`, and the means to run `rolling_restart` on them. */
export class RestartFixture {
  readonly nodes: [Broker, Broker, Broker]
  /** The management URLs of all nodes, as the value of `RMQCTL_URL`. */
  readonly urls: string
  readonly #workloads: Workload[] = []
  readonly cluster: Cluster
  readonly control: NodeControl

  private constructor(cluster: Cluster, control: NodeControl) {
    this.cluster = cluster
    this.control = control
    this.nodes = cluster.nodes as [Broker, Broker, Broker]
    this.urls = cluster.nodes.map(({url}) => url).join()
  }

  /** The caller must call `close`. */
  static async start(version: BrokerVersion): Promise<RestartFixture> {
    const cluster = await startCluster({size: 3, version, hasDefaultIntervals: true, hasHostNames: true})
    return new RestartFixture(cluster, await NodeControl.start(cluster))
  }

  async close(): Promise<void> {
    await Promise.all(this.#workloads.map((workload) => workload.stop()))
    await this.control.close()
    await this.cluster.stop()
  }

  /** Declares a durable queue in the virtual host `/`, with its leader on `node`. */
  async declareQueue(node: Broker, name: string, type: string, args: object = {}): Promise<void> {
    await sendRequest(node, 'PUT', `/queues/%2F/${name}`, {durable: true, arguments: {'x-queue-type': type, ...args}})
  }

  /** Declares a queue of each type, named after it, and starts a publisher and a consumer for each. */
  async startLoad(...types: string[]): Promise<void> {
    for (const type of types) {
      await this.declareQueue(this.nodes[0], type, type)
      await this.addWorkload(type, type === 'stream').start()
    }
  }

  /** Returns idle clients for a queue. `expectNoLoss` counts their messages. */
  addWorkload(queue: string, isStream = false): Workload {
    const workload = new Workload({nodes: this.nodes, vhost: '/', queue, isStream, intervalMs: 100})
    this.#workloads.push(workload)
    return workload
  }

  /** Ends the load, and expects that every confirmed message was delivered. */
  async expectNoLoss(): Promise<void> {
    const reports = await Promise.all(this.#workloads.map((workload) => workload.finish()))
    expect(reports.flatMap(({missing}) => missing)).toEqual([])
  }

  /** Runs `rolling_restart --yes` in a process that shares no files with earlier runs, as on another machine. */
  run(args: string[] = [], options: RunOptions = {}) {
    return runRmqctlInNewProcess(...this.#buildInvocation(args, options))
  }

  /** Like `run`, with `--formatter json`. `statuses` has those of mq1, mq2 and mq3. */
  async runJson(args: string[] = [], options: RunOptions = {}) {
    const {exitCode, stdout, stderr} = await this.run([...args, '--formatter', 'json'], options)
    expect(stdout, stderr).not.toBe('')
    const report: {status: string; nodes: {name: string; status: string; version: string}[]} = JSON.parse(stdout)
    const statuses = this.nodes.map(({node}) => report.nodes.find(({name}) => name === node)?.status)
    return {exitCode, stderr, report, statuses}
  }

  /** Like `run`, for a test that watches the output or kills the process. */
  spawn(args: string[] = [], options: RunOptions = {}) {
    const child = spawnRmqctl(...this.#buildInvocation(args, options))
    // The command of a killed run keeps its pipes open, so `close` would come too late.
    const run = {output: '', exited: once(child, 'exit').then(([code]) => code), kill: () => child.kill('SIGKILL')}
    for (const stream of [child.stdout, child.stderr]) stream.on('data', (chunk) => (run.output += chunk))
    return run
  }

  /** Expects exit code 2 for the given reason, and that no command was run, not even a drain. */
  async expectRefusal(reason: RegExp | string, args: string[] = [], options: RunOptions = {}): Promise<void> {
    const calls = this.listCalls()
    const {exitCode, stdout, stderr} = await this.run(args, {hasVia: true, ...options})
    expect(exitCode, stdout + stderr).toBe(2)
    expect(stderr).toMatch(reason)
    expect(this.listCalls()).toEqual(calls)
  }

  /** Waits until a dry run finds nothing to refuse. */
  async awaitAccepted(args: string[] = []): Promise<void> {
    await vi.waitFor(
      async () => {
        const {exitCode, stderr} = await this.run(['--dry-run', ...args])
        expect(exitCode, stderr).toBe(0)
      },
      {...restartPollOptions, interval: 1000},
    )
  }

  /** Makes the operator's command exit with 1 for a node, without touching it. */
  failCommand(node: Broker, action: NodeAction = 'restart'): void {
    this.control.override(node, action, () => Promise.reject(new Error('Permission denied (publickey).')))
  }

  /** Lists the commands that were run since `control.reset`, such as `drain mq1`. */
  listCalls = (): string[] => this.control.calls.map(({action, node}) => `${action} ${node.replace(/.*@/, '')}`)

  /** Lists the names of the global parameters in which rmqctl stores progress. */
  async listJournals(node = this.nodes[0]): Promise<string[]> {
    const parameters: {name: string}[] = await sendRequest(node, 'GET', '/global-parameters')
    return parameters.map(({name}) => name).filter((name) => name.startsWith('rmqctl-'))
  }

  #buildInvocation(args: string[], options: RunOptions): Parameters<typeof spawnRmqctl> {
    const {url = this.urls, exec = this.control.restartTemplate, hasVia, env = {}} = options
    const via = hasVia ? ['--via', this.control.viaTemplate] : []
    return [{...this.nodes[0], url}, ['rolling_restart', '--exec', exec, ...via, '--yes', ...args], {...asRmqctl, env}]
  }
}
