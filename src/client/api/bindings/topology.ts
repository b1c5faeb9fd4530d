import {bindingFields, Routing, type Topology} from '../../../model/routing.js'
import type {HttpClient} from '../../http/client.js'
import * as exchanges from '../exchanges/index.js'
import {listInVhost} from '../policies/index.js'
import {listWithUnknownBindings} from '../queues/unavailable.js'
import * as bindings from './index.js'

/**
 * Fetches the exchanges and bindings of a virtual host: `GET /api/exchanges/{vhost}` and `GET /api/bindings/{vhost}`.
 *
 * @throws ToolError (77) if the virtual host may exist but the user has no access to it
 */
export async function fetchTopology(client: HttpClient, vhost: string): Promise<Omit<Topology, 'policies'>> {
  const [sources, allBindings, downQueues] = await Promise.all([
    exchanges.list(client, vhost, ['name', 'type', 'internal', 'auto_delete', 'arguments', 'policy']),
    bindings.list(client, vhost, bindingFields),
    listWithUnknownBindings(client, vhost),
  ])
  return {
    exchanges: sources,
    bindings: allBindings.filter(({source}) => source !== ''),
    queuesWithUnknownBindings: downQueues.map(({name}) => name),
  }
}

/** Like `fetchTopology`, as a routing model. Adds `GET /api/policies/{vhost}` if an exchange has a policy. */
export async function fetchRouting(client: HttpClient, vhost: string): Promise<Routing> {
  const topology = await fetchTopology(client, vhost)
  const policies = topology.exchanges.some(({policy}) => policy) ? await listInVhost(client, 'policies', vhost) : []
  return new Routing({...topology, policies})
}
