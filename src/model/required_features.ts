import {isObject, type Json, type JsonObject} from '../lib/json.ts'
import type {FeatureName} from './capabilities.ts'

// Finds the features that the settings of an object need. An older broker accepts and ignores most settings that it
// does not know, so they have to be checked before the request.

const featuresByArgument: Partial<Record<string, Partial<Record<string, FeatureName>>>> = {
  'x-queue-type': {quorum: 'quorumQueues', stream: 'streams'},
  'x-overflow': {'reject-publish': 'rejectPublish', 'reject-publish-dlx': 'rejectPublishDlx'},
  'x-single-active-consumer': {true: 'singleActiveConsumer'},
  'x-dead-letter-strategy': {'at-least-once': 'atLeastOnceDeadLettering'},
  'x-queue-version': {2: 'classicQueueVersions'},
}

/** Lists the version-dependent RabbitMQ features, such as `streams`, that a queue with these arguments needs. */
export function listQueueFeatures(args: JsonObject): FeatureName[] {
  const names = Object.entries(args).flatMap(([name, value]) => featuresByArgument[name]?.[String(value)] ?? [])
  if (args['x-stream-initial-offset']) names.push('streamInitialOffset')
  return args['x-queue-type'] === 'quorum' && 'x-message-ttl' in args ? [...names, 'quorumMessageTtl'] : names
}

/** Lists the version-dependent RabbitMQ features that a binding with these arguments needs. */
export const listBindingFeatures = (args: JsonObject): FeatureName[] =>
  String(args['x-match']).endsWith('-with-x') ? ['matchingOfXHeaders'] : []

/** Lists the version-dependent RabbitMQ features that a policy or an operator policy needs. */
export function listPolicyFeatures(applyTo: Json | undefined, definition: JsonObject): FeatureName[] {
  const names = listQueueFeatures(
    Object.fromEntries(Object.entries(definition).map(([key, value]) => [`x-${key}`, value])),
  )
  return /^(\w+_queues|streams)$/.test(String(applyTo)) ? [...names, 'policiesByQueueType'] : names
}

interface VhostFields {
  description?: Json | undefined
  tags?: Json | undefined
  default_queue_type?: Json | undefined
  protected_from_deletion?: Json | undefined
}

/** Lists the version-dependent RabbitMQ features needed to create a virtual host with these fields, or to update them. */
export function listVhostFeatures(fields: VhostFields, action: 'create' | 'update'): FeatureName[] {
  const {description, tags, default_queue_type: type, protected_from_deletion: isProtected} = fields
  const names: FeatureName[] = isProtected === true ? ['deletionProtection'] : []
  if (action === 'update') {
    if (description !== undefined || tags !== undefined) names.push('vhostMetadataUpdate')
    if (type !== undefined) names.push('defaultQueueTypeUpdate')
  } else {
    if (description || String(tags ?? '') !== '') names.push('vhostMetadata')
    if (type === 'quorum' || type === 'stream') names.push('defaultQueueType')
  }
  return names
}

const featuresByComponent: Partial<Record<string, FeatureName>> = {
  operator_policy: 'operatorPolicies',
  'vhost-limits': 'vhostLimits',
}

const toObject = (value: Json | undefined): JsonObject => (isObject(value) ? value : {})

/** Lists the features needed to create an item from the list `category` of a definitions file, such as `queues`. */
export function listItemFeatures(category: string, item: JsonObject): FeatureName[] {
  switch (category) {
    case 'queues':
      return listQueueFeatures(toObject(item.arguments))
    case 'bindings':
      return listBindingFeatures(toObject(item.arguments))
    case 'policies':
      return listPolicyFeatures(item['apply-to'], toObject(item.definition))
    case 'vhosts':
      return listVhostFeatures({...item, ...toObject(item.metadata)}, 'create')
    case 'users':
      return listUserFeatures(item)
    case 'topic_permissions':
      return ['topicPermissions']
    case 'parameters':
      return listParameterFeatures(String(item.component), toObject(item.value))
    default:
      return []
  }
}

function listUserFeatures({limits, password_hash: hash, hashing_algorithm: algorithm}: JsonObject): FeatureName[] {
  const names: FeatureName[] = Object.keys(limits ?? {}).length > 0 ? ['userLimits'] : []
  return hash && algorithm === 'rabbit_password_hashing_pbkdf2_sha256' ? [...names, 'pbkdf2Hashes'] : names
}

function listParameterFeatures(component: string, value: JsonObject): FeatureName[] {
  const feature = featuresByComponent[component]
  if (feature) return [feature, ...listPolicyFeatures(value['apply-to'], toObject(value.definition))]
  if (component === 'federation-upstream' && 'queue-type' in value) return ['federationQueueType']
  if (component !== 'shovel') return []
  if ('src-consumer-args' in value) return ['shovelConsumerArguments']
  return Object.keys(value).some((key) =>
    /^(src|dest)-(protocol|delete-after|prefetch-count|add-forward-headers)$/.test(key),
  )
    ? ['shovelProtocols']
    : []
}
