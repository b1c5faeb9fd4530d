import type {HttpClient} from '../../../client/http/client.js'
import {groupBy} from '../../../lib/collections.js'
import {HttpError, ToolError} from '../../../lib/errors.js'
import {type JsonObject, toCanonicalJson} from '../../../lib/json.js'
import {queue, vhost} from '../kinds/index.js'
import {keyOf} from '../kinds/kind.js'
import {compare} from '../kinds/values.js'
import {describeItem, quote} from '../load/naming.js'
import {fetchVhostContents} from '../plan/live_state.js'
import type {Change} from '../plan/plan.js'
import {addPolicyEffects} from '../plan/policy_effects.js'
import {fetchQueueUsage, mayLoseData, type QueueUsage} from '../plan/usage.js'

/**
 * Fetches objects again immediately before they are changed. A change fails if its object no longer matches the plan,
 * or has gained contents. It is marked as done if someone else has already applied it.
 */
export async function revalidateChanges(client: HttpClient, changes: readonly Change[]): Promise<void> {
  for (const [kind, group] of groupBy(changes.filter(mayOverwrite), (change) => change.kind)) {
    const vhosts = [...new Set(group.map(({item}) => String(item.vhost)))]
    const liveItems = new Map((await kind.list(client, vhosts)).map((item) => [keyOf(kind, item), item]))
    for (const change of group) {
      const liveItem = liveItems.get(keyOf(kind, change.item))
      if (toCanonicalJson(liveItem) === toCanonicalJson(change.live)) continue
      if (isAlreadyApplied(change, liveItem)) change.result = 'done'
      else failChange(change, 'it has changed since the plan was made')
    }
  }
  const deletions = changes.filter(({action, result}) => action === 'delete' && result === undefined)
  await revalidateQueueDeletions(client, deletions)
  await revalidateVhostDeletions(client, deletions)
}

/** The broker rejects creating a queue, an exchange or a binding that already exists. */
const mayOverwrite = ({kind, action}: Change) => action !== 'create' || kind.update !== undefined

function isAlreadyApplied({kind, action, item}: Change, liveItem: JsonObject | undefined): boolean {
  if (action === 'delete' || liveItem === undefined) return action === 'delete' && liveItem === undefined
  return compare(kind.align?.(item, liveItem) ?? item, liveItem).length === 0
}

async function revalidateQueueDeletions(client: HttpClient, deletions: readonly Change[]): Promise<void> {
  const losslessDeletions = deletions.filter(({kind, needs}) => kind === queue && !needs.includes('allow-data-loss'))
  for (const [name, group] of groupBy(losslessDeletions, ({item}) => String(item.vhost))) {
    const usage = await fetchQueueUsage(client, name)
    for (const change of group) {
      const currentUsage = usage.get(String(change.item.name))
      if (currentUsage && mayLoseData(currentUsage))
        failChange(change, describeLoss(currentUsage, 'it has come into use since the plan was made'))
    }
  }
}

async function revalidateVhostDeletions(client: HttpClient, deletions: readonly Change[]): Promise<void> {
  for (const change of deletions.filter(({kind}) => kind === vhost)) {
    const contents = await fetchVhostContents(client, String(change.item.name))
    const newItem = contents.find(({kind, item}) => !change.contents?.has(keyOf(kind, item)))
    if (newItem) failChange(change, `it has gained the ${describeItem(newItem)} since the plan was made`)
  }
}

/**
 * Counts the messages in a virtual host immediately before it is deleted. The API has no conditional deletion for
 * virtual hosts.
 *
 * @throws ToolError (2) if a queue may contain messages or has consumers
 */
export async function assertVhostUnused(client: HttpClient, name: string): Promise<void> {
  const usedQueue = [...(await fetchQueueUsage(client, name)).values()].find(mayLoseData)
  if (!usedQueue) return
  const reason = describeLoss(usedQueue, 'its queues have come into use since the plan was made')
  throw new ToolError(`${reason}. Run the command again.`, 'differs')
}

const describeLoss = ({outage}: Pick<QueueUsage, 'outage'>, defaultReason: string): string =>
  outage ? `${outage}, so its message count is unknown` : defaultReason

/**
 * Fetches queues again immediately before they are replaced or their policies change. Fails the changes that would lose
 * messages that arrived after the plan was created.
 */
export async function revalidateQueueLosses(client: HttpClient, changes: readonly Change[]): Promise<void> {
  for (const [name, group] of groupBy(changes, ({item}) => String(item.vhost)))
    for (const loss of await addPolicyEffects(client, name, group))
      for (const change of group)
        if (change.kind !== queue || change.item.name === loss.name)
          failChange(change, describeLoss(loss, `the queue ${quote(loss.name)} would now lose messages`))
}

function failChange(change: Change, reason: string): void {
  change.result = 'failed'
  change.error = `${reason}. Run the command again.`
}

/**
 * Marks a change as failed and records the reason. Rethrows any error other than a ToolError, because that is a bug.
 */
export function recordFailure(change: Change, error: unknown): void {
  if (!(error instanceof ToolError)) throw error
  change.result = 'failed'
  // The broker's reason is more specific than the request, which may have included other objects.
  change.error = error instanceof HttpError && error.reason !== '' ? error.reason : error.message
}
