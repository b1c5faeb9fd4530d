import {beforeEach, describe, expect, it} from 'vitest'
import {clock} from '../../../../src/lib/clock.ts'
import {useFakeClock} from '../../../helpers/clock.ts'
import {writeDefinitionsFile} from '../../../helpers/definitions_file.ts'
import {createMessages, FakeBroker, type FakeQueue} from '../../../helpers/fake_broker.ts'
import {mockNetwork} from '../../../helpers/network.ts'
import {quorum} from '../../../helpers/replacement.ts'
import {run} from '../../../helpers/run.ts'

mockNetwork()

const retry = {'x-delayed-retry-type': 'all', 'x-delayed-retry-min': 600_000}
const retryPolicy = {'delayed-retry-type': 'all', 'delayed-retry-min': 600_000}
const atLeastOnce = {
  'x-dead-letter-exchange': '',
  'x-dead-letter-routing-key': 'other',
  'x-dead-letter-strategy': 'at-least-once',
  'x-overflow': 'reject-publish',
}

let broker: FakeBroker
beforeEach(() => {
  useFakeClock({minSleepMs: 1000})
})

/** Starts a broker with the queues `jobs` and `other`. `withheld` messages are neither ready nor unacknowledged. */
function addJobs(args: Record<string, unknown>, {ready = 2, withheld = 0, version = '4.3.6'} = {}) {
  broker = new FakeBroker(version)
  broker.addQueue('other', [], {'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': 'jobs'})
  const queue = broker.addQueue('jobs', createMessages(ready, {'x-last-death-queue': 'other'}), {...quorum, ...args})
  Object.defineProperty(queue.overrides, 'messages', {enumerable: true, get: () => queue.messages.length + withheld})
  return queue
}

const toPolicy = (pattern: string, definition: object) =>
  ({vhost: '/', name: 'retry', pattern, 'apply-to': 'queues', priority: 0, definition}) as const
const setOperatorPolicy = (pattern: string) =>
  broker.on(/^GET \/operator-policies/, () => [200, [toPolicy(pattern, retryPolicy)]])
const dropPolicymakerTag = () => broker.on(/^GET \/whoami/, () => [200, {name: 'guest', tags: ['management']}])

/** Returns a function that lists the policy definitions in effect when `jobs` was first read. */
function capturePolicies() {
  let definitions: unknown[] | undefined
  const capture = () => {
    definitions ??= [...broker.policies.values()].map(({definition}) => definition)
  }
  broker.on(/^POST \/queues\/jobs/, capture)
  broker.on(/^PUT \/parameters/, ({value}) => {
    if (JSON.stringify(value).includes('"src-queue":"jobs"')) capture()
  })
  return () => definitions
}

const rmqctl = (line: string) => run('-q', ...line.split(' '))
const replaceJobs = (...options: string[]) =>
  run('apply', '--replace', ...options, writeDefinitionsFile('queues: [{name: jobs, type: classic}]'))
const suspension = expect.objectContaining({'delayed-retry-type': 'disabled'})
const toRefusal = (delay: string) =>
  `nothing was fetched: 'jobs' has delayed retry, which can withhold requeued messages from consumers for ${delay},`

