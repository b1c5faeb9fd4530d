import {InvalidName, ignoreError} from '../../../lib/errors.ts'
import {bindingFields, Routing, type Topology} from '../../../model/routing.ts'
import type {HttpClient} from '../../http/client.ts'
import * as exchanges from '../exchanges/index.ts'
import {listInVhost} from '../policies/index.ts'
import {maxNamedObjects} from '../queues/single.ts'
import {listWithUnknownBindings} from '../queues/unavailable.ts'
import * as bindings from './index.ts'

/**
 * Fetches all exchanges and explicit bindings: `GET /api/exchanges/{vhost}` and `GET /api/bindings/{vhost}`.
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

/**
 * Fetches the exchanges and bindings reachable from one exchange: `GET /api/exchanges/{vhost}/{name}` and
 * `…/bindings/source` for each, and `GET /api/policies/{vhost}` if one has a policy. If there are many, it lists all.
 */
export async function fetchRouting(client: HttpClient, vhost: string, exchange: string): Promise<Routing> {
  let policies: Topology['policies'] | undefined
  const toRouting = async (topology: Omit<Topology, 'policies'>) => {
    if (topology.exchanges.some(({policy}) => policy)) policies ??= await listInVhost(client, 'policies', vhost)
    return new Routing({...topology, policies: policies ?? []})
  }
  const follow = async (topology: Omit<Topology, 'policies'>, requested: string[]): Promise<Routing | undefined> => {
    const routing = await toRouting(topology)
    const reached = [
      exchange,
      ...topology.bindings.flatMap((each) => (each.destination_type === 'exchange' ? each.destination : [])),
      ...topology.exchanges.flatMap(({name}) => routing.findAlternateExchange(name) ?? []),
    ]
    const names = [...new Set(reached)].filter((name) => !requested.includes(name))
    if (names.length === 0) return routing
    if (requested.length + names.length > maxNamedObjects) return undefined
    const [found, outgoing] = await Promise.all([
      Promise.all(names.map(async (name) => (await exchanges.find(client, vhost, name)) ?? [])),
      Promise.all(names.map(async (name) => (name === '' ? [] : bindings.listBySource(client, vhost, name)))),
    ])
    const added = {exchanges: topology.exchanges.concat(...found), bindings: topology.bindings.concat(...outgoing)}
    return follow({...topology, ...added}, [...requested, ...names])
  }
  const downQueues = await listWithUnknownBindings(client, vhost)
  const empty = {exchanges: [], bindings: [], queuesWithUnknownBindings: downQueues.map(({name}) => name)}
  return (await follow(empty, []).catch(ignoreError(InvalidName))) ?? toRouting(await fetchTopology(client, vhost))
}
