import {createHash} from 'node:crypto'
import {groupBy} from '../../../lib/collections.js'
import {type JsonObject, toCanonicalJson} from '../../../lib/json.js'
import {temporaryPolicyPrefix} from '../kinds/policies.js'
import type {Change} from '../plan/plan.js'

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

/**
 * Whether an updated policy may apply to different queues than before: its pattern, priority, `apply-to` or set of keys
 * changes. Keys matter because a queue ignores a policy with a key that its type does not support.
 */
function mayChangeCoverage({action, item, live}: Change): boolean {
  if (action !== 'update' || !live) return false
  const coverage = ({pattern = null, priority = null, 'apply-to': applyTo = null, definition}: JsonObject) =>
    toCanonicalJson([pattern, priority, applyTo, Object.keys(definition as JsonObject).sort()])
  return coverage(item) !== coverage(live)
}

/**
 * Names the temporary copy of a policy after a hash of its contents, so that a repeated `apply` chooses the same name.
 *
 * This matters after an interrupted `apply`: a broker with a busy disk may store its copy only after the next `apply`
 * has made its plan (seen on 4.2.5). The next `apply` still removes that leftover when it deletes its own copy.
 *
 * @param plannedNames the names to avoid: all policies that the plan changes, including leftover copies that it deletes
 */
function nameCopy(policy: JsonObject, plannedNames: ReadonlySet<string>): string {
  const hash = createHash('sha256').update(toCanonicalJson(policy)).digest('hex').slice(0, 32)
  for (let index = 0; ; index++) {
    const name = `${temporaryPolicyPrefix}${hash}-${index}`
    if (!plannedNames.has(name)) return name
  }
}

/**
 * Returns the changes that create and later delete a temporary copy of a policy as it is before an update. The copy keeps
 * queues on their old settings until their new policies are in place.
 */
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
