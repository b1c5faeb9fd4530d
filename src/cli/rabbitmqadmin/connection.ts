import {existsSync} from 'node:fs'
import {devNull} from 'node:os'
import type {HttpClient} from '../../client/http/client.js'
import {connect} from '../../config/connect.js'
import type {ConnectionFlags} from '../../config/options.js'
import {convertV1Profile} from '../../config/rabbitmqadmin/v1.js'
import {resolveSettings, type Settings} from '../../config/resolve.js'
import type {Context} from '../../output/context.js'
import type {Io} from '../../output/io.js'
import type {Configuration} from './configuration.js'
import {Failure} from './failures.js'
import type {Values} from './options.js'

export interface Connection {
  client: HttpClient
  /** The virtual host of rmqctl's settings, if they are in use and name one. */
  vhost: string | undefined
  /** In seconds. */
  requestTimeout: number
}

/**
 * Connects as the original does: to localhost as guest, unless the options or the file say otherwise. If neither of them says
 * where to connect, but the settings of rmqctl have a URL (`RMQCTL_URL`, a profile), those settings are used.
 */
export async function openConnection(configuration: Configuration, context: Context): Promise<Connection> {
  const requestTimeout = parseTimeout(configuration.values)
  const {flags, ignoresNames} = convert(context.io, configuration)
  const shared = saysWhere(configuration) ? undefined : await resolveShared(flags, configuration.values, context)
  const settings = shared ?? (await resolveOwn(flags, context))
  const idleMs = requestTimeout * 1000
  return {
    client: connect(context.io, ignoresNames ? acceptOtherNames(settings) : settings, {
      idleMs,
      connectMs: Math.min(idleMs, 10_000),
    }),
    vhost: shared && (shared.vhost !== '/' || context.env.RMQCTL_VHOST) ? shared.vhost : undefined,
    requestTimeout,
  }
}

/** A user in the file belongs to the host of the file, which is localhost if it names none. */
function saysWhere({fromFile, values}: Configuration): boolean {
  const isLocated = (['hostname', 'port', 'base_uri', 'path_prefix', 'ssl'] as const).some((key) => key in values)
  return isLocated || 'username' in fromFile || 'password' in fromFile
}

function parseTimeout({request_timeout: text = '120'}: Values): number {
  const seconds = Number(text)
  if (Number.isInteger(seconds) && seconds > 0) return seconds
  throw new Failure(`The request timeout must be a whole number of seconds above 0, not ${text}.`)
}

/** Converts the options and the file to options of rmqctl. */
function convert(io: Io, {file = '', node, values}: Configuration): {flags: ConnectionFlags; ignoresNames: boolean} {
  const {vhost: _, declare_vhost: __, request_timeout: ___, ...connection} = values
  if (!/\d/.test(values.port ?? '0')) throw new Failure(`The port must be a number, not '${values.port}'.`)
  const section = new Map(Object.entries({username: 'guest', password: 'guest', ...connection}))
  if (values.base_uri !== undefined) section.set('base_uri', withoutPath(io, values.base_uri))
  const {layer, warnings} = convertV1Profile(section, {profile: node, file})
  for (const warning of warnings) io.warn(`Warning: ${warning}`)
  return {flags: layer.values as ConnectionFlags, ignoresNames: layer.skipsHostnameCheck === true}
}

function withoutPath(io: Io, uri: string): string {
  const [, address, path = ''] = /^([^/]*\/\/[^/]*)(.*)$/s.exec(uri) ?? []
  if (address === undefined) throw new Failure('The base URI must be a URI such as http://guest:guest@localhost:15672.')
  if (path.length > 1)
    io.error('WARNING: path in --base-uri is ignored. Please specify --vhost and/or --path-prefix separately.\n')
  return address
}

/** Resolves the settings of rmqctl, with user, password and TLS of our options. Returns nothing if they have no URL. */
async function resolveShared(
  {url: _, username: __, password: ___, ...tls}: ConnectionFlags,
  {username, password}: Values,
  context: Context,
): Promise<Settings | undefined> {
  // Any user will do here: this must not ask for a password that may not be needed.
  const {hasUrl} = await resolveSettings({username: 'guest', password: 'guest'}, context)
  return hasUrl ? resolveSettings({...tls, username, password}, context) : undefined
}

/** The variables and profiles of rmqctl have no say here, and neither have proxies, which the original does not know. */
function resolveOwn(flags: ConnectionFlags, context: Context): Promise<Settings> {
  const {env} = context
  const {HOME, RMQCTL_TRACE_HTTP, RMQCTL_RETRIES} = env
  const isTls = flags.url?.some((url) => url.startsWith('https:'))
  const cacert = flags.cacert ?? (isTls ? findSystemCertificates(env) : undefined)
  return resolveSettings(
    {...flags, cacert},
    {...context, env: {HOME, RMQCTL_TRACE_HTTP, RMQCTL_RETRIES, RMQCTL_CONFIG: devNull}},
  )
}

/** Finds the CA certificates of this machine, which the original trusts. Node.js has a list of its own. */
const findSystemCertificates = ({SSL_CERT_FILE = ''}: NodeJS.ProcessEnv): string | undefined =>
  [
    SSL_CERT_FILE,
    '/etc/ssl/certs/ca-certificates.crt',
    '/etc/pki/tls/certs/ca-bundle.crt',
    '/etc/ssl/ca-bundle.pem',
    '/etc/ssl/cert.pem',
  ].find((path) => existsSync(path))

/** Makes a trusted certificate pass that is for another host. */
function acceptOtherNames(settings: Settings): Settings {
  const targets = settings.targets.map((target) => ({
    ...target,
    tls: {...target.tls, checkServerIdentity: () => undefined},
  }))
  return {...settings, targets}
}
