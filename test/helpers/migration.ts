import {createHash} from 'node:crypto'
import nock from 'nock'
import {deriveResponse} from './derived_responses.js'
import {fakeServers} from './nock_bridge.js'
import {run} from './run.js'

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
 * migration's operator policies.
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
      '/api/extensions': [{javascript: 'shovel.js'}],
      '/api/exchanges': [{vhost: '/', name: 'rmqctl-migrate-marker', type: 'fanout'}],
      ...overrides,
    }
    nock(`http://${name}:15672`)
      .defaultReplyHeaders({vary: 'origin'})
      .persist()
      .get(/^(?!.*whoami%)/)
      .optionally()
      .reply((request: string | {url: string}) => {
        const {pathname, searchParams} = new URL(typeof request === 'string' ? request : request.url, 'http://host')
        if (pathname === '/api/config/effective') return [200, bodies[pathname] ?? '[]', {'content-type': 'text/plain'}]
        if (pathname === '/api/channels/none') return [404, {error: 'Object Not Found', reason: 'Not Found'}]
        const [status, body] =
          pathname in bodies ? [200, bodies[pathname]] : (deriveResponse(bodies, pathname) ?? [200, []])
        if (pathname.startsWith('/api/definitions/')) return [200, {}]
        return [status, searchParams.has('page') ? {items: body, page_count: 1} : body]
      })
      .put(/^\/api\/operator-policies\//)
      .optionally()
      .reply(204)
  }
}

/**
 * Accepts all writes to both clusters, and records their bodies by request, such as `blue DELETE /users/app`.
 *
 * @param onRequest also gets the reads. A returned status replaces the response.
 */
export function recordWrites(onRequest = (_request: string): number | undefined => undefined): Map<string, unknown> {
  const writes = new Map<string, unknown>()
  for (const name of ['blue', 'green'])
    fakeServers.set(`http://${name}:15672`, (method, {pathname}, body) => {
      const request = `${name} ${method} ${pathname.replace('/api', '')}`
      const status = onRequest(request)
      if (status) return [status]
      if (method === 'GET') return undefined
      writes.set(request, body)
      return [204]
    })
  return writes
}

export const runMigrate = (...args: string[]) =>
  run('migrate', ...args, '--from', 'http://guest:s3cret@blue:15672', '--to', 'http://guest:s3cret@green:15672')

/** Returns the name of a shovel user for a virtual host. `digit` stands for the hash of its password. */
export const toShovelUsername = (vhost: string, digit: number) =>
  `rmqctl-migrate-${createHash('sha256').update(vhost).digest('hex').slice(0, 24)}-${String(digit).repeat(24)}`
