import {beforeEach, describe, expect, it} from 'vitest'
import {useFakeClock} from '../../../helpers/clock.ts'
import {captureRecoveryFiles, captureShutdownHooks} from '../../../helpers/early_exit.ts'
import {accessRefused, createMessages, FakeBroker} from '../../../helpers/fake_broker.ts'
import {mockNetwork} from '../../../helpers/network.ts'
import {run, runAs} from '../../../helpers/run.ts'

mockNetwork()

let broker: FakeBroker
let readRecovered: () => string[]
beforeEach(() => {
  useFakeClock()
  readRecovered = captureRecoveryFiles()
})

/**
 * Adds a quorum queue with default settings, which counts, reorders and drops requeued messages as 3.13 and 4.2 do.
 *
 * @param requeues how often each of the first messages has been requeued
 * @param usesTail whether 3.13 requeues at the tail without a policy; 4.3 does not always
 */
function addQuorumQueue(
  length: number,
  {requeues = [] as number[], version = '4.2.5', tag = 'management', args = {}, usesTail = true} = {},
) {
  broker = new FakeBroker(version)
  broker.on(/^GET \/whoami/, () => [200, {name: 'guest', tags: [tag]}])
  const queue = broker.addQueue('jobs', createMessages(length), {'x-queue-type': 'quorum', ...args})
  const {messages} = queue
  const counts = new Map(requeues.map((count, index) => [messages[index], count]))
  broker.on(/^POST \/queues/, ({count, ackmode, truncate}) => {
    const fetched = messages.splice(0, Number(count))
    const response = fetched.map((each, index) => ({
      exchange: '',
      routing_key: 'jobs',
      properties: {headers: {'x-delivery-count': counts.get(each), ...each.headers}},
      payload: each.payload.slice(0, truncate as number | undefined),
      payload_encoding: 'string',
      redelivered: counts.has(each),
      message_count: messages.length + fetched.length - index - 1,
    }))
    if (String(ackmode).endsWith('false')) return [200, response]
    for (const each of fetched) counts.set(each, (counts.get(each) ?? 0) + 1)
    const kept = fetched.filter((each) => broker.policies.size > 0 || Number(counts.get(each)) <= 20)
    const position =
      usesTail && version < '4' && broker.policies.size === 0
        ? messages.length
        : messages.filter((each) => counts.has(each)).length
    messages.splice(position, 0, ...kept)
    return [200, response]
  })
  return queue
}

const get = (...options: string[]) => run('-q', 'get_messages', 'jobs', ...options)
const listPrinted = (stdout: string) => stdout.match(/\bm\d+/g) ?? []

