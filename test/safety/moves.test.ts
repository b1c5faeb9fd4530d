import {once} from 'node:events'
import {afterAll, beforeEach, describe, expect, it} from 'vitest'

import {api} from '../helpers/broker/api.js'
import {drain, fill, rejectAll} from '../helpers/live/filled_queue.js'
import {makeVhost} from '../helpers/live/send.js'
import {broker} from '../helpers/live/shared_broker.js'
import {ours, ownName, spawnOurs} from '../helpers/live/tools.js'

const vhost = 'moves/ä "1"'
const v = encodeURIComponent(vhost)

beforeEach(() => makeVhost(broker, vhost))
afterAll(() => api(broker, 'DELETE', `/vhosts/${v}`))

const rmqctl = (...args: string[]) => ours(broker, ['-q', '-p', vhost, ...args], ownName)
const declare = (name: string, ...more: string[]) => rmqctl('declare_queue', ...more, name)
const namesOf = async (kind: string) =>
  (await api(broker, 'GET', `/${kind}/${v}?columns=name&disable_stats=true`)).body.map(({name}: {name: string}) => name)
const shovels = async () => (await api(broker, 'GET', `/parameters/shovel/${v}`)).body
const numbers = (count: number) => Array.from({length: count}, (_, at) => `${at}`)

