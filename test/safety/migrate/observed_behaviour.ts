import amqp from 'amqplib'
import {expect, vi} from 'vitest'

import type {Broker} from '../../helpers/broker/index.ts'
import {drainQueue} from '../../helpers/live/queue_messages.ts'
import {sendRequest} from '../../helpers/live/requests.ts'

type Settings = Record<string, string | number | undefined>

interface ReportedQueue {
  name: string
  type: string
  arguments: Settings
  effective_policy_definition: Settings
}

const probeSize = 9

/**
 * Returns how each queue of a virtual host behaves, by name, without using the code under test: the settings that the
 * broker reports as effective, and in `probe` which of nine messages the queue keeps. The queues must be empty.
 */
export async function observeQueues(broker: Broker, vhost: string): Promise<Record<string, Settings>> {
  const {rabbitmq_version: version} = await sendRequest(broker, 'GET', '/overview?columns=rabbitmq_version')
  const queues = await vi.waitFor(
    async () => {
      const reported: ReportedQueue[] = await sendRequest(broker, 'GET', `/queues/${vhost}?enable_queue_totals=true`)
      const current: {name: string; policy?: string}[] = await sendRequest(
        broker,
        'GET',
        `/queues/${vhost}?disable_stats=true`,
      )
      // The statistics of a replaced queue may still be those of the old one.
      const isCurrent = (queue: ReportedQueue & {policy?: string; open_files?: object}) =>
        queue.effective_policy_definition &&
        (queue.policy ?? '') === (current.find(({name}) => name === queue.name)?.policy ?? '') &&
        (queue.type !== 'quorum' || queue.open_files)
      expect(reported.filter((queue) => !isCurrent(queue))).toEqual([])
      return reported
    },
    {timeout: 120_000, interval: 1000},
  )
  const observations: Record<string, Settings> = {}
  for (const queue of queues)
    observations[queue.name] = {...toSettings(queue, version), probe: await probe(broker, vhost, queue.name)}
  return observations
}

/** Follows `process_args_policy` of rabbit_amqqueue_process.erl and `ra_machine_config` of rabbit_quorum_queue.erl. */
function toSettings({type, arguments: args, effective_policy_definition: policy}: ReportedQueue, version: string) {
  const lower = (name: string) =>
    Math.min(...[policy[name], args[`x-${name}`]].map((each) => Number(each ?? Number.POSITIVE_INFINITY)))
  const isVersion3 = version.startsWith('3.')
  const defaultLimit = type === 'quorum' && !isVersion3 ? 20 : -1
  return {
    'max-length': lower('max-length'),
    'message-ttl': lower('message-ttl'),
    expires: type === 'quorum' && isVersion3 && policy.expires ? policy.expires : lower('expires'),
    'dead-letter-exchange': args['x-dead-letter-exchange'] ?? policy['dead-letter-exchange'],
    'delivery-limit': policy['delivery-limit'] ?? defaultLimit,
    'max-priority': args['x-max-priority'],
  }
}

/** A quorum queue may accept a message more than its limit before it rejects, so only the kind of overflow counts then. */
async function probe(broker: Broker, vhost: string, queue: string): Promise<string> {
  const connection = await amqp.connect(`${broker.amqpUrl}/${vhost}`, {noDelay: true})
  const channel = await connection.createConfirmChannel()
  let isRejected = false
  for (let index = 0; index < probeSize; index++)
    if (await new Promise((resolve) => channel.sendToQueue(queue, Buffer.from(`${index}`), {}, resolve)))
      isRejected = true
  await connection.close()
  const kept = await drainQueue(broker, vhost, queue)
  return isRejected ? `rejects, and keeps ${kept[0]} first` : `keeps ${kept.join(' ')}`
}
