import {afterAll, beforeAll, describe, expect, it} from 'vitest'
import {readCommands} from '../../scripts/manifest.ts'
import {callApi} from '../helpers/broker/api.ts'
import {createVhost} from '../helpers/live/requests.ts'
import {broker} from '../helpers/live/shared_broker.ts'
import {createToolLink, runRmqctl} from '../helpers/live/tools.ts'
import {isVersionAtLeast} from '../helpers/live/version.ts'

// The tests check that the permissions in each command's help are sufficient, and that less is not.

const commands = readCommands()

const vhost = 'need ä/"1"'
const v = encodeURIComponent(vhost)
const inVhost = ['-p', vhost]
/** Permissions on everything in the virtual host, or on nothing, which still gives access to it. */
const grants = {all: {name: 'permissions', pattern: '.*'}, none: {name: 'access', pattern: ''}}
type Grant = keyof typeof grants
const tags = ['', 'management', 'policymaker', 'monitoring', 'administrator'] as const
type Tag = (typeof tags)[number]
const below: Partial<Record<Tag, Tag>> = {
  policymaker: 'management',
  monitoring: 'management',
  administrator: 'monitoring',
}
const nameOf = (tag: Tag, grant?: Grant) => `need_${tag}_${grant ?? 'outside'}`

const runAsUser = (username: string, args: string[]) =>
  runRmqctl(broker, args, {env: {RMQCTL_USERNAME: username, RMQCTL_PASSWORD: 's3cret'}, link: createToolLink('rmqctl')})

beforeAll(async () => {
  await createVhost(broker, vhost)
  for (const tag of tags) {
    await callApi(broker, 'PUT', `/users/${nameOf(tag)}`, {password: 's3cret', tags: tag})
    for (const grant of ['all', 'none'] as const) {
      const {pattern} = grants[grant]
      await callApi(broker, 'PUT', `/users/${nameOf(tag, grant)}`, {password: 's3cret', tags: tag})
      const permissions = {configure: pattern, write: pattern, read: pattern}
      await callApi(broker, 'PUT', `/permissions/${v}/${nameOf(tag, grant)}`, permissions)
    }
  }
  await callApi(broker, 'PUT', `/queues/${v}/quorum`, {durable: true, arguments: {'x-queue-type': 'quorum'}})
  await callApi(broker, 'PUT', `/queues/${v}/stream`, {durable: true, arguments: {'x-queue-type': 'stream'}})
  await callApi(broker, 'PUT', `/queues/${v}/classic`, {durable: true})
  const superStreamExchange = {type: 'direct', durable: true, arguments: {'x-super-stream': true}}
  await callApi(broker, 'PUT', `/exchanges/${v}/old`, superStreamExchange)
})
afterAll(async () => {
  await callApi(broker, 'DELETE', `/vhosts/${v}`)
  for (const tag of tags)
    for (const grant of [undefined, 'all', 'none'] as const)
      await callApi(broker, 'DELETE', `/users/${nameOf(tag, grant)}`)
})

const upstream = '{"uri":"amqp://localhost"}'
// From 4.3.8 on, only an administrator may omit the password.
const uri = `amqp://${nameOf('policymaker', 'all')}:s3cret@/${v}`
const shovel = JSON.stringify({'src-uri': uri, 'src-queue': 'classic', 'dest-uri': uri, 'dest-queue': 'stream'})
const withVhost = (...argv: string[]) => [argv[0] ?? '', ...inVhost, ...argv.slice(1)]

