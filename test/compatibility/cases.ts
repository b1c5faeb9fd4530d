import {expect, onTestFinished, vi} from 'vitest'
import {path as encodePath} from '../../src/client/http/path.ts'
import {callApi} from '../helpers/broker/api.ts'
import type {Broker} from '../helpers/broker/index.ts'
import {meetsMinVersion} from '../helpers/broker/versions.ts'
import {clusterPollOptions} from '../helpers/live/nodes.ts'
import {rejectAll} from '../helpers/live/queue_messages.ts'
import {sendRequest} from '../helpers/live/requests.ts'
import {waitForConsumers} from '../helpers/live/statistics.ts'
import {consume, messageIds, sharedVhost} from './fixture.ts'
import type {State} from './states.ts'

/** What a case can use. */
export interface CaseContext {
  broker: Broker
  vhost: string
  state: State
  /** The node that has the incident. */
  lastNode: string
}

/** A request of the test. `{vhost}`, `{node}` and `{last}` in a path or a command line are replaced. */
type Request = [method: string, path: string, body?: object]

/**
 * One run of a command. It must succeed in every state that has what it needs, and otherwise name what is missing.
 * These needs are facts about RabbitMQ, written down independently of the capability table.
 */
export interface Case {
  /** Tells cases with the same arguments apart in test/scale/growth.ts. */
  label?: string
  /** The arguments, separated by spaces. The test adds `-p` if the command has it. `{file}` is the path of `file`. */
  args?: string
  /** Whether to leave out `-p`. */
  isGlobal?: true
  /** The content of a JSON file. */
  file?: object
  /** The first version that can do it. */
  since?: string
  /** The first version that no longer can. */
  before?: string
  /** Whether the serving node alone decides about the version, since nothing is stored. */
  isLocal?: true
  /** `one version` and `all nodes` are needs only in a cluster. */
  needs?: ('statistics' | 'one version' | 'all nodes')[]
  /** The plugin that it needs besides the management plugin. */
  plugin?: 'shovel' | 'federation' | 'stream'
  /** Restricts the case to some states. */
  when?: (state: State) => boolean
  /** Runs if the version supports the case. */
  setUp?: Request[] | ((context: CaseContext) => Promise<unknown>)
  /** Runs on every version. */
  always?: (context: CaseContext) => Promise<unknown>
  /** The exit code of a correct result, if it is not 0. */
  exitCode?: number | ((context: CaseContext) => number)
  /** What stdout and stderr together must match. */
  shows?: RegExp | ((context: CaseContext) => RegExp)
  /** What the API must return for a path afterwards; `null` for 404. */
  leaves?: [path: string, expected: object | null]
  /** The messages in each queue afterwards. By default they are all still in `source`. */
  messages?: Record<string, string[]>
}

export const hasDownNode = ({incident}: State) => incident === 'stopped' || incident === 'killed'
const isStock = (state: State) => state.isStock === true
const hasPlugins = (state: State) => !state.isStock
const isCluster = ({incident}: State) => incident !== undefined
const isSingleNode = (state: State) => !isCluster(state)
const statistics: Case = {needs: ['statistics']}
const streamClients: Case = {plugin: 'stream', since: '3.9', ...statistics}
const healthCheck: Case = {since: '3.8.10'}

const quorum = {durable: true, arguments: {'x-queue-type': 'quorum'}}
const policy = {pattern: '^none$', definition: {'max-length': 5}}
const userPath = '/users/{vhost}'
const topicGrant: Request = ['PUT', '/topic-permissions/{vhost}/{vhost}', {exchange: 'events', write: 'a', read: 'b'}]
const shovel = {
  'src-uri': 'amqp:///{vhost}',
  'src-queue': 'target',
  'dest-uri': 'amqp:///{vhost}',
  'dest-exchange': 'amq.fanout',
}
const createShovel: Request = ['PUT', '/parameters/shovel/{vhost}/carry', {value: shovel}]
const createStream: Request = [
  'PUT',
  '/queues/{vhost}/log',
  {durable: true, arguments: {'x-queue-type': 'stream', 'x-max-age': '7D'}},
]
const inTarget = {target: messageIds}
const replacement: Case = {plugin: 'shovel', since: '3.8', needs: ['statistics', 'one version']}

