// @versions 3.10.8 3.13.7 4.2.5 4.3

import {spawn} from 'node:child_process'
import {mkdtempSync, readFileSync, rmSync, writeFileSync} from 'node:fs'
import {tmpdir} from 'node:os'
import {join} from 'node:path'
import amqp, {type Options} from 'amqplib'
import {afterAll, beforeAll, beforeEach, describe, expect, it, onTestFinished} from 'vitest'

import {callApi} from '../../helpers/broker/api.ts'
import type {StartedBroker} from '../../helpers/broker/index.ts'
import {
  dropRequest,
  dropResponse,
  InterceptingProxy,
  type ProxyHandler,
  passThrough,
  respondWith,
} from '../../helpers/intercepting_proxy.ts'
import {startNode} from '../../helpers/live/dedicated_brokers.ts'
import {collectOutcome, FaultProxy} from '../../helpers/live/fault_proxy.ts'
import {drainQueue, fillQueue, rejectAll, requeueHead} from '../../helpers/live/queue_messages.ts'
import {RandomKiller} from '../../helpers/live/random_kills.ts'
import {waitForMessages} from '../../helpers/live/statistics.ts'
import {asRmqctl, evalErlang, runRmqctl, spawnRmqctl} from '../../helpers/live/tools.ts'
import {isVersionAtLeast} from '../../helpers/live/version.ts'
import {TcpProxy} from '../../helpers/tcp_proxy.ts'

/** Not the shared one: if a client is killed while it reads messages, the broker keeps a connection that other tests would see. */
let broker: StartedBroker
const vhost = 'backups/ä 1'
const v = encodeURIComponent(vhost)
const directory = mkdtempSync(join(tmpdir(), 'backups-'))
const file = join(directory, 'backup.jsonl')

beforeAll(async () => {
  broker = await startNode()
  await callApi(broker, 'PUT', `/vhosts/${v}`, {})
  await callApi(broker, 'PUT', `/permissions/${v}/guest`, {configure: '.*', write: '.*', read: '.*'})
})
afterAll(async () => {
  await broker?.stop()
  rmSync(directory, {recursive: true})
})

const rmqctl = (...args: string[]) => runRmqctl(broker, ['-q', '-p', vhost, ...args], asRmqctl)

async function declare(name: string, type = 'classic') {
  await callApi(broker, 'DELETE', `/queues/${v}/${encodeURIComponent(name)}`)
  // This is the default from 4.0 on. 3.10.8 does not need a limit.
  const needsLimit = type === 'quorum' && isVersionAtLeast('3.13') && !isVersionAtLeast('4.0')
  if (needsLimit) await rmqctl('set_policy', name, `^${name}$`, '{"delivery-limit": 20}')
  await rmqctl('declare_queue', '--type', type, name)
}

const backup = ['get_messages', '-q', '-p', vhost, '--remove', '--formatter', 'json_stream', '--count']

/** Starts rmqctl in a shell, where `"$@"` is its command line. */
function spawnInShell(script: string, args: string[], {url}: {url: string} = broker) {
  // Bash would read ~/.bashrc, because its stdin is a socket.
  const argv = ['--norc', '-c', script, 'bash', process.execPath, asRmqctl.link, ...args]
  const env = {PATH: process.env.PATH ?? '', XDG_CONFIG_HOME: '/nonexistent', RMQCTL_URL: url, TMPDIR: directory, file}
  const child = spawn('bash', argv, {env})
  child.stdin.end()
  return child
}

const inShell = (...args: Parameters<typeof spawnInShell>) => collectOutcome(spawnInShell(...args))

/** The payloads of all whole lines. */
const payloadsIn = (path: string): string[] =>
  readFileSync(path, 'utf8')
    .split('\n')
    .filter((line) => line.endsWith('}'))
    .map((line) => JSON.parse(line).payload)

const numbers = (count: number) => Array.from({length: count}, (_, at) => `${at}`)
const byNumber = (one: string, other: string) => Number(one) - Number(other)
const distinct = (payloads: string[]) => [...new Set(payloads)].sort(byNumber)

