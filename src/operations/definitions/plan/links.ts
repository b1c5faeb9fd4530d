import {VhostNotFound} from '../../../client/broker_errors.js'
import type {HttpClient} from '../../../client/http/client.js'
import {getOrCompute} from '../../../lib/collections.js'
import {ignoreError} from '../../../lib/errors.js'
import type {Risk} from '../../../model/risks/risk.js'
import type {VhostState} from '../../../model/vhost_state.js'
import {fetchCountIfKnown} from '../../state/counts.js'
import {loadWholeVhost, predictNewVhost} from '../../state/load.js'
import {fetchUpstreamRisks} from '../../state/risks.js'
import {findBufferRisks, findDestinationRisks, toEnd} from '../../state/shovels.js'
import {parameter} from '../kinds/index.js'
import {type Change, vhostNameOf} from './plan.js'
import {predictState} from './risks.js'

type Loader = (vhost: string) => Promise<VhostState>

/** Finds the risks of the federation upstreams and shovels among the pending changes of a plan. */
export async function fetchLinkRisks(client: HttpClient, changes: readonly Change[]): Promise<Risk[]> {
  const states = new Map<string, Promise<VhostState>>()
  const loadOrPredict: Loader = async (vhost) =>
    (await loadWholeVhost(client, vhost).catch(ignoreError(VhostNotFound))) ?? predictNewVhost(client, vhost)
  const load: Loader = (vhost) => getOrCompute(states, vhost, () => loadOrPredict(vhost))
  const parameters = changes.filter(({kind}) => kind === parameter)
  const items = parameters.map(({item}) => item)
  const risks = await fetchUpstreamRisks(client, items)
  for (const change of parameters.filter(({item}) => item.component === 'shovel')) {
    if (change.live) risks.push(...findBufferRisks(change.live))
    if (change.action !== 'delete') risks.push(...(await fetchBacklogRisks(client, load, change, changes)))
  }
  return risks
}

/** The destination of a shovel counts only if its source may have a backlog: future messages go where the files say. */
async function fetchBacklogRisks(client: HttpClient, load: Loader, change: Change, changes: readonly Change[]) {
  const {item: shovel, redactedItem = shovel} = change
  const {localVhost: sourceVhost, queue: source} = toEnd(shovel, 'src')
  const {localVhost: vhost, queue, exchange} = toEnd(shovel, 'dest')
  if (source === undefined || vhost === undefined) return []
  if (sourceVhost !== undefined && !(await load(sourceVhost)).findQueue(source)) return []
  const predict: Loader = async (name) => {
    const planned = changes.filter((each) => vhostNameOf(each) === name)
    return predictState(await load(name), planned)
  }
  const state = await predict(vhost)
  // A shovel cannot publish to a missing exchange.
  if (exchange && !state.routing.findExchange(exchange)) return []
  const {risks} = await findDestinationRisks(predict, shovel)
  if (risks.length === 0) return []
  if (sourceVhost !== undefined && (await fetchCountIfKnown(client, {vhost: sourceVhost, name: source})) === 0)
    return []
  // The name of a queue that exists only in the shovel may come from a secret.
  const isUndeclared = ({name}: Risk) => name === queue && !state.findQueue(name)
  return risks.map((risk) => (isUndeclared(risk) ? {...risk, name: String(toEnd(redactedItem, 'dest').queue)} : risk))
}
