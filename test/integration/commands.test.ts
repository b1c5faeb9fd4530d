import {createHash, randomUUID} from 'node:crypto'
import {once} from 'node:events'
import {mkdtempSync, readFileSync, rmSync, writeFileSync} from 'node:fs'
import {tmpdir} from 'node:os'
import {join} from 'node:path'
import amqp from 'amqplib'
import {afterAll, beforeAll, describe, expect, it, onTestFinished} from 'vitest'
import {readCommands} from '../../scripts/manifest.ts'

import {callApi} from '../helpers/broker/api.ts'
import {writeDefinitionsFile} from '../helpers/definitions_file.ts'
import {openAmqp10} from '../helpers/live/amqp10_client.ts'
import {drainQueue, fillQueue} from '../helpers/live/queue_messages.ts'
import {createVhost, getExportedUser, sendRequest} from '../helpers/live/requests.ts'
import {broker} from '../helpers/live/shared_broker.ts'
import {StreamClient} from '../helpers/live/stream_client.ts'
import {asRmqctl, runRmqctl} from '../helpers/live/tools.ts'
import {isVersionAtLeast} from '../helpers/live/version.ts'

const readJson = (path: string) => JSON.parse(readFileSync(new URL(`../../${path}`, import.meta.url), 'utf8'))
const commands = readCommands()

/** Every object outside the virtual host has a name that starts with this, since other files use the broker too. */
const prefix = 'commands'
const vhost = `${prefix}/1`
const v = encodeURIComponent(vhost)
const inVhost = ['-p', vhost]
const {node} = broker
const directory = mkdtempSync(join(tmpdir(), 'commands-'))

const send = (method: string, path: string, body?: unknown) => sendRequest(broker, method, path, body)
const get = (path: string) => send('GET', path)
const exists = async (path: string) => (await callApi(broker, 'GET', path)).status !== 404
const logsIn = async (username: string, password: string) =>
  (await callApi({url: broker.url, username, password}, 'GET', '/whoami')).status === 200

/** Creates an object, and deletes it after the test. */
async function create(path: string, body: object = {}) {
  deleteAfterTest(path)
  await send('PUT', path, body)
  return path
}

function deleteAfterTest(path: string) {
  onTestFinished(async () => void (await callApi(broker, 'DELETE', path)))
  return path
}

/** A user and a second virtual host that each test creates for itself. */
const user = `${prefix}-user`
const other = `${prefix}-other`
const createUser = () => create(`/users/${user}`, {password: 's3cret', tags: 'management'})
const createQueue = (name: string, args = {}) => create(`/queues/${v}/${name}`, {durable: true, arguments: args})
const permissions = {configure: '^c', write: '^w', read: '^r'}
const topicPermissions = {exchange: 'amq.topic', write: '^w', read: '^r'}
const policy = {pattern: '^none$', definition: {'max-length': 5}}

async function grant(kind: 'permissions' | 'topic-permissions') {
  await createUser()
  return create(`/${kind}/${v}/${user}`, kind === 'permissions' ? permissions : topicPermissions)
}

beforeAll(async () => {
  await createVhost(broker, vhost)
  for (const type of ['classic', 'quorum', 'stream'])
    await send('PUT', `/queues/${v}/${type}`, {durable: true, arguments: {'x-queue-type': type}})
  await fillQueue(broker, vhost, 'classic', 3)
})
afterAll(async () => {
  await callApi(broker, 'DELETE', `/vhosts/${v}`)
  rmSync(directory, {recursive: true})
})

/** Runs the command under test with these arguments, expects exit code 0, and returns stdout. */
type Run = (...args: string[]) => Promise<string>
type Test = (run: Run) => Promise<unknown>

async function succeed(...args: string[]) {
  const {exitCode, stdout, stderr} = await runRmqctl(broker, ['-q', ...args], asRmqctl)
  expect(exitCode, stdout + stderr).toBe(0)
  return stdout
}

const rowsOf = async (run: Run, ...args: string[]) => JSON.parse(await run(...args, '--formatter', 'json'))

/** Polls a list, which may depend on statistics, until it has this row. */
const expectRow = (run: Run, args: string[], row: object) =>
  expect.poll(() => rowsOf(run, ...args)).toContainEqual(expect.objectContaining(row))

const prints =
  (expected: string | RegExp, ...args: string[]): Test =>
  async (run) =>
    expect(await run(...args)).toMatch(expected)

/** For output that depends on statistics, or on objects that other files create and delete at this moment. */
const eventuallyPrints =
  (expected: string | RegExp, ...args: string[]): Test =>
  (run) =>
    expect.poll(() => run(...args)).toMatch(expected)

/** Makes the test of a command that deletes what `setUp` creates. */
const deletes =
  (setUp: () => Promise<string>, ...args: string[]): Test =>
  async (run) => {
    const path = await setUp()
    expect(await exists(path)).toBe(true)
    await run(...args)
    expect(await exists(path)).toBe(false)
  }

/** Makes the test of a command that creates an object. */
const creates =
  (path: string, expected: object, ...args: string[]): Test =>
  async (run) => {
    deleteAfterTest(path)
    await run(...args)
    expect(await get(path)).toMatchObject(expected)
  }

