import type {ReceivedMessage} from '../../src/client/api/messages/index.ts'
import type {JsonObject} from '../../src/lib/json.ts'
import {listMatching, type PolicyTarget} from '../../src/model/effective_policy.ts'
import type {NamedPolicy} from '../../src/model/policy.ts'
import {notFound, origin} from './management.ts'
import {hasDefaultMock} from './network.ts'
import {fakeServers} from './nock_bridge.ts'

type Fields = Record<string, unknown>
type Reply = [status: number, body?: object]

export interface FakeMessage {
  payload: string
  headers?: Fields
  properties?: Fields
  /** Where it was last published. */
  exchange?: string
  routingKey?: string
}

export interface FakeQueue {
  name: string
  type: string
  arguments: Fields
  messages: FakeMessage[]
  /** The total number of messages that the queue has accepted. */
  publishCount: number
  /** Fields that override those in API responses, such as `state` or a stale count. */
  overrides: Fields
}

interface Binding {
  source: string
  destination: string
  destination_type: string
  routing_key: string
  arguments: Fields
}

/** Runs before the broker handles a request. A returned reply replaces the broker's response. */
type Hook =
  ((body: Fields, names: string[]) => Reply | Promise<Reply> | undefined) | ((body: Fields, names: string[]) => void)

/** Creates messages with the payloads `m1`, `m2` and so on. */
export const createMessages = (count: number, headers?: Fields): FakeMessage[] =>
  Array.from({length: count}, (_, index) => ({payload: `m${index + 1}`, ...(headers && {headers})}))

/**
 * A stateful mock of the management API with the virtual host `/`. It is meant for multi-request operations whose tests
 * check where the messages end up. A shovel moves all its messages when it is created.
 */
export class FakeBroker {
  readonly queues = new Map<string, FakeQueue>()
  readonly exchanges = new Map<string, Fields>()
  bindings: Binding[] = []
  readonly policies = new Map<string, Fields>()
  readonly globalParameters = new Map<string, unknown>()
  readonly users = new Map<string, Fields>()
  /** The shovels that are still running. */
  readonly shovels = new Map<string, Fields>()
  /** The definitions of all shovels ever created for a queue. */
  readonly startedShovels: Fields[] = []
  readonly startedShovelNames: string[] = []
  /** The names of the queues that have a consumer. */
  readonly consumedQueues = new Set<string>()
  /** The method and path of each request, without `/api`, the virtual host and the query: `DELETE /queues/orders`. */
  readonly requests: string[] = []
  /** The limits of one fetch, as 4.3.8 and 4.4.1 have them. Unlimited by default. */
  readonly fetchLimits = {messages: Number.POSITIVE_INFINITY, bytes: Number.POSITIVE_INFINITY}
  readonly #policyLists = new Map<string, NamedPolicy[]>()
  readonly #hooks: [RegExp, Hook][] = []
  readonly version: string

