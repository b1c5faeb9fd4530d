import type {Limits} from '../../../client/api/limits.ts'
import type {Grant} from '../../../client/api/permissions/index.ts'
import {checkLinkLogins} from '../../../client/api/permissions/link_logins.ts'
import * as session from '../../../client/api/session/index.ts'
import {checkLockout} from '../../../client/api/users/lockout.ts'
import type {HttpClient} from '../../../client/http/client.ts'
import {countBy} from '../../../lib/collections.ts'
import {NothingChanged, ToolError} from '../../../lib/errors.ts'
import type {JsonObject} from '../../../lib/json.ts'
import {endSentence} from '../../../lib/text.ts'
import type {Redactor} from '../../../output/redactor.ts'
import {preflight, type Requirements, type ResourceAccess} from '../../preflight.ts'
import {countAdditionalQueues, queueReplacementRequirements} from '../../replace/requirements.ts'
import {hasLocalUri} from '../../state/link_uris.ts'
import {assertNoPartition} from '../../state/partitions.ts'
import {generateTemporaryName, journalPurpose, temporaryObjectName} from '../../temporary.ts'
import {binding, exchange, parameter, permission, queue, user, vhost as vhostKind, vhostLimits} from '../kinds/index.ts'
import {mergeRaisedLimits} from '../kinds/vhost_limits.ts'
import {type Change, hasWrites, movesMessages, type Plan, type Recovery, vhostNameOf} from './plan.ts'

/**
 * Runs the preflight checks of a plan. Whether the version supports each object is checked during planning.
 *
 * @param ifNoEntry see `Requirements`
 * @throws NothingChanged (69, 77) for an unmet requirement, (2) if the plan would lock out the last administrator
 */
export async function preflightPlan(client: HttpClient, plan: Plan, ifNoEntry?: 'assume'): Promise<void> {
  const {name} = await session.whoami(client)
  try {
    for (const requirements of [...plan.recoveries.map(toRecoveryRequirements), ...listRequirements(plan, name)])
      await preflight(client, {...requirements, ifNoEntry})
    if (needsLocalUri(plan)) await preflight(client, {purpose: localUriPurpose, usesLocalUris: true})
    await checkLinks(client, plan, name)
  } catch (error) {
    if (!(error instanceof NothingChanged) || plan.recoveries.length === 0) throw error
    const notes = ['To roll the interrupted run back instead, add --abort.']
    throw new NothingChanged(error.reason, error.exit, {notes})
  }
  const userChanges = plan.changes
    .filter(({kind}) => kind === user)
    .map(({action, item}) => [String(item.name), action === 'delete' ? undefined : item] as const)
  await checkLockout(client, new Map(userChanges))
}

const localUriPurpose = 'move the messages of a queue, or give a link a URI without a host and a password'

const needsLocalUri = ({changes, recoveries}: Plan): boolean =>
  changes.some(movesMessages) ||
  changes.some(({kind, action, item}) => kind === parameter && action !== 'delete' && hasLocalUri(item)) ||
  recoveries.some((recovery) => toRecoveryRequirements(recovery).plugins?.length)

async function checkLinks(client: HttpClient, {changes}: Plan, username: string): Promise<void> {
  const written = changes.filter(({action}) => action !== 'delete')
  const grantsAccess = ({kind, item, effects}: Change) =>
    effects.grantee !== undefined || (kind === permission && item.user === username)
  const planned = {
    newVhosts: written.filter(({kind}) => kind === vhostKind).map(vhostNameOf),
    grantedVhosts: written.filter(grantsAccess).map(vhostNameOf),
  }
  for (const {kind, item} of written) if (kind === parameter) await checkLinkLogins(client, item, planned)
}

/** Predicts an error of `apply` that no flag overrides, such as a missing permission, with its redacted reason. */
export async function predictFailure(
  client: HttpClient,
  plan: Plan,
  redactor: Redactor,
): Promise<{error: ToolError; reason: string} | undefined> {
  try {
    await assertNoPartition(client)
    if (hasWrites(plan)) await preflightPlan(client, plan, 'assume')
    const blocker = plan.changes.find((change) => change.blocker !== undefined)?.blocker
    if (blocker !== undefined) throw new NothingChanged(endSentence(blocker))
    return undefined
  } catch (error) {
    if (!(error instanceof ToolError)) throw error
    return {error, reason: redactor.text(error instanceof NothingChanged ? error.reason : error.message)}
  }
}

const toRecoveryRequirements = ({run: {journal, objects}, blockedUsers}: Recovery): Requirements => ({
  ...(objects.some(({item}) => item.kind === 'queue') && queueReplacementRequirements),
  plugins: objects.some((each) => each.item.kind === 'queue' && each.hasTemporaryObject) ? ['rabbitmq_shovel'] : [],
  ...(journal.blockedUsers.length > 0 && {tag: 'administrator'}),
  purpose: 'finish an interrupted replacement',
  blockedUsers,
})

