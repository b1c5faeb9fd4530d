/** Dependencies between objects: a queue depends on its virtual host, a binding on its source and destination. */

import {groupBy} from '../../../lib/collections.js'
import {ProblemList, type ToolError} from '../../../lib/errors.js'
import type {Json, JsonObject} from '../../../lib/json.js'
import {pluralize} from '../../../lib/text.js'
import {binding, exchange, permission, queue, user, vhost} from '../kinds/index.js'
import type {DefinitionItem} from '../kinds/kind.js'
import {isInVhost, type Kind, keyOf} from '../kinds/kind.js'
import {toMap} from '../kinds/values.js'
import type {DesiredItem, DesiredState} from '../load/desired_state.js'
import {describeItem} from '../load/naming.js'
import {LiveState} from './live_state.js'

/** Resolves dependencies against the objects that are in the files, or on the broker and not marked as absent. */
export class DependencyResolver {
  readonly #desired: DesiredState
  readonly #live: LiveState

  constructor(desired: DesiredState, live: LiveState) {
    this.#desired = desired
    this.#live = live
  }

  has(kind: Kind, item: JsonObject): boolean {
    // Every virtual host has the built-in exchanges. A queue with such a name, however, lives only as long as its
    // client.
    if (kind === exchange && exchange.isBuiltIn?.(item)) return true
    const key = keyOf(kind, item)
    return (
      this.#desired.present.has(key) || (!this.#desired.absent.has(key) && this.#live.find(kind, item) !== undefined)
    )
  }

  isAbsent = (kind: Kind, item: JsonObject): boolean => this.#desired.absent.has(keyOf(kind, item))

  /** Returns the first dependency of an item that does not exist, or `undefined`. */
  findMissingDependency({kind, item}: DesiredItem): DefinitionItem | undefined {
    return listDependencies(kind, item).find((dependency) => !this.has(dependency.kind, dependency.item))
  }
}

/** Lists the objects that an item cannot exist without. Each result has only its identity fields. */
export function listDependencies(kind: Kind, item: JsonObject): DefinitionItem[] {
  if (!isInVhost(kind)) return []
  const inVhost = (name: Json | undefined) => ({vhost: item.vhost ?? '', name: name ?? ''})
  const dependencies: DefinitionItem[] = [{kind: vhost, item: {name: item.vhost ?? ''}}]
  if (kind === permission) dependencies.push({kind: user, item: {name: item.user ?? ''}})
  if (kind === binding) {
    dependencies.push({kind: exchange, item: inVhost(item.source)})
    dependencies.push({kind: item.destination_type === 'queue' ? queue : exchange, item: inVhost(item.destination)})
  }
  return dependencies
}

/** Creates the error (65) for items whose dependencies are missing or marked as absent. */
export async function createMissingDependencyError(
  items: readonly DesiredItem[],
  resolver: DependencyResolver,
): Promise<ToolError> {
  const pairs = items.map((each) => ({each, missing: resolver.findMissingDependency(each) as DefinitionItem}))
  const lines = await formatMissingDependencies(pairs, ({kind, item}) => {
    if (resolver.isAbsent(kind, item)) return ', which is listed under absent: list both there, or neither'
    const advice = ` (add it to the files as vhosts: [{name: ${JSON.stringify(item.name)}}], or create it with add_vhost)`
    return `${kind === vhost ? advice : ''}, which is neither in the files nor on the broker`
  })
  return new ProblemList(lines.map((line) => `${line}.`))
}

/**
 * Returns a warning for each object that is referenced but not listed, although the files have a list for its category.
 * Such an object must already exist on the broker: a queue with a wrong dead letter exchange silently drops
 * dead-lettered messages.
 */
export function describeMissingDependencies(desired: DesiredState): Promise<string[]> {
  const resolver = new DependencyResolver(desired, new LiveState(new Map()))
  const isExpected = ({kind, item}: DefinitionItem) =>
    desired.scopes.some(({category, vhost: name}) => category === kind.category && name === item.vhost) &&
    !kind.isBuiltIn?.(item) &&
    !(kind === vhost && item.name === '/')
  const pairs = [...desired.present.values()].flatMap((each) =>
    [...listDependencies(each.kind, each.item), ...listReferencedExchanges(each.item)]
      .filter((dependency) => isExpected(dependency) && !resolver.has(dependency.kind, dependency.item))
      .map((missing) => ({each, missing})),
  )
  return formatMissingDependencies(pairs, () => ', which is not in the files')
}

/** Lists the dead letter and alternate exchanges that an item's arguments or policy definition refer to. */
const listReferencedExchanges = ({vhost: name, arguments: args, definition}: JsonObject): DefinitionItem[] =>
  Object.entries({...toMap(args), ...toMap(definition)}).flatMap(([setting, value]) =>
    /^(?:x-)?(?:dead-letter|alternate)-exchange$/.test(setting)
      ? [{kind: exchange, item: {vhost: name ?? '', name: value}}]
      : [],
  )

/** Formats one line per missing object, however many items depend on it, up to 20 lines. */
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
