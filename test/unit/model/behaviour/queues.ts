import type {JsonObject} from '../../../../src/lib/json.ts'
import type {QueueDefinition, QueueState} from '../../../../src/model/behaviour/settings.ts'
import type {NamedPolicy} from '../../../../src/model/policy.ts'
import {findChangeRisks} from '../../../../src/model/risks/changes.ts'
import {isExempt} from '../../../../src/model/risks/exemptions.ts'
import {VhostState} from '../../../../src/model/vhost_state.ts'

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

function toVhostState({queue, rules}: QueueState, consumers: number): VhostState {
  const binding = {
    source: 'dlx',
    destination: 'dead',
    destination_type: 'queue',
    routing_key: '',
    arguments: {},
  } as const
  return new VhostState({
    vhost: '/',
    rules,
    queues: new Map([queue, createQueue('classic', {}, 'dead')].map((each) => [each.name, {...each}])),
    hasAllQueues: true,
    consumers: new Map([
      [queue.name, consumers],
      ['dead', 0],
    ]),
    topology: {exchanges: [{name: 'dlx', type: 'fanout', arguments: {}}], bindings: [binding]},
  })
}

/** Lists the features and settings for which a migration from one queue to the other needs `--allow-data-loss`. */
export const listLossyFeatures = (before: QueueState, after: QueueState, consumers = 0): string[] =>
  findChangeRisks(toVhostState(before, consumers), toVhostState(after, 0), before.queue.name)
    .filter((risk) => !isExempt('migrate', risk))
    .flatMap(({cause, fields}) => (fields.length > 0 ? fields.map(({path}) => path) : cause))
