/** The objects that a command changes or needs. */
export interface Claims {
  /** Whether it only reads, may change anything, or touches only the objects that it names. */
  reach: 'reads' | 'all' | 'named'
  changes: readonly string[]
  /** Objects that must exist, and that no other command may change at the same time. */
  needs: readonly string[]
}

type Words = readonly (string | undefined)[]
type Rule = (vhost: string, words: Words) => Omit<Claims, 'reach'>

const key = (...parts: readonly (string | undefined)[]) => JSON.stringify(parts)

const user: Rule = (_, [name]) => ({changes: [key('user', name)], needs: []})
const vhostOf = (name: string | undefined) => key('vhost', name)
const namedVhost: Rule = (_, [name]) => ({changes: [vhostOf(name)], needs: []})
const ownVhost: Rule = (vhost) => ({changes: [vhostOf(vhost)], needs: []})
/** Permissions need both the user and the virtual host. */
const grant: Rule = (vhost, [name]) => ({
  changes: [key('permissions', vhost, name)],
  needs: [vhostOf(vhost), key('user', name)],
})
/** An object in a virtual host, named by the first arguments. */
const inVhost =
  (kind: string, count = 1): Rule =>
  (vhost, words) => ({changes: [key(kind, vhost, ...words.slice(0, count))], needs: [vhostOf(vhost)]})
const ofCluster: Rule = (_, [name]) => ({changes: [key('global', name)], needs: []})

/** Policies of a virtual host keep their order: a queue that loses one gets the next one at once, which may drop messages. */
const policies = inVhost('policies', 0)
const parameter: Rule = (vhost, words) =>
  words[0] === 'operator_policy' ? policies(vhost, words) : inVhost('parameter', 2)(vhost, words)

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
  set_vhost_limits: ownVhost,
  clear_vhost_limits: ownVhost,
  trace_on: ownVhost,
  trace_off: ownVhost,
  set_permissions: grant,
  clear_permissions: grant,
  set_topic_permissions: grant,
  clear_topic_permissions: grant,
  set_policy: policies,
  clear_policy: policies,
  set_operator_policy: policies,
  clear_operator_policy: policies,
  set_parameter: parameter,
  clear_parameter: parameter,
  delete_queue: inVhost('queue'),
  purge_queue: inVhost('queue'),
  set_global_parameter: ofCluster,
  clear_global_parameter: ofCluster,
}

/** For a command that may change anything. */
export const claimsOfAll: Claims = {reach: 'all', changes: [], needs: []}

/** @param id the command's id, with its topic */
export function claimsOf(id: string, vhost: string, words: Words): Claims {
  const rule = Object.hasOwn(rules, id) ? rules[id] : undefined
  if (rule) return {reach: 'named', ...rule(vhost, words)}
  return /^(diagnostics:)?(list|check)_/.test(id) ? {...claimsOfAll, reach: 'reads'} : claimsOfAll
}

/** Whether two commands must keep their order. */
export function collide(one: Claims, other: Claims): boolean {
  if (one.reach !== 'named' || other.reach !== 'named') return !(one.reach === 'reads' && other.reach === 'reads')
  return changesFor(one, other) || changesFor(other, one)
}

/** Whether one command changes an object that the other changes or needs. */
function changesFor({changes}: Claims, other: Claims): boolean {
  for (const name of changes) if (other.changes.includes(name) || other.needs.includes(name)) return true
  return false
}