/** Command lines by the permissions that they need. Those that change something depend on this order. */
const lines: [tag: Tag, grant: Grant | undefined, lines: string[][]][] = [
  [
    'management',
    undefined,
    [
      ['check_if_any_deprecated_features_are_used'],
      ['check_upgrade'],
      ['list_deprecated_features'],
      ...(isVersionAtLeast('3.13') ? [['list_feature_flags']] : []),
      ['await_startup'],
      ['wait', '--pid', `${process.pid}`],
      ['has_reached_target_cluster_size'],
      ['diagnostics', 'alarms'],
      ['diagnostics', 'check_alarms'],
      ['diagnostics', 'check_local_alarms'],
      ['diagnostics', 'check_port_connectivity', '--address', '127.0.0.1'],
      ['diagnostics', 'check_port_listener', `${broker.amqpPort}`],
      ['diagnostics', 'check_protocol_listener', 'amqp'],
      ['diagnostics', 'check_certificate_expiration'],
      ['diagnostics', 'check_if_metadata_store_is_initialized'],
      ['diagnostics', 'check_if_metadata_store_is_initialized_with_data'],
      ['diagnostics', 'check_for_quorum_queues_without_an_elected_leader', '--across-all-vhosts', '.*'],
      ['diagnostics', 'check_if_node_is_mirror_sync_critical'],
      ['diagnostics', 'check_if_node_is_quorum_critical'],
      ['diagnostics', 'check_virtual_hosts'],
      ['diagnostics', 'erlang_version'],
      ['diagnostics', 'server_version'],
      ['list_vhosts'],
      ['list_connections'],
      ['list_channels'],
      ['list_amqp10_connections'],
      ['list_mqtt_connections'],
      ['list_stomp_connections'],
      ['list_web_mqtt_connections'],
      ['list_stream_connections'],
      ['list_stream_consumers'],
      ['list_stream_publishers'],
      ['close_all_connections', '--global', 'why'],
      ['list_user_limits', '--user', nameOf('management')],
      ['node_health_check'],
      ['ping'],
    ],
  ],
  [
    'management',
    'none',
    [
      withVhost('check_queue', 'quorum'),
      withVhost('list_bindings'),
      withVhost('list_consumers'),
      withVhost('list_exchanges'),
      withVhost('list_operator_policies'),
      withVhost('list_policies'),
      withVhost('list_queues', 'name', 'type', 'state', 'messages', 'leader', 'members', 'policy'),
      withVhost('list_unresponsive_queues'),
      withVhost('list_vhost_limits'),
      withVhost('top'),
      ['diagnostics', ...withVhost('list_policies_that_match', 'classic')],
      ['queues', ...withVhost('quorum_status', 'quorum')],
      ['streams', ...withVhost('set_stream_retention_policy', 'stream', '1D')],
      ['doctor', ...inVhost],
    ],
  ],
  [
    'management',
    'all',
    [
      withVhost('purge_queue', 'classic'),
      ['streams', ...withVhost('list_stream_tracking', 'stream')],
      ['streams', ...withVhost('delete_super_stream', 'old')],
      ['streams', ...withVhost('add_super_stream', 'new', '--partitions', '1')],
      withVhost('delete_queue', 'classic'),
    ],
  ],
  [
    'policymaker',
    'none',
    [
      withVhost('set_policy', 'p', '.*', '{"max-length":5}'),
      withVhost('clear_policy', 'p'),
      withVhost('set_parameter', 'federation-upstream', 'u', upstream),
      withVhost('list_parameters'),
      withVhost('clear_parameter', 'federation-upstream', 'u'),
      withVhost('set_parameter', 'shovel', 's', shovel),
      withVhost('delete_shovel', 's'),
      withVhost('set_vhost_limits', '{"max-connections":5}'),
      withVhost('clear_vhost_limits'),
    ],
  ],
  [
    'policymaker',
    undefined,
    [['set_global_parameter', 'need_x', '1'], ['list_global_parameters'], ['clear_global_parameter', 'need_x']],
  ],
  [
    'monitoring',
    undefined,
    [
      ['await_online_nodes', '1'],
      ['cluster_status'],
      ['diagnostics', 'check_running'],
      ['diagnostics', 'is_booting'],
      ['diagnostics', 'is_running'],
      ['diagnostics', 'listeners'],
      ['diagnostics', 'log_location'],
      ['diagnostics', 'memory_breakdown'],
      ['list_node_auth_attempt_stats'],
      ['plugins', 'is_enabled', 'rabbitmq_management'],
      ['plugins', 'list'],
      ['status'],
      ['upgrade', 'await_online_quorum_plus_one'],
      ['upgrade', 'await_online_synchronized_mirror'],
    ],
  ],
  ['monitoring', 'none', [withVhost('federation_status'), withVhost('shovel_status')]],
  [
    'administrator',
    undefined,
    [
      ['add_user', 'need_new', 's3cret'],
      ['change_password', 'need_new', 's3cret2'],
      ['set_user_tags', 'need_new', 'management'],
      ['set_user_limits', 'need_new', '{"max-channels":5}'],
      ['clear_user_limits', 'need_new', 'all'],
      ['set_permissions_globally', 'need_new', '.*', '.*', '.*'],
      withVhost('set_permissions', 'need_new', '.*', '.*', '.*'),
      withVhost('set_topic_permissions', 'need_new', 'amq.topic', '.*', '.*'),
      ['list_users'],
      withVhost('list_permissions'),
      withVhost('list_topic_permissions'),
      ['list_user_permissions', 'need_new'],
      ['list_user_topic_permissions', 'need_new'],
      withVhost('clear_topic_permissions', 'need_new'),
      withVhost('clear_permissions', 'need_new'),
      ['clear_password', 'need_new'],
      ['delete_user', 'need_new'],
      ['add_vhost', 'need_new'],
      ['set_vhost_tags', 'need_new', 'a'],
      ['update_vhost_metadata', 'need_new', '--description', 'b'],
      ['enable_vhost_deletion_protection', 'need_new'],
      ['disable_vhost_deletion_protection', 'need_new'],
      ['trace_on', '-p', 'need_new'],
      ['trace_off', '-p', 'need_new'],
      ['restart_vhost', '-p', 'need_new'],
      ['set_operator_policy', '-p', 'need_new', 'p', '.*', '{"max-length":5}'],
      ['clear_operator_policy', '-p', 'need_new', 'p'],
      ['delete_vhost', 'need_new'],
      ['environment'],
      ['plugins', 'directories'],
      ['export_definitions', '-'],
      ['enable_feature_flag', 'stream_queue'],
      ['remove_classic_queue_mirroring_from_policies'],
      withVhost('sync_queue', 'quorum'),
      withVhost('cancel_sync_queue', 'quorum'),
      ['queues', ...withVhost('add_member', 'quorum', broker.node)],
      ['queues', ...withVhost('delete_member', 'quorum', broker.node)],
      ['queues', 'shrink', broker.node],
      ['queues', 'grow_to_count', '1', 'all'],
      ['diagnostics', 'check_if_new_quorum_queue_replicas_have_finished_initial_sync'],
      ['queues', 'grow', broker.node, 'all'],
      ['queues', 'rebalance', 'all'],
      ['upgrade', 'post_upgrade'],
      ['diagnostics', 'check_if_cluster_has_classic_queue_mirroring_policy'],
      ['diagnostics', 'list_operator_policies_with_classic_queue_mirroring'],
      ['diagnostics', 'list_policies_with_classic_queue_mirroring'],
    ],
  ],
]

