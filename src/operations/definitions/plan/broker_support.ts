/** Finds the objects that a broker would reject because of its plugins, its settings or other objects. */

import * as exchanges from '../../../client/api/exchanges/index.ts'
import {deniesTransientQueues, listDenied, transientQueueDenial} from '../../../client/api/features.ts'
import {clusterSupports} from '../../../client/api/versions.ts'
import * as vhosts from '../../../client/api/vhosts/index.ts'
import {cachePerClient} from '../../../client/http/cache.ts'
import type {HttpClient} from '../../../client/http/client.ts'
import type {JsonObject} from '../../../lib/json.ts'
import {hasTooManyWildcards} from '../../diagnostics/upgrade/bindings.ts'
import {toEnd} from '../../state/shovels.ts'
import {binding, exchange, parameter, queue, vhost} from '../kinds/index.ts'
import {itemKeyOf, type Kind} from '../kinds/kind.ts'
import {toMap} from '../kinds/values.ts'
import type {Change} from './plan.ts'

/** Returns an object as the plan writes it, or `undefined` if the plan does not. */
type PlannedLookup = (kind: Kind, identity: JsonObject) => JsonObject | undefined

/** Sets `blocker` on such changes. It sends requests only for unusual objects, such as an exchange of a plugin's type. */
export async function withSupportBlockers(client: HttpClient, changes: readonly Change[]): Promise<Change[]> {
  const written = changes.filter(({kind, action}) => action !== 'delete' && (kind === exchange || kind === vhost))
  const planned = new Map(written.map(({kind, item}) => [itemKeyOf(kind, item), item]))
  const findPlanned: PlannedLookup = (kind, identity) => planned.get(itemKeyOf(kind, identity))
  const check = async (change: Change) => {
    const blocker =
      change.action === 'delete' || change.blocker ? undefined : await findBlocker(client, change, findPlanned)
    return blocker === undefined ? change : {...change, blocker}
  }
  return Promise.all(changes.map(check))
}

const listExchangeTypes = cachePerClient(exchanges.listTypes)

async function findBlocker(
  client: HttpClient,
  {kind, item}: Change,
  findPlanned: PlannedLookup,
): Promise<string | undefined> {
  if (kind === binding) return findBindingBlocker(client, item, findPlanned)
  if (kind === parameter && item.component === 'shovel') return findShovelBlocker(client, item, findPlanned)
  if (kind === exchange && !/^(direct|fanout|topic|headers)$/.test(String(item.type))) {
    const types = await listExchangeTypes(client)
    if (!types.includes(String(item.type)))
      return `the broker has no exchange type ${item.type}: enable its plugin, or use one of ${types.toSorted().join(', ')}`
  }
  if (kind === queue && !item.durable && (await deniesTransientQueues(client))) return transientQueueDenial
  const hasMasterLocator = 'queue-master-locator' in toMap(item.definition)
  if (hasMasterLocator && (await listDenied(client)).includes('queue_master_locator'))
    return 'the broker denies queue-master-locator: use queue-leader-locator'
  return undefined
}

async function findBindingBlocker(client: HttpClient, item: JsonObject, findPlanned: PlannedLookup) {
  const source = {vhost: String(item.vhost), name: String(item.source)}
  const hasType = async (type: string) => {
    const builtInType = source.name === 'amq.match' ? 'headers' : /^amq\.(headers|topic)$/.exec(source.name)?.[1]
    return type === (builtInType ?? (findPlanned(exchange, source) ?? (await exchange.find(client, source)))?.type)
  }
  const match = toMap(item.arguments)['x-match']
  if (match !== undefined && !/^(all|any)(-with-x)?$/.test(String(match)) && (await hasType('headers')))
    return 'x-match must be all, any, all-with-x or any-with-x'
  const isRejected =
    hasTooManyWildcards({routing_key: String(item.routing_key)}) &&
    (await clusterSupports(client, 'topicWildcardLimit'))
  return isRejected && (await hasType('topic')) ? 'a topic binding can have at most two # wildcards' : undefined
}

async function findShovelBlocker(client: HttpClient, item: JsonObject, findPlanned: PlannedLookup) {
  for (const end of ['src', 'dest'] as const) {
    const {localVhost: name} = toEnd(item, end)
    if (name === undefined || name === item.vhost || findPlanned(vhost, {name})) continue
    if (!(await vhosts.exists(client, name)))
      return `${end}-uri leads to a virtual host that does not exist, or that you cannot access`
  }
  return undefined
}
