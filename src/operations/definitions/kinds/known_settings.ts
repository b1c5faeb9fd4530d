/**
 * JSON Schemas for policy keys and optional arguments. They reject only what every RabbitMQ version rejects or ignores.
 */

export const queueTypes = ['classic', 'quorum', 'stream']
export const exchangeTypes = [
  ...['direct', 'fanout', 'topic', 'headers'],
  ...['x-consistent-hash', 'x-delayed-message', 'x-random'],
]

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

/** The keys that an operator policy accepts: the `operator_policy_validator` entries of RabbitMQ 4.3. */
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
  'message-ttl',
  'overflow',
  'queue-version',
  'target-group-size',
]

export const queueArguments = {
  ...Object.fromEntries(Object.entries(sharedSettings).map(([name, schema]) => [`x-${name}`, schema])),
  'x-queue-leader-locator': oneOf(...leaderLocators, 'min-masters'),
  'x-queue-type': stringSchema,
  'x-max-priority': {...atLeast(0), maximum: 255},
  'x-single-active-consumer': {type: 'boolean'},
  'x-quorum-initial-group-size': atLeast(1),
}

export const exchangeArguments = {'alternate-exchange': policySettings['alternate-exchange']}

/** The fields of policies and operator policies, except the name. */
export const policyFields = {
  pattern: {...patternSchema, description: 'A regular expression for names of queues and exchanges'},
  'apply-to': {
    ...oneOf('all', 'queues', 'exchanges', 'classic_queues', 'quorum_queues', 'streams', 'qos0_queues'),
    default: 'all',
  },
  definition: {
    $ref: '#/definitions/policy_settings',
    description: 'Such as message-ttl, max-length, dead-letter-exchange',
  },
  priority: {
    type: 'integer',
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