  constructor(version = '4.2.5') {
    this.version = version
    fakeServers.set(origin, (method, url, body) => (hasDefaultMock(url) ? undefined : this.#handle(method, url, body)))
  }

  get writes(): string[] {
    return this.requests.filter((request) => !request.startsWith('GET '))
  }

  /** The `writes` without the sample of a move: its peeks, and the claim that it sets before and deletes after them. */
  get writesBesidesSample(): string[] {
    const sample = /^PUT (\/exchanges\/rmqctl-move-\S+)\n(POST .+\/get\n)+DELETE \1$/m
    return this.writes.join('\n').replace(sample, '').split('\n').filter(Boolean)
  }

  /** The names of the temporary objects that rmqctl has created and not deleted. */
  get leftovers(): string[] {
    const collections = [this.queues, this.exchanges, this.policies, this.globalParameters, this.shovels, this.users]
    return collections.flatMap((objects) => [...objects.keys()]).filter((name) => name.startsWith('rmqctl-'))
  }

  /** The bindings other than those of queues to their lasting exchanges. */
  get userBindings(): Binding[] {
    return this.bindings.filter(({source, destination}) => source !== `${destination}.rmqctl`)
  }

  addQueue(name: string, messages: FakeMessage[] = [], args: Fields = {}): FakeQueue {
    const type = String(args['x-queue-type'] ?? 'classic')
    const queue = {name, type, arguments: args, messages, publishCount: 0, overrides: {}}
    this.queues.set(name, queue)
    return queue
  }

  addExchange(name: string, type: string, overrides: Fields = {}): void {
    this.exchanges.set(name, {
      name,
      vhost: '/',
      type,
      durable: true,
      auto_delete: false,
      internal: false,
      arguments: {},
      ...overrides,
    })
  }

  bind(source: string, destination: string, key = '', overrides: Partial<Binding> = {}): void {
    const binding = {source, destination, destination_type: 'queue', routing_key: key, arguments: {}, ...overrides}
    if (!this.bindings.some((each) => JSON.stringify(each) === JSON.stringify(binding))) this.bindings.push(binding)
  }

  /** Also deletes its bindings, and the auto-delete exchanges that have no others. @returns whether it existed */
  deleteQueue(name: string): boolean {
    const sources = this.bindings.filter(({destination}) => destination === name).map(({source}) => source)
    this.bindings = this.bindings.filter(({destination}) => destination !== name)
    for (const source of sources)
      if (this.exchanges.get(source)?.auto_delete && !this.bindings.some((each) => each.source === source))
        this.exchanges.delete(source)
    return this.queues.delete(name)
  }

  getPayloads = (queue: string) => this.queues.get(queue)?.messages.map(({payload}) => payload)

  /** Adds a hook for matching requests. The pattern is tested against the format of `requests`. */
  on(request: RegExp, hook: Hook): void {
    this.#hooks.push([request, hook])
  }

  /** Like `on`, for the first matching request only. */
  once(request: RegExp, hook: Hook): void {
    let count = 0
    this.on(request, (body, names) => (count++ === 0 ? hook(body, names) : undefined))
  }

  /** Rejects the first matching request with 429, and calls `change` before the client can repeat it. */
  holdUp(request: RegExp, change: () => unknown): void {
    this.once(request, () => {
      change()
      return [429]
    })
  }

  #refuseDeletion(name: string, query: URLSearchParams): Reply | undefined {
    const refuse = (state: string): Reply => [
      400,
      {error: 'bad_request', reason: `queue '${name}' in vhost '/' ${state}`},
    ]
    if (query.size > 0 && this.queues.get(name)?.type === 'quorum')
      return refuse('has a condition that is not supported by quorum queues')
    if (query.has('if-empty') && this.getPayloads(name)?.length) return refuse('not empty')
    return query.has('if-unused') && this.consumedQueues.has(name) ? refuse('in use') : undefined
  }

  #handle(method: string, url: URL, body: Fields): Reply | Promise<Reply> {
    const path = url.pathname.replace(/^\/api|\/%2F(?=\/|$)/g, '')
    const request = `${method} ${path}`
    this.requests.push(request)
    const [kind = '', ...names] = path.slice(1).split('/').map(decodeURIComponent)
    for (const [pattern, hook] of this.#hooks) {
      const reply = pattern.test(request) && hook(body, names)
      if (reply) return reply
    }
    const refusal = request.startsWith('DELETE /queues/') && this.#refuseDeletion(names[0] ?? '', url.searchParams)
    if (refusal) return refusal
    if (method !== 'GET') return this.#write(`${method} ${kind}`, names, body)
    if (url.pathname === '/api/vhosts/%2F') return [200, {name: '/', description: '', tags: []}]
    if (/^\/api\/vhosts\/[^/]+$/.test(url.pathname)) return [404, notFound]
    const result = this.#read(kind, names)
    if (result === undefined) return [404, notFound]
    return [200, url.searchParams.has('page') ? {items: result} : result]
  }

