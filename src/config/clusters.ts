import type {Context} from '../output/context.js'
import type {ConnectionFlags} from './layers.js'
import {resolveSettings, type Settings} from './resolve.js'

/** The environment variables that specify neither an address nor credentials. */
const clusterIndependentVariables = new Set([
  'RMQCTL_CONFIG',
  'RMQCTL_TIMEOUT',
  'RMQCTL_RETRIES',
  'RMQCTL_TRACE_HTTP',
  'RMQCTL_DRY_RUN',
  'RMQCTL_VHOST',
])

/** Returns a context without the environment variables that specify an address or credentials. */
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
export function resolveCluster(name: string, flags: ConnectionFlags, context: Context): Promise<Settings> {
  const {config, timeout, vhost, 'trace-http': trace} = flags
  const selector = name.includes('://') ? {url: [name]} : {profile: [name]}
  const clusterFlags = {...selector, config, timeout, vhost, 'trace-http': trace} as ConnectionFlags
  return resolveSettings(clusterFlags, omitClusterVariables(context))
}
