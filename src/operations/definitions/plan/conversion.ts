import {effectivePolicy, findForeignSettings, type PolicyRules} from '../../../client/api/effective_policy.js'
import * as overview from '../../../client/api/overview.js'
import type {NamedPolicy} from '../../../client/api/policies.js'
import {classicArguments} from '../../../client/api/queue_arguments.js'
import {isAtLeast} from '../../../client/api/versions.js'
import type {HttpClient} from '../../../client/http/client.js'
import {ToolError} from '../../../lib/errors.js'
import {canonical, type Json, type JsonObject} from '../../../lib/json.js'
import {groupBy, listed} from '../../../lib/text.js'
import {clientText} from '../../diagnostics/text.js'
import {isTemporary} from '../../messages/move/temporary.js'
import {operatorPolicy, policy, queue, vhost} from '../kinds/index.js'
import {definitionOf} from '../kinds/kind.js'
import {isOfPlugin} from '../kinds/queues.js'
import {quoted} from '../load/naming.js'
import {Consumers} from './incompatible_consumers.js'

/** From this release on, the default queue type of a virtual host can change. */
const canChangeDefault = '3.11.17'

export interface Chosen {
  vhosts: readonly string[]
  /** The names of queues; all if it is empty. */
  names: readonly string[]
  isMatch: (name: string) => boolean
  /** Whether to convert also queues that their consumers could not use any more. */
  ignoresClients: boolean
}

/** What a broker is to have, as definitions, and what people should know about it, as sentences without full stops. */
export interface Conversion {
  definitions: JsonObject
  notes: string[]
}

/**
 * Makes definitions in which classic queues are quorum queues. Policies that quorum queues would ignore get a partner for them, and
 * the virtual host gets quorum as its default type if no other classic queue needs the old one.
 *
 * @throws ToolError (65) for a name that is not there or cannot be converted, (2) for one whose consumers could not go on
 */
export async function toQuorumQueues(client: HttpClient, chosen: Chosen): Promise<Conversion> {
  const [{rabbitmq_version: release}, all] = await Promise.all([overview.get(client), vhost.list(client, [])])
  const parts: Part[] = []
  for (const name of chosen.vhosts) {
    const defaultType = String(all.find((each) => each.name === name)?.default_queue_type ?? 'classic')
    parts.push(await convertIn(client, {name, defaultType, release}, chosen))
  }
  return {
    definitions: {
      // As in an export, no text is a reference to another one.
      rabbitmq_version: release,
      vhosts: parts.flatMap(({vhosts}) => vhosts),
      policies: parts.flatMap(({policies}) => policies),
      queues: parts.flatMap(({queues}) => queues),
    },
    notes: [...new Set(parts.flatMap(({notes}) => notes))],
  }
}

interface Home {
  name: string
  defaultType: string
  release: string
}

interface Part {
  vhosts: JsonObject[]
  policies: JsonObject[]
  queues: JsonObject[]
  notes: string[]
}

async function convertIn(client: HttpClient, home: Home, chosen: Chosen): Promise<Part> {
  const {name, release, defaultType: before} = home
  const [all, policies, operatorPolicies, consumers] = await Promise.all([
    queue.list(client, [name]),
    policy.list(client, [name]),
    operatorPolicy.list(client, [name]),
    Consumers.read(client, name, release),
  ])
  const isChosen = choose(all, name, chosen)
  const classic = all.filter((item) => item.type === 'classic' && !isTemporary(String(item.name)))
  const able = classic.filter((item) => whyClassic(item) === undefined)
  const refusalIn = (after: string) => (item: JsonObject) =>
    chosen.ignoresClients ? undefined : consumers.whyRefused(item, {before, after})
  // With a default type for quorum queues, clients could not declare the classic ones that stay.
  const canAll = able.every((item) => isChosen(item) && !refusalIn('quorum')(item))
  const after = canAll && isAtLeast(release, canChangeDefault) ? 'quorum' : before
  const whyRefused = refusalIn(after)
  const converted = able.filter((item) => isChosen(item) && whyRefused(item) === undefined)
  const refusals = able.filter(isChosen).flatMap((item) => {
    const clients = consumers.of(item).map(clientText).join(', ')
    const reason = whyRefused(item)
    return reason === undefined ? [] : [`${quoted(String(item.name))} stays classic: ${clients} ${reason}`]
  })
  if (chosen.names.length > 0 && refusals.length > 0)
    throw new ToolError(
      `nothing was changed: ${refusals[0]}. Add --ignore-clients to convert it all the same.`,
      'differs',
    )
  return {
    vhosts: after === before || converted.length === 0 ? [] : [{name, default_queue_type: after}],
    policies: partnersFor(converted, {policies, operatorPolicies, release} as unknown as PolicyRules),
    queues: converted.map((item) => definitionOf(queue, toQuorum(item))),
    notes: [
      ...stayingNotes(classic.filter((item) => isChosen(item) && !able.includes(item))),
      ...refusals,
      ...(converted.length > 0 ? [...changeNotes(converted, release), ...declarationNotes(home, after)] : []),
    ],
  }
}