describe('a peek without the policymaker tag', () => {
  it.each([
    ['4.2.5', /After 19 more requeues/],
    ['4.3.6', /^$/],
    ['3.13.7', /^$/],
  ])('fetches 30 messages with one request on %s', async (version, warning) => {
    addQuorumQueue(30, {version})
    expect(await get('--count=30')).toMatchObject({exitCode: 0, stderr: expect.stringMatching(warning)})
    expect(broker.writes.filter((write) => write.endsWith('/get'))).toHaveLength(1)
  })

  it.each([
    [31, 31, [], 2, 0],
    [31, 31, ['--allow-data-loss'], 0, 31],
    [30, 30, [], 0, 30],
    [31, 0, [], 2, 0],
  ])(
    'with a large --count, at %i messages counted as %i, with %j exits with %i',
    async (length, counted, options, code, printed) => {
      addQuorumQueue(length).overrides.messages_ready = counted
      const {exitCode, stdout} = await get('--count=100', ...options)
      expect([exitCode, listPrinted(stdout).length]).toEqual([code, printed])
    },
  )

  it('publishes the whole of a message back that it has dropped', async () => {
    addQuorumQueue(2, {requeues: [20, 19]})
    const stderr = expect.stringContaining("1 message exceeded the delivery limit of 'jobs', and was published back")
    expect(await get('--count=2', '--raw', '--truncate=1')).toEqual({exitCode: 0, stdout: 'm\nm\n', stderr})
    expect([broker.getPayloads('jobs'), readRecovered()]).toEqual([['m2', 'm1'], []])
  })

  it.each<[string, () => unknown, string[]]>([
    ['not exactly', () => broker.queues.get('jobs')?.messages.map((each) => (each.headers = {eta: null})), ['m1']],
    ['not published back', () => broker.on(/publish$/, ({payload}) => (payload ? accessRefused : undefined)), []],
  ])('saves a dropped message and fails if it is %s', async (text, prepare, remaining) => {
    addQuorumQueue(1, {requeues: [20]})
    prepare()
    expect(await get()).toMatchObject({exitCode: 3, stderr: expect.stringContaining(text)})
    expect([broker.getPayloads('jobs'), readRecovered()]).toEqual([remaining, ['m1']])
  })

  it.each([{}, {'x-max-length': 10}])('does not publish a message that a queue with %j has received', async (args) => {
    addQuorumQueue(1, {requeues: [20], args: {'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': 'dead'}})
    broker.addQueue('dead', [], args)
    expect(await get()).toMatchObject({exitCode: 3, stderr: expect.stringContaining("dead-lettered to 'dead'")})
    expect(broker.getPayloads('jobs')).toEqual([])
  })

  it('publishes a dropped message back before a signal ends the process', async () => {
    const interrupt = captureShutdownHooks()
    addQuorumQueue(1, {requeues: [20]})
    let payloadsAtExit: Promise<unknown> | undefined
    broker.on(/publish$/, ({payload}) => {
      if (payload) payloadsAtExit = interrupt().then(() => broker.getPayloads('jobs'))
    })
    await get()
    expect(await payloadsAtExit).toEqual(['m1'])
  })

  it.each([
    ['4.2.5', 2],
    ['4.3.6', 0],
  ])('by a user who may not publish exits on %s with %i', async (version, exitCode) => {
    addQuorumQueue(1, {version})
    broker.on(/publish$/, () => accessRefused)
    expect(await get()).toMatchObject({exitCode})
    expect(broker.writes.includes('POST /queues/jobs/get')).toBe(exitCode === 0)
  })

  it('gives up the order instead of dropping a message', async () => {
    addQuorumQueue(3, {requeues: [19]})
    expect(await get()).toMatchObject({exitCode: 0, stderr: expect.stringContaining('may have changed places')})
    expect(broker.getPayloads('jobs')).toEqual(['m1', 'm2', 'm3'])
  })

  it('ignores the delivery count that a message has brought from another queue', async () => {
    addQuorumQueue(0).messages.push({payload: 'm1', headers: {'x-delivery-count': 20}})
    expect(await get()).toMatchObject({exitCode: 0, stderr: expect.stringContaining('After 19 more')})
  })

  it('reports no loss on 4.3, which does not count it', async () => {
    addQuorumQueue(1, {requeues: [20], version: '4.3.6'})
    expect(await get()).toMatchObject({exitCode: 0, stderr: ''})
  })
})

describe.each([
  {requeues: [1]},
  {requeues: [1, 1, 1, 1, 1]},
  {requeues: Array(30).fill(7)},
  {version: '3.13.7'},
  {version: '3.13.7', usesTail: false},
  {version: '3.13.7', tag: 'policymaker'},
])('the order of a quorum queue with the settings %#', (settings) => {
  /** Returns the payloads, of which every fourth is the same. */
  function addTwins(): string[] {
    const {messages} = addQuorumQueue(100, settings)
    for (const [index, message] of messages.entries()) if (index % 4 === 0) message.payload = 'm0'
    return messages.map(({payload}) => payload)
  }

  it.each([1, 3, 5, 30])('survives a look at %i messages', async (count) => {
    const all = addTwins()
    expect(listPrinted((await get('--raw', `--count=${count}`)).stdout)).toEqual(all.slice(0, count))
    expect([broker.getPayloads('jobs'), broker.leftovers]).toEqual([all, []])
  })

  it.each(['--raw', '--json'])('survives a removal of 7 messages with %s', async (format) => {
    const all = addTwins()
    const {exitCode, stdout} = await get('--remove', format, '--count=7')
    expect([exitCode, listPrinted(stdout), broker.getPayloads('jobs')]).toEqual([0, all.slice(0, 7), all.slice(7)])
  })
})

