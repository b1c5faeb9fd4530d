import {callApi} from '../broker/api.ts'
import type {Broker, CommandOutcome} from '../broker/index.ts'
import {exportWithRabbitmqctl, runRabbitmqctl} from './tools.ts'

/** The access tests create and modify only these objects. */
export const user = `acc ä/b "c"`
export const vhost = `acc v/ä "1"`
export const [unknownUser, unknownVhost] = ['acc_nobody', 'acc_nowhere']
export const vhostArgs = ['-p', vhost]
export const jsonArgs = ['--formatter', 'json']

const [userSegment, vhostSegment] = [user, vhost].map(encodeURIComponent)

interface Grant {
  user: string
  vhost: string
}

interface User {
  name: string
  limits: object
  tags: string[]
}

const belongsToFixture = (grant: Grant) => grant.user === user || grant.vhost === vhost
const compareAsJson = (a: unknown, b: unknown) => (JSON.stringify(a) < JSON.stringify(b) ? -1 : 1)

/**
 * Manages a virtual host and a user with limits, permissions and metadata. Every change under test starts from this
 * state.
 */
export const createAccessFixture = (broker: Broker) => {
  const send = (method: string, path: string, body?: unknown) => callApi(broker, method, path, body)
  const get = async (path: string) => (await send('GET', path)).body
  const exchanges = ['amq.topic', 'ä/b "c"']

  async function create() {
    await send('PUT', `/vhosts/${vhostSegment}`, {})
    for (const exchange of exchanges)
      await send('PUT', `/exchanges/${vhostSegment}/${encodeURIComponent(exchange)}`, {type: 'topic'})
    await prepare()
  }

  async function prepare() {
    await Promise.all([prepareUser(), prepareVhost()])
  }

  async function prepareUser() {
    await send('DELETE', `/users/${userSegment}`)
    await send('PUT', `/users/${userSegment}`, {password: 's3cret', tags: 'monitoring'})
    await send('PUT', `/user-limits/${userSegment}/max-connections`, {value: 7})
    await send('PUT', `/permissions/${vhostSegment}/${userSegment}`, {configure: '^c', write: '^w', read: '^r'})
    for (const exchange of exchanges) {
      await send('PUT', `/topic-permissions/${vhostSegment}/${userSegment}`, {exchange, write: '^w', read: '^r'})
    }
  }

  async function prepareVhost() {
    const metadata = {description: 'kept', tags: 'one,two', default_queue_type: 'quorum'}
    await send('PUT', `/vhosts/${vhostSegment}`, {...metadata, tracing: false})
    await send('PUT', `/parameters/vhost-limits/${vhostSegment}/limits`, {
      value: {'max-queues': 100, 'max-connections': 50},
    })
    await send('DELETE', `/vhosts/${vhostSegment}/deletion/protection`)
  }

  /** Tags are compared as a set, because 4.x sorts tags sent by rabbitmqctl but not tags sent to the API. */
  async function state() {
    const {permissions, topic_permissions, users, vhosts} = await exportWithRabbitmqctl(broker)
    const {tags, ...metadata} = vhosts.find(({name}: {name: string}) => name === vhost).metadata
    return {
      permissions: permissions.filter(belongsToFixture).sort(compareAsJson),
      topics: topic_permissions.filter(belongsToFixture).sort(compareAsJson),
      userLimits: await get(`/user-limits/${userSegment}`),
      vhostLimits: await get(`/vhost-limits/${vhostSegment}`),
      // An empty set of limits differs from no limits.
      parameters: (await get('/parameters/vhost-limits')).filter(belongsToFixture),
      users: users.flatMap(({name, limits, tags}: User) => (name === user ? [{limits, tags}] : [])),
      vhost: {
        tags: tags.toSorted(),
        ...metadata,
        ...(await get(`/vhosts/${vhostSegment}?columns=protected_from_deletion,tracing`)),
      },
    }
  }

  async function clear() {
    await send('DELETE', `/vhosts/${vhostSegment}/deletion/protection`)
    await send('DELETE', `/vhosts/${vhostSegment}`)
    await send('DELETE', `/users/${userSegment}`)
  }

  return {create, prepare, state, clear}
}

/**
 * Stops a virtual host and calls `restart`. Reconciliation (4.x) is disabled meanwhile, because any node's
 * reconciliation would start the virtual host first.
 */
export async function stopAndRestartVhost(
  broker: Broker,
  vhost: string,
  restart: () => Promise<CommandOutcome>,
): Promise<CommandOutcome> {
  const stopExpression = `rabbit_vhost_sup_sup:stop_and_delete_vhost(<<${[...Buffer.from(vhost)]}>>).`
  await runRabbitmqctl(broker, ['eval', `rpc:multicall(rabbit_vhosts, disable_reconciliation, []), ${stopExpression}`])
  try {
    return await restart()
  } finally {
    await runRabbitmqctl(broker, ['eval', 'rpc:multicall(rabbit_vhosts, enable_reconciliation, []).'])
  }
}