describe.each(['classic', 'quorum'])('get_messages --remove from a %s queue', {timeout: 120_000}, (type) => {
  it('saves all messages in order', async () => {
    await declare('all', type)
    await fillQueue(broker, vhost, 'all', 1000)
    expect(await inShell('"$@" > "$file"', [...backup, '2000', 'all'])).toEqual({exitCode: 0, stdout: '', stderr: ''})
    expect(payloadsIn(file)).toEqual(numbers(1000))
    expect(await drainQueue(broker, vhost, 'all')).toEqual([])
  })

  it('removes nothing if the disk is full', async () => {
    await declare('full', type)
    await fillQueue(broker, vhost, 'full', 300)
    const {exitCode, stderr} = await inShell('"$@" > /dev/full', [...backup, '300', 'full'])
    expect({exitCode, stderr}).toEqual({
      exitCode: 74,
      stderr:
        "No message was removed: all are still in 'full', even if they appear in the output.\nError: the output cannot be written: no space is left on the device.\n",
    })
    expect((await drainQueue(broker, vhost, 'full')).sort(byNumber)).toEqual(numbers(300))
  })

  it('removes only what is in the file if the disk fills up', async () => {
    await declare('filling', type)
    await fillQueue(broker, vhost, 'filling', 1000)
    const {exitCode, stderr} = await inShell('ulimit -f 40; "$@" > "$file"', [...backup, '1000', 'filling'])
    const taken = Number(/^(\d+) messages? w\w+ removed/.exec(stderr)?.[1])
    expect(exitCode).toBe(74)
    expect(taken).toBeGreaterThan(0)
    const left = await drainQueue(broker, vhost, 'filling')
    expect(left).toHaveLength(1000 - taken)
    expect(distinct([...payloadsIn(file).slice(0, taken), ...left])).toEqual(numbers(1000))
    const restored = await rmqctl('publish_message', '--from', file)
    expect(restored.exitCode).toBe(65)
    expect(restored.stderr).toContain('is truncated')
    expect(await drainQueue(broker, vhost, 'filling')).toEqual([])
  })

  it('loses nothing if the reader of a pipe exits early', async () => {
    await declare('piped', type)
    await fillQueue(broker, vhost, 'piped', 1000)
    const {stdout, stderr} = await inShell('"$@" | head -1', [...backup, '1000', 'piped'])
    const kept = /They are also in (\S+),/.exec(stderr)?.[1]
    const left = await drainQueue(broker, vhost, 'piped')
    expect(distinct([JSON.parse(stdout).payload, ...(kept ? payloadsIn(kept) : []), ...left])).toEqual(numbers(1000))
  })

  it.each(['SIGKILL', 'SIGTERM', 'SIGINT'] as const)('loses nothing after %s at any time', async (signal) => {
    const killer = new RandomKiller()
    const watched = await killer.proxy(broker)
    for (let time = 0; time < 3; time++) {
      await declare('killed', type)
      await fillQueue(broker, vhost, 'killed', 1000)
      const child = spawnInShell('exec "$@" > "$file"', [...backup, '1000', 'killed'], watched)
      // The messages are taken in at least 16 chunks, with two requests each.
      const {moment, stderr} = await killer.kill(child, 28, signal)
      expect(moment, stderr).toBeDefined()
      if (signal === 'SIGKILL') await closeAbandonedConnections()
      const saved = payloadsIn(file)
      const left: string[] = []
      // The queue requeues what a closed connection has held a moment later.
      const listAll = async () => {
        left.push(...(await drainQueue(broker, vhost, 'killed')))
        return distinct([...saved, ...left])
      }
      await expect.poll(listAll, {message: `${signal} ${moment}`}).toEqual(numbers(1000))
      // At most one chunk is duplicated, and none after a signal that can be caught.
      expect(saved.length + left.length).toBeLessThanOrEqual(1100)
      const taken = /^(\d+) messages? w\w+ removed/m.exec(stderr)?.[1]
      if (taken) expect(left).toHaveLength(1000 - Number(taken))
    }
  })

  it('reports possible duplicates if a response is lost', async () => {
    await declare('lost', type)
    await fillQueue(broker, vhost, 'lost', 100)
    const gate = new TcpProxy(Number(new URL(broker.url).port))
    await gate.open()
    let requests = 0
    // Each chunk has two: one reads, the other removes.
    gate.onRequest = (request, cut) => {
      if (request.endsWith('/get') && ++requests === 8) cut()
    }
    const {exitCode, stderr} = await inShell('"$@" > "$file"', [...backup, '100', 'lost'], {url: gate.url})
    gate.close()
    const left = await drainQueue(broker, vhost, 'lost')
    expect(exitCode).toBe(69)
    expect(stderr).toContain("The last 8 messages of the output may still be in 'lost' too")
    expect(payloadsIn(file)).toHaveLength(15)
    expect(distinct([...payloadsIn(file), ...left])).toEqual(numbers(100))
  })

  it('saves each message of a queue that another client reads at the same time', async () => {
    await declare('shared', type)
    await fillQueue(broker, vhost, 'shared', 1000)
    const connection = await amqp.connect(`${broker.amqpUrl}/${v}`)
    const channel = await connection.createChannel()
    const consumedByOther: string[] = []
    let isStopped = false
    const reading = (async () => {
      while (!isStopped) {
        const message = await channel.get('shared', {noAck: true})
        if (message) consumedByOther.push(message.content.toString())
      }
    })()
    const {exitCode} = await inShell('"$@" > "$file"', [...backup, '900', '--allow-data-loss', 'shared'])
    isStopped = true
    await reading
    await connection.close()
    const left = await drainQueue(broker, vhost, 'shared')
    expect(exitCode).toBe(0)
    expect(consumedByOther.length).toBeGreaterThan(0)
    expect(distinct([...payloadsIn(file), ...consumedByOther, ...left])).toEqual(numbers(1000))
  })
})

