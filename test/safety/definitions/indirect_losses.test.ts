// @versions 3.13.7 4.2.5 4.3

// In each case, the broker would drop messages as a side effect of a step that deletes none.
import {mkdtempSync, readFileSync, rmSync, writeFileSync} from 'node:fs'
import {tmpdir} from 'node:os'
import {join} from 'node:path'
import amqp from 'amqplib'
import {afterAll, describe, expect} from 'vitest'
import {runUntil} from '../../helpers/live/interruptions.ts'
import {it} from '../../helpers/live/isolated_vhost.ts'
import {drainQueue, fillQueue, fillQueueByExchange, rejectAll} from '../../helpers/live/queue_messages.ts'
import {createVhost, sendRequest} from '../../helpers/live/requests.ts'
import {broker} from '../../helpers/live/shared_broker.ts'
import {waitForConsumers, waitForMessages} from '../../helpers/live/statistics.ts'

const directory = mkdtempSync(join(tmpdir(), 'indirect-'))
afterAll(() => rmSync(directory, {recursive: true}))

const newPath = () => join(mkdtempSync(join(directory, 'test-')), 'file.json')
const ids = (count: number) => Array.from({length: count}, (_, index) => `${index}`)
const withArguments = (...pairs: string[]) => pairs.flatMap((pair) => ['--argument', `x-${pair}`])
const toDead = ['dead-letter-exchange=', 'dead-letter-routing-key=dead']

function writeDefinitions(definitions: object): string {
  const path = newPath()
  writeFileSync(path, JSON.stringify(definitions))
  return path
}

describe.concurrent('a change of definitions', () => {
  it('does not break the dead-letter route of a queue with messages', async ({
    isolatedVhost: {vhost, rmqctl, declare},
  }) => {
    await Promise.all([declare('jobs'), declare('dead'), rmqctl('declare_exchange', 'dlx', '--type', 'fanout')])
    await rmqctl('declare_binding', 'dlx', 'dead')
    await rmqctl('set_policy', 'p', '^jobs$', '{"dead-letter-exchange":"dlx"}')
    await fillQueue(broker, vhost, 'jobs', 10)
    const prune = (definitions: object) => ['apply', '--prune', writeDefinitions(definitions)]
    for (const args of [
      prune({exchanges: []}),
      prune({bindings: []}),
      prune({queues: [{name: 'jobs'}]}),
      ['update_policy', 'p', 'dead-letter-exchange=typo'],
    ])
      expect(await rmqctl(...args)).toMatchObject({
        exitCode: 2,
        stdout: expect.stringMatching(/route to 'dead'.*\n +queue jobs: holds 10 messages/),
      })

    const rerouted = prune({
      exchanges: [{name: 'new', type: 'fanout'}],
      bindings: [{source: 'new', destination: 'dead'}],
      policies: [{name: 'p', pattern: '^jobs$', definition: {'dead-letter-exchange': 'new'}}],
    })
    expect(await rmqctl(...rerouted)).toMatchObject({exitCode: 0})
    await rejectAll(broker, vhost, 'jobs', 10)
    await waitForMessages(broker, vhost, 'dead', 10)
  })

  it('does not make a full queue drop messages instead of rejecting them', async ({isolatedVhost}) => {
    const {vhost, rmqctl, declare} = isolatedVhost
    await rmqctl('set_policy', 'p', '^jobs$', '{"max-length":5,"overflow":"reject-publish"}')
    await declare('jobs')
    await fillQueue(broker, vhost, 'jobs', 5)
    expect(await rmqctl('update_policy', 'p', 'overflow=drop-head')).toMatchObject({exitCode: 2})
    await expect(fillQueue(broker, vhost, 'jobs', 1)).rejects.toThrow('nacked')
    expect(await drainQueue(broker, vhost, 'jobs')).toEqual(ids(5))
  })

  it('does not let the smaller limit in the arguments of a stream take effect', async ({isolatedVhost}) => {
    const {rmqctl, declare} = isolatedVhost
    await rmqctl('set_policy', 'p', '^events$', '{"max-length-bytes":1000000000}')
    await declare('events', '--type', 'stream', ...withArguments('max-length-bytes=20000'))
    expect(await rmqctl('update_policy', 'p', '--pattern', '^other$')).toMatchObject({
      exitCode: 2,
      stdout: expect.stringContaining('max-length-bytes: 1000000000 → 20000'),
    })
  })

  it('does not delete the last binding of an auto-delete dead-letter exchange', async ({isolatedVhost}) => {
    const {vhost, rmqctl, declare} = isolatedVhost
    await Promise.all([declare('jobs', ...withArguments('dead-letter-exchange=dlx')), declare('dead'), declare('rest')])
    await rmqctl('declare_exchange', 'dlx', '--auto-delete', '--argument', 'alternate-exchange=amq.fanout')
    await rmqctl('declare_binding', 'amq.fanout', 'rest')
    await rmqctl('declare_binding', 'dlx', 'dead')
    await fillQueue(broker, vhost, 'jobs', 5)
    const file = writeDefinitions({rmqctl: {absent: {bindings: [{source: 'dlx', destination: 'dead'}]}}})
    expect(await rmqctl('apply', file)).toMatchObject({exitCode: 2})
    expect(await rmqctl('apply', file, '--allow-data-loss-for', 'jobs')).toMatchObject({exitCode: 0})
    await rejectAll(broker, vhost, 'jobs', 5)
    expect(await drainQueue(broker, vhost, 'rest')).toEqual([])
  })

  it('does not end at-least-once dead lettering of a queue with messages', async ({
    isolatedVhost: {vhost, rmqctl, declare},
  }) => {
    await rmqctl('set_policy', 'p', '^jobs$', '{"dead-letter-strategy":"at-least-once","overflow":"reject-publish"}')
    await declare('jobs', '--type', 'quorum', ...withArguments(...toDead))
    await fillQueue(broker, vhost, 'jobs', 1)
    for (const key of ['overflow', 'dead-letter-strategy'])
      expect(await rmqctl('update_policy', 'p', '--unset', key)).toMatchObject({
        exitCode: 2,
        stdout: expect.stringContaining('at-most-once'),
      })
  })
})

