import type {JsonObject} from '../lib/json.ts'
import {supports} from './capabilities.ts'

export type Policy = {
  pattern: string
  /** The objects that the policy applies to: `queues`, `exchanges` or `all`; from 3.12 on also a queue type. */
  'apply-to': string
  definition: JsonObject
  priority: number | bigint
}

export type NamedPolicy = Policy & {
  vhost: string
  name: string
}

/** Returns the definition of a policy without its `ha-*` keys, or `undefined` if it has no others. */
export function withoutMirroring(definition: JsonObject): JsonObject | undefined {
  const entries = Object.entries(definition).filter(([setting]) => !mirrorSettings.has(setting))
  return entries.length === 0 ? undefined : Object.fromEntries(entries)
}

/** Whether a version has removed a policy key, and rejects a policy that has it. */
export const isRejectedKey = (key: string, version: string): boolean =>
  (mirrorSettings.has(key) && !supports(version, 'mirroring')) ||
  (key === 'queue-master-locator' && !supports(version, 'queueMasterLocator'))

const mirrorSettings = new Set([
  'ha-mode',
  'ha-params',
  'ha-sync-mode',
  'ha-sync-batch-size',
  'ha-promote-on-shutdown',
  'ha-promote-on-failure',
])

/** Whether the definition of a policy selects federation upstreams. */
export const federates = (definition: JsonObject): boolean =>
  Object.keys(definition).some((key) => key.startsWith('federation-upstream'))

/** Whether the definition of a policy has a key for exchanges, including those of the sharding plugin. */
export const affectsExchanges = (definition: JsonObject): boolean =>
  ['alternate-exchange', 'shards-per-node', 'routing-key'].some((key) => key in definition) || federates(definition)

/** Whether the definition of a policy sets a dead-letter exchange, an alternate exchange or federation upstreams. */
export const affectsRoutes = (definition: JsonObject): boolean =>
  'dead-letter-exchange' in definition || 'alternate-exchange' in definition || federates(definition)
