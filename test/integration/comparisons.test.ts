import amqp, {type ChannelModel} from 'amqplib'
import {afterAll, beforeAll, describe} from 'vitest'

import {callApi} from '../helpers/broker/api.ts'
import {
  compareChanges,
  compareOutcomes,
  compareRows,
  type ParityCase,
  sortJsonKeys,
  stripUsage,
} from '../helpers/live/compare.ts'
import {createVhost, sendRequest} from '../helpers/live/requests.ts'
import {broker} from '../helpers/live/shared_broker.ts'

// A sample of test/parity/, limited to output that is the same in all supported versions.

const vhost = 'compared a/b "c"'
const user = 'compared ü'
const [v, u] = [vhost, user].map(encodeURIComponent)
const inVhost = ['-p', vhost]
const json = ['--formatter', 'json']
const [nobody, nowhere] = ['compared-nobody', 'compared-nowhere']

const send = (method: string, path: string, body?: unknown) => sendRequest(broker, method, path, body)

let connection: ChannelModel

/** Restores everything that the changes below may have changed. */
async function prepare() {
  await send('PUT', `/users/${u}`, {password: 's3cret', tags: 'monitoring'})
  await send('PUT', `/permissions/${v}/${u}`, {configure: '^c', write: '^w', read: 'ä|日'})
  await send('PUT', `/topic-permissions/${v}/${u}`, {exchange: 'amq.topic', write: '^w', read: '^r'})
  await send('PUT', `/user-limits/${u}/max-channels`, {value: 7})
  await send('PUT', `/parameters/vhost-limits/${v}/limits`, {value: {'max-queues': 100}})
  await send('PUT', `/parameters/federation-upstream/${v}/origin`, {value: {uri: 'amqp://origin'}})
  const policy = {pattern: '^orders', definition: {'max-length': 50}, priority: 2, 'apply-to': 'queues'}
  await send('PUT', `/policies/${v}/limit`, policy)
  await send('PUT', `/operator-policies/${v}/cap`, policy)
  await send('PUT', `/queues/${v}/spare`, {durable: true})
}

async function state() {
  const paths = [
    `/users/${u}?columns=tags`,
    `/users/${u}/permissions`,
    `/users/${u}/topic-permissions`,
    `/user-limits/${u}`,
    `/vhost-limits/${v}`,
    `/parameters/federation-upstream/${v}`,
    `/policies/${v}`,
    `/operator-policies/${v}`,
    `/queues/${v}?columns=name&disable_stats=true`,
  ]
  const login = await callApi({url: broker.url, username: user, password: 's3cret'}, 'GET', '/whoami')
  return [login.status, ...(await Promise.all(paths.map(async (path) => (await callApi(broker, 'GET', path)).body)))]
}

beforeAll(async () => {
  await createVhost(broker, vhost)
  await prepare()
  connection = await amqp.connect(`${broker.amqpUrl}/${v}`)
  const channel = await connection.createConfirmChannel()
  await channel.assertExchange('events', 'topic')
  await channel.assertQueue('orders ä', {arguments: {'x-queue-type': 'classic'}})
  await channel.assertQueue('invoices', {arguments: {'x-queue-type': 'quorum'}})
  await channel.bindQueue('orders ä', 'events', 'order.#')
  for (const payload of ['one', 'two', 'three']) channel.sendToQueue('orders ä', Buffer.from(payload))
  await channel.waitForConfirms()
  await channel.prefetch(2)
  await channel.consume('orders ä', () => {}, {consumerTag: 'worker'})
})
afterAll(async () => {
  await connection?.close()
  await callApi(broker, 'DELETE', `/vhosts/${v}`)
  await callApi(broker, 'DELETE', `/users/${u}`)
})

describe('lists of one virtual host or user', () => {
  const lists: [contains: string, ...args: string[]][] = [
    ['invoices', 'list_queues', ...inVhost],
    ['quorum', 'list_queues', ...inVhost, 'name', 'type', 'durable', 'messages_unacknowledged', 'consumers'],
    ['events', 'list_exchanges', ...inVhost],
    ['order.#', 'list_bindings', ...inVhost, 'source_name', 'destination_name', 'routing_key'],
    ['worker', 'list_consumers', ...inVhost, 'queue_name', 'consumer_tag', 'prefetch_count'],
    ['^orders', 'list_policies', ...inVhost],
    ['^orders', 'list_operator_policies', ...inVhost],
    ['origin', 'list_parameters', ...inVhost],
    ['^c', 'list_permissions', ...inVhost],
    ['^c', 'list_user_permissions', user],
    ['amq.topic', 'list_topic_permissions', ...inVhost],
    ['amq.topic', 'list_user_topic_permissions', user],
  ]
  for (const options of [[], json, ['--formatter', 'csv']])
    compareRows(
      broker,
      lists.map(([contains, ...args]) => ({args: [...args, ...options], contains})),
    )
  compareRows(broker, [
    {args: ['-q', 'list_queues', ...inVhost, 'name,messages'], contains: 'orders ä\t3'},
    {args: ['-s', 'list_queues', ...inVhost, 'name'], contains: 'invoices'},
    {args: ['list_queues', ...inVhost, '--no-table-headers'], contains: 'invoices'},
    {args: ['list_exchanges', ...inVhost, '--formatter', 'erlang'], contains: 'events'},
    {args: ['list_vhost_limits', ...inVhost], contains: 'max-queues'},
    {args: ['list_user_limits', '--user', user], contains: 'max-channels'},
  ])
})

