import nock from 'nock'

/** The default URL of rmqctl. */
export const origin = 'http://localhost:15672'

/** Mocks the management API. Every answer of a real one has this header. */
export const management = () => nock(origin).defaultReplyHeaders({vary: 'origin'})

/** Mocks the request for the answering node and its release. */
export const overview = (release = '4.3.6', times = 1) =>
  management()
    .get('/api/overview')
    .query({columns: 'node,rabbitmq_version', disable_stats: 'true'})
    .times(times)
    .reply(200, {node: 'rabbit@one', rabbitmq_version: release})

/** Mocks the request for the tags of the user. */
export const whoami = (tags: readonly string[] | string) =>
  management().get('/api/whoami').reply(200, {name: 'guest', tags})

/** Mocks the requests that precede the creation of a virtual host: the caller, and a configuration without `default_users`. */
export function vhostCreator() {
  whoami(['administrator'])
  management().get('/api/config/effective').reply(200, '[{rabbit,[]}]', {'content-type': 'text/plain'})
}

/** The body of RabbitMQ's 404. */
export const notFound = {error: 'Object Not Found', reason: 'Not Found'}

/** A name with characters that are special in a path, a URL and JSON, and its path segment. */
export const awkward = {name: 'ä/b "c" #1?&%2F', segment: '%C3%A4%2Fb%20%22c%22%20%231%3F%26%252F'}

/** The listeners of two nodes. */
export const listeners = [
  {node: 'rabbit@one', protocol: 'amqp', ip_address: '::', port: 5672},
  {node: 'rabbit@one', protocol: 'clustering', ip_address: '::', port: 25672},
  {node: 'rabbit@one', protocol: 'http', ip_address: '127.0.0.1', port: 15672},
  {node: 'rabbit@two', protocol: 'clustering', ip_address: '::', port: 25672},
  {node: 'rabbit@two', protocol: 'mqtt', ip_address: '::', port: 1883},
]

/** @param all the listeners, or `hidden` for a user who may not see them */
export const listening = (all: object[] | 'hidden' = listeners) =>
  management()
    .get('/api/overview')
    .query({columns: 'listeners.node,listeners.protocol,listeners.ip_address,listeners.port'})
    .reply(200, all === 'hidden' ? {} : {listeners: all})

/** Mocks the request for the nodes of the cluster, with whether each runs. */
export const nodes = (all: Record<string, boolean>, columns = 'name,running') =>
  management()
    .get('/api/nodes')
    .query({columns, ...(/^name(,running)?$/.test(columns) && {disable_stats: 'true'})})
    .reply(
      200,
      Object.entries(all).map(([name, running]) => ({name, ...(columns.includes('running') && {running})})),
    )

/** Mocks the request for fields of a queue, such as its type. `queue` is the end of the path. */
export const queueFound = (queue: string, members: object) =>
  management()
    .get(`/api/queues/${queue}`)
    .query({columns: 'vhost,name,type,members', disable_stats: 'true', enable_queue_totals: 'true'})
    .reply(200, members)
