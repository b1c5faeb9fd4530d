import {isTemporary, isTemporaryUser} from '../../src/client/api/permissions/marker.ts'
import {type ExchangeTopology, findLastingExchanges} from '../../src/model/lasting_exchanges.ts'
import type {Broker} from '../helpers/broker/index.ts'
import {meetsMinVersion} from '../helpers/broker/versions.ts'
import {sendRequest} from '../helpers/live/requests.ts'
import type {QueuePlan, RoundPlan} from './plan.ts'

type Arguments = Record<string, unknown>

/** The objects of one virtual host and its user, in the format of a definitions file. */
export interface Definitions {
  queues: {name: string; type: string; arguments: Arguments}[]
  exchanges: {name: string; type: string}[]
  bindings: {source: string; destination: string; destination_type: string; routing_key: string}[]
  policies: {name: string; pattern: string; 'apply-to': string; definition: Arguments}[]
  permissions: {user: string; configure: string; write: string; read: string}[]
  topic_permissions: {user: string; exchange: string; write: string; read: string}[]
  users: {name: string; limits: Record<string, number>}[]
}

export const password = 's3cret'

export const bind = (source: string, destination: string, key = destination, type = 'queue') => ({
  source,
  destination,
  destination_type: type,
  routing_key: key,
})

export const defineQueue = ({name, type}: Pick<QueuePlan, 'name' | 'type'>, args: Arguments = {}) => ({
  name,
  type: type === 'quorum' ? 'quorum' : 'classic',
  arguments: args,
})

/** Defines the planned topology, for an application that logs in as `user`. Nobody publishes to the exchange `audit`. */
export function defineTopology({queues, exchangeType}: RoundPlan, user: string, version: string): Definitions {
  const mirrored = meetsMinVersion('4.0', version) ? [] : queues.filter(({type}) => type === 'mirrored')
  return {
    queues: queues.map((queue) => defineQueue(queue)),
    exchanges: [
      {name: 'ingress', type: 'fanout'},
      {name: 'events', type: exchangeType},
      {name: 'audit', type: 'topic'},
    ],
    bindings: [
      bind('ingress', 'events', '', 'exchange'),
      ...queues.flatMap(({name}) => [bind('events', name), bind('audit', name, `${name}.#`)]),
    ],
    policies: mirrored.map(({name}) => ({
      name: `mirror-${name}`,
      pattern: `^${name}$`,
      'apply-to': 'queues',
      definition: {'ha-mode': 'all'},
    })),
    permissions: [
      {user: 'guest', configure: '.*', write: '.*', read: '.*'},
      {user, configure: '^q', write: '.*', read: '^q'},
    ],
    topic_permissions: [{user, exchange: 'audit', write: '^q', read: '^q'}],
    users: [{name: user, limits: {'max-connections': 100, 'max-channels': 200}}],
  }
}

/** Creates a virtual host with its definitions, without rmqctl. `findNode` returns the node for a queue. */
export async function createTopology(
  broker: Broker,
  vhost: string,
  definitions: Definitions,
  findNode: (queue: string) => Broker,
): Promise<void> {
  const put = (path: string, body: object) => sendRequest(broker, 'PUT', path, body)
  await put(`/vhosts/${vhost}`, {})
  for (const {name, limits} of definitions.users) {
    await put(`/users/${name}`, {password, tags: ''})
    for (const [limit, value] of Object.entries(limits)) await put(`/user-limits/${name}/${limit}`, {value})
  }
  for (const {user, ...patterns} of definitions.permissions) await put(`/permissions/${vhost}/${user}`, patterns)
  for (const {name, ...policy} of definitions.policies) await put(`/policies/${vhost}/${name}`, policy)
  for (const {name, type} of definitions.exchanges) await put(`/exchanges/${vhost}/${name}`, {type, durable: true})
  for (const {user, ...patterns} of definitions.topic_permissions)
    await put(`/topic-permissions/${vhost}/${user}`, patterns)
  for (const {name, type, arguments: args} of definitions.queues) {
    const queue = {durable: true, node: findNode(name).node, arguments: {'x-queue-type': type, ...args}}
    await put(`/queues/${vhost}/${name}`, queue)
  }
  for (const {source, destination, destination_type: type, routing_key} of definitions.bindings)
    await sendRequest(broker, 'POST', `/bindings/${vhost}/e/${source}/${type[0]}/${destination}`, {routing_key})
}

const list = (broker: Broker, path: string) => sendRequest(broker, 'GET', `${path}?disable_stats=true`)

/** Reads the definitions of a virtual host and the limits of `user`, without predeclared and lasting exchanges. */
export async function fetchDefinitions(broker: Broker, vhost: string, user: string): Promise<Definitions> {
  const listInVhost = async (path: string) =>
    (await list(broker, path)).filter((item: {vhost: string}) => item.vhost === vhost)
  const exchanges: Definitions['exchanges'] = await listInVhost('/exchanges')
  const bindings: Definitions['bindings'] = await listInVhost('/bindings')
  const limits: {user: string; value: Record<string, number>}[] = await list(broker, '/user-limits')
  const lasting = findLastingExchanges({exchanges, bindings} as ExchangeTopology)
  return {
    queues: await listInVhost('/queues'),
    exchanges: exchanges.filter(({name}) => name !== '' && !name.startsWith('amq.') && !lasting.has(name)),
    bindings: bindings.filter(({source}) => source !== '' && !lasting.has(source)),
    policies: await listInVhost('/policies'),
    permissions: (await listInVhost('/permissions')).filter((grant: object) => !isTemporary(grant)),
    topic_permissions: await listInVhost('/topic-permissions'),
    users: limits.filter((item) => item.user === user).map(({value}) => ({name: user, limits: value})),
  }
}

const namedObjects = 'vhosts users queues exchanges policies operator-policies parameters global-parameters'.split(' ')

/** Lists the objects of a whole cluster that are named `rmqctl-*` but no temporary users, and all shovels, since no topology has one. */
export async function findLeftovers(broker: Broker): Promise<string[]> {
  const leftovers: string[] = []
  for (const kind of namedObjects)
    for (const {name, component} of await list(broker, `/${kind}`))
      if ((name.startsWith('rmqctl-') && !isTemporaryUser(name)) || component === 'shovel')
        leftovers.push(`left over in /${kind}: ${name}`)
  return leftovers
}

export const listTemporaryUsers = async (broker: Broker): Promise<string[]> =>
  (await list(broker, '/users')).map(({name}: {name: string}) => name).filter(isTemporaryUser)
