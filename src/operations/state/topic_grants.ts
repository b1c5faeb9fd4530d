import * as exchanges from '../../client/api/exchanges/index.ts'
import {usesMnesia} from '../../client/api/features.ts'
import {findOrList} from '../../client/api/lookup.ts'
import * as permissions from '../../client/api/permissions/index.ts'
import {canKeepTopicGrants} from '../../client/api/permissions/topic_retention.ts'
import * as session from '../../client/api/session/index.ts'
import type {HttpClient} from '../../client/http/client.ts'
import {toBindingKey} from '../../model/routing.ts'
import type {Binding, Exchange} from '../../model/topology.ts'
import {loadVhost} from './load.ts'

export interface TopicGrantLoss {
  /** The exchanges to pass to `keepTopicGrants`. */
  restricted: Exchange[]
  /** Why nothing may be deleted, if the broker would not accept the permissions again. */
  blocker?: string
}

/**
 * Finds the topic exchanges whose permissions Khepri would delete: those that are deleted by name, and auto-delete ones that
 * lose their last binding. Only an administrator can see topic permissions, so for other users there are none.
 */
export async function findTopicGrantLoss(
  client: HttpClient,
  vhost: string,
  {exchangeNames = [], binding}: {exchangeNames?: readonly string[]; binding?: Binding},
): Promise<TopicGrantLoss> {
  if (!session.isAdministrator(await session.whoami(client))) return {restricted: []}
  const grants = await permissions.listTopicsInVhost(client, vhost)
  if (grants.length === 0 || (await usesMnesia(client))) return {restricted: []}
  const names = [...new Set(grants.map(({exchange}) => exchange))]
  const found = await findOrList(
    names,
    (name) => exchanges.find(client, vhost, name),
    () => exchanges.list(client, vhost, ['name', 'type', 'auto_delete']),
  )
  const topics = found.filter(({name, type}) => type === 'topic' && names.includes(name))
  const before = await loadVhost(client, vhost, {
    exchanges: topics.flatMap((each) => (each.auto_delete ? each.name : [])),
  })
  const {routing} = before.withChanges({
    exchanges: before.topology.exchanges.filter(({name}) => !exchangeNames.includes(name)),
    bindings: before.topology.bindings.filter((each) => !binding || toBindingKey(each) !== toBindingKey(binding)),
  })
  const restricted = topics.filter((each) =>
    each.auto_delete ? !routing.findExchange(each.name) : exchangeNames.includes(each.name),
  )
  const grant = grants.find(({exchange}) => restricted.some(({name}) => name === exchange))
  if (!grant || (await canKeepTopicGrants(client))) return {restricted}
  const command = client.formatCommand(['clear_topic_permissions', '-p', vhost, grant.user, grant.exchange])
  const blocker = `The broker would also delete topic permissions, so their users would be unrestricted if the exchange is declared again. If that is intended, clear each of them first, as with: ${command}`
  return {restricted, blocker}
}
