import {setTimeout as sleep} from 'node:timers/promises'
import amqp, {type ConfirmChannel} from 'amqplib'

import {callApi} from '../../../test/helpers/broker/api.ts'
import type {Broker} from '../../../test/helpers/broker/index.ts'

export const vhost = 'messages'

export interface Workload {
  queueType: 'classic' | 'quorum'
  messageCount: number
  /** The approximate size of each payload. */
  payloadBytes: number
  /** The number of queues from which dead letters come, in turn. */
  originCount: number
}

export const listIds = ({messageCount}: Workload): number[] => Array.from({length: messageCount}, (_, id) => id)

/** Creates a persistent message with a JSON payload. The header `parity` is that of its ID. */
export function createMessage({payloadBytes}: Workload, id: number) {
  const payload = JSON.stringify({id, text: ''.padEnd(payloadBytes, 'Lorem ipsum dolor sit amet. ')})
  return {payload, headers: {parity: id % 2 === 0 ? 'even' : 'odd'}}
}

export const readId = (payload: string): number => JSON.parse(payload).id

/** Runs `action` in a new virtual host. */
export async function withVhost<T>(broker: Broker, action: () => Promise<T>): Promise<T> {
  await callApi(broker, 'PUT', `/vhosts/${vhost}`, {})
  const result = await action()
  await callApi(broker, 'DELETE', `/vhosts/${vhost}`)
  return result
}

export async function withChannel(broker: Broker, action: (channel: ConfirmChannel) => Promise<void>): Promise<void> {
  const connection = await amqp.connect(`${broker.amqpUrl}/${vhost}`, {noDelay: true})
  await action(await connection.createConfirmChannel()).finally(() => connection.close())
}

export async function declareQueue(channel: ConfirmChannel, {queueType}: Workload, name: string, args: object = {}) {
  await channel.assertQueue(name, {arguments: {'x-queue-type': queueType, ...args}})
}

/** Publishes the messages of a workload to the queues in turn, and waits for the confirms after each `batchSize`. */
export async function fillQueues(channel: ConfirmChannel, workload: Workload, queues: string[], batchSize = 1000) {
  for (const id of listIds(workload)) {
    const {payload, headers} = createMessage(workload, id)
    channel.sendToQueue(queues[id % queues.length] as string, Buffer.from(payload), {persistent: true, headers})
    if ((id + 1) % batchSize === 0) await channel.waitForConfirms()
  }
  await channel.waitForConfirms()
}

/** Declares the `origins`, and has them dead-letter the messages of a workload to `queue`, interleaved. */
export async function fillWithDeadLetters(
  channel: ConfirmChannel,
  workload: Workload,
  queue: string,
  origins: string[],
) {
  await channel.assertExchange('dead-letters', 'fanout')
  await channel.bindQueue(queue, 'dead-letters', '')
  for (const origin of origins) {
    await declareQueue(channel, workload, origin, {'x-dead-letter-exchange': 'dead-letters'})
    await channel.consume(origin, (message) => message && channel.reject(message, false))
  }
  await fillQueues(channel, workload, origins, origins.length > 1 ? origins.length : undefined)
  while ((await channel.checkQueue(queue)).messageCount < workload.messageCount) await sleep(50)
}
