import {HttpError, ignoreError, ToolError, UnsupportedFeature} from '../../lib/errors.ts'
import {formatList} from '../../lib/text.ts'
import type {HttpClient} from '../http/client.ts'
import {isAddressable, path} from '../http/path.ts'
import * as nodes from './nodes/index.ts'
import {listHiddenVhosts} from './session/access.ts'
import * as session from './session/index.ts'
import {nodeSupports} from './versions.ts'
import * as vhosts from './vhosts/index.ts'

export type Alarm = nodes.NodeAlarm

/** rabbitmqctl's names for the resources of alarms, keyed by the API's names where the two differ. */
const resourceNames: Readonly<Record<string, Alarm['resource']>> = {'disk space': 'disk'}

const readAlarms = ({passed, alarms}: HealthCheckResult): Alarm[] =>
  passed ? [] : alarms.map(({node, resource}) => ({node, resource: resourceNames[resource] ?? resource}))

/** A queue, a stream or, from 3.12 on, another replicated component that would be at risk if the node stopped. */
export interface CriticalQueue {
  readable_name: string
  name: string
  virtual_host: string
  type: string
}

/** The expiry dates (UTC) of the certificates in a file, or an error. The hour may have only one digit. */
export type CertificateExpiry = readonly (string | {error: string})[] | {error: string}

/** A listener whose certificates expire soon, or whose certificate files the node cannot read. */
export interface ExpiringListener {
  node: string
  protocol: string
  /** The address on which the node listens. An IPv6 address is written without brackets. */
  interface: string
  port: number
  /** The paths of the files. Absent from 4.3.7 on. */
  certfile?: string
  cacertfile?: string
  certfile_expires_on: CertificateExpiry
  cacertfile_expires_on: CertificateExpiry
}

type HealthCheckDetails = {
  reason?: string
  alarms: Alarm[]
  queues: CriticalQueue[]
  expired: ExpiringListener[]
  'virtual-hosts': string[]
  protocols: string[]
  ports?: number[]
  online: number
  target: number
}

const detailsShape = {
  alarms: 'list?',
  queues: 'list?',
  expired: 'list?',
  'virtual-hosts': 'list?',
  protocols: 'list?',
  ports: 'list?',
} as const

export type HealthCheckResult = ({passed: true} | {passed: false}) & HealthCheckDetails

/**
 * Runs a health check on the serving node: `GET /api/health/checks{check}` (since 3.8.10).
 *
 * @param check the rest of the path, such as `/alarms`
 * @throws UnsupportedFeature (69) if the RabbitMQ version lacks the check
 * @throws HttpError for any other error response, except the 503 that reports a failed check
 * @see https://www.rabbitmq.com/docs/http-api-reference#get-apihealthchecksalarms
 */
export async function fetchCheck(client: HttpClient, check: string): Promise<HealthCheckResult> {
  try {
    return {...(await client.get<HealthCheckDetails>(`/health/checks${check}`, {}, detailsShape)), passed: true}
  } catch (error) {
    if (HttpError.is(error, 503) && error.body.status === 'failed')
      return {...(error.body as HealthCheckDetails), passed: false}
    throw error
  }
}

/** Like `fetchCheck` (`GET /api/health/checks{check}`), but returns `undefined` if the version lacks the check. */
export const fetchCheckIfSupported = (client: HttpClient, check: string) =>
  fetchCheck(client, check).catch(ignoreError(UnsupportedFeature))

/** Lists the alarms in the cluster: `GET /api/health/checks/alarms`, or `GET /api/nodes` before 3.8.10. */
export async function listAlarms(client: HttpClient): Promise<Alarm[]> {
  const result = await fetchCheckIfSupported(client, '/alarms')
  return result ? readAlarms(result) : listNodeAlarms(client)
}

/**
 * Lists the alarms of `node`, the serving node: `GET /api/health/checks/local-alarms`, or `GET /api/nodes` before
 * 3.8.10.
 */
export async function listLocalAlarms(client: HttpClient, node: string | undefined): Promise<Alarm[]> {
  const result = await fetchCheckIfSupported(client, '/local-alarms')
  return result ? readAlarms(result) : (await listNodeAlarms(client)).filter((alarm) => alarm.node === node)
}

/**
 * Replaces `mem_alarm` and `disk_free_alarm` of running nodes, which may be seconds old, with the current values from
 * `GET /api/health/checks/alarms`. Before 3.8.10, returns the nodes unchanged.
 */
export async function withAlarms<T extends {name: string; running?: boolean}>(
  client: HttpClient,
  listed: T[] | Promise<T[]>,
): Promise<T[]> {
  if (Array.isArray(listed) && listed.length === 0) return listed
  const [members, result] = await Promise.all([listed, fetchCheckIfSupported(client, '/alarms')])
  if (!result) return members
  const alarms = readAlarms(result)
  const hasAlarm = (name: string, kind: Alarm['resource']) =>
    alarms.some(({node, resource}) => node === name && resource === kind)
  return members.map((node) =>
    node.running
      ? {...node, mem_alarm: hasAlarm(node.name, 'memory'), disk_free_alarm: hasAlarm(node.name, 'disk')}
      : node,
  )
}

async function listNodeAlarms(client: HttpClient): Promise<Alarm[]> {
  await client.awaitStatistics()
  const statuses = await nodes.list(client, ['name', 'running', 'mem_alarm', 'disk_free_alarm'])
  return statuses.flatMap(nodes.toAlarms)
}

