import {HttpError, ToolError} from '../../lib/errors.js'
import {type HttpClient, path} from '../http/client.js'
import {FeatureFlagUnsupported} from './broker_errors.js'
import * as nodeVersions from './node_versions.js'
import {missingFeature} from './versions.js'

export interface FeatureFlag {
  name: string
  state: 'enabled' | 'disabled' | 'unavailable'
  stability: 'stable' | 'required' | 'experimental'
  provided_by: string
  desc: string
  doc_url: string
}

export interface DeprecatedFeature {
  name: string
  deprecation_phase: string
  /** Whether the feature may be used. Only from 4.1 on. */
  state?: string
  provided_by: string
  desc: string
  doc_url: string
}

export const listFlags = (client: HttpClient) =>
  client.list<FeatureFlag>('/feature-flags', {}, {name: 'string', state: 'string'})

/** 3.13 has a flag of this name too, so 4.2.5 enables it in a mixed cluster. Some nodes then refuse every login. */
const khepri = 'khepri_db'

/**
 * Enables a feature flag, which cannot be undone: `PUT /api/feature-flags/{name}/enable`. The API would enable an
 * experimental one without asking; rabbitmqctl does not.
 *
 * @param hasOptedIn whether to enable an experimental flag
 * @throws FeatureFlagUnsupported; ToolError (64) for an experimental flag, (69) with the text of the broker, or for
 * `khepri_db` unless all nodes are known to run the same version
 */
export async function enableFlag(client: HttpClient, name: string, hasOptedIn: boolean): Promise<void> {
  const flag = (await listFlags(client)).find((each) => each.name === name)
  if (!flag) throw new FeatureFlagUnsupported(name)
  if (flag.stability === 'experimental' && !hasOptedIn) {
    throw new ToolError(
      // "if to enable" is a typo of the original.
      `Feature flag ${name} requires the user to explicitly opt-in.\nUse --opt-in with a specific feature flag name if to enable an opt-in flag`,
      'usage',
      {layout: 'block'},
    )
  }
  if (name === khepri && flag.state !== 'enabled') await assertSameVersion(client, `feature flag ${name}`)
  await enable(client, name)
}

/**
 * Enables all stable flags. The API takes one flag per request, so every precondition is checked before the first.
 *
 * @returns the names of the flags that were not enabled before
 * @throws FeatureFlagUnsupported if a node lacks one of them; ToolError (69) unless all nodes are known to run the same
 * version, or with the text of the broker
 */
export async function enableAllFlags(client: HttpClient): Promise<string[]> {
  const pending = (await listFlags(client)).filter(
    ({state, stability}) => stability === 'stable' && state !== 'enabled',
  )
  if (pending.length === 0) return []
  const unavailable = pending.find(({state}) => state === 'unavailable')
  if (unavailable) throw new FeatureFlagUnsupported(unavailable.name)
  // The state is not enough: while the old nodes are down, 4.2.5 reports the flags that they lack as disabled.
  await assertSameVersion(client, 'all feature flags')
  // If the broker refuses another flag, the metadata has not been migrated yet.
  const names = pending.map(({name}) => name).sort((one, other) => Number(one === khepri) - Number(other === khepri))
  for (const name of names) await enable(client, name)
  return names
}

async function assertSameVersion(client: HttpClient, subject: string): Promise<void> {
  const mismatch = nodeVersions.findMismatch(await nodeVersions.listWhenReported(client))
  if (mismatch === undefined) return
  throw new ToolError(
    `cannot enable ${subject} while ${mismatch}: all nodes must be running and report the same version.`,
    'unavailable',
  )
}

async function enable(client: HttpClient, name: string): Promise<void> {
  try {
    await client.put(path`/feature-flags/${name}/enable`, {name})
  } catch (error) {
    if (!HttpError.is(error, 400)) throw error
    if (error.reason === 'unsupported') throw new FeatureFlagUnsupported(name)
    throw new ToolError(error.reason, 'unavailable', {layout: 'block'})
  }
}

/**
 * @param which all features that the broker knows, or only those in use
 * @throws ToolError (69) for releases before 3.13
 */
export async function listDeprecated(client: HttpClient, which: 'all' | 'used'): Promise<DeprecatedFeature[]> {
  try {
    return await client.list<DeprecatedFeature>(
      `/deprecated-features${which === 'used' ? '/used' : ''}`,
      {},
      {name: 'string'},
    )
  } catch (error) {
    throw HttpError.is(error, 404) ? await missingFeature(client, 'a list of deprecated features', '3.13') : error
  }
}
