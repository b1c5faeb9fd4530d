import {beforeEach, describe, expect, it, vi} from 'vitest'
import {AlreadyReported} from '../../../../../src/lib/errors.ts'
import {
  planDeliveryLimit,
  raiseDeliveryLimit,
  restoreDeliveryLimit,
} from '../../../../../src/operations/messages/move/delivery_limit.ts'
import {withPeeks} from '../../../../../src/operations/messages/peek.ts'
import {generateMoveName, maxTemporaryAgeMs} from '../../../../../src/operations/temporary.ts'
import {useFakeClock} from '../../../../helpers/clock.ts'
import {createTestContext} from '../../../../helpers/context.ts'
import {writeDefinitionsFile} from '../../../../helpers/definitions_file.ts'
import {captureRecoveryFiles, captureShutdownHooks} from '../../../../helpers/early_exit.ts'
import {createMessages, FakeBroker} from '../../../../helpers/fake_broker.ts'
import {connectToMock} from '../../../../helpers/mock_client.ts'
import {mockNetwork} from '../../../../helpers/network.ts'
import {run, runAs} from '../../../../helpers/run.ts'

mockNetwork()

const queue = {vhost: '/', name: 'jobs', type: 'quorum', arguments: {'x-queue-type': 'quorum'}} as const

let broker: FakeBroker
beforeEach(() => {
  useFakeClock({minSleepMs: 1000})
  broker = new FakeBroker()
  broker.addQueue('jobs', createMessages(1, {'x-last-death-queue': 'other'}), queue.arguments)
  broker.addQueue('other', [], {'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': 'jobs'})
})

const addPolicy = (name: string, definition: object = {}, pattern = '^jobs$') =>
  broker.policies.set(name, {vhost: '/', name, pattern, 'apply-to': 'queues', priority: 0, definition})
const plan = () => planDeliveryLimit(connectToMock(), queue)

describe.each([
  ['rmqctl', 'move_messages jobs other --count 1', 2],
  ['rmqctl', 'requeue_messages jobs --count 1', 2],
  ['rmqctl', 'get_messages jobs', 2],
  ['rabbitmqadmin', 'get queue=jobs', 1],
])('%s %s', (program, line, exitCode) => {
  it('raises the delivery limit of that queue alone, and keeps the rest of its policy', async () => {
    addPolicy('own', {'dead-letter-exchange': 'dlx'})
    let policy: unknown
    broker.once(/^(PUT \/parameters|POST \/queues)/, () => {
      policy = [...broker.policies.values()].at(-1)
    })
    expect(await runAs(program, {}, ...line.split(' '))).toMatchObject({exitCode: 0})
    expect(policy).toMatchObject({
      pattern: expect.stringMatching(/^\^jobs./),
      definition: {'dead-letter-exchange': 'dlx', 'delivery-limit': 1_000_000},
    })
    expect(broker.leftovers).toEqual([])
  })

  it(`exits with ${exitCode} if a limit of 0 cannot be raised`, async () => {
    captureRecoveryFiles()
    broker.addQueue('jobs', createMessages(1), {...queue.arguments, 'x-delivery-limit': 0})
    expect(await runAs(program, {}, ...line.split(' '))).toMatchObject({exitCode})
    expect(broker.writes).toEqual(program === 'rabbitmqadmin' ? ['POST /queues/jobs/get'] : [])
  })
})

describe('a delivery limit', () => {
  it('cannot be raised if two policies may apply', async () => {
    for (const name of ['one', 'two']) addPolicy(name, {'dead-letter-exchange': name})
    expect(await plan()).toEqual({risk: expect.anything(), limit: 20, hasRetryDelay: false})
  })

  it('is raised although the policy of another move, which may end, has raised it', async () => {
    addPolicy(generateMoveName(queue), {'delivery-limit': 1_000_000})
    expect(await plan()).toHaveProperty('temporaryPolicy')
  })

  it('that cannot be raised is spared the requeues of further shovels', async () => {
    broker.addQueue('jobs', createMessages(1001), {...queue.arguments, 'x-delivery-limit': 3})
    await run('move_messages', 'jobs', 'other', '--count', '1001', '--allow-data-loss')
    expect(broker.startedShovels).toHaveLength(1)
  })
})

