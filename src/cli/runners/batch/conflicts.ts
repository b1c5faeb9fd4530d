/**
 * Decides which lines of a batch may run at the same time: only those that change the same category of object
 * (`LineAccess.group`, such as `users`) and name different objects. Across categories, the order matters in too many ways to
 * track. For example, one line may grant the permission that the next needs to delete a queue.
 */

/** The objects that a command changes or depends on. */
export interface LineAccess {
  /**
   * The category of objects that the command changes, such as `users` or `queues`. Only commands of one category may run at
   * the same time, and a command without one runs alone.
   */
  group?: string
  changes: readonly string[]
  /** Objects that must exist, and that no other command may change at the same time. */
  dependencies: readonly string[]
  /** Whether the command can remove an object, a right or messages, so that it must not run if an earlier line fails. */
  isRemoval?: boolean
}

/** Derives what a command touches from its virtual host and its first argument. */
type Rule = (vhost: string, name: string | undefined) => LineAccess

const key = (...parts: readonly (string | undefined)[]) => JSON.stringify(parts)
const changeOf = (group: string, object: string): LineAccess => ({group, changes: [object], dependencies: []})

const user: Rule = (_, name) => changeOf('users', key('user', name))
const permissions: Rule = (vhost, name) => ({
  ...changeOf('users', key('permissions', vhost, name)),
  dependencies: [key('user', name)],
})
const namedVhost: Rule = (_, name) => changeOf('vhosts', key(name))
const currentVhost: Rule = (vhost) => changeOf('vhosts', key(vhost))
/**
 * The rule for `delete_vhost`. It never runs at the same time as `add_vhost`, which may need the room that the deletion
 * makes below the limit on virtual hosts.
 */
const deletedVhost: Rule = (_, name) => changeOf('deleted vhosts', key(name))
/**
 * The rule for policy commands, which run in order within a virtual host: a queue that loses its policy gets the next
 * matching one at once, which may drop messages.
 */
const policies: Rule = (vhost) => changeOf('policies', key(vhost))
const queue: Rule = (vhost, name) => changeOf('queues', key(vhost, name))
const globalParameter: Rule = (_, name) => changeOf('global parameters', key(name))

/** The rule for each command that touches only the objects that it names, and so may run in parallel with others. */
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
  delete_queue: queue,
  purge_queue: queue,
  set_global_parameter: globalParameter,
  clear_global_parameter: globalParameter,
}

/** The `LineAccess` of a batch line that may change anything. It has no `group`, so no other line runs at the same time. */
export const unrestrictedAccess: LineAccess = {changes: [], dependencies: []}

/** Returns the objects that a line of a batch changes or depends on. @param id the command's id, with its topic */
export function getLineAccess(id: string, vhost: string, [name, ...values]: readonly string[]): LineAccess {
  const rule = Object.hasOwn(rules, id) ? rules[id] : undefined
  if (rule) return {...rule(vhost, name), isRemoval: mayRemove(id, values)}
  return /^(diagnostics:)?(list|check)_/.test(id) ? {...unrestrictedAccess, group: 'reads'} : unrestrictedAccess
}

/**
 * Whether a write command in a batch may remove an object, a right or messages. All are assumed to, except the `add_…`
 * commands and a `set_permissions` that grants something. For example, `set_policy` can drop messages.
 */
function mayRemove(id: string, values: readonly string[]): boolean {
  if (id === 'set_permissions') return values.every((pattern) => pattern === '' || pattern === '^$')
  return !id.startsWith('add_')
}

/**
 * Returns `unrestrictedAccess`, so that a batch line runs alone, if the line changes the user that the batch logs in as, or
 * if it removes something and the batch stops at the first failure: a removal must not start while an earlier line may still
 * fail. Otherwise it returns `access`.
 */
export function restrictAccess(
  access: LineAccess,
  batch: {username: string | undefined; keepsGoing: boolean},
): LineAccess {
  const changesLogin = access.changes.includes(key('user', batch.username))
  return changesLogin || (access.isRemoval && !batch.keepsGoing) ? unrestrictedAccess : access
}

/** Whether two commands must keep their order. */
export const isConflicting = (one: LineAccess, other: LineAccess): boolean =>
  one.group === undefined || one.group !== other.group || affects(one, other) || affects(other, one)

/** Whether one command changes an object that the other changes or depends on. */
const affects = ({changes}: LineAccess, other: LineAccess): boolean =>
  changes.some((name) => other.changes.includes(name) || other.dependencies.includes(name))
