import * as limits from '../../../client/api/limits.js'
import * as queues from '../../../client/api/queues/index.js'
import type {HttpClient} from '../../../client/http/client.js'
import {groupValues} from '../../../lib/collections.js'
import {ignoreStatus} from '../../../lib/errors.js'
import type {ReplacementItem} from '../item.js'
import {minGroupSize} from '../requirements.js'

/** Larger groups wait less often, but have more temporary queues at a time. */
const maxGroupSize = 100

/**
 * Splits items into groups. Queues that may be discarded have groups of their own, so that they are not missing while
 * the messages of others are moved.
 */
export function splitIntoGroups(items: readonly ReplacementItem[], size = maxGroupSize): ReplacementItem[][] {
  return groupValues(items, (item) => item.discardsIfUnavailable === true).flatMap((similarItems) =>
    Array.from({length: Math.ceil(similarItems.length / size)}, (_, index) =>
      similarItems.slice(index * size, (index + 1) * size),
    ),
  )
}

/**
 * Returns how many temporary queues may exist at a time: half of what `max-queues` has to spare, so that applications
 * can still declare queues, and at least as many as the preflight check has made sure of.
 */
export async function fetchGroupSize(client: HttpClient, vhost: string): Promise<number> {
  const vhostLimits = await limits.listForVhosts(client).catch(ignoreStatus(401, 403))
  if (!vhostLimits) return minGroupSize
  const limit = Number(vhostLimits.find((each) => each.vhost === vhost)?.limits['max-queues'] ?? -1)
  if (limit < 0) return maxGroupSize
  const spareCount = limit - (await queues.list(client, vhost, ['name'])).length
  return Math.max(minGroupSize, Math.min(maxGroupSize, Math.floor(spareCount / 2)))
}
