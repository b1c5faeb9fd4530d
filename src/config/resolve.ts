import type {ConnectionFlags} from '../cli/parser/flags.js'
import {parseSwitch} from '../cli/parser/variables.js'
import {isForPeople, remark, stderr} from '../output/streams.js'
import {type Lazy, type Login, Logins, type UrlSource} from './credentials.js'
import {findSetting, type Layer, type Sourced} from './layers.js'
import {fullName, nodeNameBesideUrl} from './node_name.js'
import {findProxy, type HttpProxy} from './proxies.js'
import {findNode, findServingLayers, findTlsFiles, findUrls, readLayers} from './sources.js'
import type {Tls, TlsFiles} from './tls.js'

/** One address of the management API, with its credentials. */
export interface Target {
  /** Without user and password. The path is the prefix before `/api`, without a trailing slash. */
  url: URL
  login: Lazy<Login>
  /** Whether the path replaces `/api`. */
  standsForApi?: boolean
  tls: Tls
  /** The files that `tls` was read from. */
  files?: TlsFiles
  proxy?: HttpProxy
}

/** The settings in force, from all layers. */
export interface Settings {
  /** At least one, in the order of use. All belong to the same cluster. */
  targets: Target[]
  /** In whole seconds, for all requests together. */
  timeout?: number
  /** How often to repeat a request that can safely be repeated. */
  retries: number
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
  flags: ConnectionFlags,
  env: NodeJS.ProcessEnv,
  isUnattended = false,
): Promise<Settings> {
  const layers = await readLayers(flags, env)
  const url = findSetting(layers, 'url')
  const hasUrl = url !== undefined
  const {profile} = url?.layer ?? {}
  if (!isUnattended) warnOfUnusedUrl(layers, env)
  const node = resolveNode(findNode(layers), hasUrl)
  const urlSources = findUrls(layers)
  const timeout = findSetting(layers, 'timeout')?.value
  const targets = await resolveTargets(layers, urlSources, new Logins(timeout, isUnattended), env)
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
function warnOfUnusedUrl(layers: readonly Layer[], env: NodeJS.ProcessEnv): void {
  const [first, second] = layers.filter(({values}) => values.url)
  if (first?.kind === 'environment' && second && env.RMQCTL_PROFILE && isForPeople(stderr()))
    remark('Warning: RMQCTL_URL counts more than the URL of RMQCTL_PROFILE. Unset one of them, or use --profile.')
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
  env: NodeJS.ProcessEnv,
): Promise<Target[]> {
  const serving = findServingLayers(layers, urlSources)
  const isTls = ({address}: UrlSource) => address.url.protocol === 'https:'
  const plain: Tls = {rejectUnauthorized: true}
  const files = findTlsFiles(layers, serving)
  const tls = urlSources.some(isTls) ? await loadFiles(files) : plain
  const targets: Target[] = []
  for (const urlSource of urlSources) {
    const {url} = urlSource.address
    const proxy = findProxy(url, findSetting(serving, 'proxy'), env)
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

async function loadFiles(files: TlsFiles): Promise<Tls> {
  const {loadTls} = await import('./tls.js')
  return loadTls(files)
}

async function arrangeTargets(targets: Target[], order: Sourced<string>, env: NodeJS.ProcessEnv): Promise<Target[]> {
  const {arrange} = await import('./endpoint_order.js')
  return arrange(targets, order, env)
}
