import type {Alarm} from '../../../client/api/health.ts'
import {lacksStatistics, type MonitoredNode} from '../../../client/api/nodes/index.ts'
import {statisticsDisabledReason} from '../../../lib/errors.ts'
import {formatSize} from '../../../lib/numbers.ts'
import {traceExchange} from '../../messages/trace/sources.ts'
import {healthRule, warningRule} from '../cluster_view.ts'
import {type RuleFinding, vhostSubject} from '../finding.ts'
import {isBlocked} from './clients.ts'

export const alarmRule = healthRule('alarm', 'blocked', (cluster) =>
  cluster.snapshot.alarms.map(({node, resource}) => {
    const nodeStats = cluster.snapshot.nodes.find(({name}) => name === node)
    const blockedConnections = cluster.snapshot.connections.filter(isBlocked)
    return {
      objects: [{kind: 'node', name: node}],
      message: `has a ${resource} alarm${formatResourceUsage(resource, nodeStats)}, so publishers are blocked on all nodes`,
      clients: cluster.findApplications(blockedConnections.map(({name}) => name)),
      command:
        resource === 'memory'
          ? ['diagnostics', 'memory_breakdown', '-n', node]
          : 'list_queues --all-vhosts --sort message_bytes --reverse --limit 10 vhost name message_bytes'.split(' '),
    }
  }),
)

/** Formats the usage and the limit behind an alarm, or `''` if the node statistics, which lag behind alarms, lack them. */
function formatResourceUsage(resource: Alarm['resource'], node?: MonitoredNode): string {
  const {mem_used: used, mem_limit: memoryLimit, disk_free: free, disk_free_limit: diskFreeLimit} = node ?? {}
  if (resource === 'memory' && used !== undefined && memoryLimit !== undefined)
    return ` (${formatSize(used)} used, ${formatSize(memoryLimit)} allowed)`
  if (resource === 'disk' && free !== undefined && diskFreeLimit !== undefined)
    return ` (${formatSize(free)} free, ${formatSize(diskFreeLimit)} needed)`
  return ''
}

export const nodeDownRule = healthRule('node-down', 'down', ({snapshot}) =>
  snapshot.nodes
    .filter(({running}) => running === false)
    .map(({name}) => ({objects: [{kind: 'node', name}], message: 'is down', command: ['cluster_status']})),
)

/** Reports drained nodes. It only warns, because draining is deliberate, and `queue-down` reports the affected queues. */
export const maintenanceRule = warningRule('maintenance', 'down', ({snapshot}) =>
  snapshot.nodes
    .filter(({running, being_drained: isDrained}) => running && isDrained)
    .map(({name}) => ({
      objects: [{kind: 'node', name}],
      message: 'is drained (in maintenance mode), so it accepts no clients and its quorum queue members are stopped',
      command: ['upgrade', 'revive', '-n', name],
    })),
)

/** Reports tracing that nobody reads. The queue of a killed `trace_tail` stays bound until it expires, after a minute. */
export const idleTracingRule = healthRule('idle-tracing', 'leak', (cluster) =>
  (cluster.snapshot.idlyTracedVhosts ?? []).flatMap((vhost) => {
    const {routing} = cluster.state(vhost)
    // The virtual host is not in this snapshot, or a queue that is down may be bound.
    if (!routing.findExchange(traceExchange) || routing.queuesWithUnknownBindings.length > 0) return []
    const message = `has tracing on, which slows the broker down, but nothing is bound to ${traceExchange}: turn it off`
    return {objects: [vhostSubject(vhost)], message, command: ['trace_off', '-p', vhost]}
  }),
)

export const mixedVersionsRule = healthRule('mixed-versions', 'version', ({nodeVersions, hasMixedVersions}) => {
  if (!hasMixedVersions) return []
  const versions = nodeVersions.map(({name, version}) => `${version} on ${name}`).join(', ')
  const message = `The nodes run different versions (${versions}): finish the upgrade`
  return [{objects: [], message, command: ['cluster_status']}]
})

export const noStatisticsRule = healthRule('no-statistics', 'unknown', ({snapshot}) => {
  if (snapshot.lacksStatistics) {
    const message = `Consumers, clients, rates, byte limits and network partitions were not checked: ${statisticsDisabledReason}`
    return [{objects: [], message}]
  }
  const findings = snapshot.nodes.filter(lacksStatistics).map(
    ({name}): RuleFinding => ({
      objects: [{kind: 'node', name}],
      message:
        'reports no statistics, so its version, clients and network partitions were not checked: make sure that rabbitmq_management_agent runs on it',
    }),
  )
  if (snapshot.lacksRates)
    findings.push({objects: [], message: 'Message rates were not checked, because management.rates_mode is none'})
  return findings
})

export const partitionRule = healthRule('network-partition', 'down', ({snapshot}) =>
  snapshot.nodes
    .filter(({partitions}) => partitions && partitions.length > 0)
    .map(({name, partitions}) => ({
      objects: [{kind: 'node', name}],
      message: `reports a network partition: it cannot reach ${partitions?.join(', ')}`,
      command: ['cluster_status'],
    })),
)

/** The fraction of file descriptors or Erlang processes in use at which a node is about to run out of them. */
const usageThreshold = 0.9

/** Each connection takes a file descriptor and several Erlang processes. */
const createNodeLimitRule = (name: string, field: 'fd' | 'proc', noun: string) =>
  healthRule(name, 'limit', ({snapshot}) =>
    snapshot.nodes.flatMap((node) => {
      const [used = 0, total = 0] = [node[`${field}_used`], node[`${field}_total`]]
      if (total === 0 || used < total * usageThreshold) return []
      return {
        objects: [{kind: 'node', name: node.name}],
        message: `uses ${used} of ${total} ${noun}, and may soon refuse connections`,
        command: ['list_connections', 'user', 'user_provided_name', 'peer_host', 'channels'],
      }
    }),
  )

export const fileDescriptorsRule = createNodeLimitRule('file-descriptors', 'fd', 'file descriptors')

export const erlangProcessesRule = createNodeLimitRule('erlang-processes', 'proc', 'Erlang processes')
