import type {Json} from '../../lib/json.js'

/** The words `name=value` that a command takes. */
export interface Syntax {
  /** Words that must be there. Of a list, one is enough. */
  mandatory: ReadonlyArray<string | readonly string[]>
  /** Other words, with their defaults. */
  optional?: Readonly<Record<string, Json | undefined>>
  /** Words whose values are JSON. */
  json?: readonly string[]
  /** The path of the request, below `/api`. */
  path: string
}

const exchange = '/exchanges/{vhost}/{name}'
const queue = '/queues/{vhost}/{name}'
const bindings = '/bindings/{vhost}/e/{source}/{destination_letter}/{destination}'
const vhost = '/vhosts/{name}'
const user = '/users/{name}'
const permission = '/permissions/{vhost}/{user}'
const parameter = '/parameters/{component}/{vhost}/{name}'
const policy = '/policies/{vhost}/{name}'
const operatorPolicy = '/operator-policies/{vhost}/{name}'
const vhostLimit = '/vhost-limits/{vhost}/{name}'

const policySyntax = {
  mandatory: ['name', 'pattern', 'definition'],
  optional: {priority: 0, 'apply-to': undefined},
  json: ['definition', 'priority'],
}

export const declarable: Readonly<Record<string, Syntax>> = {
  exchange: {
    mandatory: ['name', 'type'],
    optional: {auto_delete: 'false', durable: 'true', internal: 'false', arguments: {}},
    json: ['arguments'],
    path: exchange,
  },
  queue: {
    mandatory: ['name'],
    optional: {auto_delete: 'false', durable: 'true', arguments: {}, node: undefined, queue_type: undefined},
    json: ['arguments'],
    path: queue,
  },
  binding: {
    mandatory: ['source', 'destination'],
    optional: {destination_type: 'queue', routing_key: '', arguments: {}},
    json: ['arguments'],
    path: bindings,
  },
  vhost: {mandatory: ['name'], optional: {tracing: undefined, default_queue_type: undefined}, path: vhost},
  user: {
    mandatory: ['name', ['password', 'password_hash'], 'tags'],
    optional: {hashing_algorithm: undefined},
    path: user,
  },
  permission: {mandatory: ['vhost', 'user', 'configure', 'write', 'read'], path: permission},
  parameter: {mandatory: ['component', 'name', 'value'], json: ['value'], path: parameter},
  policy: {...policySyntax, path: policy},
  operator_policy: {...policySyntax, path: operatorPolicy},
  vhost_limit: {mandatory: ['vhost', 'name', 'value'], json: ['value'], path: vhostLimit},
}

export const deletable: Readonly<Record<string, Syntax>> = {
  exchange: {mandatory: ['name'], path: exchange},
  queue: {mandatory: ['name'], path: queue},
  binding: {
    mandatory: ['source', 'destination_type', 'destination'],
    optional: {properties_key: '~'},
    path: `${bindings}/{properties_key}`,
  },
  vhost: {mandatory: ['name'], path: vhost},
  user: {mandatory: ['name'], path: user},
  permission: {mandatory: ['vhost', 'user'], path: permission},
  parameter: {mandatory: ['component', 'name'], path: parameter},
  policy: {mandatory: ['name'], path: policy},
  operator_policy: {mandatory: ['name'], path: operatorPolicy},
  vhost_limit: {mandatory: ['vhost', 'name'], path: vhostLimit},
}

export const closable: Readonly<Record<string, Syntax>> = {
  connection: {mandatory: ['name'], path: '/connections/{name}'},
}

export const purgeable: Readonly<Record<string, Syntax>> = {
  queue: {mandatory: ['name'], path: `${queue}/contents`},
}

export const publish: Syntax = {
  mandatory: ['routing_key'],
  optional: {payload: undefined, properties: {}, exchange: 'amq.default', payload_encoding: 'string'},
  json: ['properties'],
  path: '/exchanges/{vhost}/{exchange}/publish',
}

export const get: Syntax = {
  mandatory: ['queue'],
  optional: {count: '1', ackmode: 'ack_requeue_true', payload_file: undefined, encoding: 'auto'},
  path: '/queues/{vhost}/{queue}/get',
}

/** What can be listed or shown. */
export interface Listing {
  /** Whether `--vhost` selects the virtual host. */
  isInVhost?: boolean
  /** The columns that are printed if nobody asks for others. Without them, all are printed. */
  columns?: readonly string[]
  /** Columns that stay JSON. */
  json?: readonly string[]
}

export const listable: Readonly<Record<string, Listing>> = {
  connections: {columns: ['name', 'user', 'channels']},
  channels: {columns: ['name', 'user']},
  consumers: {isInVhost: true},
  exchanges: {isInVhost: true, columns: ['name', 'type']},
  queues: {isInVhost: true, columns: ['name', 'messages']},
  bindings: {isInVhost: true, columns: ['source', 'destination', 'routing_key']},
  users: {},
  vhosts: {columns: ['name', 'messages']},
  permissions: {},
  nodes: {columns: ['name', 'type', 'mem_used']},
  parameters: {json: ['value']},
  policies: {json: ['definition']},
  operator_policies: {json: ['definition']},
  vhost_limits: {json: ['value']},
}

export const showable: Readonly<Record<string, Listing>> = {
  overview: {columns: ['rabbitmq_version', 'cluster_name', 'queue_totals.messages', 'object_totals.queues']},
}
