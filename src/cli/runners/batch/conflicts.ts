/**
 * Decides which lines of a batch may run at the same time: lists and checks, or lines that change the same category of
 * object (`LineAccess.group`, such as `users`) and name different objects. Across categories, the order matters in too
 * many ways to track. For example, one line may grant the permission that the next needs to delete a queue.
 */

import {lastValue} from '../../parser/invocation.ts'
import type {Options} from '../../parser/tokenize.ts'

/** The broker objects that one line changes or depends on. */
export interface LineAccess {
  /** The category of objects, such as `users`, or `reads` for lists and checks. A line without one runs alone. */
  group?: string
  changes: readonly string[]
  /** The objects that the line needs but does not change, such as the user in `set_permissions`. */
  dependencies: readonly string[]
  /** Whether the line may remove an object, a permission or messages. */
  isRemoval?: boolean
  /** The virtual host in which the line may create a queue. */
  queueVhost?: string
}

/** `name` is the first argument of the line, and `values` are the others. */
type Rule = (vhost: string, name: string | undefined, values: readonly string[], options: Options) => LineAccess

const key = (...parts: readonly (string | undefined)[]) => JSON.stringify(parts)
const changeOf = (group: string, object: string): LineAccess => ({group, changes: [object], dependencies: []})

const user: Rule = (_, name) => changeOf('users', key('user', name))
const permissions: Rule = (vhost, name) => ({
  ...changeOf('users', key('permissions', vhost, name)),
  dependencies: [key('user', name)],
})
const namedVhost: Rule = (_, name) => changeOf('vhosts', key(name))
const currentVhost: Rule = (vhost) => changeOf('vhosts', key(vhost))
/** This has its own group: at the limit of virtual hosts, `add_vhost` succeeds only after the deletion. */
const deletedVhost: Rule = (_, name) => changeOf('deleted vhosts', key(name))
/**
 * The order of policy commands within a virtual host matters. As soon as a queue's policy is cleared, the next matching
 * policy applies, and its limits may drop messages.
 */
const policies: Rule = (vhost) => changeOf('policies', key(vhost))
const queue: Rule = (vhost, name) => changeOf('queues', key(vhost, name))
const globalParameter: Rule = (_, name) => changeOf('global parameters', key(name))
const declaredExchange: Rule = (vhost, name) => changeOf('declarations', key(vhost, name))
const declaredQueue: Rule = (vhost, name) => ({...changeOf('declarations', key(vhost, name)), queueVhost: vhost})
/**
 * The order of bindings matters if one leads to an exchange, whose own bindings must exist before messages arrive, or
 * if its key is a weight: a consistent hash exchange builds its ring in that order.
 */
const binding: Rule = (vhost, source, [destination], options) => {
  const routingKey = lastValue(options, 'routing-key') ?? ''
  const ends = [key(vhost, source), key(vhost, destination)]
  const isOrdered = options.has('to-exchange') || /^\d+$/.test(routingKey)
  return {group: 'declarations', changes: isOrdered ? ends : [key(...ends, routingKey)], dependencies: ends}
}

/** The write commands that may run in parallel. */
const rules: Readonly<Record<string, Rule>> = {
  add_user: user,
  change_password: user,
  clear_password: user,
  delete_user: user,
  set_user_tags: user,
  set_user_limits: user,
  clear_user_limits: user,
  set_permissions: permissions,
  clear_permissions: permissions,
  set_topic_permissions: permissions,
  clear_topic_permissions: permissions,
  add_vhost: namedVhost,
  update_vhost_metadata: namedVhost,
  set_vhost_tags: namedVhost,
  enable_vhost_deletion_protection: namedVhost,
  disable_vhost_deletion_protection: namedVhost,
  set_vhost_limits: currentVhost,
  clear_vhost_limits: currentVhost,
  delete_vhost: deletedVhost,
  set_policy: policies,
  clear_policy: policies,
  set_operator_policy: policies,
  clear_operator_policy: policies,
  declare_queue: declaredQueue,
  declare_exchange: declaredExchange,
  declare_binding: binding,
  delete_queue: queue,
  purge_queue: queue,
  set_global_parameter: globalParameter,
  clear_global_parameter: globalParameter,
}

/** The access of a line that may change anything, and so runs alone. */
export const unrestrictedAccess: LineAccess = {changes: [], dependencies: []}

/** Returns the objects that a line of a batch changes or depends on. @param id the command's id, with its topic */
export function getLineAccess(id: string, vhost: string, args: readonly string[], options: Options): LineAccess {
  const [name, ...values] = args
  const rule = Object.hasOwn(rules, id) ? rules[id] : undefined
  if (rule) return {...rule(vhost, name, values, options), isRemoval: mayRemove(id, values)}
  return /^(diagnostics:)?(list|check)_/.test(id) ? {...unrestrictedAccess, group: 'reads'} : unrestrictedAccess
}

/** The exceptions let provisioning run in parallel. Even `set_policy` counts, since a length limit drops messages. */
function mayRemove(id: string, values: readonly string[]): boolean {
  if (id === 'set_permissions') return values.every((pattern) => pattern === '' || pattern === '^$')
  return !/^(add|declare)_/.test(id)
}

/**
 * Makes a line run alone if it changes the batch's own user, or if it removes something and the batch stops at the
 * first failure: all earlier lines must then succeed first.
 */
export function restrictAccess(
  access: LineAccess,
  batch: {username: string | undefined; keepsGoing: boolean},
): LineAccess {
  const changesLogin = access.changes.includes(key('user', batch.username))
  return changesLogin || (access.isRemoval && !batch.keepsGoing) ? unrestrictedAccess : access
}

export const isConflicting = (one: LineAccess, other: LineAccess): boolean =>
  one.group === undefined || one.group !== other.group || affects(one, other) || affects(other, one)

const affects = ({changes}: LineAccess, other: LineAccess): boolean =>
  changes.some((name) => other.changes.includes(name) || other.dependencies.includes(name))
