import {beforeEach, expect, it} from 'vitest'
import type {HttpClient} from '../../../../src/client/http/client.ts'
import {clock} from '../../../../src/lib/clock.ts'
import {QueueUnavailable} from '../../../../src/model/queue_counts.ts'
import {findNonEmptyQueue} from '../../../../src/operations/migrate/progress.ts'
import {
  fetchCountIfKnown,
  fetchDepth,
  fetchMessageBytes,
  fetchVolumes,
} from '../../../../src/operations/state/counts.ts'
import {useFakeClock} from '../../../helpers/clock.ts'
import {FakeDirectory} from '../../../helpers/fake_directory.ts'
import {connectToMock} from '../../../helpers/mock_client.ts'
import {mockNetwork} from '../../../helpers/network.ts'
import {run} from '../../../helpers/run.ts'

mockNetwork()

let broker: FakeDirectory
let client: HttpClient
beforeEach(() => {
  useFakeClock()
  broker = new FakeDirectory()
  client = connectToMock()
})

const ref = {vhost: '/', name: 'q'}
const measure = async () =>
  (await fetchVolumes(client, '/', [{name: 'q', type: 'quorum', needsBytes: false}], clock.now())).get('q')

it.each<[string, () => Promise<unknown>]>([
  ['fetchCountIfKnown', () => fetchCountIfKnown(client, ref)],
  ['fetchVolumes', async () => (await measure())?.messages],
  ['fetchMessageBytes', () => fetchMessageBytes(client, ref, clock.now())],
  ['findNonEmptyQueue', async () => (await findNonEmptyQueue(client))?.messages],
])('%s waits until a quorum queue has refreshed a stale 0', async (_, count) => {
  const queue = broker.addQueue('q', [], {'x-queue-type': 'quorum'})
  clock.setTimer(() => queue.messages.push({payload: 'x'}), 4000)
  expect(await count()).toBe(1)
})

it('the count of a queue that is down is unknown', async () => {
  broker.addQueue('q').overrides = {state: 'down'}
  await expect(fetchDepth(client, ref)).rejects.toThrow(QueueUnavailable)
  expect(await fetchCountIfKnown(client, ref)).toBe('unknown')
})

it('a count of 0 from the statistics of an old broker proves nothing', async () => {
  new FakeDirectory('3.7.28').addQueue('q').overrides = {type: undefined}
  expect([await fetchCountIfKnown(client, ref), (await measure())?.messages]).toEqual(['unknown', 'unknown'])
  expect(await run('delete_queue', '--where', 'messages=0', '--yes')).toMatchObject({exitCode: 2})
})

it('the size of a queue is unknown without statistics', async () => {
  broker.addQueue('q')
  broker.disableStatistics()
  expect(await fetchMessageBytes(client, ref, clock.now())).toBe('unknown')
})
