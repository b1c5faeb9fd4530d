import {beforeEach, describe, expect, it} from 'vitest'
import {findArrivalRisks, hasAmpleRoom} from '../../../../src/model/risks/arrivals.ts'
import {loadVhost} from '../../../../src/operations/state/load.ts'
import {fetchMinCapacity, measureRisks} from '../../../../src/operations/state/risks.ts'
import {useFakeClock} from '../../../helpers/clock.ts'
import {writeDefinitionsFile} from '../../../helpers/definitions_file.ts'
import {createMessages} from '../../../helpers/fake_broker.ts'
import {FakeDirectory} from '../../../helpers/fake_directory.ts'
import {connectToMock} from '../../../helpers/mock_client.ts'
import {mockNetwork} from '../../../helpers/network.ts'
import {run} from '../../../helpers/run.ts'

mockNetwork()

let broker: FakeDirectory
let sleepsMs: number[]
const hasWaited = () => sleepsMs.reduce((sum, ms) => sum + ms, 0) >= 5000

beforeEach(() => {
  sleepsMs = useFakeClock()
  broker = new FakeDirectory()
})

function addQuorumQueue(lastCount: number, args: object = {}): void {
  const queue = broker.addQueue('q', [], {'x-queue-type': 'quorum', ...args})
  queue.overrides = {messages: lastCount, messages_ready: lastCount, message_bytes: lastCount}
}

const load = () => loadVhost(connectToMock(), '/', {queues: ['q']})

describe.each([
  {limit: 100_000, lastCount: 0, isAmple: true},
  {limit: 100_000, lastCount: 49_800, isAmple: true},
  {limit: 100_000, lastCount: 49_801, isAmple: false},
  {limit: 40_200, lastCount: 0, isAmple: true},
  {limit: 40_199, lastCount: 0, isAmple: false},
  {limit: 1000, lastCount: 0, isAmple: false},
])('200 messages for a quorum queue with $lastCount of $limit', ({limit, lastCount, isAmple}) => {
  const rejecting = {'x-max-length': limit, 'x-overflow': 'reject-publish'}

  it(`are moved ${isAmple ? 'at once' : 'after a tick'}`, async () => {
    addQuorumQueue(lastCount, {'x-max-length': limit})
    broker.addQueue('source', createMessages(200))
    let hasWaitedBefore: boolean | undefined
    broker.on(/^PUT \/parameters\/shovel/, () => {
      hasWaitedBefore = hasWaited()
    })
    expect(await run('move_messages', 'source', 'q')).toMatchObject({exitCode: 0})
    expect([broker.getPayloads('q')?.length, hasWaitedBefore]).toEqual([200, !isAmple])
  })

  it(`are restored ${isAmple ? 'at once' : 'after a tick'}`, async () => {
    addQuorumQueue(lastCount, {'x-max-length': limit})
    const file = writeDefinitionsFile('{"queue":"q","routing_key":"q","payload":"m"}\n'.repeat(200))
    expect(await run('publish_message', '--from', file)).toMatchObject({exitCode: 0})
    expect([broker.getPayloads('q')?.length, hasWaited()]).toEqual([200, !isAmple])
  })

  it(`have ${isAmple ? 'ample' : 'measured'} room with reject-publish`, async () => {
    addQuorumQueue(lastCount, rejecting)
    const state = await load()
    const capacity = await fetchMinCapacity(connectToMock(), state, ['q'], {arriving: 200})
    expect([hasAmpleRoom(state, 'q', 200), capacity, hasWaited()]).toEqual([isAmple, limit - lastCount, !isAmple])
  })
})

it('measures the capacity for an unknown number of messages', async () => {
  addQuorumQueue(0, {'x-max-length': 100_000, 'x-overflow': 'reject-publish'})
  expect([await fetchMinCapacity(connectToMock(), await load(), ['q']), hasWaited()]).toEqual([100_000, true])
})

it('measures a queue that also has a limit in bytes', async () => {
  addQuorumQueue(0, {'x-max-length': 100_000, 'x-max-length-bytes': 1e9})
  const loaded = await load()
  const findRisks = (state: typeof loaded) => findArrivalRisks(state, 'q', {messages: 200, bytes: 200})
  expect((await measureRisks(connectToMock(), loaded, findRisks)).risks).toEqual([])
  expect([hasAmpleRoom(loaded, 'q', 200), hasWaited()]).toEqual([false, true])
})

it('does not take a last count of 0 for a proof that the queue is empty', async () => {
  addQuorumQueue(0, {'x-max-length': 100_000})
  const loaded = await load()
  const findRisks = (state: typeof loaded) => findArrivalRisks(state, 'q', {messages: 200, bytes: 200})
  const {state, risks} = await measureRisks(connectToMock(), loaded, findRisks)
  expect([risks, state.isEmpty('q'), state.backlog('q'), hasWaited()]).toEqual([[], false, 'unknown', false])
})

it.each([
  [{'max-length': 100_000}, 200, false],
  [{'max-length': 100_000}, 50_000, true],
  [{'max-length': 1000}, 0, true],
  [{'max-length-bytes': 1e9}, 0, true],
])('the policy %j for a quorum queue with %i messages waits: %s', async (definition, lastCount, waits) => {
  addQuorumQueue(lastCount)
  const policies = [{vhost: '/', name: 'limits', pattern: '^q$', 'apply-to': 'queues', definition}]
  const file = writeDefinitionsFile(JSON.stringify({policies}))
  expect(await run('apply', '--yes', file)).toMatchObject({exitCode: 0})
  expect([broker.policies.has('limits'), hasWaited()]).toEqual([true, waits])
})
