import type {Json, JsonObject} from '../../lib/json.js'
import {supports} from '../capabilities.js'
import {type EffectivePolicy, findUnsupportedSettings, mergeDefinitions} from '../effective_policy.js'
import {isRejectedKey} from '../policy.js'
import {backlogLimits} from '../retention.js'
import {listChangedSettings, type QueueDefinition, resolveQueueSettings} from './settings.js'

/** A queue with the policies that are in effect for it. */
interface GovernedQueue {
  queue: QueueDefinition
  effective: EffectivePolicy
  version: string
}

/** The settings that can also come from an argument, an operator policy or a default, where a policy can correct them. */
const correctableSettings = [...backlogLimits, 'delivery-limit', 'overflow']

/**
 * Builds the definition of a policy that gives the new queue as many settings of the old one as possible. It may be
 * empty.
 *
 * @param after has the policies that the new queue would get otherwise
 */
export function buildPreservingDefinition(before: GovernedQueue, after: GovernedQueue): JsonObject {
  const {queue, version} = after
  const isSupported = (key: string, type: string) =>
    findUnsupportedSettings({definition: {[key]: 0}}, type, version).length === 0
  const entriesOf = ({effective}: GovernedQueue) => Object.entries(effective.policy?.definition ?? {})
  const definition: Record<string, Json> = Object.fromEntries([
    // Such as a delivery limit: the user can only have meant them for queues of the new type.
    ...entriesOf(after).filter(([key]) => !isSupported(key, before.queue.type)),
    ...entriesOf(before).filter(([key]) => isSupported(key, queue.type) && !isRejectedKey(key, version)),
  ])

  const from = resolveQueueSettings(before.queue, before.effective.definition, before.version)
  const operatorDefinition = after.effective.operatorPolicy?.definition ?? {}
  for (const name of correctableSettings.filter((key) => isSupported(key, queue.type))) {
    const to = resolveQueueSettings(queue, mergeDefinitions(definition, operatorDefinition), version)
    if (!listChangedSettings(from, to).includes(name)) continue
    if (from[name] !== undefined) definition[name] = from[name]
    else if (name === 'delivery-limit' && supports(version, 'defaultDeliveryLimit')) definition[name] ??= -1
  }
  // A quorum queue would ignore it, and drop its oldest messages.
  if (queue.type === 'quorum' && definition.overflow === 'reject-publish-dlx') definition.overflow = 'reject-publish'
  return definition
}
