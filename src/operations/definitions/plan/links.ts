import {isDeepStrictEqual} from 'node:util'
import {maxNamedObjects} from '../../../client/api/queues/single.ts'
import {VhostNotFound} from '../../../client/broker_errors.ts'
import type {HttpClient} from '../../../client/http/client.ts'
import {groupBy} from '../../../lib/collections.ts'
import {ignoreError, ignoreStatus} from '../../../lib/errors.ts'
import type {JsonObject} from '../../../lib/json.ts'
import type {Risk} from '../../../model/risks/risk.ts'
import {NotLoaded} from '../../../model/routing.ts'
import type {VhostState} from '../../../model/vhost_state.ts'
import {listShovels} from '../../replace/shovels.ts'
import {fetchCountIfKnown} from '../../state/counts.ts'
import {loadVhost, loadWholeVhost, type Needs, predictNewVhost, withoutTemporaryPolicies} from '../../state/load.ts'
import {withOwnUrisAsLocal} from '../../state/own_uris.ts'
import {fetchUpstreamRisks} from '../../state/risks.ts'
import {findBrokenEnds, findBufferRisks, findDestinationRisks, toEnd} from '../../state/shovels.ts'
import * as kinds from '../kinds/index.ts'
import {itemKeyOf, type Kind} from '../kinds/kind.ts'
import {type Change, replacesQueue, vhostNameOf} from './plan.ts'
import {predictState} from './prediction.ts'
import {removesObject} from './risks.ts'
import {predictDefaultType} from './untyped_queues.ts'

type Loader = (vhost: string, needs: Needs) => Promise<VhostState>

/**
 * Finds how a plan's changes to federation upstreams and shovels may lose messages.
 *
 * @param isAccepted whether the user accepts a risk. If all risks of a shovel's destination are accepted, there is no
 *   wait for the count of its source quorum queue, which could rule them out.
 */
export async function fetchLinkRisks(
  client: HttpClient,
  changes: readonly Change[],
  isAccepted: (risk: Risk) => boolean,
): Promise<Risk[]> {
  const states = new Map<string, Promise<VhostState>>()
  const loadOrPredict: Loader = async (vhost, needs) => {
    const state = await loadVhost(client, vhost, needs).catch(ignoreError(VhostNotFound))
    return state ? withoutTemporaryPolicies(state) : predictNewVhost(client, vhost)
  }
  const loadPart: Loader = (vhost, needs) =>
    states.getOrInsertComputed(JSON.stringify([vhost, needs]), () => loadOrPredict(vhost, needs))
  const loadWhole: Loader = (vhost) => loadPart(vhost, {queues: 'all', exchanges: 'all'})
  const parameters = changes.filter(({kind}) => kind === kinds.parameter)
  const items = parameters.map(({item}) => item)
  const risks = await fetchUpstreamRisks(client, items)
  const shovelChanges = parameters.filter(({item}) => item.component === 'shovel')
  const isLarge = changes.length > maxNamedObjects
  for (const change of shovelChanges) {
    if (change.live) risks.push(...findBufferRisks(change.live))
    if (change.action === 'delete') continue
    const fetchWith = (load: Loader) => fetchBacklogRisks(client, load, change, changes, isAccepted)
    // The plan may open a route that the loader has not followed.
    const found =
      isLarge || hasSecretNames(change) ? undefined : await fetchWith(loadPart).catch(ignoreError(NotLoaded))
    risks.push(...(found ?? (await fetchWith(loadWhole))))
  }
  return risks
}

/** Whether a change may take an end or a route from a shovel. A replaced queue keeps its name and its bindings. */
export const mayBreakShovel = (change: Change): boolean => removesObject(change) && !replacesQueue(change)

