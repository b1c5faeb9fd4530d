import * as health from '../client/api/health.ts'
import * as limits from '../client/api/limits.ts'
import * as nodes from '../client/api/nodes/index.ts'
import * as plugins from '../client/api/nodes/plugins.ts'
import * as permissions from '../client/api/permissions/index.ts'
import * as queues from '../client/api/queues/index.ts'
import * as session from '../client/api/session/index.ts'
import {hasStatistics} from '../client/api/statistics.ts'
import * as users from '../client/api/users/index.ts'
import * as versions from '../client/api/versions.ts'
import type {HttpClient} from '../client/http/client.ts'
import {tokenAdvice} from '../client/http/login.ts'
import {toNeed} from '../client/http/needs.ts'
import {type ExitName, ignoreStatus, NothingChanged, statisticsDisabledReason, ToolError} from '../lib/errors.ts'
import {toCanonicalJson} from '../lib/json.ts'
import {awaitInOrder} from '../lib/parallel.ts'
import {endSentence, pluralize} from '../lib/text.ts'
import {compileBytePatterns} from '../model/byte_pattern.ts'
import {describeMissing, type FeatureName, seriesOf} from '../model/capabilities.ts'

/** The user tag that an operation needs. A higher one is accepted too. */
export type AccessLevel = 'administrator' | 'policymaker' | 'management'

/**
 * A permission on a queue or an exchange. Even an administrator needs it for requests that the API performs as an AMQP
 * client, such as publishing.
 */
export interface ResourceAccess {
  vhost: string
  access: 'configure' | 'write' | 'read'
  name: string
}

/** What an operation of several steps needs from a cluster, so that it does not fail halfway. */
export interface Requirements {
  /** What the operation does, as a verb phrase for error messages, such as `move messages`. */
  purpose: string
  features?: readonly FeatureName[]
  tag?: AccessLevel
  /** Whether the operation gives a link a URI without a host and a password, for which the version decides the `tag`. */
  usesLocalUris?: boolean
  /** These are checked only for an internal administrator, because other users cannot read their permissions. */
  permissions?: readonly ResourceAccess[]
  /**
   * What to do in a virtual host where the user has no entry. By default a temporary user acts. `assume` is for a prediction,
   * which writes nothing, and `refuse` for something that outlives the command.
   */
  ifNoEntry?: 'assume' | 'refuse' | undefined
  /** The permissions that the operation grants to the current user before it needs them. */
  plannedGrants?: readonly permissions.Grant[]
  plugins?: readonly plugins.RequiredPlugin[]
  /** Whether management statistics must be enabled, as they must for the API to list consumers and channels. */
  needsStatistics?: boolean
  /** Whether the operation creates replicated objects, for which a majority of the nodes must be in service. */
  needsMajority?: boolean
  /** Whether all nodes must run the same release series, because defaults such as the delivery limit differ. */
  needsOneVersion?: boolean
  /** Whether the operation publishes messages, which a resource alarm would block. */
  publishes?: boolean
  /** How many queues the operation adds, by virtual host. */
  additionalQueues?: ReadonlyMap<string, number>
  /** How many more it may turn out to need. They cause no refusal, but the advice of one leaves room for them. */
  possibleQueueCount?: number | undefined
  /** The limits that the operation sets before it adds queues, against which `additionalQueues` is checked. */
  raisedLimits?: ReadonlyMap<string, limits.Limits>
  /** The users whose connections the operation closes and blocks. */
  blockedUsers?: readonly string[]
}

/** Tests one of the `Requirements`. Returns why it is not met, starting in lower case, or `undefined` if it is met. */
type Check = (client: HttpClient, requirements: Requirements) => Promise<string | undefined>

/**
 * Checks the requirements of an operation, and changes nothing. Call it before the first change, and in a dry run.
 *
 * @param cluster names the cluster in the message, if the operation involves two
 * @throws NothingChanged (77) for a missing tag or permission or a token that is about to expire, (69) for anything else
 */
export async function preflight(client: HttpClient, requirements: Requirements, cluster?: string): Promise<void> {
  const unmet = await findUnmet(client, requirements, [[checkToken, 'noPermission'], ...checks])
  if (unmet) throw new NothingChanged(`${cluster === undefined ? '' : `on ${cluster}, `}${unmet.text}`, unmet.exit)
}

/**
 * Checks the requirements of a step that follows earlier changes, such as a rollback. Unlike `preflight`, it accepts an
 * access token that is about to expire.
 *
 * @throws ToolError (77) for a missing tag or permission, (69) for anything else
 */
export async function assertRequirements(client: HttpClient, requirements: Requirements): Promise<void> {
  const unmet = await findUnmet(client, requirements)
  if (unmet) throw new ToolError(unmet.text, unmet.exit)
}

