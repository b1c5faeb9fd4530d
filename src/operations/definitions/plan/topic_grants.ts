import {usesMnesia} from '../../../client/api/features.ts'
import * as permissions from '../../../client/api/permissions/index.ts'
import {canKeepTopicGrants} from '../../../client/api/permissions/topic_retention.ts'
import * as session from '../../../client/api/session/index.ts'
import type {HttpClient} from '../../../client/http/client.ts'
import {type Risk, toRisk} from '../../../model/risks/risk.ts'
import type {VhostState} from '../../../model/vhost_state.ts'
import {exchange, topicPermission, user, vhost as vhostKind} from '../kinds/index.ts'
import {itemKeyOf} from '../kinds/kind.ts'
import {type Change, withEffects} from './plan.ts'
import {predictState} from './prediction.ts'

/**
 * Finds the topic permissions that Khepri deletes with an exchange, although the plan keeps them. Without them, users
 * are unrestricted once the exchange is declared again. Those that cannot be set again are risks. Only an administrator
 * can see them.
 *
 * @param changes the analysed changes of the virtual host
 * @param allChanges those of the whole plan, which may delete users
 */
export async function analyseTopicGrants(
  client: HttpClient,
  before: VhostState,
  changes: readonly Change[],
  allChanges: readonly Change[],
): Promise<{changes: readonly Change[]; risks: Risk[]}> {
  const {vhost, topology} = before.facts
  const deletions = changes.filter(({action}) => action === 'delete')
  if (!topology || deletions.length === 0 || deletions.some(({kind}) => kind === vhostKind)) return {changes, risks: []}
  const after = predictState(before, changes)
  const deleted = topology.exchanges.filter(({name}) => !after.routing.findExchange(name))
  if (deleted.length === 0 || !session.isAdministrator(await session.whoami(client)) || (await usesMnesia(client)))
    return {changes, risks: []}

  const names = new Set<unknown>((await listKeptGrants(client, vhost, allChanges)).map((grant) => grant.exchange))
  const restricted = deleted.filter(({name}) => names.has(name))
  const hazard = {cause: 'topic-permissions', when: 'now'} as const
  if (!(await canKeepTopicGrants(client)))
    return {changes, risks: restricted.map(({name}) => toRisk({kind: 'exchange', vhost, name}, hazard))}
  const withRestricted = (change: Change): Change => {
    const {kind, action, item, effects} = change
    // An auto-delete exchange goes with its last binding.
    const sources = new Set([item, ...(effects.bindings ?? [])].map(({source}) => source))
    const own = restricted.filter(
      ({name, auto_delete}) => (kind === exchange && name === item.name) || (auto_delete && sources.has(name)),
    )
    return action === 'delete' && own.length > 0
      ? withEffects(change, {restrictedExchanges: own.map(({name}) => name)})
      : change
  }
  return {changes: changes.map(withRestricted), risks: []}
}

/** Lists the topic permissions of a virtual host that `changes` delete neither by name nor with their user. */
async function listKeptGrants(
  client: HttpClient,
  vhost: string,
  changes: readonly Change[],
): Promise<permissions.TopicGrant[]> {
  const keys = new Set(changes.filter(({action}) => action === 'delete').map(({kind, item}) => itemKeyOf(kind, item)))
  return (await permissions.listTopicsInVhost(client, vhost)).filter(
    (grant) => !keys.has(itemKeyOf(topicPermission, grant)) && !keys.has(itemKeyOf(user, {name: grant.user})),
  )
}
