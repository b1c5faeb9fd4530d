import {
  findUnsupportedSettings,
  type PolicyRules,
  resolveEffectivePolicy,
} from '../../../client/api/effective_policy.js'
import * as overview from '../../../client/api/overview.js'
import type {NamedPolicy} from '../../../client/api/policies.js'
import {classicArguments} from '../../../client/api/queue_arguments.js'
import {supports} from '../../../client/capabilities.js'
import type {HttpClient} from '../../../client/http/client.js'
import {groupBy} from '../../../lib/collections.js'
import {NothingChanged, ToolError} from '../../../lib/errors.js'
import {type Json, type JsonObject, omitFields, toCanonicalJson} from '../../../lib/json.js'
import {formatList} from '../../../lib/text.js'
import {formatApplication} from '../../diagnostics/text.js'
import {isTemporary} from '../../messages/move/temporary.js'
import {operatorPolicy, policy, queue, vhost} from '../kinds/index.js'
import {toDefinition} from '../kinds/kind.js'
import {toPolicyRules} from '../kinds/policies.js'
import {isPluginQueue} from '../kinds/queues.js'
import {quote} from '../load/naming.js'
import {fetchConsumerCompatibility} from './incompatible_consumers.js'

export interface ConversionOptions {
  vhosts: readonly string[]
  /** The names of the queues to convert; empty for all queues. */
  names: readonly string[]
  isMatch: (name: string) => boolean
  /** Whether to convert a queue even if its consumers are incompatible with quorum queues. */
  ignoresClients: boolean
}

/** The desired state as definitions, and notes for the user as sentences without a final period. */
export interface QuorumConversion {
  definitions: JsonObject
  notes: string[]
}

/**
 * Builds definitions that turn classic queues into quorum queues. A policy that would not apply to quorum queues gets a
 * copy that does. The default queue type of a virtual host becomes `quorum` unless a remaining classic queue needs the
 * old default.
 *
 * @throws ToolError (65) if a named queue does not exist or cannot be converted, (2) if its consumers are incompatible
 */
export async function planQuorumConversion(client: HttpClient, options: ConversionOptions): Promise<QuorumConversion> {
  const [{rabbitmq_version: version}, liveVhosts] = await Promise.all([overview.get(client), vhost.list(client, [])])
  const conversions = []
  for (const name of options.vhosts) {
    const defaultType = String(liveVhosts.find((item) => item.name === name)?.default_queue_type ?? 'classic')
    conversions.push(await planVhostConversion(client, {name, defaultType, version}, options))
  }
  return {
    definitions: {
      // Marks the definitions as an export, so that they are not interpolated.
      rabbitmq_version: version,
      vhosts: conversions.flatMap(({vhosts}) => vhosts),
      policies: conversions.flatMap(({policies}) => policies),
      queues: conversions.flatMap(({queues}) => queues),
    },
    notes: [...new Set(conversions.flatMap(({notes}) => notes))],
  }
}

interface VhostInfo {
  name: string
  defaultType: string
  version: string
}

async function planVhostConversion(client: HttpClient, vhostInfo: VhostInfo, options: ConversionOptions) {
  const {name, version, defaultType: before} = vhostInfo
  const [liveQueues, policies, operatorPolicies, consumers] = await Promise.all([
    queue.list(client, [name]),
    policy.list(client, [name]),
    operatorPolicy.list(client, [name]),
    fetchConsumerCompatibility(client, name, version),
  ])
  const isSelected = createQueueSelector(liveQueues, name, options)
  const classicQueues = liveQueues.filter((item) => item.type === 'classic' && !isTemporary(String(item.name)))
  const convertibleQueues = classicQueues.filter((item) => findConversionBlocker(item) === undefined)
  const createIncompatibilityCheck = (after: string) => (item: JsonObject) =>
    options.ignoresClients ? undefined : consumers.findIncompatibility(item, {before, after})
  // With `quorum` as the default type, clients could not declare the queues that remain classic.
  const convertsAll = convertibleQueues.every((item) => isSelected(item) && !createIncompatibilityCheck('quorum')(item))
  const after = convertsAll && supports(version, 'defaultQueueTypeUpdate') ? 'quorum' : before
  const findIncompatibility = createIncompatibilityCheck(after)
  const convertedQueues = convertibleQueues.filter((item) => isSelected(item) && !findIncompatibility(item))
  const incompatibilities = convertibleQueues.filter(isSelected).flatMap((item) => {
    const clients = consumers.getApplications(item).map(formatApplication).join(', ')
    const reason = findIncompatibility(item)
    return reason === undefined ? [] : [`${quote(String(item.name))} stays classic: ${clients} ${reason}`]
  })
  if (options.names.length > 0 && incompatibilities.length > 0)
    throw new NothingChanged(`${incompatibilities[0]}. Add --ignore-clients to convert it all the same.`)
  const unconvertibleQueues = classicQueues.filter((item) => isSelected(item) && !convertibleQueues.includes(item))
  const notes = [...describeUnconvertibleQueues(unconvertibleQueues), ...incompatibilities]
  if (convertedQueues.length > 0)
    notes.push(...describeBehaviorChanges(convertedQueues, version), ...describeDeclarationChanges(vhostInfo, after))
  return {
    vhosts: after === before || convertedQueues.length === 0 ? [] : [{name, default_queue_type: after}],
    policies: deriveQuorumPolicies(convertedQueues, toPolicyRules(policies, operatorPolicies, version)),
    queues: convertedQueues.map((item) => toDefinition(queue, toQuorumQueue(item))),
    notes,
  }
}