describe('a quorum queue with redelivered messages', () => {
  const countFetches = () => broker.writes.filter((write) => write.endsWith('/get')).length
  const redelivered = (count: number, requeues = 1) => ({requeues: Array(count).fill(requeues), tag: 'administrator'})

  it.each([
    ['4.2.5', 2000, 1, 1, 6, 'more than 30 are redelivered'],
    ['4.2.5', 31, 1, 5, 4, 'more than 30 are redelivered'],
    ['4.2.5', 5, 8, 1, 1, 'half of its delivery limit of 20'],
    ['4.3.6', 2000, 1, 1, 6, 'more than 30 are redelivered'],
    ['3.13.7', 2000, 1, 1, 6, 'more than 30 are redelivered'],
  ])(
    'on %s, %i with %i requeues stop a look at %i after %i fetches',
    async (version, count, times, size, fetches, text) => {
      addQuorumQueue(3000, {...redelivered(count, times), version})
      const {exitCode, stdout, stderr} = await get('--raw', `--count=${size}`)
      expect([exitCode, listPrinted(stdout)[0], countFetches()]).toEqual([0, 'm1', fetches])
      expect(stderr.trimEnd().split('\n')).toEqual([expect.stringContaining(text)])
    },
  )

  it.each(['4.3.6', '3.13.7'])('on %s, where fetches cost no attempts, keeps the order of 70', async (version) => {
    addQuorumQueue(100, {...redelivered(70, 12), version})
    const all = broker.getPayloads('jobs') ?? []
    expect(await get('--raw', '--count=2')).toEqual({exitCode: 0, stdout: 'm1\nm2\n', stderr: ''})
    expect(await get('--raw', '--remove')).toEqual({exitCode: 0, stdout: 'm1', stderr: ''})
    expect(broker.getPayloads('jobs')).toEqual(all.slice(1))
  })

  describe.each([
    ['a removal', (count: string) => get('--remove', '--raw', `--count=${count}`)],
    ['a move', (count: string) => run('move_messages', 'jobs', 'work', ...(count === 'all' ? [] : ['--count', count]))],
  ])('%s', (_, take) => {
    it.each([
      [31, 1, '30'],
      [70, 1, '69'],
      [5, 8, '1'],
      [5, 10, '5'],
    ])('is refused if %i have %i requeues, with --count %s', async (count, requeues, wanted) => {
      addQuorumQueue(100, redelivered(count, requeues))
      broker.addQueue('work')
      expect(await take(wanted)).toMatchObject({exitCode: 2, stderr: expect.stringContaining('to a classic queue')})
      expect([broker.getPayloads('jobs')?.length, broker.leftovers]).toEqual([100, []])
    })

    it.each([
      [30, 1, '29'],
      [70, 1, '70'],
      [5, 9, '5'],
      [1, 19, '1'],
      [70, 19, '100'],
      [70, 19, 'all'],
    ])('takes the first if %i have %i requeues, with --count %s', async (count, requeues, wanted) => {
      addQuorumQueue(100, redelivered(count, requeues))
      broker.addQueue('work')
      const all = broker.getPayloads('jobs') ?? []
      const {exitCode, stdout, stderr} = await take(wanted)
      const taken = [...listPrinted(stdout), ...(broker.getPayloads('work') ?? [])]
      expect([exitCode, stderr, taken]).toEqual([0, '', all.slice(0, Number(wanted) || 100)])
      expect(broker.getPayloads('jobs')).toEqual(all.slice(taken.length))
    })
  })

  it.each([
    [9, '4.2.5', [], 2],
    [8, '4.2.5', [], 0],
    [10, '4.2.5', ['--allow-data-loss'], 0],
    [10, '4.3.6', [], 0],
  ])('that have %i requeues on %s, a summary with %j exits with %i', async (requeues, version, options, exitCode) => {
    addQuorumQueue(40, {...redelivered(30, requeues), version})
    const outcome = await get('--summary', ...options)
    expect(outcome.exitCode).toBe(exitCode)
    if (exitCode === 0) expect(outcome.stdout).toContain('the first 30 of 40')
    else expect([countFetches(), outcome.stderr]).toEqual([1, expect.stringContaining('has used 10 of 20 requeues')])
  })

  it.each([
    [1000, /^$/],
    [1001, /more than 1000 are redelivered/],
  ])('yields all its messages to a move if they are %i, which warns %s', async (count, warning) => {
    addQuorumQueue(1100, redelivered(count))
    broker.addQueue('work')
    const stderr = expect.stringMatching(warning)
    expect(await run('-q', 'move_messages', 'jobs', 'work')).toEqual({
      exitCode: 0,
      stdout: '1100 messages moved\n',
      stderr,
    })
  })

  it.each([0, 5, 30])('keeps its order in a summary if they are %i', async (count) => {
    addQuorumQueue(40, redelivered(count))
    const all = broker.getPayloads('jobs') ?? []
    expect(await get('--summary')).toMatchObject({stdout: expect.stringContaining('the first 30 of 40'), stderr: ''})
    expect(broker.getPayloads('jobs')).toEqual(all)
  })
})