describe('a replacement', () => {
  it('of five queues is planned with at most 45 requests, and one listing of the policies', async ({isolatedVhost}) => {
    const {vhost, rmqctl, declare} = isolatedVhost
    await rmqctl('set_policy', 'p', '^[0-3]$', '{"dead-letter-exchange":"amq.fanout","queue-mode":"lazy"}')
    await Promise.all(ids(5).map((name) => declare(name)))
    await rmqctl('declare_binding', 'amq.fanout', '4')
    for (const name of ids(5)) await fillQueueByExchange(broker, vhost, name, 3)
    const requests: string[] = []
    const record = {test: (request: string) => requests.push(request) > 0}
    const {output} = await runUntil(broker, ['convert_queues', '-p', vhost, '--dry-run'], record, () => {})
    expect(output).toContain('5 to replace')
    expect(requests.length, requests.join('\n')).toBeLessThanOrEqual(45)
    expect(requests.filter((request) => request.startsWith('GET /api/policies'))).toHaveLength(1)
  })

  it('does not return messages to a TTL queue before its dead-letter route is complete', async ({isolatedVhost}) => {
    const {vhost, rmqctl, declare} = isolatedVhost
    await rmqctl('set_policy', 'p', '^jobs$', '{"dead-letter-exchange":"amq.fanout"}')
    await declare('jobs')
    await fillQueue(broker, vhost, 'jobs', 10)
    const file = writeDefinitions({
      queues: [{name: 'jobs', arguments: {'x-message-ttl': 200}}, {name: 'dead'}],
      bindings: [{source: 'amq.fanout', destination: 'dead'}],
    })
    expect(await rmqctl('apply', '--replace', file)).toMatchObject({
      exitCode: 2,
      stdout: expect.stringContaining('unconsumed messages expire'),
    })
    expect(await drainQueue(broker, vhost, 'jobs')).toEqual(ids(10))
  })

  it('does not requeue unacknowledged messages into a full queue', async ({isolatedVhost, onTestFinished}) => {
    const {vhost, segment, rmqctl, declare} = isolatedVhost
    await sendRequest(broker, 'PUT', '/users/indirect', {password: 'bunny', tags: ''})
    onTestFinished(() => sendRequest(broker, 'DELETE', '/users/indirect'))
    await createVhost(broker, vhost, ['indirect'])
    await declare('jobs', ...withArguments('max-length=10'))
    const url = Object.assign(new URL(`${broker.amqpUrl}/${segment}`), {username: 'indirect', password: 'bunny'})
    const connection = await amqp.connect(url.href)
    const channel = await connection.createChannel()
    const received: string[] = []
    await fillQueue(broker, vhost, 'jobs', 10)
    await channel.prefetch(10)
    await channel.consume('jobs', (message) => received.push(String(message?.content)))
    await waitForConsumers(broker, vhost, ['jobs'])
    await fillQueue(broker, vhost, 'jobs', 10)

    expect(await rmqctl('convert_queues', '--disconnect', '--ignore-clients')).toMatchObject({
      exitCode: 2,
      stdout: expect.stringContaining('would drop 10 of 20'),
    })
    expect([received, await drainQueue(broker, vhost, 'jobs')]).toEqual([ids(10), ids(10)])
    await connection.close()
  })

  it('is refused if its temporary queue would have a delivery limit', async ({
    isolatedVhost: {vhost, rmqctl, declare},
  }) => {
    await rmqctl('set_operator_policy', '--apply-to', 'queues', 'o', '.*', '{"delivery-limit":3}')
    await declare('jobs')
    await fillQueue(broker, vhost, 'jobs', 30)
    const file = writeDefinitions({queues: [{name: 'jobs', arguments: {'x-note': 'new'}}]})
    await expect.poll(async () => (await rmqctl('diff', file)).stdout).not.toContain('--disconnect')
    expect(await rmqctl('apply', '--replace', file)).toMatchObject({
      exitCode: 2,
      stdout: expect.stringContaining('also matches rmqctl-queue-*'),
    })
  })

  it.for([
    [
      'rejects messages',
      {'x-max-length': 5, 'x-overflow': 'reject-publish'},
      2,
      'delivery-limit of an operator policy',
    ],
    ['has a length limit to check', {'x-max-length': 100}, 0, '1 replaced'],
  ] as const)(
    'does not exhaust a delivery limit that its temporary queue gets meanwhile, if the new queue %s',
    async ([, args, exitCode, text], {isolatedVhost: {vhost, rmqctl, declare}}) => {
      await declare('jobs')
      await fillQueue(broker, vhost, 'jobs', 30)
      const file = writeDefinitions({queues: [{name: 'jobs', arguments: args}]})
      await expect.poll(async () => (await rmqctl('diff', file)).stdout).not.toContain('--disconnect')
      const setLimit = async () => {
        await rmqctl('set_operator_policy', '--apply-to', 'queues', 'o', '.*', '{"delivery-limit":1}')
      }
      const command = ['apply', '-p', vhost, '--replace', file]
      const outcome = await runUntil(broker, command, /^PUT \/api\/queues\/.*rmqctl-queue-/, setLimit)
      expect(await drainQueue(broker, vhost, 'jobs')).toEqual(ids(30))
      expect(outcome).toEqual({exitCode, output: expect.stringContaining(text)})
    },
  )
})

