import * as Flags from '@oclif/core/flags'
import * as consumers from '../../client/api/consumers.js'
import {countOf, describeMessages} from '../../client/api/queue_counts.js'
import * as queues from '../../client/api/queues.js'
import type {HttpClient} from '../../client/http/client.js'
import {formatCount, formatQuantity} from '../../lib/numbers.js'
import {selectPlural} from '../../lib/text.js'
import type {Condition, Selection} from '../views/conditions.js'
import {RemovalCommand} from './removal.js'
import type {Targets} from './selected.js'

type Queue = queues.Queue

/** For the commands that select queues and lose their messages. */
export const lossFlags = {
  ...RemovalCommand.extensionFlags,
  'allow-data-loss': Flags.boolean({
    summary: 'With --where: rely on the counts of quorum queues and streams too, which can be seconds old',
  }),
}

/** Whether a condition keeps queues that are in use, such as messages=0 or consumers<2. */
const sparesUsed = ({column, findViolation}: Condition): boolean =>
  /^(?:message(?:s|_bytes)|consumers)/.test(column) && findViolation(0) === undefined

/** Finds queues by conditions, of which some may be about counts. */
export const countedQueues = (
  client: HttpClient,
  {vhost, 'allow-data-loss': isLossAllowed}: {vhost: string; 'allow-data-loss'?: boolean},
  selection: Selection | undefined,
): Pick<Targets<Queue>, 'list' | 'isSpared' | 'describeLoss' | 'findObjection'> => ({
  list: (members) => consumers.listQueuesWithCounts(client, vhost, ['type', 'exclusive', ...members]),
  /** Only its own connection can delete or purge such a queue. */
  isSpared: ({exclusive}) => exclusive === true,
  describeLoss(items) {
    const counts = items.map((queue) => countOf(queue))
    const filled = counts.filter((each) => each !== 'unknown').filter((each) => each > 0)
    const unknown = counts.filter((each) => each === 'unknown')
    const total = filled.reduce((sum, each) => sum + each, 0)
    const holding = (some: unknown[], what: string) =>
      some.length > 0 ? [`${formatCount(some.length)} of them ${selectPlural(some, 'holds', 'hold')} ${what}.`] : []
    return [
      ...holding(filled, formatQuantity(total, 'message')),
      ...holding(unknown, describeMessages('unknown')),
    ].join(' ')
  },
  findObjection(items) {
    const old = items.filter(queues.hasStaleCounts).length
    if (isLossAllowed || old === 0 || !selection?.conditions.some(sparesUsed)) return undefined
    const which = old === 1 ? 'One is a quorum queue or a stream' : `${old} are quorum queues or streams`
    return `${which}, and may hold more by now than the broker says. Add --allow-data-loss to include them, or --where type=classic to leave them out.`
  },
})
