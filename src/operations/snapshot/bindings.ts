import * as bindings from '../../client/api/bindings/index.ts'
import type {HttpClient} from '../../client/http/client.ts'
import type {JsonObject} from '../../lib/json.ts'
import type {NamedPolicy} from '../../model/policy.ts'
import type {Queue} from '../../model/queue.ts'
import {bindingFields, Routing, type Topology} from '../../model/routing.ts'
import type {Binding} from '../../model/topology.ts'

/** The objects of one virtual host. `policies` includes the operator policies. */
interface VhostObjects extends Pick<Topology, 'exchanges'> {
  queues: readonly Pick<Queue, 'arguments'>[]
  policies: readonly NamedPolicy[]
}

/**
 * Lists the bindings that are reachable from the dead-letter exchanges of a virtual host. If a route depends on the
 * original routing key, lists all, because a queue's bindings show which keys its messages have. Bindings of the
 * default exchange are never included.
 */
export async function listDeadLetterBindings(
  client: HttpClient,
  vhost: string,
  objects: VhostObjects,
): Promise<Binding[]> {
  const {queues, exchanges, policies} = objects
  const toTargets = (settings: JsonObject, prefix: string) => {
    const exchange = settings[`${prefix}dead-letter-exchange`]?.toString()
    return exchange === undefined ? [] : [{exchange, keepsKeys: !(`${prefix}dead-letter-routing-key` in settings)}]
  }
  const targets = [
    ...policies.flatMap(({definition}) => toTargets(definition, '')),
    ...queues.flatMap((queue) => toTargets(queue.arguments, 'x-')),
  ]
  const toNames = (selected: typeof targets) => [...new Set(selected.map(({exchange}) => exchange))]
  let all: Promise<Binding[]> | undefined
  const listAll = () => (all ??= bindings.list(client, vhost, bindingFields))

  const requested = new Set([''])
  const follow = async (known: Binding[]): Promise<Binding[]> => {
    const routing = new Routing({exchanges, bindings: known, policies})
    const reached = new Set(toNames(targets).flatMap((name) => routing.findReachableExchanges(name)))
    const sources = new Set([...reached].filter((name) => !requested.has(name)))
    if (sources.size === 0) {
      const needsKeys = toNames(targets.filter(({keepsKeys}) => keepsKeys)).some((name) => routing.dependsOnKey(name))
      return needsKeys ? (await listAll()).filter(({source}) => source !== '') : known
    }
    for (const name of sources) requested.add(name)
    const refs = [...sources].map((name) => ({vhost, name}))
    const listed = await (all ?? bindings.listDeclaredFrom(client, refs, bindingFields, listAll))
    return follow(known.concat(listed.filter(({source}) => sources.has(source))))
  }
  return follow([])
}