const entryOf = ([topic = '', name = '']: string[]) => commands[topic] ?? commands[`${topic}:${name}`]

/** Other tests would notice these changes, or test them with a user with limited permissions. */
const excluded = [
  'close_all_user_connections',
  'close_connection',
  'diagnostics:reset_node_auth_attempt_metrics',
  'import_definitions',
  // Before 3.13 it needs another tag.
  ...(isVersionAtLeast('3.13') ? [] : ['list_feature_flags']),
  // Without the tag, they ask for --via.
  ...['plugins:disable', 'plugins:enable', 'plugins:set'],
  'report',
  'reset_stats_db',
  'restart_federation_link',
  'restart_shovel',
  'set_cluster_name',
  // Called as rmqctl, it prints its own version to every user.
  'version',
]

it('has a command line for each command that needs a tag', () => {
  const known = lines.flatMap(([, , all]) => all.map((args) => entryOf(args)?.id))
  const commandsWithTag = Object.values(commands).filter(
    ({access = '', isExtension}) => !isExtension && /^the \w+ tag\b/.test(access),
  )
  expect(commandsWithTag.map(({id}) => id).filter((id) => !known.includes(id))).toEqual(excluded)
})

/** Some versions allow these requests for every user; others do not. */
const isLenient = (args: string[]) =>
  isVersionAtLeast('3.13') &&
  !isVersionAtLeast('4.3') &&
  args.some((arg) => arg === 'quorum_status' || arg === 'list_stream_tracking')

/** The commands that need a higher tag from a version on, which their help also names. */
const raisedTags: [name: string, since: string, tag: Tag][] = [
  ['check_for_quorum_queues_without_an_elected_leader', '4.3.7', 'administrator'],
  ['set_vhost_limits', '4.3.8', 'administrator'],
  ['clear_vhost_limits', '4.3.8', 'administrator'],
  ['check_virtual_hosts', '4.3.9', 'monitoring'],
]
const findRaisedTag = (args: string[]) =>
  raisedTags.find(([name, since]) => args.includes(name) && isVersionAtLeast(since))?.[2]

const listShovels = async () => (await callApi(broker, 'GET', '/shovels')).body

const asAdministrator = (args: string[]) => runAsUser(nameOf('administrator', 'all'), args)
const expectRejected = (exitCode: number) => {
  expect(exitCode, 'the object exists').not.toBe(0)
  return exitCode
}

/** Returns a user who lacks one permission: the grant if there is one, otherwise the tag. */
const lessPrivilegedUser = (tag: Tag, grant?: Grant) =>
  grant === 'all' ? nameOf(tag, 'none') : tag === 'management' && grant ? nameOf(tag) : nameOf(below[tag] ?? '', grant)

for (const [tag, grant, all] of lines) {
  describe(`the tag ${tag}${grant ? ` and ${grants[grant].name}` : ''}`, () => {
    it.each(all.map((args) => [args.join(' '), args] as const))('is named in the help of %s', (_, args) => {
      expect(entryOf(args)?.access).toMatch(new RegExp(`^the ${tag} tag\\b`))
    })

    const guarded = all.filter((args) => !isLenient(args))
    it.each(guarded.map((args) => [args.join(' '), args] as const))('is needed for %s', async (_, args) => {
      const {exitCode} = await runAsUser(lessPrivilegedUser(tag, grant), args)
      if (exitCode === 77) return
      // If the version lacks the feature, an administrator fails too. A user without a tag cannot read the version, and
      // gets the broker's response to the unknown path instead.
      const unsupported = expectRejected((await asAdministrator(args)).exitCode)
      expect(exitCode).toBeOneOf(tag === 'management' ? [unsupported, 65] : [unsupported])
    })

    it.each(all.map((args) => [args.join(' '), args] as const))('is enough for %s', async (_, args) => {
      const {exitCode, stderr} = await runAsUser(nameOf(findRaisedTag(args) ?? tag, grant), args)
      // The broker leaks the connection of a shovel that is deleted while it connects.
      if (args.includes(shovel)) await expect.poll(listShovels).toMatchObject([{state: 'running'}])
      if (exitCode !== 0) expect({exitCode, stderr}).toMatchObject({exitCode: (await asAdministrator(args)).exitCode})
    })
  })
}
