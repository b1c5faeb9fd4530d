import type {ClientOptions} from '../client/http/failover.ts'
import type {ForwardProxy, Target, TlsFiles, TlsOptions, Tunnel} from '../client/http/options.ts'
import {ConfigError} from '../lib/errors.ts'
import type {Context} from '../output/context.ts'
import {toConnectionArgs} from './connection_args.ts'
import {CredentialResolver} from './credentials.ts'
import {orderEndpoints} from './endpoint_order.ts'
import {parseHeaders} from './headers.ts'
import {type ConnectionFlags, findSetting, parseBoolean, type SettingsLayer, type SourcedValue} from './layers.ts'
import {localVia} from './local_via.ts'
import {qualifyNodeName, resolveNodeNameWithUrl} from './node_name.ts'
import {resolveLogin} from './node_url.ts'
import {resolveProxy} from './proxies.ts'
import {findTlsFiles, readLayers} from './sources.ts'
import {
  findKubernetesTarget,
  findUrls,
  hasAddress,
  isAddressKey,
  type KubernetesTarget,
  type UrlSource,
} from './target.ts'

/** The effective settings, merged from flags, environment variables and profiles. */
export interface Settings extends ClientOptions {
  vhost: string
  /** Whether a flag, an environment variable or a profile sets the virtual host, as opposed to the default `/`. */
  hasVhost?: true
  /** Whether the URL comes from the `url`, `kubernetes` or `ssh` setting, instead of from --node or the default. */
  hasUrl: boolean
  /** The cluster of --kubernetes, whose nodes are reached with `kubectl exec`. */
  kubernetes?: KubernetesTarget
  /** The name of the profile that supplied the management API URLs, if any did. */
  profile?: string
  /** The node that the command acts on (--node). If absent, it is the serving node. */
  node?: TargetNode
  traceHttp: boolean
  /** Whether a client with these settings throws DryRunEnd instead of sending a write. */
  isDryRun?: boolean
  /** Whether commands are delegated to the CLI tools even if the API could serve them. */
  isViaAlways?: true
  via?: {
    /** Whether the CLI tools run on this machine, and so see the same files as rmqctl. */
    isLocal: boolean
    /**
     * Whether `via` can be assumed to reach the same broker as the management API URL. True if `via` is given on the command
     * line, if both come from one source, such as a profile, or if no URL is set.
     */
    belongsToUrl: boolean
  }
}

