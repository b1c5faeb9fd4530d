import {fork} from 'node:child_process'
import {setTimeout as sleep} from 'node:timers/promises'

import {statisticsDelayMs} from '../../src/client/data_sources.js'
import type {Broker} from '../../test/helpers/broker/index.js'
import {type Timing, type TimingOptions, timeCommands} from './hyperfine.js'
import {measurePeakMemoryMb} from './peak_memory.js'
import {majorVersion, type NodejsRuntime} from './runtimes.js'
import {
  buildCurlArgv,
  buildEnv,
  buildRabbitmqctlArgv,
  declareQueues,
  formatAuthorization,
  listQueuesPath,
  program,
} from './subjects.js'
import {formatAsMs, formatMegabytes, formatRatio, formatTable} from './table.js'

const listArgs = ['list_queues', 'name', 'messages']

/**
 * Measures `list_queues` with growing numbers of queues, against rabbitmqctl and against curl with the same request.
 */
export async function measureListing(
  broker: Broker,
  runtimes: readonly NodejsRuntime[],
  sizes: readonly number[],
): Promise<string> {
  const env = buildEnv(broker.url, broker.directory)
  const rows: string[][] = []
  let declaredCount = 0
  for (const size of sizes) {
    for (; declaredCount < size; declaredCount += 100) await declareQueues(broker, declaredCount, declaredCount + 100)
    const baselines = {curl: buildCurlArgv(broker), rabbitmqctl: buildRabbitmqctlArgv(broker, ...listArgs)}
    const {each, curl: curlTiming, rabbitmqctl} = timeOnEachRuntime(runtimes, baselines, {runs: 7, env})
    for (const [runtime, rmqctlTiming] of each) {
      rows.push([
        size.toLocaleString('en'),
        majorVersion(runtime),
        ...[rmqctlTiming, curlTiming, rabbitmqctl].map(({median}) => formatAsMs(median)),
        ...[curlTiming, rabbitmqctl].map(({median}) => formatRatio(rmqctlTiming.median, median)),
        formatRatio(curlTiming.median, rabbitmqctl.median),
        formatMegabytes(measurePeakMemoryMb([runtime.file, program, ...listArgs], env)),
      ])
    }
  }
  const ratios = ['rmqctl : curl', 'rmqctl : rabbitmqctl', 'curl : rabbitmqctl']
  return formatTable(['Queues', 'Node.js', 'rmqctl', 'curl', 'rabbitmqctl', ...ratios, 'rmqctl memory'], rows)
}

/** Measures `list_queues` against its lower bound: curl, plus the time that rmqctl takes to list one user. */
export async function measureListingOverhead(broker: Broker, {file}: NodejsRuntime, size: number): Promise<string> {
  const options = {runs: 10, env: buildEnv(broker.url, broker.directory)}
  const argv = [file, program, ...listArgs]
  for (let from = 0; from < size; from += 500) await declareQueues(broker, from, Math.min(from + 500, size))
  await sleep(statisticsDelayMs)
  const narrowPath = listQueuesPath.replace(/columns=[^&]*/, 'columns=name,messages')
  const {rmqctl, startup, same, narrow} = timeCommands(
    {
      rmqctl: argv,
      startup: [file, program, 'list_users'],
      same: buildCurlArgv(broker),
      narrow: buildCurlArgv(broker, narrowPath),
    },
    options,
  )
  const toRow = (request: string, curl: Timing) => [
    request,
    ...[curl, startup, rmqctl].map(({median}) => formatAsMs(median)),
    formatRatio(rmqctl.median, curl.median + startup.median),
  ]
  return formatTable(
    ['Request of curl', 'curl', 'Start-up', 'rmqctl', 'rmqctl : (curl + start-up)'],
    [toRow('That of rmqctl', same), toRow('Only `name` and `messages`', narrow)],
  )
}

/**
 * Measures `list_queues` with more queues than a small broker could hold, using a stub server that responds like a
 * broker.
 */
export async function measureStubListing(
  broker: Broker,
  runtimes: readonly NodejsRuntime[],
  size: number,
): Promise<string> {
  await declareQueues(broker, 0, 1)
  const response = await fetch(`${broker.url}${listQueuesPath}`, {
    headers: {'accept-encoding': 'identity', authorization: formatAuthorization(broker)},
  })
  const [sampleQueue] = (await response.json()) as object[]
  const queues = Array.from({length: size}, (_, i) => ({...sampleQueue, name: `orders.${i}`}))
  const server = fork(new URL('stub_server.ts', import.meta.url))
  server.send({headers: Object.fromEntries(response.headers), body: JSON.stringify(queues)})
  try {
    const port = await new Promise<number>((resolve) => server.once('message', resolve))
    const url = `http://127.0.0.1:${port}`
    const env = buildEnv(url, broker.directory)
    const {each, curl: curlTiming} = timeOnEachRuntime(
      runtimes,
      {curl: buildCurlArgv({...broker, url})},
      {runs: 10, env},
    )
    const rows = each.map(([runtime, rmqctlTiming]) => [
      size.toLocaleString('en'),
      majorVersion(runtime),
      ...[rmqctlTiming, curlTiming].map(({median}) => formatAsMs(median)),
      formatMegabytes(measurePeakMemoryMb([runtime.file, program, ...listArgs], env)),
    ])
    return formatTable(['Queues', 'Node.js', 'rmqctl', 'curl', 'rmqctl memory'], rows)
  } finally {
    server.kill()
  }
}

/** Times `list_queues` on each Node.js version, and the baseline commands, in one run. */
function timeOnEachRuntime<Name extends string>(
  runtimes: readonly NodejsRuntime[],
  baselines: Record<Name, string[]>,
  options: TimingOptions,
) {
  const listCommands = Object.fromEntries(runtimes.map(({file, version}) => [version, [file, program, ...listArgs]]))
  const timings = timeCommands({...baselines, ...listCommands}, options) as Record<string, Timing>
  const each = runtimes.map((runtime) => [runtime, timings[runtime.version] as Timing] as const)
  return {...(timings as Record<Name, Timing>), each}
}
