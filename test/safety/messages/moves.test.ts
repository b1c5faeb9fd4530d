// @versions 3.10.8 3.13.7 4.2.5 4.3

import {EventEmitter, once} from 'node:events'
import {describe, expect} from 'vitest'
import {callApi} from '../../helpers/broker/api.ts'
import {InterceptingProxy, passThrough} from '../../helpers/intercepting_proxy.ts'
import {it} from '../../helpers/live/isolated_vhost.ts'
import {drainQueue, fillQueue, whileUnacknowledged} from '../../helpers/live/queue_messages.ts'
import {broker} from '../../helpers/live/shared_broker.ts'
import {asRmqctl, evalErlang, runRmqctl, spawnRmqctl} from '../../helpers/live/tools.ts'

const numbers = (count: number) => Array.from({length: count}, (_, at) => `${at}`)

describe.concurrent('move_messages', () => {
  for (const type of ['classic', 'quorum'])
    it(`moves all messages of a ${type} queue in order, or as many as requested`, async ({isolatedVhost}) => {
      const {vhost, rmqctl, declare, shovels} = isolatedVhost
      const [from, to] = [`${type} ä/b "c"`, `${type} to`]
      await Promise.all([declare(from, '--type', type), declare(to, '--type', type)])
      await fillQueue(broker, vhost, from, 2500)
      expect(await rmqctl('move_messages', '--count', '10', from, to)).toMatchObject({stdout: '10 messages moved\n'})
      expect(await rmqctl('move_messages', from, to)).toEqual({
        exitCode: 0,
        stdout: '2490 messages moved\n',
        stderr: '',
      })
      expect(await drainQueue(broker, vhost, to)).toEqual(numbers(2500))
      expect(await drainQueue(broker, vhost, from)).toEqual([])
      expect(await shovels()).toEqual([])
      expect((await rmqctl('move_messages', from, to)).stdout).toBe('0 messages moved\n')
    })

  for (const type of ['classic', 'quorum'])
    it(`moves the messages of a ${type} queue that a peek held while they were counted`, async ({
      isolatedVhost,
      onTestFinished,
    }) => {
      const {vhost, declare} = isolatedVhost
      await Promise.all([declare('from', '--type', type), declare('to')])
      await fillQueue(broker, vhost, 'from', 20)
      const proxy = new InterceptingProxy(broker.url)
      onTestFinished(proxy.close)
      const requests = new EventEmitter()
      const url = await proxy.http(async (...args) => {
        if (args[0].method !== 'GET' && requests.emit('write')) await holding
        await passThrough(...args)
      })
      let moving: Promise<unknown> | undefined
      const holding = whileUnacknowledged(broker, vhost, 'from', () => {
        moving = runRmqctl({...broker, url}, ['-q', '-p', vhost, 'move_messages', 'from', 'to'], asRmqctl)
        return once(requests, 'write')
      })
      await holding
      expect(await moving).toMatchObject({exitCode: 0, stdout: '20 messages moved\n'})
      expect(await drainQueue(broker, vhost, 'to')).toEqual(numbers(20))
    })

  it('keeps the order of a quorum source if the last chunk is small', async ({isolatedVhost}) => {
    const {vhost, rmqctl, declare} = isolatedVhost
    await Promise.all([declare('from', '--type', 'quorum'), declare('to')])
    await fillQueue(broker, vhost, 'from', 1100)
    expect(await rmqctl('move_messages', '--count', '1005', 'from', 'to')).toMatchObject({exitCode: 0})
    expect(await drainQueue(broker, vhost, 'to')).toEqual(numbers(1005))
    expect(await drainQueue(broker, vhost, 'from')).toEqual(numbers(1100).slice(1005))
  })

  it('keeps properties, headers and bytes, also of a message published by another user', async ({isolatedVhost}) => {
    const {rmqctl, declare} = isolatedVhost
    await Promise.all([declare('whole'), declare('whole to')])
    const options = [
      '--property',
      'user_id=guest',
      '--property',
      'priority=3',
      '--header',
      'n=1.5',
      '--header',
      'a=[1]',
    ]
    await rmqctl('publish_message', '--routing-key', 'whole', ...options, 'ä"\n')
    const get = async (queue: string) =>
      JSON.parse((await rmqctl('get_messages', '--formatter', 'json_stream', queue)).stdout)
    const before = await get('whole')
    await rmqctl('move_messages', 'whole', 'whole to')
    expect(await get('whole to')).toEqual({
      ...before,
      queue: 'whole to',
      exchange: 'whole to.rmqctl',
      redelivered: false,
    })
  })

  it('moves nothing and creates nothing if a name is wrong', async ({isolatedVhost}) => {
    const {vhost, rmqctl, declare, namesOf} = isolatedVhost
    await declare('right')
    await fillQueue(broker, vhost, 'right', 3)
    const before = [await namesOf('queues'), await namesOf('exchanges')]
    for (const [args, message] of [
      [['right', 'wrnog'], `there is no queue 'wrnog' in vhost '${vhost}'`],
      [['wrnog', 'right'], `there is no queue 'wrnog' in vhost '${vhost}'`],
    ] as const)
      expect(await rmqctl('move_messages', ...args)).toEqual({exitCode: 65, stdout: '', stderr: `Error: ${message}.\n`})
    expect((await rmqctl('move_messages', '--to-vhost', 'wrnog', 'right', 'right')).exitCode).toBe(65)
    expect((await rmqctl('move_messages', 'right', 'right')).exitCode).toBe(64)
    expect([await namesOf('queues'), await namesOf('exchanges')]).toEqual(before)
    expect(await drainQueue(broker, vhost, 'right')).toHaveLength(3)
  })

  it('exits with 69 for a stream', async ({isolatedVhost}) => {
    const {vhost, rmqctl, declare} = isolatedVhost
    await Promise.all([declare('streamed', '--type', 'stream'), declare('kept')])
    await fillQueue(broker, vhost, 'streamed', 3)
    expect((await rmqctl('move_messages', 'streamed', 'kept')).exitCode).toBe(69)
    expect(await drainQueue(broker, vhost, 'kept')).toEqual([])
  })

  it('exits with 3 if the destination is full, and reports how many messages were moved', async ({isolatedVhost}) => {
    const {vhost, rmqctl, declare} = isolatedVhost
    await declare('many')
    await declare('full', '--argument', 'x-max-length=10', '--argument', 'x-overflow=reject-publish')
    await fillQueue(broker, vhost, 'many', 30)
    const {exitCode, stderr} = await rmqctl('move_messages', 'many', 'full')
    const arrived = await drainQueue(broker, vhost, 'full')
    const others = await drainQueue(broker, vhost, 'many')
    expect({exitCode, stderr}).toEqual({
      exitCode: 3,
      stderr: `Error: only ${arrived.length} of 30 messages could be moved, because 'full' rejects publishes. The others are still in 'many'.\n`,
    })
    expect([...arrived, ...others].sort()).toEqual(numbers(30).sort())
  })

  it('sends no copies of a message whose header CC names other queues', async ({isolatedVhost}) => {
    const {vhost, rmqctl, declare} = isolatedVhost
    await Promise.all([declare('carbon'), declare('copy'), declare('carbon to')])
    await rmqctl('publish_message', '--routing-key', 'carbon', '--header', 'CC=["copy"]', 'one')
    expect((await rmqctl('move_messages', 'carbon', 'carbon to')).stdout).toBe('1 message moved\n')
    expect([await drainQueue(broker, vhost, 'carbon to'), await drainQueue(broker, vhost, 'copy')]).toEqual([
      ['one'],
      ['one'],
    ])
  })

  const expiry =
    "'small' has no consumer and deletes messages after 2 seconds. Start its consumers first, or give it a dead-letter queue that keeps them"
  for (const [reason, settings, limits] of [
    ["'small' keeps at most 10 messages and would drop 20 of 30", ['x-max-length=10'], undefined],
    ["'small' keeps at most 20 B of messages and would drop the rest", ['x-max-length-bytes=20'], undefined],
    [expiry, ['x-message-ttl=2000'], undefined],
    [expiry, ['x-message-ttl=2000', 'x-dead-letter-exchange=nowhere'], undefined],
    [
      "'small' keeps at most 10 messages and would drop 20 of 30",
      ['x-max-length=10', 'x-dead-letter-exchange=unbound'],
      undefined,
    ],
    ["'small' is deleted with its messages after being unused for 1 minute", ['x-expires=60000'], undefined],
    ["'small' keeps at most 10 messages and would drop 20 of 30", [], {'max-length': 10}],
  ] as const)
    it(`moves nothing if ${reason} (${limits ? 'policy' : settings.join(', ')})`, async ({isolatedVhost}) => {
      const {vhost, segment, rmqctl, declare} = isolatedVhost
      const policy = `/policies/${segment}/small`
      if (limits) await callApi(broker, 'PUT', policy, {pattern: '^small$', 'apply-to': 'queues', definition: limits})
      await Promise.all([declare('large'), declare('small', ...settings.flatMap((each) => ['--argument', each]))])
      await fillQueue(broker, vhost, 'large', 30)
      expect(await rmqctl('move_messages', 'large', 'small')).toEqual({
        exitCode: 2,
        stdout: '',
        stderr: `Error: nothing was moved: ${reason}. To move the messages anyway, add --allow-data-loss.\n`,
      })
      expect(await drainQueue(broker, vhost, 'large')).toHaveLength(30)
    })

  it('relies on a direct dead-letter exchange only once an alternate exchange catches other keys', async ({
    isolatedVhost,
  }) => {
    const {vhost, segment, rmqctl, declare} = isolatedVhost
    const limits = ['--argument', 'x-max-length=10', '--argument', 'x-dead-letter-exchange=amq.direct']
    await Promise.all([declare('large'), declare('small', ...limits), declare('dead')])
    await callApi(broker, 'POST', `/bindings/${segment}/e/amq.direct/q/dead`, {routing_key: 'small'})
    await fillQueue(broker, vhost, 'large', 30)
    expect(await rmqctl('move_messages', 'large', 'small')).toMatchObject({exitCode: 2})

    await callApi(broker, 'POST', `/bindings/${segment}/e/amq.fanout/q/dead`, {})
    const definition = {'alternate-exchange': 'amq.fanout'}
    await callApi(broker, 'PUT', `/policies/${segment}/rest`, {pattern: '^amq.direct$', definition})
    expect(await rmqctl('move_messages', 'large', 'small')).toMatchObject({exitCode: 0})
    const kept = [...(await drainQueue(broker, vhost, 'dead')), ...(await drainQueue(broker, vhost, 'small'))]
    expect(kept).toEqual(Array.from({length: 30}, (_, id) => `${id}`))
  })

  it('does not requeue messages that a quorum queue would drop', async ({isolatedVhost}) => {
    const {vhost, rmqctl, declare} = isolatedVhost
    const limit = ['--type', 'quorum', '--argument', 'x-delivery-limit=0']
    const small = ['--argument', 'x-max-length-bytes=20', '--argument', 'x-overflow=reject-publish']
    await Promise.all([declare('strict', ...limit), declare('refusing', ...small)])
    await fillQueue(broker, vhost, 'strict', 30)
    expect((await rmqctl('move_messages', 'strict', 'refusing')).exitCode).toBe(2)
    expect((await drainQueue(broker, vhost, 'strict')).length).toBe(30)
  })

  it('refuses a partial move if the quorum queue would drop the remaining messages', async ({isolatedVhost}) => {
    const {vhost, rmqctl, declare} = isolatedVhost
    await Promise.all([declare('once', '--type', 'quorum', '--argument', 'x-delivery-limit=0'), declare('once to')])
    await fillQueue(broker, vhost, 'once', 50)
    expect((await rmqctl('move_messages', '--count', '5', 'once', 'once to')).exitCode).toBe(2)
    expect((await rmqctl('move_messages', '--allow-data-loss', 'once', 'once to')).stdout).toBe('50 messages moved\n')
    expect(await drainQueue(broker, vhost, 'once to')).toEqual(numbers(50))
  })

  it('moves nothing out of a queue that the move would auto-delete', async ({isolatedVhost}) => {
    const {vhost, rmqctl, declare} = isolatedVhost
    await Promise.all([declare('ending', '--auto-delete'), declare('ending to')])
    await fillQueue(broker, vhost, 'ending', 3)
    expect((await rmqctl('move_messages', '--count', '1', 'ending', 'ending to')).exitCode).toBe(69)
    expect(await drainQueue(broker, vhost, 'ending')).toEqual(numbers(3))
  })
})

