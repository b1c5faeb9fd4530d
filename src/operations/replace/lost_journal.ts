import * as queues from '../../client/api/queues/index.ts'
import type {HttpClient} from '../../client/http/client.ts'
import {ToolError} from '../../lib/errors.ts'
import {describeMessages} from '../../model/queue_counts.ts'
import {keyOf} from '../../model/topology.ts'
import {computeChecksum} from '../checksums.ts'
import {fetchCountIfKnown, type ResourceRef} from '../state/counts.ts'
import {journalPrefix, temporaryObjectName} from '../temporary.ts'
import type {ReplacementItem} from './item.ts'
import {listJournals, type StoredJournal} from './journal.ts'
import {waitForLeaseRelease} from './lease.ts'
import {comparedFields} from './queues/definition.ts'
import {clearRunPolicies, type ReplacementRun} from './run.ts'

// Any policymaker can delete a journal. The temporary queues still have the messages and bindings, and their names tell
// which queues they belong to.

function selectOrphans(allQueues: readonly ResourceRef[], journals: readonly StoredJournal[]): ResourceRef[] {
  const items = journals.flatMap(({journal}) => journal.items)
  const journaledKeys = new Set(items.map((item) => keyOf({vhost: item.vhost, name: temporaryObjectName(item)})))
  // A journal with an unknown format may account for any temporary queue of its virtual host.
  const unknownVhosts = new Set(journals.filter((each) => each.hasUnknownFormat).map(({journal}) => journal.vhost))
  return allQueues
    .filter(({vhost}) => !unknownVhosts.has(vhost))
    .filter((queue) => /^rmqctl-queue-[0-9a-f]{16}$/.test(queue.name) && !journaledKeys.has(keyOf(queue)))
}

/** Returns recovery advice, without a final full stop, for each temporary queue that belongs to no journal. */
export const describeOrphans = (
  client: HttpClient,
  allQueues: readonly ResourceRef[],
  journals: readonly StoredJournal[],
): string[] =>
  selectOrphans(allQueues, journals).map(
    ({vhost, name}) =>
      `the temporary queue '${name}' has no journal, and may hold the messages and bindings of a replaced queue: once that queue exists, run: rmqctl ${client.formatCommand(['apply', '--abort', '-p', vhost])}`,
  )

/** @throws ToolError (3) if an earlier replacement of the queue has left messages in its temporary queue */
export async function assertNoLeftoverMessages(client: HttpClient, {vhost, name}: ResourceRef): Promise<void> {
  const temporaryName = temporaryObjectName({kind: 'queue', name})
  if (!(await queues.exists(client, vhost, temporaryName))) return
  const count = await fetchCountIfKnown(client, {vhost, name: temporaryName})
  if (count === 0) return
  const command = client.formatCommand(['apply', '--abort', '-p', vhost])
  throw new ToolError(
    `an earlier replacement of '${name}' has left ${describeMessages(count)} in '${temporaryName}'. To return them, run: rmqctl ${command}`,
    'partial',
  )
}

/**
 * Rebuilds a deleted journal from the temporary queues that none of `journals` accounts for, without storing it.
 *
 * @returns `undefined` if no queue in the virtual host has such a temporary queue
 * @throws ToolError (75) if a replacement is running in the virtual host, since the temporary queues may belong to it
 */
export async function reconstructJournal(
  client: HttpClient,
  vhost: string,
  journals: readonly StoredJournal[],
): Promise<StoredJournal | undefined> {
  const allQueues = (await queues.list(client, vhost, comparedFields)).map((queue) => ({...queue, vhost}))
  const orphanNames = new Set(selectOrphans(allQueues, journals).map(({name}) => name))
  const items = allQueues
    .filter(({name}) => orphanNames.has(temporaryObjectName({kind: 'queue', name})))
    .map(
      ({name, durable, auto_delete, arguments: args}): ReplacementItem => ({
        kind: 'queue',
        vhost,
        name,
        // The old definition is unknown. With one that has no limits, all limits of the queue are checked.
        from: {durable, auto_delete, arguments: {'x-queue-type': 'classic'}},
        to: {durable, auto_delete, arguments: {...args}},
      }),
    )
  if (items.length === 0) return undefined
  await waitForLeaseRelease(client, {vhost, name: journalPrefix})
  const journal = {vhost, items, blockedUsers: []}
  return {name: `${journalPrefix}${computeChecksum(journal)}`, journal, isReconstructed: true}
}

/** Deletes the policies of replacements without a journal. A running one writes its journal before any policy. */
export const clearOrphanedPolicies = ({client, journal}: ReplacementRun): Promise<void> =>
  clearRunPolicies(client, journal.vhost, async (runName) =>
    (await listJournals(client)).every(({name}) => name !== runName),
  )
