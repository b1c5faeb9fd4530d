import nock from 'nock'
import {toAlarms} from '../../src/client/api/nodes/index.ts'

/** The default URL of rmqctl. */
export const origin = 'http://localhost:15672'

/** Mocks the management API. Every response of a real broker has this header. */
export const management = () => nock(origin).defaultReplyHeaders({vary: 'origin'})

/** Mocks the request for the serving node and its version. */
export const mockOverview = (version = '4.3.6', times = 1) =>
  management()
    .get('/api/overview')
    .query({columns: 'node,rabbitmq_version', disable_stats: 'true'})
    .times(times)
    .reply(200, {node: 'rabbit@one', rabbitmq_version: version})

/** Intercepts the request with which a command finds out that statistics are enabled, on the newest version. */
export const statisticsProbe = () => management().get('/api/nodes').query({columns: 'name,uptime'})

/** Mocks the requests with which a command finds out that statistics are disabled, on the newest version. */
export function mockDisabledStatistics(times = 1): void {
  statisticsProbe()
    .times(times)
    .reply(200, [{name: 'rabbit@one'}])
  management().get('/api/overview').query({columns: 'disable_stats'}).times(times).reply(200, {disable_stats: true})
}

/** Like `mockDisabledStatistics`, for RabbitMQ 4.2 and earlier. */
export const mockRefusedChannelLookup = () =>
  management()
    .get('/api/channels/none')
    .reply(400, {error: 'bad_request', reason: 'Stats in management UI are disabled on this node'})

/** Mocks the search for the consumers of other users, in a virtual host or in all, on a broker without queues. */
export function mockNoHiddenClients(vhost?: string): void {
  for (const resource of ['consumers', 'queues'])
    management()
      .get(vhost === undefined ? `/api/${resource}` : `/api/${resource}/${vhost}`)
      .query(true)
      .optionally()
      .times(2)
      .reply(200, [])
}

/** Mocks the request for the current user's tags. */
export const mockWhoami = (tags: readonly string[] | string) =>
  management().get('/api/whoami').reply(200, {name: 'guest', tags})

/**
 * Mocks the requests that precede the creation of a virtual host: the current user, and a configuration without
 * `default_users`.
 */
export function mockVhostCreationChecks() {
  mockWhoami(['administrator'])
  management().get('/api/config/effective').reply(200, '[{rabbit,[]}]', {'content-type': 'text/plain'})
}

/** Mocks the read of the permissions that the API grants the creator of a virtual host, and intercepts their removal. */
export function interceptGrantRemoval(vhostSegment: string) {
  const path = `/api/permissions/${vhostSegment}/guest`
  return management().get(path).reply(200, {configure: '.*', write: '.*', read: '.*'}).delete(path)
}

/** Mocks the request with which an empty list finds that its virtual host exists. */
export const mockExistingVhost = (segment = 'orders') =>
  management().get(`/api/vhosts/${segment}`).query({disable_stats: 'true'}).reply(200, {})

/** Mocks the requests with which an empty list finds that `orders` does not exist. @returns the warning */
export function mockMissingVhost(): string {
  management().get('/api/vhosts/orders').query({disable_stats: 'true'}).reply(404, notFound)
  management().get('/api/vhosts').query({columns: 'name', disable_stats: 'true'}).reply(200, [])
  return "Virtual host 'orders' does not exist\n"
}

/** The body of RabbitMQ's 404. */
export const notFound = {error: 'Object Not Found', reason: 'Not Found'}

/** A name with characters that are special in paths, URLs and JSON, and its encoded path segment. */
export const specialChars = {name: 'ä/b "c" #1?&%2F', segment: '%C3%A4%2Fb%20%22c%22%20%231%3F%26%252F'}

/** The listeners of two nodes. */
const defaultListeners = [
  {node: 'rabbit@one', protocol: 'amqp', ip_address: '::', port: 5672},
  {node: 'rabbit@one', protocol: 'clustering', ip_address: '::', port: 25672},
  {node: 'rabbit@one', protocol: 'http', ip_address: '127.0.0.1', port: 15672},
  {node: 'rabbit@two', protocol: 'clustering', ip_address: '::', port: 25672},
  {node: 'rabbit@two', protocol: 'mqtt', ip_address: '::', port: 1883},
]

/** @param listeners the listeners, or `hidden` for a user who may not see them */
export const mockListeners = (listeners: object[] | 'hidden' = defaultListeners) =>
  management()
    .get('/api/overview')
    .query({columns: 'listeners.node,listeners.protocol,listeners.ip_address,listeners.port'})
    .reply(200, listeners === 'hidden' ? {} : {listeners})

