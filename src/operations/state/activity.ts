import * as bindings from '../../client/api/bindings/index.js'
import * as channels from '../../client/api/channels.js'
import * as exchanges from '../../client/api/exchanges/index.js'
import * as environment from '../../client/api/nodes/environment.js'
import * as overview from '../../client/api/overview.js'
import {fetchPolicyRules} from '../../client/api/policies/rules.js'
import * as queues from '../../client/api/queues/index.js'
import type {HttpClient} from '../../client/http/client.js'
import {groupBy} from '../../lib/collections.js'
import type {QueueActivity} from '../../model/behaviour/clients.js'
import type {QueueState} from '../../model/behaviour/settings.js'
import type {PolicyRules} from '../../model/effective_policy.js'
import type {Queue} from '../../model/queue.js'
import {countOf} from '../../model/queue_counts.js'
import type {Binding} from '../../model/topology.js'
import {isPolicyOverride, migrationPrefix} from '../temporary.js'
import * as clients from './clients.js'

/** These map hashes to queues by the order of their bindings, which the API does not report. */
const hashExchangeTypes = ['x-consistent-hash', 'x-modulus-hash']

/**
 * Fetches the activity of the queues of a virtual host, keyed by name: `GET /api/queues/{vhost}`, `/api/consumers/{vhost}`,
 * `/api/connections`, `/api/channels`, and the bindings of hash exchanges. New clients appear within five seconds.
 *
 * @throws StatisticsDisabled (69)
 */
export async function fetchActivity(client: HttpClient, vhost: string): Promise<Map<string, QueueActivity>> {
  const [{rabbitmq_version: version}, liveQueues, receivers, connections, liveChannels, hashBindings] =
    await Promise.all([
      overview.get(client),
      queues.listWithCounts(client, vhost),
      clients.listReceiversByQueue(client, vhost),
      clients.listConnections(client),
      channels.list(client, ['name', 'node', 'connection_details.name', 'global_prefetch_count']),
      listHashBindings(client, vhost),
    ])
  const connectionsByName = new Map(connections.map((connection) => [connection.name, connection]))
  const globalQosConnections = new Set(clients.listWithGlobalPrefetch(version, connections, liveChannels))
  const hashBindingsByQueue = groupBy(hashBindings, ({destination}) => destination)

  const toActivity = (queue: Queue): QueueActivity => {
    const listApplications = (isSelected: (receiver: clients.QueueClient) => boolean) => {
      const names = new Set(
        receivers
          .get(queue.name)
          ?.filter(isSelected)
          .map(({connection}) => connection),
      )
      return clients.groupByApplication([...names].flatMap((name) => connectionsByName.get(name) ?? []))
    }
    return {
      messages: countOf(queue),
      clients: listApplications(() => true),
      globalQosClients: listApplications(
        ({consumer, connection}) => !!consumer && globalQosConnections.has(connection),
      ),
      exclusiveClients: listApplications(({consumer}) => consumer?.exclusive === true),
      pollingClients: listApplications(({consumer}) => !consumer),
      hashExchanges: [...new Set(hashBindingsByQueue.get(queue.name)?.map(({source}) => source))],
    }
  }
  return new Map(liveQueues.map((queue) => [queue.name, toActivity(queue)]))
}

async function listHashBindings(client: HttpClient, vhost: string): Promise<Binding[]> {
  const liveExchanges = await exchanges.list(client, vhost, ['name', 'type'])
  const sources = new Set(liveExchanges.filter(({type}) => hashExchangeTypes.includes(type)).map(({name}) => name))
  if (sources.size === 0) return []
  const allBindings = await bindings.listDeclared(client, vhost, ['source', 'destination', 'destination_type'])
  return allBindings.filter(({source, destination_type: type}) => type === 'queue' && sources.has(source))
}

/**
 * Whether a quorum queue accepts declarations of a classic queue: `GET /api/config/effective`. False if the setting
 * cannot be read.
 */
export async function fetchHasRelaxedChecks(client: HttpClient): Promise<boolean> {
  return (await environment.findSetting(client, 'quorum_relaxed_checks_on_redeclaration')) === true
}

/**
 * Fetches the queues of a virtual host with their policies, keyed by name: `GET /api/queues/{vhost}`,
 * `GET /api/policies/{vhost}` and `GET /api/operator-policies/{vhost}`. The broker reports the policy of a new queue at
 * once, unlike its `effective_policy_definition`.
 */
export async function fetchQueueStates(client: HttpClient, vhost: string): Promise<Map<string, QueueState>> {
  const [liveQueues, rules] = await Promise.all([
    queues.list(client, vhost, ['name', 'type', 'durable', 'auto_delete', 'arguments', 'policy']),
    fetchPolicyRules(client, vhost).then(withoutTemporaryPolicies),
  ])
  return new Map(
    liveQueues.map(({policy, ...queue}) => [queue.name, {queue: policy ? {...queue, policy} : queue, rules}]),
  )
}

/** Omits the policies and operator policies that exist only during a move, a replacement or a migration. */
export const withoutTemporaryPolicies = (rules: PolicyRules): PolicyRules => ({
  ...rules,
  policies: rules.policies.filter(({name}) => !isPolicyOverride(name)),
  operatorPolicies: rules.operatorPolicies.filter(({name}) => !name.startsWith(migrationPrefix)),
})
