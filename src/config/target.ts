import {isLoopback} from '../client/http/options.ts'
import {ConfigError} from '../lib/errors.ts'
import {
  findSetting,
  type SettingKey,
  type SettingsLayer,
  type SourcedValue,
  settingKeys,
  settingSpecs,
} from './layers.ts'
import {assertLocalViaMatchesTarget} from './local_via.ts'
import {qualifyNodeName} from './node_name.ts'
import {isSocksProxy} from './proxies.ts'
import {type ParsedUrl, parseUrl} from './urls.ts'

/** A management API URL, with the layer and setting that supplied it. Both are absent for the default URL. */
export interface UrlSource {
  address: ParsedUrl
  layer?: SettingsLayer | undefined
  key?: 'url' | 'kubernetes' | 'ssh' | 'node'
}

const defaultUrl = 'http://localhost:15672'

/** Whether a setting of a profile says where the broker is. */
export const isAddressKey = (key: string): boolean => key === 'url' || key === 'kubernetes' || key === 'ssh'

/** Whether a layer says where the broker is. In a profile, `ssh` alone means `localhost` on the SSH host. */
export const hasAddress = ({kind, values: {url, kubernetes, ssh}}: SettingsLayer): boolean =>
  (url ?? kubernetes) !== undefined || (kind === 'profile' && ssh !== undefined)

export const namesCluster = (layer: SettingsLayer): boolean =>
  hasAddress(layer) || (layer.kind === 'profile' && (layer.values.via ?? layer.values.node) !== undefined)

/**
 * Removes the settings that belong to another cluster than the one to connect to, such as the password of a profile whose
 * URL --url overrides. `SettingScope` has the rules.
 *
 * @param layers in order of precedence
 * @throws UsageError (64) or ConfigError (78) if the remaining settings conflict, as --ssh and --kubernetes do
 */
export function restrictToTarget(layers: readonly SettingsLayer[]): SettingsLayer[] {
  const addressLayer = findAddressLayer(layers)
  const isDefaultUrl = !addressLayer && !findNodeFlag(layers)
  const defaultProfile = layers.at(-1)?.kind === 'profile' ? layers.at(-1) : undefined
  const applies = (layer: SettingsLayer, key: SettingKey): boolean => {
    const {scope} = settingSpecs[key]
    if (scope === 'general' || layer === addressLayer) return true
    // Otherwise --kubernetes would fall back to kubectl's current context.
    const isContextKey = key === 'kube_context' || key === 'kube_cluster'
    if (isContextKey && addressLayer?.values.kubernetes !== undefined && layer !== defaultProfile) return true
    if (hasAddress(layer)) return false
    if (scope === 'trust') return true
    if (scope === 'credentials') return layer.kind !== 'profile' || isDefaultUrl
    return !addressLayer || layers.indexOf(layer) < layers.indexOf(addressLayer)
  }
  // `cacert` and `insecure` are one setting. The reverse needs no rule: proxies and issuers still use an overridden CA.
  const caLayer = layers.find((layer) => layer.values.cacert !== undefined && applies(layer, 'cacert'))
  const restricted = layers.map((layer, index) => {
    const values = {...layer.values}
    if (caLayer && layers.indexOf(caLayer) < index) delete values.insecure
    const ignoredKeys = settingKeys.filter((key) => values[key] !== undefined && !applies(layer, key))
    for (const key of ignoredKeys) delete values[key]
    return {...layer, values, ignoredKeys}
  })
  assertOneRoute(restricted)
  assertSameBroker(restricted)
  assertLocalViaMatchesTarget(restricted)
  assertViaMatchesTunnel(restricted)
  return restricted
}

/**
 * --ssh or RMQCTL_SSH without a URL counts as an address: it selects the broker on the SSH host. This keeps a profile's
 * credentials from being sent to that broker.
 */
function findAddressLayer(layers: readonly SettingsLayer[]): SettingsLayer | undefined {
  const targetLayer = layers.find(namesCluster)
  if (targetLayer && hasAddress(targetLayer)) return targetLayer
  return layers.find((layer) => !hasAddress(layer) && layer.values.ssh !== undefined)
}