describe.runIf(isVersionAtLeast('3.13'))('get_messages --remove from a quorum queue without a delivery limit', () => {
  beforeEach(async () => {
    await callApi(broker, 'DELETE', `/queues/${v}/unlimited`)
    const limit = isVersionAtLeast('4.0') ? ['--argument', 'x-delivery-limit=-1'] : []
    await rmqctl('declare_queue', '--type', 'quorum', ...limit, 'unlimited')
    await fillQueue(broker, vhost, 'unlimited', 1000)
  })

  it('keeps the rest in order if the disk fills up', async () => {
    const {exitCode, stderr} = await inShell('ulimit -f 40; "$@" > "$file"', [...backup, '999', 'unlimited'])
    const taken = Number(/^(\d+) messages were removed/.exec(stderr)?.[1])
    expect([...payloadsIn(file).slice(0, taken), ...(await drainQueue(broker, vhost, 'unlimited'))]).toEqual(
      numbers(1000),
    )
    expect(exitCode).toBe(74)
  })

  it.each([[[]], [['--allow-data-loss']]])('saves all messages in order with %j', async (options) => {
    const args = [...backup, '2000', ...options, 'unlimited']
    expect(await inShell('"$@" > "$file"', args)).toMatchObject({exitCode: 0})
    expect(payloadsIn(file)).toEqual(numbers(1000))
    expect(await drainQueue(broker, vhost, 'unlimited')).toEqual([])
  })
})

describe('get_messages --remove from a quorum queue with redelivered messages', () => {
  beforeEach(async () => {
    await declare('returned', 'quorum')
    // Without a limit, 3.10.8 puts rejected messages at the tail.
    await rmqctl('set_policy', 'returned', '^returned$', '{"delivery-limit": 20}')
    await fillQueue(broker, vhost, 'returned', 30)
    await requeueHead(broker, vhost, 'returned', 20, 1)
  })

  it.each([5, 20, 25, 30])('saves exactly the %d messages that it removes, in order', async (count) => {
    rmSync(file, {force: true})
    const args = ['get_messages', '-p', vhost, '--remove', '--count', `${count}`, '--output-file', file, 'returned']
    const {exitCode, stdout, stderr} = await runRmqctl(broker, args, asRmqctl)
    expect(exitCode, stderr).toBe(0)
    expect([...payloadsIn(file), ...(await drainQueue(broker, vhost, 'returned'))]).toEqual(numbers(30))
    expect(payloadsIn(file)).toHaveLength(count)
    expect([stdout, stderr]).toEqual([`Wrote ${count < 30 ? `${count} of ` : ''}30 messages to ${file}.\n`, ''])
  })

  it('prints only the one that it removes with --allow-data-loss', async () => {
    const outcome = await inShell('"$@" > "$file"', [...backup, '1', '--allow-data-loss', 'returned'])
    expect(outcome).toMatchObject({exitCode: 0, stderr: ''})
    expect([...payloadsIn(file), ...(await drainQueue(broker, vhost, 'returned'))].sort(byNumber)).toEqual(numbers(30))
  })
})

