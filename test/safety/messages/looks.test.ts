import {randomUUID} from 'node:crypto'
import {existsSync, readFileSync, rmSync} from 'node:fs'
import {tmpdir} from 'node:os'
import {dirname, join} from 'node:path'
import amqp, {type Options} from 'amqplib'
import {describe, type TestContext, vi} from 'vitest'

import {supports} from '../../../src/model/capabilities.ts'
import {InterceptingProxy, passThrough} from '../../helpers/intercepting_proxy.ts'
import {it as isolatedIt} from '../../helpers/live/isolated_vhost.ts'
import {drainQueue, fillQueue, rejectAll, requeueHead} from '../../helpers/live/queue_messages.ts'
import {sendRequest} from '../../helpers/live/requests.ts'
import {broker} from '../../helpers/live/shared_broker.ts'
import {waitForMessages} from '../../helpers/live/statistics.ts'
import {asRmqctl, runRmqctl} from '../../helpers/live/tools.ts'
import {isVersionAtLeast} from '../../helpers/live/version.ts'

const ids = (count: number) => Array.from({length: count}, (_, id) => `${id}`)
const lines = (count: number) => `${ids(count).join('\n')}\n`
const payloadsIn = (file: string): string[] =>
  readFileSync(file, 'utf8')
    .split('\n')
    .flatMap((line) => (line ? JSON.parse(line).payload : []))

const quorum = ['--type', 'quorum']
const unlimited = [...quorum, ...(isVersionAtLeast('4.0') ? ['--argument', 'x-delivery-limit=-1'] : [])]
const limitOfOne = [...quorum, '--argument', 'x-delivery-limit=1']
const orderedCount = isVersionAtLeast('3.11') ? 30 : 9
const hasFetchLimits = supports(broker.version, 'fetchLimits')
const isPeekCounted = !isVersionAtLeast('4.3')

const it = isolatedIt.extend<{file: string; logIn: (write?: string) => Promise<string>}>({
  file: async ({task}, use) => {
    const file = join(tmpdir(), `looks-${task.id}-${randomUUID()}.jsonl`)
    await use(file)
    rmSync(file, {force: true})
  },
  /** Adds a user with the management tag who may read and write, but not configure, and returns the option to log in. */
  logIn: async ({isolatedVhost: {segment}}, use) => {
    const username = `looker-${randomUUID()}`
    await sendRequest(broker, 'PUT', `/users/${username}`, {password: 's3cret', tags: 'management'})
    await use(async (write = '.*') => {
      await sendRequest(broker, 'PUT', `/permissions/${segment}/${username}`, {configure: '', write, read: '.*'})
      return `--url=${Object.assign(new URL(broker.url), {username, password: 's3cret'}).href}`
    })
    await sendRequest(broker, 'DELETE', `/users/${username}`)
  },
})

async function openChannel(segment: string, onTestFinished: TestContext['onTestFinished']) {
  const connection = await amqp.connect(`${broker.amqpUrl}/${segment}`)
  connection.on('error', () => {})
  onTestFinished(() => connection.close().catch(() => {}))
  return connection.createConfirmChannel()
}

