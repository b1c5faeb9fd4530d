import * as bindings from '../../../client/api/bindings/index.ts'
import {listDeprecated, listFlags} from '../../../client/api/features.ts'
import {listNamedVhosts} from '../../../client/api/lookup.ts'
import * as environment from '../../../client/api/nodes/environment.ts'
import * as overview from '../../../client/api/overview.ts'
import * as permissions from '../../../client/api/permissions/index.ts'
import * as session from '../../../client/api/session/index.ts'
import * as versions from '../../../client/api/versions.ts'
import * as vhosts from '../../../client/api/vhosts/index.ts'
import type {HttpClient} from '../../../client/http/client.ts'
import {getProplistValue, parseTerm} from '../../../lib/erlang/parse.ts'
import {Atom, type Term, TermMap} from '../../../lib/erlang/term.ts'
import {statisticsDisabledReason} from '../../../lib/errors.ts'
import {mapConcurrently} from '../../../lib/parallel.ts'
import {formatList} from '../../../lib/text.ts'
import {supports} from '../../../model/capabilities.ts'
import {filterByVhost, findIfVisible, listIfVisible, mapSnapshots, type Snapshot} from '../../snapshot/snapshot.ts'
import {ClusterView} from '../cluster_view.ts'
import type {Finding} from '../finding.ts'
import {hasExcessiveWeight, hasTooManyWildcards, isHashExchange} from './bindings.ts'
import type {UpgradeContext} from './rule.ts'
import {gainsCapability} from './rule.ts'

/** The input of the upgrade rules, without the target version and the upgrade path. */
export type PreUpgradeState = Omit<UpgradeContext, 'to' | 'path'>

/**
 * Fetches the state that the upgrade rules need, and checks it: for a large cluster in parts, one for each virtual
 * host. Returns the findings of each part, for `mergeFindings`. What the user cannot see is in `skippedChecks`.
 */
export async function checkPreUpgradeState(
  client: HttpClient,
  to: string,
  check: (state: PreUpgradeState) => Finding[],
  onlyVhost?: string,
): Promise<Finding[][]> {
  const hiddenSettings: string[] = []
  const [from = ''] = await versions.list(client)
  const listGrants = () =>
    onlyVhost === undefined ? permissions.list(client) : permissions.listInVhost(client, onlyVhost)
  const [{node}, runtime, featureFlags, deprecatedFeatures, environmentText, grants, allVhosts, currentUser] =
    await Promise.all([
      overview.get(client),
      overview.getRuntime(client),
      findIfVisible('the feature flags', listFlags(client), hiddenSettings),
      supports(from, 'deprecatedFeatures')
        ? findIfVisible('deprecated features', listDeprecated(client, 'used'), hiddenSettings)
        : undefined,
      environment.findText(client),
      findIfVisible('permissions', listGrants(), hiddenSettings),
      onlyVhost === undefined
        ? vhosts.list(client, ['name', 'metadata'])
        : listNamedVhosts(client, [onlyVhost], ['metadata']),
      session.whoami(client),
    ])
  const settings = environmentText === undefined ? undefined : {node, environment: parseTerm(environmentText)}
  if (!session.isAdministrator(currentUser)) hiddenSettings.unshift('virtual hosts that it has no access to')
  const checksKeys = gainsCapability({from, to}, 'topicWildcardLimit')
  const checksWeights = gainsCapability({from, to}, 'hashWeightLimit')
  const limitsTopics =
    gainsCapability({from, to}, 'topicPermissionsNeedExchange') || gainsCapability({from, to}, 'patternLengthLimit')
  const checksTopics = grants && onlyVhost === undefined && limitsTopics
  const topicGrants = checksTopics ? await permissions.listTopics(client) : undefined

  return mapSnapshots(client, onlyVhost, async (snapshot, vhost) => {
    const exchanges = snapshot.exchanges.filter((each) => checksKeys || (checksWeights && isHashExchange(each)))
    const suspectBindings = await listSuspectBindings(client, {...snapshot, exchanges})
    const inaccessible = [...hiddenSettings, ...snapshot.hidden]
    const cluster = new ClusterView(snapshot)
    const skippedChecks = [
      inaccessible.length > 0 &&
        `user '${currentUser.name}' cannot see ${formatList(inaccessible)}: check again with the administrator tag`,
      snapshot.lacksStatistics &&
        `applications, plugins, mirrors and the versions of other nodes were not checked: ${statisticsDisabledReason}`,
      snapshot.channels.some(({isOverdue}) => isOverdue) &&
        'some channels have no statistics yet, so their prefetch settings were not checked',
      cluster.unknownMaintenanceReason,
    ]
    return check({
      cluster,
      from,
      erlangVersion: runtime.erlang_version,
      featureFlags,
      // Used features reveal objects that the user cannot see. In a split check, a use in another part would look the same.
      usedDeprecatedFeatures:
        snapshot.isSplit && snapshot.hidden.length === 0 ? undefined : deprecatedFeatures?.map(({name}) => name),
      settings,
      permittedFeatures: settings && listPermittedFeatures(settings.environment),
      grants: grants && filterByVhost(grants, vhost),
      topicGrants: topicGrants && filterByVhost(topicGrants, vhost),
      suspectBindings,
      vhosts: allVhosts.filter(({name}) => (vhost ?? name) === name),
      skippedChecks: skippedChecks.filter((reason) => typeof reason === 'string'),
    })
  })
}

function listPermittedFeatures(environment: Term): Set<string> {
  const permits = getProplistValue(environment, 'rabbit', 'permit_deprecated_features')
  const entries = permits instanceof TermMap ? permits.entries : []
  return new Set(
    entries.flatMap(([name, isPermitted]) => (name instanceof Atom && isPermitted === true ? [name.name] : [])),
  )
}

/** Lists the bindings whose keys a later version may reject, in the virtual hosts of `exchanges`. */
async function listSuspectBindings(client: HttpClient, {exchanges, hidden}: Snapshot) {
  const listInVhost = async (vhost: string) => {
    const listed = await listIfVisible('bindings', bindings.list(client, vhost, ['source', 'routing_key']), hidden)
    return listed
      .filter((each) => hasTooManyWildcards(each) || hasExcessiveWeight(each))
      .map((binding) => ({...binding, vhost}))
  }
  return (await mapConcurrently(new Set(exchanges.map(({vhost}) => vhost)), listInVhost)).flat()
}
