import type {Broker} from '../../../test/helpers/broker/index.ts'
import type {Usage} from '../peak_memory.ts'
import {formatRatio, formatTable} from '../table.ts'
import type {JobName} from './jobs.ts'
import {type Comparison, measureJob} from './measure.ts'
import type {Workload} from './workload.ts'

interface Table extends Partial<Omit<Workload, 'queueType'>> {
  title: string
  job: JobName
  messageCount: number
  queueTypes?: Workload['queueType'][]
}

const jobTitles: [JobName, string][] = [
  ['backup', 'Backup'],
  ['restore', 'Restore'],
  ['move', 'Plain move'],
  ['filteredMove', 'Filtered move'],
  ['requeue', 'Requeue'],
]

const formatCount = (count: number): string => count.toLocaleString('en')
const formatSeconds = (seconds: number): string => `${seconds.toFixed(2)} s`

const tables: Table[] = [
  ...jobTitles.flatMap(([job, name]) =>
    [1000, 10_000].map((messageCount) => ({
      title: `${name} of ${formatCount(messageCount)} messages`,
      job,
      messageCount,
    })),
  ),
  {
    title: 'Requeue of 5,000 messages to 40 origins',
    job: 'requeue',
    messageCount: 5000,
    originCount: 40,
    queueTypes: ['classic'],
  },
  {
    title: 'Backup of 1,200 messages of 100 kB',
    job: 'backup',
    messageCount: 1200,
    payloadBytes: 100_000,
    queueTypes: ['classic'],
  },
]

function formatCells({rmqctl, script, lowerBound}: Comparison): Record<string, string> {
  const formatBuilds = (format: (usage: Usage) => string) => rmqctl.map(format).join(' → ')
  return {
    rmqctl: formatBuilds(({seconds}) => formatSeconds(seconds)),
    Script: formatSeconds(script.seconds),
    'Lower bound': formatSeconds(lowerBound.seconds),
    'rmqctl : script': formatBuilds(({seconds}) => formatRatio(seconds, script.seconds)),
    'rmqctl : lower bound': formatBuilds(({seconds}) => formatRatio(seconds, lowerBound.seconds)),
    'rmqctl CPU': formatBuilds(({cpuSeconds}) => formatSeconds(cpuSeconds)),
    'Script CPU': formatSeconds(script.cpuSeconds),
    'CPU ratio': formatBuilds(({cpuSeconds}) => formatRatio(cpuSeconds, script.cpuSeconds)),
    Requests: formatBuilds(({requestCount}) => formatCount(requestCount)),
    ...(lowerBound.shovelCount > 0 && {Shovels: formatBuilds(({shovelCount}) => formatCount(shovelCount))}),
  }
}

async function measureTable(broker: Broker, nodePath: string, table: Table): Promise<string> {
  const {job, messageCount, payloadBytes = 200, originCount = 1, queueTypes = ['classic', 'quorum']} = table
  const rows: Record<string, string>[] = []
  for (const queueType of queueTypes) {
    const comparison = await measureJob(broker, nodePath, job, {queueType, messageCount, payloadBytes, originCount})
    rows.push({'Queue type': queueType, ...formatCells(comparison)})
  }
  return formatTable(Object.keys(rows[0] ?? {}), rows.map(Object.values))
}

/** Returns, by title, the functions that measure the message commands. Each job and size has a table of its own. */
export const messageTables = (nodePath: string): Record<string, (broker: Broker) => Promise<string>> =>
  Object.fromEntries(tables.map((table) => [table.title, (broker) => measureTable(broker, nodePath, table)]))