/** Unused `kube_*` settings are tolerated in environment variables, which may be meant for other profiles. */
function assertOneRoute(layers: readonly SettingsLayer[]): void {
  const [kubernetes, ssh, proxy] = (['kubernetes', 'ssh', 'proxy'] as const).map((key) => findSetting(layers, key))
  const [first, second] = [kubernetes, ssh, proxy?.value ? proxy : undefined].filter((each) => each !== undefined)
  if (first && second) throw second.layer.createError(`Only one of ${first.source} and ${second.source} can be given.`)
  if (kubernetes) return
  const explicitLayers = layers.filter(({kind}) => kind !== 'environment')
  for (const key of ['kube_context', 'kube_cluster', 'kube_service', 'kube_secret'] as const) {
    const setting = findSetting(explicitLayers, key)
    if (setting)
      throw setting.layer.createError(`${setting.source} requires --kubernetes, or kubernetes in the profile.`)
  }
}

/**
 * If a profile has a `localhost` URL, adding `--ssh mq2` would send its password to the broker on mq2. If environment
 * variables set the address but no tunnel, a tunnel may be added.
 */
function assertSameBroker(layers: readonly SettingsLayer[]): void {
  const owner = layers.find(hasAddress)
  if (!owner) return
  for (const key of listTunnelKeys(layers)) {
    const setting = findSetting(layers, key)
    const isFixed = owner.values[key] !== undefined || (owner.kind === 'profile' && key !== 'kube_context')
    if (!setting || !isFixed || setting.value === owner.values[key]) continue
    if (!dependsOnTunnel(layers)) return
    const subject = owner.profile === undefined ? 'the variables' : `the profile ${JSON.stringify(owner.profile)}`
    const option = owner.values.kubernetes === undefined ? '--url' : '--kubernetes'
    throw setting.layer.createError(
      `${setting.source} would send the settings of ${subject} to another broker: add ${option}.`,
    )
  }
}

/**
 * If a profile sets both `ssh` and `via`, --ssh would redirect the requests while `via` still reaches the profile's
 * broker. RMQCTL_VIA is assumed to match the tunnel set in the environment or the default profile.
 */
function assertViaMatchesTunnel(layers: readonly SettingsLayer[]): void {
  const via = findSetting(layers, 'via')
  if (!via || via.layer.kind === 'flags') return
  const viaLayers = via.layer.kind === 'profile' ? [via.layer] : layers.slice(layers.indexOf(via.layer))
  for (const key of listTunnelKeys(layers)) {
    const tunnel = findSetting(layers, key)
    if (tunnel && tunnel.value !== findSetting(viaLayers, key)?.value && dependsOnTunnel(layers))
      throw tunnel.layer.createError(
        `${tunnel.source} leads to another broker than ${via.source}: unset the latter, or add a --via that reaches this broker.`,
      )
  }
}

function listTunnelKeys(layers: readonly SettingsLayer[]): SettingKey[] {
  const keys: SettingKey[] = findSetting(layers, 'kubernetes') ? ['kube_service', 'kube_context'] : ['ssh']
  return layers.some(({values}) => isSocksProxy(values.proxy)) ? [...keys, 'proxy'] : keys
}

/** The unspecified addresses, which `docker ps` prints, and IPv4-mapped loopback addresses reach the local host. */
const ownHostPattern = /^(0\.0\.0\.0|\[::\]|\[::ffff:7f\w\w:\w+\])$/

/** Whether the URL means a different broker behind each tunnel, as `localhost` or a Kubernetes Service does. */
export function dependsOnTunnel(layers: readonly SettingsLayer[]): boolean {
  if (findSetting(layers, 'kubernetes')) return true
  return findUrls(layers)
    .map(({address}) => address.url)
    .some(({hostname}) => isLoopback(hostname) || ownHostPattern.test(hostname))
}

/**
 * Returns the management API URLs. In order of precedence, they come from the `url` setting, the Kubernetes Service, a
 * profile's `ssh` (meaning `localhost` on the SSH host), the host in --node, or the default URL.
 *
 * @throws ConfigError (78) if a profile sets `via` or `node` but no URL, a source with lower precedence sets an
 *   address, and `via_always` is off. The profile does not inherit that address, which may be another cluster's.
 */
