import {randomUUID} from 'node:crypto'
import {groupBy, groupValues} from '../../../lib/collections.js'
import {type JsonObject, toCanonicalJson} from '../../../lib/json.js'
import {queue} from '../kinds/index.js'
import {temporaryPolicyPrefix} from '../kinds/policies.js'
import {toMap} from '../kinds/values.js'
import {type Change, vhostNameOf} from '../plan/plan.js'

/**
 * Orders policy changes so that every queue has either its old or its new policy at all times. New policies are set
 * first, by descending priority; then old ones are deleted, by ascending priority. An update is both, so a temporary
 * copy of the old version is kept until the end, unless that makes no difference.
 *
 * @returns the steps, whose changes may be applied concurrently, and the temporary copies
 */
export function orderPolicyChanges(changes: readonly Change[]) {
  const changesByVhost = groupBy(changes, ({kind, item}) => `${kind.name} ${item.vhost}`)
  const temporaryPolicies = [...changesByVhost.values()]
    .filter((group) => group.length > 1)
    .flatMap((group) => group.filter(mayChangeCoverage).map(toTemporaryPolicy))
  const upserts = changes.filter(({action}) => action !== 'delete')
  const deletions = changes.filter(({action}) => action === 'delete')
  const steps = [
    temporaryPolicies.map(({creation}) => creation),
    ...groupByPriority(upserts).toReversed(),
    ...groupByPriority([...deletions, ...temporaryPolicies.map(({removal}) => removal)]),
  ]
  return {steps, temporaryPolicies}
}

const groupByPriority = (changes: readonly Change[]): Change[][] =>
  [...groupBy(changes, ({item}) => Number(item.priority))].sort(([a], [b]) => a - b).map(([, group]) => group)

/** Whether an updated policy may match different queues than before. That also depends on which keys it defines. */
function mayChangeCoverage({action, item, live}: Change): boolean {
  if (action !== 'update' || !live) return false
  const coverage = ({pattern = null, priority = null, 'apply-to': applyTo = null, definition}: JsonObject) =>
    toCanonicalJson([pattern, priority, applyTo, Object.keys(definition as JsonObject).sort()])
  return coverage(item) !== coverage(live)
}

/** A copy of the old version of a policy, which exists until all other policies have been changed. */
function toTemporaryPolicy(change: Change): Record<'change' | 'creation' | 'removal', Change> {
  const item = {...(change.live as JsonObject), name: `${temporaryPolicyPrefix}${randomUUID()}`}
  const commonFields = {kind: change.kind, item, differences: [], isSecret: change.isSecret, effects: {}}
  return {
    change,
    creation: {...commonFields, action: 'create'},
    removal: {...commonFields, live: item, action: 'delete'},
  }
}

/**
 * Selects the new queues and bindings behind the dead-letter and alternate exchanges that existing objects get. They are
 * created before the policies, because the broker would drop messages until they exist.
 */
export const selectNewRoutes = (changes: readonly Change[]): Change[] =>
  groupValues(changes, vhostNameOf).flatMap((group) => {
    const settings = group
      .filter(({action, effects}) => action === 'update' || action === 'replace' || effects.queues)
      .flatMap(({item}) => Object.entries(toMap(item.definition ?? item.arguments)))
    const valuesOf = (suffix: string) =>
      new Set<unknown>(settings.flatMap(([key, value]) => (key.endsWith(suffix) ? value : [])))
    const targets = {exchange: valuesOf('-exchange'), queue: valuesOf('dead-letter-routing-key')}
    const creations = group.filter(({action}) => action === 'create')
    const bySource = groupBy(creations, ({item}): unknown => item.source)
    for (const source of targets.exchange)
      for (const {item} of bySource.get(source) ?? [])
        targets[item.destination_type === 'queue' ? 'queue' : 'exchange'].add(item.destination)
    return creations.filter(({kind, item}) =>
      kind === queue ? targets.queue.has(item.name) : targets.exchange.has(item.source),
    )
  })
