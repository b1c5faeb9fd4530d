/**
 * JSON Schemas for policy keys and optional arguments. They reject only what every RabbitMQ version rejects or ignores.
 */

import leven from 'leven'
import type {Json, JsonObject} from '../../../lib/json.ts'
import {toMap} from './values.ts'

export const queueTypes = ['classic', 'quorum', 'stream']
export const exchangeTypes = [
  ...['direct', 'fanout', 'topic', 'headers'],
  ...['x-consistent-hash', 'x-delayed-message', 'x-random'],
]

/** Returns the known name of which `name` is a likely misspelling, such as `max-length` for `max-lenght`. */
export const findIntendedName = (name: string, knownNames: readonly string[]): string | undefined =>
  knownNames.includes(name) ? undefined : knownNames.find((known) => leven(known, name.toLowerCase()) <= 2)

/** Only a misspelt queue type is known to be wrong, because plugins add types, and the API does not list them. */
export function describeMistakenType(type: Json | undefined): string | undefined {
  const intended = findIntendedName(String(type), queueTypes)
  return intended && `there is no queue type ${type}: write ${intended}`
}

const stringSchema = {type: 'string'}
export const patternSchema = {type: 'string', format: 'rabbitmq-pattern'}
const atLeast = (minimum: number) => ({type: 'integer', minimum})
const oneOf = (...values: (string | number)[]) => ({enum: values})
const leaderLocators = ['client-local', 'balanced', 'random', 'least-leaders']

/** Settings that exist both as a policy key and, with the prefix `x-`, as a queue argument. */
const sharedSettings = {
  'message-ttl': {...atLeast(0), description: 'In milliseconds'},
  expires: {...atLeast(1), description: 'Delete the queue after it has been unused for this many milliseconds'},
  'max-length': atLeast(0),
  'max-length-bytes': atLeast(0),
  'max-in-memory-length': atLeast(0),
  'max-in-memory-bytes': atLeast(0),
  overflow: oneOf('drop-head', 'reject-publish', 'reject-publish-dlx'),
  'dead-letter-exchange': stringSchema,
  'dead-letter-routing-key': stringSchema,
  'dead-letter-strategy': oneOf('at-most-once', 'at-least-once'),
  'delivery-limit': {type: 'integer'},
  'consumer-timeout': {...atLeast(0), description: 'In milliseconds'},
  'consumer-disconnected-timeout': {...atLeast(0), description: 'In milliseconds; from RabbitMQ 4.3 on'},
  'delayed-retry-type': {...oneOf('all', 'failed', 'returned', 'disabled'), description: 'From RabbitMQ 4.3 on'},
  'delayed-retry-min': {...atLeast(0), description: 'In milliseconds; from RabbitMQ 4.3 on'},
  'delayed-retry-max': {...atLeast(0), description: 'In milliseconds; from RabbitMQ 4.3 on'},
  'queue-leader-locator': oneOf(...leaderLocators),
  'queue-master-locator': stringSchema,
  'member-placement-tag': {...stringSchema, description: 'From RabbitMQ 4.4 on'},
  'queue-mode': oneOf('default', 'lazy'),
  'queue-version': oneOf(1, 2),
  'max-age': {type: 'string', format: 'rabbitmq-age', description: 'Such as 7D'},
  'stream-max-segment-size-bytes': {...atLeast(0), maximum: 3_000_000_000},
  'stream-filter-size-bytes': {...atLeast(16), maximum: 255},
  'initial-cluster-size': atLeast(0),
}

export const policySettings = {
  ...sharedSettings,
  'alternate-exchange': stringSchema,
  'queue-master-locator': oneOf(...leaderLocators, 'min-masters'),
  'shards-per-node': {...atLeast(0), description: 'Needs the sharding plugin'},
  'routing-key': {...stringSchema, description: 'Needs the sharding plugin'},
  'federation-upstream': stringSchema,
  'federation-upstream-set': stringSchema,
  'federation-upstream-pattern': patternSchema,
  'target-group-size': atLeast(1),
  'ha-mode': oneOf('all', 'exactly', 'nodes'),
  'ha-params': {type: ['integer', 'array']},
  'ha-sync-mode': oneOf('manual', 'automatic'),
  'ha-sync-batch-size': atLeast(1),
  'ha-promote-on-shutdown': oneOf('always', 'when-synced'),
  'ha-promote-on-failure': oneOf('always', 'when-synced'),
}

/** The keys that an operator policy accepts: the `operator_policy_validator` entries of RabbitMQ 4.4. */
export const operatorPolicyKeys: readonly (keyof typeof policySettings)[] = [
  'delayed-retry-max',
  'delayed-retry-min',
  'delayed-retry-type',
  'delivery-limit',
  'expires',
  'max-in-memory-bytes',
  'max-in-memory-length',
  'max-length',
  'max-length-bytes',
  'member-placement-tag',
  'message-ttl',
  'overflow',
  'queue-version',
  'target-group-size',
]

const tenYearsMs = 315_360_000_000

