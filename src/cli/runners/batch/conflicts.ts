/**
 * Decides which lines of a batch may run at the same time: lists and checks, or lines that change the same category of
 * object (`LineAccess.group`, such as `users`) and name different objects. Across categories, the order matters in too
 * many ways to track. For example, one line may grant the permission that the next needs to delete a queue.
 */

/** The broker objects that one line of a batch changes or depends on. They decide which lines may run at the same time. */
export interface LineAccess {
  /**
   * The category of objects that the command changes, such as `users` or `queues`. Lists and checks have the category
   * `reads`. Only commands of one category may run at the same time, and a command without one runs alone.
   */
  group?: string
  changes: readonly string[]
  /**
   * The objects that the batch line needs but does not change, such as the user in `set_permissions`. No other line may
   * change them at the same time.
   */
  dependencies: readonly string[]
  /**
   * Whether the batch line may remove an object, a permission or messages. In a batch that stops at the first failure, such
   * a line waits until all earlier lines have succeeded.
   */
  isRemoval?: boolean
}

/** Returns the objects that a batch line changes or depends on, given the line's virtual host and its first argument. */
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
 * Gives `delete_vhost` a `LineAccess.group` of its own, so that a batch never runs it at the same time as `add_vhost`. On a
 * broker at its limit of virtual hosts, `add_vhost` succeeds only after the deletion.
 */
const deletedVhost: Rule = (_, name) => changeOf('deleted vhosts', key(name))
/**
 * Makes the policy commands of a batch run one at a time within a virtual host, because their order matters. As soon as
 * a queue's policy is cleared, the next matching policy applies, and its limits may drop messages.
 */
const policies: Rule = (vhost) => changeOf('policies', key(vhost))
const queue: Rule = (vhost, name) => changeOf('queues', key(vhost, name))
const globalParameter: Rule = (_, name) => changeOf('global parameters', key(name))

/**
 * The write commands that a batch may run in parallel, each with the function that returns the objects it changes or
 * depends on.
 */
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
 * Whether a write command in a batch may remove an object, a permission or messages. Only the `add_…` commands and a
 * `set_permissions` that grants something are assumed not to, so that provisioning runs in parallel. Even `set_policy` may,
 * since a length limit drops messages.
 */
function mayRemove(id: string, values: readonly string[]): boolean {
  if (id === 'set_permissions') return values.every((pattern) => pattern === '' || pattern === '^$')
  return !id.startsWith('add_')
}

/**
 * Returns `unrestrictedAccess` if a batch line must run alone, and otherwise `access`. A line must run alone if:
 * - It changes the user that the batch logs in as.
 * - It removes something, and the batch stops at the first failure. All earlier lines must then succeed first.
 */
export function restrictAccess(
  access: LineAccess,
  batch: {username: string | undefined; keepsGoing: boolean},
): LineAccess {
  const changesLogin = access.changes.includes(key('user', batch.username))
  return changesLogin || (access.isRemoval && !batch.keepsGoing) ? unrestrictedAccess : access
}

/** Whether two lines of a batch must run one after the other, instead of at the same time. */
export const isConflicting = (one: LineAccess, other: LineAccess): boolean =>
  one.group === undefined || one.group !== other.group || affects(one, other) || affects(other, one)

/** Whether one command changes an object that the other changes or depends on. */
const affects = ({changes}: LineAccess, other: LineAccess): boolean =>
  changes.some((name) => other.changes.includes(name) || other.dependencies.includes(name))
