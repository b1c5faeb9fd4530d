import fs from 'node:fs'
import {syncBuiltinESMExports} from 'node:module'

import {beforeEach, describe, expect, it, onTestFinished, vi} from 'vitest'
import type {Message} from '../../../../src/client/api/messages/index.ts'
import {HttpClient} from '../../../../src/client/http/client.ts'
import {AlreadyReported} from '../../../../src/lib/errors.ts'
import type {Queue} from '../../../../src/model/queue.ts'
import {backUpMessages} from '../../../../src/operations/messages/backup/backup.ts'
import {BackupFile, BackupFileError} from '../../../../src/operations/messages/backup/backup_file.ts'
import {Drain, type DrainOptions} from '../../../../src/operations/messages/backup/drain.ts'
import {MessageRestorer} from '../../../../src/operations/messages/backup/restore.ts'
import {plainPeek} from '../../../../src/operations/messages/peek.ts'
import {useFakeClock} from '../../../helpers/clock.ts'
import {createSilentContext, createTestContext} from '../../../helpers/context.ts'
import {captureRecoveryFiles, captureShutdownHooks} from '../../../helpers/early_exit.ts'
import {createMessages, FakeBroker} from '../../../helpers/fake_broker.ts'
import {origin} from '../../../helpers/management.ts'
import {connectToMock} from '../../../helpers/mock_client.ts'
import {mockNetwork} from '../../../helpers/network.ts'
import {createSettings} from '../../../helpers/settings.ts'
import {writeTemporaryFile} from '../../../helpers/stub_broker.ts'

mockNetwork()

const queue = {vhost: '/', name: 'orders', type: 'classic', arguments: {}} as Queue

let broker: FakeBroker
let client: HttpClient
beforeEach(() => {
  useFakeClock()
  broker = new FakeBroker()
  client = HttpClient.connect(createSettings(origin))
  return () => client.close()
})

describe('a backup to a file', () => {
  it('removes a message only after it was printed, flushed and synced to disk', async () => {
    const events: string[] = []
    broker.addQueue('orders', createMessages(1))
    broker.on(/^POST /, ({ackmode}) => void events.push(ackmode === 'ack_requeue_true' ? 'read' : 'remove'))
    vi.spyOn(process.stdout, 'write').mockImplementation((_text, onWritten) => {
      setImmediate(() => {
        events.push('flush')
        ;(onWritten as unknown as () => void)()
      })
      return true
    })
    vi.spyOn(fs, 'fstatSync').mockReturnValue(fs.statSync(import.meta.filename))
    vi.spyOn(fs, 'fsyncSync').mockImplementation(() => void events.push('fsync'))
    applyFileSpies()

    const print = async () => void events.push('print')
    await backUpMessages(client, createTestContext(), {
      queue,
      count: 1,
      ackMode: 'remove',
      isChunked: true,
      isBackup: true,
      isLossAllowed: false,
      plan: plainPeek,
      peek: (request) => request(),
      print,
    })

    expect(events).toEqual(['read', 'print', 'flush', 'fsync', 'remove'])
  })
})

const removal = {
  vhost: '/',
  name: 'orders',
  count: 2,
  ackMode: 'remove',
  isChunked: true,
  isLossAllowed: false,
  plan: plainPeek,
  peek: <T>(request: () => Promise<T>) => request(),
} as const
const backup = {...removal, queue, isBackup: true, print: async () => {}}

/** Makes the spies on `fs` apply to its named exports, until the test ends. */
function applyFileSpies(): void {
  syncBuiltinESMExports()
  onTestFinished(() => {
    vi.restoreAllMocks()
    syncBuiltinESMExports()
  })
}

describe('a backup file', () => {
  it('never overwrites a file, and only its owner can read it', () => {
    const path = writeTemporaryFile('backup', 'earlier')
    expect(() => new BackupFile(path)).toThrow('already exists')
    new BackupFile(`${path}.new`).close()
    expect(fs.statSync(`${path}.new`).mode & 0o777).toBe(0o600)
  })

  it('keeps its complete messages if the disk fails, and a recovery file gets a removed one that it lacks', async () => {
    const file = new BackupFile(`${writeTemporaryFile('backup', '')}.new`)
    const readRecovered = captureRecoveryFiles()
    const {messages} = broker.addQueue('orders', createMessages(2))
    broker.on(/^POST /, ({ackmode}) => {
      // A consumer takes the message that has been saved.
      if (ackmode === 'ack_requeue_false') messages.shift()
    })
    vi.spyOn(fs, 'fsyncSync').mockImplementation(() => {
      if (file.count > 0) throw new Error('The disk is full.')
    })
    applyFileSpies()
    await expect(backUpMessages(client, createSilentContext(), {...backup, file})).rejects.toThrow(BackupFileError)
    file.abort()
    expect(fs.existsSync(file.path)).toBe(true)
    expect(fs.readFileSync(file.path, 'utf8').match(/"m\d"/g)).toEqual(['"m1"'])
    expect(readRecovered()).toEqual(['m2'])
  })
})