describe('move_messages', {timeout: 120_000}, () => {
  for (const type of ['classic', 'quorum'])
    it(`moves all messages of a ${type} queue in order, or as many as wanted`, async () => {
      const [from, to] = [`${type} ä/b "c"`, `${type} to`]
      await Promise.all([declare(from, '--type', type), declare(to, '--type', type)])
      await fill(broker, vhost, from, 2500)
      expect(await rmqctl('move_messages', '--count', '10', from, to)).toMatchObject({stdout: '10 messages moved\n'})
      expect(await rmqctl('move_messages', from, to)).toEqual({
        exitCode: 0,
        stdout: '2490 messages moved\n',
        stderr: '',
      })
      expect(await drain(broker, vhost, to)).toEqual(numbers(2500))
      expect(await drain(broker, vhost, from)).toEqual([])
      expect(await shovels()).toEqual([])
      expect((await rmqctl('move_messages', from, to)).stdout).toBe('0 messages moved\n')
    })

  // Without care, the broker would forget some of the last acknowledgements in about every tenth move.
  it('moves no message twice out of quorum queues if the disk is slow', async () => {
    const each = Array.from({length: 16}, (_, at) => ({from: `slow ${at}`, to: `slow ${at} to`}))
    const wal = 'whereis(ra_log_wal)'
    const stall = `Loop = fun(Loop, P) -> erlang:suspend_process(P), timer:sleep(10), erlang:resume_process(P), timer:sleep(2), Loop(Loop, P) end`
    for (const {from, to} of each) await Promise.all([declare(from, '--type', 'quorum'), declare(to)])
    for (const {from} of each) await fill(broker, vhost, from, 1000)
    await broker.rabbitmqctl('eval', `register(slow_disk, spawn(fun() -> ${stall}, Loop(Loop, ${wal}) end)).`)
    try {
      await Promise.all(each.map(({from, to}) => rmqctl('move_messages', from, to)))
    } finally {
      await broker.rabbitmqctl('eval', 'exit(whereis(slow_disk), kill).')
    }
    for (const {from, to} of each)
      expect([await drain(broker, vhost, from), await drain(broker, vhost, to)]).toEqual([[], numbers(1000)])
  })

  it('keeps properties, headers and bytes, also of a message whose user is another', async () => {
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
      exchange: expect.stringMatching(/^rmqctl-move-/),
      redelivered: false,
    })
  })

  it('moves nothing and creates nothing if a name is wrong', async () => {
    await declare('right')
    await fill(broker, vhost, 'right', 3)
    const before = [await namesOf('queues'), await namesOf('exchanges')]
    for (const [args, message] of [
      [['right', 'wrnog'], `there is no queue 'wrnog' in vhost '${vhost}'`],
      [['wrnog', 'right'], `there is no queue 'wrnog' in vhost '${vhost}'`],
      [['--to-exchange', 'right', 'wrnog'], `there is no exchange 'wrnog' in vhost '${vhost}'`],
    ] as const)
      expect(await rmqctl('move_messages', ...args)).toEqual({exitCode: 65, stdout: '', stderr: `Error: ${message}.\n`})
    expect((await rmqctl('move_messages', '--to-vhost', 'wrnog', 'right', 'right')).exitCode).toBe(65)
    expect((await rmqctl('move_messages', 'right', 'right')).exitCode).toBe(64)
    expect([await namesOf('queues'), await namesOf('exchanges')]).toEqual(before)
    expect(await drain(broker, vhost, 'right')).toHaveLength(3)
  })

  it('exits with 69 for a stream, and for an exchange that would drop everything', async () => {
    await Promise.all([declare('streamed', '--type', 'stream'), declare('kept'), rmqctl('declare_exchange', 'unbound')])
    await fill(broker, vhost, 'kept', 3)
    expect((await rmqctl('move_messages', 'streamed', 'kept')).exitCode).toBe(69)
    expect((await rmqctl('move_messages', '--to-exchange', 'kept', 'unbound')).exitCode).toBe(69)
    expect(await drain(broker, vhost, 'kept')).toHaveLength(3)
  })

  it('moves through an exchange to another virtual host', async () => {
    const other = encodeURIComponent('moves 2')
    await api(broker, 'PUT', `/vhosts/${other}`, {})
    await declare('abroad')
    await fill(broker, vhost, 'abroad', 3)
    await ours(broker, ['declare_queue', '-p', 'moves 2', 'there'], ownName)
    for (const words of [
      ['get_messages', 'there'],
      ['move_messages', 'there', 'abroad'],
    ] as const)
      expect((await rmqctl(...words)).stderr).toContain("but there is one in vhost 'moves 2'.")
    await ours(broker, ['declare_binding', '-p', 'moves 2', 'amq.fanout', 'there'], ownName)
    const line = ['move_messages', '--to-vhost', 'moves 2', '--to-exchange', 'abroad', 'amq.fanout']
    expect((await rmqctl(...line)).stdout).toBe('3 messages moved\n')
    expect(await drain(broker, 'moves 2', 'there')).toEqual(numbers(3))
    await api(broker, 'DELETE', `/vhosts/${other}`)
  })

  it('exits with 3 if the destination is full, and says how many messages were moved', async () => {
    await declare('many')
    await declare('full', '--argument', 'x-max-length=10', '--argument', 'x-overflow=reject-publish')
    await fill(broker, vhost, 'many', 30)
    const {exitCode, stderr} = await rmqctl('move_messages', 'many', 'full')
    const arrived = await drain(broker, vhost, 'full')
    const others = await drain(broker, vhost, 'many')
    expect({exitCode, stderr}).toEqual({
      exitCode: 3,
      stderr: `Error: only ${arrived.length} of 30 messages could be moved, because 'full' takes no more. The others are still in 'many'.\n`,
    })
    expect([...arrived, ...others].sort()).toEqual(numbers(30).sort())
  })

  it('sends no copies of a message whose header CC names other queues', async () => {
    await Promise.all([declare('carbon'), declare('copy'), declare('carbon to')])
    await rmqctl('publish_message', '--routing-key', 'carbon', '--header', 'CC=["copy"]', 'one')
    expect((await rmqctl('move_messages', 'carbon', 'carbon to')).stdout).toBe('1 message moved\n')
    expect([await drain(broker, vhost, 'carbon to'), await drain(broker, vhost, 'copy')]).toEqual([['one'], ['one']])
  })

  for (const [reason, settings, limits] of [
    ["'small' keeps at most 10 messages and would drop 20 of 30", ['x-max-length=10'], undefined],
    ["'small' keeps at most 20 B of messages and would drop the rest", ['x-max-length-bytes=20'], undefined],
    ["'small' has no consumer and deletes messages after 2 seconds", ['x-message-ttl=2000'], undefined],
    [
      "'small' has no consumer and deletes messages after 2 seconds",
      ['x-message-ttl=2000', 'x-dead-letter-exchange=nowhere'],
      undefined,
    ],
    [
      "'small' keeps at most 10 messages and would drop 20 of 30",
      ['x-max-length=10', 'x-dead-letter-exchange=unbound'],
      undefined,
    ],
    ["'small' is deleted with its messages when nobody has used it for 1 minute", ['x-expires=60000'], undefined],
    ["'small' keeps at most 10 messages and would drop 20 of 30", [], {'max-length': 10}],
  ] as const)
    it(`moves nothing if ${reason} (${limits ? 'policy' : settings.join(', ')})`, async () => {
      const policy = `/policies/${v}/small`
      if (limits) await api(broker, 'PUT', policy, {pattern: '^small$', 'apply-to': 'queues', definition: limits})
      await Promise.all([declare('large'), declare('small', ...settings.flatMap((each) => ['--argument', each]))])
      await fill(broker, vhost, 'large', 30)
      expect(await rmqctl('move_messages', 'large', 'small')).toEqual({
        exitCode: 2,
        stdout: '',
        stderr: `Error: nothing was moved: ${reason}. To move them all the same, add --allow-data-loss.\n`,
      })
      expect(await drain(broker, vhost, 'large')).toHaveLength(30)
      await Promise.all(['large', 'small'].map((name) => rmqctl('delete_queue', name)))
      await api(broker, 'DELETE', policy)
    })

  it('moves nothing to an exchange behind which messages would be lost', async () => {
    await Promise.all([declare('whole'), declare('short', '--argument', 'x-max-length=10')])
    for (const [name, ...more] of [['dead end'], ['behind'], ['before'], ['lossy', '--type', 'direct']])
      await rmqctl('declare_exchange', '--type', 'fanout', ...more, String(name))
    const caught = ['--type', 'direct', '--argument', 'alternate-exchange=dead end', 'caught']
    await rmqctl('declare_exchange', ...caught)
    await rmqctl('declare_binding', '--to-exchange', 'before', 'behind')
    await rmqctl('declare_binding', 'lossy', 'short', '--routing-key', 'whole')
    await fill(broker, vhost, 'whole', 30)
    const codes = []
    for (const name of ['caught', 'before', 'lossy'])
      codes.push((await rmqctl('move_messages', '--to-exchange', 'whole', name)).exitCode)
    // From the first one all messages come back.
    expect(codes).toEqual([3, 2, 2])
    expect(await drain(broker, vhost, 'whole')).toHaveLength(30)
  })

  it('gives a quorum queue no messages back that it would drop', async () => {
    const limit = ['--type', 'quorum', '--argument', 'x-delivery-limit=0']
    const small = ['--argument', 'x-max-length-bytes=20', '--argument', 'x-overflow=reject-publish']
    await Promise.all([declare('strict', ...limit), declare('refusing', ...small)])
    await fill(broker, vhost, 'strict', 30)
    expect((await rmqctl('move_messages', 'strict', 'refusing')).exitCode).toBe(2)
    await rmqctl('declare_binding', 'amq.direct', 'refusing', '--routing-key', 'no match')
    expect((await rmqctl('move_messages', '--to-exchange', 'strict', 'amq.direct')).exitCode).toBe(2)
    expect((await drain(broker, vhost, 'strict')).length).toBe(30)
  })

  it('leaves messages in the source that no binding of an exchange matches', async () => {
    await Promise.all([declare('mixed'), declare('errors'), rmqctl('declare_exchange', 'logs', '--type', 'topic')])
    await rmqctl('declare_binding', 'logs', 'errors', '--routing-key', '*.error')
    await rmqctl('declare_binding', 'amq.topic', 'mixed', '--routing-key', '#')
    for (const key of ['a.error', 'a.info', 'b.error'])
      await rmqctl('publish_message', '--exchange', 'amq.topic', '--routing-key', key, key)
    expect(await rmqctl('move_messages', '--to-exchange', 'mixed', 'logs')).toEqual({
      exitCode: 3,
      stdout: '',
      stderr:
        "Error: only 2 of 3 messages could be moved, because no binding of 'logs' matches the others, or a queue takes no more. The others are still in 'mixed'.\n",
    })
    expect(await drain(broker, vhost, 'errors')).toEqual(['a.error', 'b.error'])
    expect(await drain(broker, vhost, 'mixed')).toEqual(['a.info'])
  })

  it('takes no part of a quorum queue that would drop the messages behind it', async () => {
    await Promise.all([declare('once', '--type', 'quorum', '--argument', 'x-delivery-limit=0'), declare('once to')])
    await fill(broker, vhost, 'once', 50)
    expect((await rmqctl('move_messages', '--count', '5', 'once', 'once to')).exitCode).toBe(2)
    expect((await rmqctl('move_messages', 'once', 'once to')).stdout).toBe('50 messages moved\n')
    expect(await drain(broker, vhost, 'once to')).toEqual(numbers(50))
  })

  it('takes nothing out of a queue that would end with the move', async () => {
    await Promise.all([declare('ending', '--auto-delete'), declare('ending to')])
    await fill(broker, vhost, 'ending', 3)
    expect((await rmqctl('move_messages', '--count', '1', 'ending', 'ending to')).exitCode).toBe(69)
    expect(await drain(broker, vhost, 'ending')).toEqual(numbers(3))
  })

  for (const signal of ['SIGINT', 'SIGTERM'] as const)
    it(`loses and doubles nothing if it is interrupted by ${signal}`, async () => {
      const [from, to] = [`from ${signal}`, `to ${signal}`]
      await Promise.all([declare(from), declare(to)])
      await fill(broker, vhost, from, 20_000)
      const child = spawnOurs(broker, ['move_messages', '-p', vhost, from, to], ownName)
      let stderr = ''
      child.stderr.setEncoding('utf8').on('data', (text) => {
        stderr += text
      })
      await expect.poll(shovels, {interval: 20}).not.toEqual([])
      child.kill(signal)
      expect(await once(child, 'close')).toEqual([null, signal])
      const [there, here] = [await drain(broker, vhost, to), await drain(broker, vhost, from)]
      expect(stderr).toContain(
        `Interrupted: ${there.length} of 20000 messages were moved to '${to}', and ${here.length} are still in '${from}'.`,
      )
      expect(here.length).toBeGreaterThan(0)
      expect([...there, ...here]).toEqual(numbers(20_000))
      expect(await shovels()).toEqual([])
    })
})

