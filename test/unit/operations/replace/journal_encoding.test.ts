import {randomBytes, randomUUID} from 'node:crypto'
import {brotliCompressSync} from 'node:zlib'
import {beforeEach, expect, it} from 'vitest'
import {isVerified, type Journal, listJournals} from '../../../../src/operations/replace/journal.ts'
import {ReplacementRun} from '../../../../src/operations/replace/run.ts'
import {useFakeClock} from '../../../helpers/clock.ts'
import {FakeDirectory} from '../../../helpers/fake_directory.ts'
import {connectToMock} from '../../../helpers/mock_client.ts'
import {mockNetwork} from '../../../helpers/network.ts'
import {planDefinitions} from '../../../helpers/plans.ts'
import {classic, createItem, createJournal, quorum} from '../../../helpers/replacement.ts'

mockNetwork()

let broker: FakeDirectory
beforeEach(() => {
  useFakeClock()
  broker = new FakeDirectory('4.4.2')
  const reason = 'global parameter value exceeds the maximum size of 131072 bytes'
  broker.on(/^PUT \/global-parameters/, ({value}) =>
    JSON.stringify(value).length > 131_072 ? [400, {error: 'bad_request', reason}] : undefined,
  )
})

async function interrupt(journal: Journal): Promise<void> {
  const run = await ReplacementRun.start(connectToMock(), journal)
  run.keepsJournal = true
  await run.execute(async () => {})
}

it('the journal of 1,000 queues fits into a parameter, and is read and verified whole', async () => {
  const item = createItem(classic, {...quorum, 'x-large': 2n ** 60n})
  const items = Array.from({length: 1000}, () => ({...item, name: `orders.${randomUUID()}`}))
  await interrupt(createJournal({items}))
  const stored = await listJournals(connectToMock())
  expect(stored.map(({journal}) => journal.items)).toEqual([items])
  expect(await Promise.all(stored.map((each) => isVerified(connectToMock(), each)))).toEqual([true])
})

it('a small journal stays readable', async () => {
  await interrupt(createJournal())
  expect([...broker.globalParameters.values()]).toMatchObject([createJournal()])
})

const compress = (text: string) => brotliCompressSync(text).toString('base64')

it.each([
  ['is damaged', {compressed: 'AAAA'}],
  ['is no journal', {compressed: compress('{"vhost": "/", "items": 1}')}],
  ['is for another virtual host', {compressed: compress('{"vhost": "b", "items": [], "blockedUsers": []}')}],
  ['has further fields', {compressed: compress(JSON.stringify(createJournal())), more: 1}],
])('a compressed journal that %s has an unknown format', async (_, value) => {
  broker.globalParameters.set('rmqctl-replacing-x', {vhost: '/', ...value})
  expect(await listJournals(connectToMock())).toMatchObject([{hasUnknownFormat: true, journal: {vhost: '/'}}])
})

it.each([
  ['4.4.2', 150_000, true],
  ['4.4.2', 50_000, false],
  ['4.3.9', 150_000, false],
])('on RabbitMQ %s, a plan with %i bytes of arguments is refused: %s', async (version, size, isRefused) => {
  new FakeDirectory(version).addQueue('orders')
  const queues = [{name: 'orders', arguments: {'x-note': randomBytes(size).toString('base64')}}]
  const [change] = (await planDefinitions({queues})).changes
  expect(change?.blocker).toEqual(isRefused ? expect.stringContaining('replace fewer at a time') : undefined)
})
