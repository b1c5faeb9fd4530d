import {bindingFields, Routing, type Topology} from '../../../model/routing.js'
import type {HttpClient} from '../../http/client.js'
import * as exchanges from '../exchanges/index.js'
import {listInVhost} from '../policies/index.js'
import {listWithUnknownBindings} from '../queues/unavailable.js'
import * as bindings from './index.js'

/**
 * Fetches the exchanges and bindings of a virtual host, and `GET /api/policies/{vhost}` if an exchange has a policy.
 *
 * @throws ToolError (77) if the virtual host may exist but the user has no access to it
 */
export async function fetchTopology(client: HttpClient, vhost: string): Promise<Topology> {
  const [sources, allBindings, downQueues] = await Promise.all([
    exchanges.list(client, vhost, ['name', 'type', 'arguments', 'policy']),
    bindings.listDeclared(client, vhost, bindingFields),
    listWithUnknownBindings(client, vhost),
  ])
  return {
    exchanges: sources,
    bindings: allBindings,
    policies: sources.some(({policy}) => policy) ? await listInVhost(client, 'policies', vhost) : [],
    queuesWithUnknownBindings: downQueues.map(({name}) => name),
  }
}

/** Like `fetchTopology`, as a routing model. */
export const fetchRouting = async (client: HttpClient, vhost: string): Promise<Routing> =>
  new Routing(await fetchTopology(client, vhost))
