import type {ClientOptions} from '../client/http/failover.js'
import type {HttpProxy, Target, TlsFiles, TlsOptions} from '../client/http/options.js'
import type {Context} from '../output/context.js'
import {CredentialResolver, type UrlSource} from './credentials.js'
import {orderEndpoints} from './endpoint_order.js'
import {type ConnectionFlags, findSetting, parseBoolean, type SettingsLayer, type SourcedValue} from './layers.js'
import {qualifyNodeName, resolveNodeNameWithUrl} from './node_name.js'
import {findProxy} from './proxies.js'
import {findTlsFiles, readLayers} from './sources.js'
import {findUrls} from './target.js'

/** The effective settings, merged from all layers. */
export interface Settings extends ClientOptions {
  vhost: string
  /** Whether the virtual host was specified explicitly. */
  hasVhost?: true
  /** Whether a URL was specified explicitly, rather than derived from a node name or defaulted. */
  hasUrl: boolean
  /** The profile that supplied the URLs. */
  profile?: string
  /** The target node. Defaults to the serving node. */
  node?: TargetNode
  traceHttp: boolean
  /** Whether every command is delegated to RabbitMQ's CLI tools (--via-always). */
  isViaAlways?: true
  /** Whether RabbitMQ's CLI tools are available for what the API does not support (--via). */
  hasVia?: true
}

export interface TargetNode {
  /** Such as `rabbit@mq1`. Until it is verified, it may lack the host. */
  name: string
  /** The flag, environment variable or profile key that supplied the name. */
  source: string
  /** Whether the node is known to be a member of the connected cluster. */
  isVerified?: true
}

/**
 * Merges flags, environment variables and profiles into the effective settings.
 *
 * @param isUnattended whether to use only stored secrets, without prompting or running a command
 * @throws UsageError (64) if a flag is invalid
 * @throws ConfigError (78) if any other value, file or profile is invalid
 */
export async function resolveSettings(
  flags: ConnectionFlags,
  context: Context,
  isUnattended = false,
): Promise<Settings> {
  const {env} = context
  const layers = await readLayers(flags, context)
  const url = findSetting(layers, 'url')
  const hasUrl = url !== undefined
  const {profile} = url?.layer ?? {}
  if (!isUnattended) warnIfProfileUrlOverridden(layers, context)
  const node = resolveNode(findSetting(layers, 'node'), hasUrl)
  const urlSources = findUrls(layers)
  const timeout = findSetting(layers, 'timeout')?.value
  const resolver = new CredentialResolver(context, timeout, isUnattended)
  const targets = await resolveTargets(layers, urlSources, resolver, context)
  return {
    targets: await orderEndpoints(targets, findSetting(layers, 'endpoint_order'), env),
    ...(timeout !== undefined && {timeout}),
    retries: findSetting(layers, 'retries')?.value ?? 2,
    ...(findSetting(layers, 'wait_for_statistics')?.value && {waitsForStatistics: true}),
    vhost: findSetting(layers, 'vhost')?.value ?? '/',
    ...(findSetting(layers, 'vhost') && {hasVhost: true}),
    hasUrl,
    ...(profile !== undefined && {profile}),
    ...(node && {node}),
    ...(findSetting(layers, 'via_always')?.value && {isViaAlways: true}),
    ...(findSetting(layers, 'via') && {hasVia: true}),
    traceHttp: flags['trace-http'] ?? parseBoolean('RMQCTL_TRACE_HTTP', env.RMQCTL_TRACE_HTTP ?? ''),
  }
}

/** If both RMQCTL_URL and RMQCTL_PROFILE supply a URL, tells the user which takes precedence. */
function warnIfProfileUrlOverridden(layers: readonly SettingsLayer[], {env, io}: Context): void {
  const [first, second] = layers.filter(({values, ignoredKeys}) => values.url || ignoredKeys?.includes('url'))
  if (first?.kind === 'environment' && first.values.url && second && env.RMQCTL_PROFILE && io.stderr.isInteractive)
    io.warn('Warning: RMQCTL_URL takes precedence over the URL of RMQCTL_PROFILE. Unset one of them, or use --profile.')
}

/**
 * Returns `undefined` if no node is specified, or if the name stands for the serving node.
 *
 * @throws ToolError (65) if the name is invalid
 */
export function resolveNode(
  setting: Pick<SourcedValue<string>, 'value' | 'source'> | undefined,
  hasUrl: boolean,
): TargetNode | undefined {
  if (!setting) return undefined
  const name = hasUrl ? resolveNodeNameWithUrl(setting.value) : qualifyNodeName(setting.value)
  return name === undefined ? undefined : {name, source: setting.source}
}

async function resolveTargets(
  layers: readonly SettingsLayer[],
  urlSources: readonly UrlSource[],
  resolver: CredentialResolver,
  context: Context,
): Promise<Target[]> {
  const isTls = ({address}: UrlSource) => address.url.protocol === 'https:'
  const defaultTls: TlsOptions = {rejectUnauthorized: true}
  const files = findTlsFiles(layers)
  const loadTls = async (tlsFiles: TlsFiles) => (await import('./tls.js')).loadTls(tlsFiles, context)
  const tls = urlSources.some(isTls) ? await loadTls(files) : defaultTls
  const loadProxyTls = (proxy?: HttpProxy) =>
    proxy?.url.protocol === 'https:' ? loadTls({cacert: files.cacert, insecure: false}) : defaultTls
  const targets: Target[] = []
  for (const urlSource of urlSources) {
    const {url} = urlSource.address
    const proxy = findProxy(url, findSetting(layers, 'proxy'), context.env)
    const login = await resolver.resolve(layers, urlSource)
    targets.push({
      url,
      login,
      tls: isTls(urlSource) ? tls : await loadProxyTls(proxy),
      ...(proxy && {proxy}),
      ...(findSetting(layers, 'keep_creator_permissions')?.value && {keepsCreatorPermissions: true}),
      ...(findSetting(layers, 'allow_lockout')?.value && {allowsLockout: true}),
    })
  }
  return targets
}
