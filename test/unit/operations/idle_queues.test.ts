import {beforeEach, describe, expect, it} from 'vitest'
import {clock} from '../../../src/lib/clock.ts'
import {useFakeClock} from '../../helpers/clock.ts'
import {createMessages, FakeBroker, type FakeQueue} from '../../helpers/fake_broker.ts'
import {mockNetwork} from '../../helpers/network.ts'
import {absent, createPolicy, toFile} from '../../helpers/plans.ts'
import {run} from '../../helpers/run.ts'

mockNetwork()

const quorum = {'x-queue-type': 'quorum'}
const tickMs = 5500
let broker: FakeBroker
let queue: FakeQueue
let sleepsMs: number[]
beforeEach(() => {
  sleepsMs = useFakeClock()
  broker = new FakeBroker()
  queue = broker.addQueue('q', [], quorum)
})

const apply = (definitions: object) => run('apply', '-p', '/', '--replace', toFile(definitions))
const deleteSelected = () => run('delete_queue', '--match', '^q', '--if-empty', '--if-unused', '--yes')
const prune = () => run('apply', '-p', '/', '--prune', toFile({queues: [{name: 'kept'}]}))
const addQueues = (count: number) => Array.from({length: count}, (_, index) => broker.addQueue(`q${index}`, [], quorum))

/** Publishes a message that the count omits for a while. */
function publish(hiddenMs = 5000) {
  queue.messages.push({payload: 'new'})
  queue.overrides = {messages: 0, messages_ready: 0}
  clock.setTimer(() => {
    queue.overrides = {}
  }, hiddenMs)
}

/** The exit code and the explanation of a command, by the reason for which it keeps a queue. */
type Refusals = Record<'messages' | 'consumers' | 'activity' | 'raftState', [number, RegExp]>

const planRefusals: Refusals = {
  messages: [2, /queue q: loses 1 message/],
  consumers: [2, /the queue has consumers/],
  activity: [2, /the queue was used during the check/],
  raftState: [2, /the queue cannot be proven empty/],
}
const bulkRefusals: Refusals = {
  messages: [0, /it no longer matches|No queues match/],
  consumers: [0, /it no longer matches/],
  activity: [0, /it was used during the check/],
  raftState: [2, /Without the Raft state/],
}
const namedRefusals: Refusals = {
  messages: [69, /it has 1 message/],
  consumers: [69, /it has 1 consumer/],
  activity: [69, /it was used during the check/],
  raftState: [69, /not supported by quorum queues/],
}

describe.each([
  ['apply', () => apply(absent({queues: [{name: 'q'}]})), planRefusals],
  ['delete_queue --match', deleteSelected, bulkRefusals],
  ['delete_queue with a name', () => run('delete_queue', 'q', '--if-empty', '--if-unused'), namedRefusals],
  [
    'purge_queue --where',
    () => run('purge_queue', '--where', 'messages<1', '--where', 'consumers=0', '--yes'),
    bulkRefusals,
  ],
])('%s', (_, remove, refusals) => {
  it('acts on an empty, idle quorum queue after one tick, unless its very last request shows a change', async () => {
    expect(await remove()).toMatchObject({exitCode: 0})
    expect(sleepsMs).toEqual([tickMs])
    const reads = broker.requests.slice(0, broker.requests.indexOf(String(broker.writes[0])))
    expect(broker.writes).toEqual([expect.stringMatching(/^DELETE \/queues\/q/)])
    expect(reads.findLast((request) => request.includes('/queues'))).toMatch(/status$/)

    let remaining = reads.filter((request) => request.endsWith('/status')).length
    queue = broker.addQueue('q', [], quorum)
    broker.on(/status$/, () => void (--remaining === 0 && publish()))
    await remove()
    expect(broker.writes).toHaveLength(1)
  })

  const leader = {'Raft State': 'leader', 'Last Log Index': 2, 'Last Applied': 2}
  const setReplicas = (...replicas: object[]) => broker.on(/status$/, () => [200, replicas])
  it.each<[string, keyof Refusals, () => unknown]>([
    ['has just got a message', 'messages', () => publish()],
    ['gets a message during the wait', 'activity', () => clock.setTimer(publish, 3000)],
    [
      'has an unacknowledged message',
      'messages',
      () => Object.assign(queue.overrides, {messages: 1, messages_unacknowledged: 1}),
    ],
    [
      'has a consumer that appears only after the tick',
      'consumers',
      () => {
        broker.consumedQueues.add('q')
        broker.on(/^GET \/consumers/, () => (sleepsMs.length === 0 ? [200, []] : undefined))
      },
    ],
    [
      'has a longer tick',
      'messages',
      () => {
        broker.on(/^GET \/config/, () => [200, Buffer.from('{quorum_tick_interval,20000}')])
        publish(20_000)
      },
    ],
    ['has an entry that is not applied', 'activity', () => setReplicas({...leader, 'Last Applied': 1})],
    ['has no leader', 'raftState', () => setReplicas({...leader, 'Raft State': 'follower'})],
    ['has two leaders', 'raftState', () => setReplicas(leader, leader)],
    ['has a dead replica', 'raftState', () => broker.on(/status$/, () => [500])],
  ])('keeps a quorum queue that %s', async (_, reason, arrange) => {
    arrange()
    const [expectedCode, explanation] = refusals[reason]
    const {exitCode, stdout, stderr} = await remove()
    expect([exitCode, stdout + stderr]).toEqual([expectedCode, expect.stringMatching(explanation)])
    expect(broker.queues.has('q')).toBe(true)
    expect(broker.writes).not.toContain('DELETE /queues/q/contents')
  })
})