const users: Record<string, Test> = {
  async add_user(run) {
    deleteAfterTest(`/users/${user}`)
    await run(user, 's3cret')
    await succeed('set_user_tags', user, 'management')
    expect(await logsIn(user, 's3cret')).toBe(true)
  },
  async authenticate_user(run) {
    await createUser()
    expect(await run(user, 's3cret')).toContain('Success')
  },
  async change_password(run) {
    await createUser()
    await run(user, 'hunter2')
    expect([await logsIn(user, 's3cret'), await logsIn(user, 'hunter2')]).toEqual([false, true])
  },
  async clear_password(run) {
    await createUser()
    await run(user)
    expect(await getExportedUser(broker, user)).toMatchObject({password_hash: '', tags: ['management']})
  },
  delete_user: deletes(createUser, user),
  async hash_password(run) {
    const hash = Buffer.from((await run('hunter2')).trim(), 'base64')
    expect(hash.subarray(4)).toEqual(createHash('sha256').update(hash.subarray(0, 4)).update('hunter2').digest())
    await create(`/users/${user}`, {password_hash: hash.toString('base64'), tags: 'management'})
    expect(await logsIn(user, 'hunter2')).toBe(true)
  },
  async list_users(run) {
    await createUser()
    expect(await rowsOf(run)).toContainEqual({user, tags: ['management']})
  },
  async set_user_tags(run) {
    const path = await createUser()
    await run(user, 'monitoring', 'policymaker')
    expect(await get(path)).toMatchObject({tags: ['monitoring', 'policymaker']})
  },
  async set_user_limits(run) {
    await createUser()
    await run(user, '{"max-channels":5}')
    expect(await get(`/user-limits/${user}`)).toEqual([{user, value: {'max-channels': 5}}])
  },
  async list_user_limits(run) {
    await createUser()
    await create(`/user-limits/${user}/max-channels`, {value: 5})
    expect(await run('--user', user)).toContain('{"max-channels":5}')
  },
  async clear_user_limits(run) {
    await createUser()
    await create(`/user-limits/${user}/max-channels`, {value: 5})
    await run(user, 'all')
    expect(await get(`/user-limits/${user}`)).toEqual([])
  },
}

const access: Record<string, Test> = {
  async set_permissions(run) {
    await createUser()
    await run(...inVhost, user, '^c', '^w', '^r')
    expect(await get(`/permissions/${v}/${user}`)).toMatchObject(permissions)
  },
  async list_permissions(run) {
    await grant('permissions')
    expect(await rowsOf(run, ...inVhost)).toContainEqual({user, ...permissions})
  },
  async list_user_permissions(run) {
    await grant('permissions')
    expect(await rowsOf(run, user)).toEqual([{vhost, ...permissions}])
  },
  clear_permissions: deletes(() => grant('permissions'), ...inVhost, user),
  async set_topic_permissions(run) {
    await createUser()
    await run(...inVhost, user, 'amq.topic', '^w', '^r')
    expect(await get(`/topic-permissions/${v}/${user}`)).toMatchObject([topicPermissions])
  },
  async list_topic_permissions(run) {
    await grant('topic-permissions')
    expect(await rowsOf(run, ...inVhost)).toEqual([{user, ...topicPermissions}])
  },
  async list_user_topic_permissions(run) {
    await grant('topic-permissions')
    expect(await rowsOf(run, user)).toEqual([{vhost, ...topicPermissions}])
  },
  clear_topic_permissions: deletes(() => grant('topic-permissions'), ...inVhost, user),
}

const isProtected = async () => {
  const found = await get(`/vhosts/${other}`)
  return (found.protected_from_deletion ?? found.metadata.protected_from_deletion) === true
}

const vhosts: Record<string, Test> = {
  add_vhost: creates(`/vhosts/${other}`, {description: 'new'}, other, '--description', 'new'),
  delete_vhost: deletes(() => create(`/vhosts/${other}`), other),
  list_vhosts: (run) => expectRow(run, [], {name: vhost}),
  restart_vhost: prints(`Vhost '${vhost}' is already running on node '${node}'`, ...inVhost),
  async set_vhost_tags(run) {
    await run(vhost, 'a', 'b')
    expect(await get(`/vhosts/${v}`)).toMatchObject({tags: ['a', 'b']})
  },
  async update_vhost_metadata(run) {
    await run(vhost, '--description', 'changed')
    expect(await get(`/vhosts/${v}`)).toMatchObject({description: 'changed'})
  },
  async enable_vhost_deletion_protection(run) {
    await create(`/vhosts/${other}`)
    deleteAfterTest(`/vhosts/${other}/deletion/protection`)
    await run(other)
    expect(await isProtected()).toBe(true)
  },
  async disable_vhost_deletion_protection(run) {
    await create(`/vhosts/${other}`)
    await send('POST', deleteAfterTest(`/vhosts/${other}/deletion/protection`), {})
    await run(other)
    expect(await isProtected()).toBe(false)
  },
  async set_vhost_limits(run) {
    deleteAfterTest(`/vhost-limits/${v}/max-queues`)
    await run(...inVhost, '{"max-queues":99}')
    expect(await get(`/vhost-limits/${v}`)).toEqual([{vhost, value: {'max-queues': 99}}])
  },
  async list_vhost_limits(run) {
    await create(`/vhost-limits/${v}/max-queues`, {value: 99})
    expect(await run(...inVhost)).toContain('{"max-queues":99}')
  },
  async clear_vhost_limits(run) {
    await create(`/vhost-limits/${v}/max-queues`, {value: 99})
    await run(...inVhost)
    expect(await get(`/vhost-limits/${v}`)).toEqual([])
  },
  async trace_on(run) {
    onTestFinished(() => send('PUT', `/vhosts/${v}`, {tracing: false}))
    await run(...inVhost)
    expect(await get(`/vhosts/${v}`)).toMatchObject({tracing: true})
  },
  async trace_off(run) {
    await send('PUT', `/vhosts/${v}`, {tracing: true})
    await run(...inVhost)
    expect(await get(`/vhosts/${v}`)).toMatchObject({tracing: false})
  },
}

