import * as queues from '../../client/api/queues/index.js'
import {nodeSupports} from '../../client/api/versions.js'
import type {HttpClient} from '../../client/http/client.js'
import {pluralize} from '../../lib/text.js'
import type {QueueDepth, ResourceRef} from './counts.js'
import {loadVhost} from './load.js'

/** Says, as a clause, how many delayed messages a queue with the counts `depth` holds; `undefined` if none. */
export async function describeDelayed(client: HttpClient, {vhost, name}: ResourceRef, depth: QueueDepth) {
  // Delayed messages and unconfirmed dead letters are neither ready nor unacknowledged.
  const withheld = depth.messages - depth.messages_ready - depth.messages_unacknowledged
  if (withheld <= 0 || !(await nodeSupports(client, 'quorumRedeliverySettings'))) return undefined
  const state = await loadVhost(client, vhost, {queues: [name]})
  // Only the statistics, which lag further, tell delayed messages from unconfirmed dead letters.
  const isAmbiguous = !state.findQueue(name) || state.retention(name).deadLettersAtLeastOnce
  const statistics = isAmbiguous ? await queues.find(client, vhost, name, ['messages_delayed']) : undefined
  const count = isAmbiguous ? statistics?.messages_delayed : withheld
  if (count === 0) return undefined
  const otherCause = count === undefined ? ' or waiting to be dead-lettered' : ''
  return `${pluralize(count ?? withheld, 'message is', 'messages are')} delayed for a retry${otherCause}`
}
