import {beforeEach, describe, expect, it, vi} from 'vitest'
import {awaitConsumers} from '../../../../src/client/api/new_consumers.ts'
import {clock} from '../../../../src/lib/clock.ts'
import {ToolError} from '../../../../src/lib/errors.ts'
import {useFakeClock} from '../../../helpers/clock.ts'
import {createMessages} from '../../../helpers/fake_broker.ts'
import {FakeDirectory} from '../../../helpers/fake_directory.ts'
import {connectToMock} from '../../../helpers/mock_client.ts'
import {mockNetwork} from '../../../helpers/network.ts'
import {run} from '../../../helpers/run.ts'

mockNetwork()

let broker: FakeDirectory
let sleepsMs: number[]
const sleptMs = () => sleepsMs.reduce((sum, ms) => sum + ms, 0)
const connect = (name: string, user = 'worker') => ({name, user, vhost: '/', node: 'rabbit@one'})

/** Sets the tracked connections, and those in the statistics. */
function setConnections(tracked: ReturnType<typeof connect>[], reported: ReturnType<typeof connect>[] = []): void {
  broker.responses.set('/connections', tracked).set('/vhosts/connections', reported)
  broker.responses.set('/connections/username/worker', tracked)
}

/** Starts a worker, whose consumer is listed only later. The count of the queue stays 0. */
function startWorker(listedAfterMs = 5000): void {
  setConnections([connect('new')])
  clock.setTimer(() => {
    broker.setConsumer('q', 'worker')
    Object.assign(broker.queues.get('q')?.overrides ?? {}, {consumer_details: [{}]})
  }, listedAfterMs)
}

beforeEach(() => {
  sleepsMs = useFakeClock()
  broker = new FakeDirectory('4.2.5')
  broker.addQueue('q', createMessages(1)).overrides = {consumer_details: []}
  broker.setParameters()
  broker.responses.set('/parameters/shovel', []).set('/parameters/federation-upstream', [])
  setConnections([])
})

describe('a selection for a change', () => {
  const purge = (condition: string, ...argv: string[]) => run('purge_queue', '--where', condition, ...argv)

  it.each(['consumers=0', 'consumers<1', 'consumers!=1', 'consumers~^0$'])(
    'by %s omits a queue whose consumer has just subscribed',
    async (condition) => {
      startWorker()
      expect((await purge(condition, '--yes')).stdout).toContain('No queues match.')
      expect([broker.writes, sleepsMs]).toEqual([[], [5500]])
    },
  )

  it.each([[[]], [['--dry-run']], [['--yes', '--allow-data-loss']]])('also waits with %j', async (argv) => {
    startWorker()
    expect((await purge('consumers=0', ...argv)).stdout).toContain('No queues match.')
  })

  it('waits for a limit above 0', async () => {
    startWorker()
    await purge('consumers<=2', '--yes')
    expect([broker.writes, sleepsMs]).toEqual([['DELETE /queues/q/contents'], [5500]])
  })

  it('omits a queue that is declared during the wait', async () => {
    setConnections([connect('new')])
    clock.setTimer(() => broker.addQueue('later'), 3000)
    await purge('consumers=0', '--yes')
    expect(broker.writes).toEqual(['DELETE /queues/q/contents'])
  })

  it('waits once for consumers and the count of a quorum queue', async () => {
    setConnections([connect('new')])
    broker.addQueue('q', [], {'x-queue-type': 'quorum'})
    await purge('consumers=0', '--yes')
    expect([broker.writes, sleepsMs]).toEqual([['DELETE /queues/q/contents'], [5500]])
  })

  it('changes nothing if the timeout is too short', async () => {
    startWorker()
    expect(await purge('consumers=0', '--yes', '-t', '3')).toMatchObject({exitCode: 75})
    expect(broker.writes).toEqual([])
  })

  const link = (component: string, value: object) => () =>
    broker.setParameters({component, vhost: 'other', name: 'link', value})

  it.each<[string, () => unknown, number]>([
    ['no client', () => {}, 0],
    ['a shovel from another virtual host', link('shovel', {'src-uri': 'amqp:///other', 'dest-uri': 'amqp://'}), 0],
    ['a shovel from this virtual host', link('shovel', {'src-uri': ['amqp:///other', 'amqp:///%2F']}), 5500],
    ['a federation link from this virtual host', link('federation-upstream', {uri: 'amqp://'}), 5500],
    ['a connection that only the statistics have', () => setConnections([], [connect('static', 'none')]), 5500],
    ['unreadable parameters', () => broker.responses.set('/parameters/shovel', undefined), 5500],
    ['a monitoring user', () => broker.responses.set('/whoami', {name: 'guest', tags: ['monitoring']}), 5500],
    ['a management user', () => broker.responses.set('/whoami', {name: 'guest', tags: ['management']}), 10_500],
  ])('with %s', async (_, prepare, expectedMs) => {
    prepare()
    await purge('consumers=0', '--yes')
    expect([broker.writes, sleptMs()]).toEqual([['DELETE /queues/q/contents'], expectedMs])
  })
})