/** Polls the API until the first item of a list has a field, and returns that item. */
async function awaitListed(broker: Broker, path: string, field: string, value: string) {
  const find = async () =>
    (await callApi(broker, 'GET', path)).body.find((item: Record<string, string>) => item[field] === value)
  return vi.waitUntil(find, clusterPollOptions)
}

/** What `doctor` and `check_upgrade` must report about the incident of a state. */
function describeIncident({state, lastNode}: CaseContext): string {
  if (state.statisticsSetting) return state.statisticsSetting
  const texts = {
    stopped: `${lastNode}"? is down`,
    killed: `${lastNode}"? is down`,
    drained: `${lastNode}"? is drained`,
    upgraded: `4\\.2\\.5\\s+on\\s+${lastNode}`,
  }
  return state.incident ? texts[state.incident] : ''
}

const access: Record<string, Case | Case[]> = {
  add_user: {args: '{vhost}-new s3cret', leaves: ['/users/{vhost}-new', {name: expect.any(String)}]},
  authenticate_user: {args: 'worker s3cret', shows: /Success/},
  change_password: {
    args: '{vhost} hunter2',
    leaves: [userPath, {tags: expect.toSatisfy((tags) => `${tags}` === 'management')}],
  },
  clear_password: {args: '{vhost}', leaves: [userPath, {password_hash: ''}]},
  delete_user: {args: '{vhost}', leaves: [userPath, null]},
  set_user_tags: {args: '{vhost} a b', leaves: [userPath, {tags: expect.toSatisfy((tags) => `${tags}` === 'a,b')}]},
  list_users: {shows: /^watcher\t\[monitoring\]$/m},
  set_user_limits: {
    args: '{vhost} {"max-channels":3}',
    since: '3.8.10',
    leaves: ['/user-limits/{vhost}', [{value: {'max-channels': 3}}]],
  },
  clear_user_limits: {
    args: '{vhost} all',
    since: '3.8.10',
    setUp: [['PUT', '/user-limits/{vhost}/max-channels', {value: 3}]],
    leaves: [
      '/user-limits/{vhost}',
      expect.not.arrayContaining([expect.objectContaining({value: {'max-channels': 3}})]),
    ],
  },
  list_user_limits: [{args: '--user worker'}, {args: '--global'}],
  set_permissions: {args: '{vhost} a b c', leaves: ['/permissions/{vhost}/{vhost}', {configure: 'a', read: 'c'}]},
  set_permissions_globally: {
    args: '{vhost} a b c',
    leaves: [`${encodePath`/permissions/${sharedVhost}`}/{vhost}`, {configure: 'a'}],
  },
  clear_permissions: {args: '{vhost}', leaves: ['/permissions/{vhost}/{vhost}', null]},
  list_permissions: {shows: /^worker\t\.\*/m},
  list_user_permissions: {args: 'worker', shows: /^(shop|\/)\t\.\*/m},
  set_topic_permissions: {args: '{vhost} events a b', since: '3.7', leaves: [topicGrant[1], [{write: 'a'}]]},
  clear_topic_permissions: {args: '{vhost}', since: '3.7', setUp: [topicGrant], leaves: [topicGrant[1], null]},
  list_user_topic_permissions: {args: 'worker'},
}

const vhosts: Record<string, Case | Case[]> = {
  add_vhost: [
    {args: '{vhost}-new', leaves: ['/vhosts/{vhost}-new', expect.not.objectContaining({description: 'undefined'})]},
    {args: '{vhost}-new --description d', since: '3.8', leaves: ['/vhosts/{vhost}-new', {description: 'd'}]},
    {
      args: '{vhost}-new --default-queue-type quorum',
      since: '3.10.8',
      leaves: ['/vhosts/{vhost}-new', {metadata: {default_queue_type: 'quorum'}}],
    },
  ],
  delete_vhost: {args: '{vhost}', leaves: ['/vhosts/{vhost}', null], messages: {}},
  list_vhosts: {shows: /^(shop|\/)$/m},
  set_vhost_tags: {args: '{vhost} a', since: '3.8.22', leaves: ['/vhosts/{vhost}', {tags: ['a']}]},
  update_vhost_metadata: {
    args: '{vhost} --description d',
    since: '3.8.22',
    leaves: ['/vhosts/{vhost}', {description: 'd'}],
  },
  enable_vhost_deletion_protection: {
    args: '{vhost}',
    since: '4.0.6',
    leaves: ['/vhosts/{vhost}', {protected_from_deletion: true}],
  },
  disable_vhost_deletion_protection: {
    args: '{vhost}',
    since: '4.0.6',
    setUp: [['POST', '/vhosts/{vhost}/deletion/protection', {}]],
    leaves: ['/vhosts/{vhost}', {protected_from_deletion: false}],
  },
  set_vhost_limits: {
    args: '{"max-queues":9}',
    since: '3.7',
    leaves: ['/vhost-limits/{vhost}', [{value: {'max-queues': 9}}]],
  },
  clear_vhost_limits: {
    since: '3.7',
    setUp: [['PUT', '/vhost-limits/{vhost}/max-queues', {value: 9}]],
    leaves: ['/vhost-limits/{vhost}', []],
  },
  restart_vhost: {since: '3.7'},
  trace_on: {leaves: ['/vhosts/{vhost}', {tracing: true}]},
  trace_off: {setUp: [['PUT', '/vhosts/{vhost}', {tracing: true}]], leaves: ['/vhosts/{vhost}', {tracing: false}]},
}

