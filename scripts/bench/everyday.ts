import {execFileSync, fork} from 'node:child_process'
import {once} from 'node:events'
import {setTimeout as sleep} from 'node:timers/promises'

import {statisticsDelayMs} from '../../src/client/data_sources.js'
import type {Broker} from '../../test/helpers/broker/index.js'
import {sendRequest} from '../../test/helpers/live/requests.js'
import {findRabbitmqadminV2} from '../../test/helpers/rabbitmqadmin_v2.js'
import {type Timing, type TimingOptions, timeCommands} from './hyperfine.js'
import {measurePeakMemoryMb, measureUsage} from './peak_memory.js'
import {majorVersion, type NodejsRuntime} from './runtimes.js'
import {buildEnv, buildRabbitmqctlArgv, builds, declareQueues, formatAuthorization, program} from './subjects.js'
import {formatAsMs, formatMegabytes, formatRatio, formatTable} from './table.js'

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
export async function measureEveryday(broker: Broker, runtimes: readonly NodejsRuntime[]): Promise<string> {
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
    const rmqctlArgvs = runtimes.flatMap(({file}) => builds.map((build) => [file, build, ...line.split(' ')]))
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
    const times = runtimes.flatMap(({file}) => [
      formatBuilds((build) => formatAsMs(getSeconds([file, build, ...args]))),
      formatBuilds((build) => formatRatio(getSeconds([file, build, ...args]), rabbitmqctlSeconds)),
    ])
    const measureMemory = (file: string, build: string) => {
      if (createdPath) execFileSync('curl', [...curlDelete.slice(1), `${broker.url}/api${createdPath}`])
      return measurePeakMemoryMb([file, build, ...args], env)
    }
    const memory = formatBuilds((build) =>
      formatMegabytes(Math.max(...runtimes.map(({file}) => measureMemory(file, build)))),
    )
    const [adminTime = 'not installed'] = buildAdminArgvs(broker, adminLine).map(getSeconds).map(formatAsMs)
    return [
      `\`${line.startsWith('list_') ? line : args.find((arg) => arg !== 'diagnostics')}\``,
      formatAsMs(rabbitmqctlSeconds),
      ...times,
      memory,
      adminTime,
    ]
  })
  const header = runtimes.flatMap((runtime) => [`Node.js ${majorVersion(runtime)}`, 'Ratio to rabbitmqctl'])
  return formatTable(['Command', 'rabbitmqctl', ...header, 'Peak memory', 'rabbitmqadmin v2'], rows)
}

/** Like `measureEveryday`, while the clients of `workload.ts` use the broker. */
export async function measureEverydayUnderLoad(broker: Broker, runtime: NodejsRuntime): Promise<string> {
  // hyperfine blocks this process, so the clients need their own.
  const workload = fork(new URL('workload.ts', import.meta.url), [`${broker.amqpPort}`])
  const exit = once(workload, 'exit').then(() => Promise.reject(new Error('The workload has ended early.')))
  const describeWorkload = async () => {
    workload.send('describe')
    const [description] = await Promise.race([once(workload, 'message'), exit])
    return description
  }
  try {
    await describeWorkload()
    await sleep(statisticsDelayMs)
    const table = await measureEveryday(broker, [runtime])
    return `${await describeWorkload()}\n\n${table}`
  } finally {
    workload.kill()
  }
}

/** Measures `describe_queue` for a queue that has a dead-letter queue, among few and among many other queues. */
export async function measureDescribeQueue(broker: Broker, {file}: NodejsRuntime): Promise<string> {
  const env = buildEnv(broker.url, broker.directory)
  const toArgv = (build: string): [string, ...string[]] => [file, build, 'describe_queue', 'orders.0']
  const listArgv = [file, program, 'list_queues']
  const adminArgvs = buildAdminArgvs(broker, 'queues show --name orders.0')
  let declaredCount = 10
  await declareQueues(broker, 0, declaredCount)
  await sendRequest(broker, 'POST', '/bindings/%2F/e/amq.fanout/q/orders.1', {})
  await sendRequest(broker, 'PUT', '/policies/%2F/dlx', {
    pattern: '^orders\\.0$',
    definition: {'dead-letter-exchange': 'amq.fanout'},
  })
  const rows: string[][] = []
  for (const size of [declaredCount, 10_000]) {
    for (let from = declaredCount; from < size; from += 500)
      await declareQueues(broker, from, Math.min(from + 500, size))
    declaredCount = size
    await sleep(statisticsDelayMs)
    const getSeconds = timeAll([...builds.map(toArgv), listArgv, ...adminArgvs], {runs: 10, env})
    const [adminTime = 'not installed'] = adminArgvs.map(getSeconds).map(formatAsMs)
    rows.push([
      size.toLocaleString('en'),
      formatBuilds((build) => formatAsMs(getSeconds(toArgv(build)))),
      formatBuilds((build) => `${measureUsage(toArgv(build), env).requestCount}`),
      formatBuilds((build) => formatMegabytes(measurePeakMemoryMb(toArgv(build), env))),
      formatAsMs(getSeconds(listArgv)),
      adminTime,
    ])
  }
  return formatTable(
    ['Queues', '`describe_queue`', 'Requests', 'Peak memory', '`list_queues`', 'rabbitmqadmin v2'],
    rows,
  )
}