/** Mocks the health check for a listener of the serving node. @param active its ports or protocols */
export const mockListenerCheck = (field: 'port' | 'protocol', active: readonly (string | number)[]) =>
  management()
    .get(new RegExp(`^/api/health/checks/${field}-listener/\\w+$`))
    .reply((request: Request) =>
      active.some((value) => request.url.endsWith(`/${value}`))
        ? [200, {status: 'ok'}]
        : [503, {status: 'failed', reason: 'No active listener', [`${field}s`]: active}],
    )

/** Mocks the request for the cluster's nodes and whether each is running. */
export const mockNodes = (runningByName: Record<string, boolean>, columns = 'name,running') =>
  management()
    .get('/api/nodes')
    .query({columns, ...(/^name(,running)?$/.test(columns) && {disable_stats: 'true'})})
    .reply(
      200,
      Object.entries(runningByName).map(([name, running]) => ({name, ...(columns.includes('running') && {running})})),
    )

/** Mocks the request for a queue's fields, such as its type. `queue` is the end of the path: `{vhost}/{name}`. */
export const mockQueueLookup = (queue: string, fields: object) =>
  management()
    .get(`/api/queues/${queue}`)
    .query({columns: 'vhost,name,type,members', disable_stats: 'true', enable_queue_totals: 'true'})
    .reply(200, fields)

/** Mocks the request for connections with their statistics. @param columns those that the command needs */
export const mockConnections = (columns?: string) =>
  management()
    .get('/api/connections')
    .query((query) =>
      columns
        ? query.columns === [...new Set(`${columns},protocol,name,node`.split(','))].join()
        : !query.disable_stats,
    )

/** Mocks the health check for alarms. @param nodes with `mem_alarm` and `disk_free_alarm` */
export function mockAlarms(nodes: readonly {name: string; mem_alarm?: boolean; disk_free_alarm?: boolean}[]) {
  const alarms = nodes.flatMap(toAlarms)
  if (alarms.length > 0)
    management().get('/api/health/checks/alarms').reply(503, {status: 'failed', reason: 'There are alarms', alarms})
}

/**
 * Mocks the requests for a queue that does not exist: the queue, and then its default exchange, or before 3.13 a listing.
 *
 * @param vhostStatus 404 if the virtual host is missing or hidden too
 */
export function mockMissingQueue(vhost: string, name: string, vhostStatus = 200): void {
  const api = management().persist()
  api.get(`/api/queues/${vhost}/${name}`).query(true).optionally().reply(404, notFound)
  for (const [path, body] of [
    [`/api/exchanges/${vhost}/amq.default`, {name: ''}],
    [`/api/queues/${vhost}`, {items: []}],
  ] as const)
    api
      .get(path)
      .query(true)
      .optionally()
      .reply(vhostStatus, vhostStatus === 200 ? body : notFound)
}

/** Mocks the entry of `guest` in a virtual host, however often it is read. */
export const mockOwnEntry = (patterns: object, segment = 'orders') =>
  management()
    .persist()
    .get(`/api/permissions/${segment}/guest`)
    .reply(200, {configure: '^$', write: '^$', read: '^$', ...patterns})

/** Mocks a gateway that refuses to create a temporary user for `guest`, who has no entry in a virtual host. */
export function mockUnwritableUsers(segment = 'orders') {
  const api = management().persist()
  api.get('/api/users/guest').optionally().reply(200, {name: 'guest'})
  api.get('/api/users/guest/topic-permissions').optionally().reply(200, [])
  api.get(`/api/vhosts/${segment}`).query({disable_stats: 'true'}).optionally().reply(200, {})
  api.get(`/api/permissions/${segment}/guest`).reply(404, notFound)
  return api.put(/^\/api\/users\/rmqctl-user-/).reply(403)
}

/** The last line of a refusal for an administrator's missing permission in the virtual host `orders`. */
export const grantAdvice = (patterns = "'^$' '^$' '^$'") =>
  `To grant the permissions that this needs, run: rmqctl set_permissions -p orders guest ${patterns}\n`

/** The same for any other user. */
export const fullGrantAdvice =
  "To grant all permissions in the virtual host as an administrator, run: rmqctl set_permissions -p orders guest '.*' '.*' '.*'\n"

/** The error for a user without the monitoring tag who has no permissions in the virtual host `orders`. */
export const hiddenVhostError = `Error: virtual host 'orders' does not exist, or user 'guest' has no access to it.\n${fullGrantAdvice}`