it('a look at more than a quorum queue keeps in order is refused without a wait', async () => {
  const sleepsMs = useFakeClock()
  addQuorumQueue(50)
  expect([(await get('--count=100')).exitCode, sleepsMs, broker.writes]).toEqual([2, [], []])
})

it.each([
  [{messages: 4, messages_unacknowledged: 1}, "Warning: consumers hold 1 message of 'jobs'"],
  [{messages: 3, messages_ready: 2, messages_unacknowledged: 1}, /^$/],
  [{}, /^$/],
])('a look at 3 ready messages that are reported as %j warns %s', async (overrides, warning) => {
  addQuorumQueue(3, {tag: 'policymaker'}).overrides = overrides
  expect(await get('--raw')).toEqual({exitCode: 0, stdout: 'm1', stderr: expect.stringMatching(warning)})
})

it.each([
  ['3.10.8', 9, 0],
  ['3.10.8', 10, 2],
  ['4.2.5', 30, 0],
  ['4.2.5', 31, 2],
])('on %s, a policymaker who looks at %i of 40 messages gets the exit code %i', async (version, count, exitCode) => {
  addQuorumQueue(40, {version, tag: 'policymaker'})
  expect(await get(`--count=${count}`)).toMatchObject({exitCode})
})

describe('rabbitmqadmin get', () => {
  it.each(['management', 'policymaker'])('saves what it drops if the %s tag cannot raise the limit', async (tag) => {
    addQuorumQueue(40, {requeues: [20], tag})
    broker.on(/^(PUT|DELETE) \/policies/, () => accessRefused)
    const {exitCode, stdout} = await runAs('rabbitmqadmin', {}, 'get', 'queue=jobs', 'count=40')
    expect([exitCode, listPrinted(stdout).length, readRecovered()]).toEqual([1, 40, ['m1']])
  })

  it('works if the policies cannot be read', async () => {
    addQuorumQueue(1)
    broker.on(/^GET \/policies/, () => accessRefused)
    expect(await runAs('rabbitmqadmin', {}, 'get', 'queue=jobs')).toMatchObject({exitCode: 0})
  })
})

