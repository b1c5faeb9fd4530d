import type {PolicyKind} from '../../../client/api/policies/index.ts'
import type {JsonObject} from '../../../lib/json.ts'
import {type Capability, supports} from '../../../model/capabilities.ts'
import {isNewerSetting} from '../../../model/queue_arguments.ts'
import {describeArgumentAsKey, operatorPolicyKeys, policySettings} from './known_settings.ts'

/** The keys that an operator policy accepts only on some versions. */
const capabilitiesByOperatorKey: Partial<Record<string, Capability>> = {
  'ha-mode': 'operatorMirroring',
  'ha-params': 'operatorMirroring',
  'ha-sync-mode': 'operatorMirroring',
  overflow: 'operatorOverflow',
  'queue-version': 'operatorQueueVersion',
  'queue-master-locator': 'classicLeaderLocator',
}

/** Returns why `version` would reject the definition of a policy, as a clause, or `undefined`. Plugins may add unknown keys. */
export function describeRejectedPolicy(kind: PolicyKind, definition: JsonObject, version: string): string | undefined {
  const keys = Object.keys(definition)
  if (keys.length === 0) return 'the definition is empty: add a key, or list the policy under rmqctl.absent'
  const newerKeys = keys.filter((key) => isNewerSetting(key, version))
  if (newerKeys.length > 0) return `RabbitMQ ${version} rejects ${newerKeys.join(', ')}`
  if (keys.filter((key) => /^federation-upstream(-set|-pattern)?$/.test(key)).length > 1)
    return 'a policy can have only one of federation-upstream, federation-upstream-set and federation-upstream-pattern'
  const isUnlimited = Number(definition['delivery-limit']) < 0
  if (isUnlimited && !supports(version, 'defaultDeliveryLimit'))
    return `RabbitMQ ${version} rejects a negative delivery-limit, and has no limit without that key`
  const describeKey = (key: string) => {
    if (!Object.hasOwn(policySettings, key)) return describeArgumentAsKey(key)
    return kind === 'policies' ? undefined : describeOperatorKey(key, version)
  }
  return keys.map(describeKey).find(Boolean) ?? describeMirroring(definition, version)
}

function describeOperatorKey(key: string, version: string): string | undefined {
  const capability = capabilitiesByOperatorKey[key]
  const isAccepted = capability ? supports(version, capability) : operatorPolicyKeys.some((each) => each === key)
  return isAccepted ? undefined : `on RabbitMQ ${version}, an operator policy cannot have ${key}`
}

function describeMirroring(definition: JsonObject, version: string): string | undefined {
  const keys = Object.keys(definition).filter((key) => key.startsWith('ha-'))
  if (keys.length === 0) return undefined
  if (!supports(version, 'mirroring'))
    return `RabbitMQ ${version} has no mirrored queues and rejects ${keys.join(', ')}`
  const {'ha-mode': mode, 'ha-params': params} = definition
  if (mode === undefined) return `${keys[0]} needs ha-mode`
  if (mode === 'all') return params === undefined ? undefined : 'ha-mode: all takes no ha-params'
  if (mode === 'exactly')
    return typeof params === 'number' && params > 0
      ? undefined
      : 'ha-mode: exactly needs the number of replicas in ha-params'
  const isNodeList = Array.isArray(params) && params.length > 0 && params.every((node) => typeof node === 'string')
  return isNodeList ? undefined : 'ha-mode: nodes needs a list of node names in ha-params'
}