describe.concurrent('requeue_messages', () => {
  it.for([
    ['expires', [], ['expires=600000'], 'jobs'],
    [
      'rejects at a byte limit',
      ['queue-type=quorum', 'delivery-limit=3'],
      ['max-length-bytes=10', 'overflow=reject-publish'],
      'dead',
    ],
    ['drops at a byte limit', ['max-length=10'], ['max-length-bytes=10'], 'jobs'],
  ] as const)(
    'refuses a queue of origin that %s',
    async ([, deadLetterQueueArgs, originArgs, lossyQueue], {isolatedVhost: {vhost, rmqctl, declare}}) => {
      await declare('dead', ...withArguments(...deadLetterQueueArgs))
      await declare('jobs', ...withArguments(...toDead, ...originArgs))
      await fillQueue(broker, vhost, 'jobs', 10)
      await rejectAll(broker, vhost, 'jobs', 10)
      await fillQueue(broker, vhost, 'jobs', 10)
      await waitForMessages(broker, vhost, 'dead', 10)
      expect(await rmqctl('requeue_messages', 'dead')).toMatchObject({
        exitCode: 2,
        stderr: expect.stringContaining(`nothing was moved: '${lossyQueue}'`),
      })
      expect(await drainQueue(broker, vhost, 'jobs')).toEqual(ids(10))

      expect(await rmqctl('requeue_messages', 'dead', '--allow-data-loss')).toMatchObject({exitCode: 0})
      expect(await drainQueue(broker, vhost, 'jobs')).toEqual(ids(10))
    },
  )

  it('leaves the messages of a former origin that would drop them', async ({isolatedVhost}) => {
    const {vhost, rmqctl, declare} = isolatedVhost
    await rmqctl('set_policy', 'p', '^jobs$', '{"dead-letter-exchange":"","dead-letter-routing-key":"dead"}')
    await Promise.all([declare('dead'), declare('jobs')])
    await fillQueue(broker, vhost, 'jobs', 10)
    await rejectAll(broker, vhost, 'jobs', 10)
    await waitForMessages(broker, vhost, 'dead', 10)
    await rmqctl('set_policy', 'p', '^jobs$', '{"dead-letter-exchange":"missing","max-length-bytes":3}')
    expect((await rmqctl('requeue_messages', 'dead')).stdout).toBe("10 messages remained in 'dead'\n")
    expect(await drainQueue(broker, vhost, 'dead')).toEqual(ids(10))
  })
})

