import {compareBytes} from '../../../lib/byte_order.ts'
import type {JsonObject} from '../../../lib/json.ts'
import {binding} from './bindings.ts'
import {exchange} from './exchanges.ts'
import {globalParameter} from './global_parameters.ts'
import {type Category, type DefinitionItem, itemKeyOf, type Kind} from './kind.ts'
import {parameter} from './parameters.ts'
import {permission, topicPermission} from './permissions.ts'
import {operatorPolicy, policy} from './policies.ts'
import {queue} from './queues.ts'
import {user} from './users.ts'
import {vhostLimits} from './vhost_limits.ts'
import {vhost} from './vhosts.ts'

export {
  binding,
  exchange,
  globalParameter,
  operatorPolicy,
  parameter,
  permission,
  policy,
  queue,
  topicPermission,
  user,
  vhost,
  vhostLimits,
}

/**
 * All object types that `apply` manages, in creation order. Exchanges precede the topic permissions that refer to them, and
 * policies precede the queues they apply to. Queues precede shovels, which would declare missing queues as classic queues.
 */
export const kinds: readonly Kind[] = [
  vhost,
  user,
  permission,
  exchange,
  topicPermission,
  policy,
  operatorPolicy,
  queue,
  binding,
  globalParameter,
  parameter,
  vhostLimits,
]

/** Returns the type of an object in a definitions file. An entry of `parameters` may be an operator policy. */
export const kindOf = (category: Category, item: JsonObject): Kind =>
  kinds.find((kind) => kind.category === category && (kind.includes?.(item) ?? true)) as Kind

/** Sorts objects by the creation order of their types, then by identity, so that equal plans and dumps print identically. */
export const sortByKindAndName = <T extends DefinitionItem>(entries: readonly T[]): T[] =>
  entries
    .map((entry) => ({entry, order: kinds.indexOf(entry.kind), key: itemKeyOf(entry.kind, entry.item)}))
    .sort((a, b) => a.order - b.order || compareBytes(a.key, b.key))
    .map(({entry}) => entry)
