import type {Queue} from '../../client/api/queues/index.js'
import {propertyList} from '../../lib/erlang/term.js'
import {countOf} from '../../model/queue_counts.js'
import {
  type Columns,
  column,
  displayAs,
  extension,
  fields,
  fromAtoms,
  fromJson,
  paths,
  pidColumn,
  tableColumn,
  unavailable,
} from '../../output/columns.js'

/** Defines columns that rabbitmqctl leaves empty for quorum queues and streams, even if the API has a value. */
const classicFields = fields<Queue>((value, {type}) => (type === 'classic' ? fromJson(value) : null), 'type')

const countColumn = (field: 'messages_ready' | 'messages_unacknowledged' | 'consumers') =>
  column<Queue>([field], (queue) => {
    const count = countOf(queue, field)
    return count === 'unknown' ? null : count
  })

const mirrorPids = (field: 'slave_nodes' | 'synchronised_slave_nodes') =>
  pidColumn<Queue>([field], (queue) => queue[field])

export const queueColumns = {
  ...fields<Queue>()('name', 'durable', 'auto_delete', 'policy', 'operator_policy'),
  consumers: countColumn('consumers'),
  ...fields<Queue>()('messages'),
  messages_ready: countColumn('messages_ready'),
  messages_unacknowledged: countColumn('messages_unacknowledged'),
  ...fields<Queue>()('exclusive_consumer_tag', 'messages_ram'),
  ...displayAs('exact', fields<Queue>()('head_message_timestamp')),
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
