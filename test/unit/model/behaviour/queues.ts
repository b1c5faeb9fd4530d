import type {JsonObject} from '../../../../src/lib/json.js'
import type {QueueDefinition, QueueState} from '../../../../src/model/behaviour/settings.js'
import type {NamedPolicy} from '../../../../src/model/policy.js'

export const createQueue = (type: string, args: JsonObject = {}, name = 'q'): QueueDefinition => ({
  name,
  type,
  durable: true,
  auto_delete: false,
  arguments: args,
})

export const createPolicy = (name: string, definition: JsonObject, extra: Partial<NamedPolicy> = {}): NamedPolicy => ({
  vhost: '/',
  name,
  pattern: '.*',
  'apply-to': 'queues',
  priority: 0,
  definition,
  ...extra,
})

export const createState = (
  queue: QueueDefinition,
  version: string,
  policies: NamedPolicy[] = [],
  operatorPolicies: NamedPolicy[] = [],
): QueueState => ({queue, rules: {version, policies, operatorPolicies}})
