import {toNaturalSortKey} from '../lib/byte_order.ts'
import {MissingFromApi, type ToolError, UnsupportedFeature} from '../lib/errors.ts'

/** The versions of RabbitMQ that have a capability. */
interface VersionRange {
  /** The first version with the capability or, if it was backported, the first of each series, the oldest first. */
  since?: string | readonly string[]
  /** The first version that no longer has the capability. */
  before?: string
  /** The evidence: a file of rabbitmq/rabbitmq-server, release notes, or the versions on which it was observed. */
  source: string
}

/** A RabbitMQ feature, such as streams, that rmqctl names in an error if the broker's version lacks it. */
export interface Feature extends VersionRange {
  /** A noun phrase that completes "RabbitMQ 3.8.19 does not have …". */
  description: string
  /** The API paths that exist only with the feature. Its absence then explains a failed request. */
  endpoint?: RegExp
  /** Whether only the HTTP API depends on the version, so that the command still works with `--via`. */
  isApiOnly?: true
}

/** The versions on which the tests run. docs/reference/compatibility.md marks all other series as untested. */
export const testedVersions = [
  '3.6.15',
  '3.8.19',
  '3.9.9',
  '3.10.8',
  '3.12.13',
  '3.13.7',
  '4.0.5',
  '4.1.3',
  '4.2.5',
  '4.3',
  '4.4.2',
]