const upstream = `/parameters/federation-upstream/${v}/origin`
const createUpstream = () => create(upstream, {value: {uri: 'amqp://'}})
const globalParameter = `/global-parameters/${prefix}`
const definition = JSON.stringify(policy.definition)

const updatesPolicy =
  (kind: 'policies' | 'operator-policies'): Test =>
  async (run) => {
    await createQueue('updated')
    await fillQueue(broker, vhost, 'updated', 3)
    const fields = {pattern: '^updated$', priority: 7, 'apply-to': 'queues'}
    const path = await create(`/${kind}/${v}/updated`, {...fields, definition: {'max-length': 5, expires: 600_000}})
    const update = (...args: string[]) => run(...inVhost, 'updated', ...args)
    await expect(update('max-length=1')).rejects.toThrow('the plan needs --allow-data-loss')
    await update('max-length=9007199254740993')
    await update('message-ttl=600000', '--unset', 'expires')
    await update('message-ttl=600000', '--unset', 'expires')
    expect(await get(path)).toMatchObject(fields)
    const listed = await succeed(`list_${kind.replace('-', '_')}`, ...inVhost)
    expect(listed).toContain('{"max-length":9007199254740993,"message-ttl":600000}')
    expect(await drainQueue(broker, vhost, 'updated')).toEqual(['0', '1', '2'])
  }

const parameters: Record<string, Test> = {
  update_policy: updatesPolicy('policies'),
  update_operator_policy: updatesPolicy('operator-policies'),
  set_policy: creates(`/policies/${v}/p`, policy, ...inVhost, 'p', policy.pattern, definition),
  async list_policies(run) {
    await create(`/policies/${v}/p`, policy)
    expect(await rowsOf(run, ...inVhost)).toMatchObject([{name: 'p', definition}])
  },
  clear_policy: deletes(() => create(`/policies/${v}/p`, policy), ...inVhost, 'p'),
  set_operator_policy: creates(`/operator-policies/${v}/p`, policy, ...inVhost, 'p', policy.pattern, definition),
  async list_operator_policies(run) {
    await create(`/operator-policies/${v}/p`, policy)
    expect(await rowsOf(run, ...inVhost)).toMatchObject([{name: 'p', definition}])
  },
  clear_operator_policy: deletes(() => create(`/operator-policies/${v}/p`, policy), ...inVhost, 'p'),
  async 'diagnostics:list_policies_that_match'(run) {
    await create(`/policies/${v}/other`, policy)
    await create(`/policies/${v}/p`, {...policy, pattern: '^classic$'})
    expect(await rowsOf(run, ...inVhost, 'classic')).toMatchObject({policies: [{name: 'p'}]})
  },
  set_parameter: creates(
    upstream,
    {value: {uri: 'amqp://'}},
    ...[...inVhost, 'federation-upstream', 'origin', '{"uri":"amqp://"}'],
  ),
  async list_parameters(run) {
    await createUpstream()
    expect(await run(...inVhost)).toContain('federation-upstream\torigin\t{"uri":"amqp://"}')
  },
  clear_parameter: deletes(createUpstream, ...inVhost, 'federation-upstream', 'origin'),
  set_global_parameter: creates(globalParameter, {value: {a: 1}}, prefix, '{"a":1}'),
  async list_global_parameters(run) {
    await create(globalParameter, {value: {a: 1}})
    expect(await run()).toContain(`${prefix}\t{"a":1}`)
  },
  clear_global_parameter: deletes(() => create(globalParameter, {value: {a: 1}}), prefix),
}

const hasMirroring = !isVersionAtLeast('4.0')

/** Creates a policy that mirrors the queue `classic`, in versions that accept one. */
async function mirror() {
  if (!hasMirroring) return
  await create(`/policies/${v}/mirrored`, {pattern: '^classic$', definition: {'ha-mode': 'all', 'max-length': 5}})
  await expect.poll(() => get(`/queues/${v}/classic`)).toMatchObject({policy: 'mirrored', slave_nodes: []})
}

