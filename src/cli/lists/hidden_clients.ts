import {listHidden} from '../../client/api/consumers.ts'
import {whoami} from '../../client/api/session/index.ts'
import type {HttpClient} from '../../client/http/client.ts'
import {ignoreError, StatisticsDisabled, ToolError} from '../../lib/errors.ts'
import type {Condition} from '../views/conditions.ts'

interface ClientSelection {
  kind: 'connection' | 'channel'
  /** `undefined` for all virtual hosts. */
  vhost: string | undefined
  node?: string | undefined
  conditions?: readonly Condition[] | undefined
}

/**
 * Call this after listing or closing clients. Without the monitoring tag, only their consumers reveal those of other users.
 *
 * @param outcome what that means for the command, as a clause such as `the list is incomplete`
 * @throws ToolError (3) if such a client may belong to the selection
 */
export async function assertNoHiddenClient(
  client: HttpClient,
  selection: ClientSelection,
  outcome: string,
  advice = 'Use a user with that tag, or select your own with --where user=NAME.',
): Promise<void> {
  const {kind, vhost, node, conditions = []} = selection
  const check = async () => {
    for await (const {queue, channel_details: channel} of listHidden(client, vhost)) {
      const known: Record<string, string | undefined> = {...channel, vhost: queue.vhost}
      if (kind === 'connection') known.name = channel.connection_name
      // A consumer does not reveal the client-provided name, which --match tests too.
      const isExcluded = conditions.some(
        ({column, allNames, findViolation}) => !allNames && known[column] && findViolation(known[column]),
      )
      if (!channel.user || isExcluded || (node !== undefined && node !== channel.node)) continue
      throw new ToolError(
        `${outcome}: user '${channel.user}' consumes from '${queue.name}' in vhost '${queue.vhost}', but without the monitoring tag, user '${(await whoami(client)).name}' sees only its own ${kind}s. ${advice}`,
        'partial',
      )
    }
  }
  await check().catch(ignoreError(StatisticsDisabled))
}
