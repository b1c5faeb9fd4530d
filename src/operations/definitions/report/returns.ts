import {describeLastingExchanges} from '../../messages/lasting_exchange.js'
import type {PlanReport} from './report.js'

/**
 * Returns notes for the user, without full stops, that name the exchanges (`QUEUE.rmqctl`) through which messages return
 * from a temporary queue to a queue that was deleted and declared again.
 */
export function describeReturns({plan, outcomes}: PlanReport): string[] {
  // A replacement that was rolled back has moved its messages too.
  const changes = plan.changes.filter((each) => !outcomes || outcomes.isDone(each) || outcomes.shares.get(each))
  const notes = describeLastingExchanges(changes.flatMap(({effects}) => effects.returnExchange ?? []))
  const hasMessages = changes.some(({effects}) => effects.returnExchange !== undefined && effects.messages !== 0)
  return hasMessages ? notes : notes.map((note) => `if any have to be moved, ${note}`)
}