describe.concurrent('a look', () => {
  it.for([
    ['classic', []],
    ['quorum', quorum],
    ['unlimited quorum', unlimited],
  ] as const)(
    'keeps the order of a %s queue when it is repeated',
    async ([, flags], {isolatedVhost, logIn, expect}) => {
      const {vhost, rmqctl, declare} = isolatedVhost
      for (const [name, ...login] of [['by policymaker'], ['by user', await logIn()]] as const) {
        await declare(name, ...flags)
        await fillQueue(broker, vhost, name, 200)
        for (const count of [5, orderedCount, 2]) {
          const outcome = await rmqctl('get_messages', ...login, '--raw', `--count=${count}`, name)
          expect(outcome, name).toMatchObject({exitCode: 0, stdout: lines(count)})
        }
        expect(await drainQueue(broker, vhost, name), name).toEqual(ids(200))
      }
    },
  )

  it.for([
    ['classic', 50],
    ['quorum', orderedCount],
  ] as const)(
    'summarises as much of a %s dead-letter queue as keeps its order',
    async ([type, inspected], {isolatedVhost: {vhost, rmqctl, declare}, logIn, expect}) => {
      await declare('dead', '--type', type)
      await declare('jobs', '--argument', 'x-dead-letter-exchange=', '--argument', 'x-dead-letter-routing-key=dead')
      await fillQueue(broker, vhost, 'dead', 2)
      await fillQueue(broker, vhost, 'jobs', 48)
      await rejectAll(broker, vhost, 'jobs', 48)
      await waitForMessages(broker, vhost, 'dead', 50)
      const time = expect.stringMatching(/^20\d\d-.*Z$/)
      const rejected = {origin: 'jobs', requeueable: true, reason: 'rejected', routing_key: 'jobs'}
      const plain = {origin: null, requeueable: false, reason: null, routing_key: 'dead', oldest: null, newest: null}
      const groups = [
        {messages: inspected - 2, ...rejected, oldest: time, newest: time},
        {messages: 2, ...plain},
      ]
      const {stdout} = await rmqctl('get_messages', await logIn(), '--summary', '--json', 'dead')
      expect(JSON.parse(stdout)).toEqual({queue: 'dead', inspected, ready: 50, groups})
      const title = `Summary of ${type === 'quorum' ? `the first ${inspected} of ` : ''}50 ready messages`
      expect((await rmqctl('get_messages', '--summary', 'dead')).stdout).toContain(title)
      const {exitCode} = await rmqctl('get_messages', '--summary', '--count=50', 'dead')
      expect(exitCode).toBe(type === 'quorum' ? 2 : 0)
      expect(await drainQueue(broker, vhost, 'dead')).toEqual([...ids(2), ...ids(48)])
    },
  )

  it('is refused if it would shuffle a quorum queue', async ({isolatedVhost, expect}) => {
    const {vhost, rmqctl, declare} = isolatedVhost
    await Promise.all([declare('long', ...quorum), declare('short', ...quorum)])
    await Promise.all([fillQueue(broker, vhost, 'long', 200), fillQueue(broker, vhost, 'short', orderedCount)])
    const look = (name: string) => rmqctl('get_messages', '--raw', '--count=200', name)
    const stderr = expect.stringContaining(`Use --count ${orderedCount} or less`)
    expect(await look('long')).toEqual({exitCode: 2, stdout: '', stderr})
    expect(await look('short')).toMatchObject({exitCode: 0, stdout: lines(orderedCount)})
    expect(await drainQueue(broker, vhost, 'long')).toEqual(ids(200))
    expect(await drainQueue(broker, vhost, 'short')).toEqual(ids(orderedCount))
  })

  it('is refused if it would block a classic queue', async ({isolatedVhost, file, expect}) => {
    const {vhost, rmqctl, declare} = isolatedVhost
    await Promise.all([declare('long'), declare('short')])
    await Promise.all([fillQueue(broker, vhost, 'long', 2501), fillQueue(broker, vhost, 'short', 10)])
    const copy = (...args: string[]) => rmqctl('get_messages', '--count=10000', '--output-file', file, ...args)
    const stderr = expect.stringMatching(/--remove --output-file.*move_messages/)
    expect(await copy('long')).toMatchObject({exitCode: 2, stderr})
    expect(await copy('--remove', 'long')).toMatchObject({exitCode: 0})
    expect(payloadsIn(file)).toEqual(ids(2501))
    expect(await rmqctl('get_messages', '--count=10000', '--raw', 'short')).toMatchObject({stdout: lines(10)})
  })

  it.runIf(hasFetchLimits)('exits with 3 at the limit of one request', async ({isolatedVhost, file, expect}) => {
    const {vhost, rmqctl, declare} = isolatedVhost
    await declare('q')
    await fillQueue(broker, vhost, 'q', 1001)
    const stdout = expect.stringContaining('the first 1,000 of 1,001')
    expect(await rmqctl('get_messages', '--summary', 'q')).toMatchObject({exitCode: 0, stdout})
    expect(await rmqctl('get_messages', '--count=1001', '--output-file', file, 'q')).toMatchObject({exitCode: 3})
    expect([payloadsIn(file), await drainQueue(broker, vhost, 'q')]).toEqual([ids(1000), ids(1001)])
  })

  it('has requeued all messages when it ends', async ({isolatedVhost: {vhost, declare}, expect}) => {
    await Promise.all([declare('q'), declare('parked')])
    await fillQueue(broker, vhost, 'q', 2500)
    // The start of a second process would take longer than the requeueing.
    const stdin = [
      ['get_messages', `--count=${hasFetchLimits ? 1000 : 2500}`, '--raw', 'q'],
      ['move_messages', 'q', 'parked'],
    ]
      .map((line) => `${line.join(' ')} -p '${vhost}'\n`)
      .join('')
    expect(await runRmqctl(broker, ['batch', '-'], {...asRmqctl, stdin})).toMatchObject({exitCode: 0})
    expect(await drainQueue(broker, vhost, 'parked')).toEqual(ids(2500))
  })

  it.for([
    [{count: 3}, 0],
    [{price: {'!': 'decimal', value: {places: 2, digits: 314}}}, 3],
    [{eta: null}, 3],
  ] as const)(
    'copies the header %j to a file, and exits with %i',
    async ([headers, exitCode], {isolatedVhost, file, expect}) => {
      const {vhost, rmqctl, declare} = isolatedVhost
      await declare('q')
      await fillQueue(broker, vhost, 'q', 3, {headers})
      expect(await rmqctl('get_messages', '--count=3', '--output-file', file, 'q')).toMatchObject({exitCode})
      expect(await rmqctl('get_messages', '--count=3', '--formatter=json', 'q')).toMatchObject({exitCode: 0})
      expect([payloadsIn(file), await drainQueue(broker, vhost, 'q')]).toEqual([ids(3), ids(3)])
    },
  )
})

