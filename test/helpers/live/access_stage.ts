import {api} from '../broker/api.js'
import type {Broker, Outcome} from '../broker/index.js'
import {exportedByTheirs, theirs} from './tools.js'

/** The tests of access create and change only these objects. */
export const user = `acc ä/b "c"`
export const vhost = `acc v/ä "1"`
export const [nobody, nowhere] = ['acc_nobody', 'acc_nowhere']
export const inVhost = ['-p', vhost]
export const json = ['--formatter', 'json']

const [u, v] = [user, vhost].map(encodeURIComponent)

interface Item {
  user: string
  vhost: string
}

interface User {
  name: string
  limits: object
  tags: string[]
}

const isOwn = (item: Item) => item.user === user || item.vhost === vhost
const byText = (a: unknown, b: unknown) => (JSON.stringify(a) < JSON.stringify(b) ? -1 : 1)

/** Creates a virtual host and a user with limits, permissions and metadata. Every change starts from this state. */
export const stage = (broker: Broker) => {
  const send = (method: string, path: string, body?: unknown) => api(broker, method, path, body)
  const get = async (path: string) => (await send('GET', path)).body
  const exchanges = ['amq.topic', 'ä/b "c"']

  async function create() {
    await send('PUT', `/vhosts/${v}`, {})
    for (const each of exchanges) await send('PUT', `/exchanges/${v}/${encodeURIComponent(each)}`, {type: 'topic'})
    await prepare()
  }

  async function prepare() {
    await Promise.all([prepareUser(), prepareVhost()])
  }

  async function prepareUser() {
    await send('DELETE', `/users/${u}`)
    await send('PUT', `/users/${u}`, {password: 's3cret', tags: 'monitoring'})
    await send('PUT', `/user-limits/${u}/max-connections`, {value: 7})
    await send('PUT', `/permissions/${v}/${u}`, {configure: '^c', write: '^w', read: '^r'})
    for (const exchange of exchanges) {
      await send('PUT', `/topic-permissions/${v}/${u}`, {exchange, write: '^w', read: '^r'})
    }
  }

  async function prepareVhost() {
    const metadata = {description: 'kept', tags: 'one,two', default_queue_type: 'quorum'}
    await send('PUT', `/vhosts/${v}`, {...metadata, tracing: false})
    await send('PUT', `/parameters/vhost-limits/${v}/limits`, {value: {'max-queues': 100, 'max-connections': 50}})
    await send('DELETE', `/vhosts/${v}/deletion/protection`)
  }

  /** Tags are compared as a set, because 4.x sorts only the tags that its tool sends, not those that its API gets. */
  async function state() {
    const {permissions, topic_permissions, users, vhosts} = await exportedByTheirs(broker)
    const {tags, ...metadata} = vhosts.find(({name}: {name: string}) => name === vhost).metadata
    return {
      permissions: permissions.filter(isOwn).sort(byText),
      topics: topic_permissions.filter(isOwn).sort(byText),
      userLimits: await get(`/user-limits/${u}`),
      vhostLimits: await get(`/vhost-limits/${v}`),
      // An empty set of limits differs from no limits.
      parameters: (await get('/parameters/vhost-limits')).filter(isOwn),
      users: users.flatMap(({name, limits, tags}: User) => (name === user ? [{limits, tags}] : [])),
      vhost: {
        tags: tags.toSorted(),
        ...metadata,
        ...(await get(`/vhosts/${v}?columns=protected_from_deletion,tracing`)),
      },
    }
  }

  async function clear() {
    await send('DELETE', `/vhosts/${v}/deletion/protection`)
    await send('DELETE', `/vhosts/${v}`)
    await send('DELETE', `/users/${u}`)
  }

  return {create, prepare, state, clear}
}

/** Stops a virtual host and calls `restart`. Meanwhile the reconciliation of 4.x is off, since that of any node would start it first. */
export async function restarted(broker: Broker, vhost: string, restart: () => Promise<Outcome>): Promise<Outcome> {
  const stop = `rabbit_vhost_sup_sup:stop_and_delete_vhost(<<${[...Buffer.from(vhost)]}>>).`
  await theirs(broker, ['eval', `rpc:multicall(rabbit_vhosts, disable_reconciliation, []), ${stop}`])
  try {
    return await restart()
  } finally {
    await theirs(broker, ['eval', 'rpc:multicall(rabbit_vhosts, enable_reconciliation, []).'])
  }
}
