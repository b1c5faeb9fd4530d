import type {Connection} from '../../../client/api/connections/index.ts'
import type {Grant, Permissions} from '../../../client/api/permissions/index.ts'
import {groupBy, groupValues} from '../../../lib/collections.ts'
import {ToolError} from '../../../lib/errors.ts'
import {MatchBudget} from '../../../lib/patterns.ts'
import {formatList, selectPlural} from '../../../lib/text.ts'
import {compileBytePattern} from '../../../model/byte_pattern.ts'
import {supports} from '../../../model/capabilities.ts'
import {keyOf} from '../../../model/topology.ts'
import type {Snapshot} from '../../snapshot/snapshot.ts'
import {type FindingSubject, findingsByVhost} from '../finding.ts'
import {formatSubjects} from '../text.ts'
import {isAmqp091Client} from './clients.ts'
import {gainsCapability, type UpgradeContext, type UpgradeRule} from './rule.ts'
import {toNewestPatch} from './versions.ts'

const allPermissions = ['configure', 'write', 'read'] as const

/** Lists the permissions that each suffice for a passive declare on a version. Empty if no permission is needed. */
function listSufficientPermissions(version: string): readonly (keyof Permissions)[] {
  if (!supports(version, 'authorizedPassiveDeclares')) return []
  return supports(version, 'passiveDeclaresWithAnyPermission') ? allPermissions : ['configure']
}

/**
 * Returns a test of whether `grant` gives any of `permissions` on a name. If there are none, every name passes.
 *
 * @throws ToolError (65) if a pattern cannot be evaluated
 */
function createMatcher(
  grant: Grant,
  permissions: readonly (keyof Permissions)[],
  budget: MatchBudget,
): (name: string) => boolean {
  if (permissions.length === 0) return () => true
  const matchers = permissions.map((permission) => compileBytePattern(grant[permission] || '^$', budget))
  return (name) => matchers.some((isMatch) => isMatch(name))
}

/** A user who loses the right to declare something passively in the upgrade, or whose permissions are unknown. */
interface AffectedUser {
  user: string
  vhost: string
  connections: string[]
  /** An object that the user could no longer declare passively; `undefined` if the permissions are unknown. */
  example?: FindingSubject | undefined
}

/** Groups the exchanges and the non-exclusive queues by virtual host. Only its own connection can declare an exclusive queue. */
const groupObjects = ({queues, exchanges}: Snapshot) =>
  groupBy<FindingSubject, string | undefined>(
    [
      ...queues.filter(({exclusive}) => !exclusive).map(({vhost, name}) => ({kind: 'queue' as const, vhost, name})),
      ...exchanges.map(({vhost, name}) => ({kind: 'exchange' as const, vhost, name: name || 'amq.default'})),
    ],
    ({vhost}) => vhost,
  )

/** Finds an object that a user can no longer declare passively, if any; `{}` if a pattern cannot be evaluated. */
function assessGrant(
  {from, to}: UpgradeContext,
  grant: Grant,
  objects: readonly FindingSubject[],
  budget: MatchBudget,
): {example?: FindingSubject; hasNoPermission?: boolean} | undefined {
  try {
    const wasPermitted = createMatcher(grant, listSufficientPermissions(from), budget)
    const isPermitted = createMatcher(grant, listSufficientPermissions(toNewestPatch(to)), budget)
    const example = objects.find(({name}) => !isPermitted(name) && wasPermitted(name))
    if (!example) return undefined
    const hasPermission = createMatcher(grant, allPermissions, budget)
    // The exclusive queue of a client has a generated name, and may not exist yet.
    return {example, hasNoPermission: !hasPermission('amq.gen-x') && !objects.some(({name}) => hasPermission(name))}
  } catch (error) {
    // Nothing is known about a pattern that JavaScript cannot run.
    if (error instanceof ToolError) return {}
    throw error
  }
}

/** Whether a connection is known to use a protocol without passive declares: any but AMQP 0-9-1 and 0-8. */
const lacksPassiveDeclares = ({protocol}: Connection) => protocol !== undefined && !/^(AMQP|Direct) 0/.test(protocol)

