import pRetry from 'p-retry'

import {HttpError} from '../../lib/errors.js'
import {type HttpClient, path} from '../http/client.js'
import {LinkNotFound, PluginDisabled} from './broker_errors.js'

/** The connection of an exchange or a queue to its upstream. */
export interface Link {
  id: string
  node: string
  vhost: string
  type: 'exchange' | 'queue'
  /** `starting`, `running`, `error`, `shutdown`. */
  status: string
  /** When the status changed. The hour may have only one digit. */
  timestamp: string
  upstream: string
  uri: string
  exchange?: string
  upstream_exchange?: string
  queue?: string
  upstream_queue?: string
  consumer_tag?: string
  local_connection?: string
  /** An Erlang term as text. */
  error?: string
}

/**
 * @param which all links of the cluster, or those that are neither running nor starting
 * @throws ToolError (69) if the management plugin of federation is disabled
 */
export async function list(client: HttpClient, which: 'all' | 'down'): Promise<Link[]> {
  try {
    return await retryOn500(() =>
      client.list<Link>(
        which === 'all' ? '/federation-links' : '/federation-links/state/down/',
        {},
        {status: 'string?'},
      ),
    )
  } catch (error) {
    if (!HttpError.is(error, 404)) throw error
    throw new PluginDisabled('federation links', 'rabbitmq_federation_management')
  }
}

/**
 * Retries on 500: up to 4.0 the API answers so while a link is down and two channels have no statistics yet, which
 * usually lasts less than 5 seconds.
 */
const retryOn500 = <T>(ask: () => Promise<T>): Promise<T> =>
  pRetry(ask, {retries: 5, minTimeout: 250, shouldRetry: ({error}) => HttpError.is(error, 500)})

/** @throws LinkNotFound */
export async function restart(client: HttpClient, node: string, id: string): Promise<void> {
  const link = (await list(client, 'all')).find((each) => each.id === id && each.node === node)
  if (!link) throw new LinkNotFound(id)
  try {
    await client.delete(path`/federation-links/vhost/${link.vhost}/${id}/${node}/restart`, {ifLost: 'unknown'})
  } catch (error) {
    throw HttpError.is(error, 404) ? new LinkNotFound(id) : error
  }
}
