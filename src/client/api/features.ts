import {type HttpError, ignoreStatus, ToolError, translateStatus} from '../../lib/errors.ts'
import {emptyIfUnsupported, FeatureFlagUnsupported, rejectionError} from '../broker_errors.ts'
import {cachePerClient} from '../http/cache.ts'
import type {HttpClient} from '../http/client.ts'
import {path} from '../http/path.ts'
import * as nodeVersions from './nodes/versions.ts'
import {assertSupported, nodeSupports} from './versions.ts'

export interface FeatureFlag {
  name: string
  state: 'enabled' | 'disabled' | 'unavailable'
  stability: 'stable' | 'required' | 'experimental'
  provided_by: string
  desc: string
  doc_url: string
}

export interface DeprecatedFeature extends Pick<FeatureFlag, 'name' | 'provided_by' | 'desc' | 'doc_url'> {
  deprecation_phase: string
  /** Whether the feature may be used. Only from 4.1 on. */
  state?: string
}

/** Lists the feature flags: `GET /api/feature-flags`. There are none before 3.8. */
export const listFlags = (client: HttpClient) =>
  emptyIfUnsupported(client.list<FeatureFlag>('/feature-flags', {}, {name: 'string', state: 'string'}))

/**
 * Never enable this flag while nodes run different versions. A cluster of 4.2.5 and 3.13 nodes accepts the request,
 * since both know the flag, but some nodes then reject every login.
 */
const khepriFlag = 'khepri_db'

/** Whether a feature flag is `khepri_db` and enabled, which means that Khepri is the metadata store. */
export const isKhepriEnabled = ({name, state}: FeatureFlag): boolean => name === khepriFlag && state === 'enabled'

/**
 * Whether the metadata store is Mnesia instead of Khepri: `GET /api/feature-flags`. Before 3.13, only administrators may
 * list feature flags, and Khepri does not exist.
 */
export async function usesMnesia(client: HttpClient): Promise<boolean> {
  const flags = (await listFlags(client).catch(ignoreStatus(401, 403))) ?? []
  return !flags.some(isKhepriEnabled)
}

/** Lists the stable feature flags that are not enabled: `GET /api/feature-flags`. */
export const listPendingFlags = async (client: HttpClient): Promise<FeatureFlag[]> =>
  (await listFlags(client)).filter(({state, stability}) => stability === 'stable' && state !== 'enabled')

/**
 * Enables a feature flag, which is irreversible: `PUT /api/feature-flags/{name}/enable`. Like rabbitmqctl, and unlike
 * the API, requires an opt-in for an experimental flag.
 *
 * @throws FeatureFlagUnsupported (64)
 * @throws ToolError (64) for an experimental flag without the opt-in; (69) with the broker's message, or for
 *   `khepri_db` unless all nodes are known to run the same version
 */
export async function enableFlag(client: HttpClient, name: string, hasOptedIn: boolean): Promise<void> {
  const flag = (await listFlags(client)).find((candidate) => candidate.name === name)
  if (!flag) await assertSupported(client, ['featureFlags'])
  if (!flag) throw new FeatureFlagUnsupported(name)
  if (flag.stability === 'experimental' && !hasOptedIn) {
    // "if to enable" reproduces a typo in rabbitmqctl.
    const message = (await nodeSupports(client, 'cliExperimentalOption'))
      ? `Feature flag ${name} is experimental. If you understand the risk, use --experimental to enable it.`
      : `Feature flag ${name} requires the user to explicitly opt-in.\nUse --opt-in with a specific feature flag name if to enable an opt-in flag`
    throw ToolError.block(message, 'usage')
  }
  if (name === khepriFlag && flag.state !== 'enabled') await assertSameVersion(client, `feature flag ${name}`)
  await enable(client, name)
}

/**
 * Enables all stable feature flags, and returns the names of the newly enabled: `PUT /api/feature-flags/{name}/enable`.
 *
 * @throws FeatureFlagUnsupported (64), before any change, if a node lacks one of the flags
 * @throws ToolError (69) if flags are pending and the nodes' versions may differ, or if the broker rejects a flag
 */
export async function enableAllFlags(client: HttpClient): Promise<string[]> {
  const pending = await listPendingFlags(client)
  if (pending.length === 0) return []
  const unavailable = pending.find(({state}) => state === 'unavailable')
  if (unavailable) throw new FeatureFlagUnsupported(unavailable.name)
  // The state is not enough: while the old nodes are down, 4.2.5 reports the flags that they lack as disabled.
  await assertSameVersion(client, 'all feature flags')
  // Khepri goes last, so that the metadata is not migrated if the broker rejects another flag.
  const names = pending.map(({name}) => name).sort((a, b) => Number(a === khepriFlag) - Number(b === khepriFlag))
  for (const name of names) await enable(client, name)
  return names
}

async function assertSameVersion(client: HttpClient, subject: string): Promise<void> {
  const mismatch = nodeVersions.findMismatch(await nodeVersions.listRequired(client))
  if (mismatch === undefined) return
  throw new ToolError(
    `cannot enable ${subject} while ${mismatch}: all nodes must be running and report the same version.`,
    'unavailable',
  )
}

async function enable(client: HttpClient, name: string): Promise<void> {
  const toError = async ({reason}: HttpError) => {
    if (reason === 'unsupported') return new FeatureFlagUnsupported(name)
    const mismatch = reason === 'missing_clustered_nodes' && nodeVersions.findMismatch(await nodeVersions.list(client))
    return rejectionError(mismatch ? `${reason}: ${mismatch}` : reason)
  }
  await client.put(path`/feature-flags/${name}/enable`, {name}).catch(translateStatus({400: toError}))
}

/** Lists deprecated features: `GET /api/deprecated-features[/used]`. Throws a ToolError (69) before 3.13. */
export async function listDeprecated(client: HttpClient, scope: 'all' | 'used'): Promise<DeprecatedFeature[]> {
  return client.list<DeprecatedFeature>(`/deprecated-features${scope === 'used' ? '/used' : ''}`, {}, {name: 'string'})
}

/** Lists the deprecated features that the serving node is known to deny: `GET /api/deprecated-features` (cached). */
export const listDenied = cachePerClient(async (client) => {
  if (!(await nodeSupports(client, 'deprecatedFeatureStates'))) return []
  const all = await listDeprecated(client, 'all').catch(ignoreStatus(401, 403))
  return (all ?? []).filter(({state}) => state === 'denied').map(({name}) => name)
})

/** Whether the serving node is known to deny queues that are neither durable nor exclusive. */
export const deniesTransientQueues = async (client: HttpClient): Promise<boolean> =>
  (await listDenied(client)).includes('transient_nonexcl_queues')

/** The cause and the remedy, where the broker gives none, if `deniesTransientQueues` is true. */
export const transientQueueDenial =
  'the broker denies transient queues. Make them durable, or set deprecated_features.permit.transient_nonexcl_queues = true in rabbitmq.conf.'