/** The API does not show who uses passive declares, so the result is based on permissions. */
function listAffectedUsers(upgrade: UpgradeContext): AffectedUser[] {
  const {cluster, grants, from, to} = upgrade
  const before = listSufficientPermissions(from)
  const after = listSufficientPermissions(toNewestPatch(to))
  const isStricter = after.length > 0 && (before.length === 0 || after.length < before.length)
  if (!isStricter || !grants) return []

  const objectsByVhost = groupObjects(cluster.snapshot)
  const toKey = ({vhost = '', user}: {vhost?: string; user: string}) => keyOf({vhost, name: user})
  const connectionsByUser = groupBy(cluster.snapshot.connections.filter(isAmqp091Client), toKey)
  const usersOfOtherProtocols = new Set(cluster.snapshot.connections.filter(lacksPassiveDeclares).map(toKey))
  const listConnections = (key: string) => connectionsByUser.get(key)?.map(({name}) => name) ?? []

  const budgets = new Map(grants.map(({vhost}) => [vhost, new MatchBudget()]))
  const internalUsers = grants.flatMap((grant): AffectedUser[] => {
    const budget = budgets.get(grant.vhost) as MatchBudget
    const assessment = assessGrant(upgrade, grant, objectsByVhost.get(grant.vhost) ?? [], budget)
    if (!assessment) return []
    const {example, hasNoPermission = false} = assessment
    const connections = listConnections(toKey(grant))
    // Monitoring users have an entry without permissions only to see the virtual host in the management API.
    if (connections.length === 0 && (hasNoPermission || usersOfOtherProtocols.has(toKey(grant)))) return []
    return [{user: grant.user, vhost: grant.vhost, connections, example}]
  })
  // OAuth 2, LDAP and the HTTP backend keep their permissions outside the broker.
  const grantees = new Set(grants.map(toKey))
  const externalUsers = [...connectionsByUser]
    .filter(([key]) => !grantees.has(key))
    .map(([key, [{user, vhost = ''}]]) => ({user, vhost, connections: listConnections(key)}))
  return [...internalUsers, ...externalUsers]
}

const describeRequirement = ({to}: UpgradeContext) =>
  listSufficientPermissions(toNewestPatch(to)).length === 1
    ? 'the configure permission'
    : 'a permission (configure, write or read)'

export const possiblePassiveDeclaresRule: UpgradeRule = {
  name: 'possible-passive-declares',
  source: 'release notes of 4.2.6, 4.2.7, 4.3.0 and 4.3.1, seen on 4.3.6',
  find: (upgrade) =>
    groupValues(listAffectedUsers(upgrade), ({vhost}) => vhost).map((users) => {
      const [{vhost}] = users
      const names = formatList(users.map(({user}) => JSON.stringify(user)).sort(), 5)
      const example = users.find((user) => user.example)?.example
      const subject = example ? formatSubjects([example]) : `those in vhost ${JSON.stringify(vhost)}`
      return {
        objects: [],
        message: `whether clients of ${selectPlural(users, 'user', 'users')} ${names} passively declare queues or exchanges on which they lack ${describeRequirement(upgrade)}, such as ${subject}: on ${upgrade.to} they get 403 ACCESS_REFUSED`,
        clients: upgrade.cluster.findApplications(users.flatMap(({connections}) => connections)),
        command: ['list_permissions', '-p', vhost],
      }
    }),
}

export const orphanedTopicPermissionsRule: UpgradeRule = {
  name: 'orphaned-topic-permissions',
  source: 'rabbit_auth_backend_internal.erl of 4.3.2, seen from 4.2.5 to 4.3.6',
  find(upgrade) {
    if (!gainsCapability(upgrade, 'topicPermissionsNeedExchange')) return []
    const {cluster, topicGrants = []} = upgrade
    const existing = new Set(cluster.snapshot.exchanges.map(keyOf))
    const missing = topicGrants
      .map(({vhost, exchange}) => ({vhost, name: exchange}))
      // Every virtual host has the default exchange, so without it the exchanges were not listed.
      .filter((exchange) => existing.has(keyOf({...exchange, name: ''})) && !existing.has(keyOf(exchange)))
    const distinct = groupValues(missing, keyOf).map(([first]) => first)
    return findingsByVhost('exchange', distinct, (exchanges) => ({
      message: `${selectPlural(exchanges, 'does not exist, but has', 'do not exist, but have')} topic permissions: from 4.3.2 on they stay, but definitions that contain them cannot be imported or applied. Declare the exchange, or clear them`,
      command: ['list_topic_permissions', '-p', exchanges[0].vhost],
    }))
  },
}
