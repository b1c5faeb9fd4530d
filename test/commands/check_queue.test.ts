import {beforeEach, describe, expect, it} from 'vitest'
import {useFakeClock} from '../helpers/clock.ts'
import {management, notFound, specialChars} from '../helpers/management.ts'
import {omittedQueues} from '../helpers/network.ts'
import {mockQueueSources} from '../helpers/queue_sources.ts'
import {run} from '../helpers/run.ts'

/** Mocks the requests for one queue. The broker's filter for a listing ignores case. */
function queue(
  items: {name: string; [field: string]: unknown}[],
  {vhost = 'orders', name = 'q', segment = name}: Record<string, string> = {},
) {
  const withStatistics = items.map((item) => ({
    vhost: 'orders',
    type: 'classic',
    consumers: 0,
    consumer_details: [],
    ...item,
  }))
  const found = withStatistics.find((item) => item.name === name)
  const api = management().persist()
  api.get(`/api/queues/${vhost}`).query(true).optionally().reply(200, {items: withStatistics})
  return api
    .get(`/api/queues/${vhost}/${segment}`)
    .query(true)
    .reply(found ? 200 : 404, found ?? notFound)
}

const check = (...argv: string[]) => run('check_queue', '-p', 'orders', 'q', ...argv)

const passed = {exitCode: 0, stdout: "Queue 'q' in vhost 'orders' is as expected.\n", stderr: ''}
const failed = (faults: string) => ({
  exitCode: 69,
  stdout: '',
  stderr: `Error: queue 'q' in vhost 'orders': ${faults}.\n`,
})

beforeEach(() => void useFakeClock())

