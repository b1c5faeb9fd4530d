import type {ConnectionFlags} from '../cli/parser/flags.js'
import {resolveSettings, type Settings} from './resolve.js'

/** The variables that do not say where to connect, or as whom. */
const general = new Set([
  'RMQCTL_CONFIG',
  'RMQCTL_TIMEOUT',
  'RMQCTL_RETRIES',
  'RMQCTL_TRACE_HTTP',
  'RMQCTL_DRY_RUN',
  'RMQCTL_VHOST',
])

/** The environment without what says where to connect, and as whom. */
export function withoutCluster(env: NodeJS.ProcessEnv): NodeJS.ProcessEnv {
  const isOfOne = (variable: string) => /^RMQCTL_|^RABBITMQ_/.test(variable) && !general.has(variable)
  return Object.fromEntries(Object.entries(env).filter(([variable]) => !isOfOne(variable)))
}

/**
 * The settings of a cluster that a command names beside others. Its address and login come from its own profile or URL alone, so that
 * no credentials of one cluster reach another.
 *
 * @param name a profile, or a URL
 * @throws ConfigError for an unknown profile, and as resolveSettings does
 */
export function resolveCluster(name: string, flags: ConnectionFlags, env: NodeJS.ProcessEnv): Promise<Settings> {
  const {config, timeout, vhost, 'trace-http': trace} = flags
  const place = name.includes('://') ? {url: [name]} : {profile: [name]}
  const own = {...place, config, timeout, vhost, 'trace-http': trace} as ConnectionFlags
  return resolveSettings(own, withoutCluster(env))
}