it('a quorum queue is kept if it gets a message while its deletion is held up', async () => {
  broker.holdUp(/^DELETE/, publish)
  const {stderr} = await run('delete_queue', 'q', '--if-empty', '--retries', '1')
  expect([stderr, broker.getPayloads('q')]).toEqual([expect.stringContaining('used during the check'), ['new']])
})

it.each([
  ['apply --prune', prune],
  ['delete_queue --match', deleteSelected],
])('%s waits one tick for any number of quorum queues', async (_, remove) => {
  broker.addQueue('kept')
  addQueues(21)
  expect(await remove()).toMatchObject({exitCode: 0})
  expect([[...broker.queues.keys()], sleepsMs]).toEqual([['kept'], [tickMs]])
})

it('without the monitoring tag, a selection by consumers also waits for the statistics', async () => {
  broker.on(/^GET \/whoami/, () => [200, {name: 'guest', tags: ['management']}])
  await run('delete_queue', '--where', 'consumers=0', '--yes')
  expect([broker.queues.size, sleepsMs]).toEqual([0, [10_500, 500]])
})

describe('a plan', () => {
  it('deletes a quorum queue that has just been emptied', async () => {
    queue.overrides = {messages: 3}
    clock.setTimer(() => delete queue.overrides.messages, 5000)
    expect(await prune()).toMatchObject({exitCode: 0, stdout: expect.not.stringContaining('loses')})
  })

  it('deletes a quorum queue whose log its own policy has extended', async () => {
    broker.on(/^PUT \/policies/, () => void queue.publishCount++)
    const policies = [createPolicy({'delivery-limit': 50})]
    expect(await apply({policies, ...absent({queues: [{name: 'q'}]})})).toMatchObject({exitCode: 0})
  })

  it.each<[string, string, () => unknown]>([
    ['messages are deleted with their queue', 'empty it with move_messages', () => publish()],
    ['was used during the check, so it may hold messages', 'stop its clients', () => clock.setTimer(publish, 3000)],
    ['has consumers', 'stop its consumers', () => broker.consumedQueues.add('q')],
    ['cannot be proven empty', 'check yourself', () => new FakeBroker('3.12.13').addQueue('q', [], quorum)],
  ])('is refused with the reason "%s"', async (reason, remedy, arrange) => {
    arrange()
    expect(await prune()).toMatchObject({
      exitCode: 2,
      stdout: expect.stringContaining(reason),
      stderr: expect.stringContaining(`queue 'q', ${remedy}`),
    })
  })

  const byteLimit = {policies: [createPolicy({'max-length-bytes': 2})]}
  it('and its recheck share one tick to add max-length-bytes to empty quorum queues', async () => {
    addQueues(3)
    expect(await apply(byteLimit)).toMatchObject({exitCode: 0})
    expect(sleepsMs).toEqual([tickMs])
  })

  it('measures a quorum queue again if it has changed before the recheck', async () => {
    broker.on(/^PUT \/exchanges/, () => publish())
    expect(await apply({...byteLimit, exchanges: [{name: 'first'}]})).toMatchObject({exitCode: 3})
    expect(broker.policies.size).toBe(0)
  })

  const atLeastOnce = {'dead-letter-exchange': 'x', 'dead-letter-strategy': 'at-least-once', overflow: 'reject-publish'}
  it.each<[string, number, () => unknown]>([
    ['empty and idle', 0, () => {}],
    ['just filled', 2, () => publish()],
    ['in use', 2, () => clock.setTimer(publish, 3000)],
  ])('that ends dead-lettering of a quorum queue which is %s exits with %i', async (_, exitCode, arrange) => {
    broker.policies.set('p', createPolicy(atLeastOnce))
    arrange()
    expect(await apply(absent({policies: [{name: 'p'}]}))).toMatchObject({exitCode})
  })

  it.each([
    ['ends dead-lettering', '4.2.5', 0, {'max-length': 5}],
    ['ends dead-lettering', '3.12.13', 2, {'max-length': 5}],
    ['keeps dead-lettering', '3.12.13', 0, {...atLeastOnce, 'max-length': 5}],
  ])(
    'that limits a quorum queue with a count of 0 and %s on %s exits with %i',
    async (_, version, exitCode, definition) => {
      broker = new FakeBroker(version)
      broker.addQueue('q', [], quorum)
      broker.policies.set('p', createPolicy(atLeastOnce))
      expect(await apply({policies: [createPolicy(definition)]})).toMatchObject({exitCode})
    },
  )

  it.each([
    [0, 0],
    [1, 2],
  ])(
    'that removes x-dead-letter-exchange from a quorum queue with %i messages exits with %i',
    async (count, exitCode) => {
      broker.addQueue('q', createMessages(count), {...quorum, 'x-dead-letter-exchange': 'x'})
      const file = toFile({queues: [{name: 'q', type: 'quorum'}]})
      expect(await run('apply', '-p', '/', '--replace', '--dry-run', file)).toMatchObject({exitCode})
    },
  )
})