describe('check_queue', () => {
  it('passes if the queue exists', async () => {
    const api = queue([{name: 'Q'}, {name: 'q'}])
    expect(await check()).toEqual(passed)
    api.done()
  })

  it('fails if only a queue whose name differs in case exists', async () => {
    queue([{name: 'Q'}])
    expect(await check()).toEqual({
      exitCode: 69,
      stdout: '',
      stderr: "Error: there is no queue 'q' in vhost 'orders'.\n",
    })
  })

  it('reports in JSON why it fails', async () => {
    queue([])
    const {stderr} = await check('--formatter', 'json')
    expect(JSON.parse(stderr)).toEqual({result: 'error', message: "there is no queue 'q' in vhost 'orders'."})
  })

  it('also fails with --dry-run', async () => {
    queue([])
    expect(await check('--dry-run')).toMatchObject({exitCode: 69})
  })

  it('finds a queue with special characters in its name', async () => {
    queue([{name: specialChars.name}], {vhost: specialChars.segment, ...specialChars})
    expect(await run('check_queue', '-s', '-p', specialChars.name, specialChars.name)).toEqual({...passed, stdout: ''})
  })

  for (const [argv, item, outcome] of [
    [['messages=0'], {messages: 0}, passed],
    [['messages=0'], {messages: 12}, failed('messages is 12, not 0')],
    [['messages=0'], {}, failed('messages is empty, or not known yet')],
    [['--min', 'messages=1'], {messages: 0}, failed('messages is 0, less than 1')],
    [['messages!=0'], {}, failed('messages is empty, or not known yet')],
    [['messages!=none'], {messages: 1}, failed('messages is 1, which cannot be compared with none')],
    [['messages < 5'], {messages: 5}, failed('messages is 5, not less than 5')],
    [['messages>5'], {messages: 5}, failed('messages is 5, not more than 5')],
    [['messages>=5', 'messages<=5', 'messages=5.0'], {messages: 5}, passed],
    [['--min', 'messages=1', '--max', 'messages=5'], {messages: 5}, passed],
    [['--max', 'messages=5'], {messages: 6}, failed('messages is 6, more than 5')],
  ] as const) {
    it(`compares ${argv.join(' ')} with ${JSON.stringify(item)}`, async () => {
      queue([{name: 'q', ...item}])
      expect(await check(...argv)).toEqual(outcome)
    })
  }

  for (const [condition, item, outcome] of [
    ['memory<1GiB', {memory: 2 ** 30 - 1}, passed],
    ['memory<1Gi', {memory: 2 ** 30 - 1}, passed],
    ['memory<100MB', {memory: 99_999_999}, passed],
    ['memory<100MB', {memory: 100_000_000}, failed('memory is 100000000, not less than 100MB')],
    ['memory>1MiB', {memory: 1_048_576}, failed('memory is 1048576, not more than 1MiB')],
    ['idle_since<2026-12-24', {idle_since: '2026-12-22T10:00:00.000+00:00'}, passed],
    ['idle_since<2026-12-24', {}, failed('idle_since is empty, or not known yet')],
    ['policy~^$', {policy: null}, passed],
    ['policy~.*', {policy: null}, failed('policy is empty, or not known yet')],
    ['policy~^ttl', {policy: 'old-ttl'}, failed('policy is old-ttl, which does not match ^ttl')],
  ] as const) {
    it(`compares ${condition} with ${JSON.stringify(item)}`, async () => {
      queue([{name: 'q', ...item}])
      expect(await check(condition)).toEqual(outcome)
    })
  }

  const down = {name: 'q', type: 'classic', state: 'down', node: 'rabbit@two'}
  const minority = {name: 'q', type: 'quorum', state: 'running', members: ['a', 'b', 'c'], online: ['a']}
  const unavailable = (state: string) => ({
    exitCode: 69,
    stdout: '',
    stderr: `Error: queue 'q' in vhost 'orders' ${state}.\n`,
  })

  it.each([
    ['is down', [], down, unavailable('is down on node rabbit@two')],
    ['is down', ['state=down'], down, passed],
    ['has lost quorum', ['messages=0'], minority, unavailable('has lost quorum (offline: b, c)')],
    ['has lost quorum', ['state=running'], minority, failed('state is minority, not running')],
  ])('checks a queue that %s with %j', async (_, conditions, item, outcome) => {
    omittedQueues.push(item)
    queue([{...item, messages: 0}])
    expect(await check(...conditions)).toEqual(outcome)
  })

  it.each([
    ['a classic queue', {type: 'classic', messages: 7}, 0],
    ['a stream', {type: 'stream'}, 7],
  ])('compares the most current count of %s', async (_, current, messages) => {
    mockQueueSources([{name: 'q', ...current}], [{name: 'q', messages, consumers: 0}])
    expect(await check('messages=0', 'consumers=0')).toEqual(failed('messages is 7, not 0'))
    expect(await check('messages=7')).toEqual(passed)
  })

  const rate = 'message_stats.redeliver_details.rate'
  const unknownRate = failed(`${rate} is empty, or not known yet`)
  it.each([
    ['no traffic', 'basic', {}, passed],
    ['only other events', 'basic', {message_stats: []}, passed],
    ['redeliveries', 'basic', {message_stats: {redeliver_details: {rate: 6}}}, failed(`${rate} is 6, more than 5`)],
    ['no statistics', 'basic', {consumers: undefined}, unknownRate],
    ['no rates', 'none', {}, unknownRate],
  ])('compares the redelivery rate of a queue with %s', async (_, mode, item, outcome) => {
    queue([{name: 'q', ...item}])
      .get('/api/overview')
      .query(({columns}) => columns === 'rates_mode')
      .optionally()
      .reply(200, {rates_mode: mode})
    expect(await check('--max', `${rate}=5`)).toEqual(outcome)
  })

  it('lists every failed condition', async () => {
    queue([{name: 'q', type: 'quorum', consumers: 0}])
    expect(await check('type=classic', 'consumers=2')).toEqual(
      failed('type is quorum, not classic; consumers is 0, not 2'),
    )
  })

  for (const [argv, reason] of [
    [['messages'], "'messages' is not a valid condition: write it as column=value, such as messages=0"],
    [['size=0'], 'Info key(s) size are not supported'],
    [['exclusive_consumer_pid=0'], 'the management API has no exclusive_consumer_pid'],
    [['--min', 'messages=few'], "messages>=few: 'few' is not a number, size or date"],
    [['messages= 0'], "'messages= 0' has an extra space"],
    [['state!=running '], "'state!=running ' has an extra space"],
    [['policy='], "'policy=' has no value: to find empty ones, write 'policy~^$'"],
    [['name~('], 'the pattern "(" cannot be used: Unterminated group'],
  ] as const) {
    it(`refuses ${argv.join(' ')}`, async () => {
      const {exitCode, stderr} = await check(...argv)
      expect(exitCode).toBe(64)
      expect(stderr).toContain(reason)
    })
  }
})

