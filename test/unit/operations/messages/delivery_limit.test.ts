import {beforeEach, describe, expect, it, vi} from 'vitest'
import {
  planDeliveryLimit,
  raiseDeliveryLimit,
  restoreDeliveryLimit,
} from '../../../../src/operations/messages/move/delivery_limit.js'
import {withPeeks} from '../../../../src/operations/messages/peek.js'
import {generateMoveName, maxTemporaryAgeMs} from '../../../../src/operations/temporary.js'
import {useFakeClock} from '../../../helpers/clock.js'
import {createTestContext} from '../../../helpers/context.js'
import {captureShutdownHooks} from '../../../helpers/early_exit.js'
import {createMessages, FakeBroker} from '../../../helpers/fake_broker.js'
import {connectToMock} from '../../../helpers/mock_client.js'
import {mockNetwork} from '../../../helpers/network.js'
import {run, runAs} from '../../../helpers/run.js'

mockNetwork()

const queue = {vhost: '/', name: 'jobs', type: 'quorum', arguments: {'x-queue-type': 'quorum'}} as const

let broker: FakeBroker
beforeEach(() => {
  useFakeClock()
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

  it('writes nothing if the limit cannot be raised', async () => {
    broker.addQueue('jobs', createMessages(1), {...queue.arguments, 'x-delivery-limit': 3})
    expect(await runAs(program, {}, ...line.split(' '))).toMatchObject({exitCode})
    expect(broker.writes).toEqual([])
  })
})

describe('a delivery limit', () => {
  it('cannot be raised if two policies may apply', async () => {
    for (const name of ['one', 'two']) addPolicy(name, {'dead-letter-exchange': name})
    expect(await plan()).toEqual({risk: expect.anything()})
  })

  it('cannot be raised for a peek without the policymaker tag', async () => {
    broker.on(/^GET \/whoami/, () => [200, {name: 'guest', tags: ['management']}])
    expect(await run('get_messages', 'jobs')).toMatchObject({exitCode: 2})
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
    await restoreDeliveryLimit(connectToMock(), {...queue, ...(await plan())}, 'mover')
    expect(broker.writes).toEqual([])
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
      void peek(request)
    })
    expect(request).not.toHaveBeenCalled()
  })
})
