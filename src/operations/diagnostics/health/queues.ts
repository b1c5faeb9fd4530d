import {isAvailable} from '../../../client/api/queue_counts.js'
import type {SeenQueue} from '../../../client/api/recent.js'
import {amount, rate} from '../../../lib/numbers.js'
import type {Cluster} from '../cluster.js'
import {type Finding, onQueue, type Rule} from '../finding.js'

const objects = ({vhost, name}: SeenQueue): Finding['objects'] => [{kind: 'queue', vhost, name}]

export const queueDown: Rule<Cluster> = {
  name: 'queue-down',
  level: 'down',
  find: ({queues}) =>
    queues
      .filter(({state}) => !isAvailable({state}))
      .map((queue) => ({
        objects: objects(queue),
        message:
          queue.state === 'minority'
            ? 'has lost most of its members, and waits for them'
            : `does not run (${queue.state})`,
        command: ['cluster_status'],
      })),
}

/** The number of messages at which a queue drops or refuses others, if it has reached that. */
function findReachedLimit(cluster: Cluster, queue: SeenQueue): number | undefined {
  const most = cluster.keeps(queue).limit('max-length')
  return most > 0 && Number(queue.messages_ready) >= most ? most : undefined
}

export const queueFull: Rule<Cluster> = {
  name: 'queue-full',
  level: 'full',
  find: (cluster) =>
    cluster.queues.flatMap((queue) => {
      const most = findReachedLimit(cluster, queue)
      if (most === undefined) return []
      const keeps = cluster.keeps(queue)
      const isKept = keeps.get('dead-letter-exchange') !== undefined
      const fate = keeps.dropsOldest
        ? `${isKept ? 'moves' : 'drops'} its oldest message for each new one`
        : 'refuses new messages'
      return {
        objects: objects(queue),
        message: `has reached its limit of ${amount(most, 'message')}${queue.consumers ? '' : ' without a consumer'}, and ${fate}`,
        clients: cluster.consumersOf([queue]),
        command: describe(queue),
      }
    }),
}

/** How long a queue was in the last minute, from now on back. The newest sample may be too early, and is left out. */
const samplesOf = ({messages_details: details}: Pick<SeenQueue, 'messages_details'>) => details?.samples?.slice(1) ?? []

/** Messages a second by which a queue gets longer; nothing if the broker does not know. */
export function growthOf(queue: Pick<SeenQueue, 'messages_details'>): number | undefined {
  const [last, ...older] = samplesOf(queue)
  const first = older.at(-1)
  return last && first && ((last.sample - first.sample) * 1000) / (last.timestamp - first.timestamp)
}

/** Consumers that need longer than this for what is in their queue are too slow, in seconds. */
const longWork = 300

/** A queue may grow for a while. It is too much if it has grown all the time, and is far more than its consumers soon take. */
export const growing: Rule<Cluster> = {
  name: 'growing-queue',
  level: 'grows',
  find: (cluster) =>
    cluster.queues.flatMap((queue) => {
      const samples = samplesOf(queue)
      const [last] = samples
      const growth = growthOf(queue)
      const growsAlways = samples.every(({sample}, at) => at === 0 || sample < Number(samples[at - 1]?.sample))
      if (!last || growth === undefined || !growsAlways) return []
      const arriving = Number(queue.message_stats?.publish_details?.avg_rate ?? 0)
      const taken = arriving - growth
      if (taken <= 0 || last.sample / taken < longWork) return []
      return {
        objects: objects(queue),
        message: `has ${amount(last.sample, 'message')} and grows: ${rate(arriving)} a second arrive, and its consumers take ${rate(taken)}`,
        clients: cluster.consumersOf([queue]),
        command: describe(queue),
      }
    }),
}

/**
 * Streams keep their messages, whoever reads them. Other queues hold them for a while on purpose: until a retry, or until a
 * device is back. An exclusive queue belongs to a client that is there.
 */
const needsConsumer = (cluster: Cluster, queue: SeenQueue) =>
  queue.type !== 'stream' &&
  !queue.exclusive &&
  !queue.name.startsWith('mqtt-subscription-') &&
  !cluster.keeps(queue).isDelay &&
  findReachedLimit(cluster, queue) === undefined

export const noConsumer: Rule<Cluster> = {
  name: 'no-consumer',
  level: 'idle',
  find: (cluster) =>
    cluster.queues
      .filter((queue) => queue.messages && queue.consumers === 0 && needsConsumer(cluster, queue))
      .sort((one, other) => Number(other.messages) - Number(one.messages))
      .map((queue) => ({
        objects: objects(queue),
        message: `has ${amount(Number(queue.messages), 'message')} and no consumer`,
        command: describe(queue),
      })),
}

const describe = (queue: SeenQueue) => onQueue('describe_queue', queue)