describe('check_queue --match', () => {
  const running = {vhost: 'orders', type: 'classic', state: 'running', messages_ready: 0, messages_unacknowledged: 0}
  const dlq = (name: string, messages: number) => ({...running, name, messages, consumers: 0})
  const listed = [dlq('b.dlq', 200), dlq('a.dlq', 50), dlq('c.dlq', 0), dlq('work', 900)]

  function mockListing(items: {name: string}[], path = '/api/queues/orders') {
    omittedQueues.push(...items)
    management().persist().get(path).query(true).reply(200, items)
  }
  const checkAll = (...argv: string[]) => run('check_queue', '-p', 'orders', '--match', 'dlq$', ...argv)
  const thresholds = ['--warn-max', 'messages=10', '--max', 'messages=100']

  it('passes if every matching queue meets the conditions', async () => {
    mockListing(listed)
    expect(await checkAll('messages<=200', 'type=classic')).toEqual({
      exitCode: 0,
      stdout: '3 matching queues are as expected.\n',
      stderr: '',
    })
  })

  it('names the queues that fail, worst first', async () => {
    mockListing(listed)
    expect(await checkAll(...thresholds)).toEqual({
      exitCode: 69,
      stdout: '',
      stderr: `Error: 2 of 3 matching queues are not as expected.
  queue 'b.dlq' in vhost 'orders': messages is 200, more than 100.
  queue 'a.dlq' in vhost 'orders': messages is 50, more than 10.
`,
    })
  })

  it('applies the limits only to the queues of --where, and to those for which it is unknown', async () => {
    const down = {name: 'e.dlq', vhost: 'orders', type: 'classic', state: 'down'}
    mockListing([...listed, {...dlq('d.dlq', 500), messages_ready: 1}, down])
    const {exitCode, stderr} = await checkAll('--where', 'messages_ready=0', '--max', 'messages=100')
    expect([exitCode, stderr.match(/\w\.dlq/g)]).toEqual([69, ['b.dlq', 'e.dlq']])
    expect((await checkAll('--where', 'type=quorum', '--max', 'messages=0')).exitCode).toBe(0)
    expect((await checkAll('--where', 'messages>100')).exitCode).toBe(64)
  })

  it('only warns of a --warn-max', async () => {
    mockListing(listed)
    const argv = ['--warn-max', 'messages=100']
    expect(await checkAll(...argv)).toMatchObject({
      exitCode: 0,
      stdout: expect.stringMatching(/^Warning: 1 of 3.*\n.*'b.dlq'/),
    })
    expect(await checkAll(...argv, '-o', 'nagios')).toMatchObject({exitCode: 1})
  })

  it('gives Nagios the counts and the extremes', async () => {
    mockListing(listed)
    const {exitCode, stdout} = await checkAll(...thresholds, '--min', 'messages_ready=0', '-o', 'nagios')
    expect(exitCode).toBe(2)
    expect(stdout).toMatch(/^RABBITMQ CRITICAL - 2 of 3 matching queues are not as expected\. queue 'b\.dlq' .* \| /)
    expect(stdout).toContain(
      '| queues=3 failed=1 warnings=1 max_messages=200;10;100 min_messages_ready=0;;0: max_messages_ready=0;;0: max_messages_unacknowledged=0 time=',
    )
  })

  it('lists the failures in JSON', async () => {
    mockListing(listed)
    expect(JSON.parse((await checkAll('messages<100', '--json')).stderr)).toEqual({
      result: 'error',
      message: '1 of 3 matching queues is not as expected.',
      checked: 3,
      queues: [
        {vhost: 'orders', name: 'b.dlq', status: 'CRITICAL', message: expect.stringContaining('messages is 200')},
      ],
    })
  })

  it('fails for a matching queue that is down, and for no other', async () => {
    const down = {vhost: 'orders', name: 'down.dlq', type: 'classic', state: 'down', node: 'rabbit@two'}
    mockListing([dlq('a.dlq', 0), down])
    const {exitCode, stdout} = await checkAll('--warn-max', 'messages=1', '-o', 'nagios')
    expect(exitCode).toBe(2)
    expect(stdout).toMatch(/'down\.dlq' in vhost 'orders' is down on node rabbit@two\. \|.* max_messages=U;1 /)
    expect(await run('check_queue', '-p', 'orders', '--match', '^a')).toMatchObject({exitCode: 0})
  })

  it('fails if nothing matches', async () => {
    mockListing([dlq('work', 0)])
    expect(await checkAll('messages=0')).toEqual({
      exitCode: 69,
      stdout: '',
      stderr: "Error: no queue in vhost 'orders' matches 'dlq$'.\n",
    })
  })

  it('keeps a name on its line', async () => {
    mockListing([dlq('a\nforged.dlq', 1)])
    expect((await checkAll('messages=0')).stderr.trimEnd().split('\n')).toHaveLength(2)
  })

  it.each([[['--match', '']], [['--match', 'a', 'invoices']], [['--match', 'a', '-A', '-p', 'orders']]])(
    'refuses %j',
    async (argv) => expect(await run('check_queue', ...argv)).toMatchObject({exitCode: 64}),
  )
})