/** @throws ToolError (65) for a name that cannot be meant */
function choose(all: readonly JsonObject[], home: string, {names, isMatch}: Chosen): (item: JsonObject) => boolean {
  for (const name of names) {
    const found = all.find((each) => each.name === name)
    if (!found) throw new ToolError(`there is no queue '${name}' in vhost '${home}'.`, 'dataError')
    const why = found.type === 'stream' ? 'a stream' : found.type === 'classic' ? whyClassic(found) : undefined
    if (why !== undefined) throw new ToolError(`'${name}' cannot become a quorum queue: it is ${why}.`, 'dataError')
  }
  return ({name}) => (names.length === 0 || names.includes(String(name))) && isMatch(String(name))
}

/**
 * What prevents a queue from being a quorum queue, as the end of a sentence. A client that declares such a queue gets a classic one,
 * whatever the default type is.
 */
export function whyClassic({name, durable, auto_delete, exclusive}: JsonObject): string | undefined {
  if (exclusive === true) return 'exclusive'
  if (auto_delete === true) return 'auto-delete'
  if (durable !== true) return 'not durable'
  return isOfPlugin(String(name)) || queue.isBuiltIn?.({name: name as Json}) ? 'made by RabbitMQ itself' : undefined
}

const stayingNotes = (staying: readonly JsonObject[]): string[] =>
  [...groupBy(staying, whyClassic)].map(([why, items]) =>
    items.length === 1
      ? `${namesOf(items)} stays classic, since it is ${why}`
      : `${namesOf(items)} stay classic, since they are ${why}`,
  )

/** What is different for quorum queues. */
function changeNotes(converted: readonly JsonObject[], release: string): string[] {
  const having = (name: string, value?: string) =>
    converted.filter(({arguments: own}) => {
      const found = (own as JsonObject)[name]
      return value === undefined ? found !== undefined : found === value
    })
  const rejecting = having('x-overflow', 'reject-publish-dlx')
  return [
    ...classicArguments.flatMap((name) => {
      const own = having(name)
      return own.length > 0 ? [`clients must no longer declare ${namesOf(own)} with ${name}`] : []
    }),
    ...(rejecting.length > 0
      ? [`quorum queues do not know reject-publish-dlx: ${namesOf(rejecting)} will drop the oldest messages when full`]
      : []),
    ...(isAtLeast(release, '4.0')
      ? ['a quorum queue drops a message that was returned more than 20 times, unless a policy sets delivery-limit']
      : []),
  ]
}

function declarationNotes({name, release, defaultType}: Home, after: string): string[] {
  if (after === 'quorum') return []
  const why = isAtLeast(release, canChangeDefault)
    ? `the default type of ${quoted(name)} stays ${defaultType}, since other classic queues stay`
    : `RabbitMQ ${release} cannot change the default type of ${quoted(name)}`
  return [`${why}: clients that declare the converted queues must send x-queue-type: quorum`]
}

const namesOf = (items: readonly JsonObject[]): string => listed(items.map(({name}) => quoted(String(name))).sort(), 5)

/** A classic queue as a quorum queue. */
export function toQuorum(item: JsonObject): JsonObject {
  const own = Object.entries(item.arguments as JsonObject).filter(([name]) => !classicArguments.includes(name))
  return {...item, type: 'quorum', arguments: Object.fromEntries(own)}
}

/**
 * Copies policies that would not apply to quorum queues, without the settings that prevent it. The copies change nothing for
 * classic queues.
 */
export function partnersFor(converted: readonly JsonObject[], rules: PolicyRules): JsonObject[] {
  const partners = new Map<NamedPolicy, JsonObject>()
  const names = new Set(rules.policies.map(({name}) => name))
  const hasOwnTarget = isAtLeast(rules.release, '3.12')
  for (const {name} of converted) {
    const [found, next] = ['classic', 'quorum'].map(
      (type) => effectivePolicy({queue: String(name), type}, rules).policy,
    )
    if (!found || partners.has(found)) continue
    const foreign = findForeignSettings(found, 'quorum', rules.release)
    const kept = Object.fromEntries(Object.entries(found.definition).filter(([setting]) => !foreign.includes(setting)))
    // Whoever has a policy for each type has chosen what quorum queues get.
    const isSettled =
      foreign.length === 0 && (next?.['apply-to'] === 'quorum_queues' || found['apply-to'] !== 'classic_queues')
    if (isSettled || canonical(kept) === canonical(next?.definition ?? {})) continue
    const title = `${found.name}-quorum`
    partners.set(found, {
      ...(found as unknown as JsonObject),
      name: names.has(title) ? `${title}-${names.size}` : title,
      definition: kept,
      // Before 3.12, a policy cannot choose quorum queues. Classic ones follow the first policy, since it goes before this one.
      'apply-to': hasOwnTarget ? 'quorum_queues' : 'queues',
      priority: hasOwnTarget ? Number(found.priority) : Number(found.priority) - 1,
    })
  }
  return [...partners.values()]
}