describe('a removal from a quorum queue', () => {
  describe.each(['--remove --raw', '--remove --formatter=json', '--reject --formatter=json_stream'])(
    'with %s',
    (mode) => {
      it.each([
        [1, {requeues: [1, 1, 1, 1, 1], tag: 'policymaker'}, ['--allow-data-loss']],
        [3, {version: '3.13.7'}, ['--allow-data-loss']],
        [8, {version: '3.13.7'}, []],
        [1, {requeues: [20]}, []],
        [8, {requeues: [19, 20, 1, 19]}, []],
        [5, {requeues: [20, 9, 1, 9]}, []],
      ])('prints exactly the %i messages that have left: %j %j', async (count, settings, options) => {
        addQuorumQueue(8, settings)
        const all = broker.getPayloads('jobs')
        const {exitCode, stdout, stderr} = await get(...mode.split(' '), `--count=${count}`, ...options)
        const printed = listPrinted(stdout)
        expect([exitCode, printed.length]).toEqual([0, count])
        expect([printed, broker.getPayloads('jobs')].flat().sort()).toEqual(all)
        expect(stderr).not.toContain('did not remove')
        if (mode.endsWith('json')) expect(JSON.parse(stdout)).toHaveLength(count)
      })
    },
  )

  it.each(['3.13.7', '4.2.5'])('takes a whole backlog in order without the policymaker tag on %s', async (version) => {
    addQuorumQueue(100, {version})
    const all = broker.getPayloads('jobs')
    expect(listPrinted((await get('--remove', '--raw', '--count=500')).stdout)).toEqual(all)
  })

  it('publishes a message back that it has dropped, but was not to remove', async () => {
    addQuorumQueue(4, {requeues: [1, 20, 1]})
    expect(await get('--remove', '--raw')).toMatchObject({exitCode: 0, stdout: 'm1'})
    expect(broker.getPayloads('jobs')).toEqual(['m3', 'm4', 'm2'])
  })

  it.each([[[]], [['--remove']]])('reads no long queue that would reorder, with %j', async (flags) => {
    addQuorumQueue(1001, {version: '3.13.7'})
    expect(await get(...flags)).toEqual({exitCode: 2, stdout: '', stderr: expect.stringContaining('policymaker tag')})
    expect(broker.writes).toEqual([])
  })
})

describe('a backup that stops at a message which cannot be restored', () => {
  it.each([
    [1, 65, 'Each attempt counts toward the delivery limit of 20.'],
    [20, 3, 'the saved copy cannot restore it exactly'],
  ])('says what it has done to one with %i requeues', async (requeues, exitCode, text) => {
    const {messages} = addQuorumQueue(1, {requeues: [requeues]})
    for (const message of messages) message.headers = {eta: null}
    expect(await get('--remove', '--formatter', 'json_stream')).toMatchObject({
      exitCode,
      stderr: expect.stringContaining(text),
    })
  })
})

describe('a move that peeks at a quorum queue', () => {
  it.each([
    ['no redelivered messages', [], 2],
    ['9 redelivered messages', Array(9).fill(6), 9],
    ['30 redelivered messages', Array(30).fill(1), 30],
    ['redelivered messages with no attempt to spare', [...Array(8).fill(1), 7], 2],
  ])('chooses its prefetch count for %s', async (_, requeues, prefetchCount) => {
    addQuorumQueue(50, {requeues, tag: 'administrator'})
    broker.addQueue('work', [], {'x-dead-letter-exchange': ''})
    expect(await run('move_messages', 'jobs', 'work', '--count', '2')).toMatchObject({exitCode: 0})
    expect(broker.startedShovels).toMatchObject([{'src-prefetch-count': prefetchCount}])
    expect(broker.getPayloads('work')).toEqual(['m1', 'm2'])
  })

  it.each([
    [[], 2],
    [['--count', '2'], 1],
  ])('with %j moves only %i after its peek has sent a message to the dead-letter queue', async (options, count) => {
    const args = {'x-delivery-limit': 20, 'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': 'dead'}
    addQuorumQueue(3, {requeues: [20], tag: 'administrator', args})
    for (const name of ['dead', 'work']) broker.addQueue(name)
    const stderr = expect.stringContaining(" moved, but 1 message went to 'dead' at the delivery limit")
    expect(await run('move_messages', 'jobs', 'work', ...options)).toMatchObject({exitCode: 3, stderr})
    expect(broker.getPayloads('work')).toHaveLength(count)
  })
})
