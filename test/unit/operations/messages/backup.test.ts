import fs from 'node:fs'
import {syncBuiltinESMExports} from 'node:module'

import {beforeEach, describe, expect, it, onTestFinished, vi} from 'vitest'

import type {Message} from '../../../../src/client/api/messages/index.js'
import {HttpClient} from '../../../../src/client/http/client.js'
import {backUpMessages} from '../../../../src/operations/messages/backup/backup.js'
import {MessageRestorer} from '../../../../src/operations/messages/backup/restore.js'
import {useFakeClock} from '../../../helpers/clock.js'
import {createTestContext} from '../../../helpers/context.js'
import {createMessages, FakeBroker} from '../../../helpers/fake_broker.js'
import {origin} from '../../../helpers/management.js'
import {mockNetwork} from '../../../helpers/network.js'
import {createSettings} from '../../../helpers/settings.js'

mockNetwork()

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
    syncBuiltinESMExports()
    onTestFinished(() => {
      vi.restoreAllMocks()
      syncBuiltinESMExports()
    })

    const print = async () => void events.push('print')
    await backUpMessages(client, createTestContext(), {
      vhost: '/',
      name: 'orders',
      count: 1,
      ackMode: 'remove',
      isChunked: true,
      isBackup: true,
      isOrderUnsafe: false,
      peek: (request) => request(),
      print,
    })

    expect(events).toEqual(['read', 'print', 'flush', 'fsync', 'remove'])
  })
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
    const restoration = new MessageRestorer(client, '/', false)
    try {
      for (const each of messages) {
        await restoration.assertKept('orders', each)
        await restoration.publish('orders', each)
      }
    } finally {
      await restoration.close()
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

  it('fails if the queue does not exist', async () => {
    await expect(restore(message('m1'))).rejects.toThrow("there is no queue 'orders'")
  })
})
