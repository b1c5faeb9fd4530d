import {execFileSync} from 'node:child_process'

import type {Broker} from '../../test/helpers/broker/index.ts'
import {findRabbitmqadminV2} from '../../test/helpers/rabbitmqadmin_v2.ts'
import {type Timing, type TimingOptions, timeCommands} from './hyperfine.ts'
import {measurePeakMemoryMb} from './peak_memory.ts'
import {buildEnv, buildRabbitmqctlArgv, builds, declareQueues, formatAuthorization} from './subjects.ts'
import {formatAsMs, formatMegabytes, formatRatio, formatTable} from './table.ts'

/** Each command line, its closest counterpart in rabbitmqadmin v2, and the object to delete before each run. */
const commands: [rmqctl: string, rabbitmqadmin: string, createdPath?: string][] = [
  ['add_vhost shop', 'vhosts declare --name shop', '/vhosts/shop'],
  ['add_user app s3cret', 'users declare --name app --password s3cret', '/users/app'],
  ['set_user_tags app monitoring', 'users declare --name app --password s3cret --tags monitoring'],
  [
    'set_permissions -p shop app .* .* .*',
    '-V shop permissions declare --user app --configure .* --write .* --read .*',
  ],
  [
    'set_policy -p shop limit ^a {"max-length":5}',
    '-V shop policies declare --name limit --pattern ^a --apply-to all --definition {"max-length":5}',
  ],
  ['list_users', 'users list'],
  ['list_queues', 'queues list'],
  ['list_exchanges', 'exchanges list'],
  ['list_connections', 'connections list'],
  ['list_connections name user', 'connections list'],
  ['list_channels', 'channels list'],
  ['status', 'show overview'],
  ['cluster_status', 'nodes list'],
  ['diagnostics check_local_alarms', 'health_check local_alarms'],
]

const formatBuilds = (format: (build: string) => string) => builds.map(format).join(' → ')

/** Returns no command line if rabbitmqadmin v2 is not installed. */
function buildAdminArgvs({managementPort}: Broker, line: string): string[][] {
  const argv = findRabbitmqadminV2()
  return argv ? [[...argv, '--host', '127.0.0.1', '--port', `${managementPort}`, ...line.split(' ')]] : []
}

/** Times command lines, and returns a function that gives the median of one, in seconds. */
function timeAll(argvs: string[][], options: TimingOptions) {
  const timings = timeCommands(Object.fromEntries(argvs.map((argv) => [argv.join(' '), argv])), options)
  return (argv: string[]) => (timings[argv.join(' ')] as Timing).median
}

/** Measures the everyday commands against rabbitmqctl and rabbitmqadmin v2. */
export async function measureEveryday(broker: Broker, nodePath: string): Promise<string> {
  const env = buildEnv(broker.url, broker.directory)
  await declareQueues(broker, 0, 1)
  const curlDelete = [
    'curl',
    '--silent',
    '--request',
    'DELETE',
    '--header',
    `authorization: ${formatAuthorization(broker)}`,
  ]
  const argvs: string[][] = []
  const prepare: Record<string, string[]> = {}
  for (const [line, adminLine, createdPath] of commands) {
    const rmqctlArgvs = builds.map((build) => [nodePath, build, ...line.split(' ')])
    for (const argv of [
      ...rmqctlArgvs,
      buildRabbitmqctlArgv(broker, ...line.split(' ')),
      ...buildAdminArgvs(broker, adminLine),
    ]) {
      argvs.push(argv)
      if (createdPath) prepare[argv.join(' ')] = [...curlDelete, `${broker.url}/api${createdPath}`]
    }
  }
  const getSeconds = timeAll(argvs, {runs: 10, env, prepare})
  const rows = commands.map(([line, adminLine, createdPath]) => {
    const args = line.split(' ')
    const rabbitmqctlSeconds = getSeconds(buildRabbitmqctlArgv(broker, ...args))
    const times = [
      formatBuilds((build) => formatAsMs(getSeconds([nodePath, build, ...args]))),
      formatBuilds((build) => formatRatio(getSeconds([nodePath, build, ...args]), rabbitmqctlSeconds)),
    ]
    const measureMemory = (build: string) => {
      if (createdPath) execFileSync('curl', [...curlDelete.slice(1), `${broker.url}/api${createdPath}`])
      return measurePeakMemoryMb([nodePath, build, ...args], env)
    }
    const memory = formatBuilds((build) => formatMegabytes(measureMemory(build)))
    const [adminTime = 'not installed'] = buildAdminArgvs(broker, adminLine).map(getSeconds).map(formatAsMs)
    return [
      `\`${line.startsWith('list_') ? line : args.find((arg) => arg !== 'diagnostics')}\``,
      formatAsMs(rabbitmqctlSeconds),
      ...times,
      memory,
      adminTime,
    ]
  })
  return formatTable(
    ['Command', 'rabbitmqctl', 'rmqctl', 'rmqctl : rabbitmqctl', 'rmqctl memory', 'rabbitmqadmin v2'],
    rows,
  )
}
