// @versions 4.3

import {setTimeout as sleep} from 'node:timers/promises'
import {Client} from '@stomp/stompjs'
import {TCPWrapper} from '@stomp/tcp-wrapper'
import {expect, it, onTestFinished} from 'vitest'
import {findFreePorts} from '../../helpers/broker/ports.ts'
import {startNode} from '../../helpers/live/dedicated_brokers.ts'
import {drainQueue} from '../../helpers/live/queue_messages.ts'
import {createVhost, sendRequest} from '../../helpers/live/requests.ts'
import {asRmqctl, runRmqctl} from '../../helpers/live/tools.ts'

it('a conversion blocks a STOMP publisher, and keeps its confirmed messages', {timeout: 240_000}, async () => {
  const [{amqp: port = 0} = {}] = await findFreePorts(1)
  const config = [`stomp.listeners.tcp.1 = 127.0.0.1:${port}`]
  const broker = await startNode({plugins: ['rabbitmq_stomp', 'rabbitmq_shovel'], config})
  onTestFinished(() => broker.stop())
  await sendRequest(broker, 'PUT', '/users/app', {password: 's3cret', tags: ''})
  await createVhost(broker, 'app', ['guest', 'app'])
  await sendRequest(broker, 'PUT', '/queues/app/jobs', {durable: true})

  const confirmed: string[] = []
  const client = new Client({
    webSocketFactory: () => new TCPWrapper('127.0.0.1', port),
    connectHeaders: {host: 'app', login: 'app', passcode: 's3cret'},
    reconnectDelay: 200,
    onUnhandledReceipt: ({headers}) => confirmed.push(String(headers['receipt-id'])),
  })
  client.activate()
  let count = 0
  const timer = setInterval(() => {
    const id = String(count++)
    if (client.connected) client.publish({destination: '/amq/queue/jobs', body: id, headers: {receipt: id}})
  }, 100)
  const stop = () => {
    clearInterval(timer)
    return client.deactivate({force: true})
  }
  onTestFinished(stop)
  // Before 4.4, the publisher is known from the statistics.
  await sleep(12_000)

  const convert = (...args: string[]) => runRmqctl(broker, ['convert_queues', '-p', 'app', ...args], asRmqctl)
  expect(await convert()).toMatchObject({exitCode: 2, stdout: expect.stringContaining('blocks clients of app')})
  expect(await convert('--disconnect')).toMatchObject({exitCode: 0})
  await stop()
  const found = new Set(await drainQueue(broker, 'app', 'jobs'))
  expect(confirmed.length).toBeGreaterThan(50)
  expect(confirmed.filter((id) => !found.has(id))).toEqual([])
})
