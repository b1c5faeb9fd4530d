import {unescape as percentDecode} from 'node:querystring'
import {listUris, parseUri} from '../../lib/amqp_uri.ts'
import {escapePattern} from '../../lib/text.ts'
import type {HttpRequest} from './endpoint.ts'

export const accessKinds = ['configure', 'write', 'read'] as const

/** A permission that a command needs. `pattern` matches whole names of queues and exchanges, and has no anchors. */
export interface Need {
  access: (typeof accessKinds)[number]
  pattern: string
  /** The object at hand, if it is known. */
  name?: string
}

/** What a request needs in one virtual host. Without `needs`, an entry without rights is enough. */
export interface VhostNeeds {
  vhost: string
  needs: Need[]
}

/** Returns the need for one right on one queue or exchange. rmqctl's own have other names in the next run. */
export function toNeed(access: Need['access'], name: string): Need {
  return {access, pattern: name.startsWith('rmqctl-') ? 'rmqctl-.*' : escapePattern(name), name}
}

/** Returns the needs for all three rights on the names that match a pattern. */
export const needAll = (pattern: string): Need[] => accessKinds.map((access) => ({access, pattern}))

/** What a command needs for rmqctl's temporary objects and lasting exchanges. */
export const ownObjectNeeds = needAll('rmqctl-.*|.*\\.rmqctl')

/** The requests that need an entry, mostly because the broker performs them as an AMQP client would. The first group is the virtual host. */
const routes: readonly [RegExp, (...names: string[]) => Need[]][] = [
  [/^(?:PUT|DELETE) \/api\/(?:queues|exchanges)\/([^/]+)\/([^/]+)$/, (name) => [toNeed('configure', name)]],
  [/^\w+ \/api\/(?:queues|stream)\/([^/]+)\/([^/]+)\/(?:contents|get|tracking)$/, (name) => [toNeed('read', name)]],
  [/^POST \/api\/exchanges\/([^/]+)\/([^/]+)\/publish$/, (name) => [toNeed('write', name)]],
  [
    /^(?:POST|DELETE) \/api\/bindings\/([^/]+)\/e\/([^/]+)\/[qe]\/([^/]+)/,
    (source, destination) => [toNeed('read', source), toNeed('write', destination)],
  ],
  [/^\w+ \/api\/stream\/super-streams\/([^/]+)\/([^/]+)$/, (name) => needAll(`${escapePattern(name)}(-.*)?`)],
  [/^DELETE \/api\/shovels\/vhost\/([^/]+)\/[^/]+\/restart$/, () => []],
  [/^GET \/api\/aliveness-test\/([^/]+)$/, () => needAll('aliveness-test|amq\\.default')],
]

/** Lists the permissions that a request needs even from an administrator (rabbit_mgmt_util.erl, rabbit_shovel_util.erl). */
export function listNeeds({method, path, body}: HttpRequest): VhostNeeds[] {
  const line = `${method} ${path.replace(/\?.*/, '')}`
  if (line.startsWith('PUT /api/parameters/shovel/')) {
    const locations = listUris(JSON.parse(body || '{}')).flatMap(({uri}) => parseUri(uri) ?? [])
    return locations.filter(({address}) => address === '').map(({vhost}) => ({vhost, needs: []}))
  }
  return routes.flatMap(([route, toNeeds]) => {
    const [vhost, ...names] = route.exec(line)?.slice(1).map(percentDecode) ?? []
    if (vhost === undefined) return []
    const [, exchange] =
      /"(?:x-dead-letter|alternate)-exchange": ?"([^"\\]*)"/.exec(method === 'PUT' ? `${body}` : '') ?? []
    const forwarding =
      exchange === undefined ? [] : [toNeed('read', `${names[0]}`), toNeed('write', exchange || 'amq.default')]
    return {vhost, needs: [...toNeeds(...names), ...forwarding]}
  })
}