describe('check_queue', () => {
  it.each(['consumers=0', '--max consumers=0', 'consumers<1'])('%s fails for a new consumer', async (condition) => {
    startWorker()
    expect(await run('check_queue', 'q', ...condition.split(' '))).toMatchObject({exitCode: 69})
  })

  it("finds the consumer of the queue '..', which cannot be sent in a path", async () => {
    broker.addQueue('..')
    broker.setConsumer('..', 'worker')
    expect((await run('check_queue', '..', 'consumers=0')).stderr).toContain('consumers is 1')
  })

  it('warns of a new consumer', async () => {
    startWorker()
    expect((await run('check_queue', 'q', '--warn-max', 'consumers=0')).stdout).toContain('consumers is 1')
  })

  it('passes without a wait if there is no client', async () => {
    expect([(await run('check_queue', 'q', 'consumers=0')).exitCode, sleepsMs]).toEqual([0, []])
  })

  it('passes without a wait if a consumer is listed, but not yet counted', async () => {
    startWorker(1)
    await clock.sleep(1)
    expect(await run('check_queue', 'q', 'consumers>0', 'consumers<=9')).toMatchObject({exitCode: 0})
    expect(sleepsMs).toEqual([1])
  })

  it('with await needs only the six seconds for which it must keep passing', async () => {
    setConnections([connect('new')])
    expect(await run('await', '-t', '7', 'check_queue', 'q', 'consumers=0')).toMatchObject({exitCode: 0})
    expect(sleptMs()).toBe(6000)
  })

  it('with await does not pass for a new consumer', async () => {
    startWorker()
    expect(await run('await', '-t', '20', 'check_queue', 'q', 'consumers=0')).toMatchObject({exitCode: 75})
  })
})

describe.each([
  ['list_consumers queue_name', 'q\n', ''],
  ['list_queues name consumers', 'q\t1\n', 'q\t0\n'],
])('%s', (command, withWorker, withoutWorker) => {
  const list = async (...argv: string[]) => (await run('-s', ...command.split(' '), ...argv)).stdout

  it('waits until a new worker is listed', async () => {
    startWorker(1000)
    expect([await list(), sleptMs()]).toEqual([withWorker, 1250])
  })

  it('waits one interval for a new client that does not consume', async () => {
    setConnections([connect('new')])
    expect([await list(), sleptMs()]).toEqual([withoutWorker, 5500])
  })

  it('waits for half of the timeout at most', async () => {
    startWorker()
    expect([await list('-t', '3'), sleptMs()]).toEqual([withoutWorker, 1500])
  })

  it('stops waiting when the connection is replaced', async () => {
    setConnections([connect('new')])
    clock.setTimer(() => setConnections([connect('newer')]), 10)
    expect([await list(), sleptMs()]).toEqual([withoutWorker, 50])
  })

  it('does not wait with --watch', async () => {
    startWorker()
    const sleep = vi.mocked(clock.sleep).mockRejectedValue(new ToolError('stopped', 'temporary'))
    expect([await list('--watch', '2'), sleep.mock.calls]).toEqual([withoutWorker, [[2000]]])
  })

  it('does not wait for a user that also has an older connection', async () => {
    setConnections([connect('old'), connect('new')], [connect('old')])
    expect([await list(), sleepsMs]).toEqual([withoutWorker, []])
  })
})

