import {beforeEach, describe, expect, it} from 'vitest'
import {useFakeClock} from '../../../helpers/clock.ts'
import {writeDefinitionsFile} from '../../../helpers/definitions_file.ts'
import {createMessages, FakeBroker} from '../../../helpers/fake_broker.ts'
import {mockNetwork} from '../../../helpers/network.ts'
import {run} from '../../../helpers/run.ts'

mockNetwork()

describe.each(['dlx', ''])('a delay queue that dead-letters by key to the exchange %j', (exchange) => {
  let broker: FakeBroker
  beforeEach(() => {
    useFakeClock()
    broker = new FakeBroker()
    broker.addExchange('dlx', 'direct')
    broker.addQueue('delay', [], {'x-message-ttl': 5000, 'x-dead-letter-exchange': exchange})
    broker.addQueue('jobs', createMessages(1))
    broker.addQueue('mails')
    broker.addQueue('full', createMessages(1), {'x-max-length': 1})
    for (const name of ['jobs', 'mails', 'full']) broker.bind('dlx', name, name)
  })

  function restore(keys: readonly string[], headers = {}) {
    const lines = keys.map((key) =>
      JSON.stringify({queue: 'delay', exchange: 'gone', routing_key: key, payload: key, properties: {headers}}),
    )
    return run('publish_message', '--from', writeDefinitionsFile(lines.join('\n')))
  }

  it('gets restored messages whose keys lead to queues', async () => {
    expect(await restore(['jobs', 'mails'])).toMatchObject({exitCode: 0})
    expect(broker.getPayloads('delay')).toEqual(['jobs', 'mails'])
  })

  it.each([
    ['typo', {}],
    ['typo', {eta: 'undefined'}],
    ['', {}],
    ['full', {}],
    ['delay', {}],
    ['jobs', {CC: ['full']}],
  ])('gets no restored message with the key %s and the headers %j', async (key, headers) => {
    expect(await restore([key], headers)).toMatchObject({exitCode: 2})
    expect(broker.getPayloads('delay')).toEqual([])
  })

  it('gets restored messages that pass a second delay queue', async () => {
    broker.addExchange('next', 'fanout')
    broker.addQueue('delay', [], {'x-message-ttl': 5000, 'x-dead-letter-exchange': 'next'})
    broker.addQueue('second', [], {'x-message-ttl': 5000, 'x-dead-letter-exchange': exchange})
    broker.bind('next', 'second')
    expect(await restore(['jobs'])).toMatchObject({exitCode: 0})
  })

  it.each([
    ['classic', 2, 3],
    ['classic', 3, 0],
    ['quorum', 3, 0],
  ])('shares the room in a %s target for %i messages with later lines', async (type, limit, exitCode) => {
    broker.addQueue('mails', [], {'x-queue-type': type, 'x-max-length': limit})
    const lines = ['delay', 'delay', 'mails'].map((queue) => JSON.stringify({queue, routing_key: 'mails', payload: ''}))
    expect(await run('publish_message', '--from', writeDefinitionsFile(lines.join('\n')))).toMatchObject({exitCode})
    expect(broker.getPayloads('mails')).toHaveLength(limit - 2)
  })

  it.each([
    [['jobs', 'jobs', 'mails', 'jobs', 'mails'], 0],
    [['mails', 'jobs', 'mails', 'mails'], 3],
  ])('counts only the keys that lead to a target against its length limit: %j', async (keys, exitCode) => {
    broker.addQueue('mails', [], {'x-max-length': 2})
    expect(await restore(keys)).toMatchObject({exitCode})
  })

  if (exchange)
    it('adds up different keys that lead to one target', async () => {
      broker.bind('dlx', broker.addQueue('mails', [], {'x-max-length': 1}).name, 'letters')
      expect(await restore(['mails', 'letters'])).toMatchObject({exitCode: 3})
    })

  it('counts all keys against its own length limit', async () => {
    broker.addQueue('delay', [], {'x-message-ttl': 5000, 'x-dead-letter-exchange': exchange, 'x-max-length': 1})
    expect(await restore(['jobs', 'mails'])).toMatchObject({exitCode: 3})
  })

  const move = (...options: string[]) => run('move_messages', 'jobs', 'delay', ...options)
  const fill = (count: number, routingKey: string, headers?: Record<string, unknown>) =>
    broker.addQueue(
      'jobs',
      createMessages(count, headers).map((message) => ({...message, routingKey})),
    )

  it.each([
    [1, 'typo'],
    [1001, 'jobs'],
  ])('gets %i moved messages with the key %s only with the option that the refusal names', async (count, key) => {
    fill(count, key)
    expect(await move()).toMatchObject({exitCode: 2, stderr: expect.stringContaining('Add --routing-key')})
    expect(await move('--routing-key', 'typo')).toMatchObject({exitCode: 2})
    expect(await move('--routing-key', 'jobs')).toMatchObject({exitCode: 0})
  })

  it('gets moved messages whose keys a peek shows to be routed', async () => {
    fill(3, 'mails')
    expect(await move('--dry-run')).toMatchObject({exitCode: 0, stderr: expect.stringContaining('cannot rule out')})
    expect(await move()).toMatchObject({exitCode: 0})
  })

  it.each([
    ['3.13.7', 'expired', 2],
    ['3.13.7', 'rejected', 0],
    ['4.2.5', 'expired', 0],
  ])(
    'on %s returns a moved message to the queue in which it was %s, unless that is a cycle',
    async (version, reason, exitCode) => {
      Object.assign(broker, {version})
      fill(1, 'mails', {
        'x-death': [{queue: 'mails', reason, exchange: '', count: 1, time: 1, 'routing-keys': ['mails']}],
      })
      const {exitCode: actual, stderr} = await move()
      expect([actual, stderr.includes("cycle, because they have expired in 'mails'")]).toEqual([exitCode, exitCode > 0])
    },
  )
})

