import type {Json} from '../../lib/json.ts'

/** The `name=value` arguments that a command takes. */
export interface CommandSyntax {
  /** The required arguments. A nested list holds alternatives, of which one is required. */
  mandatory: ReadonlyArray<string | readonly string[]>
  /** Optional arguments, with their defaults. */
  optional?: Readonly<Record<string, Json | undefined>>
  json?: readonly string[]
  /** The path template of the request, below `/api`. */
  path: string
}

const exchangePath = '/exchanges/{vhost}/{name}'
const queuePath = '/queues/{vhost}/{name}'
const bindingsPath = '/bindings/{vhost}/e/{source}/{destination_letter}/{destination}'
const vhostPath = '/vhosts/{name}'
const userPath = '/users/{name}'
const permissionPath = '/permissions/{vhost}/{user}'
const parameterPath = '/parameters/{component}/{vhost}/{name}'
const policyPath = '/policies/{vhost}/{name}'
const operatorPolicyPath = '/operator-policies/{vhost}/{name}'
const vhostLimitPath = '/vhost-limits/{vhost}/{name}'

const policySyntax = {
  mandatory: ['name', 'pattern', 'definition'],
  optional: {priority: 0, 'apply-to': undefined},
  json: ['definition', 'priority'],
}

const declarableResources: Readonly<Record<string, CommandSyntax>> = {
  exchange: {
    mandatory: ['name', 'type'],
    optional: {auto_delete: 'false', durable: 'true', internal: 'false', arguments: {}},
    json: ['arguments'],
    path: exchangePath,
  },
  queue: {
    mandatory: ['name'],
    optional: {auto_delete: 'false', durable: 'true', arguments: {}, node: undefined, queue_type: undefined},
    json: ['arguments'],
    path: queuePath,
  },
  binding: {
    mandatory: ['source', 'destination'],
    optional: {destination_type: 'queue', routing_key: '', arguments: {}},
    json: ['arguments'],
    path: bindingsPath,
  },
  vhost: {mandatory: ['name'], optional: {tracing: undefined, default_queue_type: undefined}, path: vhostPath},
  user: {
    mandatory: ['name', ['password', 'password_hash'], 'tags'],
    optional: {hashing_algorithm: undefined},
    path: userPath,
  },
  permission: {mandatory: ['vhost', 'user', 'configure', 'write', 'read'], path: permissionPath},
  parameter: {mandatory: ['component', 'name', 'value'], json: ['value'], path: parameterPath},
  policy: {...policySyntax, path: policyPath},
  operator_policy: {...policySyntax, path: operatorPolicyPath},
  vhost_limit: {mandatory: ['vhost', 'name', 'value'], json: ['value'], path: vhostLimitPath},
}

const deletableResources: Readonly<Record<string, CommandSyntax>> = {
  exchange: {mandatory: ['name'], path: exchangePath},
  queue: {mandatory: ['name'], path: queuePath},
  binding: {
    mandatory: ['source', 'destination_type', 'destination'],
    optional: {properties_key: '~'},
    path: `${bindingsPath}/{properties_key}`,
  },
  vhost: {mandatory: ['name'], path: vhostPath},
  user: {mandatory: ['name'], path: userPath},
  permission: {mandatory: ['vhost', 'user'], path: permissionPath},
  parameter: {mandatory: ['component', 'name'], path: parameterPath},
  policy: {mandatory: ['name'], path: policyPath},
  operator_policy: {mandatory: ['name'], path: operatorPolicyPath},
  vhost_limit: {mandatory: ['vhost', 'name'], path: vhostLimitPath},
}

export const publishSyntax: CommandSyntax = {
  mandatory: ['routing_key'],
  optional: {payload: undefined, properties: {}, exchange: 'amq.default', payload_encoding: 'string'},
  json: ['properties'],
  path: '/exchanges/{vhost}/{exchange}/publish',
}

export const getSyntax: CommandSyntax = {
  mandatory: ['queue'],
  optional: {count: '1', ackmode: 'ack_requeue_true', payload_file: undefined, encoding: 'auto'},
  path: '/queues/{vhost}/{queue}/get',
}

export interface ListingSpec {
  /** Whether --vhost limits the list to one virtual host, as for queues. Otherwise the flag is ignored, as for users. */
  isVhostScoped?: boolean
  /** Whether the API omits the virtual hosts in which a monitoring user has no entry. */
  needsEntry?: boolean
  /** The default columns. If omitted, all columns are printed. */
  columns?: readonly string[]
  /** Columns that are printed as JSON instead of being flattened. */
  json?: readonly string[]
}

const listableResources: Readonly<Record<string, ListingSpec>> = {
  connections: {columns: ['name', 'user', 'channels']},
  channels: {columns: ['name', 'user']},
  consumers: {isVhostScoped: true},
  exchanges: {isVhostScoped: true, needsEntry: true, columns: ['name', 'type']},
  queues: {isVhostScoped: true, needsEntry: true, columns: ['name', 'messages']},
  bindings: {isVhostScoped: true, needsEntry: true, columns: ['source', 'destination', 'routing_key']},
  users: {},
  vhosts: {columns: ['name', 'messages']},
  permissions: {},
  nodes: {columns: ['name', 'type', 'mem_used']},
  parameters: {needsEntry: true, json: ['value']},
  policies: {needsEntry: true, json: ['definition']},
  operator_policies: {needsEntry: true, json: ['definition']},
  vhost_limits: {json: ['value']},
}

const showableResources: Readonly<Record<string, ListingSpec>> = {
  overview: {columns: ['rabbitmq_version', 'cluster_name', 'queue_totals.messages', 'object_totals.queues']},
}

/** The object types that rabbitmqadmin's `list` and `show` accept, such as `queues` in `list queues`. */
export const listingsByVerb = {list: listableResources, show: showableResources}

/** The object types that each write verb of rabbitmqadmin accepts, such as `queue` in `purge queue`, with their syntax. */
export const changesByVerb = {
  declare: declarableResources,
  delete: deletableResources,
  close: {connection: {mandatory: ['name'], path: '/connections/{name}'}},
  purge: {queue: {mandatory: ['name'], path: `${queuePath}/contents`}},
}