describe('requeue_messages', {timeout: 120_000}, () => {
  it('counts more messages than its own queues keep', async () => {
    await declare('dead')
    await declare('many', '--argument', 'x-dead-letter-exchange=', '--argument', 'x-dead-letter-routing-key=dead')
    await fill(broker, vhost, 'many', 1010)
    await rejectAll(broker, vhost, 'many', 1010)
    expect((await rmqctl('requeue_messages', 'dead')).stdout).toContain("1010 messages went back to 'many'")
  })

  for (const type of ['classic', 'quorum'])
    it(`sends dead letters of ${type} queues back to where they come from, and keeps the others`, async () => {
      const dead = `${type} dead`
      const origins = [`${type} orders`, `${type} "ä/1"`] as const
      await declare(dead, '--type', type)
      const letters = ['x-dead-letter-exchange=', `x-dead-letter-routing-key=${dead}`]
      for (const [at, name] of origins.entries()) {
        await declare(name, '--type', type, ...letters.flatMap((word) => ['--argument', word]))
        await fill(broker, vhost, name, 20 + at)
        await rejectAll(broker, vhost, name, 20 + at)
      }
      await fill(broker, vhost, dead, 3)
      const before = [await namesOf('queues'), await namesOf('exchanges')]
      const {stdout, exitCode} = await rmqctl('requeue_messages', '--formatter', 'json', dead)
      expect({exitCode, ...JSON.parse(stdout)}).toEqual({
        exitCode: 0,
        queues: {[origins[0]]: 20, [origins[1]]: 21},
        stayed: 3,
      })
      expect([await namesOf('queues'), await namesOf('exchanges')]).toEqual(before)
      expect(await drain(broker, vhost, origins[0])).toHaveLength(20)
      expect(await drain(broker, vhost, origins[1])).toHaveLength(21)
      expect(await drain(broker, vhost, dead)).toEqual(numbers(3))
    })

  for (const type of ['classic', 'quorum'])
    it(`sends a ${type} message back to the queue that rejected it, not to the delay queue before it`, async () => {
      const [delay, work, dead] = ['delay', 'work', 'work.dlq'].map((name) => `${type} ${name}`) as [
        string,
        string,
        string,
      ]
      const to = (name: string) => ['x-dead-letter-exchange=', `x-dead-letter-routing-key=${name}`]
      const options = (...all: string[]) => ['--type', type, ...all.flatMap((word) => ['--argument', word])]
      await declare(dead)
      await declare(work, ...options(...to(dead)))
      await declare(delay, ...options(...to(work), 'x-message-ttl=50'))
      await fill(broker, vhost, delay, 3)
      await rejectAll(broker, vhost, work, 3)
      expect((await rmqctl('requeue_messages', dead)).stdout).toBe(
        `3 messages went back to '${work}'\n0 messages stayed in '${dead}'\n`,
      )
      expect((await drain(broker, vhost, work)).sort()).toEqual(numbers(3))
    })

  it('doubles nothing if a policy gives every queue a dead-letter exchange', async () => {
    const policy = `/policies/${v}/all`
    await Promise.all([
      declare('usual'),
      declare('usual failed'),
      rmqctl('declare_exchange', 'dlx', '--type', 'fanout'),
    ])
    await rmqctl('declare_binding', 'dlx', 'usual failed')
    const definition = {'dead-letter-exchange': 'dlx', 'max-length': 100_000}
    await api(broker, 'PUT', policy, {pattern: '.*', 'apply-to': 'queues', definition})
    await fill(broker, vhost, 'usual', 10)
    await rejectAll(broker, vhost, 'usual', 10)
    await rmqctl('requeue_messages', 'usual failed')
    expect((await drain(broker, vhost, 'usual')).sort()).toEqual(numbers(10))
    expect(await drain(broker, vhost, 'usual failed')).toEqual([])
    await api(broker, 'DELETE', policy)
  })

  it('removes what an earlier command has left, because it was killed', async () => {
    const left = `rmqctl-move-${(Date.now() - 2 * 86_400_000).toString(36)}-00000000`
    await Promise.all([declare('again dead'), declare('again', '--argument', 'x-dead-letter-exchange=amq.fanout')])
    await fill(broker, vhost, 'again dead', 1)
    for (const name of [left, `${left}-rest`]) await rmqctl('declare_exchange', name)
    const {stdout, stderr} = await rmqctl('requeue_messages', 'again dead')
    expect(stdout).toBe("1 message stayed in 'again dead'\n")
    expect(stderr).toContain('What stayed comes from no queue that sends its dead letters here.')
    expect((await namesOf('exchanges')).filter((name: string) => name.startsWith('rmqctl-'))).toEqual([])
  })

  it('says how many went where, one line for each queue', async () => {
    await declare('lone', '--argument', 'x-dead-letter-exchange=', '--argument', 'x-dead-letter-routing-key=lone dead')
    await declare('lone dead')
    await fill(broker, vhost, 'lone', 1)
    await rejectAll(broker, vhost, 'lone', 1)
    expect((await rmqctl('requeue_messages', 'lone dead')).stdout).toBe(
      "1 message went back to 'lone'\n0 messages stayed in 'lone dead'\n",
    )
    expect((await rmqctl('requeue_messages', 'nowhere')).exitCode).toBe(65)
  })

  it('says of how many messages the others stayed, if it took only some', async () => {
    await declare('part dead')
    const letters = ['--argument', 'x-dead-letter-exchange=', '--argument', 'x-dead-letter-routing-key=part dead']
    await declare('part', ...letters)
    await fill(broker, vhost, 'part', 20)
    await rejectAll(broker, vhost, 'part', 20)
    expect((await rmqctl('requeue_messages', '--count', '5', 'part dead')).stdout).toBe(
      "5 messages went back to 'part'\n0 of the 5 messages taken stayed in 'part dead'\n",
    )
    expect(await drain(broker, vhost, 'part dead')).toHaveLength(15)
  })
})