const parameters: Record<string, Case | Case[]> = {
  set_policy: [
    {args: 'new ^x {"max-length":1}', leaves: ['/policies/{vhost}/new', {pattern: '^x'}]},
    {
      args: 'new ^x {"max-length":1} --apply-to quorum_queues',
      since: '3.12',
      leaves: ['/policies/{vhost}/new', {pattern: '^x'}],
    },
  ],
  update_policy: [
    {args: 'limit --priority 3', leaves: ['/policies/{vhost}/limit', {priority: 3}]},
    {args: 'limit max-length=1 --pattern ^source$', exitCode: 2, shows: /--allow-data-loss/},
  ],
  update_operator_policy: {
    args: 'old expires=9000',
    since: '3.7',
    setUp: [['PUT', '/operator-policies/{vhost}/old', policy]],
    leaves: ['/operator-policies/{vhost}/old', {definition: {'max-length': 5, expires: 9000}}],
  },
  clear_policy: {args: 'limit', leaves: ['/policies/{vhost}/limit', null]},
  list_policies: {shows: /^(shop|\/)\tlimit\t/m},
  set_operator_policy: {
    args: 'new ^x {"max-length":1}',
    since: '3.7',
    leaves: ['/operator-policies/{vhost}/new', {pattern: '^x'}],
  },
  clear_operator_policy: {
    args: 'old',
    since: '3.7',
    setUp: [['PUT', '/operator-policies/{vhost}/old', policy]],
    leaves: ['/operator-policies/{vhost}/old', null],
  },
  'diagnostics:list_policies_that_match': {args: 'orders', since: '3.10', shows: /limit/},
  set_parameter: {
    args: 'federation-upstream up {"uri":"amqp://"}',
    plugin: 'federation',
    leaves: ['/parameters/federation-upstream/{vhost}/up', {name: 'up'}],
  },
  clear_parameter: [
    {args: 'shovel carry', when: hasPlugins, setUp: [createShovel], leaves: [createShovel[1], null]},
    {args: 'shovel carry', when: isStock, exitCode: 69, shows: /does not exist/},
  ],
  list_parameters: {shows: ({state}) => (state.isStock ? /parameters for vhost/ : /^federation-upstream\torigin/m)},
  set_global_parameter: {args: '{vhost} "x"', leaves: ['/global-parameters/{vhost}', {value: 'x'}]},
  clear_global_parameter: {
    args: '{vhost}',
    setUp: [['PUT', '/global-parameters/{vhost}', {value: 'x'}]],
    leaves: ['/global-parameters/{vhost}', null],
  },
  list_global_parameters: {shows: /^region\t"north"$/m},
  set_cluster_name: {args: '{vhost}', leaves: ['/cluster-name', {name: expect.stringMatching(/^(case|\/)/)}]},
  declare_shovel: [
    {
      args: 'carry --src-queue target --dest-queue source --src-prefetch-count 5 --dest-add-forward-headers',
      since: '3.7',
      plugin: 'shovel',
      leaves: [createShovel[1], {value: {'ack-mode': 'on-confirm'}}],
    },
    {
      args: 'carry --src-queue target --dest-queue source',
      plugin: 'shovel',
      leaves: [createShovel[1], {value: {'ack-mode': 'on-confirm'}}],
    },
    {
      args: 'carry --src-queue target --dest-exchange amq.fanout',
      plugin: 'shovel',
      setUp: [createShovel],
      shows: /already exists/,
    },
    {args: 'carry --src-queue source --dest-exchange amq.fanout', plugin: 'shovel', exitCode: 2, shows: /unroutable/},
    {
      args: 'carry --src-queue source --dest-uri amqp:///shop --dest-queue stranded',
      plugin: 'shovel',
      when: hasDownNode,
      needs: ['all nodes'],
    },
  ],
  declare_federation_upstream: [
    {
      args: 'up --uri amqp:// --max-hops 2',
      plugin: 'federation',
      leaves: ['/parameters/federation-upstream/{vhost}/up', {value: {'max-hops': 2}}],
    },
    {args: 'up --uri amqp:// --queue-type quorum', plugin: 'federation', since: '3.13.1'},
  ],
  delete_shovel: [
    {args: 'carry', when: hasPlugins, setUp: [createShovel], leaves: [createShovel[1], null]},
    {args: 'carry', when: isStock, exitCode: 69, shows: /was not found/},
  ],
  restart_shovel: {
    args: 'carry',
    plugin: 'shovel',
    since: '3.7',
    async setUp({broker, vhost}) {
      const value = JSON.parse(JSON.stringify(shovel).replaceAll('{vhost}', vhost))
      await sendRequest(broker, 'PUT', encodePath`/parameters/shovel/${vhost}/carry`, {value})
      await awaitListed(broker, '/shovels', 'state', 'running')
    },
  },
  shovel_status: {plugin: 'shovel'},
  federation_status: {plugin: 'federation'},
  restart_federation_link: {
    args: 'nosuch',
    plugin: 'federation',
    exitCode: 69,
    shows: /Link with the given ID was not found/,
  },
}

