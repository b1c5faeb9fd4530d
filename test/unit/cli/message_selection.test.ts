import {existsSync, readFileSync} from 'node:fs'
import {beforeEach, describe, expect, it} from 'vitest'
import {useFakeClock} from '../../helpers/clock.ts'
import {createMessages, FakeBroker} from '../../helpers/fake_broker.ts'
import {mockNetwork} from '../../helpers/network.ts'
import {run} from '../../helpers/run.ts'
import {writeTemporaryFile} from '../../helpers/stub_broker.ts'

mockNetwork()

const hour = 3600
const now = () => Math.floor(Date.now() / 1000)
const died = (queue: string, key: string, secondsAgo: number) => ({
  'x-last-death-queue': queue,
  'x-death': [
    {queue, reason: 'rejected', exchange: 'events', count: 1, time: now() - secondsAgo, 'routing-keys': [key]},
  ],
})

let broker: FakeBroker
let sleepsMs: number[]
beforeEach(() => {
  sleepsMs = useFakeClock()
  broker = new FakeBroker()
  broker.addQueue('jobs', [], {'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': 'failed'})
})

describe('get_messages --where', () => {
  const search = (...conditions: string[]) =>
    run('get_messages', 'failed', '--raw', ...conditions.map((condition) => `--where=${condition}`))

  beforeEach(() => {
    broker.addQueue('failed', [
      {payload: 'old', routingKey: 'failed', headers: {...died('jobs', 'paid', 3 * hour), task: 'mail', tries: 10}},
      {payload: 'new', routingKey: 'failed', headers: {...died('jobs', 'sent', 60), task: 'sms', tries: '9'}},
      {
        payload: 'plain',
        routingKey: 'failed',
        headers: {'NServiceBus.Id': 'a', 'trace/span id': 7, context: {tenant: 'eu'}},
      },
    ])
  })

  it.each([
    [['payload~^(old|new)$'], 'old new'],
    [['payload~.', 'headers.task=sms'], 'new'],
    [['headers.task!=sms'], 'old'],
    [['headers.task~^$'], 'plain'],
    [['headers.tries>9'], 'old'],
    [['headers.tries<10'], 'new'],
    [['headers.NServiceBus.Id=a'], 'plain'],
    [['headers.trace/span id = 7'], 'plain'],
    [['headers.context.tenant=eu'], 'plain'],
    [['headers.x-death.reason=rejected', 'headers.x-death.count>0'], 'old new'],
    [['headers.x-death.routing-keys!=paid'], 'new'],
    [['origin=jobs', 'reason=rejected'], 'old new'],
    [['died_at>2h'], 'old'],
    [['died_at<2h'], 'new'],
    [['died_at>2020-01-01'], 'old new'],
    [['routing_key=paid'], 'old'],
    [['routing_key~^s'], 'new'],
    [['routing_key!=paid'], 'new plain'],
    [['routing_key=failed'], 'old new plain'],
  ])('%j selects %s', async (conditions, expected) => {
    const {exitCode, stdout, stderr} = await search(...conditions)
    expect([exitCode, stdout]).toEqual([0, `${expected.replaceAll(' ', '\n')}\n`])
    expect(stderr).toMatch(/^Searched 3 of 3 messages in 'failed': \d match(es)?\.\n$/)
    expect(broker.getPayloads('failed')).toEqual(['old', 'new', 'plain'])
  })

  it('exits with 0 if none of all matches, and says so even with --quiet', async () => {
    expect(await run('get_messages', '-q', '--json', '--where=payload=x', 'failed')).toEqual({
      exitCode: 0,
      stdout: '[]\n',
      stderr: "Searched 3 of 3 messages in 'failed': 0 matches.\n",
    })
  })

  it('exits with 3 if --count has kept it from finding one', async () => {
    const outcome = await run('get_messages', '--where=payload=plain', '--count=2', 'failed')
    expect(outcome).toMatchObject({exitCode: 3, stderr: expect.stringMatching(/Searched 2 of 3 .*Omit --count/s)})
  })

  it('names the way through a file for a queue that a look cannot cover', async () => {
    broker.addQueue('long', createMessages(2501))
    const outcome = await run('get_messages', '--where=payload=x', 'long')
    expect(outcome.exitCode).toBe(3)
    expect(outcome.stderr).toMatch(
      /Searched 2,500 of 2,501 .*--remove --count all --output-file.*publish_message --from/s,
    )
  })

  it('names a misspelt header, but not one that is merely absent', async () => {
    expect((await search('headers.trie=9')).stderr).toContain(
      'no message has headers.trie, but some have headers.tries',
    )
    expect((await search('headers.tenant=eu')).stderr).not.toContain('Note')
  })

  it('searches whole payloads, and truncates only what it shows', async () => {
    const {stdout} = await run('get_messages', '--raw', '--truncate=2', '--where=payload~ain', 'failed')
    expect(stdout).toBe('pl\n')
  })

  it('saves only the matches, without --count', async () => {
    const path = `${writeTemporaryFile('saved', '')}.jsonl`
    const outcome = await run('get_messages', '--where=payload=new', '--output-file', path, 'failed')
    expect(outcome).toMatchObject({exitCode: 0, stdout: `Wrote 1 message to ${path}.\n`})
    expect(outcome.stderr).not.toContain('omits')
    expect(JSON.parse(readFileSync(path, 'utf8')).payload).toBe('new')
    await run('get_messages', '--where=payload=x', '--count=1', '--output-file', `${path}2`, 'failed')
    expect(existsSync(`${path}2`)).toBe(false)
  })

  it('groups the matches by any field', async () => {
    const {stdout} = await run('get_messages', '--summary', '--by=headers.task', '--where=payload!=new', 'failed')
    expect(stdout).toMatch(
      /^Summary of 2 matches among 3 ready messages in 'failed':\nMessages +headers.task +Oldest +Newest\n1 +mail +\S+Z +\S+Z\n1 +- +- +-\n$/,
    )
  })

  it.each([
    [['--where=payload=x', '--remove'], '--remove'],
    [['--where=payload=x', '--reject'], '--reject'],
    [['--where=body=x'], "a message has no field 'body': use one of payload,"],
    [['--summary', '--by=task'], "a message has no field 'task'"],
    [['--by=origin'], '--summary'],
    [['--where=died_at>soon'], 'is not a date, or an age'],
    [['--offset=yesterday'], "expected 'first', a number"],
  ])('rejects %j', async (flags, message) => {
    expect(await run('get_messages', 'failed', ...flags)).toMatchObject({
      exitCode: 64,
      stderr: expect.stringContaining(message),
    })
  })

  it('rejects --offset for a queue that is no stream', async () => {
    expect(await run('get_messages', 'failed', '--offset=first')).toMatchObject({exitCode: 65, stdout: ''})
  })
})