const mirroring: Record<string, Test> = {
  async sync_queue(run) {
    await mirror()
    expect(await run(...inVhost, 'classic')).toBe('')
  },
  async cancel_sync_queue(run) {
    await mirror()
    expect(await run(...inVhost, 'classic')).toContain('not_syncing')
  },
  async remove_classic_queue_mirroring_from_policies(run) {
    await create(`/policies/${v}/p`, policy)
    await mirror()
    await run()
    for (const each of await get(`/policies/${v}`)) expect(each.definition).toEqual(policy.definition)
  },
  async 'diagnostics:list_policies_with_classic_queue_mirroring'(run) {
    await create(`/policies/${v}/p`, policy)
    await mirror()
    expect(await rowsOf(run)).toMatchObject(hasMirroring ? [{vhost, name: 'mirrored'}] : [])
  },
  async 'diagnostics:list_operator_policies_with_classic_queue_mirroring'(run) {
    await create(`/operator-policies/${v}/p`, policy)
    expect(await rowsOf(run)).toEqual([])
  },
  'diagnostics:check_if_cluster_has_classic_queue_mirroring_policy': prints('reported no policies'),
  'diagnostics:check_if_node_is_mirror_sync_critical': prints(hasMirroring ? 'single node cluster' : 'ok'),
  'upgrade:await_online_synchronized_mirror': prints('single node cluster', '--no-quiet'),
}

const binding = `/bindings/${v}/e/amq.topic/q/new`
async function createBinding() {
  await createQueue('new')
  await send('POST', binding, {routing_key: 'key'})
  return `${binding}/key`
}

const topology: Record<string, Test> = {
  describe_exchange: prints('Routed to 1 queue: quorum.', ...inVhost, 'amq.default', '--routing-key', 'quorum'),
  declare_queue: creates(`/queues/${v}/new`, {type: 'quorum'}, ...inVhost, 'new', '--type', 'quorum'),
  list_unresponsive_queues: prints(/^$/, ...inVhost),
  list_queues: (run) => expectRow(run, inVhost, {name: 'classic', messages: 3}),
  describe_queue: eventuallyPrints(/3 ready|ready\s+3/i, ...inVhost, 'classic'),
  check_queue: eventuallyPrints('is as expected', ...inVhost, 'classic', 'messages=3'),
  await: prints('is as expected', 'check_queue', ...inVhost, 'quorum', 'type=quorum'),
  top: (run) => expectRow(run, inVhost, {name: 'classic', messages_ready: 3}),
  delete_queue: deletes(() => createQueue('new'), ...inVhost, 'new'),
  async purge_queue(run) {
    await createQueue('new')
    await fillQueue(broker, vhost, 'new', 3)
    await run(...inVhost, 'new')
    expect(await drainQueue(broker, vhost, 'new')).toEqual([])
  },
  declare_exchange: creates(`/exchanges/${v}/new`, {type: 'topic'}, ...inVhost, 'new', '--type', 'topic'),
  list_exchanges: (run) => expectRow(run, inVhost, {name: 'amq.topic', type: 'topic'}),
  delete_exchange: deletes(() => create(`/exchanges/${v}/new`, {type: 'topic'}), ...inVhost, 'new'),
  async declare_binding(run) {
    await createQueue('new')
    await run(...inVhost, 'amq.topic', 'new', '--routing-key', 'key')
    expect(await get(binding)).toMatchObject([{routing_key: 'key'}])
  },
  async list_bindings(run) {
    await createBinding()
    await expectRow(run, inVhost, {source_name: 'amq.topic', destination_name: 'new', routing_key: 'key'})
  },
  delete_binding: deletes(createBinding, ...inVhost, 'amq.topic', 'new', '--routing-key', 'key'),
  async publish_message(run) {
    await createQueue('new')
    await run(...inVhost, '--routing-key', 'new', 'hello')
    expect(await drainQueue(broker, vhost, 'new')).toEqual(['hello'])
  },
  get_messages: prints(/^0\n1\n2\n$/, ...inVhost, 'classic', '--raw', '--count', '9'),
}

const replicas: Record<string, Test> = {
  'queues:quorum_status': eventuallyPrints(new RegExp(`${node}.*leader`), ...inVhost, 'quorum'),
  'diagnostics:check_if_new_quorum_queue_replicas_have_finished_initial_sync': prints('reported no queues'),
  async 'queues:grow_to_count'(run) {
    expect(await rowsOf(run, '3', 'all', '--vhost-pattern', `^${prefix}`)).toEqual([])
  },
  async 'queues:grow'(run) {
    // The queue already has a replica on the only node.
    expect(await rowsOf(run, node, 'all', '--vhost-pattern', `^${prefix}`)).toEqual([])
    await expect.poll(() => get(`/queues/${v}/quorum`)).toMatchObject({members: [node]})
  },
  'queues:rebalance': afterElection(prints(node, 'all')),
  'upgrade:post_upgrade': afterElection(prints(node)),
  'upgrade:await_online_quorum_plus_one': prints('single node cluster', '--no-quiet'),
  'diagnostics:check_if_node_is_quorum_critical': prints('single node cluster'),
  'diagnostics:check_for_quorum_queues_without_an_elected_leader': eventuallyPrints(
    /reported all quorum queue/,
    ...inVhost,
    '.*',
    '--no-quiet',
  ),
}

function afterElection(test: Test): Test {
  return async (run) => {
    await expect.poll(() => get(`/queues/${v}/quorum`)).toMatchObject({leader: node})
    await test(run)
  }
}

