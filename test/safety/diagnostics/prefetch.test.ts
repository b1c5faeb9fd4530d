// @versions 3.13.7 4.2.5 4.3

import {spawn} from 'node:child_process'
import {fileURLToPath} from 'node:url'
import amqp from 'amqplib'
import {afterAll, expect, it, onTestFinished, vi} from 'vitest'
import {startNode} from '../../helpers/live/dedicated_brokers.ts'
import {runDoctor, waitForFinding} from '../../helpers/live/doctor.ts'
import {assertInstalled, python} from '../../helpers/live/python_worker.ts'
import {fillQueue} from '../../helpers/live/queue_messages.ts'
import {createVhost, sendRequest} from '../../helpers/live/requests.ts'
import {asRmqctl, runRmqctl} from '../../helpers/live/tools.ts'

assertInstalled('celery')

// Celery declares such queues for its events and remote control.
const broker = await startNode({config: ['deprecated_features.permit.transient_nonexcl_queues = true']})
afterAll(broker.stop)

const vhost = 'unlimited'

it('reports a consumer with no prefetch limit that holds a backlog, unlike a long job and Celery', async () => {
  await createVhost(broker, vhost)
  const url = `${broker.amqpUrl}/${vhost}`
  const script = fileURLToPath(new URL('../../data/clients/patterns.py', import.meta.url))
  const celery = spawn(python, [script, 'celery', url], {stdio: 'ignore'})
  onTestFinished(() => void celery.kill('SIGKILL'))
  const holdsTasks = (channel: {messages_unacknowledged?: number}) => Number(channel.messages_unacknowledged) > 1
  const listChannels = () => sendRequest(broker, 'GET', `/vhosts/${vhost}/channels`)
  await vi.waitUntil(async () => (await listChannels()).some(holdsTasks), {timeout: 60_000, interval: 500})

  const connection = await amqp.connect(url)
  onTestFinished(() => connection.close())
  // The others have held their messages for longer by the time that the last one is reported.
  for (const [name, count] of Object.entries({'long-job': 1, hoarded: 2000})) {
    const channel = await connection.createChannel()
    await channel.assertQueue(name, {durable: true})
    await fillQueue(broker, vhost, name, count)
    await channel.consume(name, () => {})
  }

  await waitForFinding(broker, 'stuck-consumer', vhost)
  const message = /has a consumer with no prefetch limit that has held 2,000 messages for .* and acknowledged none$/m
  expect(await runDoctor(broker, vhost)).toMatchObject({
    exitCode: 69,
    findings: [{severity: 'error', objects: [{name: 'hoarded'}], message: expect.stringMatching(message)}],
  })
  const describeQueue = async (name: string) =>
    (await runRmqctl(broker, ['describe_queue', '-p', vhost, name], asRmqctl)).stdout
  expect(await describeQueue('hoarded')).toContain('with no prefetch limit')
  expect(await describeQueue('long-job')).toMatch(/Problems:?\s+none/)
})
