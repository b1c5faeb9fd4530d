// @versions 3.10.8 4.2.5

import amqp from 'amqplib'
import {beforeAll, describe, expect, it} from 'vitest'

import type {Broker} from '../../helpers/broker/index.ts'
import {writeDefinitionsFile} from '../../helpers/definitions_file.ts'
import {startNode} from '../../helpers/live/dedicated_brokers.ts'
import {runDoctor} from '../../helpers/live/doctor.ts'
import {createVhost, sendRequest} from '../../helpers/live/requests.ts'
import {asRmqctl, runRmqctl} from '../../helpers/live/tools.ts'

let broker: Broker
beforeAll(async () => {
  const node = await startNode({config: ['management.rates_mode = none']})
  broker = node
  await sendRequest(broker, 'PUT', '/users/app', {password: 's3cret', tags: ''})
  await createVhost(broker, 'app', ['guest', 'app'])
  return node.stop
})

describe('with management.rates_mode = none', () => {
  it('a replacement treats every client as a publisher', async ({onTestFinished}) => {
    const connection = await amqp.connect(`amqp://app:s3cret@127.0.0.1:${broker.amqpPort}/app`)
    onTestFinished(() => connection.close())
    const channel = await connection.createConfirmChannel()
    await channel.assertQueue('orders')
    await channel.assertExchange('events', 'direct')
    for (const exchange of ['', 'events']) channel.publish(exchange, 'orders', Buffer.from('1'))
    await channel.waitForConfirms()
    await expect.poll(() => sendRequest(broker, 'GET', '/vhosts/app/channels')).toHaveLength(1)
    for (const [definitions, option] of [
      ['queues: [{name: orders, arguments: {x-note: new}}]', '--disconnect'],
      ['exchanges: [{name: events, type: topic}]', '--allow-data-loss'],
    ] as const) {
      const args = ['apply', writeDefinitionsFile(definitions), '-p', 'app', '--replace']
      expect(await runRmqctl(broker, args, asRmqctl)).toMatchObject({
        exitCode: 2,
        stderr: expect.stringContaining(`the plan needs ${option}.`),
      })
    }
  })

  it('check_queue does not take an absent rate for 0', async () => {
    await sendRequest(broker, 'PUT', '/queues/app/idle', {durable: true})
    const args = ['check_queue', '-p', 'app', 'idle', '--max', 'message_stats.redeliver_details.rate=5']
    expect(await runRmqctl(broker, args, asRmqctl)).toMatchObject({
      exitCode: 69,
      stderr: expect.stringContaining('not known'),
    })
  })

  it('doctor reports that it has no rates', async () => {
    const {findings} = await runDoctor(broker, '/')
    expect(findings).toContainEqual(expect.objectContaining({message: expect.stringContaining('rates_mode is none')}))
  })
})
