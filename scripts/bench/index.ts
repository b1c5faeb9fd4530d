import {execFileSync} from 'node:child_process'
import {readFileSync, writeFileSync} from 'node:fs'
import {cpus, release, totalmem, type} from 'node:os'
import {join} from 'node:path'
import {type Broker, startBroker} from '../../test/helpers/broker/index.ts'
import {measureChanges} from './changes.ts'
import {measureConversion} from './conversion.ts'
import {measureDefinitions} from './definitions.ts'
import {measureEveryday} from './everyday.ts'
import {getHyperfineVersion} from './hyperfine.ts'
import {measureListing} from './listing.ts'
import {measureOverSlowLink} from './messages/over_slow_link.ts'
import {messageTables} from './messages/tables.ts'
import {measureScale} from './scale.ts'
import {measureStartup} from './startup.ts'
import {builds} from './subjects.ts'

const pagePath = join(import.meta.dirname, '../../docs/internals/performance.md')
const [beginMarker, endMarker] = [
  '<!-- npm run bench writes the tables below: do not edit them -->',
  '<!-- end of the tables written by npm run bench -->',
]

const brokerVersion = '4.2.5'
const nodePath = process.execPath

const conversions = [0, 10].flatMap((messagesPerQueue) =>
  [200, 1000].map((queueCount) => ({queueCount, messagesPerQueue})),
)

const tables: Record<string, (broker: Broker) => Promise<string>> = {
  'Everyday commands': (broker) => measureEveryday(broker, nodePath),
  'Start-up': async (broker) => measureStartup(broker, nodePath),
  'Many changes': (broker) => measureChanges(broker, nodePath),
  'Long lists': (broker) => measureListing(broker, nodePath, [100, 1000, 10_000]),
  'Definitions with 10,000 queues and 10,000 bindings': (broker) => measureDefinitions(broker, nodePath, 10_000),
  'A large broker': (broker) => measureScale(broker, nodePath),
  'Conversion to quorum queues': (broker) => measureConversion(broker, nodePath, conversions),
  ...messageTables(nodePath),
  'Jobs over a slow link': (broker) => measureOverSlowLink(broker, nodePath),
}

/**
 * Measures each table on a new broker, and prints it. Only a run of all tables with one build writes
 * docs/internals/performance.md, so that the page never mixes machines or commits.
 *
 * @param filters only tables whose titles contain one of these are measured; all if empty
 */
export async function bench(filters: readonly string[]): Promise<void> {
  const setup = describeSetup()
  const results = new Map<string, string>()
  for (const [title, measure] of Object.entries(tables)) {
    if (filters.length > 0 && !filters.some((filter) => title.toLowerCase().includes(filter.toLowerCase()))) continue
    const broker = await startBroker({version: brokerVersion, hasDefaultIntervals: true})
    const text = await measure(broker).finally(() => broker.stop())
    console.log(`\n${title}\n\n${text}`)
    results.set(title, text)
  }
  if (filters.length === 0 && builds.length === 1) writeTables(setup, results)
}

/** The page omits the small message jobs, whose time is mostly that of the start-up and the checks. */
function writeTables(setup: string, results: Map<string, string>) {
  const published = [...results].filter(([title]) => !title.endsWith(' of 1,000 messages'))
  const text = [setup, ...published.flatMap(([title, table]) => [`### ${title}`, table])].join('\n\n')
  const page = readFileSync(pagePath, 'utf8')
  const [before, after] = [page.slice(0, page.indexOf(beginMarker)), page.slice(page.indexOf(endMarker))]
  writeFileSync(pagePath, `${before}${beginMarker}\n\n${text}\n\n${after}`)
}

function describeSetup(): string {
  const readOutput = (file: string, ...args: string[]) => execFileSync(file, args, {encoding: 'utf8'}).trim()
  const commit = readOutput('git', 'describe', '--always', '--abbrev=12', '--exclude=*', '--dirty')
  const memoryGb = Math.round(totalmem() / 2 ** 30)
  const machine = `${cpus()[0]?.model.trim()}, ${cpus().length} CPUs, ${memoryGb} GB, ${type()} ${release().replace(/-.*/, '')}`
  const curl = readOutput('curl', '--version').split(' ', 2).join(' ')
  const programs = `RabbitMQ ${brokerVersion}, Node.js ${process.versions.node}, ${curl}, ${getHyperfineVersion()}`
  return `Commit \`${commit}\` on ${machine}; ${programs}.`
}
