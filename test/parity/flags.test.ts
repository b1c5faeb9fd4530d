// @versions main

import {describe, expect, it} from 'vitest'

import {callApi} from '../helpers/broker/api.ts'
import {
  canPrintListsAsCsv,
  compareOutcomes,
  compareRows,
  type ParityCase,
  sortJsonKeys,
  stripUsage,
} from '../helpers/live/compare.ts'
import {broker} from '../helpers/live/shared_broker.ts'
import {createToolLink, runRabbitmqctl, runRmqctl} from '../helpers/live/tools.ts'
import {isVersionAtLeast} from '../helpers/live/version.ts'

const [diagnostics, streams, queues, upgrade, plugins] = [
  'rabbitmq-diagnostics',
  'rabbitmq-streams',
  'rabbitmq-queues',
  'rabbitmq-upgrade',
  'rabbitmq-plugins',
]
const formats = ['erlang', 'string', 'table'].map((name) => ['--formatter', name])
/** Every command accepts these options. Most command lines in other files use none of them. */
const options = [['-n', broker.node], ['-t', '30'], ['--dry-run'], ['-s', '-q'], ['--no-table-headers'], ...formats]

/** Commands that print one fact about a node, checks, and failures that need no state. */
const one: [tool: string, ...argv: string[]][] = [
  ...[
    'server_version check_alarms alarms check_local_alarms check_running is_running is_booting check_virtual_hosts',
    'check_certificate_expiration check_if_node_is_quorum_critical check_if_node_is_mirror_sync_critical',
    'erlang_version log_location node_health_check check_port_connectivity',
  ].flatMap((line) => line.split(' ').map((name): [string, string] => [diagnostics, name])),
  [diagnostics, 'check_port_listener', `${broker.amqpPort}`],
  [diagnostics, 'check_port_listener', '1'],
  [diagnostics, 'check_protocol_listener', 'amqp'],
  [diagnostics, 'check_protocol_listener', 'mqtt'],
  ['rabbitmqctl', 'ping'],
  ['rabbitmqctl', 'await_startup'],
  ['rabbitmqctl', 'await_online_nodes', '1'],
  [upgrade, 'await_online_quorum_plus_one'],
  [plugins, 'is_enabled', 'rabbitmq_shovel'],
  [plugins, 'is_enabled', 'nope'],
  ['rabbitmqctl', 'restart_shovel', 'nosuch'],
  ['rabbitmqctl', 'delete_shovel', 'nosuch'],
  ['rabbitmqctl', 'restart_federation_link', 'nosuch'],
  ['rabbitmqctl', 'close_all_user_connections', 'nosuch', 'why'],
  [streams, 'delete_super_stream', 'nosuch'],
  [queues, 'quorum_status', 'nope'],
  ...(isVersionAtLeast('4.0') ? [] : ['sync_queue', 'cancel_sync_queue']).map((name): [string, string, string] => [
    'rabbitmqctl',
    name,
    'nosuch',
  ]),
  ...(isVersionAtLeast('3.13') ? [[streams, 'list_stream_tracking', 'nosuch'] as [string, string, string]] : []),
]

/** JSON keys have no order after 3.10.8, and usage lines differ between versions. */
const steady = (text: string) => sortJsonKeys(stripUsage(text))

const withOptions = (lines: typeof one): ParityCase[] =>
  lines.flatMap(([tool, ...argv]) =>
    options.map((extra): ParityCase => ({tool, args: [...argv, ...extra], normalize: steady})),
  )

describe('side by side: global options', () => {
  compareOutcomes(broker, withOptions(one))
  compareRows(
    broker,
    withOptions(['list_connections', 'list_channels', 'listeners'].map((name) => [diagnostics, name])),
  )
})

const bundles = [
  ['-q', '--formatter', 'json'],
  ['-s', '--formatter=csv', '-t', '20'],
  ['--silent', '--formatter', 'erlang', '-n', broker.node],
  ['--quiet=false', '--no-silent', '--timeout=20'],
  ['-n', 'first@localhost', '-n', broker.node, '--no-table-headers', '-q'],
  ['-q', '--formatter', 'json', '--formatter', 'table', '--table-headers'],
  ['-p', '/', '--formatter', 'json_stream', '-q'],
]

describe('side by side: several options at once', () => {
  const lists = [
    ...['users', 'vhosts', 'permissions', 'policies', 'operator_policies', 'parameters', 'global_parameters'],
    ...['exchanges', 'bindings', 'queues', 'consumers', 'topic_permissions', 'feature_flags'],
  ].map((name): [string, ...string[]] => ['rabbitmqctl', `list_${name}`])
  const extra: typeof lists = [
    ['rabbitmqctl', 'list_user_permissions', 'guest'],
    ['rabbitmqctl', 'list_user_limits', '--global'],
    ['rabbitmqctl', 'list_vhost_limits', '--global'],
  ]
  const isComparable = ({args}: ParityCase) =>
    // With -p rmqctl lists the permissions in one virtual host, rabbitmqctl those in all.
    !(args[0] === 'list_user_permissions' && args.includes('-p')) &&
    (canPrintListsAsCsv || !/^list_(users|bindings|consumers),-s,--formatter=csv/.test(`${args}`))
  compareRows(
    broker,
    [...lists, ...extra].flatMap(([tool, ...argv]) =>
      bundles
        .map((bundle): ParityCase => ({tool, args: [...argv, ...bundle], normalize: stripUsage}))
        .filter(isComparable),
    ),
  )
  compareOutcomes(
    broker,
    [...lists, ...extra].map(([tool, ...argv]) => ({tool, args: ['-q', '--bogus', ...argv, '-x', '--formatter']})),
  )
})

describe('the node given by -n', () => {
  const add = ['add_vhost', 'option-node']
  const exists = async () => (await callApi(broker, 'GET', '/vhosts/option-node')).status === 200
  const refused = {exitCode: 69, stdout: ''}

  it('is refused if it is not in the cluster behind the URL, and nothing is changed', async () => {
    for (const tool of [runRmqctl, runRabbitmqctl]) {
      expect(await tool(broker, [...add, '-n', 'nosuch@localhost'])).toMatchObject(refused)
      expect(await exists()).toBe(false)
    }
    const env = {RABBITMQ_NODENAME: 'nosuch@localhost'}
    expect(await runRmqctl(broker, add, {env})).toMatchObject(refused)
    const line = {stdin: `${add.join(' ')} -n nosuch@localhost\n`, link: createToolLink('rmqctl')}
    expect(await runRmqctl(broker, ['batch', '-q', '-'], line)).toMatchObject({
      stderr: expect.stringContaining("'nosuch@localh"),
    })
    expect(await exists()).toBe(false)
  })

  it('means the node behind the URL if its name has no host, as with Ansible', async () => {
    expect(await runRmqctl(broker, ['-q', '-n', 'rabbit', ...add])).toEqual({exitCode: 0, stdout: '', stderr: ''})
    expect(await exists()).toBe(true)
    await callApi(broker, 'DELETE', '/vhosts/option-node')
  })
})