const topology: Record<string, Case | Case[]> = {
  declare_queue: [
    {args: 'new', leaves: ['/queues/{vhost}/new', {durable: true}]},
    {args: 'new --type quorum', since: '3.8', leaves: ['/queues/{vhost}/new', {type: 'quorum'}]},
    {args: 'new --type stream', since: '3.9', leaves: ['/queues/{vhost}/new', {type: 'stream'}]},
    {args: 'new --argument x-overflow=reject-publish', since: '3.7', leaves: ['/queues/{vhost}/new', {name: 'new'}]},
  ],
  delete_queue: [
    {args: 'target --if-empty', leaves: ['/queues/{vhost}/target', null]},
    {args: '--where messages=0 --yes', since: '3.8', leaves: ['/queues/{vhost}/target', null]},
    {
      isGlobal: true,
      args: '-p shop --where messages=1 --yes',
      when: hasDownNode,
      shows: /messages is unknown:\n {2}'stranded' /,
    },
    {isGlobal: true, args: '-p shop stranded --if-empty', when: hasDownNode, needs: ['all nodes']},
  ],
  purge_queue: [
    {args: 'source', messages: {}},
    {isGlobal: true, args: '-p shop stranded', when: hasDownNode, needs: ['all nodes']},
  ],
  list_queues: [
    {shows: /^orders\t10$/m},
    {args: 'name mirror_pids', shows: /^orders\t$/m},
    {args: '--where type=classic name', shows: /^orders$/m},
    {args: 'name consumers', ...statistics, shows: /^busy\t1$/m},
    {when: hasDownNode, shows: ({lastNode}) => new RegExp(`^stranded\\t$[^]*is \\w+ on node ${lastNode}`, 'm')},
    {args: 'name state', when: hasDownNode, shows: /^stranded\t(down|stopped)$/m},
    {args: 'name consumers', when: hasDownNode, shows: /^stranded\t$/m},
  ],
  describe_queue: [
    {args: 'orders', shows: /messages +10: 10 ready/},
    {args: 'busy', shows: ({state}) => (state.statisticsSetting ? /Consumers\n +unknown/ : /Consumers\n +packer/)},
    {args: 'stranded', when: hasDownNode, shows: ({lastNode}) => new RegExp(`on ${lastNode}\\n +messages +unknown`)},
  ],
  check_queue: [
    {args: 'orders messages=10'},
    {args: 'busy consumers=1', ...statistics},
    {args: 'stranded', when: hasDownNode, needs: ['all nodes']},
  ],
  await: {args: `check_queue -p ${sharedVhost} orders`},
  top: [{shows: /orders.*10/}, {when: hasDownNode, shows: /stranded/}],
  declare_exchange: {args: 'new --type fanout', leaves: ['/exchanges/{vhost}/new', {type: 'fanout'}]},
  delete_exchange: {args: 'events', leaves: ['/exchanges/{vhost}/events', null]},
  describe_exchange: [
    {args: 'amq.topic', shows: /-> queue orders/},
    {args: 'amq.default --routing-key stranded', when: hasDownNode, shows: /Queue stranded is \w+ on node/},
  ],
  list_unresponsive_queues: {since: '3.8'},
  list_exchanges: {shows: /^amq\.topic\ttopic$/m},
  declare_binding: {
    args: 'events target --routing-key k',
    leaves: ['/bindings/{vhost}/e/events/q/target', [{routing_key: 'k'}]],
  },
  delete_binding: {args: 'events source --routing-key old', leaves: ['/bindings/{vhost}/e/events/q/source', []]},
  list_bindings: {shows: /^amq\.topic\texchange\torders\t/m},
  sync_queue: {
    args: 'source',
    before: '4.0',
    async setUp({broker, vhost}) {
      await sendRequest(broker, 'PUT', encodePath`/policies/${vhost}/ha`, {
        pattern: '^source$',
        definition: {'ha-mode': 'all'},
      })
      const isMirrored = async () => (await sendRequest(broker, 'GET', encodePath`/queues/${vhost}/source`)).slave_nodes
      await vi.waitUntil(isMirrored, clusterPollOptions)
    },
  },
  cancel_sync_queue: {args: 'source', before: '4.0'},
}

