import {InvalidName, ignoreError, ignoreStatus} from '../../../lib/errors.ts'
import {mapConcurrently, prefetch} from '../../../lib/parallel.ts'
import type {HttpClient} from '../../http/client.ts'
import {path} from '../../http/path.ts'
import type {ResponseShape} from '../../http/validate.ts'
import * as overview from '../overview.ts'
import {listVhostsIfAllReadable} from '../session/access.ts'
import * as session from '../session/index.ts'
import {assertStatistics, hasStatistics} from '../statistics.ts'
import {nodeSupports} from '../versions.ts'
import * as vhosts from '../vhosts/index.ts'

/** With more columns, the several hundred thousand items of a large cluster would not fit into one response. */
const maxNarrowColumns = 7

interface StatisticsRequest {
  /** The virtual host to list, or `undefined` for all. */
  vhost: string | undefined
  fields: readonly string[]
  /** The query parameters that set the period over which the broker averages rates, such as `msg_rates_age`. */
  sampling?: object | undefined
  /** Sends the request that confirms an empty list of `vhost` along with it, which saves a round trip if it is empty. */
  expectsNone?: boolean
}

/** An empty response lacks every field. */
const lacksField = (items: readonly object[], fields: readonly string[]): boolean =>
  fields.some((field) => !items.some((item) => field.replace(/\..*/, '') in item))

/**
 * Throws StatisticsDisabled (69) if all `items` lack a field because statistics are disabled. Some endpoints then omit
 * fields instead of failing, such as `GET /api/stream/connections`, and from 4.3 on `GET /api/connections`.
 */
export async function assertFieldsReported(
  client: HttpClient,
  items: readonly object[],
  fields: readonly string[],
  subject: string,
): Promise<void> {
  if (lacksField(items, fields)) await assertStatistics(client, subject)
}

/**
 * Lists the connections or channels in the statistics: `GET /api/vhosts/{vhost}/{resource}` or `GET /api/{resource}`.
 * In a large cluster, a wide list is split by virtual host, unless it has `sampling`: the broker does not cache such
 * results, so it would rebuild the cluster-wide list for each virtual host.
 *
 * @throws StatisticsDisabled (69) if channels are requested and statistics are disabled
 */
export async function listFromStatistics<T extends {vhost: string}>(
  client: HttpClient,
  resource: 'connections' | 'channels',
  {vhost, fields, sampling, expectsNone}: StatisticsRequest,
  shape: ResponseShape<T>,
): Promise<T[]> {
  const list = (listPath: string, columns: readonly string[]) =>
    client.list<T>(listPath, {columns: [...new Set(columns)].join(), ...sampling}, shape)
  const listAll = async (columns: readonly string[]) => {
    const items = await list(`/${resource}`, columns)
    const mayBeIncomplete = resource === 'channels' && lacksField(items, columns)
    if (mayBeIncomplete && !(await nodeSupports(client, 'channelsNeedStatistics')))
      await assertStatistics(client, resource)
    return items
  }
  const listInVhost = async (name: string) => list(path`/vhosts/${name}/${resource}`, fields)
  if (vhost !== undefined) {
    const statisticsCheck = expectsNone ? prefetch(hasStatistics(client)) : undefined
    // A monitoring user sees the clients of a virtual host without permissions only in the list of all.
    const items = await listInVhost(vhost)
      .catch(ignoreStatus(401, 403, 404, 500))
      .catch(ignoreError(InvalidName))
    if (!items && session.canMonitor(await session.whoami(client)) && !(await vhosts.exists(client, vhost))) return []
    // Without statistics, only the cluster-wide list has the tracked connections.
    if (items && (items.length > 0 || (await (statisticsCheck ?? hasStatistics(client))))) return items
    return (await listAll([...fields, 'vhost'])).filter((item) => item.vhost === vhost)
  }
  const isLarge = !sampling && fields.length > maxNarrowColumns && (await overview.isLarge(client, 'connections'))
  const names = isLarge && (await hasStatistics(client)) && (await listVhostsIfAllReadable(client))
  if (!names) return listAll(fields)
  const listIfExists = async (name: string) => (await listInVhost(name).catch(ignoreStatus(404))) ?? []
  return (await mapConcurrently(names, listIfExists)).flat()
}