describe.runIf(isPeekCounted).concurrent('a look at a message at its delivery limit', () => {
  async function fillToLimit(vhost: string, properties?: Options.Publish): Promise<void> {
    await fillQueue(broker, vhost, 'q', 3, properties)
    await requeueHead(broker, vhost, 'q', 1, 1)
  }

  function deleteCopy(stderr: string): void {
    const [, copy] = /A copy is in (\S+),/.exec(stderr) ?? []
    if (copy) rmSync(dirname(copy), {recursive: true})
  }

  it.for([
    [{count: 3}, 0, 'published back, at the tail.'],
    [{eta: null}, 3, "not exactly: its header 'eta'"],
  ] as const)(
    'returns it with the header %j, and exits with %i',
    async ([headers, exitCode, text], {isolatedVhost, logIn, expect}) => {
      const {vhost, rmqctl, declare} = isolatedVhost
      await declare('q', ...limitOfOne)
      await fillToLimit(vhost, {headers})
      const outcome = await rmqctl('get_messages', await logIn(), '--raw', 'q')
      deleteCopy(outcome.stderr)
      expect(await drainQueue(broker, vhost, 'q')).toEqual(['1', '2', '0'])
      expect(outcome).toEqual({exitCode, stdout: '0', stderr: expect.stringContaining(text)})
    },
  )

  it.for([
    ['an administrator', 0, 'key'],
    ['a user who cannot declare an exchange', 3, 'q'],
  ] as const)(
    'by %s returns it to that queue alone',
    async ([, exitCode, routingKey], {isolatedVhost, logIn, onTestFinished, expect}) => {
      const {vhost, segment, rmqctl, declare} = isolatedVhost
      await Promise.all([declare('q', ...limitOfOne), declare('audit')])
      const channel = await openChannel(segment, onTestFinished)
      for (const name of ['q', 'audit']) await channel.bindQueue(name, 'amq.fanout', '')
      channel.publish('amq.fanout', 'key', Buffer.from('0'))
      await channel.waitForConfirms()
      await requeueHead(broker, vhost, 'q', 1, 1)
      const outcome = await rmqctl('get_messages', ...(exitCode === 0 ? [] : [await logIn()]), 'q')
      deleteCopy(outcome.stderr)
      expect(await channel.get('q', {noAck: true})).toMatchObject({fields: {routingKey, messageCount: 0}})
      expect([outcome.exitCode, await drainQueue(broker, vhost, 'audit')]).toEqual([exitCode, ['0']])
    },
  )

  it('does not publish it again if it was dead-lettered', async ({isolatedVhost, logIn, expect}) => {
    const {vhost, rmqctl, declare} = isolatedVhost
    await Promise.all([declare('q', ...limitOfOne, '--argument', 'x-dead-letter-exchange=amq.fanout'), declare('dead')])
    await rmqctl('declare_binding', 'amq.fanout', 'dead')
    await fillToLimit(vhost)
    const {exitCode, stderr} = await rmqctl('get_messages', await logIn(''), 'q')
    deleteCopy(stderr)
    expect([await drainQueue(broker, vhost, 'q'), await drainQueue(broker, vhost, 'dead')]).toEqual([['1', '2'], ['0']])
    expect([exitCode, stderr]).toEqual([3, expect.stringContaining("was dead-lettered to 'dead'")])
  })

  it('is refused if the user cannot publish it back', async ({isolatedVhost, logIn, expect}) => {
    const {vhost, rmqctl, declare} = isolatedVhost
    await declare('q', ...limitOfOne)
    await fillToLimit(vhost)
    const outcome = await rmqctl('get_messages', await logIn(''), 'q')
    expect(await drainQueue(broker, vhost, 'q')).toEqual(ids(3))
    expect(outcome).toMatchObject({exitCode: 2, stderr: expect.stringContaining('write permission on amq.default')})
    expect(await rmqctl('get_messages', await logIn('^amq\\.default$'), 'q')).toMatchObject({exitCode: 0})
  })
})

