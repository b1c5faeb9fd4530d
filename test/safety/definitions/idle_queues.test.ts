// @versions 3.13.7 4.2.5 4.3

import amqp from 'amqplib'
import {beforeAll, describe, it} from 'vitest'

import type {Broker} from '../../helpers/broker/index.ts'
import {writeDefinitionsFile} from '../../helpers/definitions_file.ts'
import {startNodes} from '../../helpers/live/dedicated_brokers.ts'
import {runUntil} from '../../helpers/live/interruptions.ts'
import {drainQueue, fillQueue} from '../../helpers/live/queue_messages.ts'
import {createVhost, sendRequest} from '../../helpers/live/requests.ts'
import {asRmqctl, runRmqctl} from '../../helpers/live/tools.ts'

const toAbsent = (absent: object) => writeDefinitionsFile(JSON.stringify({rmqctl: {absent}}))

/** The commands that delete `jobs` only if it is empty, with their exit code if it is not. */
const removals: [string, (vhost: string) => string[], number][] = [
  ['apply', (vhost) => ['apply', toAbsent({queues: [{vhost, name: 'jobs'}]})], 2],
  ['apply for a vhost', (name) => ['apply', toAbsent({vhosts: [{name}]})], 2],
  ['delete_queue --where', (vhost) => ['delete_queue', '-p', vhost, '--where', 'messages=0', '--yes'], 0],
  ['delete_queue --if-empty', (vhost) => ['delete_queue', '-p', vhost, '--if-empty', 'jobs'], 69],
]

/** How they report a message. A bulk deletion omits the queue at once if a tick has already counted it. */
const notEmpty = /(?:loses|it has) 1 message|it no longer matches|No queues match/

describe.each([1, 3])('on %i nodes', {timeout: 180_000}, (size) => {
  let leader: Broker
  /** On a cluster, a follower, which reports 0 messages for a single queue. */
  let server: Broker
  beforeAll(async () => {
    const cluster = await startNodes(size)
    ;[leader, server] = [cluster.nodes[0], cluster.nodes.at(-1)] as [Broker, Broker]
    return () => cluster.stop()
  })

  let vhostCount = 0
  async function createQueue(): Promise<string> {
    const vhost = `idle-${vhostCount++}`
    await createVhost(leader, vhost)
    await sendRequest(leader, 'PUT', `/queues/${vhost}/jobs`, {durable: true, arguments: {'x-queue-type': 'quorum'}})
    return vhost
  }

  describe.each(removals)('%s', (_, toArgs, exitCode) => {
    const remove = (vhost: string) => runRmqctl(server, toArgs(vhost), asRmqctl)

    it.concurrent('deletes an empty, idle quorum queue', async ({expect}) => {
      const vhost = await createQueue()
      expect(await remove(vhost)).toMatchObject({exitCode: 0})
      expect(await sendRequest(server, 'GET', '/queues?columns=vhost&disable_stats=true')).not.toContainEqual({vhost})
    })

    it.concurrent('keeps one that gets a message right before the first reading of its log', async ({expect}) => {
      const vhost = await createQueue()
      const outcome = await runUntil(server, toArgs(vhost), /\/status/, () => fillQueue(leader, vhost, 'jobs', 1))
      expect(outcome).toEqual({exitCode, output: expect.stringMatching(notEmpty)})
      expect(await drainQueue(leader, vhost, 'jobs')).toEqual(['0'])
    })

    it.concurrent('keeps one that gets a message after it was counted', async ({expect}) => {
      const vhost = await createQueue()
      let readCount = 0
      const secondReading = {test: (request: string) => request.includes('/status') && ++readCount === 2}
      const outcome = await runUntil(server, toArgs(vhost), secondReading, () => fillQueue(leader, vhost, 'jobs', 1))
      expect(outcome).toEqual({exitCode, output: expect.stringContaining('was used during the check')})
      expect(await drainQueue(leader, vhost, 'jobs')).toEqual(['0'])
    })

    it.concurrent('keeps one whose only message is unacknowledged', async ({expect, onTestFinished}) => {
      const vhost = await createQueue()
      const connection = await amqp.connect(`${leader.amqpUrl}/${vhost}`)
      onTestFinished(() => connection.close())
      const channel = await connection.createChannel()
      await fillQueue(leader, vhost, 'jobs', 1)
      expect(await channel.get('jobs')).not.toBe(false)
      const outcome = await remove(vhost)
      expect([outcome.exitCode, outcome.stdout + outcome.stderr]).toEqual([exitCode, expect.stringMatching(notEmpty)])
      expect(await sendRequest(leader, 'GET', `/queues/${vhost}?columns=name`)).toEqual([{name: 'jobs'}])
    })
  })
})
