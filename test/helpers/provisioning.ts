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

/** Mocks the requests that a command sends before it replaces or deletes a queue. */
export function mockQueueUsage(queues: object[]) {
  management()
    .get('/api/queues/%2F')
    .query(({columns}) => String(columns).startsWith('name,type,messages'))
    .reply(200, queues)
  management().get('/api/consumers/%2F').query({columns: 'queue.name'}).reply(200, [])
  management()
    .get('/api/exchanges/%2F')
    .query({columns: 'name', disable_stats: 'true'})
    .reply(200, [{name: ''}])
  management().get('/api/consumers/%2F').query({columns: 'queue.name,channel_details'}).optionally().reply(200, [])
  management().get('/api/channels').query(true).optionally().reply(200, [])
  management().get('/api/global-parameters').optionally().reply(200, [])
  management().get('/api/exchanges/%2F/amq.default').optionally().reply(200, {name: ''})
  for (const kind of ['policies', 'operator-policies'])
    management().get(`/api/${kind}/%2F`).times(2).optionally().reply(200, [])
  management()
    .get('/api/queues/%2F')
    .query(({columns}) => String(columns).startsWith('name,type,arguments'))
    .times(2)
    .optionally()
    .reply(200, queues)
  const fullPermissions = {vhost: '/', configure: '.*', write: '.*', read: '.*'}
  management().get('/api/users/guest/permissions').reply(200, [fullPermissions])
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