/** Connects to the stream `stream` with a publisher, a consumer and a stored offset. */
async function openStreamClient() {
  const {listeners} = await get('/overview')
  const {port} = listeners.find(({protocol}: {protocol: string}) => protocol === 'stream')
  await expect.poll(() => get(`/queues/${v}/stream`)).toMatchObject({state: 'running'})
  const client = await StreamClient.open(port, vhost)
  onTestFinished(() => client.close())
  await client.declarePublisher(1, 'writer', 'stream')
  await client.subscribe(2, 'stream', 1)
  client.storeOffset('reader', 'stream', 7)
}

const listsStreamClient =
  (row: object, ...args: string[]): Test =>
  async (run) => {
    await openStreamClient()
    await expectRow(run, args, row)
  }

const streams: Record<string, Test> = {
  list_stream_connections: listsStreamClient({vhost}, 'vhost'),
  list_stream_publishers: listsStreamClient({stream: 'stream', reference: 'writer'}, ...inVhost),
  list_stream_consumers: listsStreamClient({stream: 'stream', subscription_id: 2}, ...inVhost),
  'streams:list_stream_tracking': listsStreamClient({name: 'reader', tracking_value: 7}, ...inVhost, 'stream'),
  async 'streams:add_super_stream'(run) {
    const paths = [`/exchanges/${v}/super`, `/queues/${v}/super-0`].map(deleteAfterTest)
    await run(...inVhost, 'super', '--partitions', '1')
    expect(await Promise.all(paths.map(get))).toMatchObject([{arguments: {'x-super-stream': true}}, {type: 'stream'}])
  },
  async 'streams:delete_super_stream'(run) {
    const body = {type: 'direct', durable: true, arguments: {'x-super-stream': true}}
    const paths = [await create(`/exchanges/${v}/old`, body), await createQueue('old-0', {'x-queue-type': 'stream'})]
    await send('POST', `/bindings/${v}/e/old/q/old-0`, {routing_key: '0', arguments: {'x-stream-partition-order': 0}})
    await run(...inVhost, 'old')
    expect(await Promise.all(paths.map(exists))).toEqual([false, false])
  },
  async 'streams:set_stream_retention_policy'(run) {
    // The command succeeds only if the stream already has this retention.
    await createQueue('retained', {'x-queue-type': 'stream', 'x-max-age': '1D'})
    expect(await run(...inVhost, 'retained', '24h')).toBe('')
  },
}

/** Connects as the user, consumes from the queue `quorum`, and waits until the API lists the connection. */
async function openClient() {
  await createUser()
  await send('PUT', `/permissions/${v}/${user}`, {configure: '', write: '', read: '.*'})
  const id = randomUUID()
  const connection = await amqp.connect(`${broker.amqpUrl}/${v}`, {
    credentials: amqp.credentials.plain(user, 's3cret'),
    clientProperties: {connection_name: id},
  })
  const closed = new Promise<Error | undefined>((resolve) => connection.on('close', resolve).on('error', () => {}))
  onTestFinished(() => connection.close().catch(() => {}))
  await (await connection.createChannel()).consume('quorum', () => {}, {consumerTag: 'worker'})
  const find = async () =>
    (await get('/connections')).find((each: {user_provided_name?: string}) => each.user_provided_name === id)
  await expect.poll(find).toMatchObject({user, vhost})
  return {name: (await find()).name as string, closed}
}

const closes =
  (argsFor: (name: string) => string[]): Test =>
  async (run) => {
    const {name, closed} = await openClient()
    await run(...argsFor(name), 'maintenance')
    expect((await closed)?.message).toContain('maintenance')
  }

const listsClient =
  (row: object, ...args: string[]): Test =>
  async (run) => {
    await openClient()
    await expectRow(run, args, row)
  }

/** The shared broker lacks the plugins of these protocols. test/parity/ lists their clients. */
const omitsAmqpClient: Test = async (run) => {
  await openClient()
  expect(await rowsOf(run)).toEqual([])
}

const clients: Record<string, Test> = {
  list_connections: listsClient({user, vhost}, 'user', 'vhost'),
  list_channels: listsClient({user, consumer_count: 1}, 'user', 'consumer_count'),
  list_consumers: listsClient({queue_name: 'quorum', consumer_tag: 'worker'}, ...inVhost),
  list_mqtt_connections: omitsAmqpClient,
  list_stomp_connections: omitsAmqpClient,
  list_web_mqtt_connections: omitsAmqpClient,
  async list_amqp10_connections(run) {
    if (!isVersionAtLeast('4.0')) return omitsAmqpClient(run)
    const socket = await openAmqp10(broker.amqpPort, prefix)
    onTestFinished(async () => void (await once(socket.destroy(), 'close')))
    await expectRow(run, ['port'], {port: broker.amqpPort})
  },
  close_connection: closes((name) => [name]),
  close_all_connections: closes(() => inVhost),
  close_all_user_connections: closes(() => [user]),
}

const listRunning = async (path: string) =>
  (await get(path)).filter((each: {state?: string; status?: string}) => (each.state ?? each.status) === 'running')