async function withClient<T>(use: (channel: amqp.ConfirmChannel) => Promise<T>): Promise<T> {
  const connection = await amqp.connect(`${broker.amqpUrl}/${v}`)
  const channel = await connection.createConfirmChannel()
  try {
    return await use(channel)
  } finally {
    await channel.waitForConfirms()
    await connection.close()
  }
}

const send = (exchange: string, key: string, options: Options.Publish, payload = 'x') =>
  withClient(async (channel) => void channel.publish(exchange, key, Buffer.from(payload), options))

/**
 * Closes the connection that the broker may keep if the client of `POST /api/queues/{vhost}/{name}/get` disconnects, so that no request
 * of a killed process holds or removes messages while they are counted.
 */
async function closeAbandonedConnections(): Promise<void> {
  // `DELETE /api/connections/username/{user}` leaves it listed on 3.10.8.
  await evalErlang(broker, '[catch amqp_connection:close(Pid) || Pid <- rabbit_direct:list_local()]')
}

const receive = (queue: string) =>
  withClient(async (channel) => {
    const message = await channel.get(queue, {noAck: true})
    if (!message) return undefined
    const {exchange, routingKey} = message.fields
    return {exchange, routingKey, properties: message.properties, payload: message.content.toString()}
  })

const typed = (type: string, value: unknown) => ({'!': type, value})