const messages: Record<string, Case | Case[]> = {
  publish_message: [
    {args: '--routing-key target new', messages: {source: messageIds, target: ['new']}},
    {isGlobal: true, args: '-p shop --routing-key stranded new', when: hasDownNode, needs: ['all nodes']},
  ],
  get_messages: [
    {args: 'source --count 10 --raw', shows: /^0\n1\n2/},
    {args: 'source --count 4 --remove', messages: {source: messageIds.slice(4)}},
    {args: 'source --count 4 --reject', since: '3.7', messages: {source: messageIds.slice(4)}},
    {isGlobal: true, args: '-p shop stranded', when: hasDownNode, needs: ['all nodes']},
  ],
  move_messages: [
    {args: 'source target', plugin: 'shovel', since: '3.8', shows: /10 messages moved/, messages: inTarget},
    {args: 'source stranded --to-vhost shop', when: hasDownNode, needs: ['all nodes']},
  ],
  requeue_messages: {
    args: 'dead',
    plugin: 'shovel',
    since: '3.10',
    async setUp({broker, vhost}) {
      const definition = {'dead-letter-exchange': '', 'dead-letter-routing-key': 'dead'}
      await sendRequest(broker, 'PUT', encodePath`/queues/${vhost}/dead`, {durable: true})
      await sendRequest(broker, 'PUT', encodePath`/policies/${vhost}/retry`, {pattern: '^source$', definition})
      await rejectAll(broker, vhost, 'source', messageIds.length)
      const path = encodePath`/queues/${vhost}?disable_stats=true&enable_queue_totals=true&columns=name,messages`
      await expect.poll(() => sendRequest(broker, 'GET', path)).toContainEqual({name: 'dead', messages: 10})
    },
  },
  trace_tail: {args: '--exchange amq.topic --timeout 1'},
}

