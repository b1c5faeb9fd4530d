import {beforeEach, describe, expect, it, vi} from 'vitest'
import {generateMoveName, toMoveNamePattern} from '../../src/operations/temporary.ts'
import {useFakeClock} from '../helpers/clock.ts'
import {accessRefused, createMessages, FakeBroker} from '../helpers/fake_broker.ts'
import {run} from '../helpers/run.ts'
import {createToken} from '../helpers/tokens.ts'

const contents = () => ({a: broker.getPayloads('a'), b: broker.getPayloads('b')})

let broker: FakeBroker
beforeEach(() => {
  useFakeClock({minSleepMs: 1000})
  broker = new FakeBroker()
  broker.addQueue('a', createMessages(3))
  broker.addQueue('b')
})

describe('move_messages', () => {
  it('exits with 64 without arguments, before any request', async () => {
    expect(await run('move_messages')).toMatchObject({exitCode: 64, stdout: ''})
  })

  it('refers to the guide for --exchange', async () => {
    const stderr = expect.stringContaining('rmqctl help shovels')
    expect(await run('move_messages', 'a', '--exchange', 'events')).toMatchObject({exitCode: 64, stderr})
  })

  it('moves all messages in order, and removes its temporary objects', async () => {
    expect(await run('move_messages', 'a', 'b')).toEqual({
      exitCode: 0,
      stdout: "Moving messages from 'a' to 'b' in vhost '/' ...\n3 messages moved\n",
      stderr: '',
    })
    expect(contents()).toEqual({a: [], b: ['m1', 'm2', 'm3']})
    expect(broker.leftovers).toEqual([])
  })

  it('stops and cleans up before a fixed token expires', async () => {
    broker.addQueue('a', createMessages(2500))
    broker.on(/^PUT \/parameters\/shovel/, () => void vi.advanceTimersByTime(250_000))
    expect(await run('move_messages', 'a', 'b', '--token', createToken(300))).toMatchObject({
      exitCode: 3,
      stderr: expect.stringMatching(/of 2500 messages were moved.*\. The token is about to expire/),
    })
    expect([...(contents().b ?? []), ...(contents().a ?? [])]).toEqual(createMessages(2500).map(({payload}) => payload))
    expect(broker.leftovers).toEqual([])
  })

  it('gives its shovel a temporary name, by which the next move out of the queue finds it', async () => {
    expect(await run('move_messages', 'a', 'b')).toMatchObject({exitCode: 0})
    expect(broker.startedShovelNames).toEqual([expect.stringMatching(toMoveNamePattern({vhost: '/', name: 'a'}))])
  })

  it('moves the messages of a quorum queue whose leader is on another node', async () => {
    broker.addQueue('a', createMessages(3), {'x-queue-type': 'quorum'})
    broker.on(/^GET \/nodes/, () => [200, ['one', 'two'].map((host) => ({name: `rabbit@${host}`, running: true}))])
    // Only the listing queries the leader.
    const followerView = {name: 'a', vhost: '/', type: 'quorum', state: 'running', arguments: {}, consumer_details: []}
    broker.on(/^GET \/queues\/a$/, () => [200, {...followerView, messages: 0, messages_ready: 0}])
    expect(await run('move_messages', 'a', 'b')).toMatchObject({exitCode: 0})
    expect(contents()).toEqual({a: [], b: ['m1', 'm2', 'm3']})
  })

  describe('out of a classic queue on a cluster', () => {
    beforeEach(() => {
      broker.addQueue('a', createMessages(2500))
      broker.on(/^GET \/nodes/, () => [200, ['one', 'two'].map((host) => ({name: `rabbit@${host}`, running: true}))])
    })

    it('leaves no message behind, although the queue misses the last acknowledgements of a shovel', async () => {
      broker.on(/^GET \/parameters\/shovel/, () => {
        broker.queues.get('a')?.messages.unshift(...(broker.queues.get('b')?.messages.slice(-50) ?? []))
      })
      expect(await run('move_messages', 'a', 'b')).toMatchObject({
        exitCode: 0,
        stderr: expect.stringContaining("'a' holds 50 messages more than expected"),
      })
      expect(new Set(contents().b).size).toBe(2500)
    })

    it.each([
      ['the sorting shovel has left', 'a', expect.stringContaining("'a' holds 50 messages more than expected")],
      ['come back after their delivery', 'staging', ''],
    ])('on a staged route, looks for duplicates among 50 messages that %s', async (_, from, stderr) => {
      broker.addQueue('a', createMessages(100, {kind: 'x'}))
      let source = ''
      broker.on(/^PUT \/parameters\/shovel/, (body) => {
        source = Object(body).value['src-queue']
      })
      broker.on(/^GET \/parameters\/shovel/, () => {
        if (from === 'a' ? source === 'a' : source.includes(from))
          broker.queues.get('a')?.messages.push(...createMessages(50))
        source = ''
      })
      expect(await run('-q', 'move_messages', 'a', 'b', '--header', 'kind=x')).toMatchObject({exitCode: 0, stderr})
      expect([contents().a?.length, contents().b?.length]).toEqual([50, 100])
    })

    it('deletes its shovel at the timeout, and reports its progress', async () => {
      broker.on(/^PUT \/parameters\/shovel/, (_, [, name = '']) => {
        broker.queues.get('a')?.messages.splice(0, 700)
        broker.shovels.set(name, {})
        return [204]
      })
      expect(await run('move_messages', 'a', 'b', '--timeout', '2')).toMatchObject({
        exitCode: 75,
        stderr: expect.stringContaining('700 of 2500 messages were moved'),
      })
      expect(broker.leftovers).toEqual([])
    })
  })

  it('moves no more than --count', async () => {
    expect(await run('move_messages', 'a', 'b', '--count', '2')).toMatchObject({exitCode: 0})
    expect(contents()).toEqual({a: ['m3'], b: ['m1', 'm2']})
  })

  it('starts one shovel for each 1,000 messages, all under one name', async () => {
    broker.addQueue('a', createMessages(2500))
    expect(await run('move_messages', 'a', 'b')).toMatchObject({exitCode: 0})
    expect(broker.startedShovels.map((shovel) => shovel['src-delete-after'])).toEqual([1000, 1000, 500])
    expect(new Set(broker.startedShovelNames).size).toBe(1)
  })

  it.each([
    {versions: ['4.2.5', '4.3.4'], delay: 1},
    {versions: ['4.2.5', '4.3.5'], delay: 0},
  ])('sets a reconnect delay of $delay on nodes with $versions', async ({versions, delay}) => {
    const toNode = (version: string) => ({name: version, running: true, applications: [{name: 'rabbit', version}]})
    broker.on(/^GET \/nodes/, () => [200, versions.map(toNode)])
    expect(await run('move_messages', 'a', 'b')).toMatchObject({exitCode: 0})
    expect(broker.startedShovels).toMatchObject([{'reconnect-delay': delay}])
  })

  it.each([
    ['is idle and has no status', [200, []]],
    ['is idle and has no readable status', [500]],
  ] as [string, [number, object?]][])('reports possible duplicates if its first shovel %s', async (_, statuses) => {
    broker.on(/^PUT \/parameters\/shovel/, (_, [, name = '']) => {
      broker.shovels.set(name, {})
      return [204]
    })
    broker.on(/^GET \/shovels/, () => statuses)
    expect(await run('move_messages', 'a', 'b')).toMatchObject({
      exitCode: 3,
      stderr: expect.stringContaining('some messages may have been moved or duplicated'),
    })
    expect(broker.leftovers).toEqual([])
  })

  describe('after its first shovel', () => {
    const expectPartialMove = async (reason: string) => {
      expect(await run('move_messages', 'a', 'b')).toMatchObject({
        exitCode: 3,
        stderr: expect.stringContaining(`the move stopped after about 1000 of 1500 messages: ${reason}`),
      })
      expect([contents().a?.length, contents().b?.length]).toEqual([500, 1000])
      expect(broker.leftovers).toEqual([])
    }
    beforeEach(() => void broker.addQueue('a', createMessages(1500)))

    it('exits with 3 if the broker stores the next one but never starts it', async () => {
      broker.on(/^PUT \/parameters\/shovel/, (_, [, name = '']) => {
        if (broker.startedShovels.length === 0) return undefined
        broker.shovels.set(name, {})
        return [204]
      })
      await expectPartialMove("the shovel is not moving messages out of 'a'")
    })

    it.each([
      ['never starts', 0],
      ['stalls', 30],
    ])('does not mistake new messages for the progress of one that %s', async (_, unacknowledged) => {
      broker.on(/^PUT \/parameters\/shovel/, (_, [, name = '']) => {
        if (broker.startedShovels.length === 0) return undefined
        broker.shovels.set(name, {})
        return [204]
      })
      let published = 0
      broker.on(/^GET \/queues/, () => {
        const source = broker.queues.get('a')
        if (!source || broker.shovels.size === 0 || published === 1000) return
        published++
        source.overrides = {messages: 500 + published, messages_ready: 500 + published - unacknowledged}
      })
      expect(await run('move_messages', 'a', 'b')).toMatchObject({exitCode: 3})
      expect(published).toBeLessThan(1000)
      expect(broker.leftovers).toEqual([])
    })

    it('exits with 65 if the source is deleted', async () => {
      broker.on(/^GET \/parameters\/shovel/, () => void broker.queues.delete('a'))
      expect(await run('move_messages', 'a', 'b')).toMatchObject({exitCode: 65})
    })

    it('exits with 3 if the broker refuses the next one', async () => {
      const refusal = {error: 'bad_request', reason: 'limit reached'}
      broker.on(/^PUT \/parameters\/shovel/, () => (broker.startedShovels.length > 0 ? [400, refusal] : undefined))
      await expectPartialMove('the broker rejected the shovel: limit reached')
    })
  })

  it.each([
    [{'x-max-length': 2}, "'b' keeps at most 2 messages and would drop 1 of 3"],
    [{'x-max-length-bytes': 5}, "'b' keeps at most 5 B"],
    [{'x-message-ttl': 1000}, "'b' has no consumer and deletes messages after"],
    [{'x-expires': 60_000}, "'b' is deleted with its messages"],
  ])('moves nothing to a queue with %j', async (args, reason) => {
    broker.addQueue('b', [], args)
    expect(await run('move_messages', 'a', 'b')).toMatchObject({exitCode: 2, stderr: expect.stringContaining(reason)})
    expect(broker.writes).toEqual([])
  })

  it.each([
    ['direct', 'another key', {}, 2],
    ['direct', 'b', {}, 2],
    ['direct', 'another key', {'x-dead-letter-routing-key': 'another key'}, 0],
    ['topic', 'order.*', {}, 2],
    ['topic', '#', {}, 0],
    ['x-delayed-message', '', {}, 2],
  ])(
    'overflows only if a %s exchange bound with "%s" is certain to route the dead letters (%j)',
    async (type, key, args, exitCode) => {
      broker.addQueue('b', [], {'x-max-length': 2, 'x-dead-letter-exchange': 'dlx', ...args})
      broker.addQueue('dead')
      broker.addExchange('dlx', type)
      broker.bind('dlx', 'dead', key)
      expect(await run('move_messages', 'a', 'b')).toMatchObject({exitCode})
      expect(contents().a).toHaveLength(exitCode === 0 ? 0 : 3)
    },
  )

  it('lets the destination drop messages with --allow-data-loss', async () => {
    broker.addQueue('b', [], {'x-max-length': 2})
    expect(await run('move_messages', 'a', 'b', '--allow-data-loss')).toMatchObject({exitCode: 0})
    expect(contents()).toEqual({a: [], b: ['m2', 'm3']})
  })

  it('stops when a destination with reject-publish is full', async () => {
    broker.addQueue('b', [], {'x-max-length': 2, 'x-overflow': 'reject-publish'})
    expect(await run('move_messages', 'a', 'b')).toMatchObject({
      exitCode: 3,
      stderr: expect.stringContaining('only 2 of 3 messages could be moved'),
    })
    expect(contents()).toEqual({a: ['m3'], b: ['m1', 'm2']})
  })

  it('loses no message that the destination rejects, because a publisher has filled it meanwhile', async () => {
    const {messages} = broker.addQueue('b', [], {'x-max-length': 3, 'x-overflow': 'reject-publish'})
    broker.on(/^PUT \/parameters\/shovel/, () => void messages.push({payload: 'other'}))
    await run('move_messages', 'a', 'b')
    expect(contents()).toEqual({a: ['m3'], b: ['other', 'm1', 'm2']})
  })

  it.each([
    ['a stream', {type: 'stream'}],
    ['an auto-delete queue', {auto_delete: true}],
    ['down', {state: 'down'}],
  ])('moves nothing if the source is %s', async (text, reported) => {
    broker.addQueue('a', createMessages(3)).overrides = reported
    expect(await run('move_messages', 'a', 'b')).toMatchObject({
      exitCode: 69,
      stderr: expect.stringContaining(`is ${text}`),
    })
    expect(broker.writes).toEqual([])
  })

  it('exits with 3 if the destination goes down during the move', async () => {
    const destination = broker.addQueue('b')
    broker.on(/^PUT \/parameters\/shovel/, () => {
      destination.overrides = {state: 'down'}
    })
    expect(await run('move_messages', 'a', 'b')).toMatchObject({
      exitCode: 3,
      stderr: expect.stringContaining("the move stopped, because queue 'b'"),
    })
  })

  it.each([
    ['a', 'a', 64],
    ['a\n', 'b', 65],
  ])('writes nothing for a move from %j to %j', async (source, destination, exitCode) => {
    broker.addQueue(source, createMessages(3))
    expect(await run('move_messages', source, destination)).toMatchObject({exitCode})
    expect(broker.writes).toEqual([])
  })

  it('writes nothing if the destination is down', async () => {
    broker.addQueue('b').overrides = {state: 'down'}
    expect(await run('move_messages', 'a', 'b')).toMatchObject({exitCode: 69})
    expect(broker.writes).toEqual([])
  })

  it.each([
    ['drop-head', 3, []],
    ['reject-publish', 3, [2]],
    ['drop-head', 4, [3]],
  ])('counts a destination with %s at %i again if its shovel is held up', async (overflow, limit, sizes) => {
    const {messages} = broker.addQueue('b', [], {'x-max-length': limit, 'x-overflow': overflow})
    broker.holdUp(/^PUT \/parameters/, () => messages.push({payload: 'other'}))
    // This ends a move that would ask for too many messages again and again.
    broker.on(/^GET \/exchanges\/rmqctl/, () => (broker.requests.length > 200 ? accessRefused : undefined))
    await run('move_messages', 'a', 'b', '--retries', '1')
    expect(broker.startedShovels.map((shovel) => shovel['src-delete-after'])).toEqual(sizes)
  })

  it('starts no further shovel after an outage', async () => {
    broker.addQueue('a', createMessages(1001))
    let count = 0
    broker.on(/^GET \/parameters\/shovel\//, () => (count++ < 2 ? [500] : undefined))
    expect(await run('move_messages', 'a', 'b')).toMatchObject({exitCode: 3})
    expect(contents().a).toHaveLength(1)
  })

  it.each([
    ['classic', true],
    ['quorum', false],
  ])(
    'after repeating a rejected delivery out of a %s staging queue, warns of duplicates: %s',
    async (type, isWarned) => {
      broker.addQueue('a', createMessages(3, {kind: 'paid'}), {'x-queue-type': type})
      const {messages} = broker.addQueue('b', [], {'x-max-length': 3, 'x-overflow': 'reject-publish'})
      // Another publisher fills the queue just before the delivery, and a consumer then makes room.
      broker.on(/^PUT \/parameters\/shovel/, () => {
        if (broker.startedShovels.length === 1) messages.push({payload: 'other'})
      })
      broker.on(/^GET/, () => {
        if (messages.length === 3 && messages[0]?.payload === 'other') messages.shift()
      })
      const {exitCode, stderr} = await run('move_messages', 'a', 'b', '--header', 'kind=paid')
      expect([exitCode, stderr.includes('may have duplicates')]).toEqual([0, isWarned])
      expect(contents()).toEqual({a: [], b: ['m1', 'm2', 'm3']})
    },
  )

  it('exits with 69 and removes its exchange if the shovel plugin is disabled', async () => {
    broker.on(/^PUT \/parameters\/shovel/, () => [400, {error: 'bad_request', reason: 'component shovel not found'}])
    expect(await run('move_messages', 'a', 'b')).toMatchObject({
      exitCode: 69,
      stderr: expect.stringContaining('enable rabbitmq_shovel'),
    })
    expect(contents()).toEqual({a: ['m1', 'm2', 'm3'], b: []})
    expect(broker.leftovers).toEqual([])
  })

  it.each([
    [401, 'Access refused.'],
    [400, 'Validation failed\n\nuser "guest" may not connect to vhost "/"\n'],
  ])('imports its shovel only if the PUT of an administrator gets %d', async (status, reason) => {
    expect(await run('move_messages', 'a', 'b')).toMatchObject({exitCode: 0})
    expect(broker.writes).not.toContain('POST /definitions')
    broker.on(/^PUT \/parameters\/shovel/, () => [status, {error: 'refused', reason}])
    expect(await run('move_messages', 'b', 'a')).toMatchObject({exitCode: 0})
    expect(contents()).toEqual({a: ['m1', 'm2', 'm3'], b: []})
  })

  it('exits with 69 and explains what to do if a shovel supervisor is down', async () => {
    const reason = '{noproc,{gen_server,call,[<15110.638.0>,which_children,infinity]}}'
    broker.on(/^PUT \/parameters\/shovel/, () => [400, {error: 'bad_request', reason}])
    expect(await run('move_messages', 'a', 'b')).toMatchObject({
      exitCode: 69,
      stderr: expect.stringContaining('restart the nodes one at a time'),
    })
  })

  it('exits with 77 if the broker refuses access', async () => {
    broker.on(/^PUT \/exchanges/, () => accessRefused)
    expect(await run('-q', 'move_messages', 'a', 'b')).toMatchObject({exitCode: 77, stdout: ''})
  })

  describe('after an earlier move', () => {
    const earlierName = (source: string) => generateMoveName({vhost: '/', name: source})

    it('deletes its shovel, then its entry exchange, then the rest', async () => {
      const [route, shovel] = [earlierName('a'), earlierName('a')]
      broker.addQueue('a')
      broker.addExchange(`${route}-rest`, 'fanout')
      broker.addExchange(route, 'fanout')
      broker.addQueue(`${route}-0`)
      broker.shovels.set(shovel, {'src-queue': 'a'})
      expect(await run('move_messages', 'a', 'b')).toMatchObject({exitCode: 0})
      expect(broker.writes.slice(0, 4)).toEqual([
        `DELETE /parameters/shovel/${shovel}`,
        `DELETE /exchanges/${route}`,
        `DELETE /exchanges/${route}-rest`,
        `DELETE /queues/${route}-0`,
      ])
      expect(broker.leftovers).toEqual([])
    })

    it('deletes its shovel if that never started, and moves the messages', async () => {
      broker.shovels.set(earlierName('a'), {'src-queue': 'a'})
      expect(await run('move_messages', 'a', 'b')).toMatchObject({
        exitCode: 0,
        stderr: expect.stringContaining("an earlier move out of 'a' did not finish, and may have duplicated messages"),
      })
      expect(contents()).toEqual({a: [], b: ['m1', 'm2', 'm3']})
      expect(broker.leftovers).toEqual([])
    })

    it('waits while that move starts further shovels', async () => {
      const route = earlierName('a')
      broker.addExchange(route, 'fanout')
      const endsAt = Date.now() + 60_000
      let deletedAt = 0
      broker.on(/^GET \/parameters\/shovel$/, () => {
        if (Date.now() < endsAt && Date.now() % 3000 < 1500) broker.shovels.set(earlierName('a'), {'src-queue': 'a'})
      })
      broker.on(/^GET \/parameters\/shovel\//, () => broker.shovels.clear())
      broker.on(new RegExp(`^DELETE /exchanges/${route}`), () => {
        deletedAt = Date.now()
      })
      expect(await run('move_messages', 'a', 'b')).toMatchObject({exitCode: 0})
      expect(deletedAt).toBeGreaterThan(endsAt)
    })

    it('keeps the policies of the virtual host', async () => {
      broker.policies.set('own', {name: 'own', pattern: '^none$', 'apply-to': 'queues', priority: 0, definition: {}})
      expect(await run('move_messages', 'a', 'b')).toMatchObject({exitCode: 0})
      expect([...broker.policies.keys()]).toEqual(['own'])
    })

    it('keeps the objects of a move out of another queue', async () => {
      const route = earlierName('b')
      broker.addExchange(route, 'fanout')
      expect(await run('move_messages', 'a', 'b')).toMatchObject({exitCode: 0})
      expect(broker.leftovers).toEqual([route])
    })
  })

  it('starts no further shovel if its exchange was deleted', async () => {
    broker.addQueue('a', createMessages(1500))
    broker.on(/^GET \/parameters\/shovel/, () => broker.exchanges.clear())
    expect(await run('move_messages', 'a', 'b')).toMatchObject({
      exitCode: 3,
      stderr: expect.stringContaining('its temporary exchange was deleted'),
    })
    expect(contents().a).toHaveLength(500)
  })
})

describe('the routing key of a moved message', () => {
  const bindDeadLetters = (key: string, queue = 'dead') => broker.bind('dlx', queue, key)
  beforeEach(() => {
    for (const name of ['dlx', 'events']) broker.addExchange(name, 'direct')
    broker.addQueue('a', [{payload: 'm1', routingKey: 'paid'}])
    broker.addQueue('b', [], {'x-dead-letter-exchange': 'dlx'})
    broker.addQueue('dead')
  })

  it.each([
    [[], 'paid'],
    [['--routing-key', 'b'], 'b'],
    [['--routing-key', ''], ''],
  ])('with %j is %j', async (options, routingKey) => {
    bindDeadLetters(routingKey)
    expect(await run('move_messages', 'a', 'b', ...options)).toMatchObject({exitCode: 0})
    expect(broker.queues.get('b')?.messages).toMatchObject([{routingKey}])
  })

  const fill = (count: number, args = {}) =>
    broker.addQueue(
      'a',
      createMessages(count).map((message) => ({...message, routingKey: 'paid'})),
      args,
    )
  const quorum = {'x-queue-type': 'quorum'}
  const unlimited = {...quorum, 'x-delivery-limit': -1}
  const unreadable = {
    ...quorum,
    'x-delivery-limit': 5,
    'x-dead-letter-exchange': '',
    'x-dead-letter-routing-key': 'dead',
  }

  describe.each([{}, quorum, unlimited])('in a queue with %j', (args) => {
    it.each([1, 1001])('prevents a move of %i if dead letters have no route for it', async (count) => {
      fill(count, args)
      bindDeadLetters('b')
      expect(await run('move_messages', 'a', 'b')).toMatchObject({
        exitCode: 2,
        stderr: expect.stringMatching(
          /'dlx' does not route the key 'paid'. Add --routing-key '?b'?\..*--allow-data-loss/,
        ),
      })
      expect([broker.startedShovels, broker.leftovers]).toEqual([[], []])
      expect(await run('move_messages', 'a', 'b', '--allow-data-loss')).toMatchObject({exitCode: 0})
    })

    it.each([30, 1001])('is not inferred for %i messages from a binding that has delivered none', async (count) => {
      fill(count, args)
      bindDeadLetters('paid')
      broker.bind('events', 'a', 'cancelled')
      expect(await run('move_messages', 'a', 'b')).toMatchObject({exitCode: 0})
    })

    it('does not prevent the return of a long queue that was parked', async () => {
      broker.addQueue('b', fill(1001, args).messages.splice(0), {'x-dead-letter-exchange': 'dlx'})
      bindDeadLetters('paid')
      expect(await run('move_messages', 'b', 'a')).toMatchObject({exitCode: 0})
      expect(await run('-q', 'move_messages', 'a', 'b')).toMatchObject({exitCode: 0, stderr: ''})
    })
  })

  it.each([
    ['paid', 0],
    ['a', 3],
  ])('is left to the broker if a peek could harm the source, with a route for %s', async (key, exitCode) => {
    fill(1, {...unreadable, 'x-delivery-limit': 0})
    bindDeadLetters(key)
    expect(await run('move_messages', 'a', 'b')).toMatchObject({exitCode})
    expect(broker.writes).not.toContain('POST /queues/a/get')
  })

  it('is read while a quorum queue without a delivery limit requeues at its head', async () => {
    fill(31, unlimited)
    bindDeadLetters('paid')
    const definitions: unknown[] = []
    broker.on(/^POST \/queues\/a\/get/, () => void definitions.push(...broker.policies.values()))
    await run('move_messages', 'a', 'b')
    expect(definitions).toMatchObject(Array(2).fill({definition: {'delivery-limit': 1_000_000}}))
  })

  it('is read from a classic queue that has requeued the messages before the shovel starts', async () => {
    const queue = fill(3)
    bindDeadLetters('paid')
    broker.once(/^POST \/queues\/a\/get/, () => {
      queue.overrides = {messages_ready: 1}
      setInterval(() => (queue.overrides = {}), 2000)
    })
    const overrides: unknown[] = []
    broker.once(/^PUT \/parameters/, () => void overrides.push(queue.overrides))
    await run('move_messages', 'a', 'b')
    expect(overrides).toEqual([{}])
  })

  it('must fit into 255 bytes', async () => {
    expect(await run('move_messages', 'a', 'b', '--routing-key', 'ä'.repeat(128))).toMatchObject({exitCode: 64})
  })

  it.each<[string, () => unknown, string[], RegExp, number]>([
    ['the name of the source', () => bindDeadLetters('b'), [], /dry run.*their keys.*--routing-key '?b/, 0],
    ['the key of a binding', () => [bindDeadLetters('a'), broker.bind('events', 'a', 'paid')], [], /their keys/, 0],
    ['the new key', () => bindDeadLetters('a'), ['--routing-key', 'typo'], /key 'typo'/, 2],
  ])('is doubted by a dry run if dead letters have no route for %s', async (_, arrange, options, text, exitCode) => {
    arrange()
    const stderr = expect.stringMatching(text)
    expect(await run('move_messages', 'a', 'b', '--dry-run', ...options)).toMatchObject({exitCode, stderr})
  })

  it.each<[string, () => unknown, string[]]>([
    ['the new key is routed', () => bindDeadLetters('b'), ['--routing-key', 'b']],
    ['the kept key is routed', () => [bindDeadLetters('paid'), broker.bind('events', 'a', 'paid')], []],
    ['the key is routed, although no binding of the source has it', () => bindDeadLetters('paid'), []],
    ['the source is the dead-letter queue', () => bindDeadLetters('paid', 'a'), []],
    ['keys do not matter', () => [broker.addExchange('dlx', 'fanout'), bindDeadLetters('')], []],
    [
      'dead letters get their own key',
      () => broker.addQueue('b', [], {'x-dead-letter-exchange': 'dlx', 'x-dead-letter-routing-key': 'x'}),
      [],
    ],
  ])('is no obstacle if %s', async (_, arrange, options) => {
    arrange()
    expect(await run('-q', 'move_messages', 'a', 'b', ...options)).toMatchObject({exitCode: 0, stderr: ''})
  })
})

describe('move_messages --dry-run', () => {
  const preview = (...args: string[]) => run('-q', 'move_messages', 'a', 'b', '--dry-run', ...args)
  const quorum = {'x-queue-type': 'quorum'}

  it.each<[string, () => unknown, string[], string]>([
    ['all messages', () => {}, [], "3 messages would be moved to 'b'"],
    ['--count', () => {}, ['--count', '1'], "1 message would be moved to 'b'"],
    ['an empty queue', () => broker.addQueue('a'), [], '0 messages would be moved'],
    ['--header', () => {}, ['--header', 'task=pdf'], "Up to 3 messages would be moved to 'b'"],
    [
      'a refreshed count',
      () => broker.addQueue('a', createMessages(3), quorum),
      [],
      "3 messages would be moved to 'b'",
    ],
    [
      'a quorum queue',
      () => broker.addQueue('a', createMessages(3), quorum),
      ['--count', '2'],
      "2 messages would be moved to 'b'",
    ],
  ])('prints the count and the destination, and writes nothing: %s', async (_, arrange, args, line) => {
    arrange()
    expect(await preview(...args)).toEqual({
      exitCode: 0,
      stdout: `${line}\n`,
      stderr: 'Dry run: nothing was changed.\n',
    })
    expect(broker.writes).toEqual([])
  })

  it('prints JSON', async () => {
    const expected = {messages: 3, exact: true, vhost: '/', destinations: ['b']}
    expect(JSON.parse((await preview('--json')).stdout)).toEqual(expected)
  })

  it('warns if the destination would fill up', async () => {
    broker.addQueue('b', [], {'x-max-length': 2, 'x-overflow': 'reject-publish'})
    expect(await preview()).toMatchObject({
      stdout: "Up to 3 messages would be moved to 'b'\n",
      stderr: expect.stringContaining("'b' has room for 2 more messages"),
    })
  })

  it('is refused as the move would be', async () => {
    broker.addQueue('b', [], {'x-max-length': 2})
    expect(await preview()).toMatchObject({exitCode: 2, stdout: ''})
  })

  it.each([0, 3])('says that a count of %i omits what a killed move has staged', async (count) => {
    broker.addQueue('a', createMessages(count))
    broker.addExchange(generateMoveName({vhost: '/', name: 'a'}), 'fanout')
    expect(await preview()).toMatchObject({
      exitCode: 0,
      stdout: expect.stringMatching(`^${count} messages would be moved`),
      stderr: expect.stringContaining('The count omits'),
    })
    expect(broker.writes).toEqual([])
  })
})