export function findUrls(layers: readonly SettingsLayer[]): UrlSource[] {
  const urls = findSetting(layers, 'url')
  const kubernetes = findKubernetesTarget(layers)
  if (kubernetes && urls && urls.value.length > 1)
    throw urls.layer.createError(`${kubernetes.source} takes one URL, because it forwards one port.`)
  if (urls) return urls.value.map((text) => ({address: parseUrl(text, urls.layer), layer: urls.layer, key: 'url'}))
  if (kubernetes) {
    const {service, namespace, layer} = kubernetes
    // The CA of an organisation in a source with lower precedence says nothing about this cluster.
    const url = deriveUrl(`${service}.${namespace}.svc`, layers.slice(0, layers.indexOf(layer) + 1))
    return [{address: {url}, layer, key: 'kubernetes'}]
  }
  if (!layers.some(hasAddress)) assertNoIgnoredAddress(layers)
  const sshLayer = findAddressLayer(layers)
  const node = findNodeFlag(layers)
  // A node name without a host would be completed with the name of this machine.
  if (sshLayer && (hasAddress(sshLayer) || !/@./.test(node?.value ?? '')))
    return [{address: {url: new URL(defaultUrl)}, layer: sshLayer, key: 'ssh'}]
  if (!node) return [{address: {url: new URL(defaultUrl)}}]
  const [, host = ''] = qualifyNodeName(node.value).split('@')
  return [{address: {url: deriveUrl(host, layers)}, layer: node.layer, key: 'node'}]
}

function assertNoIgnoredAddress(layers: readonly SettingsLayer[]): void {
  const [ignored] = layers.flatMap(({ignoredKeys = [], source}) => ignoredKeys.filter(isAddressKey).map(source))
  if (ignored && !findSetting(layers, 'via_always')?.value)
    throw new ConfigError(
      `The profile ${JSON.stringify(layers.find(namesCluster)?.profile)} sets via or node, so it does not inherit ${ignored}: add a url to it.`,
    )
}

function deriveUrl(host: string, layers: readonly SettingsLayer[]): URL {
  const tlsKeys = ['cacert', 'cert', 'key', 'insecure', 'tls_server_name'] as const
  const isTls = tlsKeys.some((key) => findSetting(layers, key)?.value)
  return new URL(isTls ? `https://${host}:15671` : `http://${host}:15672`)
}

function findNodeFlag(layers: readonly SettingsLayer[]) {
  const node = findSetting(layers, 'node')
  return node?.value && node.layer.kind === 'flags' ? node : undefined
}

/** The names of the Service and the Secret of a RabbitMQ cluster in Kubernetes. `value` is `NAMESPACE/NAME`. */
export interface KubernetesTarget extends SourcedValue<string> {
  namespace: string
  name: string
  service: string
  secret: string
  /** The key of the Secret that holds the password. */
  passwordKey: string
}

/** A Kubernetes name is an RFC 1123 subdomain, and so cannot be taken for an option of kubectl. */
const objectName = String.raw`[a-z\d](?:[a-z\d.-]*[a-z\d])?`

/**
 * Parses the Kubernetes settings. The Service and the Secret default to the cluster operator's names for them.
 *
 * @throws UsageError (64) or ConfigError (78) if a name is invalid
 */
export function findKubernetesTarget(layers: readonly SettingsLayer[]): KubernetesTarget | undefined {
  const setting = findSetting(layers, 'kubernetes')
  if (!setting) return undefined
  const parse = (key: SettingKey, pattern: string, form: string) => {
    const found = findSetting(layers, key)
    const match = found && new RegExp(`^${pattern}$`).exec(`${found.value}`)
    if (found && !match) throw found.layer.createError(`${found.source} must be ${form}.`)
    return match?.slice(1) ?? []
  }
  const cluster = parse('kubernetes', `(${objectName})/(${objectName})`, 'NAMESPACE/NAME, such as default/mq')
  const [namespace = '', name = ''] = cluster
  const [service = name] = parse('kube_service', `(${objectName})`, 'the name of a Service')
  const secretParts = parse('kube_secret', String.raw`(${objectName})(?::([\w.-]+))?`, 'NAME or NAME:KEY of a Secret')
  const [secret = `${name}-default-user`, passwordKey = 'password'] = secretParts
  // kubectl would take an empty name for the current context.
  parse('kube_context', '.+', 'the name of a kubectl context')
  return {...setting, namespace, name, service, secret, passwordKey}
}