async function startShovel() {
  await createQueue('source')
  const uri = `amqp:///${v}`
  const value = {'src-uri': uri, 'src-queue': 'source', 'dest-uri': uri, 'dest-queue': 'quorum'}
  const path = await create(`/parameters/shovel/${v}/mover`, {value})
  await expect.poll(() => listRunning(`/shovels/${v}`)).toHaveLength(1)
  return path
}

const federated = `${prefix}-federated`
const listLinks = () => listRunning(`/federation-links/${federated}`)

/**
 * Federates two exchanges of a virtual host. Setting an upstream, as other files do, fails with 500 while a link in any
 * virtual host is deleted, and restarts links whose upstream has the same name (seen on 4.2.5). So the link stays until
 * the broker stops, and its upstream has a unique name.
 */
async function ensureLink() {
  if (!(await exists(`/vhosts/${federated}`))) {
    await createVhost(broker, federated)
    const value = {uri: `amqp:///${federated}`, exchange: 'amq.topic'}
    const definition = {'federation-upstream': federated}
    await send('PUT', `/exchanges/${federated}/federated`, {type: 'topic'})
    await send('PUT', `/parameters/federation-upstream/${federated}/${federated}`, {value})
    await send('PUT', `/policies/${federated}/federate`, {pattern: '^federated$', definition})
  }
  await expect.poll(listLinks).toHaveLength(1)
  return (await listLinks())[0]
}

const links: Record<string, Test> = {
  async declare_shovel(run) {
    for (const name of ['from', 'to']) await createQueue(name)
    deleteAfterTest(`/parameters/shovel/${v}/declared`)
    await run(...inVhost, 'declared', '--src-queue', 'from', '--dest-queue', 'to')
    await expect.poll(() => listRunning(`/shovels/${v}`)).toMatchObject([{name: 'declared'}])
  },
  declare_federation_upstream: creates(
    `/parameters/federation-upstream/${v}/${prefix}-declared`,
    {value: {uri: 'amqp://', 'ack-mode': 'on-confirm'}},
    ...inVhost,
    `${prefix}-declared`,
    '--uri',
    'amqp://',
  ),
  async shovel_status(run) {
    await startShovel()
    await expectRow(run, inVhost, {name: 'mover', state: 'running'})
  },
  async restart_shovel(run) {
    await startShovel()
    const listChannels = async () =>
      (await get(`/queues/${v}/source`)).consumer_details?.map(
        (each: {channel_details: {name?: string}}) => each.channel_details.name,
      )
    await expect.poll(listChannels).toEqual([expect.any(String)])
    const [before] = await listChannels()
    await run(...inVhost, 'mover')
    await expect.poll(listChannels).toSatisfy((names: unknown[]) => names.some((name) => name && name !== before))
  },
  delete_shovel: deletes(startShovel, ...inVhost, 'mover'),
  async federation_status(run) {
    await ensureLink()
    await expectRow(run, ['-p', federated], {exchange: 'federated', status: 'running'})
  },
  async restart_federation_link(run) {
    const {id, local_connection: before} = await ensureLink()
    await run(id)
    await expect.poll(listLinks).toEqual([expect.not.objectContaining({local_connection: before})])
  },
}

const queueFile = () => writeDefinitionsFile(`rmqctl: {vhost: ${vhost}}\nqueues: [{name: new, type: classic}]`)
const newQueue = `/queues/${v}/new`

const definitions: Record<string, Test> = {
  validate: async (run) => expect(await run(queueFile())).toMatch(/valid|no problem/i),
  async diff(run) {
    expect(await run(queueFile())).toMatch(/queue.*new/)
    expect(await exists(newQueue)).toBe(false)
  },
  apply: (run) => creates(newQueue, {type: 'classic'}, queueFile())(run),
  dump: eventuallyPrints('name: quorum', ...inVhost),
  async export_definitions(run) {
    const listQueues = async () => JSON.parse(await run(...inVhost, '-')).queues
    await expect.poll(listQueues).toContainEqual(expect.objectContaining({vhost, name: 'quorum'}))
  },
  import_definitions(run) {
    const queues = [{vhost, name: 'new', durable: true, auto_delete: false, arguments: {}}]
    return creates(newQueue, {durable: true}, writeDefinitionsFile(JSON.stringify({queues})))(run)
  },
  batch: (run) => creates(newQueue, {durable: true}, writeDefinitionsFile(`declare_queue -p ${vhost} new\n`))(run),
}

