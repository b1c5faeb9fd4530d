import {execFile} from 'node:child_process'
import {appendFileSync, readFileSync, writeFileSync} from 'node:fs'
import {delimiter, dirname, join} from 'node:path'
import amqp, {type ChannelModel} from 'amqplib'
import {expect, vi} from 'vitest'
import {shellJoin} from '../../../src/lib/shell_quote.ts'
import {callApi} from '../../helpers/broker/api.ts'
import type {Broker, Cluster} from '../../helpers/broker/index.ts'
import {findProcesses} from '../../helpers/broker/processes.ts'
import type {BrokerVersion} from '../../helpers/broker/versions.ts'
import {clusterPollOptions, runCtl} from '../../helpers/live/nodes.ts'
import {sendRequest} from '../../helpers/live/requests.ts'
import {asRmqctl, runRmqctl} from '../../helpers/live/tools.ts'

export interface Finding {
  category: string
  rule: string
  message: string
  objects: {vhost?: string; name: string}[]
  clients: {name: string}[]
  /** Empty if there is none. */
  command: string
}

/** The payloads that `fillQueue` publishes. */
export const ids = Array.from({length: 50}, (_, id) => `${id}`)

export const listNames = (findings: readonly Finding[]) =>
  findings.flatMap(({objects}) => objects.map(({name}) => name))

/** Retries an observation until its assertions hold. */
export const eventually = <T>(observe: () => Promise<T>) =>
  vi.waitFor(observe, {...clusterPollOptions, timeout: 60_000})

/**
 * Upgrades a cluster in place, to compare what `check_upgrade` predicts with what happens.
 * test/unit/operations/diagnostics/upgrade_rules.test.ts requires that every rule is passed to `predicted`, and to
 * `followAdvice` if it suggests a command.
 */
export class UpgradeFixture {
  /** The node that rmqctl and the clients use. */
  node: Broker
  /** Why the broker last closed a connection. The call that caused it only fails with "Channel ended". */
  lastConnectionError = ''
  #to = ''
  #prediction: Finding[] = []
  #connections: ChannelModel[] = []
  readonly cluster: Cluster

  constructor(cluster: Cluster) {
    this.cluster = cluster
    this.node = cluster.nodes[0]
  }

  async check(to = this.#to, ...flags: string[]) {
    const outcome = await runRmqctl(this.node, ['check_upgrade', to, '--formatter', 'json', ...flags], asRmqctl)
    expect(outcome.stdout, outcome.stderr).not.toBe('')
    return {...outcome, findings: JSON.parse(outcome.stdout).findings as Finding[]}
  }

  /** Returns the current findings of a rule. */
  async find(rule: string): Promise<Finding[]> {
    return (await this.check()).findings.filter((finding) => finding.rule === rule)
  }

  /** Records the findings for an upgrade, as soon as the statistics show what the given rules need. */
  predict(to: string, ...rules: string[]) {
    this.#to = to
    return eventually(async () => {
      const outcome = await this.check()
      expect(outcome.findings.map(({rule}) => rule)).toEqual(expect.arrayContaining(rules))
      this.#prediction = outcome.findings
      return outcome
    })
  }

  /** Returns what a rule found in the last call of `predict`. Fails if that was nothing. */
  predicted(rule: string): [Finding, ...Finding[]] {
    const [first, ...others] = this.#prediction.filter((finding) => finding.rule === rule)
    return first ? [first, ...others] : expect.fail(`${rule} was not predicted`)
  }

  /** Runs the commands that a rule suggested in a shell, exactly as printed. Returns their output. */
  async followAdvice(rule: string, vhost?: string): Promise<string> {
    const findings = this.predicted(rule).filter(
      ({objects}) => vhost === undefined || (objects[0]?.vhost ?? objects[0]?.name) === vhost,
    )
    const commands = new Set(findings.flatMap(({command}) => command || []))
    expect(commands.size).toBeGreaterThan(0)
    let output = ''
    for (const command of commands) output += await this.runInShell(command)
    return output
  }

  /** Runs a command line that must succeed, and returns its stdout. */
  runInShell(command: string, extraEnv: Record<string, string> = {}): Promise<string> {
    const PATH = [dirname(asRmqctl.link), dirname(process.execPath), process.env.PATH].join(delimiter)
    const env = {PATH, XDG_CONFIG_HOME: '/nonexistent', RMQCTL_URL: this.node.url, ...extraEnv}
    return new Promise((resolve, reject) =>
      execFile('sh', ['-c', command], {env}, (error, stdout, stderr) =>
        error ? reject(new Error(`${command} exited with ${error.code}: ${stdout}${stderr}`)) : resolve(stdout),
      ),
    )
  }