describe('--allow-data-loss', () => {
  const applying = (definitions: object) => ['apply', '-p', '/', toFile(definitions)]
  const deletion = () => applying(absent({queues: [{name: 'q'}]}))
  const value = {'src-uri': 'amqp://', 'src-queue': 'q', 'dest-uri': 'amqp://', 'dest-queue': 'short'}

  describe.each<[string, () => string[]]>([
    ['deletes a queue', deletion],
    ['ends dead-lettering', () => applying(absent({policies: [{name: 'p'}]}))],
    ['starts a shovel', () => applying({parameters: [{component: 'shovel', name: 's', value}]})],
    ['adds a length limit', () => ['update_policy', 'p', 'max-length=5']],
    ['adds a size limit', () => ['update_policy', 'p', 'max-length-bytes=5']],
    ['deletes in bulk', () => ['delete_queue', '--where', 'messages=0', '--yes']],
    ['purges in bulk', () => ['purge_queue', '--where', 'messages=0', '--yes']],
  ])('for a command that %s', (_, toArgs) => {
    it.each([
      ['saves the wait', ['--allow-data-loss'], false],
      ['is not needed after the wait', [], true],
    ])('%s', async (_, flags, waits) => {
      broker.addQueue('short', [], {'x-max-length': 1})
      broker.policies.set('p', {...createPolicy({'dead-letter-exchange': 'x'}), pattern: '^q$'})
      const outcome = await run(...toArgs(), ...flags)
      expect(outcome).toMatchObject({exitCode: 0, stdout: expect.not.stringContaining('q: holds 0')})
      expect(broker.writes).not.toEqual([])
      expect(sleepsMs.length > 0).toBe(waits)
    })
  })

  it('reports a count of 0 that it has not checked as unknown', async () => {
    publish()
    const {stdout} = await run(...deletion(), '--allow-data-loss', '--formatter', 'json')
    expect(JSON.parse(stdout)).toMatchObject({
      changes: [{messages: 'unknown'}],
      losses: [{description: expect.stringContaining('was not checked'), messages: 'unknown', backlog: 'unknown'}],
    })
  })

  it('keeps a classic queue that gets a message after the plan has found it empty', async () => {
    const classic = broker.addQueue('q')
    broker.on(/^PUT \/exchanges/, () => void classic.messages.push({payload: 'new'}))
    const args = applying({exchanges: [{name: 'first'}], ...absent({queues: [{name: 'q'}]})})
    const {exitCode, stdout} = await run(...args, '--allow-data-loss')
    expect([exitCode, stdout]).toEqual([3, expect.stringContaining('it has come into use')])
    expect(broker.getPayloads('q')).toEqual(['new'])
  })

  it('still measures the loss in a dry run', async () => {
    publish()
    expect((await run(...deletion(), '--allow-data-loss', '--dry-run')).stdout).toContain('queue q: loses 1 message')
  })

  it.each([
    ['is still empty', 0, () => {}],
    ['has got a message', 2, () => publish()],
  ])('with --expect, for a queue that %s, exits with %i', async (_, exitCode, arrange) => {
    const {stdout} = await run(...deletion(), '--dry-run', '--formatter', 'json')
    arrange()
    const outcome = await run(...deletion(), '--allow-data-loss', '--expect', toFile(JSON.parse(stdout)))
    expect([outcome.exitCode, broker.queues.has('q')]).toEqual([exitCode, exitCode !== 0])
  })
})