describe('a restored message', {timeout: 60_000}, () => {
  it('is identical to the message that was saved', async () => {
    await declare('exact')
    const options = {
      persistent: true,
      contentType: 'text/ä',
      contentEncoding: 'x',
      priority: 3,
      correlationId: 'c',
      replyTo: 'r',
      expiration: '6000000',
      messageId: 'm',
      timestamp: 1_700_000_000,
      type: 't',
      userId: 'guest',
      appId: 'a',
      headers: {
        text: 'ä"\n',
        yes: true,
        number: -5,
        large: typed('int64', 5_000_000_000_000),
        half: 1000.5,
        list: [1, 'a', {b: []}],
        table: {deep: {deeper: 'x'}, empty: {}},
      },
    }
    await send('', 'exact', options)
    const before = await receive('exact')
    await send('', 'exact', options)
    await inShell('"$@" > "$file"', [...backup, '1', 'exact'])
    expect(await rmqctl('publish_message', '--from', file)).toMatchObject({stdout: 'Message published\n'})
    expect(await receive('exact')).toEqual(before)
  })

  it.each([
    ['null', {eta: null}, "its header 'eta' is null, or the text undefined"],
    ['null in a list, as Celery sends it', {timelimit: [null, null]}, "its header 'timelimit' is null"],
    ['bytes', {raw: Buffer.from([255, 0])}, "its header 'raw' contains binary data"],
    ['a timestamp', {at: typed('timestamp', 1_700_000_000)}, "its header 'at' may be a timestamp"],
    ['a decimal', {price: typed('decimal', {places: 2, digits: 314})}, "its header 'price' may be a decimal"],
    ['a timestamp in a table', {a: {b: [typed('timestamp', 1_700_000_000)]}}, "its header 'a' may be a timestamp"],
  ])('stays in the queue if it has %s, which cannot be restored', async (_, headers, reason) => {
    await declare('typed')
    await send('', 'typed', {headers: {fine: 1}})
    await send('', 'typed', {headers})
    const {exitCode, stderr} = await inShell('"$@" > "$file"', [...backup, '9', 'typed'])
    expect(exitCode).toBe(65)
    expect(stderr).toContain(reason)
    expect(payloadsIn(file)).toHaveLength(1)
    expect((await receive('typed'))?.properties.headers).toEqual(headers)
  })

  it('can omit headers that cannot be published', async () => {
    await declare('lossy')
    await send('', 'lossy', {headers: {id: '7', eta: null, timelimit: [null, null]}})
    await inShell('"$@" > "$file"', [...backup, '1', '--allow-data-loss', 'lossy'])
    expect(await rmqctl('publish_message', '--from', file)).toMatchObject({
      exitCode: 3,
      stderr: expect.stringContaining("null values in 'eta' and 'timelimit' were omitted"),
    })
    expect((await receive('lossy'))?.properties.headers).toEqual({id: '7'})
  })

  it('stays in the queue if it is larger than what the API can publish', async () => {
    await declare('large')
    await send('', 'large', {}, 'x'.repeat(8_000_000))
    const large = await inShell('"$@" > "$file"', [...backup, '1', 'large'])
    expect(large).toMatchObject({exitCode: 65, stderr: expect.stringContaining('larger than the 8 MB')})
    expect((await receive('large'))?.payload).toHaveLength(8_000_000)
  })

  it('stays in the queue if only another user can publish it', async () => {
    await declare('signed')
    await callApi(broker, 'PUT', '/users/signer', {password: 's3cret', tags: ''})
    await callApi(broker, 'PUT', `/permissions/${v}/signer`, {configure: '', write: '.*', read: ''})
    const credentials = amqp.credentials.plain('signer', 's3cret')
    const connection = await amqp.connect(`${broker.amqpUrl}/${v}`, {credentials})
    const channel = await connection.createConfirmChannel()
    channel.sendToQueue('signed', Buffer.from('x'), {userId: 'signer'})
    await channel.waitForConfirms()
    await connection.close()
    await callApi(broker, 'DELETE', '/users/signer')
    const {exitCode, stderr} = await inShell('"$@" > "$file"', [...backup, '1', 'signed'])
    expect({exitCode, stderr}).toEqual({exitCode: 65, stderr: expect.stringContaining("its user_id is 'signer'")})
    expect((await receive('signed'))?.properties.userId).toBe('signer')
  })

  it('goes to its queue only, with its routing key', async () => {
    await Promise.all(['invoices', 'audit', 'copies'].map((name) => declare(name)))
    await rmqctl('declare_exchange', '--type', 'topic', 'events')
    for (const name of ['invoices', 'audit'])
      await rmqctl('declare_binding', '--routing-key', 'invoice.#', 'events', name)
    await send('events', 'invoice.created', {CC: 'copies', headers: {a: 1}} as Options.Publish)
    await rmqctl('purge_queue', 'copies')
    await inShell('"$@" > "$file"', [...backup, '1', 'invoices'])
    await rmqctl('publish_message', '--from', file)
    expect(await receive('invoices')).toMatchObject({
      routingKey: 'invoice.created',
      properties: {headers: {a: 1, CC: ['copies']}},
    })
    expect([await drainQueue(broker, vhost, 'audit'), await drainQueue(broker, vhost, 'copies')]).toEqual([['x'], []])
    const {body} = await callApi(broker, 'GET', `/exchanges/${v}`)
    expect(body.map(({name}: {name: string}) => name).filter((name: string) => name.startsWith('rmqctl'))).toEqual([])
  })

  it('reports how far it has come if it is interrupted, and reuses the exchange of a run that was killed', async () => {
    await Promise.all(['many', 'others'].map((name) => declare(name)))
    await rmqctl('declare_exchange', '--type', 'fanout', 'both')
    for (const name of ['many', 'others']) await rmqctl('declare_binding', 'both', name)
    for (let index = 0; index < 3; index++) await send('both', '', {}, `${index}`)
    await inShell('"$@" > "$file"', [...backup, '3', 'many'])
    // Repeats each line, so that there is time to interrupt the command.
    const lines = readFileSync(file, 'utf8').split('\n').filter(Boolean)
    const endless = join(directory, 'endless.jsonl')
    writeFileSync(endless, Array<string>(100).fill(lines.join('\n')).join('\n'))
    const restore = ['publish_message', '-p', vhost, '--from']
    // The broker has done the fifth publish, and nothing else is in flight.
    const end = async (signal: NodeJS.Signals, sent = 0) => {
      const wire = new FaultProxy()
      const child = spawnRmqctl(await wire.proxy(broker), [...restore, endless], asRmqctl)
      return (await wire.signalOnRequest(child, signal, (request) => request.endsWith('/publish') && ++sent === 5))
        .outcome
    }
    const {stderr} = await end('SIGINT')
    expect(stderr).toMatch(/^Interrupted: \d+ messages were published, [^\n]*\n$/)
    expect([0, 1]).toContain((await drainQueue(broker, vhost, 'many')).length - Number(/\d+/.exec(stderr)))
    await end('SIGKILL')
    await rmqctl('purge_queue', 'many')
    expect((await rmqctl('publish_message', '--from', file)).exitCode).toBe(0)
    const {body: bindings} = await callApi(broker, 'GET', `/queues/${v}/many/bindings`)
    expect(bindings.map(({source}: {source: string}) => source).sort()).toEqual(['', 'both', 'many.rmqctl'])
    expect(await drainQueue(broker, vhost, 'many')).toEqual(numbers(3))
  })

  it('goes through its exchange if that routes to no other queue', async () => {
    await declare('alone')
    await rmqctl('declare_exchange', '--type', 'topic', 'single')
    await rmqctl('declare_binding', '--routing-key', '#', 'single', 'alone')
    await send('single', 'a.b', {})
    await inShell('"$@" > "$file"', [...backup, '1', 'alone'])
    await rmqctl('publish_message', '--from', file)
    expect(await receive('alone')).toMatchObject({exchange: 'single', routingKey: 'a.b'})
  })

  it('is published only if all lines of the file are valid', async () => {
    await declare('checked')
    await fillQueue(broker, vhost, 'checked', 3)
    await inShell('"$@" > "$file"', [...backup, '3', 'checked'])
    writeFileSync(file, `${readFileSync(file, 'utf8')}{}\n`)
    expect((await rmqctl('publish_message', '--from', file)).exitCode).toBe(65)
    expect(await drainQueue(broker, vhost, 'checked')).toEqual([])
  })

  it('reports its progress if the queue rejects publishes', async () => {
    await callApi(broker, 'DELETE', `/queues/${v}/narrow`)
    await rmqctl('declare_queue', '--argument', 'x-max-length=5', '--argument', 'x-overflow=reject-publish', 'narrow')
    await fillQueue(broker, vhost, 'narrow', 5)
    await inShell('"$@" > "$file"', [...backup, '5', 'narrow'])
    await fillQueue(broker, vhost, 'narrow', 3)
    const {exitCode, stderr} = await rmqctl('publish_message', '--from', file)
    expect({exitCode, stderr}).toEqual({
      exitCode: 3,
      // Each message is followed by an empty line.
      stderr: expect.stringMatching(/^Error: [23] messages were published, up to line [35], then: the broker rejected/),
    })
    expect(await drainQueue(broker, vhost, 'narrow')).toHaveLength(3 + Number(/\d/.exec(stderr)?.[0]))
  })

  it('does not overflow a full queue, unless that is allowed', async () => {
    await callApi(broker, 'DELETE', `/queues/${v}/short`)
    await rmqctl('declare_queue', '--argument', 'x-max-length=5', 'short')
    await fillQueue(broker, vhost, 'short', 5)
    await inShell('"$@" > "$file"', [...backup, '5', 'short'])
    await fillQueue(broker, vhost, 'short', 3)
    expect(await rmqctl('publish_message', '--from', file)).toEqual({
      exitCode: 3,
      stdout: '',
      stderr:
        "Error: 2 messages were published, up to line 3, then: 'short' keeps at most 5 messages and would drop 1 of 6. To publish anyway, add --allow-data-loss.\n",
    })
    expect(await drainQueue(broker, vhost, 'short')).toEqual(['0', '1', '2', '0', '1'])
    await fillQueue(broker, vhost, 'short', 5)
    expect((await rmqctl('publish_message', '--from', file)).exitCode).toBe(2)
    expect((await rmqctl('publish_message', '--allow-data-loss', '--from', file)).exitCode).toBe(0)
    expect(await drainQueue(broker, vhost, 'short')).toEqual(numbers(5))
  })

  it('that is a dead letter can be requeued to the queue that rejected it', async () => {
    await declare('dead')
    await callApi(broker, 'DELETE', `/queues/${v}/work`)
    await rmqctl(
      'declare_queue',
      '--argument',
      'x-dead-letter-exchange=',
      '--argument',
      'x-dead-letter-routing-key=dead',
      'work',
    )
    await fillQueue(broker, vhost, 'work', 3)
    await rejectAll(broker, vhost, 'work', 3)
    await waitForMessages(broker, vhost, 'dead', 3)
    await inShell('"$@" > "$file"', [...backup, '3', 'dead'])
    expect(payloadsIn(file)).toEqual(numbers(3))
    await rmqctl('publish_message', '--from', file)
    expect((await rmqctl('requeue_messages', 'dead')).stdout).toContain("3 messages requeued to 'work'")
    expect(await drainQueue(broker, vhost, 'work')).toEqual(numbers(3))
  })
})

