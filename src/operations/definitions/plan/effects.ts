import * as clients from '../../../client/api/clients.js'
import * as exchanges from '../../../client/api/exchanges.js'
import {unpublishable} from '../../../client/api/message_losses.js'
import * as overview from '../../../client/api/overview.js'
import {describeOutage, sumOf} from '../../../client/api/queue_counts.js'
import * as queues from '../../../client/api/queues.js'
import * as session from '../../../client/api/session.js'
import {listWithHiddenBindings} from '../../../client/api/unavailable_queues.js'
import type {HttpClient} from '../../../client/http/client.js'
import type {JsonObject} from '../../../lib/json.js'
import {groupBy} from '../../../lib/text.js'
import {findKeepers} from '../../messages/move/capacity.js'
import {binding, exchange, operatorPolicy, policy, queue, vhost} from '../kinds/index.js'
import {keyOf} from '../kinds/kind.js'
import {type Change, keepsMessages, type Plan} from './plan.js'
import {addPolicyEffects} from './policy_effects.js'
import {contentsOf, isLoss, type Usage, usageOf} from './usage.js'

/** Counts what the changes of a plan lose, and says which option they need for it. */
export async function addEffects(client: HttpClient, {changes, losses}: Plan): Promise<void> {
  for (const [name, own] of groupBy(changes, ({kind, item}) => String(kind === vhost ? item.name : item.vhost))) {
    const removed = own.filter(({kind, action}) => kind === queue && (action === 'replace' || action === 'delete'))
    const isGone = own.some(({kind, action}) => kind === vhost && action === 'delete')
    const isNew = own.some(({kind, action}) => kind === vhost && action === 'create')
    if (removed.length > 0 || isGone) {
      const usage = await usageOf(client, name)
      for (const change of removed) addLosses(change, usage.get(String(change.item.name)))
      const replaced = removed.filter(({action}) => action === 'replace')
      if (replaced.length > 0) await addClients(client, name, replaced)
      for (const change of own)
        if (change.kind === vhost && isGone) await addContents(client, change, [...usage.values()])
    }
    const isShaped = own.some(
      ({kind, action}) => kind === policy || kind === operatorPolicy || (kind === queue && action === 'replace'),
    )
    if (isShaped && !isGone && !isNew) losses.push(...(await addPolicyEffects(client, name, own)))
    const moved = own.filter(({kind, action}) => action !== 'create' && (kind === exchange || kind === queue))
    if (moved.length > 0) await addBindings(client, name, moved)
    await addOutageObjections(client, name, moved)
    const replaced = own.filter(({action}) => action === 'replace')
    if (replaced.length > 0) await addRisks(client, name, replaced)
  }
}

/** @param usage missing if the queue has been deleted since the plan was made, and may be declared again */
function addLosses(change: Change, usage: Usage | undefined): void {
  const known = usage ?? {type: String(change.live?.type), messages: 'unknown', consumers: 0}
  const {messages, consumers, outage} = known
  Object.assign(change, {messages, consumers}, outage && {outage})
  if (!keepsMessages(change) && isLoss(known)) change.needs.push('allow-data-loss')
}

/** Refuses the changes that need a queue whose node is down, on versions that hide such a queue. */
async function addOutageObjections(client: HttpClient, vhost: string, changes: readonly Change[]): Promise<void> {
  const affected = changes.filter(({kind, action, outage}) => (kind === exchange ? action === 'replace' : outage))
  if (affected.length === 0) return
  const hidden = await listWithHiddenBindings(client, vhost)
  const [first] = hidden
  if (!first) return
  const {rabbitmq_version: release} = await overview.get(client)
  for (const change of affected) {
    if (change.kind === exchange)
      change.objection ??= `RabbitMQ ${release} does not list all bindings while ${describeOutage(first)}`
    else if (hidden.some(({name}) => name === change.item.name))
      change.objection ??= `RabbitMQ ${release} cannot delete a queue while its node is down`
  }
}

/**
 * A client that is connected while its queue is replaced may lose messages: those that it holds, and those that it publishes
 * straight to the queue.
 */
