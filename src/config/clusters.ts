import {ConfigError, UsageError} from '../lib/errors.ts'
import type {Context} from '../output/context.ts'
import {type ConnectionFlags, settingKeys, settingSpecs} from './layers.ts'
import {resolveSettings, type Settings} from './resolve.ts'
import {readLayers} from './sources.ts'
import {hasAddress, isAddressKey} from './target.ts'

/** These still apply to a command for several clusters, because they specify neither an address nor credentials. */
const clusterIndependentVariables = new Set([
  'RMQCTL_CONFIG',
  'RMQCTL_ENDPOINT_ORDER',
  'RMQCTL_KEEP_CREATOR_PERMISSIONS',
  'RMQCTL_TEMPORARY_USERS',
  'RMQCTL_TIMEOUT',
  'RMQCTL_RETRIES',
  'RMQCTL_WAIT_FOR_STATISTICS',
  'RMQCTL_TRACE_HTTP',
  'RMQCTL_DRY_RUN',
  'RMQCTL_VHOST',
])

/** Returns a context without the RMQCTL_* and RABBITMQ_* variables that may specify an address or credentials. */
export function omitClusterVariables(context: Context): Context {
  const isClusterSpecific = (variable: string) =>
    /^RMQCTL_|^RABBITMQ_/.test(variable) && !clusterIndependentVariables.has(variable)
  const env = Object.fromEntries(Object.entries(context.env).filter(([variable]) => !isClusterSpecific(variable)))
  return {...context, env}
}

/**
 * Resolves the settings of one of several clusters that a command addresses. The address and credentials come only from
 * that cluster's profile or URL, so that credentials never leak to another cluster.
 *
 * @param name a profile name or a URL
 * @throws ConfigError (78) if the profile does not exist, and any error of `resolveSettings`
 */
export async function resolveCluster(name: string, flags: ConnectionFlags, context: Context): Promise<Settings> {
  const {config, timeout, retries, vhost, node, 'endpoint-order': order, 'trace-http': trace} = flags
  const selector = name.includes('://') ? {url: [name]} : {profile: [name]}
  const clusterFlags = {
    ...selector,
    config,
    timeout,
    retries,
    vhost,
    node,
    'endpoint-order': order,
    'trace-http': trace,
  } as ConnectionFlags
  const isolated = omitClusterVariables(context)
  if (selector.profile) await assertOwnUrl(name, config, isolated)
  return resolveSettings(clusterFlags, isolated)
}

const clusterSpecificFlags = settingKeys
  .filter((key) => isAddressKey(key) || ['credentials', 'trust'].includes(settingSpecs[key].scope))
  .map((key) => key.replaceAll('_', '-') as keyof ConnectionFlags)

/**
 * Resolves the settings of the cluster that `--to` names by its profile or URL.
 *
 * @throws UsageError (64) for an address or credentials option, such as --username
 */
export function resolveDestination(name: string, flags: ConnectionFlags, context: Context): Promise<Settings> {
  const unused = clusterSpecificFlags.find((flag) => flags[flag] !== undefined)
  if (unused)
    throw new UsageError(`--${unused} does not apply to --to or --from: set it in the profile of the cluster.`)
  return resolveCluster(name, flags, context)
}

/**
 * Checks that a profile does not inherit its broker's address from the environment or the default profile. In a command for
 * several clusters, two profiles could otherwise mean the same broker.
 *
 * @throws ConfigError (78) if the address would be inherited
 */
export async function assertOwnUrl(profile: string, config: string | undefined, context: Context): Promise<void> {
  const layer = (await readLayers({profile: [profile], config}, context)).find(hasAddress)
  if (layer && layer.profile !== profile)
    throw new ConfigError(`The profile ${JSON.stringify(profile)} does not name a cluster: add a url to it.`)
}