describe('publish_message --where', () => {
  const toFile = (...properties: object[]) =>
    writeTemporaryFile(
      'backup.jsonl',
      properties
        .map((each, index) =>
          JSON.stringify({queue: 'jobs', routing_key: 'jobs', payload: `${index}`, properties: each}),
        )
        .join('\n'),
    )
  const types = () => toFile({type: 'bad'}, {type: 'good'}, {})

  it.each([
    [['--where=type=bad'], '1 message published, 2 lines skipped', ['0']],
    [['--where=type!=bad'], '1 message published, 2 lines skipped', ['1']],
    [['--where=type=bad', '--skip-matches'], '2 messages published, 1 line skipped', ['1', '2']],
    [
      ['--where=type=bad', '--where=payload=1', '--skip-matches'],
      '3 messages published, 0 lines skipped',
      ['0', '1', '2'],
    ],
    [['--where=type=other'], '0 messages published, 3 lines skipped', []],
  ])('%j prints %s', async (flags, outcome, payloads) => {
    expect(await run('publish_message', '--from', types(), ...flags)).toEqual({
      exitCode: 0,
      stdout: `${outcome}\n`,
      stderr: '',
    })
    expect(broker.getPayloads('jobs')).toEqual(payloads)
  })

  it.each(['timestamp>1h', `timestamp<${now() - hour}`, `timestamp<${(now() - hour) * 1000}`])(
    'reads %s in seconds or milliseconds',
    async (condition) => {
      const file = toFile(
        ...[now() - 2 * hour, (now() - 2 * hour) * 1000, now(), now() * 1000].map((timestamp) => ({timestamp})),
      )
      await run('publish_message', '--from', file, '--where', condition)
      expect(broker.getPayloads('jobs')).toEqual(['0', '1'])
    },
  )

  it('measures an age from its start, however long it runs', async () => {
    const file = toFile(...Array.from({length: 20}, () => ({timestamp: now() - 50})))
    const {stdout} = await run('publish_message', '--from', file, '--where=timestamp<1m', '--rate=1')
    expect(stdout).toBe('20 messages published, 0 lines skipped\n')
  })

  it('publishes nothing for a misspelt header, and everything for one that no message has', async () => {
    const file = toFile({headers: {tenant: 'test'}}, {})
    const drop = (name: string) =>
      run('publish_message', '--from', file, `--where=headers.${name}=test`, '--skip-matches')
    expect(await drop('tennant')).toMatchObject({exitCode: 65, stderr: expect.stringContaining('have headers.tenant')})
    expect(broker.getPayloads('jobs')).toEqual([])
    expect((await drop('region')).stdout).toBe('2 messages published, 0 lines skipped\n')
  })

  it('gives the dead letters of --to-queue their routing key back, and leaves other keys alone', async () => {
    const keys: unknown[] = []
    broker.on(/^POST \/exchanges/, (body) => {
      keys.push(body.routing_key)
      return [200, {routed: true}]
    })
    const file = toFile({headers: died('jobs', 'paid', 1)}, {headers: died('other', 'sent', 1)}, {})
    expect((await run('publish_message', '--from', file, '--to-queue=jobs')).exitCode).toBe(0)
    expect(keys).toEqual(['paid', 'jobs', 'jobs'])
  })

  it('drops a message that could not be published', async () => {
    const file = toFile({type: 'bad', expiration: 'never'}, {})
    expect((await run('publish_message', '--from', file)).exitCode).toBe(65)
    expect((await run('publish_message', '--from', file, '--where=type=bad', '--skip-matches')).exitCode).toBe(0)
    expect(broker.getPayloads('jobs')).toEqual(['1'])
  })

  it('paces the selected messages, and the lines of --each-line', async () => {
    await run('publish_message', '--from', types(), '--where=type=bad', '--skip-matches', '--rate=4')
    await run('publish_message', '--routing-key=jobs', '--each-line', '--rate=10', 'a\nb\nc')
    expect(sleepsMs).toEqual([250, 100, 100])
    expect(broker.getPayloads('jobs')).toEqual(['1', '2', 'a', 'b', 'c'])
  })

  it.each(['--rate=5', '--where=type=bad', '--skip-matches'])('rejects %s for a single message', async (flag) => {
    expect(await run('publish_message', '--routing-key=jobs', flag, 'a')).toMatchObject({exitCode: 64, stdout: ''})
  })
})
