import {describe, expect, inject, it} from 'vitest'

import {
  compareOutcomes,
  compareRows,
  type KnownDifference,
  type ParityCase,
  sortJsonKeys,
} from '../helpers/live/compare.ts'
import {broker} from '../helpers/live/shared_broker.ts'
import {createToolLink, runRmqctl} from '../helpers/live/tools.ts'
import {isVersionAtLeast} from '../helpers/live/version.ts'

const version = inject('version')
const tool = 'rabbitmq-diagnostics'
const variations = [[], ['-q'], ['-s'], ['--formatter', 'json'], ['--formatter', 'table']]

const isOld = version === '3.10.8'

/** On 4.x the tools print extra text between the results. */
const unlessOld = (differs: KnownDifference) => (isOld ? {} : {differs})

/** From 4.3 on rabbitmq-diagnostics prints a list of ports as characters. */
const withoutPorts = (text: string) => sortJsonKeys(text).replace(/"ports":[^\]]*[\]"],/, '')

const withoutNumbers = (text: string) => sortJsonKeys(text).replace(/\d+(\.\d+)?(e-\d+)?/g, 'N')

/** Removes the order, which depends on numbers that change. */
const categories = (text: string) => {
  const erlang = withoutNumbers(text.replace(/\s/g, ''))
  return (text.includes('#{') ? erlang.replace(/[[\]]/g, '').split(/(?<=\}\}),/) : withoutNumbers(text).split('\n'))
    .sort()
    .join('\n')
}

/** Commands that print one fact about a node, and checks that pass on a healthy node. */
const commands = [
  ['server_version'],
  ['check_alarms'],
  ['alarms'],
  ['check_local_alarms'],
  ['check_running'],
  ['is_running'],
  ['is_booting'],
  ['check_virtual_hosts'],
  ['check_certificate_expiration'],
  ['check_port_listener', `${broker.amqpPort}`],
  ['check_protocol_listener', 'AMQP0-9-1'],
  ['check_if_node_is_quorum_critical'],
  ['check_if_node_is_mirror_sync_critical'],
  ['erlang_version'],
  ['erlang_version', '--details'],
  ['listeners'],
  ['log_location'],
  ['log_location', '--all'],
  ['node_health_check'],
]