export interface TargetNode {
  /** The node name. Until `isVerified` is set, it may lack `@host`, or be the name of a Kubernetes pod. */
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
 * @throws UsageError (64) or ConfigError (78) if a setting, a file or a profile is invalid
 * @throws ToolError (65) if the node name is invalid
 */
export async function resolveSettings(
  flags: ConnectionFlags,
  context: Context,
  isUnattended = false,
): Promise<Settings> {
  const {env} = context
  const layers = await readLayers(flags, context)
  const {profile} = layers.find(hasAddress) ?? {}
  if (!isUnattended) warnIfProfileUrlOverridden(layers, context)
  const urlSources = findUrls(layers)
  const kubernetes = findKubernetesTarget(layers)
  const address = {hasUrl: urlSources.some(({key = 'node'}) => key !== 'node'), ...(kubernetes && {kubernetes})}
  const node = resolveNode(findSetting(layers, 'node'), address)
  const timeout = findSetting(layers, 'timeout')?.value
  const resolver = new CredentialResolver(context, timeout, isUnattended)
  const tunnel = await createPortForward(layers, urlSources, context, isUnattended)
  const targets = await resolveTargets(layers, urlSources, {resolver, tunnel}, context)
  const connectionArgs = toConnectionArgs(new Map(Object.entries(flags)))
  if (connectionArgs.length > 0) for (const target of targets) target.connectionArgs = connectionArgs
  const via = findSetting(layers, 'via')
  return {
    targets: await orderEndpoints(targets, findSetting(layers, 'endpoint_order'), env),
    ...findGeneralSettings(layers),
    ...address,
    ...(profile !== undefined && {profile}),
    ...(node && {node}),
    ...(findSetting(layers, 'via_always')?.value && {isViaAlways: true}),
    ...(via && {via: describeVia(via, layers)}),
    traceHttp: flags['trace-http'] ?? parseBoolean('RMQCTL_TRACE_HTTP', env.RMQCTL_TRACE_HTTP ?? ''),
  }
}

function findGeneralSettings(
  layers: readonly SettingsLayer[],
): Pick<Settings, 'timeout' | 'retries' | 'waitsForStatistics' | 'vhost' | 'hasVhost'> {
  const timeout = findSetting(layers, 'timeout')?.value
  return {
    ...(timeout !== undefined && {timeout}),
    retries: findSetting(layers, 'retries')?.value ?? 2,
    ...(findSetting(layers, 'wait_for_statistics')?.value && {waitsForStatistics: true}),
    vhost: findSetting(layers, 'vhost')?.value ?? '/',
    ...(findSetting(layers, 'vhost') && {hasVhost: true}),
  }
}

function describeVia({value, layer}: SourcedValue<string>, layers: readonly SettingsLayer[]) {
  const addressLayer = layers.find(hasAddress) ?? layer
  return {isLocal: value === localVia, belongsToUrl: layer.kind === 'flags' || layer === addressLayer}
}

function warnIfProfileUrlOverridden(layers: readonly SettingsLayer[], {env, io}: Context): void {
  const layer = layers.find(hasAddress)
  const isOverridden = layers.at(-1)?.ignoredKeys?.some(isAddressKey)
  if (layer?.kind !== 'environment' || !isOverridden || !env.RMQCTL_PROFILE || !io.stderr.isInteractive) return
  const variable = layer.source(layer.values.kubernetes === undefined ? 'url' : 'kubernetes')
  io.warn(`Warning: ${variable} takes precedence over the URL of RMQCTL_PROFILE. Unset one of them, or use --profile.`)
}

/**
 * Returns the node that --node names, or `undefined` if it is not set, or is just `rabbit` and a URL is set.
 *
 * @throws ToolError (65) if the name is invalid
 */
export function resolveNode(
  setting: Pick<SourcedValue<string>, 'value' | 'source'> | undefined,
  {hasUrl}: Pick<Settings, 'hasUrl'>,
): TargetNode | undefined {
  if (!setting) return undefined
  const name = hasUrl ? resolveNodeNameWithUrl(setting.value) : qualifyNodeName(setting.value)
  return name === undefined ? undefined : {name, source: setting.source}
}

/** Returns the tunnel of --ssh or --kubernetes, which all URLs share. Its code is loaded only if one of them is set. */
async function createPortForward(
  layers: readonly SettingsLayer[],
  urlSources: readonly UrlSource[],
  context: Context,
  isUnattended: boolean,
): Promise<Tunnel | undefined> {
  const ssh = findSetting(layers, 'ssh')
  const setting = ssh ?? findSetting(layers, 'kubernetes')
  if (!setting) return undefined
  if (isUnattended) throw new ConfigError(`The tunnel of ${setting.source} is not opened during shell completion.`)
  const urls = urlSources.map(({address}) => address.url)
  const timeout = findSetting(layers, 'timeout')?.value
  if (ssh) return (await import('./tunnels/ssh.ts')).createSshTunnel(context, ssh, urls, timeout)
  const {KubernetesCluster} = await import('./tunnels/kubernetes.ts')
  return (await KubernetesCluster.resolve(context, layers)).createTunnel(urls[0] as URL)
}

async function resolveTargets(
  layers: readonly SettingsLayer[],
  urlSources: readonly UrlSource[],
  {resolver, tunnel}: {resolver: CredentialResolver; tunnel: Tunnel | undefined},
  context: Context,
): Promise<Target[]> {
  const isTls = ({address}: UrlSource) => address.url.protocol === 'https:'
  const defaultTls: TlsOptions = {rejectUnauthorized: true}
  const files = findTlsFiles(layers)
  const loadTls = async (tlsFiles: TlsFiles) => (await import('./tls.ts')).loadTls(tlsFiles, context)
  const tls = urlSources.some(isTls) ? await loadTls(files) : defaultTls
  if (files.serverName && !urlSources.some(isTls))
    throw new ConfigError(`${files.serverName.source} requires an https:// URL.`)
  const headerLines = findSetting(layers, 'http_header')
  const headers = headerLines && parseHeaders(headerLines)
  const loadProxyTls = (proxy?: ForwardProxy) =>
    proxy?.url.protocol === 'https:' ? loadTls({cacert: files.cacert, insecure: false}) : defaultTls
  const keepsCreatorPermissions =
    findSetting(layers, 'keep_creator_permissions')?.value ?? !context.io.options.isCompatibilityMode
  const targets: Target[] = []
  for (const urlSource of urlSources) {
    const {url} = urlSource.address
    const route: Pick<Target, 'proxy' | 'tunnel'> = tunnel ? {tunnel} : await resolveProxy(url, layers, context.env)
    const login = await resolveLogin(layers, urlSource, resolver, route.tunnel)
    targets.push({
      url,
      login,
      tls: isTls(urlSource) ? acceptClusterDomain(tls, url, tunnel) : await loadProxyTls(route.proxy),
      ...route,
      ...(headers && {headers}),
      ...(keepsCreatorPermissions && {keepsCreatorPermissions}),
      ...(findSetting(layers, 'allow_lockout')?.value && {allowsLockout: true}),
      ...(findSetting(layers, 'temporary_users')?.value === false && {forbidsTemporaryUsers: true}),
    })
  }
  return targets
}

/** The certificate of a Kubernetes Service such as `mq.prod.svc` may be for `mq.prod.svc.cluster.local`. */
function acceptClusterDomain(tls: TlsOptions, {hostname}: URL, tunnel: Tunnel | undefined): TlsOptions {
  const isService = tunnel?.isKubernetes && hostname.endsWith('.svc') && tls.servername === undefined
  return isService ? {...tls, alternativeName: `${hostname}.cluster.local`} : tls
}