async function findUnmet(client: HttpClient, requirements: Requirements, selectedChecks = checks) {
  const results = selectedChecks.map(([check, exit]) => ({result: check(client, requirements), exit}))
  await Promise.allSettled(results.map(({result}) => result))
  for (const {result, exit} of results) {
    const unmet = await result
    if (unmet) return {text: endSentence(unmet), exit}
  }
  return undefined
}

/**
 * The minimum remaining lifetime, in seconds, of the OAuth 2 access token when an operation starts. `long` is for
 * operations that publish messages or block users. Both are low, because many tokens last only five minutes.
 */
const minTokenValidity = {default: 30, long: 120}

const checkToken: Check = async (client, {purpose, publishes, blockedUsers = []}) => {
  const required = minTokenValidity[publishes || blockedUsers.length > 0 ? 'long' : 'default']
  return (await client.login.getRemainingMs()) < required * 1000
    ? `the token is valid for less than ${pluralize(required, 'second')}, which is too short to ${purpose}: ${tokenAdvice}`
    : undefined
}

const checkFeatures: Check = async (client, {purpose, features = [], blockedUsers = []}) => {
  const names = blockedUsers.length > 0 ? [...features, 'closingByUser' as const] : features
  const nodeVersions = names.length > 0 ? await versions.list(client) : []
  const reason = names.map((name) => describeMissing(nodeVersions, name)).find(Boolean)
  return reason && `${reason}, so rmqctl cannot ${purpose}`
}

/**
 * The user tags that grant each access level.
 *
 * @see https://www.rabbitmq.com/docs/management#permissions
 */
const tagsByAccessLevel: Readonly<Record<AccessLevel, readonly string[]>> = {
  administrator: ['administrator'],
  policymaker: ['administrator', 'policymaker'],
  management: ['administrator', 'policymaker', 'monitoring', 'management'],
}

/** Checks that the user has the required tag, and returns the problem as a clause if not: `GET /api/whoami`. */
export const checkTag: Check = async (client, {purpose, usesLocalUris, ...requirements}) => {
  if (!usesLocalUris && requirements.tag === undefined) return undefined
  const [{name, tags}, isRestricted] = await awaitInOrder([
    session.whoami(client),
    usesLocalUris && versions.nodeSupports(client, 'restrictedLocalUris'),
  ])
  const tag = isRestricted ? 'administrator' : (requirements.tag ?? 'policymaker')
  const hasTag = session.parseTags(tags).some((each) => tagsByAccessLevel[tag].includes(each))
  return hasTag ? undefined : `user '${name}' needs the ${tag} tag to ${purpose}`
}

/**
 * Whether `preflight` can read the current user's permissions in a virtual host, which the API reveals only to an
 * administrator in the internal user database.
 */
export async function canCheckPermissions(client: HttpClient, vhost: string): Promise<boolean> {
  const user = await session.whoami(client)
  if (!session.isAdministrator(user) || (await session.isExternal(client))) return false
  return user.is_internal_user ?? (await permissions.findOwn(client, [vhost])) !== undefined
}

const checkPermissions: Check = async (
  client,
  {purpose, permissions: required = [], plannedGrants = [], ifNoEntry},
) => {
  if (required.length === 0) return undefined
  const caller = await session.whoami(client)
  const vhosts = [...new Set(required.map(({vhost}) => vhost))]
  const liveGrants = session.isAdministrator(caller) ? await permissions.findOwn(client, vhosts) : undefined
  if (!liveGrants) return undefined
  const grants = [...plannedGrants, ...liveGrants]
  const matchers = new Map<string, ReturnType<typeof compileBytePatterns>>()
  const isPermitted = ({vhost, access, name}: (typeof required)[number]) => {
    const pattern = grants.find((grant) => grant.vhost === vhost)?.[access] ?? ''
    const match = matchers.getOrInsertComputed(pattern, () => compileBytePatterns([pattern]))
    // An empty pattern denies everything.
    return pattern !== '' && match(name)(0)
  }
  const mayLackEntry = async (vhost: string) =>
    ifNoEntry === 'assume' || (!ifNoEntry && (await client.holdAccess(vhost, {rights: 'all'})) !== 'unavailable')
  for (const vhost of vhosts) {
    if (!grants.some((grant) => grant.vhost === vhost) && (await mayLackEntry(vhost))) continue
    const denied = required.filter((permission) => permission.vhost === vhost && !isPermitted(permission))
    const unknown = denied.find((permission) => isPermitted(permission) === undefined)
    if (unknown)
      return `the ${unknown.access} pattern of user '${caller.name}' in vhost '${vhost}' cannot be evaluated: simplify it to ${purpose}`
    if (denied.length === 0) continue
    const advice = await session.describeGrant(
      client,
      vhost,
      denied.map(({access, name}) => toNeed(access, name)),
    )
    return `user '${caller.name}' lacks permissions in vhost '${vhost}' to ${purpose}. ${advice}`
  }
  return undefined
}