export const queueArguments = {
  ...Object.fromEntries(Object.entries(sharedSettings).map(([name, schema]) => [`x-${name}`, schema])),
  'x-message-ttl': {...sharedSettings['message-ttl'], maximum: tenYearsMs},
  'x-expires': {...sharedSettings.expires, maximum: tenYearsMs},
  'x-initial-cluster-size': atLeast(1),
  'x-queue-leader-locator': oneOf(...leaderLocators, 'min-masters'),
  'x-queue-type': stringSchema,
  'x-max-priority': {...atLeast(0), maximum: 255},
  'x-single-active-consumer': {type: 'boolean'},
  'x-quorum-initial-group-size': atLeast(1),
  'x-stream-initial-offset': {...atLeast(0), description: 'From RabbitMQ 4.4 on'},
}

/** Returns the cure if an unknown key of a policy is a queue argument, as a clause. */
export function describeArgumentAsKey(key: string): string | undefined {
  const name = key.replace(/^x-/, '')
  if (Object.hasOwn(policySettings, name)) return `${key} is an argument: in a policy, write ${name}`
  return Object.hasOwn(queueArguments, `x-${name}`)
    ? `a policy cannot set ${key}: set x-${name} in the arguments of the queues`
    : undefined
}

export const exchangeArguments = {'alternate-exchange': policySettings['alternate-exchange']}

/** The fields of policies and operator policies, except the name. */
export const policyFields = {
  pattern: {...patternSchema, description: 'A regular expression for names of queues and exchanges'},
  'apply-to': {
    ...oneOf('all', 'queues', 'exchanges', 'classic_queues', 'quorum_queues', 'streams'),
    default: 'all',
  },
  definition: {
    $ref: '#/definitions/policy_settings',
    description: 'Such as message-ttl, max-length, dead-letter-exchange',
  },
  priority: {
    type: 'number',
    default: 0,
    description: 'The matching policy with the highest priority applies',
  },
}

/** Virtual host and user limits. A negative value means unlimited. */
export const limits = {
  'max-connections': {type: 'integer'},
  'max-queues': {type: 'integer'},
  'max-channels': {type: 'integer'},
}

/** Returns a clause if a map of limits has a name that the broker would reject. */
export function describeUnknownLimit(value: Json | undefined, knownNames: readonly string[]): string | undefined {
  const unknown = Object.keys(toMap(value)).find((name) => !knownNames.includes(name))
  return unknown && `its limits are ${knownNames.join(' and ')}, not ${unknown}`
}

const withType = (type: string | string[], ...names: string[]) =>
  Object.fromEntries(names.map((name) => [name, {type}]))
const atBothEnds = (...names: string[]) => names.flatMap((name) => [`src-${name}`, `dest-${name}`])

const linkSettings = {
  'reconnect-delay': {type: 'number'},
  'prefetch-count': {type: 'number'},
  'ack-mode': oneOf('on-confirm', 'on-publish', 'no-ack'),
}

/** The message properties that a shovel can overwrite. */
const publishProperties = {
  type: ['object', 'array'],
  additionalProperties: false,
  properties: {
    ...withType('string', 'content_type', 'content_encoding', 'correlation_id', 'reply_to', 'expiration'),
    ...withType('string', 'message_id', 'type', 'user_id', 'app_id', 'cluster_id'),
    ...withType('number', 'delivery_mode', 'priority', 'timestamp'),
  },
}

const deleteAfter = {type: ['string', 'integer'], if: {type: 'integer'}, else: oneOf('never', 'queue-length')}

/** The components of the runtime parameters of RabbitMQ and its own plugins. */
export const components = [
  'shovel',
  'federation-upstream',
  'federation-upstream-set',
  'operator_policy',
  'vhost-limits',
]

/** The settings of shovels and federation upstreams, for all protocols. */
export const settingsByComponent = new Map<string, {required: string[]; properties: JsonObject}>(
  Object.entries({
    shovel: {
      required: atBothEnds('uri'),
      properties: {
        ...linkSettings,
        ...withType(['string', 'array'], ...atBothEnds('uri')),
        ...withType('string', ...atBothEnds('queue', 'exchange', 'exchange-key', 'address'), 'src-consumer-name'),
        ...withType(['object', 'array'], ...atBothEnds('queue-args'), 'src-consumer-args', 'internal_owner'),
        ...withType(['object', 'array'], 'dest-properties', 'dest-application-properties', 'dest-message-annotations'),
        ...withType('boolean', ...atBothEnds('predeclared'), 'internal', 'add-forward-headers', 'add-timestamp-header'),
        ...withType('boolean', 'dest-add-forward-headers', 'dest-add-timestamp-header'),
        ...withType('number', 'src-prefetch-count', 'src-delete-after-duration'),
        'src-protocol': oneOf('amqp091', 'amqp10', 'local'),
        'dest-protocol': oneOf('amqp091', 'amqp10', 'local'),
        'publish-properties': publishProperties,
        'dest-publish-properties': publishProperties,
        'delete-after': deleteAfter,
        'src-delete-after': deleteAfter,
      },
    },
    'federation-upstream': {
      required: ['uri'],
      properties: {
        ...linkSettings,
        ...withType(['string', 'array'], 'uri'),
        ...withType('string', 'exchange', 'queue', 'consumer-tag', 'ha-policy'),
        ...withType('number', 'max-hops', 'expires', 'message-ttl'),
        ...withType('boolean', 'trust-user-id', 'bind-nowait'),
        'resource-cleanup-mode': oneOf('default', 'never'),
        'queue-type': oneOf('classic', 'quorum'),
        'channel-use-mode': oneOf('multiple', 'single'),
      },
    },
  }),
)