/** @throws ToolError (65) if a named queue does not exist or cannot be converted */
function createQueueSelector(liveQueues: JsonObject[], vhostName: string, {names, isMatch}: ConversionOptions) {
  for (const name of names) {
    const liveQueue = liveQueues.find((item) => item.name === name)
    if (!liveQueue) throw new ToolError(`there is no queue '${name}' in vhost '${vhostName}'.`, 'dataError')
    if (liveQueue.type !== 'classic' && liveQueue.type !== 'stream') continue
    const blocker = liveQueue.type === 'stream' ? 'a stream' : findConversionBlocker(liveQueue)
    if (blocker !== undefined)
      throw new ToolError(`'${name}' cannot become a quorum queue: it is ${blocker}.`, 'dataError')
  }
  return ({name}: JsonObject) => (names.length === 0 || names.includes(String(name))) && isMatch(String(name))
}

/**
 * Returns why a queue cannot be a quorum queue, as a phrase that completes "it is …", or `undefined` if it can. A
 * client that declares such a queue gets a classic queue, regardless of the default queue type.
 */
export function findConversionBlocker({name, durable, auto_delete, exclusive}: JsonObject): string | undefined {
  if (exclusive === true) return 'exclusive'
  if (auto_delete === true) return 'auto-delete'
  if (durable !== true) return 'not durable'
  return isPluginQueue(String(name)) || queue.isBuiltIn?.({name: name as Json}) ? 'made by RabbitMQ itself' : undefined
}

const describeUnconvertibleQueues = (unconvertibleQueues: readonly JsonObject[]): string[] =>
  [...groupBy(unconvertibleQueues, findConversionBlocker)].map(([blocker, items]) =>
    items.length === 1
      ? `${formatQueueNames(items)} stays classic, since it is ${blocker}`
      : `${formatQueueNames(items)} stay classic, since they are ${blocker}`,
  )

/** Lists the differences between classic and quorum queues that affect the converted queues. */
function describeBehaviorChanges(convertedQueues: readonly JsonObject[], version: string): string[] {
  const notes: string[] = []
  for (const name of classicArguments) {
    const affected = convertedQueues.filter((item) => (item.arguments as JsonObject)[name] !== undefined)
    if (affected.length > 0) notes.push(`clients must no longer declare ${formatQueueNames(affected)} with ${name}`)
  }
  const rejecting = convertedQueues.filter(
    (item) => (item.arguments as JsonObject)['x-overflow'] === 'reject-publish-dlx',
  )
  if (rejecting.length > 0)
    notes.push(
      `quorum queues do not know reject-publish-dlx: ${formatQueueNames(rejecting)} will drop the oldest messages when full`,
    )
  if (supports(version, 'defaultDeliveryLimit'))
    notes.push(
      'a quorum queue drops a message that was returned more than 20 times, unless a policy sets delivery-limit',
    )
  return notes
}

function describeDeclarationChanges({name, version, defaultType}: VhostInfo, newDefaultType: string): string[] {
  if (newDefaultType === 'quorum') return []
  const reason = supports(version, 'defaultQueueTypeUpdate')
    ? `the default type of ${quote(name)} stays ${defaultType}, since other classic queues stay`
    : `RabbitMQ ${version} cannot change the default type of ${quote(name)}`
  return [`${reason}: clients that declare the converted queues must send x-queue-type: quorum`]
}

const formatQueueNames = (items: readonly JsonObject[]): string =>
  formatList(items.map(({name}) => quote(String(name))).sort(), 5)

/** Converts a classic queue item to a quorum queue item, dropping the arguments that only classic queues support. */
export function toQuorumQueue(item: JsonObject): JsonObject {
  return {...item, type: 'quorum', arguments: omitFields(item.arguments as JsonObject, classicArguments)}
}

/**
 * Returns copies of the policies that would stop applying to the converted queues, without the settings that quorum
 * queues do not support. The copies do not affect classic queues.
 */
export function deriveQuorumPolicies(convertedQueues: readonly JsonObject[], rules: PolicyRules): JsonObject[] {
  const copies = new Map<NamedPolicy, JsonObject>()
  const names = new Set(rules.policies.map(({name}) => name))
  const canTargetQuorumQueues = supports(rules.version, 'policiesByQueueType')
  for (const {name} of convertedQueues) {
    const [classicPolicy, quorumPolicy] = ['classic', 'quorum'].map(
      (type) => resolveEffectivePolicy({queue: String(name), type}, rules).policy,
    )
    if (!classicPolicy || copies.has(classicPolicy)) continue
    const unsupportedSettings = findUnsupportedSettings(classicPolicy, 'quorum', rules.version)
    const supportedSettings = omitFields(classicPolicy.definition, unsupportedSettings)
    // A user who has one policy per queue type has already chosen the settings for quorum queues.
    const isAlreadyCovered =
      unsupportedSettings.length === 0 &&
      (quorumPolicy?.['apply-to'] === 'quorum_queues' || classicPolicy['apply-to'] !== 'classic_queues')
    if (isAlreadyCovered || toCanonicalJson(supportedSettings) === toCanonicalJson(quorumPolicy?.definition ?? {}))
      continue
    const copyName = `${classicPolicy.name}-quorum`
    copies.set(classicPolicy, {
      ...(classicPolicy as unknown as JsonObject),
      name: names.has(copyName) ? `${copyName}-${names.size}` : copyName,
      definition: supportedSettings,
      // Before 3.12, a policy cannot target quorum queues. Classic queues keep the source policy because its priority
      // is higher.
      'apply-to': canTargetQuorumQueues ? 'quorum_queues' : 'queues',
      priority: canTargetQuorumQueues ? Number(classicPolicy.priority) : Number(classicPolicy.priority) - 1,
    })
  }
  return [...copies.values()]
}
