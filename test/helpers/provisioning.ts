import {management, mockOverview, mockWhoami} from './management.js'

/**
 * Mocks a broker with the given queues, or without a queue listing if `undefined`. `times` is how often the command
 * reads the live state.
 */
export function mockBroker(queues: object[] | undefined, times = 1, tags = ['administrator'], vhosts?: object[]) {
  management()
    .get('/api/overview')
    .query({columns: 'cluster_name', disable_stats: 'true'})
    .reply(200, {cluster_name: 'mq'})
  mockOverview('4.3.6')
  mockWhoami(tags)
  for (const kind of ['global-parameters', 'parameters']) management().get(`/api/${kind}`).optionally().reply(200, [])
  mockLiveState(queues, times, vhosts)
}

/** Mocks the requests that a command sends each time it reads the live state. */
export function mockLiveState(queues: object[] | undefined, times = 1, vhosts: object[] = [{name: '/'}]) {
  management()
    .get('/api/vhosts')
    .query(({columns}) => String(columns).startsWith('name,description'))
    .times(times)
    .reply(200, vhosts)
  if (!queues) return
  management()
    .get('/api/queues/%2F')
    .query(({columns}) => String(columns).startsWith('name,type,durable'))
    .times(times)
    .reply(200, queues)
}

/** Mocks the requests that a command sends, any number of times, before it replaces or deletes a queue. */
export function mockQueueUsage(queues: object[]) {
  const responses: Record<string, object> = {
    '/queues/%2F': queues,
    '/exchanges/%2F': [{name: ''}],
    '/exchanges/%2F/amq.default': {name: ''},
    '/vhosts': [{name: '/'}],
    '/users/guest/permissions': [{vhost: '/', configure: '.*', write: '.*', read: '.*'}],
  }
  const emptyLists = [
    'bindings/%2F',
    'consumers/%2F',
    'policies/%2F',
    'operator-policies/%2F',
    'connections',
    'channels',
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