describe('lists of the whole broker', () => {
  /** Removes the rows of other test files, which come and go. */
  const steady = (text: string) =>
    text
      .split('\n')
      .filter((line, index) => index < 2 || line.includes('compared'))
      .join('\n')
  compareRows(broker, [
    {args: ['list_users'], contains: user, normalize: steady},
    {args: ['list_vhosts', 'name', 'tracing'], contains: vhost, normalize: steady},
    {args: ['list_connections', 'vhost', 'user', 'peer_port', 'channels'], contains: vhost, normalize: steady},
    {
      args: ['list_channels', 'vhost', 'number', 'confirm', 'messages_unacknowledged'],
      contains: vhost,
      normalize: steady,
    },
    {args: ['list_feature_flags'], contains: 'quorum_queue'},
  ])
})

describe('diagnostics', () => {
  const lines = [
    ['ping'],
    ['server_version'],
    ['erlang_version'],
    ['is_running'],
    ['check_running'],
    ['check_alarms'],
    ['check_port_listener', `${broker.amqpPort}`],
    ['check_protocol_listener', 'amqp'],
    ['check_protocol_listener', 'mqtt'],
  ]
  const cases = lines.map((args): ParityCase => ({tool: 'rabbitmq-diagnostics', args, normalize: sortJsonKeys}))
  compareOutcomes(broker, [...cases, ...cases.slice(0, 5).map((each) => ({...each, args: [...each.args, ...json]}))])
})

describe('errors', () => {
  const lines = [
    ['list_queues', '-p', nowhere],
    ['list_permissions', '-p', nowhere],
    ['list_policies', '-p', nowhere, ...json],
    ['list_user_permissions', nobody],
    ['clear_password', nobody],
    ['delete_vhost', nowhere],
    ['set_user_tags', nobody, 'management'],
    ['set_permissions', ...inVhost, nobody, '.*', '.*', '.*'],
    ['set_permissions', '-p', nowhere, user, '.*', '.*', '.*'],
    ['set_policy', ...inVhost, 'limit', '^x', '{"max-length":-1}'],
    ['clear_policy', ...inVhost, 'missing'],
    ['clear_parameter', ...inVhost, 'federation-upstream', 'missing'],
    ['set_topic_permissions', ...inVhost, nobody, 'amq.topic', '.*', '.*'],
    ['list_queues', 'nosuch'],
    ['list_queues', '--bogus'],
    ['delete_user'],
    ['set_permissions', 'a', 'b', 'c'],
    ['list_users', 'surplus'],
  ]
  compareOutcomes(
    broker,
    lines.map((args) => ({args, normalize: stripUsage})),
  )
})

describe('changes', () => {
  const lines = [
    ['add_user', user, 'new s3cret'],
    ['delete_user', user],
    ['change_password', user, 'new s3cret'],
    ['authenticate_user', user, 's3cret'],
    ['set_user_tags', user, 'management', 'policymaker'],
    ['set_permissions', ...inVhost, user, '^ä\\d', '', '.*'],
    ['clear_permissions', ...inVhost, user],
    ['set_topic_permissions', ...inVhost, user, 'amq.topic', '^a', '^b'],
    ['clear_topic_permissions', ...inVhost, user],
    ['set_user_limits', user, '{"max-channels":10}'],
    ['clear_user_limits', user, 'max-channels'],
    ['set_vhost_limits', ...inVhost, '{"max-queues":50}'],
    ['clear_vhost_limits', ...inVhost],
    ['set_policy', ...inVhost, 'limit', '^new', '{"message-ttl":1000}', '--priority', '7', '--apply-to', 'queues'],
    ['clear_policy', ...inVhost, 'limit'],
    ['set_operator_policy', ...inVhost, 'cap', '^new', '{"max-length":5}', '--apply-to', 'queues'],
    ['clear_operator_policy', ...inVhost, 'cap'],
    ['set_parameter', ...inVhost, 'federation-upstream', 'origin', '{"uri":"amqp://other"}'],
    ['clear_parameter', ...inVhost, 'federation-upstream', 'origin'],
    ['purge_queue', ...inVhost, 'spare'],
    ['delete_queue', ...inVhost, 'spare'],
  ]
  compareChanges(
    broker,
    {prepare, state},
    lines.map((args) => ({args})),
  )
})
