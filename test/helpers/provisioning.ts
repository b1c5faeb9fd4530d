import {deriveResponse} from './derived_responses.ts'
import {management, mockOverview, mockWhoami} from './management.ts'

/**
 * Mocks a broker with the given queues, or without a queue listing if `undefined`.
 */
export function mockBroker(queues: object[] | undefined, vhosts?: object[]) {
  management()
    .get('/api/overview')
    .query({columns: 'cluster_name', disable_stats: 'true'})
    .reply(200, {cluster_name: 'mq'})
  mockOverview('4.3.6')
  mockWhoami(['administrator'])
  for (const kind of ['global-parameters', 'parameters/shovel'])
    management().get(`/api/${kind}`).optionally().reply(200, [])
  mockLiveState(queues, vhosts)
}

/** Mocks the requests that a command sends each time it reads the live state, as listings or object by object. */
function mockLiveState(queues: object[] | undefined, vhosts: object[] = [{name: '/'}]) {
  const listings = {'/api/vhosts': vhosts, '/api/queues/%2F': queues}
  const api = () => management().persist()
  api().get('/api/vhosts').query(true).optionally().reply(200, vhosts)
  api()
    .get(/^\/api\/(vhosts|queues\/%2F)\/[^/]+$/)
    .optionally()
    .reply((request: Request) => deriveResponse(listings, new URL(request.url).pathname) ?? [500])
  if (!queues) return
  api()
    .get('/api/queues/%2F')
    .query(({page}) => page !== undefined)
    .optionally()
    .reply(200, {items: []})
  api()
    .get('/api/queues/%2F')
    .query(({columns}) => String(columns).endsWith('exclusive,arguments'))
    .optionally()
    .reply(200, queues)
}

/** Mocks the requests that a command sends, any number of times, before it replaces or deletes a queue. */
export function mockQueueUsage(queues: object[]) {
  const responses: Record<string, object> = {
    '/queues/%2F': queues,
    '/exchanges/%2F': [{name: ''}],
    '/exchanges/%2F/amq.default': {name: ''},
    '/vhosts': [{name: '/'}],
    '/permissions/%2F/guest': {vhost: '/', configure: '.*', write: '.*', read: '.*'},
  }
  const emptyLists = [
    'bindings/%2F',
    'consumers/%2F',
    'vhost-limits/%2F',
    'policies/%2F',
    'operator-policies/%2F',
    'parameters/shovel',
    'connections',
    'vhosts/%2F/connections',
    'vhosts/%2F/channels',
    'vhosts/%2F/permissions',
  ]
  for (const path of [...emptyLists, 'global-parameters']) responses[`/${path}`] = []
  for (const [path, body] of Object.entries(responses))
    management().persist().get(`/api${path}`).query(true).optionally().reply(200, body)
  management()
    .get('/api/overview')
    .query({columns: 'rates_mode', disable_stats: 'true'})
    .optionally()
    .reply(200, {rates_mode: 'basic'})
  management().get('/api/config/effective').optionally().reply(200, '[]', {'content-type': 'text/plain'})
}

export const createClassicQueue = (name: string, overrides = {}) => ({
  name,
  vhost: '/',
  type: 'classic',
  durable: true,
  auto_delete: false,
  exclusive: false,
  arguments: {},
  ...overrides,
})
