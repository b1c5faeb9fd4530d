import {spawnSync} from 'node:child_process'
import {writeFileSync} from 'node:fs'
import {join} from 'node:path'

import {stringify} from 'yaml'

import {callApi} from '../../test/helpers/broker/api.ts'
import type {Broker} from '../../test/helpers/broker/index.ts'
import {timeCommands} from './hyperfine.ts'
import {measurePeakMemoryMb, measureUsage, type Usage} from './peak_memory.ts'
import {buildEnv, buildRabbitmqctlArgv, declareQueues, program} from './subjects.ts'
import {formatMegabytes, formatRatio, formatTable} from './table.ts'

const vhost = 'bench'

/** Creates definitions of a virtual host with `size` queues, each bound to the same exchange. */
const createDefinitions = (size: number) => ({
  rabbitmq_version: '3.10.8',
  vhosts: [{name: vhost}],
  exchanges: [
    {name: 'events', vhost, type: 'topic', durable: true, auto_delete: false, internal: false, arguments: {}},
  ],
  queues: Array.from({length: size}, (_, i) => ({
    name: `orders.${i}`,
    vhost,
    durable: true,
    auto_delete: false,
    arguments: {'x-queue-type': 'classic'},
  })),
  bindings: Array.from({length: size}, (_, i) => ({
    source: 'events',
    vhost,
    destination: `orders.${i}`,
    destination_type: 'queue',
    routing_key: `a.${i}`,
    arguments: {},
  })),
})

/** Times a single run, for commands that have nothing to do the second time. */
function timeOnce([file = '', ...args]: readonly string[], env: NodeJS.ProcessEnv): {median: number} {
  const start = performance.now()
  const {status} = spawnSync(file, args, {env, stdio: ['ignore', 'ignore', 'inherit']})
  if (status !== 0) throw new Error(`${args.join(' ')} exited with ${status}.`)
  return {median: (performance.now() - start) / 1000}
}

function formatRow(
  name: string,
  rmqctlTiming: {median: number},
  rabbitmqctlTiming: {median: number},
  megabytes: number,
) {
  const times = [rmqctlTiming, rabbitmqctlTiming].map(({median}) => `${median.toFixed(1)} s`)
  return [name, ...times, formatRatio(rmqctlTiming.median, rabbitmqctlTiming.median), formatMegabytes(megabytes)]
}

/** Measures `validate` of the same definitions in JSON and in YAML. */
function measureValidation(directory: string, nodePath: string, size: number, env: NodeJS.ProcessEnv): string {
  // An export would not be searched for references.
  const {rabbitmq_version: _, ...definitions} = createDefinitions(size)
  const measure = (format: string, text: string) => {
    const file = join(directory, `validate.${format.toLowerCase()}`)
    writeFileSync(file, text)
    const runs = Array.from({length: 3}, () => measureUsage([nodePath, program, 'validate', file], env))
    const median = runs.toSorted((a, b) => a.cpuSeconds - b.cpuSeconds)[1] as Usage
    return {name: `${format}, ${(text.length / 1e6).toFixed(1)} MB`, ...median}
  }
  const json = measure('JSON', JSON.stringify(definitions, undefined, 2))
  const yaml = measure('YAML', stringify(definitions))
  return formatTable(
    [`\`validate\` of ${size.toLocaleString('en')} queues and as many bindings`, 'CPU time', 'Ratio to JSON', 'Memory'],
    [json, yaml].map(({name, cpuSeconds, memoryMb}) => [
      name,
      `${cpuSeconds.toFixed(1)} s`,
      formatRatio(cpuSeconds, json.cpuSeconds),
      formatMegabytes(memoryMb),
    ]),
  )
}

/**
 * Measures `apply` against rabbitmqctl's import of the same file, and `diff` against its export. The broker must be
 * empty, because the export has all virtual hosts, and other queues slow down every import.
 */
export async function measureDefinitions(broker: Broker, nodePath: string, size: number): Promise<string> {
  const env = buildEnv(broker.url, broker.directory)
  const file = join(broker.directory, 'definitions.json')
  writeFileSync(file, JSON.stringify(createDefinitions(size)))
  const buildRmqctlArgv = (command: string) => [nodePath, program, command, file] as const
  const deleteVhost = () => callApi(broker, 'DELETE', `/vhosts/${vhost}`)
  const measureApply = async (name: string) => {
    // rabbitmqctl calls its import asynchronous, but returns only when all objects exist (4.2.5).
    const importTiming = timeOnce(buildRabbitmqctlArgv(broker, 'import_definitions', file), env)
    await deleteVhost()
    const {seconds, memoryMb} = measureUsage(buildRmqctlArgv('apply'), env)
    return formatRow(name, {median: seconds}, importTiming, memoryMb)
  }

  const emptyRow = await measureApply('`apply` to an empty broker, `import_definitions`')
  const exportFile = join(broker.directory, 'export.json')
  const {rmqctl, rabbitmqctl} = timeCommands(
    {rabbitmqctl: buildRabbitmqctlArgv(broker, 'export_definitions', exportFile), rmqctl: [...buildRmqctlArgv('diff')]},
    {runs: 5, env},
  )
  const diffMemoryMb = measurePeakMemoryMb(buildRmqctlArgv('diff'), env)
  const diffRow = formatRow('`diff` without differences, `export_definitions`', rmqctl, rabbitmqctl, diffMemoryMb)
  await deleteVhost()
  await declareQueues(broker, 0, size)
  const crowdedRow = await measureApply(`The same on a broker with ${size.toLocaleString('en')} other queues`)
  const brokerTable = formatTable(
    ['Operation', 'rmqctl', 'rabbitmqctl', 'rmqctl : rabbitmqctl', 'rmqctl memory'],
    [emptyRow, crowdedRow, diffRow],
  )
  return `${brokerTable}\n\n${measureValidation(broker.directory, nodePath, 3 * size, env)}`
}
