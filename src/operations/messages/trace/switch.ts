import * as queues from '../../../client/api/queues.js'
import * as vhosts from '../../../client/api/vhosts.js'
import type {HttpClient} from '../../../client/http/client.js'
import {ToolError} from '../../../lib/errors.js'

/** The names of queues begin with this if tracing is to be turned off with the last of them. */
export const temporary = 'rmqctl-trace-off-'
export const lasting = 'rmqctl-trace-'

/**
 * Turns tracing on if it is off and may be turned on.
 *
 * @returns the beginning of the name for a queue that follows messages
 * @throws ToolError (69) if it is off and has to stay so
 */
export async function expectTracing(client: HttpClient, vhost: string, mayEnable: boolean): Promise<string> {
  const isOn = (await vhosts.list(client, ['name', 'tracing'])).find(({name}) => name === vhost)?.tracing
  if (isOn) return (await listTemporary(client, vhost)).length > 0 ? temporary : lasting
  if (!mayEnable)
    throw new ToolError(
      `tracing is off in vhost '${vhost}': run trace_on first, or give --enable to turn it on for as long as this command runs.`,
      'unavailable',
    )
  await vhosts.update(client, vhost, {tracing: true})
  return temporary
}

/** Turns tracing off again, unless another rmqctl still follows messages. */
export async function endTracing(client: HttpClient, vhost: string): Promise<void> {
  if ((await listTemporary(client, vhost)).length === 0) await vhosts.update(client, vhost, {tracing: false})
}

const listTemporary = async (client: HttpClient, vhost: string) =>
  (await queues.list(client, vhost, ['name'])).filter(({name}) => name.startsWith(temporary))
