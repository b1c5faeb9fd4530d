import {HttpError} from '../../lib/errors.js'
import {type HttpClient, path} from '../http/client.js'
import * as nodes from './nodes.js'
import {isSince, missingFeature} from './versions.js'
import * as vhosts from './vhosts.js'

/**
 * A resource alarm of one node. Alarms for file descriptors exist up to 4.2, and only the node that answers reports
 * them.
 */
export interface Alarm {
  node: string
  resource: 'disk' | 'memory' | 'file descriptors'
}

/** Names of resources that differ between the API and rabbitmqctl. */
const resources: Readonly<Record<string, Alarm['resource']>> = {'disk space': 'disk'}

const readAlarms = ({passed, alarms}: Result): Alarm[] =>
  passed ? [] : alarms.map(({node, resource}) => ({node, resource: resources[resource] ?? resource}))

/** A queue, a stream or, from 3.12 on, another replicated part of the broker. */
export interface Endangered {
  readable_name: string
  name: string
  virtual_host: string
  type: string
}

/** The expiry dates of the certificates in a file (UTC), or an error. The hour has one digit or two. */
export type Ends = readonly (string | {error: string})[] | {error: string}

/** A listener whose certificates expire soon, or whose certificate files the node cannot read. */
export interface Expiring {
  node: string
  protocol: string
  /** An IPv6 address is written without brackets. */
  interface: string
  port: number
  certfile: string
  cacertfile: string
  certfile_expires_on: Ends
  cacertfile_expires_on: Ends
}

/** What a check can return besides its result. */
interface Details {
  reason?: string
  alarms: Alarm[]
  queues: Endangered[]
  expired: Expiring[]
  'virtual-hosts': string[]
  online: number
  target: number
}

const detailsShape = {alarms: 'list?', queues: 'list?', expired: 'list?', 'virtual-hosts': 'list?'} as const

export type Result = ({passed: true} | {passed: false}) & Details

/**
 * Runs a health check on the node that answers. The checks exist since 3.8.10, see
 * https://www.rabbitmq.com/docs/http-api-reference#get-apihealthchecksalarms
 *
 * @throws HttpError for any status but 200 and 503, such as 404 if the release does not have the check
 */
export async function runCheck(client: HttpClient, check: string): Promise<Result> {
  try {
    return {...(await client.get<Details>(`/health/checks${check}`, {}, detailsShape)), passed: true}
  } catch (error) {
    if (HttpError.is(error, 503) && error.body.status === 'failed')
      return {...(error.body as unknown as Details), passed: false}
    throw error
  }
}

/** Runs a check that nothing can replace. @throws ToolError (69) if the release does not have it */
async function requireCheck(client: HttpClient, check: string, feature: string, since: string): Promise<Result> {
  try {
    return await runCheck(client, check)
  } catch (error) {
    // 3.10.8 answers 400 to an unknown path that contains anything but letters.
    const isRefused = HttpError.is(error, 400, 404) && !(await isSince(client, since))
    throw isRefused ? await missingFeature(client, feature, since) : error
  }
}

/** Runs a check that has a substitute on older releases. */
async function runCheckOr<T>(
  client: HttpClient,
  check: string,
  read: (result: Result) => T,
  fallback: () => Promise<T>,
): Promise<T> {
  try {
    return read(await runCheck(client, check))
  } catch (error) {
    if (!HttpError.is(error, 404)) throw error
    return fallback()
  }
}

/** Lists the alarms in the cluster. 3.8.9 has no health checks, so there they come from the statistics of the nodes. */
export const listAlarms = (client: HttpClient): Promise<Alarm[]> =>
  runCheckOr(client, '/alarms', readAlarms, () => listNodeAlarms(client))

/** Lists the alarms of the node that answers. */
export const listLocalAlarms = (client: HttpClient, node: string | undefined): Promise<Alarm[]> =>
  runCheckOr(client, '/local-alarms', readAlarms, async () =>
    (await listNodeAlarms(client)).filter((alarm) => alarm.node === node),
  )

async function listNodeAlarms(client: HttpClient): Promise<Alarm[]> {
  const all = await nodes.list(client, ['name', 'mem_alarm', 'disk_free_alarm'])
  return all.flatMap(nodes.alarmsOf)
}

/** Lists the virtual hosts that are down on the node that answers. */
export const listDownVhosts = (client: HttpClient, node: string | undefined): Promise<string[]> =>
  runCheckOr(
    client,
    '/virtual-hosts',
    (result) => (result.passed ? [] : result['virtual-hosts']),
    () => vhosts.listDownOn(client, `${node}`),
  )

export const checkCertificates = (client: HttpClient, within: number | bigint, unit: string) =>
  requireCheck(
    client,
    path`/certificate-expiration/${`${within}`}/${unit}`,
    'a health check for certificates',
    '3.8.10',
  )

export const checkQuorum = (client: HttpClient) =>
  requireCheck(client, '/node-is-quorum-critical', 'a health check for quorums', '3.8.10')

/** Removed in 4.0 together with mirrored queues. */
export const checkMirrors = (client: HttpClient) =>
  requireCheck(client, '/node-is-mirror-sync-critical', 'a health check for queue mirrors', '3.8.10')

export const checkMetadataStore = (client: HttpClient) =>
  requireCheck(client, '/metadata-store/initialized', 'a health check for the metadata store', '4.0.6')

export const checkMetadataStoreWithData = (client: HttpClient) =>
  requireCheck(client, '/metadata-store/initialized/with-data', 'a health check for the metadata store', '4.0.6')

export const checkClusterSize = (client: HttpClient) =>
  requireCheck(client, '/reached-target-cluster-size', 'a health check for the cluster size', '4.2.4')

/** @param vhost undefined for all virtual hosts */
export function checkLeaders(client: HttpClient, pattern: string, vhost?: string): Promise<Result> {
  // A path cannot contain an empty segment, `.` or `..`, so such a pattern is written as a group.
  const segment = /^\.{0,2}$/.test(pattern) ? `(?:${pattern})` : pattern
  const of = vhost === undefined ? path`/all-vhosts/pattern/${segment}` : path`/vhost/${vhost}/pattern/${segment}`
  return requireCheck(
    client,
    `/quorum-queues-without-elected-leaders${of}`,
    'a health check for queue leaders',
    '4.1.0',
  )
}

/**
 * Runs the old health check of 3.x.
 *
 * @param node by default the node that answers
 * @returns why the check failed, or undefined
 */
export async function checkNode(client: HttpClient, node?: string): Promise<string | undefined> {
  try {
    await client.get(node === undefined ? '/healthchecks/node' : path`/healthchecks/node/${node}`)
    return undefined
  } catch (error) {
    if (HttpError.is(error, 503) && error.body.status === 'failed') return error.reason
    throw error
  }
}