const replicas: Record<string, Case | Case[]> = {
  'queues:quorum_status': {args: 'replicated', since: '3.8', shows: /leader/},
  'queues:add_member': {args: 'copy {node}', since: '3.12.1', setUp: [['PUT', '/queues/{vhost}/copy', quorum]]},
  'queues:delete_member': {
    args: 'copy rabbit@nosuch',
    since: '3.12.1',
    setUp: [['PUT', '/queues/{vhost}/copy', quorum]],
  },
  'diagnostics:check_if_new_quorum_queue_replicas_have_finished_initial_sync': [
    {since: '4.0.3', when: ({incident}) => incident !== 'killed'},
    {since: '4.0.3', when: ({incident}) => incident === 'killed', needs: ['all nodes']},
  ],
  'queues:grow_to_count': {args: '1 all'},
  'queues:grow': {args: '{node} all'},
  // Like rabbitmq-queues 4.3, which accepts only a running node.
  'queues:shrink': {args: 'rabbit@nosuch', exitCode: ({state}) => (state.version === '4.3' ? 69 : 0)},
  'queues:rebalance': {args: 'all', since: '3.8.10'},
  'upgrade:post_upgrade': {since: '3.8.10'},
  'upgrade:await_online_quorum_plus_one': [
    {when: isSingleNode},
    {args: '--timeout 2', when: ({incident}) => incident !== undefined && incident !== 'upgraded', exitCode: 69},
  ],
  'upgrade:await_online_synchronized_mirror': {before: '4.0'},
  'streams:add_super_stream': {
    args: 'invoices --partitions 1',
    since: '3.9',
    leaves: ['/queues/{vhost}/invoices-0', {type: 'stream'}],
  },
  'streams:delete_super_stream': {
    args: 'invoices',
    setUp: [['PUT', '/exchanges/{vhost}/invoices', {type: 'direct', arguments: {'x-super-stream': true}}]],
    leaves: ['/exchanges/{vhost}/invoices', null],
  },
  'streams:list_stream_tracking': [
    {args: 'nosuch', since: '3.13', exitCode: 69, shows: /The stream does not exist/},
    {
      args: 'log',
      when: isStock,
      plugin: 'stream',
      always: ({broker}) => sendRequest(broker, 'PUT', '/queues/%2F/log', createStream[2]),
    },
  ],
  'streams:set_stream_retention_policy': {args: 'log 7D', since: '3.9', setUp: [createStream]},
}

const clients: Record<string, Case | Case[]> = {
  list_connections: [
    {...statistics, shows: /^worker\t127\.0\.0\.1\t\d+\trunning$/m},
    {args: 'user peer_host', shows: /^worker\t127\.0\.0\.1$/m},
  ],
  list_channels: {args: 'user consumer_count', ...statistics, shows: /^worker\t1$/m},
  list_consumers: {...statistics, shows: /^busy\t.*\tpacker\ttrue\t0\ttrue\t/m},
  list_amqp10_connections: statistics,
  list_mqtt_connections: statistics,
  list_web_mqtt_connections: statistics,
  list_stomp_connections: statistics,
  list_stream_connections: streamClients,
  list_stream_consumers: streamClients,
  list_stream_publishers: streamClients,
  close_connection: {args: 'nosuch bye', exitCode: 65, shows: /no connection/},
  close_all_connections: {args: 'bye', shows: /Closed 1 connections/, setUp: connectClient},
  close_all_user_connections: {args: '{vhost} bye', since: '3.10.8', setUp: connectClient},
  list_node_auth_attempt_stats: {since: '3.8.10'},
  'diagnostics:reset_node_auth_attempt_metrics': {since: '3.8.10'},
}

async function connectClient({broker, vhost}: CaseContext): Promise<void> {
  const connection = await consume(broker, vhost, 'target', vhost)
  onTestFinished(() => connection.close().catch(() => {}))
  const path = meetsMinVersion('4.3', broker.version) ? encodePath`/connections/username/${vhost}` : '/connections'
  await awaitListed(broker, `${path}?disable_stats=true`, 'vhost', vhost)
}