describe('get_messages', () => {
  it.each([
    [retry, '', '10 minutes'],
    [retry, ' --dry-run', '10 minutes'],
    [{...retry, 'x-delayed-retry-type': 'returned'}, '', '10 minutes'],
    [{...retry, 'x-delayed-retry-type': 'failed'}, ' --count=31 --remove --json', '10 minutes'],
    [{...retry, 'x-delayed-retry-max': 3_600_000}, '', '10 minutes to 1 hour'],
    [{...retry, 'x-delayed-retry-max': 1000}, '', '1 second'],
  ])('names the delay of %j%s if it cannot suspend it', async (args, options, delay) => {
    addJobs(args)
    dropPolicymakerTag()
    const stderr = expect.stringContaining(toRefusal(delay))
    expect(await rmqctl(`get_messages jobs${options}`)).toMatchObject({exitCode: 2, stderr})
  })

  it.each([
    ['4.3.0', 2],
    ['4.3.1', 0],
  ])('sets a policy against delayed retry only if the broker accepts it: %s', async (version, exitCode) => {
    addJobs(retry, {version})
    expect(await rmqctl('get_messages jobs')).toMatchObject({exitCode})
  })

  it('suspends delayed retry for a look', async () => {
    addJobs(retry)
    const listPolicies = capturePolicies()
    expect(await rmqctl('get_messages jobs')).toMatchObject({exitCode: 0, stderr: ''})
    expect(listPolicies()).toContainEqual(suspension)
  })

  it.each([
    ['--count=5', {}, {}, 3, '2 messages were fetched, but 3 messages are delayed, and will remain'],
    ['--count=2', {}, {}, 0, ''],
    ['--count=5', {}, {messages_unacknowledged: 3}, 0, ''],
    ['--count=5', atLeastOnce, {messages_delayed: 1}, 3, '1 message is delayed, and'],
    ['--count=5', atLeastOnce, {messages_delayed: 0}, 0, ''],
    ['--count=5', atLeastOnce, {}, 3, '3 messages are delayed or waiting to be dead-lettered'],
  ])('--remove %s with %j and %j exits with %i if 3 are withheld', async (count, args, fields, exitCode, text) => {
    Object.assign(addJobs({...retry, ...args}, {withheld: 3}).overrides, fields)
    const stderr = text && expect.stringContaining(text)
    expect(await rmqctl(`get_messages jobs --remove ${count}`)).toMatchObject({exitCode, stderr})
  })

  it('suspends delayed retry for a removal', async () => {
    addJobs(retry)
    const listPolicies = capturePolicies()
    await rmqctl('get_messages jobs --remove')
    expect([listPolicies(), broker.leftovers]).toEqual([[suspension], []])
  })

  it.each([
    [{}, '4.3.6'],
    [{...retry, 'x-delayed-retry-type': 'failed'}, '4.3.6'],
    [{...retry, 'x-delayed-retry-type': 'disabled'}, '4.3.6'],
    [{...retry, 'x-delayed-retry-min': 0}, '4.3.6'],
    [{'x-delayed-retry-type': 'all'}, '4.3.6'],
    [retry, '4.2.5'],
  ])('finds no delay for %j on %s', async (args, version) => {
    addJobs(args, {version})
    dropPolicymakerTag()
    expect(await rmqctl('get_messages jobs')).toMatchObject({exitCode: 0})
  })

  it.each([
    [{'delayed-retry-type': 'disabled'}, ''],
    [{'delayed-retry-min': 5000}, expect.stringContaining(toRefusal('5 seconds'))],
    [{'delayed-retry-min': 900_000}, expect.stringContaining(toRefusal('10 minutes'))],
  ])('combines the arguments with the policy %j', async (definition, stderr) => {
    addJobs(retry)
    dropPolicymakerTag()
    broker.policies.set('retry', toPolicy('^jobs$', definition))
    expect(await rmqctl('get_messages jobs')).toMatchObject({stderr})
  })

  describe.each([
    ['the policymaker tag is missing', dropPolicymakerTag],
    ['an operator policy sets it', () => setOperatorPolicy('^jobs$')],
  ])('--remove, if it cannot suspend delayed retry because %s,', (_, prepare) => {
    beforeEach(() => {
      addJobs(retry)
      prepare()
    })

    it('fetches nothing', async () => {
      const stderr = expect.stringContaining('cannot suspend it')
      expect(await rmqctl('get_messages jobs --remove')).toMatchObject({exitCode: 2, stderr})
      expect(broker.writes).toEqual([])
    })

    it('requeues nothing with --allow-data-loss', async () => {
      const modes: unknown[] = []
      broker.on(/^POST \/queues/, ({ackmode}) => void modes.push(ackmode))
      expect(await rmqctl('get_messages jobs --remove --allow-data-loss')).toMatchObject({exitCode: 0})
      expect(modes).toEqual(['ack_requeue_false'])
    })
  })
})

