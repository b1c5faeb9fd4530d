import {
  BrokerError,
  HttpError,
  InvalidName,
  ignoreStatus,
  MissingFromApi,
  UnsupportedFeature,
} from '../../lib/errors.ts'
import {mapConcurrently} from '../../lib/parallel.ts'
import {QueueUnavailable} from '../../model/queue_counts.ts'
import {PluginDisabled} from '../broker_errors.ts'
import type {HttpClient} from '../http/client.ts'
import {path} from '../http/path.ts'
import {maxNamedObjects} from './queues/single.ts'
import {noStatistics} from './statistics.ts'
import {nodeSupports} from './versions.ts'
import * as vhosts from './vhosts/index.ts'

/** After these errors, it is unknown whether an object exists. */
const inconclusiveErrors = [HttpError, InvalidName, MissingFromApi, UnsupportedFeature, BrokerError, QueueUnavailable]

/**
 * Calls `find` for each key, or `list` instead if there are more than `maxNamedObjects` keys or an error of `find`
 * leaves open whether its object exists, as for the name `..` or a queue whose node is down.
 *
 * @param find returns `undefined` only for an object that is known not to exist
 * @returns the requested objects that exist, or the whole listing
 */
export async function findOrList<Key, T>(
  keys: readonly Key[],
  find: (key: Key) => Promise<T | undefined>,
  list: () => Promise<T[]>,
): Promise<T[]> {
  if (keys.length > maxNamedObjects) return list()
  try {
    return (await mapConcurrently(keys, find)).filter((each) => each !== undefined)
  } catch (error) {
    if (inconclusiveErrors.some((errorClass) => error instanceof errorClass)) return list()
    throw error
  }
}

/**
 * Fetches those of the named virtual hosts that exist: `GET /api/vhosts/{name}` for each. Falls back to
 * `GET /api/vhosts` as `findOrList` does, or if `fields` need a default queue type that only the list reports.
 */
export async function listNamedVhosts(
  client: HttpClient,
  names: readonly string[],
  fields: string[] = [],
): Promise<vhosts.Vhost[]> {
  const needsType = fields.includes('default_queue_type') || fields.includes('metadata')
  const find = async (name: string) => {
    const vhost = await client
      .get<vhosts.Vhost>(path`/vhosts/${name}`, noStatistics, {name: 'string'})
      .catch(ignoreStatus(404))
    const hasType = (vhost?.metadata?.default_queue_type ?? 'undefined') !== 'undefined'
    if (vhost && needsType && !hasType && (await nodeSupports(client, 'listedDefaultQueueType')))
      throw new MissingFromApi("only the list of virtual hosts has the node's default queue type")
    return vhost
  }
  const selected = new Set(names)
  return (await findOrList([...selected], find, () => vhosts.list(client, fields))).filter(({name}) =>
    selected.has(name),
  )
}

/**
 * Lists objects such as shovels in one virtual host or, after a 401, 403 or 404, in all. The cluster-wide list needs no
 * permissions in the virtual host, and shows whether a 404 meant an unknown virtual host or a disabled plugin.
 */
export async function listInVhostOrAll<T>(
  vhost: string | undefined,
  list: (vhost?: string) => Promise<T[]>,
): Promise<T[]> {
  if (vhost === undefined) return list()
  try {
    return await list(vhost)
  } catch (error) {
    if (HttpError.is(error, 401, 403, 404) || error instanceof PluginDisabled || error instanceof InvalidName)
      return list()
    throw error
  }
}