const diagnostics: Record<string, Case | Case[]> = {
  status: {shows: ({broker}) => new RegExp(`RabbitMQ version: ${broker.version}[^]*Total memory used: 0\\.\\d+`)},
  cluster_status: {
    shows: ({state, broker}) =>
      new RegExp(
        state.statisticsSetting
          ? `Partitions\\n\\n\\(unknown.*${state.statisticsSetting}`
          : `: RabbitMQ ${broker.version} on`,
      ),
  },
  report: {...statistics, shows: /^orders\ttrue/m},
  environment: {since: '3.10.13', shows: /rabbit_management|rabbitmq_management/},
  doctor: [
    {
      when: ({user}) => user !== 'monitoring',
      exitCode: ({state}) => (state.incident === 'stopped' || state.incident === 'killed' ? 69 : 0),
      shows: (context) =>
        new RegExp(
          describeIncident(context) || `"orders"${context.state.isStock ? '' : ' in vhost "shop"'} has 10 messages`,
        ),
    },
    {
      when: ({user}) => user === 'monitoring',
      shows:
        /insufficient permissions\): shovels that have not started, (user limits, )?virtual hosts without permissions/,
    },
  ],
  // The nodes of the fixture must keep running, so every state is one that the command refuses.
  rolling_restart: {
    args: '--exec /bin/true\t{host} --yes',
    since: '3.8.10',
    ...statistics,
    exitCode: 2,
    shows: ({state, lastNode}) => {
      const down = `${lastNode} is down`
      const texts = {stopped: down, killed: down, drained: `${lastNode} is drained`, upgraded: 'share a host'}
      return new RegExp(`nothing was changed: .*${state.incident ? texts[state.incident] : 'has one node'}`)
    },
  },
  check_upgrade: {
    exitCode: ({state}) =>
      /^3\.[689]\./.test(state.version) || (isCluster(state) && state.incident !== 'upgraded') ? 69 : 0,
    shows: (context) => new RegExp(describeIncident(context) || `RabbitMQ ${context.broker.version}`),
  },
  await_online_nodes: {args: '1'},
  wait: {args: '--timeout 20 /nonexistent/pid', shows: /are running on node/},
  await_startup: {args: '--timeout 20'},
  list_feature_flags: {
    shows: ({state}) => (state.version === '3.6.15' ? /flags \.\.\.\n+$/ : /^quorum_queue\tenabled$/m),
  },
  list_nodes: [
    {
      shows: ({broker, state}) =>
        new RegExp(
          `^${broker.node}\t${broker.version}\trunning\tfalse\t\\[\\]\t${state.statisticsSetting ? '' : '\\d+'}$`,
          'm',
        ),
    },
    {when: hasDownNode, shows: /\tunknown\tdown\tunknown\tunknown\t$/m},
  ],
  enable_feature_flag: {args: 'quorum_queue', since: '3.8', needs: ['all nodes']},
  list_deprecated_features: {since: '3.13'},
  check_if_any_deprecated_features_are_used: {since: '3.13'},
  has_reached_target_cluster_size: {since: '4.2.4', isLocal: true},
  'plugins:directories': {since: '3.10.13', shows: /^Enabled plugins file: \//m},
  'plugins:list': {...statistics, shows: /rabbitmq_management/},
  'plugins:is_enabled': {args: 'rabbitmq_management', ...statistics},
  'diagnostics:listeners': {...statistics, shows: /protocol: amqp/},
  'diagnostics:log_location': {...statistics, shows: /\.log/},
  'diagnostics:memory_breakdown': {shows: /^code: [\d.]+ gb \([1-9][\d.]*%\)$/m},
  'diagnostics:server_version': {shows: ({broker}) => new RegExp(`^${broker.version}$`, 'm')},
  'diagnostics:is_running': {shows: /fully booted and running/},
  'diagnostics:check_port_listener': {args: '{port}'},
  'diagnostics:check_protocol_listener': {args: 'amqp'},
  'diagnostics:check_port_connectivity': {args: '--address 127.0.0.1'},
  'diagnostics:check_certificate_expiration': healthCheck,
  'diagnostics:check_if_node_is_mirror_sync_critical': healthCheck,
  'diagnostics:check_if_node_is_quorum_critical': {
    ...healthCheck,
    exitCode: ({state}) => (isCluster(state) && state.incident !== 'upgraded' ? 69 : 0),
  },
  'diagnostics:check_for_quorum_queues_without_an_elected_leader': {args: '.*', since: '4.1', isLocal: true},
  'diagnostics:check_if_metadata_store_is_initialized': {since: '4.0.6', isLocal: true},
  'diagnostics:check_if_metadata_store_is_initialized_with_data': {since: '4.0.6', isLocal: true},
}

const newQueue = {queues: [{vhost: '{vhost}', name: 'new', durable: true, auto_delete: false, arguments: {}}]}
const newLinks: Case[] = (
  [
    ['shovel', 'shovel', shovel],
    ['federation', 'federation-upstream', {uri: 'amqp://'}],
  ] as const
).map(([plugin, component, value]) => ({
  args: '{file}',
  file: {parameters: [{vhost: '{vhost}', component, name: 'new', value}]},
  when: isStock,
  plugin,
}))
const newQuorumQueue = {queues: [{...newQueue.queues[0], ...quorum}]}