/** Finds the ends that `changes` break, of the shovels that remain in any virtual host that the user can see. */
export async function fetchShovelRouteRisks(client: HttpClient, changes: readonly Change[]): Promise<Risk[]> {
  if (!changes.some(mayBreakShovel)) return []
  const changedKeys = new Set(changes.map(({kind, item}) => itemKeyOf(kind, item)))
  const deletedVhosts = changes.filter(({kind, action}) => kind === kinds.vhost && action === 'delete').map(vhostNameOf)
  const live = (await listShovels(client, []).catch(ignoreStatus(401, 403))) ?? []
  const shovels = await withOwnUrisAsLocal(client, [
    ...live.filter((each) => !changedKeys.has(itemKeyOf(kinds.parameter, each)) && !deletedVhosts.includes(each.vhost)),
    ...changes.filter(({item, action}) => item.component === 'shovel' && action !== 'delete').map(({item}) => item),
  ])
  const usedVhosts = new Set(shovels.flatMap((each) => [toEnd(each, 'src').localVhost, toEnd(each, 'dest').localVhost]))
  const risks: Risk[] = []
  for (const [vhost, planned] of groupBy(changes, vhostNameOf)) {
    if (!usedVhosts.has(vhost) || !planned.some(mayBreakShovel)) continue
    const before = await loadWholeVhost(client, vhost)
    const after = predictState(before, planned)
    for (const shovel of shovels) risks.push(...(await findBrokenEnds(before, after, shovel)))
  }
  return risks
}

/** Whether a queue, exchange or routing key of a shovel comes from a secret, which must not appear in a request's path. */
function hasSecretNames({item, redactedItem = item}: Change): boolean {
  const listNames = (shovel: JsonObject) =>
    [toEnd(shovel, 'src'), toEnd(shovel, 'dest')].flatMap(({queue, exchange, key}) => [queue, exchange, key])
  return !isDeepStrictEqual(listNames(item), listNames(redactedItem))
}

/**
 * Finds how the destination of a planned shovel may lose the messages that are already in its source queue. A length limit
 * counts even if they fit, because the shovel keeps running and later messages can push them out. The loss of those later
 * messages is no risk, because the definitions files send them there deliberately.
 */
async function fetchBacklogRisks(
  client: HttpClient,
  load: Loader,
  change: Change,
  changes: readonly Change[],
  isAccepted: (risk: Risk) => boolean,
) {
  const {item: shovel, redactedItem = shovel} = change
  const {localVhost: sourceVhost, queue: source} = toEnd(shovel, 'src')
  const {localVhost: vhost, queue, exchange} = toEnd(shovel, 'dest')
  if (source === undefined || vhost === undefined) return []
  const sourceState = sourceVhost === undefined ? undefined : await load(sourceVhost, {queues: [source]})
  if (sourceState && !sourceState.findQueue(source)) return []
  const predict: Loader = async (name, {queues = [], exchanges = []}) => {
    const planned = changes.filter((each) => vhostNameOf(each) === name)
    const withPlanned = (names: readonly string[] | 'all', kind: Kind) =>
      names === 'all'
        ? names
        : [...new Set([...names, ...planned.filter((each) => each.kind === kind).map(({item}) => String(item.name))])]
    const needs = {queues: withPlanned(queues, kinds.queue), exchanges: withPlanned(exchanges, kinds.exchange)}
    return predictState(await load(name, needs), planned)
  }
  const state = await predict(vhost, {queues: queue ? [queue] : [], exchanges: [exchange ?? '']})
  // A shovel cannot publish to a missing exchange.
  if (exchange && !state.routing.findExchange(exchange)) return []
  const changesInVhost = changes.filter((each) => vhostNameOf(each) === vhost)
  const {risks} = await findDestinationRisks(predict, shovel, () => predictDefaultType(client, vhost, changesInVhost))
  if (risks.length === 0) return []
  const skipsWait = sourceState?.findQueue(source)?.type === 'quorum' && risks.every(isAccepted)
  if (
    sourceVhost !== undefined &&
    !skipsWait &&
    (await fetchCountIfKnown(client, {vhost: sourceVhost, name: source})) === 0
  )
    return []
  // The name of a queue that exists only in the shovel may come from a secret.
  const isUndeclared = ({name}: Risk) => name === queue && !state.findQueue(name)
  return risks.map((risk) => (isUndeclared(risk) ? {...risk, name: String(toEnd(redactedItem, 'dest').queue)} : risk))
}