describe.concurrent('a shovel', () => {
  const toFile = (vhost: string, ends: object, queues: object[] = []) => {
    const uri = `amqp:///${encodeURIComponent(vhost)}`
    const value = {'src-uri': uri, 'dest-uri': uri, ...ends}
    return writeDefinitions({queues, parameters: [{component: 'shovel', name: 's', value}]})
  }

  it('is applied only if its destination keeps the backlog of its source', async ({isolatedVhost}) => {
    const {vhost, rmqctl, declare} = isolatedVhost
    await declare('from')
    await fillQueue(broker, vhost, 'from', 10)
    const queues = [{name: 'to', arguments: {'x-max-length': 2}}]
    const file = toFile(vhost, {'src-queue': 'from', 'dest-queue': 'to'}, queues)
    expect(await rmqctl('apply', file)).toMatchObject({exitCode: 2, stdout: expect.stringContaining('queue to')})
    expect(await drainQueue(broker, vhost, 'from')).toEqual(ids(10))
    expect(await rmqctl('apply', file)).toMatchObject({exitCode: 0})
  })

  it('that buffers the messages of an exchange is not stopped by apply', async ({isolatedVhost: {vhost, rmqctl}}) => {
    const ends = {'src-exchange': 'amq.fanout', 'dest-queue': 'to'}
    expect(await rmqctl('apply', toFile(vhost, ends, [{name: 'to'}]))).toMatchObject({exitCode: 0})
    for (const file of [
      toFile(vhost, {...ends, 'src-prefetch-count': 2}),
      toFile(vhost, ends, [{name: 'to', arguments: {'x-max-priority': 2}}]),
      writeDefinitions({rmqctl: {absent: {parameters: [{component: 'shovel', name: 's'}]}}}),
    ])
      expect(await rmqctl('apply', '--replace', file)).toMatchObject({
        exitCode: 2,
        stdout: expect.stringMatching(/a shovel stops.*\n +exchange amq.fanout/),
      })
  })

  it('is not declared from a queue with a delivery limit to one that rejects messages', async ({isolatedVhost}) => {
    const {vhost, rmqctl, declare} = isolatedVhost
    await declare('from', '--type', 'quorum', ...withArguments('delivery-limit=20'))
    await declare('to', ...withArguments('max-length=2', 'overflow=reject-publish'))
    await fillQueue(broker, vhost, 'from', 10)
    expect(await rmqctl('declare_shovel', 's', '--src-queue', 'from', '--dest-queue', 'to')).toMatchObject({
      exitCode: 2,
    })
    expect(await drainQueue(broker, vhost, 'from')).toEqual(ids(10))
  })
})

