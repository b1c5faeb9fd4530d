import {readFileSync} from 'node:fs'
import {dirname, join} from 'node:path'
import {beforeEach, describe, expect, it} from 'vitest'
import {useFakeClock} from '../../../helpers/clock.ts'
import {createMessages, FakeBroker} from '../../../helpers/fake_broker.ts'
import {mockNetwork} from '../../../helpers/network.ts'
import {run, runAs} from '../../../helpers/run.ts'
import {writeTemporaryFile} from '../../../helpers/stub_broker.ts'

mockNetwork()

const all = createMessages(9).map(({payload}) => payload)
const payloadsIn = (text: string) => text.match(/\bm\d\b/g) ?? []
const rmqctl = (line: string) => run('-q', ...line.split(' '))
const admin = (line: string) => runAs('rabbitmqadmin', {}, 'get', 'queue=jobs', ...line.split(' '))
const newPath = () => join(dirname(writeTemporaryFile('other', '')), 'copy.jsonl')

let broker: FakeBroker
beforeEach(() => {
  useFakeClock({minSleepMs: 1000})
  broker = new FakeBroker('4.4.2')
  broker.addQueue('jobs', createMessages(9))
})

describe.each([{messages: 2}, {bytes: 3}])('a broker that limits a fetch to %j', (limits) => {
  beforeEach(() => {
    Object.assign(broker.fetchLimits, limits)
  })

  it.each([
    ['--count=5', 'has left out 3 more'],
    ['--count=5000', 'has left out 7 more'],
    ['--count=5 --allow-data-loss', 'has left out 3 more'],
  ])('makes a look with %s exit with 3', async (options, text) => {
    const {exitCode, stdout, stderr} = await rmqctl(`get_messages jobs --raw ${options}`)
    expect([exitCode, stdout, stderr]).toEqual([3, 'm1\nm2\n', expect.stringContaining(text)])
    expect(broker.getPayloads('jobs')).toEqual(all)
  })

  it('makes a copy exit with 3, and keeps its file', async () => {
    const path = newPath()
    expect(await rmqctl(`get_messages jobs --count=9 --output-file ${path}`)).toMatchObject({exitCode: 3})
    expect(payloadsIn(readFileSync(path, 'utf8'))).toEqual(['m1', 'm2'])
  })

  it.each([
    [9, 2],
    [2, 5000],
  ])('does not affect a look at a queue of %i with --count %i', async (length, count) => {
    broker.addQueue('jobs', createMessages(length))
    const outcome = await rmqctl(`get_messages jobs --raw --count=${count}`)
    expect(outcome).toEqual({exitCode: 0, stdout: 'm1\nm2\n', stderr: ''})
  })

  it.each([
    ['', 0],
    [' --count=9', 3],
  ])('lets --summary%s say how many it has read, and exit with %i', async (option, exitCode) => {
    const stdout = expect.stringContaining('the first 2 of 9 ready messages')
    expect(await rmqctl(`get_messages jobs --summary${option}`)).toMatchObject({exitCode, stdout})
  })

  it('lets a backup go on to the end', async () => {
    const path = newPath()
    const outcome = await rmqctl(`get_messages jobs --remove --count=5000 --output-file ${path}`)
    expect(outcome).toMatchObject({exitCode: 0, stderr: ''})
    expect([payloadsIn(readFileSync(path, 'utf8')), broker.getPayloads('jobs')]).toEqual([all, []])
  })

  it.each([
    [5000, 3],
    [2, 0],
  ])('ends a removal of %i into one document with %i', async (count, exitCode) => {
    const outcome = await rmqctl(`get_messages jobs --remove --json --count=${count}`)
    expect([outcome.exitCode, payloadsIn(outcome.stdout)]).toEqual([exitCode, ['m1', 'm2']])
    expect(broker.getPayloads('jobs')).toEqual(all.slice(2))
  })

  it('lets a requeue find the origin of every message', async () => {
    const failed = all.map((name) => {
      broker.addQueue(name)
      return {payload: name, headers: {'NServiceBus.FailedQ': name}}
    })
    broker.addQueue('failed', failed)
    expect(await rmqctl('requeue_messages failed --yes')).toMatchObject({exitCode: 0})
    expect(all.flatMap(broker.getPayloads)).toEqual(all)
  })

  it('leaves a move the sample that it allows', async () => {
    broker.addQueue(
      'jobs',
      createMessages(9).map((each) => ({...each, properties: {message_id: 'a'}})),
    )
    broker.addQueue('other')
    const stderr = expect.stringContaining('message_id is a property')
    expect(await rmqctl('move_messages jobs other --header=message_id=a')).toMatchObject({exitCode: 2, stderr})
  })

  it.each([
    [5, 1],
    [2, 0],
  ])('ends a look of rabbitmqadmin at %i with %i', async (count, exitCode) => {
    const outcome = await admin(`count=${count}`)
    expect([outcome.exitCode, payloadsIn(outcome.stdout)]).toEqual([exitCode, ['m1', 'm2']])
  })

  it('lets a removal of rabbitmqadmin go on to its count', async () => {
    const {exitCode, stdout} = await admin('count=7 ackmode=ack_requeue_false')
    expect([exitCode, payloadsIn(stdout), broker.getPayloads('jobs')]).toEqual([0, all.slice(0, 7), all.slice(7)])
  })

  it('makes rabbitmqadmin save what it has removed if a later request fails', async () => {
    broker.on(/^POST \/queues/, () => (broker.getPayloads('jobs')?.length === 5 ? [500, {}] : undefined))
    const {exitCode, stderr} = await admin('count=7 ackmode=ack_requeue_false')
    const [, path = ''] = /A copy is in (\S+),/.exec(stderr) ?? []
    expect([exitCode, payloadsIn(readFileSync(path, 'utf8'))]).toEqual([1, all.slice(0, 4)])
  })
})

it('removes all saved messages if that takes more requests than their peek did', async () => {
  broker.on(/^POST \/queues/, ({ackmode}) => {
    broker.fetchLimits.bytes = ackmode === 'ack_requeue_true' ? Number.POSITIVE_INFINITY : 3
  })
  const {exitCode, stdout} = await rmqctl('get_messages jobs --remove --json --count=7')
  expect([exitCode, payloadsIn(stdout), broker.getPayloads('jobs')]).toEqual([0, all.slice(0, 7), all.slice(7)])
})

it('asks for more than the limit only once', async () => {
  broker.fetchLimits.messages = 1
  const counts: unknown[] = []
  broker.on(/^POST \/queues/, ({count}) => void counts.push(count))
  await rmqctl('get_messages jobs --remove --raw --count=9')
  expect(counts.filter((count) => count !== 1)).toEqual([2])
})

it.each([
  ['4.3.7', 0],
  ['4.3.8', 3],
  ['4.4.0', 0],
  ['4.4.1', 3],
])('on %s, a look whose reply is short of its message_count exits with %i', async (version, exitCode) => {
  broker = new FakeBroker(version)
  broker.addQueue('jobs', createMessages(9))
  broker.fetchLimits.bytes = 3
  expect(await rmqctl('get_messages jobs --count=9')).toMatchObject({exitCode})
})