async function addClients(client: HttpClient, name: string, changes: readonly Change[]): Promise<void> {
  const [consuming, publishing] = await Promise.all([
    clients.listConsuming(client, name),
    clients.listPublishingDirectly(client, name),
  ])
  for (const change of changes) {
    const users = [...(consuming.get(String(change.item.name)) ?? []), ...publishing].map(({user}) => user)
    if (users.length === 0) continue
    change.keepOut = [...new Set(users)]
    change.needs.push('disconnect')
  }
}

/** Finds what nobody can keep away while an object is replaced. */
async function addRisks(client: HttpClient, name: string, changes: readonly Change[]): Promise<void> {
  const [caller, all] = await Promise.all([
    session.whoami(client),
    queues.list(client, name, ['name', 'type', 'arguments']),
  ])
  const {name: login} = caller
  const letters = (await findKeepers(client, name, all)).map(({keeps}) => ({
    exchange: keeps.get('dead-letter-exchange'),
    key: keeps.get('dead-letter-routing-key'),
  }))
  const alternates = changes.some(({kind}) => kind === exchange) ? await listAlternates(client, name) : new Set()
  const isUsed = async ({kind, item}: Change) =>
    kind === exchange &&
    (await exchanges.find(client, name, String(item.name)))?.message_stats?.publish_in !== undefined
  for (const change of changes) {
    const sharesLogin = change.keepOut?.includes(login)
    const getsLetters = letters.some(({exchange: to, key}) =>
      change.kind === exchange ? to === change.item.name : to === '' && key === change.item.name,
    )
    change.risks = [
      ...(getsLetters ? ['dead letters that come meanwhile may be lost'] : []),
      ...(change.kind === exchange && alternates.has(change.item.name)
        ? ['messages that come meanwhile may be lost, since it is an alternate exchange']
        : (await isUsed(change))
          ? ['messages that are published meanwhile may be lost']
          : []),
      ...(change.bindings ?? []).flatMap((own) =>
        [...unpublishable(own.arguments as JsonObject)].map(
          ([argument, why]) => `a binding would not come back as it is, since its argument '${argument}' ${why}`,
        ),
      ),
      ...(change.kind === queue && !session.seesAll(caller)
        ? [`clients may lose messages, since ${login} does not see who they are: use a user with the monitoring tag`]
        : []),
      ...(sharesLogin
        ? [
            `clients of ${login} cannot be kept out and may lose messages, since you log in as ${login} too: use another user`,
          ]
        : []),
    ]
    if (sharesLogin) change.keepOut = change.keepOut?.filter((user) => user !== login) ?? []
    if (change.risks.length > 0 && !change.needs.includes('allow-data-loss')) change.needs.push('allow-data-loss')
  }
}

/** The exchanges that get what other exchanges cannot route. */
async function listAlternates(client: HttpClient, vhost: string): Promise<Set<unknown>> {
  const all = await exchanges.list(client, vhost, ['name', 'arguments', 'policy'])
  return new Set(await Promise.all(all.map((each) => exchanges.alternateOf(client, vhost, each))))
}

async function addContents(client: HttpClient, change: Change, all: readonly Usage[]): Promise<void> {
  const contents = await contentsOf(client, String(change.item.name))
  change.contents = new Set(contents.map(([kind, item]) => keyOf(kind, item)))
  change.queues = all.length
  change.messages = sumOf(all.map(({messages}) => messages))
  const outage = all.find((each) => each.outage)?.outage
  if (outage) change.outage = outage
  change.consumers = all.reduce((sum, {consumers}) => sum + consumers, 0)
  if (all.some(isLoss)) change.needs.push('allow-data-loss')
}

async function addBindings(client: HttpClient, name: string, changes: readonly Change[]): Promise<void> {
  const ends = new Map<string, JsonObject[]>(changes.map(({kind, item}) => [endOf(kind.name, item.name), []]))
  for (const each of await binding.list(client, [name])) {
    const own = new Set([endOf('exchange', each.source), endOf(each.destination_type, each.destination)])
    for (const end of own) ends.get(end)?.push(each)
  }
  for (const change of changes) change.bindings = ends.get(endOf(change.kind.name, change.item.name)) ?? []
}

/** Tells a queue from an exchange of the same name. */
const endOf = (type: unknown, name: unknown) => `${type} ${name}`