describe.concurrent('a backup', () => {
  it('keeps the messages that its peeks push over the delivery limit', async ({
    isolatedVhost: {vhost, rmqctl, declare},
  }) => {
    await rmqctl('set_policy', 'limit', '^jobs$', '{"delivery-limit": 1}')
    await declare('jobs', '--type', 'quorum')
    await fillQueue(broker, vhost, 'jobs', 8)
    await fillQueue(broker, vhost, 'jobs', 12, {headers: {unrestorable: null}})
    const saved: string[] = []
    for (const file of [newPath(), newPath(), newPath()]) {
      expect(await rmqctl('get_messages', 'jobs', '--remove', '--count', '100', '--output-file', file)).toMatchObject({
        exitCode: 65,
      })
      const lines = readFileSync(file, {encoding: 'utf8', flag: 'a+'}).split('\n').filter(Boolean)
      saved.push(...lines.map((line) => JSON.parse(line).payload))
    }
    expect([...saved, ...(await drainQueue(broker, vhost, 'jobs'))].sort()).toEqual([...ids(8), ...ids(12)].sort())
  })

  it.for(['CC', 'BCC'])('is not restored into a full queue through its %s header', async (header, {isolatedVhost}) => {
    const {vhost, rmqctl, declare} = isolatedVhost
    await Promise.all([declare('jobs'), declare('full', ...withArguments('max-length=2'))])
    await fillQueue(broker, vhost, 'full', 2)
    const message = {exchange: '', routing_key: 'jobs', properties: {headers: {[header]: ['full']}}, payload: 'new'}
    expect(await rmqctl('publish_message', '--from', writeDefinitions(message))).toMatchObject({exitCode: 2})
    const restored = await rmqctl('publish_message', '--from', writeDefinitions({...message, queue: 'jobs'}))
    expect([restored.exitCode, await drainQueue(broker, vhost, 'jobs')]).toEqual([0, ['new']])
    expect(await drainQueue(broker, vhost, 'full')).toEqual(ids(2))
  })

  it('is not restored into a queue that is full or expires it', async ({isolatedVhost: {vhost, rmqctl, declare}}) => {
    await Promise.all([declare('jobs'), declare('full', ...withArguments('max-length=5'))])
    await declare('brief', ...withArguments('message-ttl=1000'))
    await rmqctl('declare_binding', 'amq.fanout', 'full')
    for (const name of ['jobs', 'full']) await fillQueue(broker, vhost, name, 5)
    const file = newPath()
    await rmqctl('get_messages', 'jobs', '--count=1', '--output-file', file)
    for (const destination of [
      ['--routing-key', 'brief'],
      ['--routing-key', 'full'],
      ['--exchange', 'amq.fanout'],
    ])
      expect(await rmqctl('publish_message', '--from', file, ...destination)).toMatchObject({exitCode: 2})
    expect(await drainQueue(broker, vhost, 'full')).toEqual(ids(5))
  })
})
