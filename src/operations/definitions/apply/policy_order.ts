import {randomUUID} from 'node:crypto'

import {canonical, type JsonObject} from '../../../lib/json.js'
import {groupBy} from '../../../lib/text.js'
import {standInPrefix} from '../kinds/policies.js'
import type {Change} from '../plan/plan.js'

/** A copy of a policy as it was, which stays until all others have changed. */
export interface StandIn {
  of: Change
  creation: Change
  removal: Change
}

export interface Order {
  /** The changes of one step may be made at the same time. */
  steps: Change[][]
  standIns: StandIn[]
}

/**
 * Orders changes of policies so that at any time each queue has either the policy that it had before, or the one that it
 * will have: first come new policies, the highest priority first, then old ones go, the lowest priority first. A changed policy is
 * both. So a copy of the old one stays to the end, unless it makes no difference.
 */
export function inSafeOrder(changes: readonly Change[]): Order {
  const neighbours = groupBy(changes, ({kind, item}) => `${kind.name} ${item.vhost}`)
  const standIns = [...neighbours.values()]
    .filter((own) => own.length > 1)
    .flatMap((own) => own.filter(coversOthers).map(standInFor))
  const set = changes.filter(({action}) => action !== 'delete')
  const removed = changes.filter(({action}) => action === 'delete')
  return {
    steps: [
      standIns.map(({creation}) => creation),
      ...byPriority(set).toReversed(),
      ...byPriority([...removed, ...standIns.map(({removal}) => removal)]),
    ],
    standIns,
  }
}

const byPriority = (changes: readonly Change[]): Change[][] =>
  [...groupBy(changes, ({item}) => Number(item.priority))].sort(([one], [other]) => one - other).map(([, own]) => own)

/** Whether a changed policy may apply to other queues than before. That depends also on which settings it has. */
function coversOthers({action, item, live}: Change): boolean {
  if (action !== 'update' || !live) return false
  const coverage = ({pattern, priority, 'apply-to': to, definition}: JsonObject) =>
    canonical([pattern, priority, to, Object.keys(definition as JsonObject).sort()] as never)
  return coverage(item) !== coverage(live)
}

function standInFor(of: Change): StandIn {
  const item = {...(of.live as JsonObject), name: `${standInPrefix}${randomUUID()}`}
  const common = {kind: of.kind, item, differences: [], isSecret: of.isSecret, needs: []}
  return {of, creation: {...common, action: 'create'}, removal: {...common, live: item, action: 'delete'}}
}
