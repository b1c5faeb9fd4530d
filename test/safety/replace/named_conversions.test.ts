// @versions 3.13.7 4.2.5 4.3

import amqp from 'amqplib'
import {describe} from 'vitest'

import {it} from '../../helpers/live/isolated_vhost.ts'
import {sendRequest} from '../../helpers/live/requests.ts'
import {broker} from '../../helpers/live/shared_broker.ts'
import {waitForConsumers} from '../../helpers/live/statistics.ts'

describe.concurrent('convert_queues QUEUE, whose client would get 406', () => {
  it.for([
    ['advises leaving out the name, which harms no client', {}],
    ['does not advise that if another queue would lose an argument', {'x-max-priority': 5}],
  ] as const)('%s', async ([, args], {isolatedVhost: {vhost, segment, rmqctl}, task, expect, onTestFinished}) => {
    const username = `client-${task.id}`
    await sendRequest(broker, 'PUT', `/users/${username}`, {password: 's3cret', tags: ''})
    onTestFinished(() => sendRequest(broker, 'DELETE', `/users/${username}`))
    await sendRequest(broker, 'PUT', `/permissions/${segment}/${username}`, {configure: '.*', write: '.*', read: '.*'})
    const startClient = async () => {
      const connection = await amqp.connect(`amqp://${username}:s3cret@127.0.0.1:${broker.amqpPort}/${segment}`)
      connection.on('error', () => {})
      onTestFinished(() => connection.close().catch(() => {}))
      const channel = await connection.createChannel()
      await channel.assertQueue('other', {arguments: args})
      await channel.assertQueue('jobs')
      await channel.consume('jobs', () => {})
    }
    await startClient()
    await waitForConsumers(broker, vhost, ['jobs'])
    const isHarmless = Object.keys(args).length === 0
    const advice = isHarmless ? 'Leave out the queue names' : 'To convert anyway'
    const stderr = expect.stringMatching(`fail with 406, .*\\. ${advice}.* --ignore-clients`)
    expect(await rmqctl('convert_queues', 'jobs')).toMatchObject({exitCode: 2, stderr})
    expect(await rmqctl('convert_queues', '--disconnect')).toMatchObject({exitCode: isHarmless ? 0 : 2})
    const {type} = await sendRequest(broker, 'GET', `/queues/${segment}/jobs`)
    expect(type).toBe(isHarmless ? 'quorum' : 'classic')
    await startClient()
  })
})
