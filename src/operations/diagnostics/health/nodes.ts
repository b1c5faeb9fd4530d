import type {Alarm} from '../../../client/api/health.js'
import type {MonitoredNode} from '../../../client/api/monitor.js'
import {size} from '../../../lib/numbers.js'
import type {Cluster} from '../cluster.js'
import type {Rule} from '../finding.js'
import {isBlocked} from './clients.js'

export const alarm: Rule<Cluster> = {
  name: 'alarm',
  level: 'blocked',
  find: (cluster) =>
    cluster.now.alarms.map(({node, resource}) => {
      const usage = usageOf(
        resource,
        cluster.now.nodes.find(({name}) => name === node),
      )
      const waiting = cluster.now.connections.filter(isBlocked)
      return {
        objects: [{kind: 'node', name: node}],
        message: `has a ${resource} alarm${usage}, so publishers on all nodes wait`,
        clients: cluster.applications(waiting.map(({name}) => name)),
        command:
          resource === 'memory'
            ? ['diagnostics', 'memory_breakdown', '-n', node]
            : 'list_queues --all-vhosts --sort message_bytes --reverse --limit 10 vhost name message_bytes'.split(' '),
      }
    }),
}

/** The state of a node is some seconds older than its alarms. */
function usageOf(resource: Alarm['resource'], node?: MonitoredNode): string {
  const {mem_used: used, mem_limit: most, disk_free: free, disk_free_limit: least} = node ?? {}
  if (resource === 'memory' && used !== undefined && most !== undefined)
    return ` (${size(used)} used, ${size(most)} allowed)`
  if (resource === 'disk' && free !== undefined && least !== undefined)
    return ` (${size(free)} free, ${size(least)} needed)`
  return ''
}

export const nodeDown: Rule<Cluster> = {
  name: 'node-down',
  level: 'down',
  find: ({now}) =>
    now.nodes
      .filter(({running}) => running === false)
      .map(({name}) => ({objects: [{kind: 'node', name}], message: 'does not run', command: ['cluster_status']})),
}

export const partition: Rule<Cluster> = {
  name: 'partition',
  level: 'down',
  find: ({now}) =>
    now.nodes
      .filter(({partitions}) => partitions && partitions.length > 0)
      .map(({name, partitions}) => ({
        objects: [{kind: 'node', name}],
        message: `has lost contact with ${partitions?.join(', ')}`,
        command: ['cluster_status'],
      })),
}

/** The share of its file descriptors that a node may use before it soon accepts no connections. */
const manyFiles = 0.9

export const fileDescriptors: Rule<Cluster> = {
  name: 'file-descriptors',
  level: 'full',
  find: ({now}) =>
    now.nodes
      .filter(({fd_used: used = 0, fd_total: total = 0}) => total > 0 && used >= total * manyFiles)
      .map(({name, fd_used: used, fd_total: total}) => ({
        objects: [{kind: 'node', name}],
        message: `uses ${used} of ${total} file descriptors, and soon accepts no more connections`,
        command: ['list_connections', 'user', 'user_provided_name', 'peer_host', 'channels'],
      })),
}
