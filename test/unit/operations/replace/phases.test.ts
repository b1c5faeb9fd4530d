import {beforeEach, describe, expect, it, vi} from 'vitest'
import {ToolError} from '../../../../src/lib/errors.ts'
import {LeftoverMessagesError} from '../../../../src/operations/replace/errors.ts'
import type {ReplacementItem} from '../../../../src/operations/replace/item.ts'
import {raiseDeliveryLimits} from '../../../../src/operations/replace/queues/delivery_limits.ts'
import {
  confirmQuorumQueuesEmpty,
  discardUnavailableQueues,
  drainOldQueues,
} from '../../../../src/operations/replace/queues/drain.ts'
import {QueueGroup, toReplacement} from '../../../../src/operations/replace/queues/group.ts'
import {inspectQueues, refreshQueues} from '../../../../src/operations/replace/queues/inspect.ts'
import {createPublisherCheck} from '../../../../src/operations/replace/queues/publishers.ts'
import {restoreQueues} from '../../../../src/operations/replace/queues/restore.ts'
import {rollBackQueues} from '../../../../src/operations/replace/queues/rollback.ts'
import {ShovelScheduler} from '../../../../src/operations/replace/queues/shovel_scheduler.ts'
import {swapQueues, TemporaryQueueNeededError} from '../../../../src/operations/replace/queues/swap.ts'
import {clearTemporaryPolicies} from '../../../../src/operations/replace/queues/temporary_policy.ts'
import {
  createTemporaryQueues,
  deleteTemporaryQueues,
} from '../../../../src/operations/replace/queues/temporary_queue.ts'
import {ReplacementRun} from '../../../../src/operations/replace/run.ts'
import {useFakeClock} from '../../../helpers/clock.ts'
import {createMessages, FakeBroker} from '../../../helpers/fake_broker.ts'
import {connectToMock} from '../../../helpers/mock_client.ts'
import {mockNetwork} from '../../../helpers/network.ts'
import {
  classic,
  createItem,
  createJournal,
  createPublishStatistics,
  quorum,
  temporary,
} from '../../../helpers/replacement.ts'

mockNetwork()

let broker: FakeBroker
beforeEach(() => {
  useFakeClock()
  broker = new FakeBroker()
  broker.addExchange('events', 'direct')
})

type Phase = (group: QueueGroup) => Promise<unknown>

/** Runs only these phases, so that no other can make up for them. @returns the error of the item, if it has failed */
async function runPhases(item: ReplacementItem, ...phases: Phase[]): Promise<ToolError | undefined> {
  const run = await ReplacementRun.start(connectToMock(), createJournal({items: [item]}))
  run.keepsJournal = true
  const group = new QueueGroup({run, shovels: new ShovelScheduler(), signal: undefined}, [toReplacement(item)])
  await run.execute(async () => {
    for (const phase of [refreshQueues, ...phases]) await group.runPhase(phase)
  })
  return [...group.failures.values()][0]
}

const deletion = /^DELETE \/queues\/orders$/
const publish = (queue: string) => broker.queues.get(queue)?.messages.push({payload: 'late'})
const readJournal = () => JSON.stringify([...broker.globalParameters.values()])
const setOperatorPolicy = (definition: object, pattern = '^rmqctl-queue') =>
  broker.on(/^GET \/operator-policies/, () => [
    200,
    [{vhost: '/', name: 'limit', pattern, 'apply-to': 'queues', priority: 0, definition}],
  ])
const stopThirdNode = () =>
  broker.on(/^GET \/nodes$/, () => [
    200,
    ['one', 'two', 'three'].map((host) => ({name: `rabbit@${host}`, running: host !== 'three'})),
  ])

describe('a queue whose step has failed', () => {
  it('takes no further step, and no request is journaled for it', async () => {
    const step = vi.fn(async () => {})
    const failure = await runPhases(createItem(), async (group) => {
      const {members} = group
      await group.forEach(members, () => Promise.reject(new ToolError('refused', 'unavailable')))
      await group.forEach(members, step)
      await group.forEachJournaled(members, () => ({action: 'delete', queue: 'orders'}), step)
    })
    expect(failure?.message).toContain('refused')
    expect(step).not.toHaveBeenCalled()
    expect(readJournal()).not.toContain('pending')
  })
})