describe('diagnostics of a healthy node', () => {
  const cases = commands.flatMap((argv) =>
    variations.map(
      (options): ParityCase => ({
        tool,
        args: [...argv, ...options],
        normalize: sortJsonKeys,
        hasStringLists: argv[0] === 'log_location',
      }),
    ),
  )
  compareOutcomes(broker, cases)

  compareOutcomes(broker, [
    ...[[], ['-q'], ['-s'], ['--formatter', 'table']].map((options) => ({
      tool,
      args: ['check_port_connectivity', ...options],
    })),
    {
      tool,
      args: ['check_port_connectivity', '--formatter', 'json'],
      ...unlessOld({
        reason: 'rabbitmq-diagnostics prints text before the JSON document',
        stdout: /^\{"listeners":\[\{.*"result":"ok"\}\n$/,
      }),
    },
  ])

  compareOutcomes(broker, [
    {tool, args: ['listeners', '--formatter', 'csv']},
    {tool, args: ['listeners', '--formatter', 'erlang']},
    {tool, args: ['check_certificate_expiration', '--within', '1', '--unit', 'Years']},
    {tool, args: ['check_certificate_expiration', '--unit', 'bogus']},
    {tool, args: ['check_certificate_expiration', '--within', 'x']},
    {tool, args: ['check_certificate_expiration', '--within', '-3', '--unit', 'days']},
    {tool, args: ['check_port_listener', '1']},
    {tool, args: ['check_port_listener', '1', '--formatter', 'json'], normalize: withoutPorts},
    {tool, args: ['check_port_listener', '1', '-s']},
    {tool, args: ['check_port_listener', `${broker.amqpPort}x`]},
    {tool, args: ['check_port_listener', 'abc']},
    {tool, args: ['check_port_listener']},
    {tool, args: ['check_port_listener', '1', '2']},
    {tool, args: ['check_protocol_listener', 'mqtt']},
    {tool, args: ['check_protocol_listener', 'mqtt', '-s']},
    {tool, args: ['check_protocol_listener', 'Bogus', '--formatter', 'json'], normalize: sortJsonKeys},
    {tool, args: ['check_protocol_listener', 'ui']},
    {tool, args: ['check_protocol_listener', 'cli', '--formatter', 'json']},
    {tool: 'rabbitmq-queues', args: ['check_if_node_is_quorum_critical']},
    {args: ['node_health_check']},
    {tool, args: ['memory_breakdown', '--unit', 'bogus']},
    {tool, args: ['resolve_hostname', 'localhost', '--offline']},
    {tool, args: ['resolve_hostname', 'nosuchhost.invalid', '--offline']},
    {tool, args: ['resolve_hostname', 'localhost', '-a', 'bogus']},
    {tool, args: ['resolve_hostname', 'localhost', '-a', 'ipv6', '--offline']},
    {
      tool,
      args: ['resolve_hostname', '127.0.0.1', '--offline', '--formatter', 'json', '-n', 'rabbit@localhost'],
      hasStringLists: true,
    },
  ])

  /** Commands that older versions lack, after the version that added their health check. */
  const recent: [since: string, ...argv: string[]][] = [
    ['4.0.6', 'check_if_metadata_store_is_initialized'],
    ['4.0.6', 'check_if_metadata_store_is_initialized_with_data'],
    ['4.2.4', 'has_reached_target_cluster_size'],
    ['4.1', 'check_for_quorum_queues_without_an_elected_leader', '.'],
    ['4.1', 'check_for_quorum_queues_without_an_elected_leader', '^diag ä/b "c"', '--across-all-vhosts'],
  ]
  for (const [since, ...argv] of recent) {
    if (isVersionAtLeast(since)) {
      compareOutcomes(
        broker,
        variations.map((options) => ({tool, args: [...argv, ...options], normalize: sortJsonKeys})),
      )
      continue
    }
    it(`reports that ${version} lacks ${argv[0]}`, async () => {
      expect(await runRmqctl(broker, [...argv, '-q'], {link: createToolLink(tool)})).toEqual({
        exitCode: 69,
        stdout: '',
        stderr: expect.stringMatching(`^Error: RabbitMQ ${version} does not have a health check .*, added in `),
      })
    })
  }

  const isLocal: KnownDifference = {
    reason: 'the API cannot resolve host names, so rmqctl resolves them locally',
    stdout: 'Resolving hostname localhost to IPv4 addresses...\n127.0.0.1\n',
  }
  compareOutcomes(broker, [{tool, args: ['resolve_hostname', 'localhost'], differs: isLocal}])

  const formats = [[], ['-s'], ...['json', 'csv', 'erlang'].map((name) => ['--formatter', name])]
  compareOutcomes(
    broker,
    [[], ['--unit', 'MB'], ['--unit', 'bytes'], ...(isVersionAtLeast('3.13') ? [['--unit', 'MiB']] : [])].flatMap(
      (unit) =>
        formats.map((options) => ({tool, args: ['memory_breakdown', ...unit, ...options], normalize: categories})),
    ),
  )
  compareRows(
    broker,
    formats.map((options) => ({tool, args: ['list_node_auth_attempt_stats', ...options], normalize: withoutNumbers})),
  )
  compareOutcomes(
    broker,
    // rabbitmq-diagnostics cannot print a sentence as CSV.
    formats
      .filter(([, format]) => format !== 'csv')
      .map((options) => ({
        args: ['list_node_auth_attempt_stats', '--by-source', ...options],
      })),
  )
})
