import * as fc from 'fast-check'
import {type ResourceName, selectFields} from '../../../src/client/data_sources.ts'
import {hasStaleCounts, totalFields} from '../../../src/model/queue_counts.ts'
import type {Read} from './broker_pair.ts'
import {type Model, passwords, typeOf, usernames} from './model.ts'

/** Chooses a command line for the virtual host of a step, and the state after it. */
export type Reader = fc.Arbitrary<(vhost: string, model: Model) => Read>

const isFromStatistics = (resource: ResourceName, fields: string[]) =>
  selectFields(resource, fields, 'statistics').length > 0

const someOf = (names: string) => fc.shuffledSubarray(names.split(' '), {minLength: 1})

/** Each read of the statistics takes ten seconds. */
const mostly = <T>(common: fc.Arbitrary<T>, rare: fc.Arbitrary<T>) =>
  fc.oneof({arbitrary: common, weight: 9}, {arbitrary: rare, weight: 1})

const queueColumns =
  'type durable arguments state policy operator_policy effective_policy_definition messages messages_ready messages_unacknowledged'

const listQueues: Reader = mostly(someOf(queueColumns), someOf(`${queueColumns} consumers message_bytes`)).map(
  (columns) => (vhost, model) => {
    const queues = [...(model.vhosts.get(vhost)?.queues ?? [])]
    const readsStaleCounts =
      totalFields.some((field) => columns.includes(field)) &&
      queues.some((name) => hasStaleCounts({type: typeOf(name)}))
    return {
      args: ['list_queues', '-p', vhost, 'name', ...columns],
      needsStatistics: readsStaleCounts || isFromStatistics('queues', columns),
    }
  },
)

const listOf = (resource: ResourceName, names: string): Reader =>
  someOf(names).map((columns) => (vhost) => ({
    args: [`list_${resource}`, ...(['consumers', 'exchanges'].includes(resource) ? ['-p', vhost] : []), ...columns],
    needsStatistics: isFromStatistics(resource, columns),
  }))

const inVhost = (...commands: string[]): Reader =>
  fc.constantFrom(...commands).map((command) => (vhost) => ({args: [command, '-p', vhost]}))

const oneOf = (...reads: Read[]): Reader => fc.constantFrom(...reads).map((read) => () => read)

const status = oneOf({args: ['status', '--formatter', 'json'], keys: ['alarms', 'totals']})

/** The reads that show the effect of a step, by what the step changes. */
export const readers = {
  queues: mostly(listQueues, status),
  consumers: fc.oneof(
    listQueues,
    listQueues,
    listOf('consumers', 'queue_name consumer_tag ack_required prefetch_count active'),
  ),
  connections: mostly(
    fc.oneof(listOf('connections', 'name user vhost peer_host peer_port port protocol ssl auth_mechanism'), status),
    fc.oneof(listOf('connections', 'name state channels'), listOf('channels', 'name vhost confirm consumer_count')),
  ),
  bindings: inVhost('list_bindings'),
  policies: fc.oneof(
    listQueues,
    inVhost('list_policies', 'list_operator_policies'),
    listOf('exchanges', 'name type policy'),
  ),
  permissions: inVhost('list_permissions', 'list_topic_permissions'),
  parameters: inVhost('list_parameters', 'list_vhost_limits'),
  vhosts: fc.oneof(
    oneOf({args: ['list_vhosts', 'name', 'tags', 'description', 'tracing']}),
    inVhost('list_permissions'),
    status,
  ),
  users: oneOf(
    {args: ['list_users']},
    ...usernames.flatMap((name) => [
      {args: ['list_user_permissions', name]},
      {args: ['list_user_limits', '--user', name]},
      ...passwords.map((password) => ({args: ['authenticate_user', name, password]})),
    ]),
  ),
  alarms: fc.oneof(
    status,
    oneOf(
      {args: ['cluster_status', '--formatter', 'json'], keys: ['alarms', 'running_nodes']},
      ...['alarms', 'check_alarms', 'check_local_alarms'].map((name) => ({tool: 'rabbitmq-diagnostics', args: [name]})),
    ),
  ),
} satisfies Record<string, Reader>
