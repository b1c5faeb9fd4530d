import {execFileSync} from 'node:child_process'
import {readFileSync, writeFileSync} from 'node:fs'
import {cpus, release, totalmem, type} from 'node:os'
import {join} from 'node:path'
import {type Broker, startBroker} from '../../test/helpers/broker/index.js'
import {measureChanges} from './changes.js'
import {measureConversion} from './conversion.js'
import {measureDefinitions} from './definitions.js'
import {measureDescribeQueue, measureEveryday, measureEverydayUnderLoad} from './everyday.js'
import {getHyperfineVersion} from './hyperfine.js'
import {measureListing, measureListingOverhead, measureStubListing} from './listing.js'
import {locateRuntime, majorVersion, type NodejsRuntime} from './runtimes.js'
import {measureScale} from './scale.js'
import {measureStartup} from './startup.js'

const pagePath = join(import.meta.dirname, '../../docs/internals/performance.md')
const [beginMarker, endMarker] = [
  '<!-- npm run bench writes the tables below: do not edit them -->',
  '<!-- end of the tables written by npm run bench -->',
]

/**
 * Starts a broker, measures startup, lists, changes and conversions, prints the tables, and writes them to docs/internals/performance.md.
 *
 * @param filters only tables whose titles contain one of these are measured; all if empty
 * @returns the exit code
 */
export async function bench(filters: readonly string[]): Promise<number> {
  const hyperfineVersion = getHyperfineVersion()
  const defaultRuntime = locateRuntime(24)
  const oldestRuntime = locateRuntime(20)
  const runtimes = [oldestRuntime, locateRuntime(22), defaultRuntime, locateRuntime(26)]
  const broker = await startBroker()
  const sections: Array<[title: string, measure: () => string | Promise<string>]> = [
    ['Start-up, one queue', () => measureStartup(broker, runtimes)],
    [
      'Everyday commands',
      () => measureOnDedicatedBroker((dedicated) => measureEveryday(dedicated, runtimes.slice(0, -1))),
    ],
    [
      'Everyday commands on a busy broker',
      () => measureOnDedicatedBroker((dedicated) => measureEverydayUnderLoad(dedicated, oldestRuntime)),
    ],
    [
      `describe_queue, Node.js ${majorVersion(defaultRuntime)}`,
      () => measureOnDedicatedBroker((dedicated) => measureDescribeQueue(dedicated, defaultRuntime)),
    ],
    [`Changes, Node.js ${majorVersion(oldestRuntime)}`, () => measureChanges(broker, oldestRuntime.file)],
    ['Lists', () => measureListing(broker, runtimes, [100, 1000, 10_000])],
    [
      `Overhead over curl for 10,000 queues, Node.js ${majorVersion(oldestRuntime)}`,
      () => measureOnDedicatedBroker((dedicated) => measureListingOverhead(dedicated, oldestRuntime, 10_000), '3.10.8'),
    ],
    [
      'Definitions with 10,000 queues and 10,000 bindings',
      () => measureDefinitions(broker, defaultRuntime.file, 10_000),
    ],
    ['Large list from a simulated broker', () => measureStubListing(broker, runtimes, 100_000)],
    [
      `Scale, Node.js ${majorVersion(oldestRuntime)}`,
      () => measureOnDedicatedBroker((dedicated) => measureScale(dedicated, oldestRuntime.file)),
    ],
    ['Conversion to quorum queues', () => measureConversionOnDedicatedBroker(defaultRuntime)],
  ]
  try {
    const [before = '', afterMarker = ''] = readFileSync(pagePath, 'utf8').split(beginMarker)
    const [previousTables = '', after = ''] = afterMarker.split(endMarker)
    const parts = [`${describeMachine()}; ${describeVersions(broker, runtimes, hyperfineVersion)}. Medians.`]
    for (const [title, measure] of sections) {
      const heading = `### ${title}`
      const isSelected =
        filters.length === 0 || filters.some((filter) => title.toLowerCase().includes(filter.toLowerCase()))
      const text = isSelected ? await measure() : extractSection(heading, previousTables)
      if (isSelected) console.log(`\n${title}\n\n${text}`)
      parts.push(heading, text)
    }
    writeFileSync(pagePath, `${before}${beginMarker}\n\n${parts.join('\n\n')}\n\n${endMarker}${after}`)
    return 0
  } finally {
    await broker.stop()
  }
}

/** For sections that run rabbitmqadmin v2, or leave objects behind. */
async function measureOnDedicatedBroker(
  measure: (broker: Broker) => Promise<string>,
  version = '4.2.5',
): Promise<string> {
  const broker = await startBroker({version, hasDefaultIntervals: true})
  return `RabbitMQ ${broker.version}.\n\n${await measure(broker).finally(() => broker.stop())}`
}

/** The other sections leave 10,000 queues on their broker, which would slow down the floor. */
async function measureConversionOnDedicatedBroker({file}: NodejsRuntime): Promise<string> {
  const workloads = [0, 10].flatMap((messagesPerQueue) =>
    [200, 1000].map((queueCount) => ({queueCount, messagesPerQueue})),
  )
  const broker = await startBroker({version: '4.2.5', hasDefaultIntervals: true})
  return measureConversion(broker, file, workloads).finally(() => broker.stop())
}

/** Returns the existing table of a section that is not measured in this run. */
const extractSection = (heading: string, text: string) =>
  text.split(`${heading}\n`)[1]?.split('\n### ')[0]?.trim() ?? ''

function describeMachine(): string {
  const memoryGb = Math.round(totalmem() / 2 ** 30)
  return `${cpus()[0]?.model.trim()}, ${cpus().length} CPUs, ${memoryGb} GB, ${type()} ${release().replace(/-.*/, '')}`
}

function describeVersions(broker: Broker, runtimes: readonly NodejsRuntime[], hyperfineVersion: string): string {
  const curl = execFileSync('curl', ['--version'], {encoding: 'utf8'}).split(' ', 2).join(' ')
  return `RabbitMQ ${broker.version}, Node.js ${runtimes.map(({version}) => version).join(', ')}, ${curl}, ${hyperfineVersion}`
}
