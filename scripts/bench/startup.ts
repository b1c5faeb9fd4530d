import {spawnSync} from 'node:child_process'
import {join} from 'node:path'

import type {Broker} from '../../test/helpers/broker/index.js'
import {type Timing, timeCommands} from './hyperfine.js'
import {measurePeakMemoryMb} from './peak_memory.js'
import {majorVersion, type NodejsRuntime} from './runtimes.js'
import {buildEnv, buildRabbitmqctlArgv, declareQueues, program, writeBaselineScript} from './subjects.js'
import {formatAsMs, formatMegabytes, formatRatio, formatTable} from './table.js'

const listArgs = ['list_queues', 'name', 'messages']

/**
 * Measures one invocation on each Node.js version, against a ten-line script and rabbitmqctl. The first call starts
 * with an empty cache directory, as in a container or a CI step.
 */
export async function measureStartup(broker: Broker, runtimes: readonly NodejsRuntime[]): Promise<string> {
  const env = buildEnv(broker.url, broker.folder)
  const script = writeBaselineScript(broker)
  const coldCacheDirectory = join(broker.folder, 'no_cache')
  await declareQueues(broker, 0, 1)
  const rows = runtimes.map((runtime) => {
    const {file} = runtime
    const {bare, ten, first, ours, rabbitmqctl} = timeCommands(
      {
        bare: [file, '-e', '0'],
        ten: [file, script],
        first: ['env', `XDG_CACHE_HOME=${coldCacheDirectory}`, file, program, ...listArgs],
        ours: [file, program, ...listArgs],
        rabbitmqctl: buildRabbitmqctlArgv(broker, ...listArgs),
      },
      {runs: 20, env, prepare: {first: ['rm', '-rf', coldCacheDirectory]}},
    )
    const formatRatios = (measured: Timing, baseline: Timing) =>
      `${formatRatio(measured.median, baseline.median)} (${formatRatio(measured.cpu, baseline.cpu)})`
    const memory = formatMegabytes(measurePeakMemoryMb([file, program, ...listArgs], env))
    return [
      majorVersion(runtime),
      ...[bare, ten, first, ours, rabbitmqctl].map(({median}) => formatAsMs(median)),
      formatRatios(first, ten),
      formatRatios(ours, ten),
      formatRatios(ours, rabbitmqctl),
      memory,
    ]
  })
  const header = ['Node.js', '`node -e 0`', 'Baseline', 'Cold start', 'rmqctl', 'rabbitmqctl']
  return formatTable(
    [...header, 'Cold start : baseline', 'rmqctl : baseline', 'rmqctl : rabbitmqctl', 'rmqctl memory'],
    rows,
  )
}

/** Compares the single executable with the installed package, on the same Node.js version. */
export function measureStandalone(broker: Broker, runtime: NodejsRuntime): string {
  if (!process.env.RMQCTL_TEST_NODEJS_26) return 'Not measured: `RMQCTL_TEST_NODEJS_26` is not set.'
  const directory = join(broker.folder, 'standalone')
  const script = join(import.meta.dirname, '../standalone.js')
  const {status} = spawnSync(runtime.file, [script, directory], {stdio: ['ignore', 'ignore', 'inherit']})
  if (status !== 0) throw new Error(`scripts/standalone.js exited with ${status}.`)
  const env = buildEnv(broker.url, broker.folder)
  const {installed, single} = timeCommands(
    {installed: [runtime.file, program, ...listArgs], single: [join(directory, 'rmqctl'), ...listArgs]},
    {runs: 20, env},
  )
  const formatRow = (label: string, installedSeconds: number, standaloneSeconds: number) => [
    label,
    formatAsMs(installedSeconds),
    formatAsMs(standaloneSeconds),
    formatRatio(standaloneSeconds, installedSeconds),
  ]
  return formatTable(
    ['Metric', 'npm package', 'Standalone', 'Standalone : npm package'],
    [formatRow('Elapsed time', installed.median, single.median), formatRow('CPU time', installed.cpu, single.cpu)],
  )
}