const checkPlugins: Check = async (client, {purpose, plugins: names = []}) => {
  for (const name of names)
    if ((await plugins.isRunning(client, name)) === false)
      return `rmqctl needs a plugin to ${purpose} (for a container, see 'rmqctl help docker'). On every node, run: rabbitmq-plugins enable ${name}`
  return undefined
}

const checkStatistics: Check = async (client, {purpose, needsStatistics}) =>
  needsStatistics && !(await hasStatistics(client))
    ? `rmqctl must list clients to ${purpose}, but ${statisticsDisabledReason}`
    : undefined

/** Always passes without the monitoring tag, which is needed to see nodes. The broker reports the error later. */
const checkNodes: Check = async (client, {purpose, needsMajority}) => {
  if (!needsMajority) return undefined
  const members = (await nodes.listStates(client)) ?? []
  const absent = members.filter(({running, being_drained: isDrained}) => !running || isDrained)
  const states = absent.map(({name, running}) => `node ${name} is ${running ? 'drained' : 'down'}`)
  return absent.length > 0 && absent.length >= members.length / 2
    ? `rmqctl needs a majority of the nodes to ${purpose}, but ${states.join(' and ')}`
    : undefined
}

const checkVersions: Check = async (client, {purpose, needsOneVersion}) => {
  const nodeVersions = needsOneVersion ? await versions.list(client) : []
  return new Set(nodeVersions.map(seriesOf)).size > 1
    ? `the nodes run different versions (${nodeVersions.join(', ')}): finish the upgrade before you ${purpose}`
    : undefined
}

const checkAlarms: Check = async (client, {purpose, publishes}) => {
  const alarms = (publishes && (await health.listAlarms(client).catch(ignoreStatus(401, 403)))) || []
  const alarm = alarms.find(({resource}) => resource !== 'file descriptors')
  return (
    alarm && `node ${alarm.node} has a ${alarm.resource} alarm, which blocks publishers, so rmqctl cannot ${purpose}`
  )
}

/** @see https://www.rabbitmq.com/docs/vhosts#limits */
const checkQueueLimits: Check = async (client, {purpose, additionalQueues, possibleQueueCount = 0, raisedLimits}) => {
  const vhosts = [...(additionalQueues?.keys() ?? [])]
  const vhostLimits = await limits.listForVhosts(client, vhosts).catch(ignoreStatus(401, 403))
  for (const {vhost, limits: current} of vhostLimits ?? []) {
    const values = raisedLimits?.get(vhost) ?? current
    const [limit, additionalCount] = [Number(values['max-queues'] ?? -1), additionalQueues?.get(vhost)]
    if (limit < 0 || additionalCount === undefined) continue
    const neededCount = (await queues.list(client, vhost, ['name'])).length + additionalCount
    if (neededCount <= limit) continue
    const newLimit = neededCount + possibleQueueCount
    const problem = `vhost '${vhost}' is limited to ${pluralize(limit, 'queue')}, but needs ${possibleQueueCount > 0 ? 'up to ' : ''}${newLimit} to ${purpose}`
    if (values !== current) return `${problem}: raise max-queues in the definitions`
    // The command replaces all limits of the virtual host.
    const command = ['set_vhost_limits', '--vhost', vhost, toCanonicalJson({...current, 'max-queues': newLimit})]
    return `${problem}. To raise max-queues, run: rmqctl ${client.formatCommand(command)}`
  }
  return undefined
}

/** rmqctl blocks a user with a connection limit of 0, and only internal users can have limits. */
const checkBlockedUsers: Check = async (client, {blockedUsers = []}) => {
  for (const name of blockedUsers)
    if (!(await users.exists(client, name)))
      return `the clients of user '${name}' cannot be blocked, because it is not an internal user: first stop the clients that authenticate with OAuth 2, LDAP or another backend`
  return undefined
}

/** The preflight checks with their exit codes, in reporting order: problems that the user cannot remedy come first. */
const checks: readonly (readonly [Check, ExitName])[] = [
  [checkFeatures, 'unavailable'],
  [checkTag, 'noPermission'],
  [checkPermissions, 'noPermission'],
  [checkPlugins, 'unavailable'],
  [checkStatistics, 'unavailable'],
  [checkNodes, 'unavailable'],
  [checkVersions, 'unavailable'],
  [checkAlarms, 'unavailable'],
  [checkQueueLimits, 'unavailable'],
  [checkBlockedUsers, 'unavailable'],
]
