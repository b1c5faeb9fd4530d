import {createHash} from 'node:crypto'
import nock from 'nock'
import {deriveResponse} from './derived_responses.ts'
import {hasDefaultMock} from './network.ts'
import {type FakeReply, fakeServers} from './nock_bridge.ts'
import {run} from './run.ts'

/**
 * Creates a migration's shovel parameter, as stored on the new cluster. `destination` is the cluster that receives the
 * messages.
 */
export function createMigrationShovel(queue: string, destination: 'old' | 'new') {
  const [localUri, remoteUri] = ['amqp:///%2F', 'amqp://guest:s3cret@blue:5672/%2F']
  const [sourceUri, destinationUri] = destination === 'old' ? [localUri, remoteUri] : [remoteUri, localUri]
  const value = {
    'ack-mode': 'on-confirm',
    'src-protocol': 'amqp091',
    'dest-protocol': 'amqp091',
    'src-delete-after': 'never',
    'src-prefetch-count': 100,
    'src-uri': sourceUri,
    'src-queue': queue,
    'dest-uri': destinationUri,
    'dest-exchange': `${queue}.rmqctl`,
  }
  return {vhost: '/', component: 'shovel', name: `rmqctl-migrate-${queue}`, value}
}

/**
 * Mocks the GET responses of both clusters by path; any other path returns the matching part of
 * a listing, or an empty list. Both accept writes of a
 * migration's operator policies. A nock mock with the same literal path takes precedence.
 */
export function mockClusters(responses: Record<'blue' | 'green', Record<string, unknown>>) {
  for (const [name, overrides] of Object.entries(responses)) {
    const bodies: Record<string, unknown> = {
      '/api/whoami': {name: 'guest', tags: ['administrator']},
      '/api/overview': {
        cluster_name: name,
        rabbitmq_version: '4.0.5',
        node: `rabbit@${name}`,
        exchange_types: [],
        listeners: [{node: `rabbit@${name}`, protocol: 'amqp', port: 5672}],
      },
      '/api/permissions/%2F/guest': {vhost: '/', user: 'guest', configure: '.*', write: '.*', read: '.*'},
      '/api/extensions': [{javascript: 'shovel.js'}],
      '/api/exchanges': [{vhost: '/', name: 'rmqctl-migrate-marker', type: 'fanout'}],
      ...overrides,
    }
    const origin = `http://${name}:15672`
    const earlier = fakeServers.get(origin)
    fakeServers.set(origin, (method, url, body) => earlier?.(method, url, body) ?? replyFrom(bodies, method, url))
  }
}

function replyFrom(bodies: Record<string, unknown>, method: string, url: URL): FakeReply | undefined {
  const {pathname, searchParams} = url
  if (nock.activeMocks().includes(`${method} ${url.origin}${pathname}`)) return undefined
  if (method === 'PUT' && pathname.startsWith('/api/operator-policies/')) return [204]
  if (method !== 'GET' || hasDefaultMock(url)) return undefined
  if (pathname === '/api/config/effective') return [200, Buffer.from(String(bodies[pathname] ?? '[]'))]
  if (pathname === '/api/channels/none') return [404, {error: 'Object Not Found', reason: 'Not Found'}]
  if (pathname.startsWith('/api/definitions/')) return [200, {}]
  const [status, body] =
    bodies[pathname] !== undefined ? [200, bodies[pathname]] : (deriveResponse(bodies, pathname) ?? [200, []])
  return [status, searchParams.has('page') ? {items: body, page_count: 1} : (body as object)]
}

/**
 * Accepts all writes to both clusters, and records their bodies by request, such as `blue DELETE /users/app`.
 *
 * @param onRequest also gets the reads. A returned status replaces the response.
 */
export function recordWrites(onRequest = (_request: string): number | undefined => undefined): Map<string, unknown> {
  const writes = new Map<string, unknown>()
  for (const name of ['blue', 'green']) {
    const origin = `http://${name}:15672`
    const earlier = fakeServers.get(origin)
    fakeServers.set(origin, (method, url, body) => {
      const request = `${name} ${method} ${url.pathname.replace('/api', '')}`
      const status = onRequest(request)
      if (status) return [status]
      if (method === 'GET') return earlier?.(method, url, body)
      writes.set(request, body)
      return [204]
    })
  }
  return writes
}

export const runMigrate = (...args: string[]) =>
  run('migrate', ...args, '--from', 'http://guest:s3cret@blue:15672', '--to', 'http://guest:s3cret@green:15672')

/** Returns the name of a shovel user for a virtual host. `digit` stands for the hash of its password. */
export const toShovelUsername = (vhost: string, digit: number) =>
  `rmqctl-migrate-${createHash('sha256').update(vhost).digest('hex').slice(0, 24)}-${String(digit).repeat(24)}`
