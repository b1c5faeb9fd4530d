import {beforeEach, expect, it} from 'vitest'
import {quorumRefreshMs} from '../../../../src/operations/state/counts.ts'
import {useFakeClock} from '../../../helpers/clock.ts'
import {writeDefinitionsFile} from '../../../helpers/definitions_file.ts'
import {accessRefused, createMessages, FakeBroker} from '../../../helpers/fake_broker.ts'
import {mockNetwork} from '../../../helpers/network.ts'
import {run} from '../../../helpers/run.ts'

mockNetwork()

let broker: FakeBroker
/** The sleeps since the journal was deleted, which happens after clients are unblocked. */
let sleepsMs: number[]
let hasRunEnded: boolean
beforeEach(() => {
  sleepsMs = useFakeClock()
  hasRunEnded = false
  broker = new FakeBroker()
  for (const name of ['a', 'b']) broker.addQueue(name, createMessages(3))
  broker.on(/^DELETE \/global-parameters/, () => {
    hasRunEnded = true
    sleepsMs.length = 0
  })
})

/** Converts the queues, which then report the next of these counts after each sleep. */
async function convert(counts: number[], ...options: string[]) {
  broker.on(/^GET \/queues/, () => {
    const messages = counts[sleepsMs.length] ?? counts.at(-1)
    if (hasRunEnded) for (const queue of broker.queues.values()) queue.overrides = {messages}
  })
  const file = writeDefinitionsFile('queues: [{name: a, type: quorum}, {name: b, type: quorum}]')
  const {exitCode, stderr} = await run('apply', '--replace', file, ...options)
  expect(exitCode, stderr).toBe(0)
}

it.each([
  ['are visible at once', [3]],
  ['appear later', [0, 0, 3]],
  ['are partly visible at first', [1, 1, 3]],
  ['are partly consumed meanwhile', [0, 2]],
])('a conversion returns as soon as the counts are current, if its messages %s', async (_, counts) => {
  await convert(counts)
  expect(sleepsMs).toHaveLength(counts.length - 1)
})

it('all queues share one tick if their counts never change', async () => {
  await convert([0])
  expect(sleepsMs.reduce((sum, ms) => sum + ms)).toBeLessThanOrEqual(quorumRefreshMs)
})

it('empty queues are not waited for', async () => {
  for (const name of ['a', 'b']) broker.addQueue(name)
  await convert([0])
  expect([hasRunEnded, sleepsMs]).toEqual([true, []])
})

it('a failed request ends the wait, and the conversion succeeds', async () => {
  broker.on(/^GET \/queues/, () => (hasRunEnded && sleepsMs.length > 0 ? accessRefused : undefined))
  await convert([0])
  expect(sleepsMs).toHaveLength(1)
})

it('the wait does not make a conversion exceed its --timeout', () => convert([0], '--timeout', '6'))