describe.each(['move_messages jobs other', 'requeue_messages jobs'])('%s', (line) => {
  const warning = "3 messages are delayed, and will remain in 'jobs'."

  it.each(['', ' --dry-run'])('says that delayed messages remain%s', async (option) => {
    addJobs(retry, {withheld: 3})
    const stderr = expect.stringContaining(warning)
    expect(await rmqctl(`${line} --count=5${option}`)).toMatchObject({exitCode: option ? 0 : 3, stderr})
  })

  it('does not mention them if enough are ready', async () => {
    addJobs(retry, {withheld: 3})
    expect(await rmqctl(`${line} --count=2`)).toMatchObject({exitCode: 0, stderr: ''})
  })

  it('does not take unacknowledged messages for delayed ones', async () => {
    addJobs(retry, {withheld: 3}).overrides.messages_unacknowledged = 3
    expect(await rmqctl(`${line} --count=5`)).toMatchObject({exitCode: 0, stderr: ''})
  })

  it.each([
    ['4.3.6', 3, true],
    ['4.3.6', 0, false],
    ['4.2.5', undefined, false],
  ])('tells them from unconfirmed dead letters on %s: %s of 7', async (version, delayed, warns) => {
    addJobs({...retry, ...atLeastOnce}, {withheld: 7, version}).overrides.messages_delayed = delayed
    const {stderr} = await rmqctl(`${line} --count=5`)
    expect([stderr.includes(warning), stderr.includes('delayed')]).toEqual([warns, warns])
  })

  it('names both causes if the statistics lack the count', async () => {
    addJobs({...retry, ...atLeastOnce}, {withheld: 7})
    const stderr = expect.stringContaining('7 messages are delayed or waiting to be dead-lettered')
    expect(await rmqctl(`${line} --count=5`)).toMatchObject({exitCode: 3, stderr})
  })

  it.each([{}, {'x-delivery-limit': -1}, {'x-delivery-limit': 5, ...atLeastOnce}])(
    'suspends delayed retry meanwhile, with %j',
    async (args) => {
      addJobs({...retry, ...args})
      const listPolicies = capturePolicies()
      expect(await rmqctl(`${line} --count=2`)).toMatchObject({exitCode: 0})
      expect(listPolicies()).toContainEqual(suspension)
      expect(broker.leftovers).toEqual([])
    },
  )

  it('suspends nothing for a queue without it', async () => {
    addJobs({})
    const listPolicies = capturePolicies()
    await rmqctl(`${line} --count=1`)
    expect(listPolicies()).toContainEqual({'delivery-limit': 1_000_000})
  })
})

it.each([
  [3, "0 of the 2 messages processed remained in 'jobs'"],
  [0, "0 messages remained in 'jobs'"],
])('requeue_messages says what remains beside %i delayed messages', async (withheld, text) => {
  addJobs(retry, {withheld})
  expect((await rmqctl('requeue_messages jobs')).stdout).toContain(text)
})

describe('a move that cannot suspend delayed retry', () => {
  it('uses one shovel, since each would delay what it has prefetched', async () => {
    addJobs({}, {ready: 1500})
    setOperatorPolicy('^jobs$')
    await rmqctl('move_messages jobs other')
    expect(broker.startedShovels).toMatchObject([{'src-delete-after': 1500}])
  })

  it('does not peek at a single message', async () => {
    addJobs({}, {ready: 1})
    setOperatorPolicy('^jobs$')
    expect(await rmqctl('move_messages jobs other')).toMatchObject({stdout: '1 message moved\n'})
    expect(broker.writes).not.toContain('POST /queues/jobs/get')
  })
})

describe('a replacement', () => {
  it('keeps a queue with delayed messages, and does not blame clients', async () => {
    addJobs(retry, {withheld: 3})
    const {stdout, stderr} = await replaceJobs()
    expect(stdout + stderr).toContain('not replaced, because 3 messages are delayed')
    expect(broker.writes).not.toContain('DELETE /queues/jobs')
    expect(broker.getPayloads('jobs')).toEqual(['m1', 'm2'])
  })

  it('suspends delayed retry', async () => {
    addJobs(retry)
    const listPolicies = capturePolicies()
    expect(await replaceJobs()).toMatchObject({exitCode: 0})
    expect(listPolicies()).toContainEqual(suspension)
  })
})

describe.each([
  ['a replacement', 2, replaceJobs],
  [
    'a move by header',
    69,
    (...options: string[]) => run('move_messages', 'jobs', 'other', '--header=x-last-death-queue=other', ...options),
  ],
])('%s under an operator policy with delayed retry', (_, refusalCode, start) => {
  it.each([[[]], [['--allow-data-loss']]])(
    'moves nothing if it matches the temporary queues, with %j',
    async (flags) => {
      addJobs({})
      setOperatorPolicy('.*')
      const {exitCode, stdout, stderr} = await start(...flags)
      expect([exitCode, stdout + stderr]).toEqual([
        refusalCode,
        expect.stringContaining('Exclude rmqctl-* from that policy'),
      ])
      expect([broker.startedShovels, broker.leftovers]).toEqual([[], []])
    },
  )

  it('proceeds otherwise', async () => {
    addJobs({})
    setOperatorPolicy('^jobs$')
    expect(await start()).toMatchObject({exitCode: 0})
  })
})

