import type {ClientOptions} from '../client/http/failover.js'
import type {Target, Tls} from '../client/http/options.js'
import type {Context} from '../output/context.js'
import {Logins, type UrlSource} from './credentials.js'
import {findSetting, type Layer, parseSwitch, type Sourced} from './layers.js'
import {fullName, nodeNameBesideUrl} from './node_name.js'
import type {ConnectionOptions} from './options.js'
import {findProxy} from './proxies.js'
import {findNode, findServingLayers, findTlsFiles, findUrls, readLayers} from './sources.js'

/** The settings in force, from all layers. */
export interface Settings extends ClientOptions {
  vhost: string
  /** Whether the user named the virtual host. */
  hasVhost?: true
  /** Whether the user gave a URL, rather than only a node's name or nothing. */
  hasUrl: boolean
  /** The profile that the URLs come from. */
  profile?: string
  /** The node to act on. Without it, the node that answers. */
  node?: NamedNode
  traceHttp: boolean
  /** Whether the node's own tools do everything (--via-always). */
  isViaAlways?: true
  /** Whether the node's own tools can do what the API lacks (--via). */
  hasVia?: true
}

export interface NamedNode {
  /** With its host: `rabbit@mq1`. */
  name: string
  /** The option, variable or key that names it. */
  source: string
  /** Whether it is known to belong to the cluster that answers. */
  isFound?: true
}

/**
 * @param isUnattended whether to use only secrets that are stored: nobody is asked, and no command runs
 * @throws UsageError for a wrong option, ConfigError for any other wrong value, file or profile
 */
export async function resolveSettings(
  flags: ConnectionOptions,
  context: Context,
  isUnattended = false,
): Promise<Settings> {
  const {env} = context
  const layers = await readLayers(flags, context)
  const url = findSetting(layers, 'url')
  const hasUrl = url !== undefined
  const {profile} = url?.layer ?? {}
  if (!isUnattended) warnOfUnusedUrl(layers, context)
  const node = resolveNode(findNode(layers), hasUrl)
  const urlSources = findUrls(layers)
  const timeout = findSetting(layers, 'timeout')?.value
  const targets = await resolveTargets(layers, urlSources, new Logins(context, timeout, isUnattended), context)
  const order = findSetting(layers, 'endpoint_order')
  return {
    targets: order ? await arrangeTargets(targets, order, env) : targets,
    ...(timeout !== undefined && {timeout}),
    retries: findSetting(layers, 'retries')?.value ?? 2,
    vhost: findSetting(layers, 'vhost')?.value ?? '/',
    ...(findSetting(layers, 'vhost') && {hasVhost: true}),
    hasUrl,
    ...(profile !== undefined && {profile}),
    ...(node && {node}),
    ...(findSetting(layers, 'via_always')?.value && {isViaAlways: true}),
    ...(findSetting(layers, 'via') && {hasVia: true}),
    traceHttp: flags['trace-http'] ?? parseSwitch('RMQCTL_TRACE_HTTP', env.RMQCTL_TRACE_HTTP ?? ''),
  }
}

/** Whoever names a profile in one variable and a URL in another learns which one counts. */
function warnOfUnusedUrl(layers: readonly Layer[], {env, io}: Context): void {
  const [first, second] = layers.filter(({values}) => values.url)
  if (first?.kind === 'environment' && second && env.RMQCTL_PROFILE && io.stderr.isInteractive)
    io.warn('Warning: RMQCTL_URL counts more than the URL of RMQCTL_PROFILE. Unset one of them, or use --profile.')
}

/** @throws ToolError (65) for an invalid name */
export function resolveNode(
  found: Pick<Sourced<string>, 'value' | 'source'> | undefined,
  hasUrl: boolean,
): NamedNode | undefined {
  if (!found) return undefined
  const name = hasUrl ? nodeNameBesideUrl(found.value) : fullName(found.value)
  return name === undefined ? undefined : {name, source: found.source}
}

async function resolveTargets(
  layers: readonly Layer[],
  urlSources: readonly UrlSource[],
  logins: Logins,
  context: Context,
): Promise<Target[]> {
  const serving = findServingLayers(layers, urlSources)
  const isTls = ({address}: UrlSource) => address.url.protocol === 'https:'
  const plain: Tls = {rejectUnauthorized: true}
  const files = findTlsFiles(layers, serving)
  const tls = urlSources.some(isTls) ? await (await import('./tls.js')).loadTls(files, context) : plain
  const targets: Target[] = []
  for (const urlSource of urlSources) {
    const {url} = urlSource.address
    const proxy = findProxy(url, findSetting(serving, 'proxy'), context.env)
    const login = await logins.find(serving, urlSource)
    const {standsForApi, ignoresNames} = urlSource.layer ?? {}
    const own = isTls(urlSource) ? {...tls, ...(ignoresNames && {checkServerIdentity: () => undefined})} : plain
    targets.push({
      url,
      login,
      tls: own,
      ...(isTls(urlSource) && {files}),
      ...(standsForApi && {standsForApi}),
      ...(proxy && {proxy}),
    })
  }
  return targets
}

async function arrangeTargets(targets: Target[], order: Sourced<string>, env: NodeJS.ProcessEnv): Promise<Target[]> {
  const {arrange} = await import('./endpoint_order.js')
  return arrange(targets, order, env)
}
