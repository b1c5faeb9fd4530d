import {execFileSync} from 'node:child_process'
import {readFileSync, writeFileSync} from 'node:fs'
import {cpus, release, totalmem, type} from 'node:os'
import {join} from 'node:path'

import {type Broker, startBroker} from '../../test/helpers/broker/index.js'
import {changes} from './changes.js'
import {definitions} from './definitions.js'
import {readyHyperfine} from './hyperfine.js'
import {listing, standIn} from './listing.js'
import {majorOf, type Node, nodeAt} from './nodes.js'
import {standalone, startUp} from './start_up.js'

const page = join(import.meta.dirname, '../../docs/performance.md')
const [begin, end] = [
  '<!-- npm run bench writes the tables below: do not edit them -->',
  '<!-- end of the tables written by npm run bench -->',
]

/**
 * Starts a broker, measures start-up, lists and changes, prints the tables and writes them into docs/performance.md.
 *
 * @param words measure only tables whose titles contain one of these; without any, measure all
 * @returns the exit code
 */
export async function bench(words: readonly string[]): Promise<number> {
  const hyperfine = readyHyperfine()
  const [usual, newest] = [nodeAt(24), nodeAt(26)]
  const nodes = [nodeAt(20), nodeAt(22), usual, newest]
  const broker = await startBroker()
  const sections: Array<[title: string, measure: () => string | Promise<string>]> = [
    ['Start-up, one queue', () => startUp(broker, nodes)],
    [`A single executable, Node.js ${majorOf(newest)}, one queue`, () => standalone(broker, newest)],
    [`Changes, Node.js ${majorOf(usual)}`, () => changes(broker, usual.file)],
    ['Lists', () => listing(broker, nodes, [100, 1000, 10_000])],
    ['Definitions of 10,000 queues and 10,000 bindings', () => definitions(broker, usual.file, 10_000)],
    ['A long list from a simulated broker', () => standIn(broker, nodes, 100_000)],
  ]
  try {
    const [before = '', rest = ''] = readFileSync(page, 'utf8').split(begin)
    const [measured = '', after = ''] = rest.split(end)
    const parts = [`${machine()}; ${versions(broker, nodes, hyperfine)}. Medians.`]
    for (const [title, measure] of sections) {
      const heading = `### ${title}`
      const isWanted = words.length === 0 || words.some((word) => title.toLowerCase().includes(word.toLowerCase()))
      const text = isWanted ? await measure() : textBelow(heading, measured)
      if (isWanted) console.log(`\n${title}\n\n${text}`)
      parts.push(heading, text)
    }
    writeFileSync(page, `${before}${begin}\n\n${parts.join('\n\n')}\n\n${end}${after}`)
    return 0
  } finally {
    await broker.stop()
  }
}

/** Keeps the earlier table of a section that is not measured now. */
const textBelow = (heading: string, text: string) => text.split(`${heading}\n`)[1]?.split('\n### ')[0]?.trim() ?? ''

function machine(): string {
  const memory = Math.round(totalmem() / 2 ** 30)
  return `${cpus()[0]?.model.trim()}, ${cpus().length} processors, ${memory} GB, ${type()} ${release().replace(/-.*/, '')}`
}

function versions(broker: Broker, nodes: readonly Node[], hyperfine: string): string {
  const curl = execFileSync('curl', ['--version'], {encoding: 'utf8'}).split(' ', 2).join(' ')
  return `RabbitMQ ${broker.release}, Node.js ${nodes.map(({version}) => version).join(', ')}, ${curl}, ${hyperfine}`
}
