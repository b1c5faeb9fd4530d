import {parse} from 'shell-quote'
import {readCommands} from '../../scripts/manifest.ts'

/** A rejected command line: its arguments, the exit code, and the error message. */
type InvalidCase = [argv: string, exitCode: number, problem: string]

interface NodeCommand {
  /** Default: none. */
  validArgs?: string
  ignoresExtraArgs?: boolean
  invalidCases?: InvalidCase[]
}

const badArgument = (line: string, detail: string): InvalidCase => [line, 65, `Bad argument: ${detail}`]
const badArgumentWithoutDetail = (line: string): InvalidCase => [line, 65, 'Bad argument.']
const tooFewArgs = (line: string): InvalidCase => [line, 64, 'not enough arguments.']
const tooManyArgs = (line: string): InvalidCase => [line, 64, 'too many arguments.']
const unsupportedInfoKeys = (line: string, names: string): InvalidCase => [
  line,
  64,
  `Info key(s) ${names} are not supported`,
]
const invalidFlag = (line: string, flag: string, value: string): InvalidCase => [
  line,
  64,
  value ? `invalid value for ${flag}: ${value} (expected an integer)` : `unknown option ${flag}`,
]

const bothModesError = 'Cannot set both online and offline'
const allAndPluginsError = 'Cannot set both --all and a list of plugins'
const positionError = '"position value must be a positive integer"'
const fractionError = 'The threshold should be a fraction between 0.0 and 1.0'
const pairsError = 'Interceptors and priorities must be provided as <interceptor> <priority> pairs'
const missingStreamOrReference = [tooFewArgs('--stream s'), tooFewArgs('--reference r')]
const unknownStrategy = (line: string): InvalidCase => [line, 64, `"strategy 'bogus' is not recognised."`]
const signingKeyCommand: NodeCommand = {
  validArgs: `key-1 --json '{"kty":"RSA","n":"1","e":"1"}'`,
  invalidCases: [
    badArgument('k', 'No key specified'),
    badArgument('k --json x', 'Invalid JSON'),
    badArgument("k --json '{}'", 'Json key should contain "kty" field'),
    badArgument(`k --json '{"kty":"oct"}'`, 'Key fields are missing fot kty "oct"'),
    badArgument("k --json '{}' --pem x", 'There can be only one key type'),
    badArgument('k --pem-file y --pem x', 'There can be only one key type'),
    ['k --pem x', 64, '"Unable to read a key from the PEM string"'],
  ],
}

