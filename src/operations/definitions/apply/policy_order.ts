import {createHash} from 'node:crypto'
import {groupBy} from '../../../lib/collections.ts'
import {type JsonObject, toCanonicalJson} from '../../../lib/json.ts'
import {temporaryPolicyPrefix} from '../../temporary.ts'
import type {Change} from '../plan/plan.ts'

/**
 * Orders policy changes so that every queue has either its old or its new policy at all times:
 * 1. Create temporary copies of the old versions of updated policies. A copy is needed only if the update may change
 *    which queues the policy applies to, and other policies of its virtual host change too.
 * 2. Set the new and updated policies, highest priority first.
 * 3. Delete the obsolete policies and the copies, lowest priority first.
 *
 * @returns the steps in order, and the temporary copies. The changes within one step may be applied concurrently.
 */
export function orderPolicyChanges(changes: readonly Change[]) {
  const changesByVhost = groupBy(changes, ({kind, item}) => `${kind.name} ${item.vhost}`)
  const plannedNames = new Set(changes.map(({item}) => String(item.name)))
  const temporaryPolicies = [...changesByVhost.values()]
    .filter((group) => group.length > 1)
    .flatMap((group) => group.filter(mayChangeCoverage).map((change) => toTemporaryPolicy(change, plannedNames)))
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

/** The keys of a policy matter too, because a queue ignores a policy with a key that its type does not support. */
function mayChangeCoverage({action, item, live}: Change): boolean {
  if (action !== 'update' || !live) return false
  const coverage = ({pattern = null, priority = null, 'apply-to': applyTo = null, definition}: JsonObject) =>
    toCanonicalJson([pattern, priority, applyTo, Object.keys(definition as JsonObject).sort()])
  return coverage(item) !== coverage(live)
}

/**
 * The name is a hash of the policy, so that an `apply` also removes the copy of an interrupted one. A broker with a
 * busy disk may store that copy only after the next `apply` has made its plan (seen on 4.2.5).
 *
 * @param plannedNames the names to avoid, including those of leftover copies that the plan deletes
 */
function nameCopy(policy: JsonObject, plannedNames: ReadonlySet<string>): string {
  const hash = createHash('sha256').update(toCanonicalJson(policy)).digest('hex').slice(0, 32)
  for (let index = 0; ; index++) {
    const name = `${temporaryPolicyPrefix}${hash}-${index}`
    if (!plannedNames.has(name)) return name
  }
}

/** The copy keeps queues on their old settings until their new policies are in place. */
function toTemporaryPolicy(
  change: Change,
  plannedNames: ReadonlySet<string>,
): Record<'change' | 'creation' | 'removal', Change> {
  const live = change.live as JsonObject
  const item = {...live, name: nameCopy(live, plannedNames)}
  const commonFields = {kind: change.kind, item, differences: [], isSecret: change.isSecret, effects: {}}
  return {
    change,
    creation: {...commonFields, action: 'create'},
    removal: {...commonFields, live: item, action: 'delete'},
  }
}
