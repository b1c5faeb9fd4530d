/** Dependencies between objects: a queue depends on its virtual host, a binding on its source and destination. */

import {groupBy} from '../../../lib/collections.ts'
import {ProblemList, type ToolError} from '../../../lib/errors.ts'
import type {Json, JsonObject} from '../../../lib/json.ts'
import {pluralize} from '../../../lib/text.ts'
import {supports, type Versions} from '../../../model/capabilities.ts'
import {binding, exchange, permission, queue, topicPermission, user, vhost} from '../kinds/index.ts'
import {type DefinitionItem, isInVhost, itemKeyOf, type Kind} from '../kinds/kind.ts'
import {listDifferences, toMap} from '../kinds/values.ts'
import type {DesiredItem, DesiredState} from '../load/desired_state.ts'
import {describeItem} from '../load/naming.ts'
import type {LiveState} from './live_state.ts'

function willExist({kind, item}: DefinitionItem, desired: DesiredState, live?: LiveState): boolean {
  // Every virtual host has the built-in exchanges. A queue with such a name, however, lives only as long as its client.
  if (kind === exchange && exchange.isBuiltIn?.(item)) return true
  const key = itemKeyOf(kind, item)
  return desired.present.has(key) || (!desired.absent.has(key) && live?.find(kind, item) !== undefined)
}

/**
 * Returns the first missing object that another depends on, such as the queue of a binding, or `undefined`.
 *
 * @param versions those of the running nodes
 */
export function findMissingDependency(entry: DesiredItem, desired: DesiredState, live: LiveState, versions: Versions) {
  const {kind, item} = entry
  const missing = listDependencies(kind, item).find((dependency) => !willExist(dependency, desired, live))
  const [restricted] = listRestrictedExchanges(kind, item)
  if (missing || !restricted) return missing
  const key = itemKeyOf(exchange, restricted.item)
  // Khepri deletes the topic permissions of an exchange with it (4.2.5, 4.3.6).
  if (live.find(exchange, restricted.item)) return desired.absent.has(key) ? restricted : undefined
  if (!supports(versions, 'topicPermissionsNeedExchange')) return undefined
  const livePermission = live.find(kind, item)
  const isUnchanged = livePermission && listDifferences(item, livePermission).length === 0
  return desired.present.has(key) || isUnchanged ? undefined : restricted
}

/** Lists the dependencies of an object, and the exchange of a topic permission, which Khepri deletes with the exchange. */
export const listNeeded = ({kind, item}: DefinitionItem): DefinitionItem[] =>
  listDependencies(kind, item).concat(listRestrictedExchanges(kind, item))

/** Lists the exchange of a topic permission, unless every virtual host has it. Empty for other objects. */
export const listRestrictedExchanges = (kind: Kind, item: JsonObject): DefinitionItem[] =>
  kind === topicPermission &&
  !/^(amq\.(direct|fanout|headers|match|topic|rabbitmq\.trace))?$/.test(String(item.exchange))
    ? [{kind: exchange, item: {vhost: item.vhost ?? '', name: item.exchange ?? ''}}]
    : []

/** Lists the objects that must exist before `item` can be created, with only their identifying fields. */
export function listDependencies(kind: Kind, item: JsonObject): DefinitionItem[] {
  if (!isInVhost(kind)) return []
  const inVhost = (name: Json | undefined) => ({vhost: item.vhost ?? '', name: name ?? ''})
  const dependencies: DefinitionItem[] = [{kind: vhost, item: {name: item.vhost ?? ''}}]
  if (kind === permission || kind === topicPermission) dependencies.push({kind: user, item: {name: item.user ?? ''}})
  if (kind === binding) {
    dependencies.push({kind: exchange, item: inVhost(item.source)})
    dependencies.push({kind: item.destination_type === 'queue' ? queue : exchange, item: inVhost(item.destination)})
  }
  return dependencies
}

/** Creates the error (65) for objects that depend on one that is missing or under `rmqctl.absent`. */
export async function createMissingDependencyError(
  pairs: readonly {each: DesiredItem; missing: DefinitionItem}[],
  desired: DesiredState,
): Promise<ToolError> {
  const lines = await formatMissingDependencies(pairs, ({kind, item}) => {
    if (desired.absent.has(itemKeyOf(kind, item))) return ', which is listed under absent: list both there, or neither'
    const advice = ` (add it to the files as vhosts: [{name: ${JSON.stringify(item.name)}}], or create it with add_vhost)`
    return `${kind === vhost ? advice : ''}, which is neither in the files nor on the broker`
  })
  return new ProblemList(lines.map((line) => `${line}.`))
}

/** Returns up to 20 warnings about the bindings of an export that lack an end, which may be misspelt. */
export const describeIgnoredBindings = (
  pairs: readonly {each: DesiredItem; missing: DefinitionItem}[],
): Promise<string[]> =>
  formatMissingDependencies(
    pairs.filter(({missing}) => !missing.kind.isBuiltIn?.(missing.item)),
    () => ', which is neither in the files nor on the broker',
  )

/**
 * Returns up to 20 warnings about objects in `desired.scopes` that the files refer to but do not define, such as a
 * misspelt dead-letter exchange, which would silently drop dead letters.
 *
 * @param expectsQueues whether the queue of a binding counts even outside those scopes
 */
export function describeMissingDependencies(desired: DesiredState, expectsQueues: boolean): Promise<string[]> {
  const isExpected = ({kind, item}: DefinitionItem) =>
    ((expectsQueues && kind === queue) ||
      desired.scopes.some(({category, vhost: name}) => category === kind.category && name === item.vhost)) &&
    !kind.isBuiltIn?.(item) &&
    !(kind === vhost && item.name === '/')
  const pairs = [...desired.present.values()].flatMap((each) =>
    [...listDependencies(each.kind, each.item), ...listReferencedExchanges(each.item)]
      .filter((dependency) => isExpected(dependency) && !willExist(dependency, desired))
      .map((missing) => ({each, missing})),
  )
  return formatMissingDependencies(pairs, () => ', which is not in the files')
}

const listReferencedExchanges = ({vhost: name, arguments: args, definition}: JsonObject): DefinitionItem[] =>
  Object.entries({...toMap(args), ...toMap(definition)}).flatMap(([setting, value]) =>
    /^(?:x-)?(?:dead-letter|alternate)-exchange$/.test(setting)
      ? [{kind: exchange, item: {vhost: name ?? '', name: value}}]
      : [],
  )

function formatMissingDependencies(
  pairs: readonly {each: DesiredItem; missing: DefinitionItem}[],
  formatSuffix: (missing: DefinitionItem) => string,
): Promise<string[]> {
  const groups = groupBy(pairs, ({missing}) => `${describeItem(missing)}${formatSuffix(missing)}`)
  return Promise.all(
    [...groups].slice(0, 20).map(async ([missing, [{each}, ...otherPairs]]) => {
      const verbPhrase = otherPairs.length > 0 ? ` and ${pluralize(otherPairs.length, 'other object')} need` : ' needs'
      return `${await each.where()}: ${describeItem(each)}${verbPhrase} the ${missing}`
    }),
  )
}
