import {listDeprecated, listFlags} from '../../../client/api/features.js'
import * as environment from '../../../client/api/nodes/environment.js'
import * as overview from '../../../client/api/overview.js'
import * as permissions from '../../../client/api/permissions/index.js'
import * as session from '../../../client/api/session/index.js'
import * as versions from '../../../client/api/versions.js'
import * as vhosts from '../../../client/api/vhosts.js'
import type {HttpClient} from '../../../client/http/client.js'
import {getProplistValue, parseTerm} from '../../../lib/erlang/parse.js'
import {Atom, type Term, TermMap} from '../../../lib/erlang/term.js'
import {statisticsDisabledReason} from '../../../lib/errors.js'
import {formatList} from '../../../lib/text.js'
import {supports} from '../../../model/capabilities.js'
import {createSnapshotLists, findIfVisible, takeSnapshot} from '../../snapshot/snapshot.js'
import {ClusterView} from '../cluster_view.js'
import type {UpgradeContext} from './rule.js'

/** The part of `UpgradeContext` that does not depend on the target version. */
export type PreUpgradeState = Omit<UpgradeContext, 'to' | 'path'>

/**
 * Fetches the state of a running cluster that the upgrade rules need. What the user is not allowed to see is reported
 * in `skippedChecks`.
 */
export async function fetchPreUpgradeState(client: HttpClient): Promise<PreUpgradeState> {
  const inaccessible: string[] = []
  const [from = ''] = await versions.list(client)
  const [snapshot, runtime, featureFlags, deprecatedFeatures, environmentText, grants, allVhosts, currentUser] =
    await Promise.all([
      takeSnapshot(client),
      overview.getRuntime(client),
      findIfVisible('the feature flags', listFlags(client), inaccessible),
      supports(from, 'deprecatedFeatures')
        ? findIfVisible('deprecated features', listDeprecated(client, 'used'), inaccessible)
        : undefined,
      environment.findText(client),
      findIfVisible('permissions', permissions.list(client), inaccessible),
      vhosts.list(client, ['name', 'metadata']),
      session.whoami(client),
    ])
  const {node} = await overview.get(client)
  const settings = environmentText === undefined ? undefined : {node, environment: parseTerm(environmentText)}
  // Without dead lettering, a snapshot has no bindings.
  if (snapshot.bindings.length === 0 && !supports(from, 'topicWildcardLimit')) {
    const topics = snapshot.exchanges.filter(({type}) => type === 'topic')
    snapshot.bindings = await createSnapshotLists(client, undefined, inaccessible).bindings(topics)
  }
  inaccessible.push(...snapshot.hidden)
  if (!session.isAdministrator(currentUser)) inaccessible.unshift('virtual hosts that it has no access to')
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
  return {
    cluster,
    from,
    erlangVersion: runtime.erlang_version,
    featureFlags,
    usedDeprecatedFeatures: deprecatedFeatures?.map(({name}) => name),
    settings,
    permittedFeatures: settings && listPermittedFeatures(settings.environment),
    grants,
    vhosts: allVhosts,
    skippedChecks: skippedChecks.filter((reason) => typeof reason === 'string'),
  }
}

function listPermittedFeatures(environment: Term): Set<string> {
  const permits = getProplistValue(environment, 'rabbit', 'permit_deprecated_features')
  const entries = permits instanceof TermMap ? permits.entries : []
  return new Set(
    entries.flatMap(([name, isPermitted]) => (name instanceof Atom && isPermitted === true ? [name.name] : [])),
  )
}