const definitions: Record<string, Case | Case[]> = {
  dump: [{shows: /name: orders/}, {when: isCluster, shows: /destination: stranded/}],
  export_definitions: {args: '-', shows: /"name": ?"orders"/},
  import_definitions: [
    ...newLinks,
    {args: '{file}', file: newQueue, leaves: ['/queues/{vhost}/new', {durable: true}]},
    {args: '{file}', file: newQuorumQueue, since: '3.8', leaves: ['/queues/{vhost}/new', {type: 'quorum'}]},
    {
      args: '{file}',
      file: {
        vhosts: [{name: '{vhost}-new', metadata: {description: 'd', tags: []}}],
        users: [{name: '{vhost}-new', password_hash: '', tags: ['a']}],
      },
      isGlobal: true,
      since: '3.8',
      leaves: ['/vhosts/{vhost}-new', {description: 'd'}],
    },
  ],
  diff: [
    {args: '{file}', file: newQueue, shows: /\+ queue +new/},
    {
      args: '{file}',
      file: {queues: [{name: 'busy', arguments: {'x-max-length': 99}}]},
      when: ({statisticsSetting}) => statisticsSetting !== undefined,
      exitCode: 69,
      shows: /queue +busy.*consumers, which are unknown because statistics are disabled.*would fail/s,
    },
  ],
  api: [
    {args: 'vhosts/{vhost}?columns=name', shows: /^\{"name":"(case\d+|\/)"\}$/},
    {
      args: 'policies/{vhost}/raw --method PUT --input {file}',
      file: policy,
      leaves: ['/policies/{vhost}/raw', policy],
    },
  ],
  apply: [
    ...newLinks,
    {
      label: 'new vhost',
      args: '{file}',
      isGlobal: true,
      file: {
        rmqctl: {vhost: '{vhost}'},
        ...newQueue,
        users: [{name: '{vhost}-new', password_hash: ''}],
        vhosts: [{name: '{vhost}-new'}],
        policies: [{name: 'new', ...policy}],
      },
      leaves: ['/policies/{vhost}/new', {pattern: '^none$'}],
    },
    {args: '{file}', file: newQuorumQueue, since: '3.8', leaves: ['/queues/{vhost}/new', {type: 'quorum'}]},
    {
      label: 'new vhost',
      args: '{file}',
      isGlobal: true,
      file: {vhosts: [{name: '{vhost}-new', default_queue_type: 'quorum'}]},
      since: '3.10.8',
      leaves: ['/vhosts/{vhost}-new', {metadata: {default_queue_type: 'quorum'}}],
    },
    {
      label: 'policy',
      args: '{file}',
      file: {policies: [{name: 'short', pattern: '^source$', definition: {'max-length': 1}}]},
      exitCode: 2,
      shows: /--allow-data-loss/,
    },
    {args: '{file} --prune', file: newQueue, exitCode: 2, shows: /--allow-data-loss/},
    {
      args: '{file} --replace',
      file: {queues: [{name: 'source', arguments: {'x-max-length': 99}}]},
      ...replacement,
      leaves: ['/queues/{vhost}/source', {arguments: {'x-max-length': 99}}],
    },
    {
      args: '{file} --replace --disconnect',
      file: {queues: [{name: 'target', arguments: {'x-max-length': 99}}]},
      needs: ['statistics', 'one version'],
      since: '3.10.8',
      when: ({version, statisticsSetting}) => version !== '3.6.15' && !statisticsSetting,
      async always(context) {
        await connectClient(context)
        await waitForConsumers(context.broker, context.vhost, ['target'])
      },
      leaves: [
        '/user-limits/{vhost}',
        expect.not.arrayContaining([expect.objectContaining({value: {'max-connections': 0}})]),
      ],
    },
    {args: '--abort', shows: /nothing to abort/},
  ],
  convert_queues: [
    {args: 'source', ...replacement, leaves: ['/queues/{vhost}/source', {type: 'quorum'}]},
    {
      isGlobal: true,
      args: '-p shop stranded --ignore-clients --dry-run',
      exitCode: 2,
      when: hasDownNode,
      shows: /if you can, start or restart the node first/,
    },
  ],
}

/** The cases by command ID. A command without one runs without arguments, or else as its first example shows. */
export const cases = {
  ...access,
  ...vhosts,
  ...parameters,
  ...topology,
  ...messages,
  ...replicas,
  ...clients,
  ...diagnostics,
  ...definitions,
}
