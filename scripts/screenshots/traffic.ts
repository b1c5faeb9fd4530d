import {setTimeout as sleep} from 'node:timers/promises'
import {type ChannelModel, connect} from 'amqplib'

import {callApi} from '../../test/helpers/broker/api.ts'
import type {BrokerInfo} from '../../test/helpers/broker/index.ts'

interface Traffic {
  vhost: string
  queue: string
  type?: string
  /** The initial number of messages. */
  backlog?: number
  /** The publish rate in messages per second, given the seconds since the start. */
  rate: (second: number) => number
  consumers: number
  /** The messages per second that each consumer acknowledges. */
  consumeRate?: number
}

const sineWave = (mean: number, amplitude: number, period: number) => (second: number) =>
  Math.round(mean + amplitude * Math.sin((second / period) * 2 * Math.PI))

/** A busy shop: the consumers of one queue are too slow, and nothing consumes its dead-lettered messages. */
const shopTraffic: Traffic[] = [
  {vhost: 'shop', queue: 'billing.invoices', type: 'quorum', rate: sineWave(90, 15, 60), consumers: 2, consumeRate: 30},
  {vhost: 'shop', queue: 'billing.failed', rate: (second) => (second > 150 ? 9 : 2), consumers: 0},
  {vhost: 'shop', queue: 'emails', backlog: 2500, rate: sineWave(20, 30, 200), consumers: 3, consumeRate: 9},
  {vhost: 'shop', queue: 'orders', type: 'quorum', rate: sineWave(100, 90, 120), consumers: 4, consumeRate: 30},
  {vhost: 'shop', queue: 'stock.updates', rate: sineWave(45, 10, 30), consumers: 2, consumeRate: 30},
  {vhost: 'web', queue: 'thumbnails', rate: sineWave(70, 65, 75), consumers: 2, consumeRate: 38},
  {vhost: 'web', queue: 'search.index', backlog: 1200, rate: sineWave(30, 12, 90), consumers: 1, consumeRate: 33},
  {vhost: 'web', queue: 'sessions.expired', rate: () => 3, consumers: 1, consumeRate: 10},
]

function everySecond(connection: ChannelModel, action: () => void) {
  const timer = setInterval(action, 1000)
  connection.on('close', () => clearInterval(timer))
}

async function publish(connection: ChannelModel, {queue, type = 'classic', backlog = 0, rate}: Traffic) {
  const channel = await connection.createChannel()
  await channel.assertQueue(queue, {durable: true, arguments: {'x-queue-type': type}})
  const send = (count: number) => {
    for (let sent = 0; sent < count; sent++) channel.sendToQueue(queue, Buffer.from('{"id": 1}'), {persistent: true})
  }
  send(backlog)
  const start = Date.now()
  everySecond(connection, () => send(rate((Date.now() - start) / 1000)))
}

async function consume(connection: ChannelModel, {queue, consumers, consumeRate = 0}: Traffic) {
  for (let consumer = 0; consumer < consumers; consumer++) {
    const channel = await connection.createChannel()
    await channel.prefetch(consumeRate)
    await channel.consume(queue, () => {})
    everySecond(connection, () => channel.ackAll())
  }
}

async function connectTo(url: string) {
  const connection = await connect(url)
  // The cluster stops before its clients do.
  connection.on('error', () => {})
  return connection
}

/** Starts the shop's clients and resolves after `seconds`. The clients keep running until this process exits. */
export async function startTraffic(brokers: BrokerInfo[], seconds: number) {
  const [firstBroker] = brokers as [BrokerInfo]
  for (const vhost of new Set(shopTraffic.map(({vhost}) => vhost))) {
    await callApi(firstBroker, 'PUT', `/vhosts/${vhost}`, {})
    await callApi(firstBroker, 'PUT', `/permissions/${vhost}/${firstBroker.username}`, {
      configure: '.*',
      write: '.*',
      read: '.*',
    })
  }
  for (const [index, traffic] of shopTraffic.entries()) {
    const url = `${brokers[index % brokers.length]?.amqpUrl}/${traffic.vhost}`
    await publish(await connectTo(url), traffic)
    if (traffic.consumers > 0) await consume(await connectTo(url), traffic)
  }
  await sleep(seconds * 1000)
}