  /** Sends a request that must succeed. */
  request(method: string, path: string, body?: unknown) {
    return sendRequest(this.node, method, path, body)
  }

  /** Creates a user whose password `openChannel` knows. */
  async addUser(name: string, vhost: string, permissions: object = {}): Promise<void> {
    await this.request('PUT', `/users/${name}`, {password: 's3cret', tags: ''})
    await this.request('PUT', `/permissions/${vhost}/${name}`, {
      configure: '.*',
      write: '.*',
      read: '.*',
      ...permissions,
    })
  }

  /** Opens a connection that is named after its user, and one channel. Errors show as rejections. */
  async openChannel(vhost: string, {user = 'guest', query = '', product = 'amqplib'} = {}) {
    const connection = await amqp.connect(`${this.node.amqpUrl}/${vhost}${query}`, {
      credentials: amqp.credentials.plain(user, user === 'guest' ? 'guest' : 's3cret'),
      clientProperties: {connection_name: user, product},
      noDelay: true,
    })
    this.#connections.push(
      connection.on('error', ({message}) => {
        this.lastConnectionError = message
      }),
    )
    const channel = await connection.createConfirmChannel()
    return channel.on('error', () => {})
  }

  async closeConnections(): Promise<void> {
    for (const connection of this.#connections.splice(0)) await connection.close().catch(() => {})
  }

  /** Adds lines to the node's rabbitmq.conf. They take effect at its next start. */
  addSettings(node: Broker, ...lines: string[]): void {
    appendFileSync(configFileOf(node), `${lines.join('\n')}\n`)
  }

  removeSettings(node: Broker, ...lines: string[]): void {
    const remaining = readFileSync(configFileOf(node), 'utf8')
      .split('\n')
      .filter((line) => !lines.includes(line))
    writeFileSync(configFileOf(node), remaining.join('\n'))
  }

  /** Changes the type of a node with the commands that the rule `ram-nodes` names. */
  async changeNodeType({node, tools: {prefix, bin, env}}: Broker, type: 'disc' | 'ram'): Promise<void> {
    const assignments = Object.entries({...env, PATH: `${bin}${delimiter}${env.PATH}`}).map((entry) => entry.join('='))
    for (const command of ['stop_app', `change_cluster_node_type ${type}`, 'start_app'])
      await this.runInShell(`rmqctl -n ${node} ${command}`, {RMQCTL_VIA: shellJoin([...prefix, ...assignments])})
  }

  async stop(node: Broker): Promise<void> {
    await runCtl(node, 'shutdown')
  }

  /**
   * Starts a stopped node with a version, on the same data.
   *
   * @returns `started`, or the output of a node that has failed to boot
   */
  async boot(node: Broker, version: BrokerVersion): Promise<string> {
    const readLog = () => readFileSync(join(node.directory, 'output.log'), 'utf8')
    const offset = readLog().length
    const otherPids = findProcesses(directoryOf(node))
    this.cluster.startWithVersion(node, version)
    const hasExited = () =>
      readLog().length > offset && findProcesses(directoryOf(node)).every((pid) => otherPids.includes(pid))
    const isServing = () =>
      callApi(node, 'GET', '/whoami').then(
        ({status}) => status === 200,
        () => false,
      )
    await vi.waitFor(
      async () => expect(hasExited() || (await isServing()), readLog().slice(offset, offset + 2000)).toBe(true),
      clusterPollOptions,
    )
    if (!hasExited() && (await node.rabbitmqctl('await_startup')).exitCode === 0) return 'started'
    await vi.waitUntil(hasExited, clusterPollOptions)
    return readLog().slice(offset)
  }

  /** Restarts running nodes with a version, one after the other. */
  async upgrade(version: BrokerVersion, ...nodes: Broker[]): Promise<void> {
    for (const node of nodes) {
      await this.stop(node)
      expect(await this.boot(node, version)).toBe('started')
    }
  }

  async end(): Promise<void> {
    await this.closeConnections()
    await this.cluster.stop()
  }
}

const directoryOf = ({directory, node}: Broker) => join(directory, node.replace(/@.*/, ''))

const configFileOf = (node: Broker) => join(directoryOf(node), 'rabbitmq.conf')
