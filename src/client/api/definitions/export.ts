import {compareBytes} from '../../../lib/byte_order.ts'
import {InvalidName, ignoreError, ignoreStatus, translateStatus, UnexpectedResponse} from '../../../lib/errors.ts'
import {type Json, type JsonObject, stringify} from '../../../lib/json.ts'
import {withoutUndefinedDefaultType, withoutUndefinedQueueType} from '../../../model/undefined_queue_type.ts'
import {VhostNotFound} from '../../broker_errors.ts'
import type {HttpClient} from '../../http/client.ts'
import {path} from '../../http/path.ts'
import {describeUnwritable, withNullsAsText} from '../../table_values.ts'
import {listNamedVhosts} from '../lookup.ts'
import {assertAllBindingsListed} from '../queues/unavailable.ts'
import * as vhosts from '../vhosts/index.ts'
import {
  type Definitions,
  describeOwner,
  getKey,
  identityFields,
  listArgumentOwners,
  selectVhost,
  sortKeys,
  vhostCategories,
} from './items.ts'

const categoriesShape = Object.fromEntries(Object.keys(identityFields).map((category) => [category, 'list?' as const]))

/**
 * Exports definitions in the form that rabbitmqctl does: `GET /api/definitions` and `GET /api/vhosts`. Up to 4.0, the API's
 * export lacks the queue types and the metadata and limits of virtual hosts, so they are added. Internal global parameters
 * are removed, and the objects are sorted. See `all_definitions` in rabbit_definitions.erl.
 *
 * @param vhost limits the export to this virtual host: `GET /api/definitions/{vhost}` and `GET /api/vhosts/{vhost}`
 * @throws VhostNotFound (65)
 */
export async function exportAll(client: HttpClient, vhost?: string): Promise<Definitions> {
  const [selected, existingVhosts] = await Promise.all([
    vhost === undefined ? fetchExport(client) : fetchVhostExport(client, vhost),
    vhost === undefined ? vhosts.list(client, ['name', 'metadata']) : listNamedVhosts(client, [vhost], ['metadata']),
  ])
  if (vhost !== undefined && existingVhosts.length === 0) throw new VhostNotFound(vhost)
  await assertAllBindingsListed(
    client,
    existingVhosts.map(({name}) => name),
  )
  const metadata = new Map(existingVhosts.map((vhost) => [vhost.name, vhost.metadata as JsonObject | undefined]))
  const limits = new Map(
    (selected.parameters ?? []).flatMap(({component, vhost, value}) =>
      component === 'vhost-limits' ? [[String(vhost), value as JsonObject] as const] : [],
    ),
  )
  const normalizers: Record<string, (item: JsonObject) => JsonObject | undefined> = {
    vhosts: ({name, ...vhost}) =>
      withoutUndefinedDefaultType({
        name: String(name),
        limits: vhost.limits ?? limits.get(String(name)) ?? {},
        metadata: metadata.get(String(name)) ?? vhost.metadata ?? {},
      }),
    queues: (queue) => ({
      type: (withoutUndefinedQueueType(queue).arguments as JsonObject)['x-queue-type'] ?? 'classic',
      ...queue,
    }),
    global_parameters: (parameter) => (String(parameter.name).startsWith('internal') ? undefined : parameter),
  }
  const categories = Object.keys(identityFields).map((category): [string, Json] => {
    const normalize = normalizers[category] ?? ((item: JsonObject) => item)
    const items = (selected[category] ?? []).map(normalize).filter((item) => item !== undefined)
    return [category, sortBy(items, (item) => getKey(category, item))]
  })
  const {rabbit_version = '', rabbitmq_version = rabbit_version} = selected as Definitions
  return sortKeys({...Object.fromEntries(categories), rabbit_version, rabbitmq_version}) as Definitions
}

type Export = Record<string, JsonObject[]>

const fetchExport = (client: HttpClient) => client.get<Export>('/definitions', {}, categoriesShape)

async function fetchVhostExport(client: HttpClient, vhost: string): Promise<Export> {
  const response = (await findVhostExport(client, vhost, vhostCategories)) ?? (await fetchExport(client))
  const {rabbit_version, rabbitmq_version} = response
  const vhostList = 'vhosts' in response ? {} : {vhosts: [{name: vhost}]}
  return {...selectVhost(response, vhost), ...vhostList, rabbit_version, rabbitmq_version} as Export
}

/**
 * Exports some categories of definitions, such as `queues`, from one virtual host: `GET /api/definitions/{vhost}`
 * (administrators only). The exported objects may lack the field `vhost`. Requesting fewer categories shortens the response,
 * but the broker still reads all queues and bindings of the virtual host.
 *
 * @returns `undefined` if the endpoint does not deliver all the categories: 3.6 omits runtime parameters, and 4.x fails for
 *   some virtual host names that are not ASCII
 * @throws VhostNotFound (65)
 */
export async function findVhostExport(
  client: HttpClient,
  vhost: string,
  categories: readonly (typeof vhostCategories)[number][],
): Promise<Export | undefined> {
  // The columns omit `explanation`, in which 4.2.5 mangles the name.
  const query = {columns: ['rabbit_version', 'rabbitmq_version', ...categories].join()}
  const request = async () => client.get<Export>(path`/definitions/${vhost}`, query, categoriesShape)
  const response = await request()
    .catch(translateStatus({400: (error) => (error.reason === 'vhost_not_found' ? new VhostNotFound(vhost) : error)}))
    .catch(ignoreStatus(500))
    .catch(ignoreError(InvalidName))
    .catch(ignoreError(UnexpectedResponse))
  return response && categories.every((category) => category in response) ? response : undefined
}

/** Warns about each object whose arguments an import could not recreate. Call it before writing a file. */
export function warnOfUnwritable(client: HttpClient, definitions: Record<string, unknown>): void {
  for (const item of listArgumentOwners(definitions)) {
    const reason = describeUnwritable(item.arguments)
    if (reason) client.warn(`these definitions cannot restore ${describeOwner(item)}: ${reason}.`)
  }
}

/**
 * Serialises exported definitions as JSON. As in RabbitMQ's own exports, a null argument is written as a string, because
 * null would make a later import of the whole file fail.
 */
export function serializeExport(client: HttpClient, definitions: JsonObject): string {
  warnOfUnwritable(client, definitions)
  return stringify(withNullsAsText(definitions))
}

const sortBy = <T>(items: T[], key: (item: T) => string): T[] =>
  items
    .map((item) => ({item, key: key(item)}))
    .sort((a, b) => compareBytes(a.key, b.key))
    .map(({item}) => item)
