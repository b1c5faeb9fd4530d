import type {Broker} from '../../test/helpers/broker/index.ts'
import {timeCommands} from './hyperfine.ts'
import {measurePeakMemoryMb} from './peak_memory.ts'
import {buildCurlArgv, buildEnv, buildRabbitmqctlArgv, declareQueues, program} from './subjects.ts'
import {formatAsMs, formatMegabytes, formatRatio, formatTable} from './table.ts'

const listArgs = ['list_queues', 'name', 'messages']

/** Measures `list_queues` with growing numbers of queues, against rabbitmqctl and against curl with the same request. */
export async function measureListing(broker: Broker, nodePath: string, sizes: readonly number[]): Promise<string> {
  const env = buildEnv(broker.url, broker.directory)
  const argv: [string, ...string[]] = [nodePath, program, ...listArgs]
  const commands = {rabbitmqctl: buildRabbitmqctlArgv(broker, ...listArgs), rmqctl: argv, curl: buildCurlArgv(broker)}
  const rows: string[][] = []
  let declaredCount = 0
  for (const size of sizes) {
    for (; declaredCount < size; declaredCount += 100) await declareQueues(broker, declaredCount, declaredCount + 100)
    const {rabbitmqctl, rmqctl, curl} = timeCommands(commands, {runs: 10, env})
    rows.push([
      size.toLocaleString('en'),
      formatAsMs(rabbitmqctl.median),
      formatAsMs(rmqctl.median),
      formatRatio(rmqctl.median, rabbitmqctl.median),
      formatMegabytes(measurePeakMemoryMb(argv, env)),
      formatAsMs(curl.median),
    ])
  }
  return formatTable(['Queues', 'rabbitmqctl', 'rmqctl', 'rmqctl : rabbitmqctl', 'rmqctl memory', 'curl'], rows)
}
