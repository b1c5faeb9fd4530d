/**
 * What the cost of a command grows with:
 * - `nothing`: only with the objects that it names
 * - `vhost`: with the other queues, exchanges and bindings of its virtual host
 * - `cluster`: with other virtual hosts, users or connections
 */
export type Growth = 'nothing' | 'vhost' | 'cluster'

interface Exception {
  /** Command IDs. One that is followed by the arguments of a case applies only to that case. */
  commands: string[]
  growth: Growth
  reason: string
  /** The versions to which it applies; by default all. */
  since?: string
  before?: string
}

/** The commands whose cost must grow. The first row that matches applies. */
export const exceptions: readonly Exception[] = [
  {
    commands: [
      'list_connections -p shop',
      'list_consumers',
      'list_queues name consumers',
      'apply {file} --replace --disconnect',
    ],
    growth: 'cluster',
    before: '3.11',
    reason: 'only the list of all connections has those that are not in the statistics yet',
  },
  {
    commands: ['list_queues', 'list_unresponsive_queues', 'list_exchanges', 'list_bindings'],
    growth: 'vhost',
    reason: 'it lists the objects of the virtual host',
  },
  {
    commands: ['whoami'],
    growth: 'cluster',
    reason: 'it lists the names of the virtual hosts that the user can see',
  },
  {
    commands: ['list_consumers'],
    growth: 'vhost',
    reason: 'only the queue listing tells which consumers are those of streams, which rabbitmqctl omits',
  },
  {
    commands: ['delete_queue --where messages=0 --yes'],
    growth: 'vhost',
    reason: 'it selects among all queues of the virtual host',
  },
  {
    commands: ['describe_exchange', 'declare_shovel carry --src-queue source --dest-exchange amq.fanout'],
    growth: 'vhost',
    before: '3.13',
    reason: 'a queue that is down may be bound to the exchange, and only a listing shows it',
  },
  {
    commands: ['list_connections -p shop', 'list_channels -p shop'],
    growth: 'nothing',
    reason: 'unlike the next row, it names a virtual host',
  },
  {
    commands: ['list_connections', 'list_channels', 'list_users', 'list_vhosts', 'list_user_limits --global', 'report'],
    growth: 'cluster',
    reason: 'it lists the objects of the cluster',
  },
  {
    commands: [
      'list_amqp10_connections',
      'list_mqtt_connections',
      'list_stomp_connections',
      'list_web_mqtt_connections',
    ],
    growth: 'cluster',
    reason: 'the API cannot filter connections by protocol',
  },
  {
    commands: ['status'],
    growth: 'cluster',
    reason: 'it counts the connections of the node and the virtual hosts, and shows the listeners',
  },
  {
    commands: ['cluster_status', 'diagnostics:listeners'],
    growth: 'cluster',
    reason: 'only the overview with statistics has the interface, port and protocol of each listener',
  },
  {
    commands: ['add_vhost'],
    growth: 'cluster',
    reason: 'only an import, which collects garbage in every process, completes if the client is killed',
  },
  {
    commands: ['close_all_connections'],
    growth: 'cluster',
    reason: 'the connections of one virtual host come from the statistics, which lack the newest',
  },
  {
    commands: ['close_connection nosuch bye'],
    growth: 'cluster',
    reason: 'an unknown name may be the address or the client-provided name of any connection',
  },
  {commands: ['queues:shrink rabbit@nosuch'], growth: 'nothing', since: '4.3', reason: 'it checks the node first'},
  {commands: ['set_permissions_globally'], growth: 'cluster', reason: 'it changes every virtual host'},
  {
    commands: [
      'diagnostics:check_if_cluster_has_classic_queue_mirroring_policy',
      'diagnostics:list_policies_with_classic_queue_mirroring',
      'diagnostics:list_operator_policies_with_classic_queue_mirroring',
      'remove_classic_queue_mirroring_from_policies',
    ],
    growth: 'cluster',
    reason: 'it searches the policies of all virtual hosts',
  },
  {
    commands: [
      'diagnostics:check_if_new_quorum_queue_replicas_have_finished_initial_sync',
      'queues:grow',
      'queues:grow_to_count',
      'queues:shrink',
      'queues:rebalance',
      'upgrade:post_upgrade',
      'rolling_restart',
    ],
    growth: 'cluster',
    reason: 'it concerns the replicas of all queues',
  },
  {
    commands: ['doctor -p shop'],
    growth: 'cluster',
    before: '3.13',
    reason: 'it looks for leftover temporary users, and 3.10.8 cannot filter the list of users',
  },
  {
    commands: ['doctor -p shop'],
    growth: 'vhost',
    reason: 'it checks all objects of the virtual host',
  },
  {commands: ['doctor', 'check_upgrade'], growth: 'cluster', reason: 'it checks all objects of the cluster'},
  {commands: ['top'], growth: 'cluster', reason: 'only the overview with statistics has the rates of the cluster'},
  {
    commands: ['describe_queue orders'],
    growth: 'vhost',
    reason:
      'a backlog without consumers is harmless if any other queue dead-letters into it. Checked up to 1,000 queues',
  },
  {
    commands: ['describe_queue ordres', 'get_messages suorce'],
    growth: 'cluster',
    reason: 'the hint for a mistyped name searches the names of the queues, but queries none',
  },
  {
    commands: ['move_messages'],
    growth: 'vhost',
    reason: 'the broker searches the names of the queues for those of an interrupted move, but queries none',
  },
  {commands: ['requeue_messages'], growth: 'vhost', reason: 'any queue may dead-letter into the source'},
  {
    commands: ['dump (cluster)', 'export_definitions - (cluster)'],
    growth: 'cluster',
    reason: 'they are asked about all objects of the cluster',
  },
  {
    commands: ['dump', 'export_definitions'],
    growth: 'vhost',
    reason: 'they are asked about all objects of the virtual host',
  },
  {
    commands: [
      'apply {file} -p {vhost}',
      'apply {file} --replace',
      'convert_queues source',
      'trace_tail --exchange amq.topic --timeout 1',
    ],
    growth: 'cluster',
    before: '4.2',
    reason:
      'with Mnesia, only an import creates a topic binding safely, and the broker then collects garbage everywhere',
  },
  {
    commands: ['import_definitions', 'apply {file} (new vhost)'],
    growth: 'cluster',
    reason: 'after an import, the broker runs the garbage collector on all its processes. See add_vhost',
  },
  {
    commands: ['apply {file} --prune'],
    growth: 'vhost',
    reason: 'it is asked about the objects that the files do not list',
  },
  {
    commands: ['apply {file} (policy)', 'update_policy', 'update_operator_policy'],
    growth: 'vhost',
    reason: 'a pattern may match any name, and any queue may dead-letter into a queue that it matches',
  },
  {
    commands: ['apply {file} --replace', 'apply {file} --replace --disconnect', 'convert_queues'],
    growth: 'vhost',
    reason:
      'any queue of the virtual host may dead-letter into a replaced queue, and loses messages while that is missing',
  },
  {
    commands: ['apply --abort'],
    growth: 'vhost',
    reason: 'without a journal, only the names of all queues tell which queue a temporary queue belongs to',
  },
  {
    commands: ['list_parameters'],
    growth: 'cluster',
    reason:
      'only an export has all components of one virtual host. That needs the administrator tag, and goes through all queues and bindings',
  },
  {
    commands: ['declare_federation_upstream'],
    growth: 'cluster',
    reason: 'the broker restarts the links of all upstreams of the same name, in any virtual host',
  },
]