/** The commands that only RabbitMQ's CLI tools can run on a node, by ID. */
export const nodeCommands: Record<string, NodeCommand> = {
  activate_free_disk_space_monitoring: {},
  activate_stream_consumer: {
    validArgs: '--stream s --reference r x',
    ignoresExtraArgs: true,
    invalidCases: [tooFewArgs(''), ...missingStreamOrReference],
  },
  add_signing_key: signingKeyCommand,
  add_uaa_key: signingKeyCommand,
  change_cluster_node_type: {
    validArgs: 'disk',
    invalidCases: [badArgument('bogus', 'The node type must be either disc or ram.')],
  },
  clear_auth_backend_cache: {validArgs: 'x y', ignoresExtraArgs: true},
  deactivate_free_disk_space_monitoring: {},
  decommission_mqtt_node: {validArgs: 'rabbit@x'},
  eval: {validArgs: '1.'},
  eval_file: {validArgs: '/tmp/x.erl'},
  exec: {validArgs: '1+1'},
  force_boot: {},
  force_gc: {},
  force_reset: {},
  force_standalone_khepri_boot: {},
  forget_cluster_node: {validArgs: 'rabbit@x'},
  hipe_compile: {validArgs: '/tmp/x', invalidCases: [badArgument("''", 'Target directory path cannot be blank')]},
  join_cluster: {
    validArgs: 'rabbit@x',
    invalidCases: [badArgument('--disc --ram rabbit@x', 'The node type must be either disc or ram.')],
  },
  list_channel_interceptors: {},
  list_stream_consumer_groups: {invalidCases: [unsupportedInfoKeys('bogus,b stream', 'b,bogus')]},
  list_stream_group_consumers: {
    validArgs: '--stream s --reference r state',
    invalidCases: [
      tooFewArgs(''),
      tooFewArgs('bogus'),
      ...missingStreamOrReference,
      unsupportedInfoKeys('--stream s --reference r bogus', 'bogus'),
    ],
  },
  list_trust_store_certificates: {validArgs: 'x y', ignoresExtraArgs: true},
  reconcile_vhosts: {},
  refresh_trust_store: {validArgs: 'x y', ignoresExtraArgs: true},
  rename_cluster_node: {validArgs: 'a b', invalidCases: [tooFewArgs('a')]},
  reset: {},
  resume_listeners: {},
  rotate_logs: {},
  schema_info: {validArgs: 'name,size', invalidCases: [unsupportedInfoKeys('bogus', 'bogus')]},
  set_channel_interceptor_priorities: {
    validArgs: 'a -1',
    invalidCases: [
      badArgument('a', pairsError),
      badArgument('a 1 b', pairsError),
      badArgument('a b', 'Priority "b" is not a valid integer'),
      badArgument('a 1.5', 'Priority "1.5" is not a valid integer'),
    ],
  },
  set_disk_free_limit: {
    validArgs: 'mem_relative 0.5',
    invalidCases: [
      ...['abc', '1.5', '2gb', '2XB', '2K', '2T', '2ki', "'2 MB'", '-5GB', '1.5GB', "''"].map(badArgumentWithoutDetail),
      ...['abc', '-1', '0.5x', "''"].map((fraction) => badArgumentWithoutDetail(`mem_relative ${fraction}`)),
      tooFewArgs('mem_relative'),
      tooManyArgs('5 6'),
    ],
  },
  set_log_level: {validArgs: 'debug'},
  set_vm_memory_high_watermark: {
    validArgs: 'absolute 2GiB',
    invalidCases: [
      ...['abc', '0.5x', '.5', "''", 'absolute abc', "absolute ''"].map(badArgumentWithoutDetail),
      badArgument('7', fractionError),
      badArgument('-0.1', fractionError),
      badArgument('absolute 1.5', 'The threshold should be an integer.'),
      badArgument('absolute 1.5GB', 'The threshold should be an integer.'),
      badArgument('absolute 2XB', 'Invalid units.'),
      badArgument('absolute 2K', 'Invalid units.'),
      tooFewArgs('absolute'),
      tooManyArgs('0.5 1'),
    ],
  },
  shutdown: {validArgs: '--no-wait', invalidCases: [invalidFlag('--bogus', '--bogus', '')]},
  sole_connection_force_delete: {validArgs: '-p orders app-1', invalidCases: [tooFewArgs('')]},
  sole_connection_status: {},
  start_app: {},
  stop: {invalidCases: [invalidFlag('--idempotent --wait', '--wait', '')]},
  stop_app: {},
  suspend_listeners: {},
  update_cluster_nodes: {validArgs: 'rabbit@x'},
  wait: {
    validArgs: '--pid 5',
    invalidCases: [
      ['', 64, '"No pid or pidfile specified"'],
      ['--pid 5 file', 64, '"Cannot specify both pid and pidfile"'],
      invalidFlag('--pid x', '--pid', 'x'),
    ],
  },
  'diagnostics:certificates': {},
  'diagnostics:check_if_new_quorum_queue_replicas_have_finished_initial_sync': {},
  'diagnostics:cipher_suites': {
    validArgs: '--format map --all',
    invalidCases: [badArgument('--format bogus', 'Format should be either openssl, erlang or map')],
  },
  'diagnostics:command_line_arguments': {},
  'diagnostics:consistent_hash_exchange_ring_state': {validArgs: 'x'},
  'diagnostics:consume_event_stream': {
    validArgs: '-d 5 --pattern x',
    invalidCases: [invalidFlag('--duration x', '--duration', 'x')],
  },
  'diagnostics:coordinator_status': {},
  'diagnostics:disable_auth_attempt_source_tracking': {},
  'diagnostics:discover_peers': {},
  'diagnostics:enable_auth_attempt_source_tracking': {},
  'diagnostics:erlang_cookie_hash': {},
  'diagnostics:list_network_interfaces': {},
  'diagnostics:log_tail': {validArgs: '-N 5', invalidCases: [invalidFlag('-N x', '-N', 'x')]},
  'diagnostics:log_tail_stream': {validArgs: '-d 5', invalidCases: [invalidFlag('-d x', '-d', 'x')]},
  'diagnostics:maybe_stuck': {},
  'diagnostics:message_size_stats': {},
  'diagnostics:metadata_store_status': {},
  'diagnostics:observer': {validArgs: '-i 5', invalidCases: [invalidFlag('-i x', '-i', 'x')]},
  'diagnostics:os_env': {},
  'diagnostics:reclaim_quorum_memory': {validArgs: 'q'},
  'diagnostics:remote_shell': {},
  'diagnostics:resolver_info': {validArgs: '--offline', invalidCases: [tooManyArgs('--offline x')]},
  'diagnostics:runtime_thread_stats': {validArgs: '-i 5', invalidCases: [invalidFlag('-i x', '-i', 'x')]},
  'diagnostics:stream_status': {validArgs: 's --tracking'},
  'diagnostics:tls_versions': {},
  'plugins:directories': {
    validArgs: '--offline',
    invalidCases: [
      badArgument('--online --offline', bothModesError),
      ...['--no-online', '--no-online --no-offline'].map((line) =>
        badArgument(line, 'Cannot set online and offline to false'),
      ),
    ],
  },
  'plugins:disable': {
    validArgs: 'rabbitmq_shovel',
    invalidCases: [
      tooFewArgs(''),
      badArgument('--all x', allAndPluginsError),
      badArgument('--online --offline x', bothModesError),
    ],
  },
  'plugins:enable': {
    validArgs: 'rabbitmq_shovel rabbitmq_stream',
    invalidCases: [
      tooFewArgs(''),
      tooFewArgs('--online --offline'),
      badArgument('--all x --online --offline', allAndPluginsError),
      badArgument('--online --offline x', bothModesError),
    ],
  },
  'plugins:set': {
    validArgs: 'rabbitmq_shovel',
    invalidCases: [badArgument('--online --offline x', bothModesError), invalidFlag('--all x', '--all', '')],
  },
  'queues:force_checkpoint': {validArgs: '--queue-pattern x'},
  'queues:grow_to_count': {
    validArgs: '3 even',
    invalidCases: [
      unknownStrategy('3 bogus'),
      unknownStrategy('x bogus'),
      ['0 all', 64, `"node count '0' must be greater than 0."`],
      ['-1 all', 64, `"node count '-1' must be greater than 0."`],
      ['3 all --membership bogus', 64, `"voter status 'bogus' is not recognised."`],
    ],
  },
  'queues:peek': {validArgs: 'q 1', invalidCases: ['q x', 'q 0', 'q -1'].map((line) => [line, 64, positionError])},
  'queues:transfer_leadership': {validArgs: 'q rabbit@x'},
  'streams:add_replica': {validArgs: 's rabbit@x'},
  'streams:delete_replica': {validArgs: 's rabbit@x'},
  'streams:grow': {validArgs: 'rabbit@x all', invalidCases: [unknownStrategy('rabbit@x bogus')]},
  'streams:reset_offset': {
    validArgs: '--stream s --reference r',
    invalidCases: [tooFewArgs(''), ...missingStreamOrReference],
  },
  'streams:restart_stream': {validArgs: 's --preferred-leader-node rabbit@x'},
  'streams:shrink': {validArgs: 'rabbit@x'},
  'streams:transfer_leadership': {validArgs: 's rabbit@x'},
  'upgrade:drain': {},
  'upgrade:revive': {},
}

export const commands = readCommands()

/** Splits a line into arguments as a shell would. */
export const splitArgs = (line: string): string[] => parse(line).filter((token) => typeof token === 'string')

/** Returns a command's `invalidCases`, plus cases with too few and too many arguments. */
export function listInvalidCases(id: string): InvalidCase[] {
  const {invalidCases = [], validArgs = '', ignoresExtraArgs} = nodeCommands[id] ?? {}
  const args = Object.values(commands[id]?.args ?? {})
  const flags = splitArgs(validArgs).filter((token) => token.startsWith('--'))
  const extraArgs = [...args.map(() => 'x'), 'y'].join(' ')
  return [
    ...(args.some(({required}) => required) ? [tooFewArgs('')] : []),
    ...(args.some(({multiple}) => multiple) || ignoresExtraArgs || flags.includes('--stream')
      ? []
      : [tooManyArgs(extraArgs)]),
    ...invalidCases,
  ]
}
