import {devNull} from 'node:os'
import type {HttpClient} from '../../client/http/client.ts'
import {connect} from '../../config/connect.ts'
import type {ConnectionFlags} from '../../config/layers.ts'
import {convertV1Profile} from '../../config/rabbitmqadmin/v1.ts'
import {resolveSettings, type Settings} from '../../config/resolve.ts'
import type {Context} from '../../output/context.ts'
import type {Io} from '../../output/io.ts'
import type {AdminConfiguration} from './configuration.ts'
import {AdminCommandError} from './errors.ts'
import type {AdminSettingValues} from './flags.ts'

export interface AdminConnection {
  client: HttpClient
  /** The virtual host from rmqctl's settings, if the URL also comes from them. A profile's `/` counts as not set. */
  vhost: string | undefined
  /** The value of --request-timeout, in seconds. */
  requestTimeout: number
}

/**
 * Connects as the Python script does: to localhost as guest, unless the flags or the configuration file specify
 * otherwise. If neither specifies a broker and rmqctl's settings have a URL (`RMQCTL_URL` or a profile), those settings
 * are used.
 */
export async function openConnection(configuration: AdminConfiguration, context: Context): Promise<AdminConnection> {
  const requestTimeout = parseTimeout(configuration.values)
  const {flags, skipsHostnameCheck} = toConnectionOptions(context.io, configuration)
  const rmqctlSettings = specifiesBroker(configuration)
    ? undefined
    : await resolveRmqctlSettings(flags, configuration.values, context)
  const settings = rmqctlSettings ?? (await resolveIsolatedSettings(flags, context))
  const idleMs = requestTimeout * 1000
  return {
    client: connect(context, skipsHostnameCheck ? disableHostnameVerification(settings) : settings, {
      idleMs,
      connectMs: Math.min(idleMs, 10_000),
    }),
    vhost:
      rmqctlSettings && (rmqctlSettings.vhost !== '/' || context.env.RMQCTL_VHOST) ? rmqctlSettings.vhost : undefined,
    requestTimeout,
  }
}

/**
 * A file with a username or password but no address counts as selecting localhost, so that its credentials are never
 * sent to the URL in rmqctl's settings.
 */
function specifiesBroker({fileValues, values}: AdminConfiguration): boolean {
  const hasAddress = (['hostname', 'port', 'base_uri', 'path_prefix', 'ssl'] as const).some((key) => key in values)
  return hasAddress || 'username' in fileValues || 'password' in fileValues
}

function parseTimeout({request_timeout: text = '120'}: AdminSettingValues): number {
  const seconds = Number(text)
  if (Number.isInteger(seconds) && seconds > 0) return seconds
  throw new AdminCommandError(`The request timeout must be an integer number of seconds above 0, not ${text}.`)
}

function toConnectionOptions(io: Io, {file = '', node, values}: AdminConfiguration) {
  if (!/\d/.test(values.port ?? '0')) throw new AdminCommandError(`The port must be a number, not '${values.port}'.`)
  const section = new Map(Object.entries({username: 'guest', password: 'guest', ...values}))
  if (values.base_uri !== undefined) section.set('base_uri', stripUriPath(io, values.base_uri))
  const {warnings, ...options} = convertV1Profile(section, {profile: node, file})
  for (const warning of warnings) io.warn(`Warning: ${warning}`)
  return options
}

function stripUriPath(io: Io, uri: string): string {
  const [, address, path = ''] = /^([^/]*\/\/[^/]*)(.*)$/s.exec(uri) ?? []
  if (address === undefined)
    throw new AdminCommandError('The base URI must be a URI such as http://guest:guest@localhost:15672.')
  if (path.length > 1)
    io.errorVerbatim(
      'WARNING: path in --base-uri is ignored. Please specify --vhost and/or --path-prefix separately.\n',
    )
  return address
}

/** Returns `undefined` if no variable or profile of rmqctl sets `url`, `kubernetes` or `ssh`. */
async function resolveRmqctlSettings(
  {url: _, username: __, password: ___, ...tls}: ConnectionFlags,
  {username, password}: AdminSettingValues,
  context: Context,
): Promise<Settings | undefined> {
  // Placeholder credentials avoid a prompt for a password that may not be needed.
  const {hasUrl} = await resolveSettings({username: 'guest', password: 'guest'}, context)
  return hasUrl ? resolveSettings({...tls, username, password}, context) : undefined
}

const inheritedVariables = [
  'HOME',
  'RMQCTL_TRACE_HTTP',
  'RMQCTL_RETRIES',
  'RMQCTL_WAIT_FOR_STATISTICS',
  'RMQCTL_ALLOW_LOCKOUT',
  'RMQCTL_TEMPORARY_USERS',
]

/** Ignores rmqctl's profiles, its other variables and the proxy variables, as the original rabbitmqadmin v1 does. */
function resolveIsolatedSettings(flags: ConnectionFlags, context: Context): Promise<Settings> {
  const env = Object.fromEntries(inheritedVariables.map((name) => [name, context.env[name]]))
  return resolveSettings(flags, {...context, env: {...env, RMQCTL_CONFIG: devNull}})
}

function disableHostnameVerification(settings: Settings): Settings {
  const targets = settings.targets.map((target) => ({
    ...target,
    tls: {...target.tls, checkServerIdentity: () => undefined},
  }))
  return {...settings, targets}
}