describe('an interrupted backup', () => {
  it('awaits the removal in flight, and saves what the reader of a pipe may have missed', async () => {
    const [interrupt, readRecovered] = [captureShutdownHooks(), captureRecoveryFiles()]
    broker.addQueue('orders', createMessages(2))
    vi.spyOn(fs, 'fstatSync').mockReturnValue({isFIFO: () => true, isFile: () => false} as fs.Stats)
    applyFileSpies()
    let interruption: Promise<unknown> | undefined
    broker.on(/^POST /, () => {
      if (broker.writes.length === 4) interruption = interrupt()
    })
    await backUpMessages(client, createSilentContext(), backup)
    await interruption
    expect(readRecovered()).toEqual(['m1', 'm2'])
  })

  it('sends no further request, and ends only after the recovery file is written', async () => {
    const [interrupt, readRecovered] = [captureShutdownHooks(), captureRecoveryFiles()]
    broker.addQueue('orders', createMessages(2))
    vi.spyOn(fs, 'fstatSync').mockReturnValue({isFIFO: () => true, isFile: () => false} as fs.Stats)
    applyFileSpies()
    broker.on(/^POST /, () => {
      if (broker.writes.length === 2) void interrupt()
    })
    await expect(backUpMessages(client, createSilentContext(), backup)).rejects.toThrow(AlreadyReported)
    expect(readRecovered()).toEqual(['m1'])
    expect(broker.getPayloads('orders')).toEqual(['m2'])
    expect(broker.writes).toHaveLength(2)
  })
})

describe('a drain', () => {
  const createDrain = (options: Partial<DrainOptions>) =>
    new Drain(client, {
      ...removal,
      savesToFile: true,
      save: async () => {},
      findBlocker: async () => undefined,
      returnExceeded: async () => 0,
      ...options,
    })

  it('doubles its chunks up to 4 MB, with two requests for each', async () => {
    const payloads = Array.from({length: 15}, (_, index) => `${index}`.padEnd(1_000_000))
    broker.addQueue(
      'orders',
      payloads.map((payload) => ({payload})),
    )
    const counts: unknown[] = []
    broker.on(/^POST /, ({count}) => void counts.push(count))
    await createDrain({count: 15}).run()
    expect(counts).toEqual([1, 1, 2, 2, 4, 4, 4, 4, 4, 4])
  })

  it('starts no removal once it is stopped', async () => {
    broker.addQueue('orders', createMessages(1))
    const drain: Drain = createDrain({count: 1, save: () => drain.stop(new AlreadyReported(130))})
    await expect(drain.run()).rejects.toThrow(AlreadyReported)
    expect(broker.getPayloads('orders')).toEqual(['m1'])
  })

  it.each([
    [2, ['m2']],
    [1, ['m1', 'm2']],
  ] as const)(
    'removes the messages before a blocked one only if they keep their order, as %i do',
    async (orderedCount, remaining) => {
      broker.addQueue('orders', createMessages(2))
      const drain = createDrain({
        isChunked: false,
        plan: {...plainPeek, orderedCount},
        findBlocker: async ({payload}) => (payload === 'm2' ? 'blocked' : undefined),
      })
      await expect(drain.run()).rejects.toThrow('blocked')
      expect(broker.getPayloads('orders')).toEqual(remaining)
    },
  )
})