describe('the delivery limit of an old queue', () => {
  const raise: Phase = ({context: {run}}) => raiseDeliveryLimits(run, run.journal.items)
  const limited = {...quorum, 'x-delivery-limit': 3}

  it.each([
    ['has messages', {messages: 1}, 'differs'],
    ['has an unknown count', {state: 'down'}, 'differs'],
    ['is empty', {}, undefined],
  ])('is checked if an argument sets it and the queue %s', async (_, overrides, exit) => {
    broker.addQueue('orders', [], limited).overrides = overrides
    expect((await runPhases(createItem(limited, classic), raise))?.exit).toBe(exit)
  })

  it('is raised by policies whose patterns the broker accepts', async () => {
    const items = Array.from({length: 5}, (_, index) => ({
      ...createItem(quorum, classic),
      name: 'q'.repeat(250) + index,
    }))
    for (const {name} of items) broker.addQueue(name, [], quorum)
    let patterns: string[] = []
    await runPhases(createItem(), async (group) => {
      group.context.run.journal.items = items
      await raise(group)
      const policies = [...broker.policies.values()].filter(
        ({definition}) => 'delivery-limit' in (definition as object),
      )
      patterns = policies.map(({pattern}) => String(pattern))
    })
    expect(patterns.map((pattern) => pattern.split('|').length)).toEqual([4, 1])
  })

  it('prevents the replacement if an operator policy sets one for the temporary queue', async () => {
    broker.addQueue('orders', createMessages(1), classic)
    setOperatorPolicy({'delivery-limit': 3})
    expect(await runPhases(createItem(), raise)).toMatchObject({exit: 'differs'})
  })
})

describe('the inspection after an interruption', () => {
  it('removes a request from the stored journal once it has checked it', async () => {
    broker.addQueue('orders', [], quorum)
    await runPhases({...createItem(quorum, classic), pending: {action: 'delete', queue: 'orders'}}, inspectQueues)
    expect(readJournal()).toContain('orders')
    expect(readJournal()).not.toContain('pending')
  })

  it('does not take a new queue that is dead for the half-deleted old one', async () => {
    broker.addQueue('orders', createMessages(1), quorum).overrides = {open_files: {}}
    broker.on(/^POST \/queues/, () => [400, {error: 'bad_request', reason: 'noproc'}])
    expect(
      await runPhases({...createItem(), pending: {action: 'delete', queue: 'orders'}}, inspectQueues),
    ).toMatchObject({message: expect.stringContaining('does not respond')})
    expect(broker.getPayloads('orders')).toEqual(['m1'])
  })

  it('deletes the exchanges of its routes, and no others', async () => {
    broker.addQueue(temporary, [], quorum)
    broker.addExchange(`${temporary}-out`, 'fanout')
    await runPhases(createItem(), inspectQueues)
    expect([...broker.exchanges.keys()]).toEqual(['events'])
  })

  it('distrusts the counts of a quorum queue until they have refreshed', async () => {
    const queue = broker.addQueue('orders', [], quorum)
    vi.advanceTimersByTime(60_000)
    setInterval(() => Object.assign(queue.overrides, {messages: 1}), 5000)
    await runPhases(createItem(quorum, classic), inspectQueues, swapQueues)
    expect(broker.queues.get('orders')).toBe(queue)
  })
})

describe('a queue that the plan has found unavailable', () => {
  const discard = (...phases: Phase[]) =>
    runPhases({...createItem(quorum, classic), discardsIfUnavailable: true}, discardUnavailableQueues, ...phases)
  const down = {state: 'down'}

  it('is deleted after the journal has its bindings, which the new queue gets', async () => {
    broker.addQueue('orders', createMessages(1), quorum).overrides = down
    broker.bind('events', 'orders', 'paid')
    let journal = ''
    broker.on(deletion, () => {
      journal = readJournal()
    })
    expect(await discard(swapQueues, restoreQueues)).toBeUndefined()
    expect(journal).toContain('"routing_key":"paid"')
    expect(broker.bindings).toMatchObject([{destination: 'orders', routing_key: 'paid'}])
  })

  it.each([
    ['has recovered', quorum, {}],
    ['is electing a leader', quorum, {...down, members: ['a', 'b', 'c'], online: ['a', 'b']}],
    ['is already the new queue', classic, down],
  ])('is kept if it %s', async (_, args, overrides) => {
    broker.addQueue('orders', createMessages(1), args).overrides = overrides
    await discard()
    expect(broker.getPayloads('orders')).toEqual(['m1'])
  })

  it('is kept if it recovers while its deletion is held up', async () => {
    const queue = Object.assign(broker.addQueue('orders', createMessages(1), quorum), {overrides: down})
    broker.holdUp(deletion, () => Object.assign(queue, {overrides: {}}))
    await discard()
    expect(broker.getPayloads('orders')).toEqual(['m1'])
  })

  it('is kept without the permission to discard it', async () => {
    broker.addQueue('orders', createMessages(1), quorum).overrides = down
    await runPhases(createItem(quorum, classic), discardUnavailableQueues)
    expect(broker.getPayloads('orders')).toEqual(['m1'])
    broker.globalParameters.clear()
    await discard()
    expect(broker.queues.has('orders')).toBe(false)
  })
})

