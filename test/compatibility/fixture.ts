import {mkdtempSync, rmSync, writeFileSync} from 'node:fs'
import {tmpdir} from 'node:os'
import {join} from 'node:path'
import amqp from 'amqplib'
import {expect, inject, vi} from 'vitest'
import {path as encodePath} from '../../src/client/http/path.ts'
import {callApi} from '../helpers/broker/api.ts'
import {type Broker, type Cluster, type StartOptions, startBroker, startCluster} from '../helpers/broker/index.ts'
import {meetsMinVersion} from '../helpers/broker/versions.ts'
import {startAuthServer} from '../helpers/live/http_auth.ts'
import {clusterPollOptions, runCtl, takeDown} from '../helpers/live/nodes.ts'
import {createTokenIssuer} from '../helpers/live/oauth.ts'
import {drainQueue, fillQueueByExchange} from '../helpers/live/queue_messages.ts'
import {createVhost, sendRequest} from '../helpers/live/requests.ts'
import {type State, targetVersion} from './states.ts'

/** The virtual host that commands only read. On a stock broker, those that write replace it afterwards. */
export const sharedVhost = inject('state')?.isStock ? '/' : 'shop'

/** The payloads of the messages in each filled queue. */
export const messageIds = Array.from({length: 10}, (_, index) => String(index))

const allPermissions = {configure: '.*', write: '.*', read: '.*'}

interface Login {
  credentials: {token: string} | {username: string; password: string}
  /** What the broker needs to accept the credentials. */
  startOptions?: StartOptions
  close?: () => void
}

async function prepareLogin(user: State['user']): Promise<Login> {
  if (user === 'monitoring') return {credentials: {username: 'watcher', password: 's3cret'}}
  if (user === 'http-backend') return startAuthServer()
  if (user !== 'oauth') return {credentials: {username: 'guest', password: 'guest'}}
  const issuer = createTokenIssuer()
  return {...issuer, credentials: {token: issuer.issue('operator', 'administrator')}}
}

/**
 * Starts the broker of a state. Its virtual host `shop` has the queue `orders` with messages, the queue `busy` with a
 * consumer, the quorum queue `replicated`, and in a cluster the queue `stranded` with messages on the last node.
 */
export async function startFixture(state: State) {
  const {version, incident, statisticsSetting, user, isStock = false} = state
  const login = await prepareLogin(user)
  const options = {
    version,
    isStock,
    hasDefaultIntervals: true,
    config: statisticsSetting ? [`${statisticsSetting} = true`] : [],
  }
  const cluster = await startCluster({...options, ...login.startOptions, size: incident ? 3 : 1})
  const [first] = cluster.nodes
  const last = cluster.nodes.at(-1) as Broker
  const directory = mkdtempSync(join(tmpdir(), 'compatibility-'))

  await populate(first, last, isStock)
  if (incident) await causeIncident(cluster, incident)
  // In the mixed cluster the new node serves, since that is where the old ones are overlooked.
  const broker = incident === 'upgraded' ? last : first
  const consumer = await consume(first, sharedVhost, 'busy')
  if (!statisticsSetting) await awaitStatistics(broker, incident === 'upgraded' ? 3 : 1)
  // With this setting, RabbitMQ 4.3 lists a client with some of its fields, which must not pass for a result.
  else if (statisticsSetting === 'management.disable_stats' && meetsMinVersion('4.3', version))
    await vi.waitUntil(async () => (await sendRequest(broker, 'GET', '/channels')).length > 0, clusterPollOptions)
  const {credentials} = login
  let target: ReturnType<typeof startBroker> | undefined

  return {
    broker,
    cluster,
    directory,
    /** The node that has the incident. */
    last,
    env: Object.fromEntries(Object.entries(credentials).map(([key, value]) => [`RMQCTL_${key.toUpperCase()}`, value])),
    /** Starts the cluster to migrate to, and writes a configuration file with the profiles `old` and `new`. */
    async startTarget() {
      target ??= startBroker({version: targetVersion, hasDefaultIntervals: true})
      const formatProfile = (name: string, settings: object) =>
        [`[${name}]`, ...Object.entries(settings).map(([key, value]) => `${key} = "${value}"`), ''].join('\n')
      const profiles = [
        formatProfile('old', {url: broker.url, ...credentials}),
        formatProfile('new', {url: (await target).url, username: 'guest', password: 'guest'}),
      ]
      writeFileSync(join(directory, 'config.toml'), profiles.join(''), {mode: 0o600})
      return target
    },
    /** Ends the incident, and returns the messages of `orders` and, in a cluster, of `stranded`. */
    async recoverAndDrain(): Promise<string[][]> {
      if (incident === 'stopped') await runCtl(last, 'start_app')
      if (incident === 'drained') await last.tool('rabbitmq-upgrade', ['revive'])
      await cluster.restart(...(incident === 'killed' ? [last] : []))
      const names = incident ? ['orders', 'stranded'] : ['orders']
      return Promise.all(names.map((name) => drainQueue(first, sharedVhost, name)))
    },
    async stop() {
      await consumer.close().catch(() => {})
      await Promise.all([cluster.stop(), (await target)?.stop()])
      login.close?.()
      rmSync(directory, {recursive: true})
    },
  }
}

export type Fixture = Awaited<ReturnType<typeof startFixture>>