const cluster: Record<string, Test> = {
  async api(run) {
    const path = `/policies/${v}/raw`
    await creates(path, policy, path, '--method', 'PUT', '--input', writeDefinitionsFile(JSON.stringify(policy)))(run)
    expect(JSON.parse(await run(`/api${path}`))).toEqual(await get(path))
  },
  list_nodes: (run) =>
    expectRow(run, [], {
      name: node,
      version: broker.version,
      state: 'running',
      maintenance: false,
      alarms: [],
      uptime: expect.any(Number),
    }),
  ping: prints('Ping succeeded'),
  status: eventuallyPrints(`RabbitMQ version: ${broker.version}`),
  cluster_status: eventuallyPrints(`Running Nodes\n\n${node}\n`),
  report: eventuallyPrints(/^classic\ttrue\tfalse\t/m),
  environment: prints(new RegExp(`tcp_listeners,.*${broker.amqpPort}`, 's')),
  doctor: eventuallyPrints('No problems found', '-p', '/'),
  async check_upgrade(run) {
    await expect.poll(() => rowsOf(run)).toMatchObject({from: broker.version})
  },
  await_startup: prints(/^$/),
  wait: prints(`are running on node '${node}'`, '--no-quiet', '--pid', `${process.pid}`),
  await_online_nodes: prints(/^$/, '1'),
  has_reached_target_cluster_size: prints(/true|reached/),
  node_health_check: eventuallyPrints(isVersionAtLeast('3.13') ? 'is a no-op' : 'Health check passed', '--no-quiet'),
  async set_cluster_name(run) {
    const {name} = await get('/cluster-name')
    onTestFinished(() => send('PUT', '/cluster-name', {name}))
    await run(prefix)
    expect(await get('/cluster-name')).toEqual({name: prefix})
  },
  list_feature_flags: (run) => expectRow(run, [], {name: 'quorum_queue', state: 'enabled'}),
  async enable_feature_flag(run) {
    // A flag cannot be disabled again, so this is one that a new node has enabled.
    const before = await get('/feature-flags')
    await run('quorum_queue')
    expect(await get('/feature-flags')).toEqual(before)
  },
  list_deprecated_features: (run) => expectRow(run, [], {name: 'transient_nonexcl_queues'}),
  check_if_any_deprecated_features_are_used: eventuallyPrints('no deprecated features'),
  list_node_auth_attempt_stats: prints(/^http\t\d+\t/m),
  async 'diagnostics:reset_node_auth_attempt_metrics'(run) {
    const countFailures = async () =>
      (await get(`/auth/attempts/${node}`)).find(({protocol}: {protocol: string}) => protocol === 'http')
        ?.auth_attempts_failed ?? 0
    // Other files fail to log in far less often than this.
    const failures = 20
    for (let attempt = 0; attempt < failures; attempt++) await logsIn(user, 'wrong')
    expect(await countFailures()).toBeGreaterThanOrEqual(failures)
    await run()
    expect(await countFailures()).toBeLessThan(failures)
  },
  'plugins:directories': prints(/^Enabled plugins file: \//m),
  'plugins:list': eventuallyPrints('rabbitmq_management'),
  'plugins:is_enabled': eventuallyPrints(/rabbitmq_management is enabled/, 'rabbitmq_management'),
  'diagnostics:alarms': prints('reported no alarms'),
  'diagnostics:check_alarms': prints('reported no alarms'),
  'diagnostics:check_local_alarms': prints('reported no local alarms'),
  'diagnostics:check_certificate_expiration': prints('No certificates'),
  'diagnostics:check_if_metadata_store_is_initialized': prints(/Metadata store/),
  'diagnostics:check_if_metadata_store_is_initialized_with_data': prints(/Metadata store/),
  'diagnostics:check_port_connectivity': prints(`${broker.amqpPort}`, '--address', '127.0.0.1'),
  'diagnostics:check_port_listener': prints(`port ${broker.amqpPort} is running`, `${broker.amqpPort}`),
  'diagnostics:check_protocol_listener': prints('protocol amqp is running', 'amqp'),
  'diagnostics:check_running': prints(`${node} is fully booted and running`),
  'diagnostics:check_virtual_hosts': eventuallyPrints('all vhosts as running'),
  'diagnostics:is_booting': prints(`${node} is fully booted`),
  'diagnostics:is_running': prints(`${node} is fully booted and running`),
  'diagnostics:listeners': prints(`port: ${broker.amqpPort}, protocol: amqp`),
  'diagnostics:server_version': prints(`${broker.version}\n`),
  'diagnostics:memory_breakdown': prints(/^binary: [\d.]+ gb/m),
  async 'diagnostics:erlang_version'(run) {
    expect(await run()).toContain(`Erlang/OTP ${Number.parseInt((await get('/overview')).erlang_version, 10)}`)
  },
  async 'diagnostics:log_location'(run) {
    await expect.poll(() => get(`/nodes/${node}`)).toHaveProperty('log_files')
    expect((await get(`/nodes/${node}`)).log_files).toContain((await run()).trim())
  },
}

/** Makes the test of a `config` command, which starts from a file with the profile `test` for the broker. */
const withConfig =
  (test: (run: Run, file: string) => Promise<unknown>): Test =>
  (run) => {
    const file = join(directory, 'config.toml')
    writeFileSync(file, `[test]\nurl = "${broker.url}"\n`, {mode: 0o600})
    return test((...args) => run('--config', file, ...args), file)
  }

/** Expects that a profile leads to the virtual host of this file. */
const expectProfile = async (file: string, ...options: string[]) =>
  expect(await succeed('--config', file, ...options, 'list_queues', 'name')).toContain('quorum')

const roundTrip =
  (inverse: string): Test =>
  async (run) =>
    expect(await succeed(inverse, (await run('"bunny"', 'hunter2')).trim(), 'hunter2')).toBe('"bunny"\n')

const inverseOf =
  (command: string): Test =>
  async (run) =>
    expect(await run((await succeed(command, '"bunny"', 'hunter2')).trim(), 'hunter2')).toBe('"bunny"\n')

const local: Record<string, Test> = {
  'config:add': withConfig(async (run, file) => {
    await run('new', `url=${broker.url}`, `vhost=${vhost}`)
    await expectProfile(file, '--profile', 'new')
  }),
  'config:edit': withConfig(async (run, file) => {
    await run('test', `vhost=${vhost}`)
    await expectProfile(file, '--profile', 'test')
  }),
  'config:use': withConfig(async (run, file) => {
    await succeed('--config', file, 'config', 'edit', 'test', `vhost=${vhost}`)
    await run('test')
    await expectProfile(file)
  }),
  'config:remove': withConfig(async (run, file) => {
    await run('test')
    expect(readFileSync(file, 'utf8')).not.toContain(broker.url)
  }),
  'config:check': withConfig(prints(/no problem|valid|ok/i)),
  'config:list': withConfig(prints(broker.url)),
  'config:show': withConfig(prints(broker.url, '--profile', 'test')),
  'config:path': withConfig(async (run, file) => expect(await run()).toBe(`${file}\n`)),
  encode: roundTrip('decode'),
  decode: inverseOf('encode'),
  encrypt_conf_value: roundTrip('decrypt_conf_value'),
  decrypt_conf_value: inverseOf('encrypt_conf_value'),
  list_ciphers: prints('aes_256_cbc'),
  list_hashes: prints('sha512'),
  autocomplete: prints('list_queues\n', 'list_q'),
  completion: prints(/^complete .*rmqctl/m, 'bash'),
  whoami: prints(broker.username),
  logout: prints('There is no stored login'),
  help: prints('List queues', 'list_queues'),
  version: prints(readJson('package.json').version),
  'diagnostics:erlang_cookie_sources': prints('Cookie File'),
  'diagnostics:resolve_hostname': prints('127.0.0.1', '127.0.0.1'),
}

const groups = {
  users,
  access,
  vhosts,
  parameters,
  mirroring,
  topology,
  replicas,
  streams,
  clients,
  links,
  definitions,
  cluster,
  local,
}

/** The commands that other files of this directory run. */
const inOtherFiles = ['convert_queues', 'move_messages', 'requeue_messages', 'trace_tail']

/** The commands that cannot succeed on a single node that others use too, by reason. */
const impossible = {
  'needs a second node (test/cluster/)': [
    'queues:add_member',
    'queues:delete_member',
    'queues:shrink',
    'rolling_restart',
  ],
  'needs an identity provider (test/system/)': ['login'],
  'needs a second broker (test/safety/)': ['finish', 'plan', 'start', 'status', 'switch'].map((id) => `migrate:${id}`),
  'changes the virtual hosts of other files (test/parity/)': ['set_permissions_globally'],
  'erases the statistics that other files wait for (test/parity/)': ['reset_stats_db'],
}

/** The commands that this version of RabbitMQ cannot serve, with arguments. They must report that. */
const unsupported: Record<string, string[]> = {
  ...(!isVersionAtLeast('3.10.8') && {close_all_user_connections: [user, 'maintenance']}),
  ...(!isVersionAtLeast(isVersionAtLeast('3.11') ? '3.11.5' : '3.10.13') && {
    environment: [],
    'plugins:directories': [],
  }),
  ...(!isVersionAtLeast('3.13') && {
    list_deprecated_features: [],
    check_if_any_deprecated_features_are_used: [],
    'streams:list_stream_tracking': [...inVhost, 'stream'],
  }),
  ...(!isVersionAtLeast('4.0.6') && {
    enable_vhost_deletion_protection: [vhost],
    disable_vhost_deletion_protection: [vhost],
    'diagnostics:check_if_metadata_store_is_initialized': [],
    'diagnostics:check_if_metadata_store_is_initialized_with_data': [],
  }),
  ...(!isVersionAtLeast('4.1') && {'diagnostics:check_for_quorum_queues_without_an_elected_leader': ['.*']}),
  ...(!isVersionAtLeast('4.0.3') && {'diagnostics:check_if_new_quorum_queue_replicas_have_finished_initial_sync': []}),
  ...(!isVersionAtLeast('4.2.4') && {has_reached_target_cluster_size: []}),
  ...(!hasMirroring && {
    sync_queue: [...inVhost, 'classic'],
    cancel_sync_queue: [...inVhost, 'classic'],
    'upgrade:await_online_synchronized_mirror': [],
  }),
}

it('covers each command that the API serves', () => {
  const served = Object.values(commands).filter(({viaReason}) => !viaReason)
  const covered = [...Object.values(groups).flatMap(Object.keys), ...inOtherFiles, ...Object.values(impossible).flat()]
  expect(covered.sort()).toEqual(served.map(({id}) => id).sort())
})

describe.each(Object.entries(groups))('%s', (_, tests) => {
  for (const [id, test] of Object.entries(tests)) {
    const command = id.split(':')
    const args = unsupported[id]
    if (args === undefined) it(id, () => test((...extra) => succeed(...command, ...extra)))
    else
      it(`${id} reports that this version lacks it`, async () => {
        expect(await runRmqctl(broker, [...command, ...args], asRmqctl)).toMatchObject({
          exitCode: 69,
          stderr: expect.stringContaining(`RabbitMQ ${broker.version} `),
        })
      })
  }
})