// These tests affect the whole broker, or keep it busy.
describe('move_messages', () => {
  it('moves to another virtual host', async ({isolatedVhost}) => {
    const {vhost, rmqctl, declare} = isolatedVhost
    const other = encodeURIComponent('moves 2')
    await callApi(broker, 'PUT', `/vhosts/${other}`, {})
    await declare('abroad')
    await fillQueue(broker, vhost, 'abroad', 3)
    await runRmqctl(broker, ['declare_queue', '-p', 'moves 2', 'there'], asRmqctl)
    for (const argv of [
      ['get_messages', 'there'],
      ['move_messages', 'there', 'abroad'],
      ['move_messages', 'abroad', 'there', '--to-vhost', 'mistyped'],
    ] as const)
      expect((await rmqctl(...argv)).stderr).toContain("but there is one in vhost 'moves 2'.")
    const line = ['move_messages', '--to-vhost', 'moves 2', 'abroad', 'there']
    expect((await rmqctl(...line)).stdout).toBe('3 messages moved\n')
    expect(await drainQueue(broker, 'moves 2', 'there')).toEqual(numbers(3))
    await callApi(broker, 'DELETE', `/vhosts/${other}`)
  })

  // With a larger prefetch count, the broker discards the last acknowledgements of about one move in four.
  it('moves no message twice out of quorum queues if the disk is slow', async ({isolatedVhost}) => {
    const {vhost, rmqctl, declare} = isolatedVhost
    const each = Array.from({length: 8}, (_, at) => ({from: `slow ${at}`, to: `slow ${at} to`}))
    const stall = 'sys:suspend(ra_log_wal, infinity), timer:sleep(200), sys:resume(ra_log_wal, infinity)'
    const loop = `fun Loop() -> ${stall}, receive stop -> ok after 2 -> Loop() end end`
    for (const {from, to} of each) {
      await Promise.all([declare(from, '--type', 'quorum'), declare(to)])
      // Transient messages are confirmed in smaller batches, so there are more acknowledgements.
      await fillQueue(broker, vhost, from, 1000, {persistent: false})
    }
    await evalErlang(broker, `register(slow_disk, spawn(${loop}))`)
    try {
      for (const outcome of await Promise.all(each.map(({from, to}) => rmqctl('move_messages', from, to))))
        expect(outcome).toEqual({exitCode: 0, stdout: '1000 messages moved\n', stderr: ''})
    } finally {
      // This fails if the loop has crashed.
      await evalErlang(broker, 'slow_disk ! stop')
    }
    for (const {from, to} of each)
      expect([await drainQueue(broker, vhost, from), await drainQueue(broker, vhost, to)]).toEqual([[], numbers(1000)])
  })

  it('leaves at most one shovel supervisor on the broker, however many shovels it runs', async ({isolatedVhost}) => {
    const {vhost, rmqctl, declare} = isolatedVhost
    const countSupervisors = async () =>
      Number(await evalErlang(broker, 'length(mirrored_supervisor:which_children(rabbit_shovel_dyn_worker_sup_sup))'))
    await Promise.all([declare('long'), declare('long to')])
    await fillQueue(broker, vhost, 'long', 5000)
    const before = await countSupervisors()
    expect(await rmqctl('move_messages', 'long', 'long to')).toMatchObject({exitCode: 0})
    expect(await countSupervisors()).toBeLessThanOrEqual(before + 1)
    expect(await drainQueue(broker, vhost, 'long to')).toEqual(numbers(5000))
  })

  for (const signal of ['SIGINT', 'SIGTERM'] as const)
    it(`neither loses nor duplicates messages if it is interrupted by ${signal}`, async ({isolatedVhost}) => {
      const {vhost, declare, shovels} = isolatedVhost
      const [from, to] = [`from ${signal}`, `to ${signal}`]
      await Promise.all([declare(from), declare(to)])
      await fillQueue(broker, vhost, from, 20_000)
      const child = spawnRmqctl(broker, ['move_messages', '-p', vhost, from, to], asRmqctl)
      let stderr = ''
      child.stderr.setEncoding('utf8').on('data', (text) => {
        stderr += text
      })
      await expect.poll(shovels, {interval: 20}).not.toEqual([])
      child.kill(signal)
      expect(await once(child, 'close')).toEqual([null, signal])
      const [there, here] = [await drainQueue(broker, vhost, to), await drainQueue(broker, vhost, from)]
      expect(stderr).toContain(
        `Interrupted: ${there.length} of 20000 messages were moved to '${to}', and ${here.length} are still in '${from}'.`,
      )
      expect(here.length).toBeGreaterThan(0)
      expect([...there, ...here]).toEqual(numbers(20_000))
      expect(await shovels()).toEqual([])
    })
})
