/** Khepri deletes topic permissions with their exchange, so that users are unrestricted once it is declared again. */

import {ToolError} from '../../../lib/errors.ts'
import {toClause} from '../../../lib/text.ts'
import {supports} from '../../../model/capabilities.ts'
import type {HttpClient} from '../../http/client.ts'
import * as versions from '../versions.ts'
import {listTopicsInVhost, setTopic, type TopicGrant} from './index.ts'

/** Whether every node accepts a topic permission for an exchange that does not exist. */
export const canKeepTopicGrants = async (client: HttpClient): Promise<boolean> =>
  !(await versions.list(client)).some((version) => supports(version, 'topicPermissionsNeedExchange'))

/**
 * Calls `remove`, and then sets the topic permissions of the exchanges again: also after an interruption, and after an
 * error, which may have followed the deletion.
 *
 * @param client one without the guards of the deletion, which would withhold the writes
 * @throws ToolError (3) with the permissions that are lost
 */
export async function keepTopicGrants(
  client: HttpClient,
  vhost: string,
  exchangeNames: readonly string[],
  remove: () => Promise<unknown>,
): Promise<unknown> {
  if (exchangeNames.length === 0) return remove()
  const grants = (await listTopicsInVhost(client, vhost)).filter(({exchange}) => exchangeNames.includes(exchange))
  return remove().finally(() => restore(client, grants))
}

async function restore(client: HttpClient, grants: readonly TopicGrant[]): Promise<void> {
  for (const [index, {vhost, user, ...grant}] of grants.entries())
    await setTopic(client, vhost, user, grant).catch((cause: Error) => {
      const lost = JSON.stringify({topic_permissions: grants.slice(index)})
      const message = `its topic permissions may be lost (${toClause(cause.message)}). To restore them, apply ${lost}`
      throw new ToolError(message, 'partial', {cause})
    })
}