describe('a temporary queue', () => {
  it('drops nothing that the old queue would keep or dead-letter, and avoids nodes that are down', async () => {
    const args = {
      'x-dead-letter-exchange': 'events',
      'x-dead-letter-routing-key': 'dead',
      'x-overflow': 'reject-publish',
    }
    broker.addQueue('orders', createMessages(1), args)
    stopThirdNode()
    await runPhases(createItem(args), createTemporaryQueues)
    expect(broker.queues.get(temporary)?.arguments).toEqual({
      ...args,
      ...quorum,
      'x-delivery-limit': 1_000_000,
      'x-quorum-initial-group-size': 2,
    })
  })

  it('is exempt from a policy that limits all queues', async () => {
    broker.addQueue('orders', createMessages(2), classic)
    broker.policies.set('all', {
      name: 'all',
      pattern: '',
      'apply-to': 'queues',
      priority: 9,
      definition: {'max-length': 1},
    })
    expect(await runPhases(createItem(), createTemporaryQueues)).toBeUndefined()
    expect(broker.queues.has(temporary)).toBe(true)
  })

  it.each([
    [1, false],
    [2, true],
  ])('is created for 2 messages if an operator policy allows %i: %s', async (limit, isCreated) => {
    broker.addQueue('orders', createMessages(2), classic)
    setOperatorPolicy({'max-length': limit})
    await runPhases(createItem(), createTemporaryQueues)
    expect(broker.queues.has(temporary)).toBe(isCreated)
  })

  it('is created for a quorum queue whose count of 0 may be stale', async () => {
    broker.addQueue('orders', createMessages(1), quorum).overrides = {messages: 0, messages_ready: 0}
    await runPhases(createItem(quorum, classic), createTemporaryQueues)
    expect(broker.queues.has(temporary)).toBe(true)
  })

  it('is not created if the broker starts no shovel', async () => {
    broker.addQueue('orders', createMessages(1), classic)
    broker.on(/^GET \/parameters\/shovel\/./, () => {
      vi.advanceTimersByTime(30_000)
      return [200, {value: {}}]
    })
    expect(String(await runPhases(createItem(), createTemporaryQueues))).toContain('did not start a test shovel')
    expect(broker.queues.has(temporary)).toBe(false)
  })

  it.each([
    [504, false],
    [502, true],
  ])('after a %i for the test shovel, is declared: %s', async (status, isDeclared) => {
    broker.addQueue('orders', createMessages(1), classic)
    broker.on(/^PUT \/parameters\/shovel/, () => [status])
    await runPhases(createItem(), createTemporaryQueues)
    expect(broker.queues.has(temporary)).toBe(isDeclared)
  })

  it('is journaled as empty only during its declaration', async () => {
    broker.addQueue('orders', createMessages(1), classic)
    let journal = ''
    broker.on(/^PUT \/queues\/rmqctl-queue/, () => {
      journal = readJournal()
    })
    await runPhases(createItem(), createTemporaryQueues)
    expect(journal).toContain('pending')
    expect(readJournal()).not.toContain('pending')
  })

  it.each<[string, () => unknown]>([
    ['has a message', () => publish(temporary)],
    [
      'gets a message while its deletion is held up',
      () => broker.holdUp(/^DELETE \/queues\/rmqctl-queue/, () => publish(temporary)),
    ],
    [
      'has a message that the API cannot return',
      () => {
        publish(temporary)
        broker.on(/^POST \/queues/, () => [500])
      },
    ],
  ])('is not deleted if it %s, although its count is 0', async (_, arrange) => {
    broker.addQueue(temporary, [], quorum).overrides = {messages: 0, messages_ready: 0}
    arrange()
    expect(await runPhases(createItem(), deleteTemporaryQueues)).toMatchObject({exit: 'unavailable'})
    expect(broker.getPayloads(temporary)).toEqual(['late'])
  })

  it.each([true, false])('keeps its own policy only while it exists: %s', async (exists) => {
    if (exists) broker.addQueue(temporary, createMessages(1), quorum)
    broker.policies.set(temporary, {
      name: temporary,
      pattern: temporary,
      'apply-to': 'queues',
      priority: 0,
      definition: {},
    })
    await runPhases(createItem(), ({context}) => clearTemporaryPolicies(context.run))
    expect(broker.policies.has(temporary)).toBe(exists)
  })
})