/**
 * Lists the virtual hosts that are down on `node`, the serving node: `GET /api/health/checks/virtual-hosts`, or
 * `GET /api/vhosts` before 3.8.10.
 *
 * @throws ToolError (77) if none is down, but the broker may have omitted some
 */
export async function listDownVhosts(client: HttpClient, node: string | undefined): Promise<string[]> {
  const result = await fetchCheckIfSupported(client, '/virtual-hosts')
  if (!result) return vhosts.listDownOn(client, `${node}`)
  if (!result.passed) return result['virtual-hosts']
  if (await nodeSupports(client, 'filteredVhostCheck')) {
    const user = await session.whoami(client)
    if (!session.canMonitor(user)) throw partialCheckError(user, 'give the user the monitoring tag.')
  }
  return []
}

const partialCheckError = ({name}: session.CurrentUser, remedy: string) =>
  new ToolError(
    `the result is unknown, because the broker checks only the virtual hosts in which user '${name}' has permissions: ${remedy}`,
    'noPermission',
  )

/** Throws ToolError (77) if a check of the queues of all virtual hosts may have omitted some. */
async function assertAllQueuesChecked(client: HttpClient): Promise<void> {
  if (!(await nodeSupports(client, 'filteredQuorumChecks'))) return
  const user = await session.whoami(client)
  // Without the tag, a user cannot tell whether there are other virtual hosts.
  if (!session.canMonitor(user))
    throw partialCheckError(user, 'give the user the monitoring tag, and permissions in every virtual host.')
  const hidden = (await listHiddenVhosts(client)).map((name) => `'${name}'`)
  if (hidden.length === 0) return
  const grant = `set_permissions -p VHOST USER '^$' '^$' '^$'`
  const way = (await session.isExternal(client)) ? 'in its authorisation backend' : `even without rights: ${grant}`
  throw partialCheckError(user, `give it permissions in ${formatList(hidden, 5)}, ${way}`)
}

/** Runs `GET /api/health/checks/certificate-expiration/{within}/{unit}` (since 3.8.10). */
export const checkCertificates = (client: HttpClient, within: number | bigint, unit: string) =>
  fetchCheck(client, path`/certificate-expiration/${`${within}`}/${unit}`)

/**
 * Runs `GET /api/health/checks/node-is-quorum-critical` (since 3.8.10).
 *
 * @throws ToolError (77) if it passes, but the broker may have omitted a virtual host
 */
export async function checkQuorum(client: HttpClient): Promise<HealthCheckResult> {
  const result = await fetchCheck(client, '/node-is-quorum-critical')
  // A pass has a reason only on a single node, where no queue is checked.
  if (result.passed && !result.reason) await assertAllQueuesChecked(client)
  return result
}

/** Runs `GET /api/health/checks/node-is-mirror-sync-critical` (since 3.8.10, removed with mirroring in 4.0). */
export const checkMirrors = (client: HttpClient) => fetchCheck(client, '/node-is-mirror-sync-critical')

/** Runs `GET /api/health/checks/metadata-store/initialized` (since 4.0.6). */
export const checkMetadataStore = (client: HttpClient) => fetchCheck(client, '/metadata-store/initialized')

/** Runs `GET /api/health/checks/metadata-store/initialized/with-data` (since 4.0.6). */
export const checkMetadataStoreWithData = (client: HttpClient) =>
  fetchCheck(client, '/metadata-store/initialized/with-data')

/** Runs `GET /api/health/checks/reached-target-cluster-size` (since 4.2.4). */
export const checkClusterSize = (client: HttpClient) => fetchCheck(client, '/reached-target-cluster-size')

/**
 * Runs `GET /api/health/checks/quorum-queues-without-elected-leaders/vhost/{vhost}/pattern/{pattern}`, or
 * `…/all-vhosts/pattern/{pattern}` if `vhost` is omitted (since 4.1.0).
 *
 * @throws ToolError (77) if it passes for all virtual hosts, but the broker may have omitted one
 */
export async function checkLeaders(client: HttpClient, pattern: string, vhost?: string): Promise<HealthCheckResult> {
  // A path segment cannot be empty, `.` or `..`, so such a pattern is wrapped in a non-capturing group.
  const segment = isAddressable(pattern) ? pattern : `(?:${pattern})`
  const suffix = vhost === undefined ? path`/all-vhosts/pattern/${segment}` : path`/vhost/${vhost}/pattern/${segment}`
  const result = await fetchCheck(client, `/quorum-queues-without-elected-leaders${suffix}`)
  if (result.passed && vhost === undefined) await assertAllQueuesChecked(client)
  return result
}

/**
 * Runs the legacy health check of 3.x: `GET /api/healthchecks/node[/{node}]`.
 *
 * @param node defaults to the serving node
 * @returns the reason for the failure, or `undefined` if the check passed
 */
export async function checkNode(client: HttpClient, node?: string): Promise<string | undefined> {
  try {
    const checkPath = node === undefined ? '/healthchecks/node' : path`/healthchecks/node/${node}`
    // 3.6 and early versions of 3.8 report a failure with status 200.
    const {status, reason} = await client.get<{status: string; reason?: string}>(checkPath)
    return status === 'failed' ? String(reason) : undefined
  } catch (error) {
    if (HttpError.is(error, 503) && error.body.status === 'failed') return error.reason
    throw error
  }
}
