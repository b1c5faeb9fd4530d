/** The objects that a command changes or depends on. */
export interface ResourceAccess {
  /** Whether it only reads, may change anything, or touches only the objects that it names. */
  scope: 'reads' | 'all' | 'named'
  changes: readonly string[]
  /** Objects that must exist, and that no other command may change at the same time. */
  dependencies: readonly string[]
}

type CommandArgs = readonly (string | undefined)[]
type Rule = (vhost: string, args: CommandArgs) => Omit<ResourceAccess, 'scope'>

const key = (...parts: readonly (string | undefined)[]) => JSON.stringify(parts)

const user: Rule = (_, [name]) => ({changes: [key('user', name)], dependencies: []})
const vhostKey = (name: string | undefined) => key('vhost', name)
const namedVhost: Rule = (_, [name]) => ({changes: [vhostKey(name)], dependencies: []})
const currentVhost: Rule = (vhost) => ({changes: [vhostKey(vhost)], dependencies: []})
/** Permissions need both the user and the virtual host. */
const permissionsRule: Rule = (vhost, [name]) => ({
  changes: [key('permissions', vhost, name)],
  dependencies: [vhostKey(vhost), key('user', name)],
})
/** An object in a virtual host, named by the first arguments. */
const inVhost =
  (kind: string, count = 1): Rule =>
  (vhost, args) => ({changes: [key(kind, vhost, ...args.slice(0, count))], dependencies: [vhostKey(vhost)]})
const globalParameter: Rule = (_, [name]) => ({changes: [key('global', name)], dependencies: []})

/** Policies of a virtual host keep their order: a queue that loses one gets the next one at once, which may drop messages. */
const policies = inVhost('policies', 0)
const parameter: Rule = (vhost, args) =>
  args[0] === 'operator_policy' ? policies(vhost, args) : inVhost('parameter', 2)(vhost, args)

/** The commands that touch only the objects that they name. */
const rules: Readonly<Record<string, Rule>> = {
  add_user: user,
  change_password: user,
  clear_password: user,
  delete_user: user,
  set_user_tags: user,
  authenticate_user: user,
  set_user_limits: user,
  clear_user_limits: user,
  add_vhost: namedVhost,
  delete_vhost: namedVhost,
  update_vhost_metadata: namedVhost,
  set_vhost_tags: namedVhost,
  enable_vhost_deletion_protection: namedVhost,
  disable_vhost_deletion_protection: namedVhost,
  set_vhost_limits: currentVhost,
  clear_vhost_limits: currentVhost,
  trace_on: currentVhost,
  trace_off: currentVhost,
  set_permissions: permissionsRule,
  clear_permissions: permissionsRule,
  set_topic_permissions: permissionsRule,
  clear_topic_permissions: permissionsRule,
  set_policy: policies,
  clear_policy: policies,
  set_operator_policy: policies,
  clear_operator_policy: policies,
  set_parameter: parameter,
  clear_parameter: parameter,
  delete_queue: inVhost('queue'),
  purge_queue: inVhost('queue'),
  set_global_parameter: globalParameter,
  clear_global_parameter: globalParameter,
}

/** For a command that may change anything. */
export const unrestrictedAccess: ResourceAccess = {scope: 'all', changes: [], dependencies: []}

/** @param id the command's id, with its topic */
export function getResourceAccess(id: string, vhost: string, args: CommandArgs): ResourceAccess {
  const rule = Object.hasOwn(rules, id) ? rules[id] : undefined
  if (rule) return {scope: 'named', ...rule(vhost, args)}
  return /^(diagnostics:)?(list|check)_/.test(id) ? {...unrestrictedAccess, scope: 'reads'} : unrestrictedAccess
}

/** Every command depends on the user that the batch logs in as, so a change of that user runs alone. */
export const withLogin = (access: ResourceAccess, username: string): ResourceAccess =>
  access.changes.includes(key('user', username)) ? unrestrictedAccess : access

/** Whether two commands must keep their order. */
export function isConflicting(one: ResourceAccess, other: ResourceAccess): boolean {
  if (one.scope !== 'named' || other.scope !== 'named') return !(one.scope === 'reads' && other.scope === 'reads')
  return affects(one, other) || affects(other, one)
}

/** Whether one command changes an object that the other changes or depends on. */
const affects = ({changes}: ResourceAccess, other: ResourceAccess): boolean =>
  changes.some((name) => other.changes.includes(name) || other.dependencies.includes(name))
