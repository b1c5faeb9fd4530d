import * as policies from '../../../client/api/policies.js'
import {fetchPolicyRules} from '../../../client/api/policy_rules.js'
import * as queues from '../../../client/api/queues.js'
import {groupValues} from '../../../lib/collections.js'
import {ToolError} from '../../../lib/errors.js'
import {toCanonicalJson} from '../../../lib/json.js'
import {consumeConcurrently} from '../../../lib/parallel.js'
import {computeChecksum} from '../../checksums.js'
import {fetchCountIfKnown} from '../../messages/move/counts.js'
import {toDeliveryLimitPlan} from '../../messages/move/delivery_limit.js'
import type {ItemRef, ReplacementItem} from '../item.js'
import type {ReplacementRun} from '../run.js'
import {definitionFields} from './definition.js'

// Closing a consumer's connection requeues messages, and so does a shovel that fails. An old quorum queue would drop
// those that are at its delivery limit.

/** Keeps a pattern of names with 255 bytes within the size limit of PCRE. */
const maxQueuesPerPolicy = 100

const wasQuorumQueue = ({from}: ReplacementItem): boolean => from.arguments['x-queue-type'] === 'quorum'

/**
 * Raises the delivery limits of the old quorum queues among some items, with copies of their policies. They are
 * deleted with the journal. Idempotent.
 *
 * @throws ToolError (2) before any change, if a queue may have messages and a limit that no policy can raise
 */
export async function raiseDeliveryLimits(run: ReplacementRun, changedItems: readonly ItemRef[]): Promise<void> {
  const {client, journal} = run
  const {vhost} = journal
  const changedNames = new Set(changedItems.map(({name}) => name))
  const items = journal.items.filter((item) => wasQuorumQueue(item) && changedNames.has(item.name))
  if (items.length === 0) return
  const rules = await fetchPolicyRules(client, vhost)
  const liveQueues = new Map((await queues.list(client, vhost, definitionFields)).map((queue) => [queue.name, queue]))
  const copies: policies.NamedPolicy[] = []
  await consumeConcurrently(items, async (item) => {
    const queue = liveQueues.get(item.name)
    if (queue?.type !== 'quorum') return
    const {temporaryPolicy, dropReason} = toDeliveryLimitPlan({...queue, vhost}, rules)
    if (temporaryPolicy) copies.push(temporaryPolicy)
    if (dropReason && !item.allowsLoss && (await fetchCountIfKnown(client, item)) !== 0)
      throw new ToolError(`${dropReason}. To replace it anyway, add --allow-data-loss.`, 'differs')
  })
  // Queues share a policy, because the broker matches all queues again whenever one is set.
  for (const equalCopies of groupValues(copies, ({priority, definition}) => toCanonicalJson([priority, definition]))) {
    const [{priority, definition}] = equalCopies
    const patterns = equalCopies.map(({pattern}) => pattern)
    while (patterns.length > 0) {
      const pattern = patterns.splice(0, maxQueuesPerPolicy).join('|')
      const policy = {pattern, 'apply-to': 'queues', priority, definition}
      await policies.set(client, 'policies', vhost, `${run.name}.${computeChecksum(policy)}`, policy)
    }
  }
}
