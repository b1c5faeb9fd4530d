import {describe, expect} from 'vitest'

import {callApi} from '../helpers/broker/api.js'
import {openAmqp10, receiveAmqp10, sendAmqp10} from '../helpers/live/amqp10_client.js'
import {drainQueue, fillQueue, publishBinaryId} from '../helpers/live/queue_messages.js'
import {broker} from '../helpers/live/shared_broker.js'
import {asRmqctl, runRmqctl} from '../helpers/live/tools.js'
import {it} from './isolated_vhost.js'

it.skipIf(broker.version.startsWith('3.'))('a move converts an AMQP 1.0 message to 0-9-1', async ({isolatedVhost}) => {
  const {vhost, rmqctl, declare} = isolatedVhost
  const connect = () => openAmqp10(broker.amqpPort, 'test', vhost)
  await Promise.all(['kept', 'from', 'to'].map((name) => declare(name)))
  for (const queue of ['kept', 'from'])
    await sendAmqp10(await connect(), `/queues/${queue}`, 'body', {messageId: 42, subject: 'greeting'})
  expect((await rmqctl('move_messages', 'from', 'to')).stdout).toBe('1 message moved\n')
  const receive = async (queue: string) => (await receiveAmqp10(await connect(), `/queues/${queue}`)).toString('latin1')
  const [kept, moved] = [await receive('kept'), await receive('to')]
  const [numericId, textId] = ['\x53\x2a', '\xa1\x0242']
  const parts = ['body', 'greeting', numericId, textId]
  expect(parts.filter((part) => kept.includes(part))).toEqual(['body', 'greeting', numericId])
  expect(parts.filter((part) => moved.includes(part))).toEqual(['body', textId])
})

describe.concurrent('a correlation_id that is not UTF-8', () => {
  it.for([
    ['ack_requeue_true', ['0', '1', 'binary']],
    ['ack_requeue_false', []],
    ['reject_requeue_false', []],
  ])('fails a get after the broker has applied %s', async ([ackmode, remaining], {isolatedVhost}) => {
    const {vhost, segment, declare} = isolatedVhost
    await declare('q')
    await fillQueue(broker, vhost, 'q', 2)
    await publishBinaryId(broker, vhost, 'q', 'binary')
    const response = await callApi(broker, 'POST', `/queues/${segment}/q/get`, {count: 3, ackmode, encoding: 'auto'})
    expect(response.status).toBe(500)
    expect(await drainQueue(broker, vhost, 'q')).toEqual(remaining)
  })

  it.for(['--remove', '--reject'])('loses no message with get_messages %s', async (flag, {isolatedVhost}) => {
    const {vhost, rmqctl, declare} = isolatedVhost
    await declare('q')
    await fillQueue(broker, vhost, 'q', 5)
    await publishBinaryId(broker, vhost, 'q', 'binary')
    const flags = [flag, '--allow-data-loss', '--count=9', '--formatter=json_stream']
    const {exitCode, stdout, stderr} = await rmqctl('get_messages', ...flags, 'q')
    const printed = stdout.match(/(?<="payload":")\w+/g) ?? []
    expect([...printed, ...(await drainQueue(broker, vhost, 'q'))]).toEqual(['0', '1', '2', '3', '4', 'binary'])
    expect(stderr).toMatch(/3 messages were removed, then: .*requeued.*not UTF-8/s)
    expect(exitCode).toBe(69)
  })

  it('makes rabbitmqadmin get report the messages that it has removed', async ({isolatedVhost: {vhost, declare}}) => {
    await declare('q')
    await fillQueue(broker, vhost, 'q', 2)
    await publishBinaryId(broker, vhost, 'q', 'binary')
    const argv = [
      '--script-name',
      'rabbitmqadmin',
      '-V',
      vhost,
      'get',
      'queue=q',
      'count=3',
      'ackmode=ack_requeue_false',
    ]
    expect(await runRmqctl(broker, argv, asRmqctl)).toMatchObject({
      exitCode: 1,
      stderr: expect.stringMatching(/removed up to 3 messages of 'q'.*not UTF-8/),
    })
    expect(await drainQueue(broker, vhost, 'q')).toEqual([])
  })

  it('does not strand messages in the temporary queue of a conversion', async ({isolatedVhost}) => {
    const {vhost, rmqctl, declare, namesOf} = isolatedVhost
    await declare('q')
    await publishBinaryId(broker, vhost, 'q', 'binary')
    await fillQueue(broker, vhost, 'q', 2)
    expect(await rmqctl('convert_queues', '--yes', 'q')).toMatchObject({exitCode: 0})
    expect(await namesOf('queues')).toEqual(['q'])
    expect(await drainQueue(broker, vhost, 'q')).toEqual(['binary', '0', '1'])
  })
})