function listRequirements({changes, recoveries}: Plan, username: string): Requirements[] {
  const ownGrants = changes.filter(
    ({kind, action, item}) => kind === permission && action !== 'delete' && item.user === username,
  )
  const plannedGrants = ownGrants.map(({item}) => item as Grant)
  const newVhosts = changes.filter(({kind, action}) => kind === vhostKind && action === 'create').map(vhostNameOf)
  const replacements = changes.filter(({action}) => action === 'replace')
  const replacedQueueCounts = countBy(
    replacements.filter(({kind}) => kind === queue),
    ({item}) => String(item.vhost),
  )
  const existingCounts = countBy(
    recoveries.flatMap(({run}) => run.objects).filter((each) => each.item.kind === 'queue' && each.hasTemporaryObject),
    ({item}) => item.vhost,
  )
  const additionalQueues = new Map(
    [...replacedQueueCounts].map(([vhost, count]) => [
      vhost,
      countAdditionalQueues(count) - (existingCounts.get(vhost) ?? 0),
    ]),
  )
  // Concurrent declarations can get past the broker's own check.
  const creations = changes.filter(({kind, action}) => kind === queue && action === 'create')
  const createdCounts = [...countBy(creations, ({item}) => String(item.vhost))]
  const newQueues = new Map(createdCounts.filter(([vhost]) => !newVhosts.includes(vhost)))
  const blockedUsers = [...new Set(replacements.flatMap((change) => change.effects.blockedUsers ?? []))]
  const isFederation = (name: unknown) => String(name).startsWith('federation-upstream')
  const hasUpstream = changes.some(
    ({action, item, live}) =>
      action !== 'delete' &&
      ((!live && isFederation(item.component)) || Object.keys(item.definition ?? {}).some(isFederation)),
  )
  const hasShovel = changes.some(
    ({kind, action, item}) => kind === parameter && action !== 'delete' && item.component === 'shovel',
  )
  const requirements: (Requirements | false)[] = [
    ...[...new Set(changes.map(({kind}) => kind))].map(({plural, access}) => ({
      purpose: `change ${plural}`,
      tag: access,
    })),
    additionalQueues.size > 0 && {
      ...queueReplacementRequirements,
      additionalQueues,
      plugins: changes.some(movesMessages) ? ['rabbitmq_shovel'] : [],
    },
    // The temporary exchange holds the topic permissions of other users.
    replacements.some(({kind}) => kind === exchange) && {
      purpose: 'replace exchanges',
      tag: 'administrator',
      needsStatistics: true,
    },
    blockedUsers.length > 0 && {purpose: 'disconnect clients', tag: 'administrator', blockedUsers},
    replacements.some(({effects}) => effects.shovels) && {
      purpose: 'restart the shovels of a replaced queue',
      tag: 'administrator',
    },
    {
      purpose: 'create objects',
      additionalQueues: newQueues,
      raisedLimits: collectRaisedLimits(changes),
    },
    hasUpstream && {purpose: 'create federation upstreams and policies', plugins: ['rabbitmq_federation']},
    hasShovel && {purpose: 'create shovels', plugins: ['rabbitmq_shovel']},
    {
      purpose: 'delete queues, exchanges and bindings',
      permissions: changes
        .filter(({action}) => action === 'delete' || action === 'replace')
        .flatMap(listResourceAccess),
      plannedGrants,
    },
  ]
  return requirements.filter((each) => each !== false)
}

/** The API checks the permissions for a deletion or a replacement as it does for a client. */
function listResourceAccess({kind, action, item, effects: {bindings = [], returnExchange}}: Change): ResourceAccess[] {
  const vhost = String(item.vhost)
  if (action === 'replace') {
    const name = String(item.name)
    const names = [name, temporaryObjectName({kind: kind === queue ? 'queue' : 'exchange', name})]
    if (returnExchange !== undefined) names.push(returnExchange)
    return [
      // The lease
      {vhost, access: 'configure', name: generateTemporaryName(journalPurpose)},
      ...names.flatMap((each) =>
        (['configure', 'write', 'read'] as const).map((access) => ({vhost, access, name: each})),
      ),
      ...bindings.flatMap((each) => listBindingAccess(vhost, each)),
    ]
  }
  if (kind === queue || kind === exchange) return [{vhost, access: 'configure', name: String(item.name)}]
  return kind === binding ? listBindingAccess(vhost, item) : []
}

const listBindingAccess = (vhost: string, {source, destination}: JsonObject): ResourceAccess[] => [
  {vhost, access: 'write', name: String(destination)},
  {vhost, access: 'read', name: String(source)},
]

/**
 * Returns the limits that will apply while a plan creates its queues, for the virtual hosts in which it raises or
 * removes one. Decreases are applied later.
 */
function collectRaisedLimits(changes: Plan['changes']): Map<string, Limits> {
  const limitsByVhost = new Map<string, Limits>()
  for (const {action, item, live} of changes.filter(({kind}) => kind === vhostLimits)) {
    const raised = live && mergeRaisedLimits(action === 'delete' ? {} : item, live)
    if (raised) limitsByVhost.set(String(item.vhost), raised.limits as Limits)
  }
  return limitsByVhost
}