it('publish_message --each-line keeps all bytes of a line', async () => {
  await declare('lines')
  writeFileSync(file, Buffer.from('caf\xe9\nc\rd\n\r\nlast\r\n\x00', 'latin1'))
  await rmqctl('publish_message', '--routing-key', 'lines', '--each-line', '--file', file)
  const {stdout} = await inShell('"$@" | od -An -c | tr -d " \\n"', [
    'get_messages',
    '-p',
    vhost,
    '--count',
    '9',
    '--raw',
    'lines',
  ])
  expect(stdout).toBe('caf351\\nc\\rd\\n\\nlast\\n\\0\\n')
})

it('get_messages removes nothing in a batch, or with --truncate', async () => {
  await declare('whole')
  await fillQueue(broker, vhost, 'whole', 1)
  writeFileSync(file, 'get_messages --remove whole\n')
  expect((await rmqctl('batch', file)).stderr).toContain('messages cannot be removed in a batch')
  expect((await rmqctl('get_messages', '--remove', '--truncate', '1', 'whole')).exitCode).toBe(64)
  expect(await drainQueue(broker, vhost, 'whole')).toEqual(['0'])
})

describe('publish_message --concurrency', () => {
  const ids = numbers(300)
  const restore = ['publish_message', '-q', '-p', vhost, '--from', file, '--concurrency', '16']
  const writeBackup = (payloads: string[]) => {
    // The exchanges do not exist, so all messages need the same temporary route.
    const toLine = (payload: string) => JSON.stringify({queue: 'fast', exchange: `gone${Number(payload) % 2}`, payload})
    writeFileSync(file, payloads.map((payload) => `${toLine(payload)}\n`).join(''))
  }
  const parseLines = (text = '') =>
    text
      .split(', ')
      .filter(Boolean)
      .flatMap((range) => {
        const [first = 0, last = first] = range.split('-').map(Number)
        return Array.from({length: last - first + 1}, (_, index) => first + index)
      })

  it.each(['a failure', 'Ctrl-C'])('reports the lines to resume with after %s', async (cause) => {
    await declare('fast')
    writeBackup(ids)
    const proxy = new InterceptingProxy(broker.url)
    onTestFinished(proxy.close)
    let publishCount = 0
    const url = await proxy.http(async (...args) => {
      const position = args[0].url?.endsWith('/publish') ? ++publishCount : 0
      if (cause === 'Ctrl-C' && position === 100) return
      if (cause === 'Ctrl-C' && position === 150) child.kill('SIGINT')
      const faults: Record<number, ProxyHandler> = {100: dropRequest, 101: dropResponse, 102: respondWith(500, {}, '')}
      await ((cause === 'a failure' && faults[position]) || passThrough)(...args)
    })
    const child = spawnRmqctl({...broker, url}, restore, asRmqctl)
    const {stderr} = await collectOutcome(child)
    const [, count, last, gaps] =
      /(\d+) messages were published, up to line (\d+)(?: except lines? ([\d-]+(?:, [\d-]+)*))?/.exec(stderr) ?? []
    const unknown = parseLines(/may also have received lines? ([\d, -]+)/.exec(stderr)?.[1]).map(
      (line) => `${line - 1}`,
    )
    const rest = ids.filter((_, index) => index >= Number(last) || parseLines(gaps).includes(index + 1))
    expect(rest, stderr).toHaveLength(ids.length - Number(count))
    expect(unknown.length, stderr).toBeGreaterThan(0)
    writeBackup(rest)
    expect((await runRmqctl(broker, restore, asRmqctl)).exitCode).toBe(0)
    const received = await drainQueue(broker, vhost, 'fast')
    expect(new Set(received)).toEqual(new Set(ids))
    const duplicates = received.filter((id, index) => received.indexOf(id) !== index)
    expect(unknown).toEqual(expect.arrayContaining(duplicates))
  })

  it('counts the messages in flight against a length limit', async () => {
    await callApi(broker, 'DELETE', `/queues/${v}/fast`)
    await rmqctl('declare_queue', '--argument', 'x-max-length=20', 'fast')
    writeBackup(ids)
    expect(await runRmqctl(broker, restore, asRmqctl)).toMatchObject({exitCode: 3})
    expect(new Set(await drainQueue(broker, vhost, 'fast'))).toEqual(new Set(numbers(20)))
  })
})