describe('messages that a publisher has delayed', () => {
  /** The queue reports its 3 delayed messages from the next tick on. */
  function addRecentlyDelayed(version = '4.4.2') {
    const queue = addJobs({}, {version})
    const tickAt = clock.now() + 4000
    const get = () => queue.messages.length + (clock.now() > tickAt ? 3 : 0)
    queue.overrides = Object.defineProperty({}, 'messages', {enumerable: true, get})
    return queue
  }

  it.each([
    ['--count=5', 3, 3],
    ['--count=5 --remove', 3, 3],
    ['--count=5', 0, 0],
    ['--count=2', 3, 0],
    ['--count=5 --summary', 3, 0],
  ])('get_messages %s beside %i of them exits with %i', async (options, withheld, exitCode) => {
    addJobs({}, {withheld, version: '4.4.2'})
    const stderr = exitCode ? expect.stringContaining('2 messages were fetched, but 3 messages are delayed') : ''
    expect(await rmqctl(`get_messages jobs ${options}`)).toMatchObject({exitCode, stderr})
  })

  it.each([
    ['4.4.2', '--remove --json', 3, true],
    ['4.4.2', '--raw', 0, false],
    ['4.2.5', '--remove --json', 0, false],
  ])('on %s, get_messages %s exits with %i before they are reported', async (version, options, exitCode, waits) => {
    addRecentlyDelayed(version)
    const start = clock.now()
    expect(await rmqctl(`get_messages jobs --count=5 ${options}`)).toMatchObject({exitCode})
    expect(clock.now() - start > 4000).toBe(waits)
  })

  it('a move takes the ready messages without waiting for them to be reported', async () => {
    addRecentlyDelayed()
    const start = clock.now()
    expect(await rmqctl('move_messages jobs other')).toMatchObject({exitCode: 0, stdout: '2 messages moved\n'})
    expect(clock.now() - start).toBeLessThan(2000)
  })

  describe.each([
    ['move_messages jobs other --header=x-last-death-queue=other', '-staging-1'],
    ['move_messages jobs other --header=x-last-death-queue=other', '-staging-0'],
    ['requeue_messages jobs', '-staging-2'],
    ['requeue_messages jobs', '-staging-0'],
  ])('%s', (line, suffix) => {
    const findStaging = () => [...broker.queues.values()].find(({name}) => name.endsWith(suffix))
    beforeEach(() => void addJobs({}, {version: '4.4.2'}))

    it(`keeps the queue ${suffix} if it delays one`, async () => {
      broker.once(/^GET \/parameters\/shovel\/rmqctl/, () => {
        const filled = [...broker.queues.values()].find(({name, messages}) => /-staging-\d/.test(name) && messages[0])
        filled?.messages.pop()
        const queue = findStaging() as FakeQueue
        const get = () => queue.messages.length + 1
        queue.overrides = Object.defineProperty({}, 'messages', {enumerable: true, get})
      })
      expect(await rmqctl(line)).toMatchObject({exitCode: 3})
      expect(findStaging()).toBeDefined()
    })

    it(`does not wait for the counts of ${suffix} if all messages have left`, async () => {
      expect(await rmqctl(line)).toMatchObject({exitCode: 0})
      const closing = broker.requests.slice(broker.requests.findLastIndex((each) => each.startsWith('PUT /param')))
      expect(closing.filter((each) => each.startsWith('GET /queues/') && each.endsWith(suffix))).toEqual([])
      expect(broker.leftovers).toEqual([])
    })
  })
})

it.each([
  [3, 3],
  [0, 0],
])('a replacement whose temporary queue delays %i messages exits with %i', async (withheld, exitCode) => {
  addJobs({}, {version: '4.4.2'})
  broker.on(/^PUT \/parameters/, () => {
    for (const [name, queue] of broker.queues) {
      const get = () => queue.messages.length + withheld
      if (name.startsWith('rmqctl-')) queue.overrides = Object.defineProperty({}, 'messages', {enumerable: true, get})
    }
  })
  expect(await replaceJobs()).toMatchObject({exitCode})
  expect([...broker.queues.keys()].some((name) => name.startsWith('rmqctl-'))).toBe(withheld > 0)
})