  #read(kind: string, [name, ...segments]: string[]): object | undefined {
    const bindings = this.bindings.map((each) => ({...each, vhost: '/', properties_key: each.routing_key || '~'}))
    switch (kind) {
      case 'overview':
        return {node: 'rabbit@one', cluster_name: 'mq', rabbitmq_version: this.version}
      case 'config':
        return undefined
      case 'channels':
        return name === undefined ? [] : undefined
      case 'extensions':
        return [{javascript: 'shovel.js'}]
      case 'whoami':
        return {name: 'guest', tags: ['administrator']}
      case 'users':
        if (name?.startsWith('rmqctl-')) return this.users.get(name)
        return segments[0] === 'permissions' ? [{user: name, vhost: '/', configure: '.*', write: '.*', read: '.*'}] : []
      case 'permissions':
        return name === undefined ? [] : {user: name, vhost: '/', configure: '.*', write: '.*', read: '.*'}
      case 'definitions':
        return {}
      case 'vhosts':
        return name === undefined ? [{name: '/', cluster_state: {'rabbit@one': 'running'}}] : []
      case 'queues': {
        if (name === undefined) return [...this.queues.values()].map((queue) => this.#describe(queue))
        if (segments[1] === 'status') return this.#describeReplicas(segments[0] ?? '')
        if (segments[0] === 'bindings') return bindings.filter(({destination}) => destination === name)
        const queue = this.queues.get(name)
        return queue && this.#describe(queue)
      }
      case 'exchanges':
        if (name === undefined) return [...this.exchanges.values()]
        if (segments[0] === 'bindings')
          return bindings.filter((each) => each[segments[1] as 'source' | 'destination'] === name)
        return this.exchanges.get(name)
      case 'bindings':
        return bindings.filter(
          (each) => name === undefined || (each.source === segments[0] && each.destination === segments[2]),
        )
      case 'consumers':
        return [...this.consumedQueues].map((queue) => ({
          queue: {name: queue, vhost: '/'},
          channel_details: {name: 'worker (1)'},
        }))
      case 'policies':
        return [...this.policies.values()]
      case 'global-parameters':
        return [...this.globalParameters].map(([key, value]) => ({name: key, value}))
      case 'parameters': {
        const collections = [...this.shovels].map(([key, value]) => ({
          vhost: '/',
          component: 'shovel',
          name: key,
          value,
        }))
        return segments[0] === undefined ? collections : collections.find((each) => each.name === segments[0])
      }
      default:
        return []
    }
  }

