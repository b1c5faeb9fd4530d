import type {HttpClient} from '../../../client/http/client.js'
import type {BehaviourChange} from '../../../model/behaviour/change.js'
import {resolveDefaultType} from '../../../model/behaviour/clients.js'
import {compareBehaviour, compareSettings} from '../../../model/behaviour/compare.js'
import {listPossibleSettings, type QueueState} from '../../../model/behaviour/settings.js'
import type {VhostState} from '../../../model/vhost_state.js'
import {type Activity, fetchActivity, fetchHasRelaxedChecks} from '../../state/activity.js'
import {vhost} from '../kinds/index.js'
import type {Effects} from './plan.js'

/** What decides how the clients of a virtual host react to new queues. */
export interface ClientFacts {
  activities: ReadonlyMap<string, Activity>
  /** See `DeclarationRules`. */
  defaultType: string | undefined
  hasRelaxedChecks: boolean
}

/** @throws StatisticsDisabled (69) */
export async function fetchClientFacts(client: HttpClient, state: VhostState): Promise<ClientFacts> {
  const [activities, liveVhosts, hasRelaxedChecks] = await Promise.all([
    fetchActivity(client, state),
    vhost.list(client, []),
    fetchHasRelaxedChecks(client),
  ])
  const storedType = liveVhosts.find(({name}) => name === state.facts.vhost)?.default_queue_type
  return {activities, defaultType: resolveDefaultType(storedType, state.facts.rules.version), hasRelaxedChecks}
}

/** Predicts the behaviour of a replaced queue. What the desired state asks for is no side effect, and needs no flag. */
export function predictBehaviour(...args: Parameters<typeof compareBehaviour>): Effects {
  const [before, after] = args
  const requestedFeatures = listRequestedFeatures(before, after)
  const behaviour = compareBehaviour(...args).flatMap((each): BehaviourChange[] => {
    if (!requestedFeatures.includes(each.feature)) return [each]
    // With the same type, `differences` says it all.
    return before.queue.type === after.queue.type ? [] : [{...each, impact: 'notice'}]
  })
  return {behaviour, expectedSettings: listPossibleSettings(after)}
}

/**
 * Lists the features that would change in the same way if the queue kept its type, and those that the new type stands
 * for: a queue that is created from the same definitions accepts the same declarations, and has the same delivery limit.
 */
function listRequestedFeatures(before: QueueState, after: QueueState): string[] {
  const withOldType = {...after, queue: {...after.queue, type: before.queue.type}}
  const sideEffects = compareSettings(withOldType, after).map(({feature}) => feature)
  const changedSettings = compareSettings(before, after).map(({feature}) => feature)
  return ['declaration', 'delivery-limit', ...changedSettings.filter((feature) => !sideEffects.includes(feature))]
}