describe('a queue with x-delivery-limit', () => {
  const limited = {...queue.arguments, 'x-delivery-limit': 3}
  const notice = "delivery limit of 'jobs' meanwhile go to 'dead'"

  function addRoute(type: string, key: string | undefined, boundKey: string, deadArguments = {}) {
    const args = {...limited, 'x-dead-letter-exchange': type && 'dlx', ...(key && {'x-dead-letter-routing-key': key})}
    broker.addQueue('jobs', createMessages(40), args)
    broker.addQueue('dead', [], deadArguments)
    broker.addExchange('events', 'topic')
    broker.bind('events', 'jobs', type === 'topic' ? 'job.*' : 'job')
    broker.addExchange('dlx', type || 'direct')
    broker.bind('dlx', 'dead', boundKey)
    return args
  }

  it.each(['move_messages jobs other', 'requeue_messages jobs'])(
    'allows %s if a queue keeps its dead letters',
    async (line) => {
      addRoute('fanout', undefined, '')
      broker.queues
        .get('jobs')
        ?.messages.splice(
          0,
          40,
          ...createMessages(1, {'x-last-death-reason': 'rejected', 'x-last-death-queue': 'other'}),
        )
      expect(await run(...line.split(' '))).toMatchObject({exitCode: 0, stderr: expect.stringContaining(notice)})
      expect(broker.getPayloads('other')).toEqual(['m1'])
    },
  )

  describe('allows a large peek', () => {
    it.each([
      [true, 'fanout', undefined, '', {}],
      [true, 'direct', 'failed', 'failed', {}],
      [true, 'direct', undefined, 'job', {}],
      [true, 'topic', undefined, 'job.#', {}],
      [true, '', 'dead', '', {}],
      [true, 'fanout', undefined, '', {'x-max-length': 40}],
      [true, 'fanout', undefined, '', {'x-max-length': 40, 'x-overflow': 'reject-publish'}],
      [true, 'fanout', undefined, '', {'x-message-ttl': 1_000_000_000}],
      [false, 'direct', 'failed', 'typo', {}],
      [false, 'direct', undefined, 'jobs', {}],
      [false, 'topic', undefined, 'job.new', {}],
      [false, '', 'typo', '', {}],
      [false, '', undefined, '', {}],
      [false, 'fanout', undefined, '', {'x-max-length': 39}],
      [false, 'fanout', undefined, '', {'x-message-ttl': 1000}],
    ])(
      '%s, if it dead-letters to a %j exchange with key %s, bound by %j to %j',
      async (isKept, type, key, boundKey, args) => {
        addRoute(type, key, boundKey, args)
        const {exitCode, stderr} = await run('get_messages', 'jobs', '--count=40', '--remove', '--formatter=yaml')
        expect([exitCode, stderr.includes(notice), broker.writes.length > 0]).toEqual([isKept ? 0 : 2, isKept, isKept])
      },
    )
  })

  it('is not moved if its dead letters would push messages out of a second queue', async () => {
    addRoute('fanout', undefined, '')
    broker.bind('dlx', broker.addQueue('full', createMessages(1), {'x-max-length': 1}).name)
    expect(await run('move_messages', 'jobs', 'other')).toMatchObject({exitCode: 2})
  })

  it.each([
    ['job', [], 0],
    ['typo', [], 2],
    ['job', [{name: 'dead', arguments: {'x-max-priority': 2}}], 2],
  ])('is replaced only if an unchanged queue keeps its dead letters: %s, %j', async (key, others, exitCode) => {
    broker.deleteQueue('other')
    const changed = {name: 'jobs', arguments: {...addRoute('direct', undefined, key), 'x-delivery-limit': 5}}
    const queues = [changed, ...others].map((each) => ({...each, vhost: '/', durable: true}))
    const outcome = await run('apply', '--replace', '--yes', writeDefinitionsFile(JSON.stringify({queues})))
    expect(outcome).toMatchObject({exitCode})
    expect(outcome.stderr.includes(notice)).toBe(exitCode === 0)
  })
})

describe('a temporary policy', () => {
  it('of another move is deleted only if it is old and has no shovel', async () => {
    const nameFor = (name: string) => generateMoveName({vhost: '/', name})
    const [abandoned, running, lookalike] = [nameFor('a'), nameFor('b'), `${nameFor('c')}-mine`]
    vi.setSystemTime(Date.now() + maxTemporaryAgeMs + 1)
    for (const name of [abandoned, running, lookalike, nameFor('d')]) addPolicy(name, {}, '^other$')
    broker.shovels.set(running, {})
    await raiseDeliveryLimit(connectToMock(), await plan())
    expect(broker.writes.slice(1)).toEqual([`DELETE /policies/${abandoned}`])
  })

  it('stays while its shovel exists', async () => {
    broker.shovels.set('mover', {})
    const source = {...queue, ...(await plan())}
    await restoreDeliveryLimit(connectToMock(), source, 'mover')
    expect(broker.writes).toEqual([])
    broker.shovels.clear()
    await restoreDeliveryLimit(connectToMock(), source, 'mover')
    expect(broker.writes).toEqual([`DELETE /policies/${source.temporaryPolicy?.name}`])
  })

  it('stays until the queue has requeued the messages of its shovel', async () => {
    const {overrides} = broker.addQueue('jobs', createMessages(1), queue.arguments)
    overrides.messages_ready = 0
    setInterval(() => (overrides.messages_ready = 1), 500)
    await restoreDeliveryLimit(connectToMock(), {...queue, ...(await plan())}, 'mover')
    expect([overrides.messages_ready, broker.writes.length]).toEqual([1, 1])
  })

  it('stays if the broker may still hold the messages of a peek', async () => {
    broker.on(/^POST \/queues/, () => [504])
    await run('get_messages', 'jobs')
    expect(broker.policies.size).toBe(1)
  })

  it('is not followed by a peek once a signal has deleted it', async () => {
    const interrupt = captureShutdownHooks()
    const request = vi.fn(async () => {})
    await withPeeks(connectToMock(), createTestContext(), await plan(), async (peek) => {
      await interrupt()
      await expect(peek(request)).rejects.toThrow(AlreadyReported)
    })
    expect(request).not.toHaveBeenCalled()
  })
})
