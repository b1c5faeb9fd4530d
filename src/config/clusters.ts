import type {Context} from '../output/context.js'
import type {ConnectionOptions} from './options.js'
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

/** A context whose environment lacks what says where to connect, and as whom. */
export function withoutCluster(context: Context): Context {
  const isOfOne = (variable: string) => /^RMQCTL_|^RABBITMQ_/.test(variable) && !general.has(variable)
  const env = Object.fromEntries(Object.entries(context.env).filter(([variable]) => !isOfOne(variable)))
  return {...context, env}
}

/**
 * The settings of a cluster that a command names beside others. Its address and login come from its own profile or URL alone, so that
 * no credentials of one cluster reach another.
 *
 * @param name a profile, or a URL
 * @throws ConfigError for an unknown profile, and as resolveSettings does
 */
export function resolveCluster(name: string, flags: ConnectionOptions, context: Context): Promise<Settings> {
  const {config, timeout, vhost, 'trace-http': trace} = flags
  const place = name.includes('://') ? {url: [name]} : {profile: [name]}
  const own = {...place, config, timeout, vhost, 'trace-http': trace} as ConnectionOptions
  return resolveSettings(own, withoutCluster(context))
}
