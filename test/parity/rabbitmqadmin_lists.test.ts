// @versions main

import {afterAll, beforeAll, describe, it} from 'vitest'

import {callApi} from '../helpers/broker/api.ts'
import {openClients} from '../helpers/live/clients.ts'
import {pollComparison} from '../helpers/live/compare.ts'
import {emptyVhost} from '../helpers/live/empty_vhost.ts'
import {broker} from '../helpers/live/shared_broker.ts'
import {isVersionAtLeast} from '../helpers/live/version.ts'
import {
  compareOutcomes,
  expectSame,
  type RabbitmqadminCase,
  runRabbitmqadmin,
  runRmqctlAsRabbitmqadmin,
} from './rabbitmqadmin_script.ts'

/** rabbitmqadmin does not find a virtual host with a space in its name. */
const vhost = 'adm-ä/b"c"'
const v = encodeURIComponent(vhost)
const policy = {
  pattern: '^adm',
  definition: {'max-length': 10, 'message-ttl': 60000},
  'apply-to': 'queues',
  priority: 3,
}

let clients: Awaited<ReturnType<typeof openClients>>
beforeAll(async () => {
  await callApi(broker, 'PUT', `/vhosts/${v}`, {})
  await callApi(broker, 'PUT', `/permissions/${v}/guest`, {configure: '.*', write: '.*', read: '.*'})
  await callApi(broker, 'PUT', `/vhost-limits/${v}/max-queues`, {value: 100})
  await callApi(broker, 'PUT', `/policies/${v}/adm%20policy`, policy)
  await callApi(broker, 'PUT', `/operator-policies/${v}/adm%20limit`, {...policy, definition: {'max-length': 99}})
  await callApi(broker, 'PUT', `/parameters/shovel/${v}/adm`, {
    value: {'src-uri': 'amqp://', 'src-queue': 'a', 'dest-uri': 'amqp://', 'dest-queue': 'b'},
  })
  const queueArguments = {'x-max-length': 5, 'x-overflow': 'reject-publish'}
  await callApi(broker, 'PUT', `/queues/${v}/adm%20%E6%97%A5%F0%9F%90%B0`, {durable: true, arguments: queueArguments})
  // 4.3 refuses a transient queue.
  await callApi(broker, 'PUT', `/queues/${v}/plain`, {durable: isVersionAtLeast('4.3'), auto_delete: true})
  await callApi(broker, 'PUT', `/exchanges/${v}/adm%20e`, {type: 'topic', durable: true})
  await callApi(broker, 'POST', `/bindings/${v}/e/adm%20e/q/plain`, {routing_key: 'a.#', arguments: {x: [1, 2.5, 'ä']}})
  clients = await openClients(broker)
})
afterAll(async () => {
  await clients?.close()
  await callApi(broker, 'DELETE', `/vhosts/${v}`)
  // The shovel has declared queues there.
  await emptyVhost(broker, '/')
})

/** Columns whose values do not change while the tests run. */
const columns = {
  connections: ['name', 'user', 'vhost', 'protocol', 'channel_max', 'client_properties.product', 'ssl'],
  channels: ['name', 'user', 'number', 'prefetch_count', 'confirm', 'connection_details.name'],
  consumers: ['consumer_tag', 'queue.name', 'ack_required', 'prefetch_count', 'arguments'],
  exchanges: ['vhost', 'name', 'type', 'durable', 'internal'],
  queues: ['name', 'durable', 'auto_delete', 'arguments.x-max-length', 'messages'],
  bindings: ['source', 'destination', 'routing_key', 'arguments.x', 'nonsense'],
  users: ['name', 'tags'],
  vhosts: ['name', 'tracing'],
  permissions: ['user', 'vhost', 'configure', 'write', 'read'],
  nodes: ['name', 'running', 'enabled_plugins', 'exchange_types', 'db_dir'],
  parameters: ['component', 'name', 'value'],
  policies: ['name', 'pattern', 'definition', 'priority'],
  operator_policies: ['name', 'definition'],
  vhost_limits: ['vhost', 'value'],
}
const inVhost = ['consumers', 'exchanges', 'queues', 'bindings']
const formats = ['table', 'tsv', 'long', 'kvp', 'bash', 'raw_json', 'pretty_json']

/** Counters of `list nodes`, and ages. */
const withoutNumbers = (text: string) => text.replace(/[\d.]+(e-\d+)?/g, '0').replace(/ +| ?-+/g, ' ')

describe('rabbitmqadmin lists', () => {
  compareOutcomes(
    broker,
    Object.entries(columns).flatMap(([noun, names]) =>
      formats.map((format) => ({args: ['-f', format, 'list', noun, ...names]})),
    ),
  )
})

describe('rabbitmqadmin lists the default columns', () => {
  const nouns = Object.keys(columns).filter((noun) => !/nodes|vhosts/.test(noun))
  compareOutcomes(broker, [
    ...nouns.map((noun) => ({args: ['list', noun]})),
    ...['nodes', 'vhosts'].map((noun) => ({args: ['list', noun], normalize: withoutNumbers})),
    {args: ['show', 'overview', 'rabbitmq_version', 'cluster_name', 'exchange_types', 'listeners']},
    {args: ['-f', 'kvp', 'show', 'overview', 'management_version']},
    {args: ['-f', 'raw_json', 'show', 'overview', 'management_version']},
  ])
})

describe('rabbitmqadmin lists a virtual host', () => {
  const some: RabbitmqadminCase[] = [
    ...inVhost.map((noun) => ({args: ['-V', vhost, 'list', noun]})),
    ...['exchanges', 'bindings'].flatMap((noun) =>
      ['1', '2', '3'].map((depth) => ({args: ['-V', vhost, '-d', depth, 'list', noun]})),
    ),
    ...['permissions', 'parameters', 'policies', 'users'].map((noun) => ({args: ['-d', '2', 'list', noun]})),
    {args: ['-V', vhost, '-S', 'type', 'list', 'exchanges', 'name', 'type']},
    {args: ['-V', vhost, '-S', 'name', '-R', 'list', 'queues', 'name', 'messages']},
    {args: ['-V', vhost, '--sort', 'messages', '--sort-reverse', 'list', 'queues']},
    {args: ['-V', vhost, '-q', '-f', 'tsv', 'list', 'queues', 'name']},
    {args: ['-qf', 'bash', 'list', 'vhosts']},
    {args: [`-V${vhost}`, '--format=tsv', 'list', 'queues', 'messages_ready', 'name']},
    {args: ['-V', 'nowhere', 'list', 'queues']},
    {args: ['-V', '', '-S', 'name', 'list', 'queues', 'name']},
    {args: ['list', 'queues', 'name,messages']},
  ]
  compareOutcomes(broker, some)

  it('list queues name policy', () =>
    pollComparison(async () => {
      const line = {args: ['-V', vhost, 'list', 'queues', 'name', 'policy']}
      const differs = {
        reason: 'rabbitmqadmin prints a stack trace for null values',
        exitCode: 0,
        stdout: /\| plain +\| +\|\n/,
        stderr: /^$/,
      }
      expectSame({...line, differs}, await runRmqctlAsRabbitmqadmin(broker, line), await runRabbitmqadmin(broker, line))
    }))
})