  /** The Raft index is derived from the contents, so that it changes when a test changes them. */
  #describeReplicas(name: string): Fields[] | undefined {
    const queue = this.queues.get(name)
    if (queue?.type !== 'quorum') return undefined
    if (queue.overrides?.state === 'down') return [{'Raft State': 'noproc', Term: ''}]
    const index = queue.publishCount + queue.messages.length + Number(this.consumedQueues.has(name))
    return [{'Raft State': 'leader', Term: 1, 'Last Log Index': index, 'Last Applied': index}]
  }

  #findPolicy(target: PolicyTarget): NamedPolicy | undefined {
    // `listMatching` compiles the patterns once for each array.
    const json = JSON.stringify([...this.policies.values()])
    const policies = this.#policyLists.getOrInsertComputed(json, () => JSON.parse(json))
    return listMatching(policies, target, this.version)[0]
  }

  #describe({name, type, arguments: args, messages, publishCount, overrides}: FakeQueue): Fields {
    return {
      policy: this.#findPolicy({queue: name, type})?.name,
      name,
      vhost: '/',
      type,
      durable: true,
      auto_delete: false,
      exclusive: false,
      arguments: args,
      state: 'running',
      node: 'rabbit@one',
      consumers: this.consumedQueues.has(name) ? 1 : 0,
      messages: messages.length,
      messages_ready: messages.length,
      messages_unacknowledged: 0,
      message_bytes: messages.map(({payload}) => payload).join('').length,
      message_stats: {publish: publishCount},
      consumer_details: this.consumedQueues.has(name) ? [{channel_details: {name: 'worker (1)'}}] : [],
      ...overrides,
    }
  }

  #write(action: string, [name = '', ...segments]: string[], body: Fields): Reply {
    switch (action) {
      case 'PUT queues':
        if (this.queues.has(name)) return [204]
        this.addQueue(name, [], body.arguments as Fields)
        return [201]
      case 'DELETE queues':
        if (segments[0] === 'contents') return this.queues.get(name)?.messages.splice(0) ? [204] : [404, notFound]
        return this.deleteQueue(name) ? [204] : [404, notFound]
      case 'POST queues':
        return this.#getMessages(name, body)
      case 'PUT exchanges':
        if ((body.arguments as Fields | undefined)?.['alternate-exchange'] === false) return invalidArgument
        this.addExchange(name, String(body.type), body)
        return [201]
      case 'DELETE exchanges':
        this.bindings = this.bindings.filter(
          (each) => each.source !== name && (each.destination !== name || each.destination_type === 'queue'),
        )
        return this.exchanges.delete(name) ? [204] : [404, notFound]
      case 'POST exchanges': {
        const message = {payload: String(body.payload)}
        return [200, {routed: this.#publish(name, String(body.routing_key), message) !== 'unroutable'}]
      }
      case 'POST bindings': {
        const [source = '', type, destination = ''] = segments
        const lacksExchange = source.endsWith('.rmqctl') && !this.exchanges.has(source)
        if (lacksExchange || (type === 'q' && !this.queues.has(destination))) return [404, notFound]
        this.bind(source, destination, '', {...body, destination_type: type === 'q' ? 'queue' : 'exchange'})
        return [201]
      }
      case 'DELETE bindings':
        this.bindings = this.bindings.filter(
          (each) =>
            each.source !== segments[0] ||
            each.destination !== segments[2] ||
            (each.routing_key || '~') !== segments[3],
        )
        return [204]
      case 'PUT policies':
        this.policies.set(name, {...body, name, vhost: '/'})
        return [201]
      case 'DELETE policies':
        return this.policies.delete(name) ? [204] : [404, notFound]
      case 'PUT users':
        this.users.set(name, {...body, name})
        return [201]
      case 'DELETE users':
        return this.users.delete(name) ? [204] : [404, notFound]
      case 'PUT global-parameters':
        this.globalParameters.set(name, body.value)
        return [201]
      case 'DELETE global-parameters':
        return this.globalParameters.delete(name) ? [204] : [404, notFound]
      case 'PUT parameters':
        this.#runShovel(segments[0] ?? '', body.value as Fields)
        return [201]
      case 'DELETE parameters':
        return this.shovels.delete(segments[0] ?? '') ? [204] : [404, notFound]
      case 'POST definitions':
        this.#importDefinitions(body as Record<string, Fields[]>)
        return [204]
      default:
        return [405, {error: `the fake broker lacks ${action}`}]
    }
  }

  #importDefinitions({
    queues = [],
    exchanges = [],
    bindings = [],
    policies = [],
    parameters = [],
  }: Record<string, Fields[]>): void {
    for (const queue of queues) this.addQueue(String(queue.name), [], queue.arguments as Fields)
    for (const exchange of exchanges) this.addExchange(String(exchange.name), String(exchange.type), exchange)
    for (const {
      source,
      destination,
      destination_type,
      routing_key,
      arguments: args,
    } of bindings as unknown as Binding[])
      this.bind(source, destination, routing_key, {destination_type, arguments: args})
    for (const policy of policies) this.policies.set(String(policy.name), policy)
    for (const {name, value} of parameters) this.#runShovel(String(name), value as Fields)
  }

  #getMessages(name: string, {count, ackmode}: Fields): Reply {
    const queue = this.queues.get(name)
    if (!queue) return [404, notFound]
    const limits = this.fetchLimits
    const reason = `Invalid count value: ${count}. It must be an integer between 1 and ${limits.messages}`
    if (Number(count) > limits.messages) return [400, {error: 'bad_request', reason}]
    let bytes = 0
    const fetched = queue.messages.slice(0, Number(count)).filter(({payload}) => {
      const hasRoom = bytes < limits.bytes
      bytes += payload.length
      return hasRoom
    })
    const result = fetched.map(
      ({payload, headers, properties, routingKey = name}, index): Omit<ReceivedMessage, 'queue'> => ({
        ...{
          exchange: '',
          routing_key: routingKey,
          properties: headers || properties ? ({...properties, ...(headers && {headers})} as JsonObject) : [],
          redelivered: false,
        },
        payload,
        payload_encoding: 'string',
        payload_bytes: payload.length,
        message_count: queue.messages.length - index - 1,
      }),
    )
    if (ackmode !== 'ack_requeue_true') queue.messages.splice(0, result.length)
    return [200, result]
  }

  /** A message rejected by a queue returns to the source only if the shovel waits for publisher confirms. */
  #runShovel(name: string, definition: Fields): void {
    if (definition['src-delete-after'] === 0) return
    this.startedShovels.push(definition)
    this.startedShovelNames.push(name)
    const {messages} = this.queues.get(String(definition['src-queue'])) as FakeQueue
    const limit = definition['src-delete-after'] ?? 'never'
    const size = limit === 'queue-length' ? messages.length : Number(limit)
    const exchange = String(definition['dest-exchange'])
    const batch = limit === 'never' || !this.exchanges.has(exchange) ? [] : messages.splice(0, size)
    const toKey = ({routingKey = ''}: FakeMessage) => String(definition['dest-exchange-key'] ?? routingKey)
    const rejected = batch.filter((message) => this.#publish(exchange, toKey(message), message) === 'rejected')
    if (definition['ack-mode'] === 'on-confirm') messages.unshift(...rejected)
    if (batch.length !== size) this.shovels.set(name, definition)
  }

  #publish(exchange: string, key: string, message: FakeMessage): 'confirmed' | 'rejected' | 'unroutable' {
    const queues = [...new Set(this.#route(exchange, key, message))].flatMap((name) => this.queues.get(name) ?? [])
    if (queues.length === 0) return 'unroutable'
    const acceptingQueues = queues.filter((queue) => enqueue(queue, {...message, exchange, routingKey: key}))
    return acceptingQueues.length === queues.length ? 'confirmed' : 'rejected'
  }

  #route(exchange: string, key: string, message: FakeMessage): string[] {
    if (exchange === 'amq.default') return [key]
    const {type, arguments: args = {}} = this.exchanges.get(exchange) ?? {}
    const matchingBindings = this.bindings.filter(
      (each) => each.source === exchange && matchesBinding(type, each, key, message),
    )
    const policy = this.#findPolicy({exchange})
    const alternate = (args as Fields)['alternate-exchange'] ?? policy?.definition['alternate-exchange']
    if (matchingBindings.length === 0 && alternate) return this.#route(String(alternate), key, message)
    return matchingBindings.flatMap(({destination, destination_type}) =>
      destination_type === 'queue' ? [destination] : this.#route(destination, key, message),
    )
  }
}

function matchesBinding(type: unknown, binding: Binding, key: string, {headers = {}}: FakeMessage): boolean {
  if (type !== 'headers') return type === 'fanout' || binding.routing_key === key
  return Object.entries(binding.arguments).every(([name, value]) => name === 'x-match' || headers[name] === value)
}

/** @returns whether the queue has accepted the message */
function enqueue(queue: FakeQueue, message: FakeMessage): boolean {
  const isFull = queue.messages.length >= Number(queue.arguments['x-max-length'] ?? Number.POSITIVE_INFINITY)
  if (isFull && queue.arguments['x-overflow'] === 'reject-publish') return false
  if (isFull) queue.messages.shift()
  queue.messages.push(message)
  queue.publishCount++
  return true
}

const invalidArgument: Reply = [400, {error: 'bad_request', reason: "invalid type 'bool' for arg 'alternate-exchange'"}]

/** RabbitMQ's response to a user who lacks a permission. */
export const accessRefused: Reply = [401, {error: 'not_authorised', reason: 'Access refused.'}]
