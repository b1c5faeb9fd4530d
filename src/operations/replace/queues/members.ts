import * as nodes from '../../../client/api/nodes/index.ts'
import * as queues from '../../../client/api/queues/index.ts'
import type {HttpClient} from '../../../client/http/client.ts'
import type {JsonObject} from '../../../lib/json.ts'
import type {ResourceRef} from '../../state/counts.ts'

// A node that is down keeps its replica of a deleted quorum queue. When it returns, that replica joins a new queue of the
// same name with the old Raft log, and loses messages (seen on 4.2.5).
// See https://github.com/rabbitmq/rabbitmq-server/issues/12366.

const defaultReplicaCount = 3

/**
 * Lists the names of the nodes that are down. The list is empty without the monitoring tag, but such users can replace
 * a queue only with --allow-data-loss anyway.
 */
export const listDownNodes = async (client: HttpClient): Promise<string[]> =>
  ((await nodes.listStates(client)) ?? []).filter(({running}) => !running).map(({name}) => name)

/** Says, as a clause, that a quorum queue has a replica on one of `downNodes`; `undefined` if it has none. */
export async function findStaleReplicaRisk(
  client: HttpClient,
  {vhost, name}: ResourceRef,
  downNodes: readonly string[],
) {
  if (downNodes.length === 0) return undefined
  const {members = downNodes} = await queues.get(client, vhost, name, ['members'])
  const node = members.find((member) => downNodes.includes(member))
  return (
    node &&
    `'${name}' has a replica on node ${node}, which is down and would corrupt the new queue when it returns: start the node, or remove that replica with queues delete_member`
  )
}

/**
 * Returns the arguments that keep the replicas of a temporary quorum queue off nodes that are down. Limiting
 * `x-quorum-initial-group-size` to the number of running nodes is enough, since the broker chooses those first.
 */
export async function fetchReplicaArguments(client: HttpClient): Promise<JsonObject> {
  const states = (await nodes.listStates(client)) ?? []
  const runningCount = states.filter(({running}) => running).length
  return runningCount < states.length
    ? {'x-quorum-initial-group-size': Math.min(defaultReplicaCount, runningCount)}
    : {}
}
