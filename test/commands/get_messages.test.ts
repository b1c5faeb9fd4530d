import {existsSync, readFileSync} from 'node:fs'
import {beforeEach, describe, expect, it} from 'vitest'
import {useFakeClock} from '../helpers/clock.ts'
import {accessRefused, createMessages, FakeBroker} from '../helpers/fake_broker.ts'
import {omittedQueues} from '../helpers/network.ts'
import {run, runAs} from '../helpers/run.ts'
import {writeTemporaryFile} from '../helpers/stub_broker.ts'

const backup = ['get_messages', 'orders', '--remove', '--formatter', 'json_stream']
const payloadsIn = (lines: string) =>
  lines
    .trimEnd()
    .split(/\n+/)
    .map((line) => JSON.parse(line).payload)

let broker: FakeBroker
beforeEach(() => {
  broker = new FakeBroker()
  broker.addQueue('orders', createMessages(3))
})

describe('get_messages --summary', () => {
  const deadLetter = (queue: string, reason: string, key: string, time: number) => ({
    payload: 'dead',
    routingKey: 'failed',
    headers: {
      'x-last-death-queue': queue,
      'x-death': [{queue, reason, exchange: 'events', count: 1, time, 'routing-keys': [key]}],
    },
  })
  const summarize = (...flags: string[]) => run('get_messages', 'failed', '--summary', ...flags)

  beforeEach(() => {
    useFakeClock()
    broker.addQueue('jobs', [], {'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': 'failed'})
  })

  it('counts by origin, reason and original key, the largest group first', async () => {
    const retried = deadLetter('delay', 'expired', 'orders', 5)
    const fault = {'NServiceBus.FailedQ': 'orders', 'NServiceBus.ExceptionInfo.ExceptionType': 'Timeout'}
    broker.addQueue('failed', [
      deadLetter('jobs', 'expired', 'paid', 0),
      ...[120, 180, 60].map((time) => deadLetter('jobs', 'rejected', 'paid', time)),
      deadLetter('gone', 'rejected', '', 0),
      {...retried, headers: {...retried.headers, ...fault}},
      {payload: 'plain', headers: {'x-death': 'forged'}},
    ])
    expect(await summarize()).toEqual({
      exitCode: 0,
      stderr: '',
      stdout: `Summary of 7 ready messages in 'failed':
Messages  Origin                 Reason    Routing key  Oldest                Newest
3         jobs                   rejected  paid         1970-01-01T00:01:00Z  1970-01-01T00:03:00Z
1         jobs                   expired   paid         1970-01-01T00:00:00Z  1970-01-01T00:00:00Z
1         gone (cannot requeue)  rejected  (empty)      1970-01-01T00:00:00Z  1970-01-01T00:00:00Z
1         orders                 Timeout   failed       -                     -
1         -                      -         failed       -                     -
`,
    })
    expect(broker.getPayloads('failed')).toHaveLength(7)
  })

  it.each([
    ['classic', [], 'the first 2,500 of 2,600'],
    ['classic', ['--count', '1'], 'the first 1 of 2,600'],
    ['quorum', [], 'the first 30 of 2,600'],
  ])('says how much of a %s queue it has read with %j', async (type, flags, scope) => {
    broker.addQueue('failed', createMessages(2600), {'x-queue-type': type})
    expect((await summarize(...flags)).stdout).toContain(`Summary of ${scope} ready messages`)
  })

  it('prints JSON, with null for what no header tells', async () => {
    broker.addQueue('failed', createMessages(3))
    const unknown = {origin: null, reason: null, oldest: null, newest: null}
    const groups = [{messages: 2, requeueable: false, routing_key: 'failed', ...unknown}]
    const {stdout} = await summarize('--json', '--count', '2')
    expect(JSON.parse(stdout)).toEqual({queue: 'failed', inspected: 2, ready: 3, groups})
  })

  it('says that an empty queue has no ready messages', async () => {
    broker.addQueue('failed')
    expect(await summarize()).toMatchObject({exitCode: 0, stdout: "No messages are ready in 'failed'.\n"})
  })

  it('keeps hostile headers on their line, also with colours', async () => {
    broker.addQueue('failed', [deadLetter('a\nb', '\u001b[31mred', 'c\rd', 0)])
    const {stdout} = await runAs('rmqctl', {FORCE_COLOR: '1'}, 'get_messages', 'failed', '--summary')
    expect(stdout.split('\n')).toHaveLength(4)
    expect(['\r', '\u001b'].filter((character) => stdout.includes(character))).toEqual([])
  })

  it.each(['--remove', '--reject', '--raw', '--truncate=1', '--output-file=a'])('excludes %s', async (flag) => {
    expect(await summarize(flag)).toMatchObject({exitCode: 64, stderr: expect.stringContaining('cannot be combined')})
  })
})

