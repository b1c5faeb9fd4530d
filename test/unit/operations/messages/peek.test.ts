import {beforeEach, describe, expect, it} from 'vitest'
import {useFakeClock} from '../../../helpers/clock.js'
import {captureRecoveryFiles} from '../../../helpers/early_exit.js'
import {accessRefused, createMessages, FakeBroker} from '../../../helpers/fake_broker.js'
import {mockNetwork} from '../../../helpers/network.js'
import {run, runAs} from '../../../helpers/run.js'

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
 */
function addQuorumQueue(length: number, {requeues = [] as number[], version = '4.2.5', tag = 'management'} = {}) {
  broker = new FakeBroker(version)
  broker.on(/^GET \/whoami/, () => [200, {name: 'guest', tags: [tag]}])
  const queue = broker.addQueue('jobs', createMessages(length), {'x-queue-type': 'quorum'})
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
    const position = version < '4' ? messages.length : messages.filter((each) => counts.has(each)).length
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
    addQuorumQueue(31, {version})
    expect(await get('--count=30')).toMatchObject({exitCode: 0, stderr: expect.stringMatching(warning)})
    expect(broker.writes).toEqual(['POST /queues/jobs/get'])
  })

  it.each([
    [31, 31, [], 2, 0],
    [31, 31, ['--allow-data-loss'], 0, 31],
    [30, 30, [], 0, 30],
    [31, 0, [], 3, 30],
  ])(
    'with a large --count, at %i messages counted as %i, with %j exits with %i',
    async (length, counted, options, code, printed) => {
      addQuorumQueue(length).overrides.messages_ready = counted
      const {exitCode, stdout} = await get('--count=100', ...options)
      expect([exitCode, listPrinted(stdout).length]).toEqual([code, printed])
    },
  )

  it('prints and saves the whole of a message that it has dropped, and fails', async () => {
    addQuorumQueue(2, {requeues: [20, 19]})
    const stderr = expect.stringContaining('"payload":"m1"')
    expect(await get('--count=2', '--raw', '--truncate=1')).toEqual({exitCode: 3, stdout: 'm1\nm\n', stderr})
    expect(readRecovered()).toEqual(['m1'])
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
        [5, {requeues: [19, 20, 1, 19]}, []],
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

  it.each([
    [5, {requeues: [1, 1, 1]}, 1],
    [40, {requeues: Array(31).fill(1)}, 40],
    [1001, {version: '3.13.7'}, 2000],
  ])('names a help topic if no peek can cover the reordered ones of %i messages', async (length, settings, count) => {
    addQuorumQueue(length, settings)
    const stderr = expect.stringMatching(/^Error: .{1,120} see 'rmqctl help guides\/messages'\./)
    expect(await get('--remove', `--count=${count}`)).toEqual({exitCode: 65, stdout: '', stderr})
    expect(broker.getPayloads('jobs')).toHaveLength(length)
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