describe.each(['classic', 'quorum'])('messages with their own expiration in a %s queue', (type) => {
  const toQueue = (name: string) => ({'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': name})
  const move = (...options: string[]) => run('-q', 'move_messages', 'delay', 'parked', ...options)
  let broker: FakeBroker

  function fill(expiration: string, args: object = toQueue('jobs')) {
    const messages = [
      {payload: 'plain', headers: {kind: 'plain'}},
      {payload: 'expiring', properties: {expiration}},
    ]
    broker.addQueue('delay', messages, {'x-queue-type': type, ...args})
  }

  beforeEach(() => {
    useFakeClock({minSleepMs: 1000})
    broker = new FakeBroker()
    for (const name of ['jobs', 'parked']) broker.addQueue(name)
    fill('60000')
  })

  it.each<[string, () => unknown]>([
    ['without a dead-letter exchange', () => {}],
    ['whose dead-letter queue is missing', () => broker.addQueue('parked', [], toQueue('missing'))],
    ['that lacks the consumer of the source', () => [fill('60000', {}), broker.consumedQueues.add('delay')]],
  ])('are not moved to a queue %s', async (_, arrange) => {
    arrange()
    const stderr = expect.stringMatching(/their own expiration of 1 minute.*Start its consumers.*--allow-data-loss/)
    expect(await move()).toMatchObject({exitCode: 2, stderr})
    expect([broker.startedShovels, broker.leftovers]).toEqual([[], []])
  })

  it.each<[string, () => unknown, string[]]>([
    ['the destination has a consumer', () => broker.consumedQueues.add('parked'), []],
    ['the destination dead-letters them', () => broker.addQueue('parked', [], toQueue('jobs')), []],
    ['they last a week', () => fill('604800000'), []],
    ['the source would drop them too', () => fill('60000', {}), []],
    ['--count leaves them out', () => {}, ['--count', '1']],
    ['--header leaves them out', () => {}, ['--header', 'kind=plain']],
    ['the loss is allowed', () => {}, ['--allow-data-loss']],
  ])('are no obstacle if %s', async (_, arrange, options) => {
    arrange()
    expect(await move(...options)).toMatchObject({exitCode: 0, stderr: ''})
  })
})
