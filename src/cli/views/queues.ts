import type {Queue} from '../../client/api/queues/index.ts'
import {hasCounts} from '../../client/api/queues/request.ts'
import {selectFields} from '../../client/data_sources.ts'
import {propertyList} from '../../lib/erlang/term.ts'
import {availabilityFields, countOf, describeState, isAvailable, mqttQos0Type} from '../../model/queue_counts.ts'
import {
  type Column,
  type Columns,
  column,
  displayAs,
  extension,
  fields,
  fromAtoms,
  fromJson,
  mayBeUnknown,
  noStatisticsYet,
  paths,
  pidColumn,
  splitNames,
  tableColumn,
  type UnknownValues,
  unavailable,
} from '../../output/columns.ts'

/** The columns that rabbitmqctl leaves empty for quorum queues and streams, even if the API has a value. */
export const classicColumns = splitNames(
  'exclusive consumer_utilisation consumer_capacity messages_persistent messages_ready_ram messages_unacknowledged_ram',
  'message_bytes message_bytes_ready message_bytes_unacknowledged message_bytes_persistent',
)

/** Defines one of the `classicColumns`. */
const classicFields = fields<Queue>(fromJson, 'type')

const countColumn = (field: 'messages_ready' | 'messages_unacknowledged' | 'consumers') =>
  column<Queue>([field], (queue) => {
    const count = countOf(queue, field)
    return count === 'unknown' ? null : count
  })

const mirrorPids = (field: 'slave_nodes' | 'synchronised_slave_nodes') =>
  pidColumn<Queue>([field], (queue) => queue[field])

const columns = {
  ...fields<Queue>()('name', 'durable', 'auto_delete', 'policy', 'operator_policy'),
  consumers: countColumn('consumers'),
  ...fields<Queue>()('messages'),
  messages_ready: countColumn('messages_ready'),
  messages_unacknowledged: countColumn('messages_unacknowledged'),
  ...fields<Queue>()('exclusive_consumer_tag', 'messages_ram'),
  ...displayAs('exact', fields<Queue>(fromJson, 'type')('head_message_timestamp')),
  ...displayAs('size', fields<Queue>()('memory', 'message_bytes_ram')),
  ...fields<Queue>(fromAtoms)('type', 'state', 'online'),
  ...extension(fields<Queue>(fromAtoms)('node')),
  ...fields<Queue>(fromAtoms, 'type', 'node')('members'),
  ...extension(fields<Queue>(fromAtoms)('slave_nodes', 'synchronised_slave_nodes')),
  ...classicFields('exclusive', 'consumer_utilisation', 'consumer_capacity', 'messages_persistent'),
  ...classicFields('messages_ready_ram', 'messages_unacknowledged_ram'),
  ...displayAs('size', classicFields('message_bytes', 'message_bytes_ready')),
  ...displayAs('size', classicFields('message_bytes_unacknowledged', 'message_bytes_persistent')),
  ...extension(
    displayAs('rate', paths('message_stats.publish_details.rate', 'message_stats.deliver_get_details.rate')),
  ),
  ...extension(displayAs('rate', paths('message_stats.ack_details.rate', 'message_stats.redeliver_details.rate'))),
  ...extension(displayAs('rate', paths('messages_details.rate'))),
  ...extension(paths('idle_since')),
  pid: pidColumn<Queue>(['type', 'node', 'leader'], ({type, node, leader}) =>
    type === 'stream' ? undefined : (leader ?? node),
  ),
  // An exclusive queue is on the node of its connection.
  owner_pid: pidColumn<Queue>(['exclusive', 'node'], ({exclusive, node}) => (exclusive ? node : undefined)),
  ...unavailable({exclusive_consumer_pid: 'exclusive_consumer_tag'}),
  slave_pids: mirrorPids('slave_nodes'),
  synchronised_slave_pids: mirrorPids('synchronised_slave_nodes'),
  mirror_pids: mirrorPids('slave_nodes'),
  synchronised_mirror_pids: mirrorPids('synchronised_slave_nodes'),
  arguments: tableColumn('arguments'),
  disk_reads: column<Queue>(['message_stats.disk_reads'], (queue) => queue.message_stats?.disk_reads ?? null),
  disk_writes: column<Queue>(['message_stats.disk_writes'], (queue) => queue.message_stats?.disk_writes ?? null),
  effective_policy_definition: {
    ...tableColumn('effective_policy_definition'),
    read: (queue) => propertyList(queue.effective_policy_definition ?? {}),
  },
  // In 3.10.8 the leader of a stream is its `node`.
  leader: column<Queue>(['leader', 'type', 'node'], ({leader, type, node}) =>
    fromAtoms(leader ?? (type === 'stream' ? node : null)),
  ),
} satisfies Columns<Queue>

/** The metadata store has the properties of a queue that is down. Only a running queue has counts and statistics. */
function defineUnknownValues({requiredFields: fields, read}: Column<Queue>): UnknownValues<Queue> | undefined {
  const unknownIf = (isNew: (queue: Queue) => boolean, requiredFields: readonly string[]) => ({
    requiredFields,
    explain: (queue: Queue) =>
      isAvailable(queue) ? (isNew(queue) ? noStatisticsYet : undefined) : describeState(queue),
  })
  // A message count comes with the `availabilityFields`.
  if (hasCounts(fields)) return unknownIf((queue) => read(queue) === null, [])
  if (fields.includes('consumers')) return unknownIf((queue) => read(queue) === null, availabilityFields)
  if (selectFields('queues', fields, 'statistics').length > 0) {
    const isNew = (queue: Queue) => read(queue) === null && queue.memory === undefined && queue.type !== mqttQos0Type
    return unknownIf(isNew, [...availabilityFields, 'memory'])
  }
  if (!fields.includes('operator_policy') && !fields.includes('effective_policy_definition')) return undefined
  // Before 4.2.5, only the statistics have the policies that `withEffectivePolicies` cannot derive.
  const {explain} = unknownIf(({type}) => type !== mqttQos0Type, [])
  return {requiredFields: [], explain: (queue) => (queue.effective_policy_definition ? undefined : explain(queue))}
}

export const queueColumns = mayBeUnknown<keyof typeof columns, Queue>(columns, defineUnknownValues)