/** Creates the users and the objects of `sharedVhost` that the cases read. */
export async function populate(first: Broker, last: Broker, isStock: boolean): Promise<void> {
  const put = (path: string, body: object) => sendRequest(first, 'PUT', path, body)
  await put('/users/worker', {password: 's3cret', tags: ''})
  await put('/users/watcher', {password: 's3cret', tags: 'monitoring'})
  await createVhost(first, sharedVhost, ['guest', 'worker'])
  await put(encodePath`/policies/${sharedVhost}/limit`, {
    pattern: '^orders$',
    definition: {'max-length': 1000},
    'apply-to': 'queues',
  })
  if (!isStock) await put(encodePath`/parameters/federation-upstream/${sharedVhost}/origin`, {value: {uri: 'amqp://'}})
  await put('/global-parameters/region', {value: 'north'})
  await put(encodePath`/queues/${sharedVhost}/busy`, {durable: true})
  if (meetsMinVersion('3.8', first.version))
    await put(encodePath`/queues/${sharedVhost}/replicated`, {durable: true, arguments: {'x-queue-type': 'quorum'}})
  for (const [name, node] of first === last
    ? [['orders', first] as const]
    : ([
        ['orders', first],
        ['stranded', last],
      ] as const)) {
    await sendRequest(node, 'PUT', encodePath`/queues/${sharedVhost}/${name}`, {durable: true})
    await sendRequest(node, 'POST', encodePath`/bindings/${sharedVhost}/e/amq.topic/q/${name}`, {routing_key: name})
    await fillQueueByExchange(node, sharedVhost, name, messageIds.length)
  }
}

async function causeIncident(cluster: Cluster, incident: NonNullable<State['incident']>): Promise<void> {
  const [first, , last] = cluster.nodes as [Broker, Broker, Broker]
  if (incident === 'drained') return void expect((await last.tool('rabbitmq-upgrade', ['drain'])).exitCode).toBe(0)
  await takeDown(last, ({stopped: 'stop_app', killed: 'kill -9', upgraded: 'shutdown'} as const)[incident], first)
  if (incident !== 'upgraded') return
  cluster.startWithVersion(last, targetVersion)
  await cluster.restart()
}

/** Connects as the user `worker`, and consumes from a queue without acknowledging. */
export async function consume(broker: Broker, vhost: string, queue: string, username = 'worker') {
  const url = `amqp://${encodeURIComponent(username)}:s3cret@127.0.0.1:${broker.amqpPort}/${encodeURIComponent(vhost)}`
  const connection = await amqp.connect(url, {clientProperties: {connection_name: 'packer'}})
  connection.on('error', () => {})
  const channel = await connection.createChannel()
  await channel.consume(queue, () => {}, {consumerTag: 'packer'})
  return connection
}

/** Waits until the API shows the consumer, the messages and the versions of the nodes, so that no test has to. */
async function awaitStatistics(broker: Broker, nodeCount: number): Promise<void> {
  const get = async (path: string) => (await callApi(broker, 'GET', path)).body
  await vi.waitFor(async () => {
    expect(await get(encodePath`/queues/${sharedVhost}/busy`)).toMatchObject({consumers: 1})
    expect(await get(encodePath`/queues/${sharedVhost}/orders`)).toMatchObject({messages: messageIds.length})
    expect(await get('/channels')).toMatchObject([{consumer_count: 1, connection_details: {}}])
    expect(await get('/connections')).toMatchObject([{state: 'running'}])
    const nodes: {applications?: []}[] = await get('/nodes')
    expect(nodes.filter(({applications}) => applications).length).toBeGreaterThanOrEqual(nodeCount)
  }, clusterPollOptions)
}

/**
 * Creates a virtual host for a command that writes, with the user of the same name, the policy `limit`, the exchange
 * `events`, the empty queue `target`, and the queue `source` with messages, which is bound to `events`.
 */
export async function createScratchVhost(broker: Broker, vhost: string): Promise<void> {
  const put = (path: string, body: object) => sendRequest(broker, 'PUT', path, body)
  await put(encodePath`/users/${vhost}`, {password: 's3cret', tags: 'management'})
  await put(encodePath`/vhosts/${vhost}`, {})
  for (const user of ['guest', vhost]) await put(encodePath`/permissions/${vhost}/${user}`, allPermissions)
  await put(encodePath`/policies/${vhost}/limit`, {pattern: '^none$', definition: {'max-length': 5}})
  await put(encodePath`/exchanges/${vhost}/events`, {type: 'topic', durable: true})
  for (const name of ['source', 'target']) await put(encodePath`/queues/${vhost}/${name}`, {durable: true})
  await sendRequest(broker, 'POST', encodePath`/bindings/${vhost}/e/events/q/source`, {routing_key: 'old'})
  await fillQueueByExchange(broker, vhost, 'source', messageIds.length)
}

/** Consumes the messages of all queues of a virtual host, and returns them by queue name. Streams are skipped. */
export async function drainVhost(broker: Broker, vhost: string): Promise<Record<string, string[]>> {
  const {status, body} = await callApi(broker, 'GET', encodePath`/queues/${vhost}?columns=name,type&disable_stats=true`)
  const queues: {name: string; type?: string}[] = status === 200 ? body : []
  const contents: Record<string, string[]> = {}
  for (const {name} of queues.filter(({type}) => type !== 'stream')) {
    const payloads = await drainQueue(broker, vhost, name)
    if (payloads.length > 0) contents[name] = payloads
  }
  return contents
}
