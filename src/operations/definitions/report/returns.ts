import {describeLastingExchanges} from '../../messages/lasting_exchange.js'
import type {PlanReport} from './report.js'

/**
 * Returns notes that tell the user about the `QUEUE.rmqctl` exchanges of a plan. When a queue is replaced, its messages
 * are moved back from a temporary queue through such an exchange. The notes have no full stops.
 */
export function describeReturns({plan, outcomes}: PlanReport): string[] {
  // A replacement that was rolled back has moved its messages too.
  const changes = plan.changes.filter((each) => !outcomes || outcomes.isDone(each) || outcomes.shares.get(each))
  const notes = describeLastingExchanges(changes.flatMap(({effects}) => effects.returnExchange ?? []))
  const hasMessages = changes.some(({effects}) => effects.returnExchange !== undefined && effects.messages !== 0)
  return hasMessages ? notes : notes.map((note) => `if any have to be moved, ${note}`)
}
