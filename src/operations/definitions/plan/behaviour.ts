import * as overview from '../../../client/api/overview.js'
import type {HttpClient} from '../../../client/http/client.js'
import {groupBy} from '../../../lib/collections.js'
import {formatList} from '../../../lib/text.js'
import type {BehaviourChange} from '../../../model/behaviour/change.js'
import {resolveDefaultType} from '../../../model/behaviour/clients.js'
import {compareBehaviour, compareSettings} from '../../../model/behaviour/compare.js'
import {
  type EffectiveSettings,
  listChangedSettings,
  listPossibleSettings,
  type QueueState,
} from '../../../model/behaviour/settings.js'
import {fetchActivity, fetchHasRelaxedChecks, fetchQueueStates, withoutTemporaryPolicies} from '../../state/activity.js'
import {queue, vhost} from '../kinds/index.js'
import {toQueueDefinition} from '../kinds/queues.js'
import {type Change, vhostNameOf} from './plan.js'
import {fetchPlannedRules} from './policy_effects.js'

const flagsByImpact = {loss: 'allow-data-loss', clients: 'ignore-clients', notice: undefined} as const

/** Records how the queue of a change will behave, and the flags that this requires. */
export function recordBehaviour(change: Change, after: QueueState, behaviour: BehaviourChange[]): void {
  change.behaviour = behaviour
  change.expectedSettings = listPossibleSettings(after)
  const flags = behaviour.flatMap(({impact}) => flagsByImpact[impact] ?? [])
  change.needs = [...new Set([...change.needs, ...flags])]
}

/**
 * Records the behaviour of the queues that are replaced in one virtual host. What the desired state asks for is not a
 * side effect: `addPolicyEffects` checks such settings against the present messages, and such declarations need no flag.
 *
 * @param changes all changes of the virtual host
 * @throws StatisticsDisabled (69)
 */
export async function addBehaviour(client: HttpClient, vhostName: string, changes: readonly Change[]): Promise<void> {
  const [states, {rulesAfter}, activity, declarations] = await Promise.all([
    fetchQueueStates(client, vhostName),
    fetchPlannedRules(client, vhostName, changes),
    fetchActivity(client, vhostName),
    fetchDeclarationRules(client, vhostName, changes),
  ])
  const rules = withoutTemporaryPolicies(rulesAfter)
  for (const change of changes.filter(({kind, action}) => kind === queue && action === 'replace')) {
    const [before, queueActivity] = [states.get(String(change.item.name)), activity.get(String(change.item.name))]
    if (!before || !queueActivity) continue
    const after = {queue: toQueueDefinition({type: before.queue.type, ...change.item}), rules}
    const requestedFeatures = listRequestedFeatures(before, after)
    const behaviour = compareBehaviour(before, after, queueActivity, declarations).flatMap(
      (each): BehaviourChange[] => {
        if (!requestedFeatures.includes(each.feature)) return [each]
        // With the same type, `differences` says it all.
        return before.queue.type === after.queue.type ? [] : [{...each, impact: 'notice'}]
      },
    )
    recordBehaviour(change, after, behaviour)
  }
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

async function fetchDeclarationRules(client: HttpClient, name: string, changes: readonly Change[]) {
  const [before, hasRelaxedChecks] = await Promise.all([fetchDefaultType(client, name), fetchHasRelaxedChecks(client)])
  const after = changes.find(({kind}) => kind === vhost)?.item.default_queue_type?.toString() ?? before
  return {defaultType: {before, after}, hasRelaxedChecks}
}

/** Fetches the result of `resolveDefaultType` for a virtual host: `GET /api/vhosts`. */
export async function fetchDefaultType(client: HttpClient, name: string): Promise<string | undefined> {
  const [{rabbitmq_version: version}, liveVhosts] = await Promise.all([overview.get(client), vhost.list(client, [])])
  return resolveDefaultType(liveVhosts.find((item) => item.name === name)?.default_queue_type, version)
}

/**
 * Reads the replaced and migrated queues back from the broker, and fails the changes whose queue has other settings
 * than the plan has predicted, for example because someone has changed a policy meanwhile.
 */
export async function verifyBehaviour(client: HttpClient, changes: readonly Change[]): Promise<void> {
  const doneChanges = changes.filter(({result, expectedSettings}) => result === 'done' && expectedSettings)
  for (const [vhostName, group] of groupBy(doneChanges, vhostNameOf)) {
    const states = await fetchQueueStates(client, vhostName)
    for (const change of group) {
      const state = states.get(String(change.item.name))
      const unexpected = state && findUnexpectedSettings(state, change.expectedSettings ?? [])
      if (!unexpected) continue
      change.result = 'failed'
      change.error = `the queue exists, but its ${formatList(unexpected)} is not as planned. Run describe_queue to see its policy.`
    }
  }
}

function findUnexpectedSettings({queue, rules}: QueueState, expected: readonly EffectiveSettings[]) {
  const actual = listPossibleSettings({queue: {policy: null, ...queue}, rules})
  const differences = actual.flatMap((settings) => expected.map((each) => listChangedSettings(each, settings)))
  return differences.some(({length}) => length === 0) ? undefined : differences[0]
}