describe('draining an old queue', () => {
  beforeEach(() => void broker.addQueue(temporary, [], quorum))

  it('moves the messages that a stale count of 0 hides, before its deletion is journaled', async () => {
    broker.addQueue('orders', createMessages(1), quorum).overrides = {messages: 0, messages_ready: 0}
    await runPhases(createItem(quorum, classic), drainOldQueues, confirmQuorumQueuesEmpty)
    expect(broker.getPayloads(temporary)).toEqual(['m1'])
  })

  it('does not reuse the name of a shovel that may still be running', async () => {
    broker.addQueue('orders', createMessages(1), classic)
    let count = 0
    broker.on(/^GET \/parameters\/shovel\/./, () => (count++ < 4 ? [503] : undefined))
    broker.once(/^GET \/queues\/orders\/bindings/, () => void publish('orders'))
    await runPhases(createItem(), drainOldQueues)
    expect(new Set(broker.startedShovelNames).size).toBe(2)
  })
})

describe('the deletion of an old queue', () => {
  it.each([
    ['message', () => publish('orders')],
    ['consumer', () => broker.consumedQueues.add('orders')],
  ])('is refused by the broker if a %s arrives after the last check', async (_, arrive) => {
    const queue = broker.addQueue('orders', [], classic)
    broker.on(deletion, () => void arrive())
    expect(await runPhases(createItem(), swapQueues)).toBeInstanceOf(TemporaryQueueNeededError)
    expect(broker.queues.get('orders')).toBe(queue)
  })

  it('is not sent on the word of a stale count of 0', async () => {
    broker.addQueue('orders', createMessages(1), quorum).overrides = {messages: 0, messages_ready: 0}
    expect(await runPhases(createItem(quorum, classic), swapQueues)).toMatchObject({message: "'orders' is in use."})
    expect(broker.getPayloads('orders')).toEqual(['m1'])
  })

  it.each([
    ['a message', () => publish('orders'), 'quorum'],
    ['a binding', () => broker.bind('events', 'orders'), 'quorum'],
    ['nothing', () => {}, 'classic'],
  ])('is checked again if it is held up, and %s arrives', async (_, change, type) => {
    broker.addQueue('orders', [], quorum)
    broker.holdUp(deletion, change)
    await runPhases(createItem(quorum, classic), swapQueues)
    expect(broker.queues.get('orders')?.type).toBe(type)
  })

  it('is not sent if a message arrives through a binding that is gone when the bindings are listed', async () => {
    broker.addQueue('orders', [], quorum)
    broker.once(/^GET \/queues\/orders\/bindings/, () => void publish('orders'))
    await runPhases(createItem(quorum, classic), swapQueues)
    expect(broker.getPayloads('orders')).toEqual(['late'])
  })

  it('is not sent if the queue has been declared again with other flags', async () => {
    broker.addQueue('orders', [], classic).overrides = {auto_delete: true}
    expect(await runPhases(createItem(), swapQueues)).toMatchObject({exit: 'differs'})
  })

  it.each([
    ['rabbit@three', 'quorum'],
    ['rabbit@two', 'classic'],
  ])('needs all replicas running: a member on %s leaves a %s queue', async (member, type) => {
    broker.addQueue('orders', [], quorum).overrides = {members: ['rabbit@one', member]}
    stopThirdNode()
    await runPhases(createItem(quorum, classic), swapQueues)
    expect(broker.queues.get('orders')?.type).toBe(type)
  })

  it('is not followed by a queue that is too short for the messages of an interrupted run', async () => {
    broker.addQueue(temporary, createMessages(2), quorum)
    expect(await runPhases(createItem(classic, {...quorum, 'x-max-length': 1}), swapQueues)).toMatchObject({
      exit: 'differs',
    })
    expect(broker.queues.has('orders')).toBe(false)
  })

  it('is refused for a publisher that appears after a shared check, even if permissions are hidden', async () => {
    broker = new FakeBroker('4.3.6')
    const channels: object[] = []
    broker.on(/^GET \/exchanges\/amq.default/, () => [
      200,
      {name: '', ...(channels.length > 0 && createPublishStatistics())},
    ])
    broker.on(/^GET .*\/channels$/, () => [200, channels])
    broker.on(/^GET \/whoami/, () => [200, {name: 'guest', tags: ['policymaker', 'monitoring']}])
    const error = await runPhases(createItem(), async (group) => {
      const check = createPublisherCheck(group)
      await group.forEach(group.members, check)
      channels.push({vhost: '/', name: 'app (1)', user: 'app', message_stats: {publish: 1}})
      vi.advanceTimersByTime(5001)
      await group.forEach(group.members, check)
    })
    expect(error).toMatchObject({message: expect.stringContaining('only an administrator can block')})
  })
})