describe.concurrent('a backup with --remove', () => {
  const backUp = (file: string, count: number) => [
    'get_messages',
    '--remove',
    `--count=${count}`,
    '--output-file',
    file,
  ]

  it.for([
    ['classic', ['--argument', 'x-message-ttl=3600000', '--argument', 'x-max-priority=3']],
    ['quorum', quorum],
    ['unlimited quorum', unlimited],
  ] as const)(
    'takes the head of an idle %s queue after a look',
    async ([, flags], {isolatedVhost, logIn, file, expect}) => {
      const {vhost, rmqctl, declare} = isolatedVhost
      await declare('q', ...flags)
      await fillQueue(broker, vhost, 'q', 200)
      const login = await logIn()
      await rmqctl('get_messages', login, '--count=9', 'q')
      expect(await rmqctl(...backUp(file, 5), login, 'q')).toMatchObject({exitCode: 0, stderr: ''})
      expect([payloadsIn(file), await drainQueue(broker, vhost, 'q')]).toEqual([ids(5), ids(200).slice(5)])
    },
  )

  it.runIf(isVersionAtLeast('3.11'))(
    'of a long quorum queue without a delivery limit needs the policymaker tag',
    async ({isolatedVhost, logIn, file, onTestFinished, expect}) => {
      const {vhost, segment, rmqctl, declare} = isolatedVhost
      await declare('q', ...unlimited)
      await fillQueue(broker, vhost, 'q', 1200)
      const isCounted = async () => (await rmqctl('list_queues', 'messages_ready')).stdout.includes('1200')
      await vi.waitUntil(isCounted, {timeout: 60_000, interval: 1000})
      const stderr = expect.stringContaining('policymaker tag')
      expect(await rmqctl(...backUp(file, 10), await logIn(), 'q')).toMatchObject({exitCode: 2, stderr})
      const channel = await openChannel(segment, onTestFinished)
      expect(await channel.get('q', {noAck: true})).toMatchObject({fields: {redelivered: false}})
      expect(await rmqctl(...backUp(file, 10), 'q')).toMatchObject({exitCode: 0})
      expect([payloadsIn(file), await drainQueue(broker, vhost, 'q')]).toEqual([ids(11).slice(1), ids(1200).slice(11)])
    },
  )

  it('is refused beside a consumer, and works through a side queue', async ({
    isolatedVhost,
    logIn,
    file,
    onTestFinished,
    expect,
  }) => {
    const {vhost, segment, rmqctl, declare} = isolatedVhost
    await Promise.all([declare('q'), declare('side')])
    await fillQueue(broker, vhost, 'q', 20)
    const channel = await openChannel(segment, onTestFinished)
    await channel.prefetch(1)
    await channel.consume('q', () => {})
    const stderr = expect.stringContaining("'q' has consumers")
    expect(await rmqctl(...backUp(file, 100), await logIn(), 'q')).toMatchObject({exitCode: 2, stderr})
    expect(existsSync(file)).toBe(false)
    await rmqctl('move_messages', 'q', 'side')
    expect(await rmqctl(...backUp(file, 100), 'side')).toMatchObject({exitCode: 0})
    await rmqctl('delete_queue', 'side')
    expect(await rmqctl('publish_message', '--from', file, '--to-queue', 'q')).toMatchObject({exitCode: 0})
    await channel.close()
    rmSync(file)
    expect(await rmqctl(...backUp(file, 100), 'q')).toMatchObject({exitCode: 0})
    expect(payloadsIn(file)).toEqual(ids(20))
  })

  it('stops at the first message that is not the one that it saved', async ({
    isolatedVhost,
    file,
    onTestFinished,
    expect,
  }) => {
    const {vhost, rmqctl, declare} = isolatedVhost
    await declare('q', '--argument', 'x-max-priority=3')
    await fillQueue(broker, vhost, 'q', 20)
    const proxy = new InterceptingProxy(broker.url)
    onTestFinished(() => proxy.close())
    let getCount = 0
    const url = await proxy.http(async (request, response) => {
      const isFirstRemoval = request.url?.endsWith('/get') && ++getCount === 2
      if (isFirstRemoval) await fillQueue(broker, vhost, 'q', 1, {priority: 3, messageId: 'urgent'})
      await passThrough(request, response, proxy)
    })
    expect(await rmqctl(...backUp(file, 100), '--url', url, 'q')).toMatchObject({exitCode: 3})
    expect(readFileSync(file, 'utf8').split('\n')[1]).toContain('urgent')
    expect(await drainQueue(broker, vhost, 'q')).toEqual(ids(20))
  })
})
