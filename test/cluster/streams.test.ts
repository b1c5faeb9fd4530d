import {once} from 'node:events'
import {mkdtempSync, rmSync} from 'node:fs'
import {tmpdir} from 'node:os'
import {join} from 'node:path'
import {setTimeout as sleep} from 'node:timers/promises'
import amqp from 'amqplib'
import {describe, expect, it, onTestFinished} from 'vitest'

import {callApi} from '../helpers/broker/api.ts'
import {InterceptingProxy} from '../helpers/intercepting_proxy.ts'
import {runUntil} from '../helpers/live/interruptions.ts'
import {drainQueue, fillQueue} from '../helpers/live/queue_messages.ts'
import {createVhost, sendRequest} from '../helpers/live/requests.ts'
import {getSharedCluster} from '../helpers/live/shared_cluster.ts'
import {waitForMessages} from '../helpers/live/statistics.ts'
import {StreamClient} from '../helpers/live/stream_client.ts'
import {asRmqctl, runRmqctl, spawnRmqctl} from '../helpers/live/tools.ts'
import {isVersionAtLeast} from '../helpers/live/version.ts'

const {nodes} = await getSharedCluster()
const [first, second, third] = nodes
const vhost = 'streams'

const range = (from: number, to: number) => Array.from({length: to - from}, (_, at) => `${from + at}`)
const rmqctl = (line: string, node = second) => runRmqctl(node, ['-q', '-p', vhost, ...line.split(' ')], asRmqctl)
const declare = (name: string, args: object) =>
  sendRequest(first, 'PUT', `/queues/${vhost}/${name}`, {durable: true, arguments: args})

async function prepare(count: number, args = {}): Promise<void> {
  await createVhost(first, vhost)
  onTestFinished(async () => void (await callApi(first, 'DELETE', `/vhosts/${vhost}`)))
  await declare('log', {'x-queue-type': 'stream', ...args})
  await fillQueue(first, vhost, 'log', count)
}

async function readMessages(flags: string) {
  const {exitCode, stdout, stderr} = await rmqctl(`get_messages --json ${flags}`)
  expect(exitCode, stderr).toBe(0)
  return JSON.parse(stdout) as {payload: string; offset: number}[]
}

const read = async (flags: string) => (await readMessages(flags)).map(({payload}) => payload)

async function listLeftovers(): Promise<string[]> {
  const list = async (kind: string) => {
    const items: {name: string}[] = await sendRequest(first, 'GET', `/${kind}/${vhost}?columns=name`)
    return items.filter(({name}) => name.startsWith('rmqctl-')).map(() => kind)
  }
  return (await Promise.all(['parameters/shovel', 'exchanges', 'queues'].map(list))).flat()
}