describe('get_messages', () => {
  it('exits with 64 without arguments, before any request', async () => {
    expect(await run('get_messages')).toMatchObject({exitCode: 64, stdout: ''})
  })

  it('prints messages and leaves them in the queue', async () => {
    expect(await run('-q', 'get_messages', 'orders', '--count', '2', '--raw')).toEqual({
      exitCode: 0,
      stdout: 'm1\nm2\n',
      stderr: '',
    })
    expect(broker.getPayloads('orders')).toEqual(['m1', 'm2', 'm3'])
  })

  it.each(['--formatter=json', '--json', '--formatter=table'])('refuses --raw with %s', async (format) => {
    expect(await run('get_messages', 'orders', '--remove', '--raw', format)).toMatchObject({
      exitCode: 64,
      stderr: expect.stringContaining('--raw prints only the payloads'),
    })
    expect(broker.getPayloads('orders')).toEqual(['m1', 'm2', 'm3'])
  })

  it.each(['0', '-1', 'every', '1.5'])('refuses --count=%s', async (count) => {
    const stderr = expect.stringContaining("expected a positive integer or 'all'")
    expect(await run('get_messages', 'orders', `--count=${count}`)).toMatchObject({exitCode: 64, stderr})
  })

  it('prints the column names of a removal once', async () => {
    const {stdout} = await run('get_messages', 'orders', '--remove', '--count=3')
    expect(stdout.match(/^exchange\t|\bm\d/gm)).toEqual(['exchange\t', 'm1', 'm2', 'm3'])
  })

  it('removes the messages that it has printed', async () => {
    const {exitCode, stdout} = await run(...backup, '--count', '2')
    expect({exitCode, printed: payloadsIn(stdout)}).toEqual({exitCode: 0, printed: ['m1', 'm2']})
    expect(broker.getPayloads('orders')).toEqual(['m3'])
  })

  it.each([
    [[], 3, ['m3'], 'has changed the head'],
    [['--allow-data-loss'], 0, [], 'did not remove 1 of these messages'],
  ])('prints a message that it has removed in place of another, with %j', async (flags, code, remaining, text) => {
    let requests = 0
    broker.on(/^POST /, () => {
      if (++requests === 2) broker.queues.get('orders')?.messages.shift()
    })
    const {exitCode, stdout, stderr} = await run(...backup, '--count=3', ...flags)
    expect([...payloadsIn(stdout), ...remaining]).toEqual(['m1', 'm2', 'm3'])
    expect([exitCode, broker.getPayloads('orders')]).toEqual([code, remaining])
    expect(stderr).toContain(text)
  })

  it.each([
    ['--formatter=json_stream', 2, 3],
    ['--formatter=json_stream --allow-data-loss', 0, 2],
    ['--raw', 0, 2],
  ])('beside a consumer, --remove %s exits with %i', async (flags, exitCode, remainingCount) => {
    useFakeClock()
    broker.consumedQueues.add('orders')
    expect(await run('get_messages', 'orders', '--remove', ...flags.split(' '))).toMatchObject({exitCode})
    expect(broker.getPayloads('orders')).toHaveLength(remainingCount)
  })

  it.each([
    ['has just started', {messages_unacknowledged: 1, consumer_details: []}, {consumer_details: [{}]}, 2],
    ['has just stopped', {consumer_details: [{}]}, {consumer_details: []}, 0],
  ])('waits for the statistics before a backup if a consumer %s', async (_, stale, current, exitCode) => {
    useFakeClock()
    const {overrides} = broker.addQueue('orders', createMessages(1))
    Object.assign(overrides, stale)
    setInterval(() => Object.assign(overrides, current), 4000)
    expect(await run(...backup)).toMatchObject({exitCode})
  })

  it.each([
    [101, true],
    [100, false],
  ])('with --count %i waits until a classic queue has requeued the messages: %s', async (count, waits) => {
    const queue = broker.addQueue('orders', createMessages(200))
    broker.once(/^POST \/queues/, () => {
      queue.overrides = {messages_ready: 150}
      setInterval(() => (queue.overrides = {}), 3000)
    })
    expect(await run('get_messages', 'orders', '--raw', `--count=${count}`)).toMatchObject({exitCode: 0})
    expect(queue.overrides.messages_ready === undefined).toBe(waits)
  })

  it.each([
    [2501, '--raw', 2],
    [2501, '--remove --formatter=json', 2],
    [2500, '--raw', 0],
    [2501, '--raw --allow-data-loss', 0],
  ])('with --count 10000 of %i messages and %s, exits with %i', async (length, flags, exitCode) => {
    broker.addQueue('orders', createMessages(length))
    expect(await run('get_messages', 'orders', '--count=10000', ...flags.split(' '))).toMatchObject({exitCode})
    expect(broker.writes).toHaveLength(exitCode === 0 ? 1 : 0)
  })

  it.each([
    [[], 'ack_requeue_true', 'requeued'],
    [['--remove'], 'ack_requeue_false', 'removed'],
    [['--reject', '--allow-data-loss'], 'reject_requeue_false', 'dead-lettered or dropped'],
  ])('reports what an empty 500 means with %j', async (flags, failingMode, outcome) => {
    broker.on(/^POST /, ({ackmode}) => (ackmode === failingMode ? [500] : undefined))
    const {exitCode, stderr} = await run('get_messages', ...flags, 'orders')
    expect(stderr).toContain(`has probably ${outcome} up to 1 message of 'orders'`)
    expect(exitCode).toBe(69)
  })

  it('reports that the last message may still be in the queue if its removal fails with 500', async () => {
    broker.on(/^POST /, ({ackmode}) => (ackmode === 'ack_requeue_false' ? [500, {error: 'internal'}] : undefined))
    const {exitCode, stdout, stderr} = await run(...backup)
    expect({exitCode, printed: payloadsIn(stdout)}).toEqual({exitCode: 69, printed: ['m1']})
    expect(stderr).toContain("The last message of the output may still be in 'orders' too")
  })

  it('rejects nothing while the dead-letter queue is down', async () => {
    broker.addQueue('orders', createMessages(1), {'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': 'failed'})
    broker.addQueue('failed').overrides = {state: 'down'}
    expect(await run('get_messages', 'orders', '--reject')).toMatchObject({
      exitCode: 69,
      stderr: expect.stringContaining("queue 'failed' in vhost '/' is down"),
    })
    expect(broker.writes).toEqual([])
  })

  it('rejects nothing if the dead-letter queue goes down while a request is held up', async () => {
    useFakeClock()
    broker.addQueue('orders', createMessages(1), {'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': 'failed'})
    const failed = broker.addQueue('failed')
    broker.holdUp(/^POST /, () => (failed.overrides = {state: 'down'}))
    expect(await run('get_messages', 'orders', '--reject', '--retries', '1')).toMatchObject({exitCode: 69})
    expect(broker.getPayloads('orders')).toEqual(['m1'])
  })

  it('sends no request to a queue whose node is down', async () => {
    broker.on(/^GET \/nodes/, () => [
      200,
      [
        {name: 'rabbit@one', running: true},
        {name: 'rabbit@two', running: false},
      ],
    ])
    omittedQueues.push({vhost: '/', name: 'orders', type: 'classic', state: 'down'})
    expect(await run(...backup)).toMatchObject({exitCode: 69})
    expect(broker.writes).toEqual([])
  })

  it.each([
    [[], ['null']],
    [['--allow-data-loss'], []],
  ])('removes a message that JSON cannot restore only with consent: %j', async (flags, remaining) => {
    broker.addQueue('orders', [{payload: 'null', headers: {note: 'undefined'}}])
    await run(...backup, ...flags)
    expect(broker.getPayloads('orders')).toEqual(remaining)
  })

  it('prints a JSON array, for which a restore names the conversion', async () => {
    const {stdout} = await run('get_messages', 'orders', '--formatter=json')
    const outcome = await run('publish_message', '--from', writeTemporaryFile('array.json', stdout))
    expect(outcome).toMatchObject({exitCode: 65, stderr: expect.stringContaining('jq -c')})
  })

  it('exits with 77 if the broker refuses access', async () => {
    broker.on(/^POST /, () => accessRefused)
    expect(await run('-q', 'get_messages', 'orders')).toMatchObject({exitCode: 77, stdout: ''})
  })
})

