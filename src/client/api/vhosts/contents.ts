import {HttpError, InvalidName, ignoreError, UnsupportedFeature} from '../../../lib/errors.ts'
import {emptyIfUnsupported, VhostNotFound} from '../../broker_errors.ts'
import type {HttpClient} from '../../http/client.ts'
import {path} from '../../http/path.ts'
import {assertExists, explainNotFound} from './access.ts'

/**
 * Lists the objects of one type in a virtual host: `GET /api/{resource}/{vhost}`, or `GET /api/{resource}` for a name
 * such as `..`. Returns an empty array if the RabbitMQ version lacks this type of object.
 *
 * @param name the virtual host, or `undefined` for all that the user can access; each item then has a `vhost` field
 * @param fetchItems sends the GET for a path, and must also request the given `fields`
 * @throws VhostNotFound (65)
 * @throws ToolError (77) if the virtual host may exist but the user has no access to it
 */
export async function listContents<T>(
  client: HttpClient,
  name: string | undefined,
  resource: string,
  fetchItems: (path: string, ...fields: string[]) => Promise<T[]>,
  vhostOf = (item: T) => (item as {vhost?: string}).vhost,
): Promise<T[]> {
  if (name === undefined) {
    const items = await emptyIfUnsupported(fetchItems(`/${resource}`, 'vhost'))
    return items.map((item) => ({...item, vhost: vhostOf(item)}))
  }
  try {
    return await fetchItems(path`/${resource}/${name}`)
  } catch (error) {
    if (HttpError.is(error, 404)) throw await explainNotFound(client, name)
    if (!(error instanceof InvalidName || error instanceof UnsupportedFeature)) throw error
    const allItems = error instanceof InvalidName ? await emptyIfUnsupported(fetchItems(`/${resource}`, 'vhost')) : []
    const items = allItems.filter((item) => vhostOf(item) === name)
    if (items.length === 0) await assertExists(client, name)
    return items
  }
}

/** Like `listContents` (`GET /api/{resource}/{vhost}`), but empty for a missing virtual host, as in rabbitmqctl. */
export async function listContentsOrEmpty<T>(...args: Parameters<typeof listContents<T>>): Promise<T[]> {
  return (await listContents(...args).catch(ignoreError(VhostNotFound))) ?? []
}

/** Returns the path that lists a resource in one virtual host, or in all. */
export const toListPath = (resource: string, vhost?: string) =>
  vhost === undefined ? `/${resource}` : path`/${resource}/${vhost}`

export type VhostResource = 'queues' | 'exchanges' | 'bindings' | 'consumers' | 'policies' | 'operator-policies'

/** Lists the objects in one virtual host, or in all that the user can see: `GET /api/{resource}[/{vhost}]`. */
export const listVisible = <T>(client: HttpClient, resource: VhostResource, vhost?: string, query = {}) =>
  client.list<T>(toListPath(resource, vhost), query)