describe('the messages of a temporary queue', () => {
  const short = {...classic, 'x-max-length': 2}
  const rollBack: Phase = ({context, members}) => rollBackQueues(context, members)
  const expectKept = () => expect([broker.getPayloads(temporary), broker.startedShovels]).toEqual([['m1', 'm2'], []])

  beforeEach(() => {
    broker.addQueue(temporary, createMessages(2), quorum)
    broker.bind('events', temporary, 'paid')
  })

  it.each([
    ['missing', () => {}],
    ['down', () => Object.assign(broker.addQueue('orders', [], quorum).overrides, {state: 'down'})],
  ])('stay there if the queue is %s', async (_, arrange) => {
    arrange()
    expect(await runPhases(createItem(), restoreQueues)).toBeInstanceOf(ToolError)
    expectKept()
  })

  it.each([
    ['replacement', restoreQueues],
    ['rollback', rollBack],
  ])('stay there if the queue fills up while the shovel of a %s is held up', async (_, phase) => {
    broker.addQueue('orders', [], short)
    broker.holdUp(/^PUT \/parameters/, () => publish('orders'))
    await runPhases(createItem(classic, short), phase)
    expectKept()
  })

  it.each([
    [1, []],
    [2, ['m1', 'm2']],
  ])(
    'return only if they fit a policy that is set while their shovel is held up: max-length %i',
    async (limit, payloads) => {
      broker.addQueue('orders', [], quorum)
      const policy = {
        name: 'short',
        pattern: '^orders$',
        'apply-to': 'quorum_queues',
        priority: 0,
        definition: {'max-length': limit},
      }
      broker.holdUp(/^PUT \/parameters/, () => broker.policies.set(policy.name, policy))
      await runPhases(createItem(), restoreQueues)
      expect(broker.getPayloads('orders')).toEqual(payloads)
    },
  )

  it('return if they fit exactly', async () => {
    broker.addQueue('orders', [], short)
    await runPhases(createItem(classic, short), restoreQueues)
    expect(broker.getPayloads('orders')).toEqual(['m1', 'm2'])
  })

  it('stay there if another client has declared a queue with a TTL, whatever the plan allows', async () => {
    broker.addQueue('orders', [], {...classic, 'x-message-ttl': 1000})
    await runPhases({...createItem(), allowsLoss: true}, restoreQueues)
    expectKept()
  })

  it('are neither peeked at nor offered to a full queue if an operator policy limits their deliveries', async () => {
    const rejecting = {...classic, 'x-max-length': 1, 'x-overflow': 'reject-publish'}
    broker.addQueue('orders', [], rejecting)
    setOperatorPolicy({'delivery-limit': 1})
    expect((await runPhases(createItem(classic, rejecting), restoreQueues))?.message).toMatch('lacks capacity')
    expect(broker.writes).not.toContain(`POST /queues/${temporary}/get`)
    expectKept()
  })

  it('are not offered again and again to a queue that rejects them', async () => {
    const rejecting = {...classic, 'x-max-length': 1, 'x-overflow': 'reject-publish'}
    broker.addQueue('orders', [], rejecting)
    broker.on(/^PUT \/parameters/, () => (broker.startedShovels.length > 3 ? [400, {reason: 'too many'}] : undefined))
    expect(await runPhases(createItem(classic, rejecting), restoreQueues)).toBeInstanceOf(LeftoverMessagesError)
  })

  it('do not keep the bindings from returning if a rollback cannot move them', async () => {
    broker.on(/^PUT \/parameters/, () => [400, {error: 'bad_request', reason: 'refused'}])
    await runPhases(createItem(), rollBack)
    expect(broker.userBindings).toMatchObject([{source: 'events', destination: 'orders'}])
    expectKept()
  })

  it('are rolled back only after the shovel that fills the queue has ended', async () => {
    broker.addQueue('orders', [], classic)
    broker.shovels.set('rmqctl-move-1', {'src-uri': 'amqp://', 'src-queue': 'orders'})
    await runPhases(createItem(), rollBack)
    expect(broker.writes.find((write) => write.includes('/parameters/'))).toBe(
      'DELETE /parameters/shovel/rmqctl-move-1',
    )
  })
})
