import pRetry from 'p-retry'
import {HttpError, translateStatus} from '../../lib/errors.ts'
import {LinkNotFound, PluginDisabled} from '../broker_errors.ts'
import type {HttpClient} from '../http/client.ts'
import {path} from '../http/path.ts'
import {toListPath} from './vhosts/contents.ts'

export interface FederationLink {
  id: string
  node: string
  vhost: string
  type: 'exchange' | 'queue'
  /** The status of the link: `starting`, `running`, `error` or `shutdown`. */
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
  /** Why the link has failed, as a printed Erlang term. */
  error?: string
}

/**
 * Lists the federation links of the cluster: `GET /api/federation-links[/{vhost}][/state/down/]`.
 *
 * @param scope `down` selects the links that are neither running nor starting
 * @param vhost must exist and be accessible; defaults to all
 * @throws PluginDisabled (69) if rabbitmq_federation_management is disabled
 */
export async function list(client: HttpClient, scope: 'all' | 'down', vhost?: string): Promise<FederationLink[]> {
  const requestPath = toListPath('federation-links', vhost) + (scope === 'all' ? '' : '/state/down/')
  const request = retryOn500(client, () => client.list<FederationLink>(requestPath, {}, {status: 'string?'}))
  return request.catch(
    translateStatus({404: () => new PluginDisabled('federation links', 'rabbitmq_federation_management')}),
  )
}

/**
 * Up to 4.0, the API responds with 500 if a link is down while at least two channels, anywhere on the broker, have no
 * statistics yet. That usually lasts less than 5 seconds.
 */
const retryOn500 = <T>({remainingMs}: HttpClient, request: () => Promise<T>): Promise<T> =>
  pRetry(request, {
    retries: 5,
    minTimeout: 250,
    maxRetryTime: remainingMs,
    shouldRetry: ({error}) => HttpError.is(error, 500),
  })

/**
 * Restarts a federation link: `DELETE /api/federation-links/vhost/{vhost}/{id}/{node}/restart`.
 *
 * @throws LinkNotFound (69)
 * @throws PluginDisabled (69) if rabbitmq_federation_management is disabled
 */
export async function restart(client: HttpClient, node: string, id: string): Promise<void> {
  const link = (await list(client, 'all')).find((candidate) => candidate.id === id && candidate.node === node)
  if (!link) throw new LinkNotFound(id)
  const restartPath = path`/federation-links/vhost/${link.vhost}/${id}/${node}/restart`
  await client.delete(restartPath, {outcomeIfLost: 'unknown'}).catch(translateStatus({404: () => new LinkNotFound(id)}))
}