describe('get_messages --output-file', () => {
  let file: string
  beforeEach(() => {
    file = `${writeTemporaryFile('backup', '')}.jsonl`
  })

  it('copies messages without --remove', async () => {
    const outcome = await run('-q', 'get_messages', 'orders', '--count=2', '--output-file', file)
    expect(outcome).toEqual({exitCode: 0, stdout: '', stderr: ''})
    expect(payloadsIn(readFileSync(file, 'utf8'))).toEqual(['m1', 'm2'])
    expect(broker.getPayloads('orders')).toHaveLength(3)
  })

  it.each([
    [[], false],
    [['--formatter=json'], false],
    [['--remove'], true],
    [['--reject'], true],
  ])('warns of a null header in printed messages only if they leave the queue: %j', async (flags, isWarned) => {
    broker.addQueue('orders', createMessages(1, {eta: 'undefined'}))
    const {exitCode, stderr} = await run('get_messages', 'orders', ...flags)
    expect([exitCode, stderr.includes("'eta'")]).toEqual([0, isWarned])
  })

  it.each([
    [[], 3, /has 2 messages, but is not an exact copy: line 1 .* 'eta'/],
    [['--allow-data-loss'], 0, /^$/],
  ])('copies all messages despite a null header, and with %j exits with %i', async (flags, exitCode, text) => {
    broker.addQueue('orders', createMessages(2, {eta: 'undefined'}))
    const outcome = await run('get_messages', 'orders', '--count=2', '--output-file', file, ...flags)
    expect(outcome).toMatchObject({exitCode, stderr: expect.stringMatching(text)})
    expect(payloadsIn(readFileSync(file, 'utf8'))).toEqual(['m1', 'm2'])
  })

  it('rejects no message that the file cannot restore', async () => {
    broker.addQueue('orders', createMessages(1, {eta: 'undefined'}))
    expect(await run('get_messages', 'orders', '--reject', '--output-file', file)).toMatchObject({exitCode: 65})
    expect(broker.getPayloads('orders')).toEqual(['m1'])
  })

  it.each(['--remove', '--reject'])('warns with %s if the default --count leaves messages out', async (flag) => {
    expect(await run('get_messages', 'orders', flag, '--output-file', file)).toMatchObject({
      exitCode: 0,
      stderr: 'Warning: the file omits 2 more messages in the queue, because --count is 1.\n',
    })
  })

  it.each([
    ['classic', 40, [], 'Add --count all, or --count 1.'],
    ['classic', 2, ['--allow-data-loss'], 'Add --count all, or --count 1.'],
    ['quorum', 40, [], 'Add --remove --count all'],
  ])('refuses to copy only the first of a %s queue with %i messages, with %j', async (type, length, flags, cure) => {
    broker.addQueue('orders', createMessages(length), {'x-queue-type': type})
    const outcome = await run('-q', 'get_messages', 'orders', '--output-file', file, ...flags)
    expect(outcome).toEqual({exitCode: 2, stdout: '', stderr: expect.stringContaining(cure)})
    expect(existsSync(file)).toBe(false)
  })

  it.each([0, 1])('copies a queue with %i message without --count', async (length) => {
    broker.addQueue('orders', createMessages(length))
    const stdout = expect.stringContaining(`Wrote ${length} message`)
    expect(await run('get_messages', 'orders', '--output-file', file)).toEqual({exitCode: 0, stdout, stderr: ''})
  })

  it('with --remove --count all, leaves the messages that arrive meanwhile', async () => {
    broker.on(/^POST /, ({ackmode}) => {
      if (ackmode === 'ack_requeue_false') broker.queues.get('orders')?.messages.push({payload: 'late', headers: {}})
    })
    const outcome = await run('get_messages', 'orders', '--remove', '--count', 'all', '--output-file', file)
    expect(outcome).toEqual({exitCode: 0, stdout: `Wrote 3 messages to ${file}.\n`, stderr: ''})
    expect(broker.getPayloads('orders')).toEqual(['late', 'late'])
  })

  it.each([
    [['--count=all'], '1200 messages'],
    [['--count=all', '--allow-data-loss'], '1200 messages'],
    [['--count=1000'], '1,000 of 1,200 messages'],
    [['--count=1', '--remove'], '1 of 1,200 messages'],
    [['--count=2000'], '1200 messages'],
  ])('says with %j that it wrote %s, and does not warn', async (flags, written) => {
    broker.addQueue('orders', createMessages(1200))
    const outcome = await run('get_messages', 'orders', '--output-file', file, ...flags)
    expect(outcome).toEqual({exitCode: 0, stdout: `Wrote ${written} to ${file}.\n`, stderr: ''})
  })

  it.each([
    [['orders', '--dry-run'], 0],
    [['orders', '--raw'], 64],
    [['orders', '--formatter=csv'], 64],
    [['orders', '--profile=*'], 64],
    [['missing'], 65],
  ])('leaves no file and removes nothing with %j', async (args, exitCode) => {
    expect(await run('get_messages', ...args, '--remove', '--output-file', file)).toMatchObject({exitCode})
    expect(existsSync(file)).toBe(false)
    expect(broker.getPayloads('orders')).toHaveLength(3)
  })

  it('finds an existing file and a missing directory in a dry run', async () => {
    for (const path of [writeTemporaryFile('old', ''), `${file}/new`])
      expect(await run('get_messages', 'orders', '--dry-run', '--output-file', path)).toMatchObject({exitCode: 74})
  })
})