/** The features that some versions lack, by first version. docs/reference/compatibility.md is generated from them. */
export const features = {
  operatorPolicies: {
    description: 'operator policies',
    since: '3.7',
    endpoint: /^\/api\/operator-policies/,
    source: 'release notes of 3.7.0',
  },
  topicPermissions: {
    description: 'topic permissions',
    since: '3.7',
    endpoint: /^\/api\/((users|vhosts)\/[^/]+\/)?topic-permissions/,
    source: 'release notes of 3.7.0',
  },
  vhostLimits: {
    description: 'virtual host limits',
    since: '3.7',
    endpoint: /^\/api\/(parameters\/)?vhost-limits/,
    source: 'release notes of 3.7.0',
  },
  vhostRestart: {
    description: 'support for restarting virtual hosts',
    since: '3.7',
    endpoint: /^\/api\/vhosts\/[^/]+\/start\//,
    source: 'release notes of 3.7.0',
  },
  rejectPublish: {description: 'the overflow behaviour reject-publish', since: '3.7', source: 'release notes of 3.7.0'},
  messageRejection: {
    description: 'support for rejecting messages over HTTP',
    since: '3.7',
    source: 'rabbit_mgmt_wm_queue_get.erl',
  },
  shovelProtocols: {
    description: 'shovels with protocol-specific settings',
    since: '3.7',
    source: 'release notes of 3.7.0',
  },
  shovelRestart: {
    description: 'support for restarting shovels',
    since: '3.7.15',
    endpoint: /^\/api\/shovels\/vhost\/[^/]+\/[^/]+\/restart/,
    source: 'rabbit_shovel_mgmt.erl',
  },
  featureFlags: {
    description: 'feature flags',
    since: '3.8',
    endpoint: /^\/api\/feature-flags/,
    source: 'release notes of 3.8.0',
  },
  quorumQueues: {description: 'quorum queues', since: '3.8', source: 'release notes of 3.8.0'},
  singleActiveConsumer: {description: 'single active consumers', since: '3.8', source: 'release notes of 3.8.0'},
  rejectPublishDlx: {
    description: 'the overflow behaviour reject-publish-dlx',
    since: '3.8',
    source: 'release notes of 3.8.0',
  },
  currentCounts: {
    description: 'current message counts in its management API',
    since: '3.8',
    source: 'seen on 3.6.15 and 3.8.19',
  },
  vhostMetadata: {
    description: 'descriptions and tags of virtual hosts',
    since: '3.8',
    source: 'release notes of 3.8.0',
  },
  userLimits: {
    description: 'user limits',
    since: '3.8.10',
    endpoint: /^\/api\/user-limits/,
    source: 'rabbit_mgmt_dispatcher.erl',
  },
  authAttempts: {
    description: 'authentication attempt counters',
    since: '3.8.10',
    endpoint: /^\/api\/auth\/attempts/,
    source: 'rabbit_mgmt_dispatcher.erl',
  },
  rebalancing: {
    description: 'rebalancing of queue leaders over HTTP',
    since: '3.8.10',
    endpoint: /^\/api\/rebalance\//,
    isApiOnly: true,
    source: 'rabbit_mgmt_dispatcher.erl',
  },
  healthChecks: {
    description: 'health checks in its management API',
    since: '3.8.10',
    endpoint: /^\/api\/health\/checks\//,
    source: 'rabbit_mgmt_dispatcher.erl',
  },
  vhostMetadataUpdate: {
    description: 'editable virtual host descriptions and tags',
    since: ['3.8.22', '3.9.5'],
    source: 'rabbit_vhost.erl, rabbit_definitions.erl',
  },
  streams: {description: 'streams', since: '3.9', endpoint: /^\/api\/stream\//, source: 'release notes of 3.9.0'},
  shovelConsumerArguments: {
    description: 'consumer priorities and stream offsets for shovels',
    since: '3.9',
    source: 'rabbit_shovel_parameters.erl',
  },
  userLimitsImport: {
    description: 'user limits in imported definitions',
    since: '3.9.12',
    source: 'rabbit_auth_backend_internal.erl',
  },
  environment: {
    description: "a node's application environment in its API",
    since: ['3.9.27', '3.10.13', '3.11.5'],
    endpoint: /^\/api\/config\/effective/,
    isApiOnly: true,
    source: 'rabbit_mgmt_dispatcher.erl',
  },
  quorumMessageTtl: {description: 'a message TTL for quorum queues', since: '3.10', source: 'release notes of 3.10.0'},
  atLeastOnceDeadLettering: {description: 'at-least-once dead lettering', since: '3.10', source: 'rabbit_amqqueue.erl'},
  classicQueueVersions: {description: 'classic queues version 2', since: '3.10', source: 'rabbit_amqqueue.erl'},
  matchingOfXHeaders: {
    description: 'headers exchanges that match x- headers',
    since: '3.10',
    source: 'rabbit_exchange_type_headers.erl',
  },
  policyMatching: {
    description: 'the current rules for matching policies',
    since: '3.10',
    source: 'rabbit_quorum_queue.erl',
  },
  closingByUser: {
    description: 'support for closing connections by user',
    since: '3.10.8',
    endpoint: /^\/api\/connections\/username\//,
    source: 'rabbit_mgmt_dispatcher.erl',
  },
  defaultQueueType: {
    description: 'a default queue type for virtual hosts',
    since: '3.10.8',
    source: 'rabbit_vhost.erl',
  },
  defaultQueueTypeUpdate: {
    description: 'support for changing the default queue type',
    since: '3.11.17',
    source: 'rabbit_vhost.erl',
  },
  replicaChanges: {
    description: 'replica management over HTTP',
    since: ['3.11.19', '3.12.1'],
    endpoint: /^\/api\/queues\/quorum\/[^/]+\/[^/]+\/replicas\//,
    isApiOnly: true,
    source: 'rabbit_mgmt_dispatcher.erl',
  },
  maintenanceState: {
    description: 'node maintenance status in its API',
    since: ['3.11.19', '3.12.1'],
    source: 'rabbit_mgmt_wm_nodes.erl',
  },
  policiesByQueueType: {
    description: 'policies that apply to one queue type',
    since: '3.12',
    source: 'rabbit_policy.erl',
  },
  replicaMembership: {description: 'non-voting quorum queue members', since: '3.13', source: 'release notes of 3.13.0'},
  deprecatedFeatures: {
    description: 'a list of deprecated features',
    since: '3.13',
    endpoint: /^\/api\/deprecated-features/,
    source: 'rabbit_mgmt_dispatcher.erl',
  },
  streamTracking: {
    description: 'stream offset listings',
    since: '3.13',
    endpoint: /^\/api\/stream\/[^/]+\/[^/]+\/tracking/,
    source: 'rabbit_stream_tracking_mgmt.erl',
  },
  federationQueueType: {
    description: 'configurable queue types for federation links',
    since: '3.13.1',
    source: 'rabbit_federation_parameters.erl',
  },
  quorumStatus: {
    description: 'the Raft state of quorum queues in its API',
    since: '3.13.7',
    endpoint: /^\/api\/queues\/quorum\/[^/]+\/[^/]+\/status/,
    source: 'rabbit_mgmt_dispatcher.erl',
  },
  /** The API tells voters from non-voters. Earlier versions report every replica as a voter (seen on 3.13.7). */
  reportedMembership: {
    description: 'the membership of quorum queue replicas in its API',
    since: '4.0.3',
    isApiOnly: true,
    source: 'rabbit_quorum_queue.erl',
  },
  deletionProtection: {
    description: 'deletion protection of virtual hosts',
    since: '4.0.6',
    endpoint: /^\/api\/vhosts\/[^/]+\/deletion\//,
    source: 'rabbit_mgmt_dispatcher.erl',
  },
  metadataStoreCheck: {
    description: 'a health check for the metadata store',
    since: '4.0.6',
    endpoint: /^\/api\/health\/checks\/metadata-store\//,
    source: 'rabbit_mgmt_dispatcher.erl',
  },
  leaderCheck: {
    description: 'a health check for queue leaders',
    since: '4.1.0',
    endpoint: /^\/api\/health\/checks\/quorum-queues-without-elected-leaders\//,
    source: 'rabbit_mgmt_dispatcher.erl',
  },
  readinessCheck: {
    description: 'a health check for readiness',
    since: '4.1.1',
    endpoint: /^\/api\/health\/checks\/ready-to-serve-clients/,
    source: 'rabbit_mgmt_dispatcher.erl',
  },
  clusterSizeCheck: {
    description: 'a health check for the cluster size',
    since: '4.2.4',
    endpoint: /^\/api\/health\/checks\/reached-target-cluster-size/,
    source: 'rabbit_mgmt_dispatcher.erl',
  },
  pbkdf2Hashes: {description: 'PBKDF2 password hashes', since: '4.4', source: 'release notes of 4.4.0'},
  streamInitialOffset: {description: 'an initial offset for streams', since: '4.4', source: 'release notes of 4.4.0'},
  mirroring: {description: 'mirrored classic queues', before: '4.0', source: 'release notes of 4.0.1'},
  queueMasterLocator: {description: 'the setting queue-master-locator', before: '4.3', source: 'seen on 4.3.6'},
} as const satisfies Record<string, Feature>

/**
 * The differences between RabbitMQ versions: `features`, the behaviour of the broker, and the output of its CLI tools
 * (`cli…`). The comment of each entry is true for the versions in its range.
 */
const capabilities = {
  ...features,

  /** Exported password hashes are MD5, and do not name their algorithm. */
  md5Exports: {since: '3.0', before: '3.6', source: 'release notes of 3.6.0'},
  /** The API's 404 for an unknown path has RabbitMQ's usual headers, such as `Vary: origin`, unlike a 404 from a proxy. */
  markedUnknownPaths: {since: '3.7', source: 'seen on 3.6.15 and 3.8.19'},
  /** An administrator can access the objects of a virtual host without permissions in it. */
  administratorAccess: {since: '3.7', source: 'seen on 3.6.15 and 3.8.19'},
  /** A virtual host can be down on a running node. */
  vhostStates: {since: '3.7', source: 'release notes of 3.7.0'},
  /** The tags of a user may be sent as a list. */
  userTagLists: {since: '3.9', source: 'rabbit_auth_backend_internal.erl'},
  /** A quorum queue without a delivery limit requeues at its tail. */
  /** A queue rejects the arguments of other queue types. */
  queueArgumentChecks: {since: '3.10', source: 'rabbit_amqqueue.erl'},
  requeueAtTail: {since: '3.11', source: 'rabbit_fifo.erl'},
  /** Non-ASCII characters in the tags of a virtual host are stored unchanged. */
  unicodeVhostTags: {since: '3.11.5', source: 'rabbit_vhost.erl'},
  /** The header `X-Reason` is decoded as Latin-1 instead of UTF-8. */
  latin1CloseReason: {since: '3.12', source: 'seen on 3.10.8 and 4.0.5'},
  /**
   * A node's connection count includes MQTT and stream clients, `list_mqtt_connections` has the columns of native MQTT,
   * and MQTT queues are durable or exclusive.
   */
  nativeMqtt: {since: '3.12', source: 'release notes of 3.12.0'},
  /** Queues store AMQP 1.0 messages as such, and convert them for an AMQP 0-9-1 consumer. */
  nativeAmqp10: {since: '4.0', source: 'release notes of 4.0.1'},
  /** An `x-death` header that a client publishes does not count when the broker looks for a dead-letter cycle. */
  ignoredDeathHeader: {since: '4.0', source: 'seen on 3.13.7 and 4.2.5'},
  /** A message may have another `delivery_mode` than 1 or 2, and is then transient. */
  anyDeliveryMode: {since: '3.13', source: 'mc_amqpl.erl'},
  /** The leaders of a super stream are balanced by default. */
  balancedStreamLeaders: {since: '3.12', source: 'rabbit_stream_manager.erl'},
  /**
   * A policy with `target-group-size` applies to neither classic queues nor streams. One with `max-in-memory-length` or
   * `max-in-memory-bytes` does not apply to classic queues.
   */
  strictClassicPolicies: {since: '3.12.7', source: 'rabbit_classic_queue.erl'},
  /** A classic queue whose node is down keeps its bindings, and can be read and deleted. */
  bindingsOfDownQueues: {since: '3.13', source: 'seen on 3.10.8 and 3.13.7'},
  /** Dead letters have the header `x-last-death-queue`. */
  lastDeathHeaders: {since: '3.13', source: 'mc.erl'},
  /** In a size such as `--max-length-bytes 5G`, the units `k`, `M` and `G` are powers of 1000 instead of 1024. */
  decimalSizeUnits: {since: '3.13', source: 'rabbit_resource_monitor_misc.erl'},
  /** Quorum queues have a delivery limit of 20 unless another is set, and -1 means none. */
  defaultDeliveryLimit: {since: '4.0', source: 'release notes of 4.0.1'},
  /** A quorum queue shows a dead letter of another one as redelivered, with the delivery count that it had there. */
  inheritedDeliveryCounts: {since: '4.0', source: 'rabbit_fifo.erl'},
  /** The broker adds `x-queue-type` to a declaration that omits it, even if the virtual host has no default type. */
  implicitQueueType: {since: '4.0', source: 'rabbit_amqqueue.erl'},
  /** Quorum queues support message priorities, so a message may overtake others. */
  quorumPriorities: {since: '4.0', source: 'rabbit_fifo.erl'},
  /** A quorum queue takes the lower of `x-expires` and the `expires` of its policy, instead of the policy's. */
  lowerQuorumExpiry: {since: '4.0', source: 'rabbit_quorum_queue.erl'},
  /** The default of `max_message_size` is 16 MiB instead of 128 MiB. */
  smallDefaultMessageSize: {since: '4.0', source: 'release notes of 4.0.1'},
  /** Channels report their global prefetch limit. */
  globalPrefetchReport: {before: '4.0', source: 'seen on 3.13.7 and 4.0.5'},
  /** A policy with `queue-leader-locator` applies to classic queues. */
  classicLeaderLocator: {since: '4.0', source: 'rabbit_classic_queue.erl'},
  /** `GET /api/vhosts` shows the node's default queue type if a virtual host has none (seen on 4.2.5, not 4.0.5). */
  listedDefaultQueueType: {since: '4.0.6', source: 'rabbit_mgmt_wm_vhosts.erl'},
  /** The list of deprecated features says which are denied. */
  deprecatedFeatureStates: {since: '4.1', source: 'seen on 4.0.5 and 4.2.5'},
  /** The API lists the sessions and links of an AMQP 1.0 connection. */
  amqp10Sessions: {since: '4.1', source: 'rabbit_mgmt_wm_connection_sessions.erl'},
  /** The application `cowlib` belongs to the core instead of a plugin. */
  cowlibInCore: {since: '4.1', source: 'deps/rabbit/Makefile'},
  /** Shovels with the protocol `local` stop during a resource alarm. 4.2.0 has the protocol, but ignores alarms. */
  localShovelProtocol: {since: '4.2.0', source: 'release notes of 4.2.0'},
  localShovels: {since: '4.2.1', source: 'release notes of 4.2.1'},
  /** A policy with `single-active-consumer` applies to quorum queues and streams. */
  singleActiveConsumerPolicies: {since: '4.2', source: 'rabbit_quorum_queue.erl'},
  /**
   * The broker ignores a virtual host's default queue type if it is the string `undefined`. Earlier versions copy it into
   * `x-queue-type` when a client declares a queue without a type.
   */
  ignoredUndefinedQueueType: {since: ['4.1.8', '4.2.3'], source: 'rabbit_amqqueue.erl'},
  /** The API refuses to change or delete a user with the tag `protected`. */
  protectedUsers: {since: '4.2', source: 'rabbit_mgmt_wm_user.erl'},
  /** A list of queues has their operator policies without the statistics. */
  listedOperatorPolicy: {since: '4.2.5', source: 'seen on 3.13.7 and 4.2.5'},
  /** A passive declare needs a permission on its queue or exchange. */
  authorizedPassiveDeclares: {since: '4.2.6', source: 'rabbit_channel.erl'},
  /** Any permission suffices for a passive declare, not only `configure`. */
  passiveDeclaresWithAnyPermission: {since: ['4.2.7', '4.3.1'], source: 'rabbit_channel.erl'},
  /**
   * A queue rejects some arguments that earlier versions accept (see `listRejectedArguments`). Also, a policy with
   * `selector-fields` or `selector-field-max-bytes` does not apply to classic queues, quorum queues or streams.
   */
  strictQueueArguments: {since: '4.3', source: 'seen on 4.3.6'},
  /** Quorum queues accept consumers that have set a global prefetch limit. */
  globalPrefetchOnQuorumQueues: {since: '4.3', source: 'seen on 4.3.6'},
  /** Quorum queues have 32 priorities, which they follow strictly. */
  strictQuorumPriorities: {since: '4.3', source: 'release notes of 4.3.0'},
  /** Quorum queues count the properties and headers of a message toward `max-length-bytes`. */
  quorumMetadataSize: {since: '4.3', source: 'rabbit_fifo.erl'},
  /** A policy or an argument can set the consumer timeout of a queue. */
  targetGroupSize: {since: '3.13', source: 'rabbit_quorum_queue.erl'},
  operatorMirroring: {since: '3.11.10', source: 'rabbit_mirror_queue_misc.erl'},
  operatorQueueVersion: {since: ['3.11.24', '3.12.7'], source: 'rabbit_policies.erl'},
  operatorOverflow: {since: '3.12.7', source: 'rabbit_policies.erl'},
  queueConsumerTimeout: {since: '3.12', source: 'rabbit_policies.erl'},
  /** Streams have Bloom filters of a configurable size. */
  streamFilterSize: {since: '3.13', source: 'rabbit_amqqueue.erl'},
  /** Quorum queues can delay redeliveries, and time out disconnected consumers. */
  quorumRedeliverySettings: {since: '4.3', source: 'rabbit_quorum_queue.erl'},
  /** Policies can have the `delayed-retry-*` keys. 4.3.0 has only the queue arguments. */
  delayedRetryPolicies: {since: '4.3.1', source: 'release notes of 4.3.1'},
  /** The consumer timeout also applies to classic queues. */
  classicConsumerTimeout: {before: '4.3', source: 'release notes of 4.3.0'},
  /** `GET /api/connections` lists connections even if statistics are disabled. */
  trackedConnections: {before: '4.3', source: 'rabbit_mgmt_wm_connections.erl'},
  /** A request for a channel fails with 400 whenever statistics are disabled. */
  channelsNeedStatistics: {before: '4.3', source: 'seen on 4.3.6'},
  /**
   * Requeueing a message does not count toward its delivery limit. Over the management API, this holds only for a
   * request that fetches at most `smallPeekCount` messages.
   */
  uncountedRequeues: {since: '4.3', source: 'release notes of 4.3.0'},
  /**
   * The CLI's messages about adding or removing a replica refer to all Raft-based queue types, not only quorum queues.
   * Also, a replica cannot be added or removed during another membership change.
   */
  raftQueueTypes: {since: '4.3', source: 'seen on 4.3.6'},
  /** A topic permission can be set only for an exchange that exists. */
  topicPermissionsNeedExchange: {since: '4.3.2', source: 'rabbit_auth_backend_internal.erl'},
  /** The pattern of a policy, a permission or a topic permission can have at most 1,024 bytes. */
  patternLengthLimit: {since: ['4.2.8', '4.3.2'], source: 'rabbit_re.erl'},
  /** The weight in a binding key of a consistent hash exchange can be at most 10,000. */
  hashWeightLimit: {since: '4.2.6', source: 'release notes of 4.2.6'},
  /** A binding key of a topic exchange can have at most two `#` wildcards. */
  topicWildcardLimit: {since: '4.3.5', source: 'release notes of 4.3.5'},
  /** A shovel with `src-delete-after` and a reconnect delay restarts only after a failure, not when it has finished. */
  transientShovels: {before: '4.3.5', source: 'rabbit_shovel_dyn_worker_sup.erl'},
  /** The checks for quorum and for leaders omit the virtual hosts in which a non-administrator has no permissions. */
  filteredQuorumChecks: {since: '4.3.7', source: 'rabbit_mgmt_wm_health_check_node_is_quorum_critical.erl'},
  /** The check for virtual hosts omits those in which a user without the monitoring tag has no permissions. */
  filteredVhostCheck: {since: ['4.3.9', '4.4.2'], source: 'rabbit_mgmt_wm_health_check_virtual_hosts.erl'},
  /** The default of `channel_max` is 256 instead of 2,047. */
  smallDefaultChannelMax: {since: '4.4.1', source: 'deps/rabbit/Makefile'},
  /** A fetch has at most 1,000 messages, and ends without notice after 64 MiB of payloads. Both limits are configurable. */
  fetchLimits: {since: ['4.3.8', '4.4.1'], source: 'rabbit_mgmt_wm_queue_get.erl'},
  /** Only an administrator may give a shovel or an upstream a URI that has neither a host nor a password. */
  restrictedLocalUris: {since: ['4.3.8', '4.4.1'], source: 'rabbit_access_control.erl'},
  /** A quorum queue withholds a message that is published with an `x-opt-delivery-time` in the future. */
  delayedMessages: {since: '4.4', source: 'release notes of 4.4.0'},
  /** A STOMP client has no channel, and its publishes add to no counter of an exchange or a queue. */
  nativeStomp: {since: '4.4', source: 'rabbit_stomp_processor.erl'},
  /** A STOMP connection is missing from connection tracking, and ignores the connection limit of its user. */
  unblockableStomp: {since: '4.4', before: '4.4.1', source: 'rabbit_stomp_processor.erl, rabbit_stomp_reader.erl'},
  /**
   * Changing or clearing the permissions of a user, or setting other topic permissions, closes that user's connections to
   * the virtual host. An import does so too.
   */
  closingOnPermissionChange: {since: ['4.3.9', '4.4.2'], source: 'rabbit_auth_backend_internal.erl'},
  /** The API publishes no message with a routing key of over 255 bytes, or over 16 KiB of keys in `CC` and `BCC`. */
  routingKeyLimits: {since: ['4.3.9', '4.4.2'], source: 'rabbit_mgmt_wm_exchange_publish.erl'},
  /** The value of a global parameter has at most 128 KiB, unless `runtime_parameters.global.max_value_size` is set. */
  globalParameterLimit: {since: '4.4.1', source: 'rabbit_runtime_parameters.erl'},
  /** A client may redeclare a stream with the same `x-max-age` in another unit. */
  equivalentMaxAges: {since: '4.3.6', source: 'rabbit_amqqueue.erl'},
  /** A stream can have `x-stream-initial-offset`, and a quorum queue `member-placement-tag`. Other types reject them. */
  offsetAndPlacementSettings: {since: '4.4', source: 'rabbit_stream_queue.erl, rabbit_quorum_queue.erl'},

  /** `cluster_status` shows CPU cores. */
  cliCpuCores: {since: ['3.10.18', '3.11.9'], source: 'deps/rabbitmq_cli'},
  /** `set_vhost_tags` sorts the tags and removes duplicates. */
  cliSortsVhostTags: {since: ['3.10.19', '3.11.10'], source: 'rabbit_vhost.erl'},
  /** `report` lists the operator policy and the effective policy of queues. */
  cliPolicyColumns: {since: ['3.9.27', '3.10.13', '3.11.5'], source: 'deps/rabbitmq_cli'},
  /** rabbitmqctl's error for an invalid JSON argument, such as a policy definition, quotes that argument. */
  cliQuotesInvalidJson: {since: '3.11', source: 'rabbit_policy.erl'},
  /** Of a key that is repeated in a JSON argument, the first value counts instead of the last. */
  firstJsonKeyWins: {since: '3.11', source: 'rabbit_json.erl; seen on 3.9.9 and 4.2.5'},
  /** The CLI tools no longer describe the super stream commands as experimental. */
  cliStableSuperStreams: {since: '3.11', source: 'deps/rabbitmq_cli'},
  /** The output of `await_online_quorum_plus_one` mentions streams as well as quorum queues. */
  cliWaitsForStreams: {since: '3.11', source: 'deps/rabbitmq_cli'},
  /**
   * Commands such as `quorum_status` report an unknown queue as not found (exit code 65), instead of printing
   * `not_found`. The usual text is `Object … was not found`.
   */
  cliObjectNotFound: {since: '3.11.16', source: 'deps/rabbitmq_cli'},
  /** The output of `import_definitions` advises the user to check the node's logs. */
  cliImportAdvice: {since: ['3.11.27', '3.12.11'], source: 'deps/rabbitmq_cli'},
  /** The output of `check_if_node_is_quorum_critical` mentions streams as well as quorum queues. */
  cliChecksStreams: {since: '3.12', source: 'deps/rabbitmq_cli'},
  /** Without `--address`, the banner of `check_port_connectivity` includes `using hostname resolution`. */
  cliNamesAddress: {since: '3.12', source: 'deps/rabbitmq_cli'},
  /** Deleting an unknown user, or its permissions, is not an error. */
  cliIgnoresMissingUsers: {since: '3.12', source: 'rabbit_auth_backend_internal.erl'},
  /** CLI errors quote Erlang strings as `~c"text"`. This depends on the Elixir version of the RabbitMQ build. */
  cliSigils: {since: '3.12', source: 'seen on 3.10.8 and 3.12.13'},
  /** `delete_queue` reports an unmet `--if-empty` or `--if-unused` as an AMQP error instead of a usage error. */
  cliAmqpErrors: {since: '3.12.5', source: 'deps/rabbitmq_cli'},
  /** The lists of stream clients have the column `node`. */
  cliStreamNodeColumn: {since: '3.12.7', source: 'deps/rabbitmq_stream'},
  /** `node_health_check` does nothing. */
  cliNoNodeHealthCheck: {since: '3.13', source: 'deps/rabbitmq_cli'},
  /** The error of `status` for an unknown `--unit` lists mib, gib and tib among the supported units. */
  cliBinaryUnits: {since: '3.13', source: 'deps/rabbitmq_cli'},
  /** `shovel_status` lists the shovels of all nodes. */
  cliClusterWideShovels: {since: '3.13.2', source: 'deps/rabbitmq_shovel'},
  /** If `delete_shovel` does not find a running shovel, it prints that it deletes the runtime parameter instead. */
  cliDeletesShovelParameter: {since: '3.13.3', source: 'deps/rabbitmq_shovel'},
  /** `status` links to the support policy instead of saying whether the series is supported. */
  cliSupportLink: {since: '3.13.4', source: 'deps/rabbitmq_cli'},
  /** The errors of `enable_feature_flag` name the option `--experimental` instead of `--opt-in`. */
  cliExperimentalOption: {since: '3.13.7', before: '4.0', source: 'deps/rabbitmq_cli'},
  /** The effective policy definition of a queue without policies is an empty list, not an empty map. */
  cliEmptyPolicyList: {before: '4.2.6', source: 'rabbit_amqqueue_process.erl'},
  /** `list_queues` fills the columns `leader` and `members` for classic queues too. */
  cliClassicLeaders: {since: '4.0', source: 'deps/rabbitmq_cli'},
  /** `list_connections` includes AMQP 1.0 connections, and replaces the plugin's `list_amqp10_connections`. */
  cliNativeAmqp10: {since: '4.0', source: 'release notes of 4.0.1'},
  /** `status` shows sockets. */
  cliSockets: {before: '4.0', source: 'deps/rabbitmq_cli'},
  /** `status` shows node tags. */
  cliNodeTags: {since: '4.0.4', source: 'deps/rabbitmq_cli'},
  /** The error of `delete_member` for a classic queue says `delete members from` instead of `add members to`. */
  cliDeleteMemberMessage: {since: '4.0.8', source: 'deps/rabbitmq_cli'},
  /** `delete_queue` reports an unknown queue as `No such queue was found`. */
  cliNoSuchQueue: {since: '4.1', source: 'deps/rabbitmq_cli'},
  /** The banner of `check_certificate_expiration` includes `for all certificates`. */
  cliAllCertificates: {since: '4.1', source: 'deps/rabbitmq_cli'},
  /** `check_local_alarms` does nothing. */
  cliNoLocalAlarms: {since: '4.3', source: 'deps/rabbitmq_cli'},
  /** `cluster_status` has the key `ram_nodes`. */
  cliRamNodes: {before: '4.3', source: 'deps/rabbitmq_cli'},
  /** `status` shows file descriptors. */
  cliFileDescriptors: {before: '4.3', source: 'deps/rabbitmq_cli'},
  /** `rebalance` prints JSON objects instead of lists of pairs. */
  cliLeaderObjects: {since: '4.3', source: 'deps/rabbitmq_cli'},
  /** `report` lists the certificate serial number and the container ID of connections. */
  cliConnectionIdentity: {since: '4.3', source: 'deps/rabbitmq_cli'},
  /** `list_stream_connections` has the certificate serial number. */
  cliStreamCertificateSerial: {since: '4.3.1', source: 'deps/rabbitmq_cli'},
  /** `list_stomp_connections` has the columns `name`, `user` and `connected_at`, and no `channel`. */
  cliNativeStomp: {since: '4.4', source: 'deps/rabbitmq_stomp'},
  /** The tags of users and the names of global parameters are strings instead of atoms. */
  cliFewerAtoms: {since: '4.4', source: 'rabbit_auth_backend_internal.erl'},
} as const satisfies Record<string, VersionRange>

export type FeatureName = keyof typeof features
export type Capability = keyof typeof capabilities

/** The version of one node, or those of several. */
export type Versions = string | readonly string[]

/** Whether all the versions have a capability. A newer version is assumed to have the newest known behaviour. */
export const supports = (versions: Versions, capability: Capability): boolean =>
  [versions].flat().every((version) => isInRange(version, capabilities[capability]))

function isInRange(version: string, {since, before}: VersionRange): boolean {
  if (before !== undefined && isAtLeast(version, before)) return false
  const firstVersions = [since ?? []].flat()
  const firstVersion = firstVersions.find((first) => seriesOf(first) === seriesOf(version)) ?? firstVersions.at(-1)
  return firstVersion === undefined || isAtLeast(version, firstVersion)
}

/** Returns a reason such as `RabbitMQ 3.8.19 does not have streams, added in 3.9`, or `undefined` if all have it. */
export function describeMissing(versions: Versions, name: FeatureName): string | undefined {
  const version = [versions].flat().find((each) => !supports(each, name))
  if (version === undefined) return undefined
  const {description, since = [], before}: Feature = features[name]
  const nextVersion = [since].flat().find((first) => !isAtLeast(version, first))
  const history = nextVersion === undefined ? `removed in ${before}` : `added in ${nextVersion}`
  return `RabbitMQ ${version} does not have ${description}, ${history}`
}

/** Returns an error (69) for the first of the features that any of the versions lacks, or `undefined`. */
export function findUnsupportedError(versions: Versions, names: readonly FeatureName[]): ToolError | undefined {
  for (const name of names) {
    const reason = describeMissing(versions, name)
    if (reason) return 'isApiOnly' in features[name] ? new MissingFromApi(reason) : new UnsupportedFeature(reason)
  }
  return undefined
}

/** Lists the version-dependent RabbitMQ features that an API path such as `/api/user-limits` needs, the newest first. */
export const listFeaturesOfPath = (path: string): FeatureName[] =>
  (Object.keys(features) as FeatureName[]).filter((name) => (features[name] as Feature).endpoint?.test(path)).reverse()

/** Whether `testedVersions` has a RabbitMQ version of the same release series, such as 4.2, as `version`. */
export const isTested = (version: string): boolean => testedVersions.map(seriesOf).includes(seriesOf(version))

/** Whether a version belongs to a later release series than all `testedVersions`. */
export const isFutureSeries = (version: string): boolean =>
  !testedVersions.some((tested) => isAtLeast(tested, seriesOf(version)))

/** Returns the release series of a version, such as `4.3` for `4.3.6`. */
export const seriesOf = (version: string): string => version.split('.', 2).join('.')

/** Sorts versions, the oldest first. */
export const sortVersions = (versions: Iterable<string>): string[] =>
  [...versions].sort((a, b) => Number(isAtLeast(a, b)) - Number(isAtLeast(b, a)))

/**
 * Whether a version is at least another: `isAtLeast('4.0.5', '3.12')` is true. Only the rules of `check_upgrade` may import
 * it; other code tests for a named capability.
 */
export const isAtLeast = (version: string, minVersion: string): boolean => toSortKey(version) >= toSortKey(minVersion)

/** Returns a key by which versions sort. It ignores pre-release suffixes: `4.3.0-rc.1` counts as 4.3.0. */
const toSortKey = (version: string) => toNaturalSortKey(/^[\d.]*/.exec(version)?.[0] ?? '')
