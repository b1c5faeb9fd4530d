import * as permissions from '../../../client/api/permissions/index.js'
import type {HttpClient} from '../../../client/http/client.js'
import {ToolError} from '../../../lib/errors.js'
import {toClause} from '../../../lib/text.js'
import {type Change, vhostNameOf} from '../plan/plan.js'

/**
 * Calls `apply`, and then sets the topic permissions of the change's `restrictedExchanges` again: also after an
 * interruption, and after an error, which may have followed the deletion.
 *
 * @param client one without the guards of the change, which would withhold the writes
 * @throws ToolError (3) with the permissions that are lost
 */
export async function keepTopicGrants(
  client: HttpClient,
  change: Change,
  apply: () => Promise<unknown>,
): Promise<unknown> {
  const {restrictedExchanges} = change.effects
  if (!restrictedExchanges) return apply()
  const grants = await permissions.listTopicsInVhost(client, vhostNameOf(change))
  const affected = grants.filter(({exchange}) => restrictedExchanges.includes(exchange))
  return apply().finally(() => restore(client, affected))
}

async function restore(client: HttpClient, grants: readonly permissions.TopicGrant[]): Promise<void> {
  for (const [index, {vhost, user, ...grant}] of grants.entries())
    await permissions.setTopic(client, vhost, user, grant).catch((cause: Error) => {
      const lost = JSON.stringify({topic_permissions: grants.slice(index)})
      const message = `its topic permissions may be lost (${toClause(cause.message)}). To restore them, apply ${lost}`
      throw new ToolError(message, 'partial', {cause})
    })
}
