/**
 * Where the management API gets each value, and how old it can be. The client chooses its requests from this table, and
 * a table in docs/reference/compatibility.md is generated from it.
 *
 * @see https://www.rabbitmq.com/docs/management#statistics-interval
 */

/** The default of `collect_statistics_interval`, at which queues, channels, connections and nodes emit their metrics. */
export const emissionIntervalMs = 5000

/**
 * How long the statistics database takes to collect emitted metrics, with a margin. It collects them every five
 * seconds, whatever `collect_statistics_interval` is.
 */
export const collectionDelayMs = 5500

/** How long a change can take to appear in the statistics, with the default settings. */
export const statisticsDelayMs = emissionIntervalMs + collectionDelayMs

/**
 * The metadata store, the process of a queue, the node, connection tracking and health checks are current. So are
 * `firstStatistics`, which are absent until an object first emits statistics, and never change. `statistics` lag.
 */
export type DataSource = 'metadata' | 'queue' | 'node' | 'tracking' | 'healthCheck' | 'firstStatistics' | 'statistics'

interface ResourceSources {
  /** Matches the paths that return the resource, relative to `/api`. */
  path: RegExp
  /** Whitespace-separated field names by their most current source. A name also covers the fields nested in it. */
  fields?: Partial<Record<DataSource, string>>
  otherFields: DataSource
}

/**
 * The sources of the fields of each resource that has statistics. All other resources are always current. Observed on
 * 3.8.19 to 4.3.6.
 */
export const resources = {
  queues: {
    path: /^\/queues(\/[^/]+){0,2}$/,
    fields: {
      metadata: `name vhost type durable auto_delete exclusive arguments policy operator_policy effective_policy_definition
        node leader members slave_nodes synchronised_slave_nodes`,
      // Only a classic queue counts its messages on request; see `hasStaleCounts`.
      queue: 'state online messages messages_ready messages_unacknowledged',
    },
    otherFields: 'statistics',
  },
  exchanges: {path: /^\/exchanges(\/[^/]+){0,2}$/, fields: {statistics: 'message_stats'}, otherFields: 'metadata'},
  connections: {
    path: /^(\/vhosts\/[^/]+)?\/connections(\/[^/]+)?$/,
    fields: {
      tracking: 'name user vhost node host port peer_host peer_port',
      firstStatistics: `type protocol auth_mechanism connected_at channel_max frame_max timeout client_properties
        user_provided_name container_id ssl ssl_protocol ssl_key_exchange ssl_cipher ssl_hash peer_cert_subject
        peer_cert_issuer peer_cert_validity peer_cert_serial_number`,
    },
    otherFields: 'statistics',
  },
  channels: {path: /^(\/vhosts\/[^/]+)?\/channels/, otherFields: 'statistics'},
  consumers: {path: /^\/consumers/, otherFields: 'statistics'},
  streamClients: {path: /^\/stream\/(connections|consumers|publishers)(\/[^/]+)?$/, otherFields: 'statistics'},
  nodes: {
    path: /^\/nodes(\/[^/]+)?$/,
    fields: {
      metadata: 'name type running being_drained',
      node: 'memory',
      healthCheck: 'mem_alarm disk_free_alarm',
      firstStatistics: `os_pid processors proc_total fd_total sockets_total config_files log_files log_file db_dir
        applications.name applications.version`,
    },
    otherFields: 'statistics',
  },
  overview: {
    path: /^\/overview$/,
    fields: {
      statistics: 'queue_totals message_stats object_totals.connections object_totals.channels object_totals.consumers',
    },
    otherFields: 'node',
  },
} as const satisfies Record<string, ResourceSources>

export type ResourceName = keyof typeof resources

/** Returns the most current source of a field, given as a name or a dotted path such as `message_stats.publish`. */
export function findSource(resource: ResourceName, field: string): DataSource {
  const {fields = {}, otherFields}: ResourceSources = resources[resource]
  const includesField = (name: string) => field === name || field.startsWith(`${name}.`)
  const sources = Object.keys(fields) as DataSource[]
  return sources.find((source) => fields[source]?.split(/\s+/).some(includesField)) ?? otherFields
}

/** Selects the fields whose most current source is one of `sources`. */
export const selectFields = (resource: ResourceName, fields: readonly string[], ...sources: DataSource[]): string[] =>
  fields.filter((field) => sources.includes(findSource(resource, field)))

/**
 * Whether a GET request asks for a value whose source is `statistics`. Without `columns`, only `otherFields` count.
 *
 * @param path relative to `/api`
 */
export function readsStatistics(path: string, query: Readonly<Record<string, string>> = {}): boolean {
  const resource = (Object.keys(resources) as ResourceName[]).find((name) => resources[name].path.test(path))
  if (!resource || query.disable_stats) return false
  if (query.columns === undefined) return resources[resource].otherFields === 'statistics'
  return selectFields(resource, query.columns.split(','), 'statistics').length > 0
}