describe('a restore', () => {
  const message = (payload: string, exchange = ''): Message => ({
    exchange,
    routing_key: 'orders',
    properties: {},
    payload,
    payload_encoding: 'string',
  })

  async function restore(...messages: Message[]): Promise<void> {
    const restoration = new MessageRestorer(client, '/', false, false)
    for (const each of messages) {
      await restoration.assertKept('orders', each)
      await restoration.publish('orders', each)
    }
  }

  it('uses the original exchange if that routes only to the queue', async () => {
    broker.addQueue('orders')
    broker.addExchange('events', 'direct')
    broker.bind('events', 'orders', 'orders')
    await restore(message('m1', 'events'))
    expect(broker.writes).toEqual(['POST /exchanges/events/publish'])
  })

  it('gives no copy to another queue on the original exchange', async () => {
    broker.addExchange('events', 'fanout')
    for (const name of ['orders', 'audit']) broker.bind('events', broker.addQueue(name).name)
    await restore(message('m1', 'events'))
    expect(['orders', 'audit'].map(broker.getPayloads)).toEqual([['m1'], []])
    expect(broker.leftovers).toEqual([])
  })

  it('delivers a message that the original exchange no longer routes', async () => {
    broker.addQueue('orders')
    broker.addExchange('events', 'direct')
    broker.bind('events', 'orders', 'another key')
    await restore(message('m1', 'events'))
    expect(broker.getPayloads('orders')).toEqual(['m1'])
  })

  it('stops before the queue would drop its oldest message', async () => {
    broker.addQueue('orders', [{payload: 'old'}], {'x-max-length': 2})
    await expect(restore(message('m1'), message('m2'))).rejects.toMatchObject({exit: 'differs'})
    expect(broker.getPayloads('orders')).toEqual(['old', 'm1'])
  })

  it('gives no copy to the queue that has the name of the routing key', async () => {
    for (const name of ['orders', 'audit']) broker.addQueue(name)
    await restore({...message('m1'), routing_key: 'audit'})
    expect(['orders', 'audit'].map(broker.getPayloads)).toEqual([['m1'], []])
  })

  it.each([{policy: 'fallback'}, {arguments: {'alternate-exchange': 'rest'}}])(
    'avoids an exchange with %j, which may divert the message',
    async (fields) => {
      broker.addQueue('orders')
      broker.addExchange('events', 'direct', fields)
      broker.bind('events', 'orders', 'another key')
      await restore(message('m1', 'events'))
      expect(broker.getPayloads('orders')).toEqual(['m1'])
      expect(broker.writes).not.toContain('POST /exchanges/events/publish')
    },
  )

  it('fails if even the lasting exchange does not route the message', async () => {
    broker.addQueue('orders')
    broker.on(/publish$/, () => [200, {routed: false}])
    await expect(restore(message('m1'))).rejects.toThrow("there is no queue 'orders'")
  })

  it('declares no exchange for a queue that does not exist', async () => {
    await expect(restore(message('m1', 'events'))).rejects.toThrow("there is no queue 'orders'")
    expect(broker.writes).toEqual([])
  })

  it('publishes nothing after it is stopped', async () => {
    broker.addQueue('orders')
    const restorer = new MessageRestorer(client, '/', false, false)
    restorer.stop()
    await expect(restorer.publish('orders', message('m1'))).rejects.toThrow()
    expect(broker.writes).toEqual([])
  })

  it.each([
    ['orders', 5, ['old', 'm1']],
    ['orders', 1, ['old']],
    ['late', 1, ['old']],
  ])('checks the queue %s again if it gets a limit of %i while a publish is held up', async (name, limit, payloads) => {
    broker.addExchange('events', 'fanout')
    broker.bind('events', broker.addQueue('orders').name)
    broker.holdUp(/publish$/, () =>
      broker.bind('events', broker.addQueue(name, [{payload: 'old'}], {'x-max-length': limit}).name),
    )
    const [restorer, first] = [new MessageRestorer(connectToMock(), '/', false, false), message('m1', 'events')]
    await restorer.assertKept(undefined, first)
    await restorer.publish(undefined, first).catch((error) => expect(error).toMatchObject({exit: 'differs'}))
    expect(broker.getPayloads(name)).toEqual(payloads)
  })

  it('adds up what several queues would send to one dead-letter queue', async () => {
    const args = {'x-max-length': 0, 'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': 'dead'}
    for (const name of ['orders', 'mails']) broker.addQueue(name, [], args)
    broker.addQueue('dead', [], {'x-max-length': 1})
    const restorer = new MessageRestorer(client, '/', false, false)
    await restorer.assertKept('orders', message('m1'))
    await expect(restorer.assertKept('mails', message('m2'))).rejects.toMatchObject({exit: 'differs'})
  })

  it('fails if the queue does not exist', async () => {
    await expect(restore(message('m1'))).rejects.toThrow("there is no queue 'orders'")
  })
})