describe('get_messages of a stream', {timeout: 180_000}, () => {
  it('reads the newest messages, or from an offset to the end, and leaves nothing', async () => {
    await prepare(3000)
    expect(await read('log')).toEqual(range(2990, 3000))
    expect(await read('--offset first log')).toEqual(range(0, 3000))
    expect(await readMessages('--offset 700 --count 2 log')).toMatchObject([
      {offset: 700, payload: '700', routing_key: 'log', exchange: null, queue: 'log'},
      {offset: 701},
    ])
    expect(await read('--offset 3000 log')).toEqual([])
    expect(await listLeftovers()).toEqual([])
  })

  it('reads an empty stream', async () => {
    await prepare(0)
    expect([await read('log'), await read('--offset 1h log')]).toEqual([[], []])
  })

  it('starts at a time or an age', async () => {
    await prepare(3)
    await sleep(3000)
    const time = new Date().toISOString()
    await fillQueue(third, vhost, 'log', 2)
    expect((await readMessages(`--offset ${time} log`)).map(({offset}) => offset)).toEqual([3, 4])
    expect(await read('--offset 1h log')).toHaveLength(5)
    await sleep(2000)
    expect(await read('--offset 1s log')).toEqual([])
  })

  it('searches, summarises and saves', async () => {
    await prepare(2600)
    const directory = mkdtempSync(join(tmpdir(), 'streams-'))
    onTestFinished(() => rmSync(directory, {recursive: true}))
    const file = join(directory, 'log.jsonl')
    const missed = await rmqctl('get_messages --where payload=5 log')
    expect(missed).toMatchObject({
      exitCode: 3,
      stderr: expect.stringMatching(/Searched 2,500 of 2,600 .*--offset first/s),
    })
    expect((await rmqctl('get_messages --offset 2590 --where payload=5 log')).exitCode).toBe(0)
    expect((await rmqctl(`get_messages --output-file ${file} log`)).exitCode).toBe(2)
    const summary = await rmqctl('get_messages --json --summary --by payload_bytes --offset 0 --count 12 log')
    expect(JSON.parse(summary.stdout)).toMatchObject({
      inspected: 12,
      ready: 2600,
      groups: [{messages: 10}, {messages: 2}],
    })
    await rmqctl(`get_messages --offset first --where payload~^2[0-2]00$ --output-file ${file} log`)
    await declare('replay', {})
    await rmqctl(`publish_message --from ${file} --to-queue replay`)
    const replayed = await sendRequest(first, 'POST', `/queues/${vhost}/replay/get`, {
      count: 9,
      ackmode: 'ack_requeue_false',
      encoding: 'auto',
    })
    expect(replayed).toMatchObject(['2000', '2100', '2200'].map((payload) => ({payload, routing_key: 'log'})))
    expect(JSON.stringify(replayed)).not.toContain('x-stream-offset')
  })

  it('shows messages whose expiration has passed, and passes no copy to the queues in CC', async () => {
    await prepare(1)
    await fillQueue(first, vhost, 'log', 2, {expiration: '0', CC: 'bystander'})
    await fillQueue(first, vhost, 'log', 1)
    await declare('bystander', {})
    const messages = await readMessages('log')
    expect(messages).toMatchObject([
      {offset: 0},
      {offset: 1, routing_key: 'log', properties: {expiration: '0'}},
      {offset: 2},
      {offset: 3},
    ])
    expect(JSON.stringify(messages)).not.toMatch(/death|rmqctl/)
    expect(await drainQueue(first, vhost, 'bystander')).toEqual([])
  })

  it('counts messages, and not the offsets that consumers have stored between them', async () => {
    await prepare(0)
    const {listeners} = await sendRequest(first, 'GET', '/overview')
    const {port} = listeners.find(({protocol}: {protocol: string}) => protocol === 'stream')
    const client = await StreamClient.open(port, vhost)
    onTestFinished(() => client.close())
    for (const offset of [0, 1, 2, 3]) {
      await fillQueue(first, vhost, 'log', 1)
      client.storeOffset('reader', 'log', offset)
      await sleep(200)
    }
    const messages = await readMessages('--count 3 log')
    expect(messages).toHaveLength(3)
    expect(messages.at(-1)?.offset).toBeGreaterThan(3)
    expect((await rmqctl('get_messages --where payload=x log')).stderr).toContain('Searched 4 of 4 messages')
  })

  it('ends although publishers go on', async () => {
    await prepare(5)
    const connection = await amqp.connect(`${first.amqpUrl}/${vhost}`)
    const channel = await connection.createChannel()
    let next = 5
    const timer = setInterval(() => channel.sendToQueue('log', Buffer.from(`${next++}`)), 20)
    const payloads = await read('--offset first log').finally(() => clearInterval(timer))
    await connection.close()
    expect(payloads.length).toBeGreaterThan(5)
    expect(payloads).toEqual(range(0, payloads.length))
  })

  it('misses nothing beside a policy that limits all queues, and fails if it keeps nothing', async () => {
    await prepare(300)
    const limit = (count: number) =>
      sendRequest(first, 'PUT', `/operator-policies/${vhost}/limit`, {
        pattern: '^rmq',
        definition: {'max-length': count},
      })
    await limit(20)
    expect(await read('--offset first log')).toEqual(range(0, 300))
    await limit(0)
    expect(await rmqctl('get_messages log')).toMatchObject({
      exitCode: 69,
      stdout: '',
      stderr: expect.stringContaining('a policy drops'),
    })
    expect(await listLeftovers()).toEqual([])
  })

  it('names the node of a single replica', async () => {
    await prepare(1, {'x-initial-cluster-size': 1})
    expect(await rmqctl('get_messages log')).toMatchObject({
      exitCode: 69,
      stderr: expect.stringContaining(isVersionAtLeast('3.13') ? `--url of ${first.node}` : 'a running replica'),
    })
    expect((await rmqctl('get_messages --raw log', first)).stdout).toBe('0\n')
  })

  it('needs the permission to read the stream, which a shovel would not', async () => {
    await prepare(1)
    await sendRequest(first, 'PUT', '/users/reader', {password: 's3cret', tags: 'policymaker'})
    onTestFinished(async () => void (await callApi(first, 'DELETE', '/users/reader')))
    const runWith = async (pattern: string) => {
      await sendRequest(first, 'PUT', `/permissions/${vhost}/reader`, {
        configure: '^rmqctl-',
        write: '^rmqctl-',
        read: pattern,
      })
      const url = Object.assign(new URL(first.url), {username: 'reader', password: 's3cret'}).href
      return rmqctl(`get_messages --raw --url ${url} log`)
    }
    expect(await runWith('^rmqctl-')).toMatchObject({exitCode: 77, stdout: ''})
    expect(await runWith('^(rmqctl-|log$)')).toMatchObject({exitCode: 0, stdout: '0\n'})
  })

  it.for([/^PUT .*\/exchanges\//, /^PUT .*\/parameters\/shovel/, /^POST .*rmqctl-read.*\/get/])(
    'leaves nothing after Ctrl-C during %s',
    async (trigger) => {
      await prepare(5)
      const proxy = new InterceptingProxy(second.url)
      onTestFinished(() => proxy.close())
      const url = await proxy.http(async (request, response) => {
        if (trigger.test(`${request.method} ${request.url}`) && !child.killed) child.kill('SIGINT')
        const forwarded = await proxy.forward(request)
        response.writeHead(forwarded.status, forwarded.headers).end(forwarded.body)
      })
      const child = spawnRmqctl({...second, url}, ['get_messages', '-p', vhost, 'log'], asRmqctl)
      expect(await once(child, 'close')).toEqual([null, 'SIGINT'])
      expect(await listLeftovers()).toEqual([])
    },
  )

  it('leaves a bounded shovel and expiring queues after SIGKILL, and the next read removes the rest', async () => {
    await prepare(5)
    await runUntil(second, ['get_messages', '-p', vhost, 'log'], /^GET .*\/shovels\//, (kill) => kill())
    expect(await listLeftovers()).toContain('parameters/shovel')
    const temporary = (await sendRequest(first, 'GET', `/queues/${vhost}`)).filter(
      ({name}: {name: string}) => name !== 'log',
    )
    expect(temporary.length).toBeGreaterThan(0)
    for (const {name, arguments: args} of temporary) {
      expect(args['x-expires']).toBe(60_000)
      await sendRequest(first, 'DELETE', `/queues/${vhost}/${name}`)
    }
    await fillQueue(first, vhost, 'log', 100)
    await expect.poll(listLeftovers, {timeout: 20_000}).not.toContain('parameters/shovel')
    expect(await read('--count 1 log')).toEqual(['99'])
    expect(await listLeftovers()).toEqual([])
  })
})

describe('declare_shovel --offset', {timeout: 180_000}, () => {
  it('copies what a stream has, and says where a restart begins', async () => {
    await prepare(3)
    await sleep(3000)
    const time = new Date().toISOString()
    await fillQueue(first, vhost, 'log', 1)
    const cases = [
      ['first', ['0', '1', '2', '0'], 'it replays the whole stream'],
      ['2', ['2', '0'], 'it replays from offset 2'],
      [time, ['0'], 'it replays from offset 3'],
      ['1h', ['0', '1', '2', '0'], 'it replays the last 1 hour'],
    ] as const
    for (const [index, [offset, expected, caveat]] of cases.entries()) {
      await declare(`copy${index}`, {})
      const declareShovel = () =>
        rmqctl(`declare_shovel s${index} --src-queue log --dest-queue copy${index} --offset ${offset}`)
      expect(await declareShovel()).toMatchObject({exitCode: 0, stderr: expect.stringContaining(caveat)})
      await waitForMessages(first, vhost, `copy${index}`, expected.length)
      expect((await declareShovel()).stdout).toBe('The shovel already exists\n')
      expect(await drainQueue(first, vhost, `copy${index}`)).toEqual(expected)
    }
    expect((await rmqctl('declare_shovel new --src-queue log --dest-queue copy0')).stderr).toContain('--offset first')
    expect(await rmqctl('declare_shovel q --src-queue copy0 --dest-queue copy1 --offset first')).toMatchObject({
      exitCode: 65,
    })
    expect(await rmqctl('declare_shovel q --src-queue copy0 --dest-queue copy1')).toMatchObject({
      exitCode: 0,
      stderr: '',
    })
  })
})
