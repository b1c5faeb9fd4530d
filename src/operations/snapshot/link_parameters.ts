import * as parameters from '../../client/api/parameters.ts'
import type {HttpClient} from '../../client/http/client.ts'
import {ignoreError, ToolError} from '../../lib/errors.ts'
import type {JsonObject} from '../../lib/json.ts'
import {federates} from '../../model/policy.ts'
import {keyOf} from '../../model/topology.ts'
import {withOwnUrisAsLocal} from '../state/own_uris.ts'
import {findMissingEnds} from './shovel_ends.ts'
import {filterByVhost, type ShovelSnapshot, type Snapshot} from './snapshot.ts'

type Additions = Pick<Snapshot, 'shovels' | 'upstreams' | 'missingEnds' | 'hidden'>

/**
 * Returns a function that finds what the runtime parameters add to each snapshot of a cluster, once it has its shovels:
 * `GET /api/parameters/{component}[/{vhost}]`, for the first snapshot only.
 */
export function createLinkParameterLoader(client: HttpClient, vhost: string | undefined) {
  // The user may not be allowed to list parameters, and one may be too large to read.
  const list = (component: string) =>
    (vhost === undefined
      ? parameters.list(client, undefined, component)
      : parameters.listInVhost(client, vhost, component)
    ).catch(ignoreError(ToolError))
  let lists: Promise<(parameters.Parameter[] | undefined)[]> | undefined
  return async (snapshot: Snapshot, scope: string | undefined): Promise<Additions> => {
    lists ??= Promise.all(['shovel', 'federation-upstream', 'federation-upstream-set'].map(list))
    const [definitions = [], singles, sets] = await lists
    const values = new Map(filterByVhost(definitions, scope).map((each) => [keyOf(each), each.value]))
    const defined = snapshot.shovels.map((each) => ({
      ...each,
      value: values.get(keyOf({vhost: '', ...each})) ?? toValue(each),
    }))
    const shovels = await withOwnUrisAsLocal(client, defined)
    const {missing, hidden} = await findMissingEnds(client, {...snapshot, shovels})
    const upstreams = singles && sets && filterByVhost([...singles, ...sets], scope)
    if (!upstreams && snapshot.policies.some(({definition}) => federates(definition)))
      hidden.push('federation upstreams')
    return {shovels, upstreams, missingEnds: missing, hidden}
  }
}

/** The status of a running shovel has the main keys of its definition, with underscores, and needs no policymaker tag. */
const toValue = (status: ShovelSnapshot): JsonObject =>
  Object.fromEntries(Object.entries(status).map(([key, value]) => [key.replaceAll('_', '-'), value]))