describe('a queue without statistics', () => {
  const list = async (...argv: string[]) => (await run('-s', 'list_queues', 'name', 'messages', ...argv)).stdout

  beforeEach(() => {
    const {overrides} = broker.addQueue('q', createMessages(1))
    overrides.consumers = undefined
    clock.setTimer(() => Object.assign(overrides, {consumers: 0, memory: 9}), 3000)
  })

  it.each([[[]], [['--local']], [['--online']], [['--all-vhosts']], [['--where', 'consumers=0']]])(
    'is listed with its consumers at once, with %j',
    async (argv) => {
      expect([await list('consumers', ...argv), sleepsMs]).toEqual(['q\t1\t0\n', []])
    },
  )

  it('has the consumers that are listed', async () => {
    broker.setConsumer('q', 'worker')
    expect([await list('consumers'), sleepsMs]).toEqual(['q\t1\t1\n', []])
  })

  it('is awaited for another column of the statistics', async () => {
    expect([await list('consumers', 'memory'), sleptMs()]).toEqual(['q\t1\t0\t9\n', 3000])
  })

  it('is awaited by a user who sees only its own consumers', async () => {
    broker.responses.set('/whoami', {name: 'guest', tags: ['management']})
    expect([await list('consumers'), sleptMs()]).toEqual(['q\t1\t0\n', 3000])
  })

  it('is awaited by check_queue', async () => {
    expect([(await run('check_queue', 'q', 'consumers=0')).exitCode, sleptMs()]).toEqual([0, 3000])
  })
})

describe('a consumer that takes messages', () => {
  const hasConsumer = () => awaitConsumers(connectToMock(), {kind: 'delivery', vhost: '/', name: 'q'})
  const hold = () => Object.assign(broker.queues.get('q')?.overrides ?? {}, {messages_unacknowledged: 1})

  it('is not awaited for an idle queue beside other clients', async () => {
    setConnections([connect('new')])
    expect([await hasConsumer(), sleepsMs]).toEqual([false, []])
  })

  it('is found before it is listed', async () => {
    hold()
    startWorker()
    expect(await hasConsumer()).toBe(true)
  })

  it('is not one that has just stopped', async () => {
    const {overrides} = broker.addQueue('q')
    overrides.consumer_details = [{}]
    clock.setTimer(() => Object.assign(overrides, {consumer_details: []}), 1000)
    expect([await hasConsumer(), sleptMs()]).toEqual([false, 1250])
  })

  it('is not a client that has fetched a message', async () => {
    hold()
    expect([await hasConsumer(), sleptMs()]).toEqual([false, 5500])
  })

  it('is assumed from an unacknowledged message if statistics are disabled', async () => {
    hold()
    broker.disableStatistics()
    expect(await hasConsumer()).toBe(true)
  })
})

it.each([
  'list_queues name messages',
  'check_queue q consumers>0',
  'check_queue q messages=1',
  'check_queue q consumers=0 messages=0',
  'check_queue q --warn-min consumers=1 --max consumers=9',
  'purge_queue --where messages>0 --yes',
  'purge_queue --where consumers>=0 --yes',
  'purge_queue --match ^other --where consumers=0 --yes',
])('%s does not wait for a new worker', async (command) => {
  startWorker()
  const {exitCode} = await run(...command.split(' '))
  expect([0, 69]).toContain(exitCode)
  expect(sleepsMs).toEqual([])
  expect(broker.requests.filter((request) => request.includes('connections'))).toEqual([])
})
