import {beforeEach, describe, expect, it, onTestFinished, vi} from 'vitest'
import {Io} from '../../../../src/output/io.ts'
import {useFakeClock} from '../../../helpers/clock.ts'
import {createMessages, FakeBroker} from '../../../helpers/fake_broker.ts'
import {mockNetwork} from '../../../helpers/network.ts'
import {run, withStreams} from '../../../helpers/run.ts'

mockNetwork()

let broker: FakeBroker
beforeEach(() => {
  useFakeClock({minSleepMs: 1000})
  broker = new FakeBroker()
  for (const name of ['sales', 'billing']) broker.addQueue(name)
})

const deadLetterTo = (queue: string) => ({'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': queue})
const failedIn = (queue: unknown) => ({'NServiceBus.FailedQ': queue})
const faultedAt = (address: string) => ({'MT-Fault-InputAddress': address})
const fromSpring = {'x-original-exchange': 'events', 'x-original-routingKey': 'paid'}

describe.each(['classic', 'quorum'])('a %s error queue', (type) => {
  function replay(source: string, headers: Record<string, unknown>[], ...options: string[]) {
    const messages = headers.map((each, index) => ({payload: `m${index + 1}`, headers: each}))
    broker.addQueue(source, messages, {'x-queue-type': type})
    return run('-q', 'requeue_messages', source, ...options)
  }
  const contents = (source: string) => ['sales', 'billing', source].map((name) => broker.getPayloads(name)?.join())

  function addGroups(...names: string[]) {
    broker.addExchange('events', 'fanout')
    for (const name of names) broker.bind('events', name)
  }

  it('of MassTransit is replayed to its own queue unasked, whatever the host and query are', async () => {
    const addresses = ['rabbitmq://one/sales', 'rabbitmqs://two:5671/%2F/sales?durable=true']
    expect(await replay('sales_error', addresses.map(faultedAt))).toMatchObject({exitCode: 0, stderr: ''})
    expect([contents('sales_error'), broker.leftovers]).toEqual([['m1,m2', '', ''], []])
  })

  it('of MassTransit keeps a message that names another queue, and lists that', async () => {
    expect(await replay('sales_error', ['rabbitmq://mq/billing', 'rabbitmq://mq/sales'].map(faultedAt))).toMatchObject({
      exitCode: 3,
      stderr: expect.stringMatching(/\n {2}billing\n.*--yes/),
    })
    expect(contents('sales_error')).toEqual(['m2', '', 'm1'])
  })

  it('of NServiceBus is not touched until its destinations are confirmed', async () => {
    expect(await replay('error', ['sales', 'billing'].map(failedIn))).toMatchObject({
      exitCode: 2,
      stderr: expect.stringMatching(/\n {2}billing\n {2}sales\n.*--yes/),
    })
    expect([broker.startedShovels, broker.leftovers]).toEqual([[], []])
  })

  it.each([
    ['y', 0, ['m1', '', '']],
    ['n', 2, ['', '', 'm1']],
  ])('of NServiceBus is replayed at a terminal as the answer %s says', async (answer, exitCode, expected) => {
    const spy = vi.spyOn(Io.prototype, 'canPrompt', 'get').mockReturnValue(true)
    onTestFinished(() => spy.mockRestore())
    broker.addQueue('error', createMessages(1, failedIn('sales')), {'x-queue-type': type})
    expect(await withStreams({stdin: `${answer}\n`}).run('requeue_messages', 'error')).toMatchObject({
      exitCode,
      stderr: expect.stringContaining('  sales\nRequeue messages to these queues? [y/N]'),
    })
    expect(contents('error')).toEqual(expected)
  })

  it('of NServiceBus is replayed with --yes, also to a queue that only its last message names', async () => {
    const headers = [...Array<string>(1100).fill('sales'), 'billing'].map(failedIn)
    expect(await replay('error', headers, '--yes')).toMatchObject({exitCode: 0})
    expect(contents('error')).toEqual([
      createMessages(1100)
        .map(({payload}) => payload)
        .join(),
      'm1101',
      '',
    ])
  })

  it('of NServiceBus returns no message to the delay queue of an earlier retry', async () => {
    addGroups('sales', 'error')
    broker.addQueue('delay', [], {'x-message-ttl': 1000, 'x-dead-letter-exchange': 'events'})
    const headers = ['sales', 'deleted'].map((name) => ({...failedIn(name), 'x-last-death-queue': 'delay'}))
    await replay('error', headers, '--yes')
    expect(contents('error')).toEqual(['m1', '', 'm2'])
  })

  it('of Spring is replayed only to the consumer group that dead-letters to it', async () => {
    addGroups('sales', 'billing')
    broker.addQueue('sales', [], deadLetterTo('dead'))
    const death = {queue: 'sales', reason: 'rejected', exchange: 'events', count: 1, time: 1, 'routing-keys': ['paid']}
    const deadLetter = {'x-last-death-queue': 'sales', 'x-death': [death]}
    expect(await replay('dead', [fromSpring, deadLetter])).toMatchObject({exitCode: 0})
    expect(broker.queues.get('sales')?.messages).toMatchObject([{routingKey: 'paid'}, {routingKey: 'paid'}])
    expect([broker.getPayloads('sales')?.sort(), broker.getPayloads('billing')]).toEqual([['m1', 'm2'], []])
  })

  it.each([
    ['error', ['sales'], ['m1', '', '']],
    ['error', ['sales', 'billing'], ['', '', 'm1']],
    ['billing.dlq', ['sales', 'billing'], ['', 'm1', '']],
  ])(
    'of Spring named %s follows the original route to %j only if one queue qualifies',
    async (source, groups, expected) => {
      addGroups(...groups)
      await replay(source, [fromSpring], '--yes')
      expect(contents(source)).toEqual(expected)
    },
  )

  it('returns a dead letter to its queue, whatever another header says', async () => {
    broker.addQueue('sales', [], deadLetterTo('error'))
    await replay('error', [{...failedIn('billing'), 'x-last-death-queue': 'sales'}, failedIn('billing')], '--yes')
    expect(contents('error')).toEqual(['m1', 'm2', ''])
  })

  it('does not follow a weaker header if the strongest names a deleted queue', async () => {
    const death = {'x-last-death-queue': 'sales'}
    await replay('error', [{...failedIn('deleted'), ...death}, death], '--yes')
    expect(contents('error')).toEqual(['m2', '', 'm1'])
  })

  it('of Spring does not send the message of another queue to the one that dead-letters to it', async () => {
    broker.addQueue('sales', [], deadLetterTo('error'))
    await replay('error', [{'x-original-exchange': '', 'x-original-routingKey': 'billing'}], '--yes')
    expect(contents('error')).toEqual(['', 'm1', ''])
  })

  it('is replayed although the API cannot show one of its messages', async () => {
    broker.once(/^POST .*-copies\/get/, () => [500])
    const {stderr} = await replay('sales_error', ['sales', 'sales'].map(failedIn))
    expect(stderr).toContain('cannot show the headers')
    expect(contents('sales_error')).toEqual(['m1,m2', '', ''])
  })

  it.each([{'x-max-length': 1}, {'x-max-length-bytes': 2}])(
    'needs room under %j only for what --header selects',
    async (args) => {
      broker.addQueue('sales', [], args)
      const headers = [1, 2, 3].map((id) => ({...failedIn('sales'), id}))
      expect(await replay('sales_error', headers, '--header', 'id=1')).toMatchObject({exitCode: 0})
      expect(contents('sales_error')).toEqual(['m1', '', 'm2,m3'])
    },
  )

  it('does not duplicate a message that names two queues', async () => {
    const billing = faultedAt('rabbitmq://mq/billing')
    await replay('error', [{...failedIn('sales'), ...billing}, billing], '--yes')
    expect(contents('error')).toEqual(['m1', 'm2', ''])
  })

  it('keeps messages whose headers lead out of the vhost, to rmqctl or nowhere, even with --yes', async () => {
    const own = ['rmqctl-replacing-1', 'rmqctl-migrate-1']
    for (const name of own) broker.addQueue(name)
    const addresses = ['rabbitmq://mq/other/sales', 'rabbitmq://mq/%', 'sales']
    const headers = [...[...own, 'error', 'deleted', ['sales']].map(failedIn), ...addresses.map(faultedAt), {}]
    expect(await replay('error', headers, '--yes')).toMatchObject({
      exitCode: 3,
      stdout: "9 messages remained in 'error'\n",
      stderr: expect.stringContaining('move_messages -p / error QUEUE'),
    })
    expect(contents('error')).toEqual(['', '', 'm1,m2,m3,m4,m5,m6,m7,m8,m9'])
  })

  it.each([
    [{'x-message-ttl': 1000}, 'm1'],
    [{'x-message-ttl': 1000, ...deadLetterTo('error')}, ''],
  ])('keeps a message only if it would expire for good under %j', async (args, remaining) => {
    broker.addQueue('sales', [], args)
    await replay('error', [failedIn('sales')], '--yes')
    expect(broker.getPayloads('error')?.join()).toBe(remaining)
  })

  it('replays one kind of failure with --header, and needs no confirmation for the others', async () => {
    const headers = [
      {...faultedAt('rabbitmq://mq/billing'), cause: 'bug'},
      {...faultedAt('rabbitmq://mq/sales'), cause: 'timeout'},
      {},
    ]
    expect(await replay('sales_error', headers, '--header', 'cause=timeout')).toEqual({
      exitCode: 0,
      stdout: "1 message requeued to 'sales'\n2 messages remained in 'sales_error'\n",
      stderr: '',
    })
    expect(contents('sales_error')).toEqual(['m2', '', 'm1,m3'])
  })
})
