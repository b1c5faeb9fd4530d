import {management, overview, whoami} from './management.js'

export {definitionsFile} from './definitions_file.js'

/** A broker with these queues, if they matter, which are asked for as often as a command compares. */
export function brokerWith(queues: object[] | undefined, times = 1, tags = ['administrator'], vhosts?: object[]) {
  management()
    .get('/api/overview')
    .query({columns: 'cluster_name', disable_stats: 'true'})
    .reply(200, {cluster_name: 'mq'})
  overview('4.3.6')
  whoami(tags)
  management().get('/api/global-parameters').optionally().reply(200, [])
  comparedWith(queues, times, vhosts)
}

/** What a command asks each time that it compares. */
export function comparedWith(queues: object[] | undefined, times = 1, vhosts: object[] = [{name: '/'}]) {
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

/** What a command asks before it replaces or deletes a queue. */
export function usageOf(queues: object[]) {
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
  management().get('/api/exchanges/%2F/amq.default').optionally().reply(200, {name: ''})
  for (const kind of ['policies', 'operator-policies'])
    management().get(`/api/${kind}/%2F`).times(2).optionally().reply(200, [])
  management()
    .get('/api/queues/%2F')
    .query(({columns}) => String(columns).startsWith('name,type,arguments'))
    .times(2)
    .optionally()
    .reply(200, queues)
  const all = {vhost: '/', configure: '.*', write: '.*', read: '.*'}
  management().get('/api/users/guest/permissions').reply(200, [all])
}

export const classic = (name: string, more = {}) => ({
  name,
  vhost: '/',
  type: 'classic',
  durable: true,
  auto_delete: false,
  exclusive: false,
  arguments: {},
  ...more,
})
