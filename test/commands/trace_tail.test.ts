import {beforeEach, describe, expect, it, vi} from 'vitest'
import {useFakeClock} from '../helpers/clock.ts'
import {accessRefused, FakeBroker} from '../helpers/fake_broker.ts'
import {run} from '../helpers/run.ts'
import {createToken} from '../helpers/tokens.ts'

describe('trace_tail', () => {
  for (const args of [
    ['--exchange', 'events', '--published'],
    ['--formatter', 'csv'],
  ])
    it(`exits with 64 for ${args.join(' ')}, before any request`, async () => {
      expect(await run('trace_tail', ...args)).toMatchObject({exitCode: 64, stdout: ''})
    })
})

describe('trace_tail on a broker', () => {
  let broker: FakeBroker
  beforeEach(() => {
    useFakeClock()
    broker = new FakeBroker()
    broker.addExchange('events', 'topic')
  })

  const copy = (routing_key: string, payload: string, headers = {}) => ({
    exchange: 'events',
    routing_key,
    properties: {headers},
    payload,
    payload_encoding: 'string',
  })

  it('prints what an exchange receives, and deletes its queue', async () => {
    const keys: unknown[] = []
    broker.on(/^POST \/bindings/, ({routing_key}) => void keys.push(routing_key))
    broker.on(/^POST \/queues/, () => [200, [copy('invoice.paid', 'two\nlines')]])
    const outcome = await run('-q', 'trace_tail', '--exchange', 'events:invoice.#', '--count', '1')
    expect(outcome).toEqual({exitCode: 0, stdout: 'published  events  invoice.paid  "two\\nlines"\n', stderr: ''})
    expect(keys).toEqual(['invoice.#'])
    expect(broker.leftovers).toEqual([])
  })

  it('prints publishes and deliveries if tracing is on', async () => {
    const original = {exchange_name: 'events', routing_keys: ['paid']}
    broker.on(/^GET \/vhosts$/, () => [200, {name: '/', tracing: true}])
    broker.on(/^POST \/queues/, () => [
      200,
      [copy('publish.events', 'm1', {...original, routed_queues: ['orders']}), copy('deliver.orders', 'm1', original)],
    ])
    expect(await run('-q', 'trace_tail', '--count', '2')).toEqual({
      exitCode: 0,
      stdout: 'published  events  paid  -> orders  m1\ndelivered  events  paid  <- orders  m1\n',
      stderr: '',
    })
  })

  describe('with a direct exchange', () => {
    const follow = (...flags: string[]) => run('-q', 'trace_tail', '--exchange', 'events', '--timeout', '1', ...flags)
    const turnTracingOn = () => broker.on(/^GET \/vhosts$/, () => [200, {name: '/', tracing: true}])
    beforeEach(() => {
      broker.addExchange('events', 'direct')
      broker.bind('events', broker.addQueue('orders').name, 'paid')
    })

    it('says how to see unroutable messages, and leaves tracing off', async () => {
      const stderr = expect.stringMatching(/^Note: unroutable messages are not shown.* add --enable/)
      expect(await follow()).toMatchObject({exitCode: 0, stderr})
      expect(broker.writes).not.toContain('PUT /vhosts')
    })

    it('needs neither a note nor tracing for one key', async () => {
      const outcome = await run('-q', 'trace_tail', '--exchange', 'events:payd', '--enable', '--timeout', '1')
      expect(outcome).toMatchObject({exitCode: 0, stderr: ''})
      expect(broker.writes).not.toContain('PUT /vhosts')
    })

    it('prints unroutable messages if tracing is on, and the others once', async () => {
      turnTracingOn()
      const trace = (key: string, queues: unknown[]) => ({
        ...copy('publish.events', key, {exchange_name: 'events', routing_keys: [key], routed_queues: queues}),
        exchange: 'amq.rabbitmq.trace',
      })
      broker.once(/^POST \/queues/, (_, [tap]) => [
        200,
        [trace('paid', ['orders', tap]), copy('paid', 'paid'), trace('payd', [])],
      ])
      expect(await follow()).toEqual({
        exitCode: 0,
        stdout: 'published  events  paid  paid\npublished  events  payd  -> no queue  payd\n',
        stderr: '',
      })
    })

    it('follows the bound keys if the user may not read the firehose', async () => {
      turnTracingOn()
      broker.on(/^POST \/definitions/, () => [405])
      broker.on(/^POST \/bindings\/e\/amq.rabbitmq.trace/, () => accessRefused)
      expect(await follow()).toMatchObject({exitCode: 0, stderr: expect.stringContaining('are not shown')})
    })

    it('names --enable if there is no key to follow', async () => {
      broker.bindings = []
      expect(await follow()).toMatchObject({exitCode: 69, stderr: expect.stringContaining('add --enable')})
      expect(broker.writes).toEqual([])
    })
  })

  it('exits with 75 and deletes its queue if too few messages arrive in time', async () => {
    const outcome = await run('trace_tail', '--exchange', 'events', '--count', '1', '--timeout', '2')
    expect(outcome).toMatchObject({exitCode: 75, stderr: 'Error: only 0 of 1 message were received in 2 seconds.\n'})
    expect(broker.leftovers).toEqual([])
  })

  it('prints its backlog at the timeout, and stops although messages keep arriving', async () => {
    const message = {
      exchange: 'events',
      routing_key: 'paid',
      properties: {},
      payload: 'x',
      payload_encoding: 'string',
      payload_bytes: 1,
    }
    broker.on(/^POST \/queues/, () => {
      vi.advanceTimersByTime(1500)
      return [200, [{...message, message_count: 4}]]
    })
    const outcome = await run('trace_tail', '--exchange', 'events', '--count', '50', '--timeout', '2')
    expect(outcome).toMatchObject({exitCode: 75, stderr: 'Error: only 7 of 50 messages were received in 2 seconds.\n'})
  })

  it('declares a queue that no policy can make reject or dead-letter its copies', async () => {
    let args: unknown
    broker.on(/^PUT \/queues/, (body) => {
      args = body.arguments
    })
    await run('trace_tail', '--exchange', 'events', '--timeout', '1')
    expect(args).toMatchObject({
      'x-overflow': 'drop-head',
      'x-dead-letter-exchange': expect.stringMatching(/-nowhere$/),
    })
  })

  it('warns if a topic binding that it could not import is interrupted', async () => {
    broker.on(/^POST \/definitions/, () => [405])
    broker.on(/^POST \/bindings/, () => [504, {}])
    expect((await run('trace_tail', '--exchange', 'events')).stderr).toContain("check that 'events'")
  })

  it.each([
    ['without --enable', [], true],
    ['while another run needs it', ['--enable'], false],
  ])('leaves tracing on %s', async (_, flags, isOtherEnding) => {
    broker.on(/^GET \/vhosts$/, () => [200, {name: '/', tracing: true}])
    const {name} = broker.addQueue('rmqctl-trace-off-other')
    if (isOtherEnding) broker.on(/^POST \/queues/, () => void broker.queues.delete(name))
    expect(await run('trace_tail', '--timeout', '1', ...flags)).toMatchObject({exitCode: 0})
    expect(broker.writes).not.toContain('PUT /vhosts')
  })

  it.each([
    ['warns once if tracing is turned off', [], false, 1],
    ['does not warn while tracing stays on', [], true, 0],
    ['does not warn with --exchange, which needs no tracing', ['--exchange', 'events'], false, 0],
  ])('%s', async (_, flags, staysOn, warningCount) => {
    let tracing = true
    broker.on(/^GET \/vhosts$/, () => [200, {name: '/', tracing}])
    broker.on(/^POST \/queues/, () => {
      tracing = staysOn
    })
    const {exitCode, stderr} = await run('trace_tail', '--timeout', '12', ...flags)
    expect(exitCode).toBe(0)
    expect([...stderr.matchAll(/tracing is now off/g)]).toHaveLength(warningCount)
  })

  it('lists no queues without --enable', async () => {
    const onListing = vi.fn()
    broker.on(/^GET \/vhosts$/, () => [200, {name: '/', tracing: true}])
    broker.on(/^GET \/queues$/, onListing)
    expect(await run('trace_tail', '--timeout', '1')).toMatchObject({exitCode: 0})
    expect(onListing).not.toHaveBeenCalled()
  })

  it('turns tracing off before its token expires', async () => {
    const states: unknown[] = []
    broker.on(/^PUT \/vhosts/, ({tracing}) => {
      states.push(tracing)
      return [204]
    })
    broker.once(/^POST \/queues/, () => void vi.advanceTimersByTime(15_000))
    expect(await run('trace_tail', '--enable', '--timeout', '17', '--token', createToken(33))).toMatchObject({
      exitCode: 77,
    })
    expect(states).toEqual([true, false])
  })

  it('changes nothing if tracing is off', async () => {
    expect(await run('trace_tail')).toMatchObject({exitCode: 69, stderr: expect.stringContaining('tracing is off')})
    expect(broker.writes).toEqual([])
  })

  it.each([
    ['x-consistent-hash', {}, 'of type x-consistent-hash'],
    ['topic', {arguments: {'alternate-exchange': 'rest'}}, 'has an alternate exchange'],
    ['topic', {policy: 'fallback'}, 'has an alternate exchange'],
    ['topic', {auto_delete: true}, 'is auto-delete'],
  ])('binds no queue that would affect an exchange of type %s with %j', async (type, extra, reason) => {
    broker.addExchange('events', type, extra)
    const definition = {'alternate-exchange': 'rest'}
    broker.on(/^GET \/policies/, () => [200, [{vhost: '/', name: 'fallback', pattern: '', priority: 0, definition}]])
    expect(await run('trace_tail', '--exchange', 'events', '--timeout', '1')).toMatchObject({
      exitCode: 69,
      stderr: expect.stringContaining(reason),
    })
    expect(broker.writes).toEqual([])
  })

  it('exits with 77 and deletes its queue if the broker refuses the binding', async () => {
    broker.on(/^POST \/bindings/, () => accessRefused)
    expect(await run('trace_tail', '--exchange', 'events')).toMatchObject({exitCode: 77})
    expect(broker.leftovers).toEqual([])
  })
})
