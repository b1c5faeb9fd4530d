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
  const env = buildEnv(broker.url, broker.directory)
  const script = writeBaselineScript(broker)
  await declareQueues(broker, 0, 1)
  const rows = runtimes.map((runtime) => {
    const {file} = runtime
    const {bare, baseline, rmqctl, rabbitmqctl} = timeCommands(
      {
        bare: [file, '-e', '0'],
        baseline: [file, script],
        rmqctl: [file, program, ...listArgs],
        rabbitmqctl: buildRabbitmqctlArgv(broker, ...listArgs),
      },
      {runs: 20, env},
    )
    const formatRatios = (measured: Timing, reference: Timing) =>
      `${formatRatio(measured.median, reference.median)} (${formatRatio(measured.cpu, reference.cpu)})`
    const memory = formatMegabytes(measurePeakMemoryMb([file, program, ...listArgs], env))
    return [
      majorVersion(runtime),
      ...[bare, baseline, rmqctl, rabbitmqctl].map(({median}) => formatAsMs(median)),
      formatRatios(rmqctl, baseline),
      formatRatios(rmqctl, rabbitmqctl),
      memory,
    ]
  })
  const header = ['Node.js', '`node -e 0`', 'Baseline', 'rmqctl', 'rabbitmqctl']
  return formatTable([...header, 'rmqctl : baseline', 'rmqctl : rabbitmqctl', 'rmqctl memory'], rows)
}
