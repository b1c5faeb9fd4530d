import {existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync} from 'node:fs'
import {tmpdir} from 'node:os'
import {join} from 'node:path'
import {onTestFinished} from 'vitest'
import {notFound} from './management.ts'
import {fakeServers} from './nock_bridge.ts'

type Fields = Record<string, unknown>
type Reply = [status: number, body?: object]

export interface FakeNode {
  name: string
  version: string
  pid: number
  /** By `Date.now`. In the future, the node is still down. */
  startedAt: number
  isDrained: boolean
  partitions: string[]
}

/** The time from a restart until the node is running, and again until it accepts clients. */
export const bootMs = 4000

/**
 * A stateful mock of the management API of nodes `rabbit@mq1` and so on, at `http://mq1:15672`. It needs `useFakeClock`.
 * `program` logs its arguments, and the mock acts on them before the next request.
 */
export class FakeCluster {
  readonly nodes: FakeNode[]
  erlangVersion = '27.3'
  queues: Fields[] = []
  alarms: {node: string; resource: string}[] = []
  policies: Fields[] = []
  featureFlags: Fields[] = []
  readonly globalParameters = new Map<string, Fields>()
  readonly users = new Map<string, Fields>()
  /** What has happened, such as `restart mq1`, `drain mq1`, `sync orders` or `rebalance`. */
  readonly #events: string[] = []
  /** Replaces what a restart does to a node. */
  onRestart = (node: FakeNode): unknown => this.restart(node)
  /** Runs before each request, such as `GET /nodes`. A returned reply replaces the response. */
  onRequest: (request: string, node: FakeNode) => Reply | undefined = () => undefined
  readonly #directory = mkdtempSync(join(tmpdir(), 'fake-cluster-'))
  /** Usage: `program NODE restart`, or `program NODE rabbitmq-upgrade drain …`. */
  readonly program = join(this.#directory, 'node')
  #handledCallCount = 0

  constructor(version = '4.2.5', size = 3) {
    const startedAt = Date.now() - 7 * 24 * 3_600_000
    this.nodes = Array.from({length: size}, (_, i) => ({
      name: `rabbit@mq${i + 1}`,
      version,
      pid: 100,
      startedAt,
      isDrained: false,
      partitions: [],
    }))
    const script = 'call="${3:-$2} ${1#*@}"\ntest -e "$0 fails $call" && exit 1\necho "$call" >>"$0.log"'
    writeFileSync(this.program, `#!/bin/sh\n${script}\n`, {mode: 0o755})
    onTestFinished(() => rmSync(this.#directory, {recursive: true}))
    for (const [index, node] of this.nodes.entries())
      fakeServers.set(`http://mq${index + 1}:15672`, (method, url, body) => {
        this.#handleCalls()
        // A node that is shutting down or drained has no management listener, so a reverse proxy responds.
        return !isRunning(node) || node.isDrained ? [502, 'Bad Gateway'] : this.#handle(node, method, url, body)
      })
  }

  get events(): string[] {
    this.#handleCalls()
    return this.#events
  }

  node = (host: string) => this.nodes.find(({name}) => name === `rabbit@${host}`) as FakeNode

  /** Makes a call of the program fail, such as `restart mq2`, until the returned function is called. */
  failAt(call: string): () => void {
    writeFileSync(`${this.program} fails ${call}`, '')
    return () => rmSync(`${this.program} fails ${call}`)
  }

  restart(node: FakeNode, changes: Partial<FakeNode> = {}): void {
    Object.assign(node, {pid: node.pid + 1, startedAt: Date.now() + bootMs, isDrained: false}, changes)
  }

  stop = (node: FakeNode) => this.restart(node, {startedAt: Number.POSITIVE_INFINITY})

  /** Adds a durable queue on `mq1`, with members on all nodes if its type has members. Fields may be getters. */
  addQueue(name: string, type: string, fields: Fields = {}): Fields {
    const all = this.nodes.map((node) => node.name)
    const counts = {messages: 0, messages_persistent: 0, message_bytes: 0, message_bytes_persistent: 0, consumers: 0}
    const queue = {name, vhost: '/', type, node: all[0], state: 'running', durable: true, arguments: {}, ...counts}
    if (type !== 'classic') Object.assign(queue, {leader: all[0], members: all, online: all})
    this.queues.push(Object.defineProperties(queue, Object.getOwnPropertyDescriptors(fields)))
    return queue
  }

  #handleCalls(): void {
    const calls = existsSync(`${this.program}.log`)
      ? readFileSync(`${this.program}.log`, 'utf8').split('\n').slice(0, -1)
      : []
    for (const call of calls.slice(this.#handledCallCount)) {
      const [action, host = ''] = call.split(' ')
      this.#handledCallCount++
      this.#events.push(call)
      if (action === 'restart') this.onRestart(this.node(host))
      else this.node(host).isDrained = action === 'drain'
    }
  }

  #handle(node: FakeNode, method: string, url: URL, body: Fields): Reply {
    const path = url.pathname.replace(/^\/api|\/%2F(?=\/|$)/g, '')
    const reply = this.onRequest(`${method} ${path}`, node)
    if (reply) return reply
    if (method === 'GET') return this.#read(node, path, url.searchParams)
    const [, kind, name = ''] = path.split('/')
    if (kind === 'global-parameters') {
      if (method === 'DELETE') return this.globalParameters.delete(name) ? [204] : [404, notFound]
      this.globalParameters.set(name, body.value as Fields)
    } else if (kind === 'users') {
      if (method === 'DELETE') return this.users.delete(name) ? [204] : [404, notFound]
      this.users.set(name, {name, ...body})
    } else if (kind === 'queues') this.#events.push(`sync ${name}`)
    else if (kind === 'feature-flags') {
      this.#events.push(`enable ${name}`)
      for (const flag of this.featureFlags) if (flag.name === name) flag.state = 'enabled'
    } else this.#events.push(String(kind))
    return [204]
  }

  #read(servingNode: FakeNode, path: string, query: URLSearchParams): Reply {
    const [, quorumQueue] = /^\/queues\/quorum\/(.+)\/status$/.exec(path) ?? []
    if (quorumQueue) return [200, this.#describeMembers(this.queues.find(({name}) => name === quorumQueue) ?? {})]
    if (path === '/health/checks/alarms' && this.alarms.length > 0)
      return [503, {status: 'failed', reason: 'alarms', alarms: this.alarms}]
    if (path.startsWith('/health/')) return [200, {status: 'ok'}]
    const user = this.users.get(path.replace('/users/', ''))
    if (user) return [200, user]
    const running = this.nodes.filter(isRunning)
    switch (path) {
      case '/whoami%2F':
        return [400]
      case '/channels/none':
        return [404, notFound]
      case '/whoami%252F':
        return [404]
      case '/config/effective':
        return [401, {error: 'not_authorised', reason: 'Not administrator user'}]
      case '/whoami':
        return [200, {name: 'guest', tags: ['administrator']}]
      case '/overview': {
        const booted = running.filter(({startedAt}) => Date.now() >= startedAt + bootMs)
        const listeners = booted.map(({name}) => ({node: name, protocol: 'amqp'}))
        const {name: node, version: rabbitmq_version} = servingNode
        return [200, {node, rabbitmq_version, erlang_version: this.erlangVersion, cluster_name: 'prod', listeners}]
      }
      case '/nodes':
        return [200, this.nodes.map(describeNode).reverse()]
      case '/vhosts':
        return [200, [{name: '/', cluster_state: Object.fromEntries(running.map(({name}) => [name, 'running']))}]]
      case '/queues':
        // `statistics` and `totals` hold the fields that differ in these listings.
        return [200, this.queues.map((queue) => ({...queue, ...(queue[toListingName(query)] as Fields)}))]
      case '/global-parameters':
        return [200, [...this.globalParameters].map(([name, value]) => ({name, value}))]
      case '/users':
        return [200, [...this.users.values()]]
      case '/policies':
        return [200, this.policies]
      case '/feature-flags':
        return [200, this.featureFlags]
      default:
        return [200, []]
    }
  }

  /** A queue's field `written` has the log index of the members that differ from 100. */
  #describeMembers({members, leader, written = {}}: Fields): Fields[] {
    return (members as string[]).map((name) => ({
      'Node Name': name,
      'Raft State': name === leader ? 'leader' : 'follower',
      'Last Written': (written as Fields)[name] ?? 100,
    }))
  }
}

const isRunning = ({startedAt}: FakeNode) => Date.now() >= startedAt

function toListingName(query: URLSearchParams) {
  if (query.has('enable_queue_totals')) return 'totals'
  return query.has('disable_stats') ? 'declared' : 'statistics'
}

function describeNode(node: FakeNode): Fields {
  const {name, version, pid, startedAt, isDrained, partitions} = node
  const statistics = {
    os_pid: `${pid}`,
    uptime: Date.now() - startedAt,
    partitions,
    applications: [{name: 'rabbit', version}],
  }
  return {name, type: 'disc', running: isRunning(node), being_drained: isDrained, ...(isRunning(node) && statistics)}
}
