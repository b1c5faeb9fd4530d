import type {TlsFiles} from '../client/http/options.js'
import {UsageError} from '../lib/errors.js'
import type {Context} from '../output/context.js'
import {appliesToUrl, type UrlSource} from './credentials.js'
import type {ConnectionFlags} from './layers.js'
import {createEnvironmentLayer, createFlagLayer, findSetting, type SettingsLayer, type SourcedValue} from './layers.js'
import {qualifyNodeName} from './node_name.js'
import {type ExplicitValue, readProfiles} from './profiles.js'
import {parseUrl} from './urls.js'

/**
 * Returns the layers in order of precedence: flags, the profile named by --profile, environment variables, the default
 * profile.
 *
 * @throws UsageError (64) if several profiles are named. For commands that support this, `fleet/run.ts` splits them
 *   beforehand.
 */
export async function readLayers(flags: ConnectionFlags, context: Context): Promise<SettingsLayer[]> {
  if (new Set([flags.profile].flat()).size > 1) throw new UsageError('--profile can name only one cluster here')
  const profiles = await readProfiles(findExplicitConfig(flags, context.env), context)
  const flagProfile = readFlag(flags, 'profile')
  const {defaultProfile} = profiles
  const layers = [
    createFlagLayer(flags),
    flagProfile && (await profiles.find(flagProfile)),
    createEnvironmentLayer(context.env),
    defaultProfile && (await profiles.find(defaultProfile)),
  ]
  return layers.filter((layer) => layer !== undefined)
}

/** Returns the profile named by --profile, or else the default profile, or `undefined` if there is neither. */
export const findProfile = async (flags: ConnectionFlags, context: Context): Promise<ExplicitValue | undefined> =>
  readFlag(flags, 'profile') ?? (await readProfiles(findExplicitConfig(flags, context.env), context)).defaultProfile

/** Returns the path from --config or RMQCTL_CONFIG, or `undefined` if neither is set. */
export const findExplicitConfig = (flags: ConnectionFlags, env: NodeJS.ProcessEnv): ExplicitValue | undefined =>
  readFlag(flags, 'config') ?? readVariable(env, 'RMQCTL_CONFIG')

function readFlag(flags: ConnectionFlags, flag: 'config' | 'profile'): ExplicitValue | undefined {
  const value = [flags[flag] ?? []].flat().at(-1)
  return value === undefined ? undefined : {value, source: `--${flag}`}
}

const readVariable = (env: NodeJS.ProcessEnv, name: string): ExplicitValue | undefined =>
  env[name] ? {value: env[name], source: name} : undefined

/**
 * Returns the URLs of the first layer that has any, or else a URL derived from the host of --node, or else the default
 * URL.
 */
export function findUrls(layers: readonly SettingsLayer[]): UrlSource[] {
  const urls = findSetting(layers, 'url')
  if (urls) return urls.value.map((text) => ({address: parseUrl(text, urls.layer), layer: urls.layer}))
  const flagLayer = layers.find((layer) => layer.kind === 'flags' && layer.values.node !== undefined)
  if (!flagLayer?.values.node) return [{address: {url: new URL('http://localhost:15672')}}]
  const [, host] = qualifyNodeName(flagLayer.values.node).split('@')

  const urlSource = {address: {url: new URL(`http://${host}:15672`)}, layer: flagLayer}
  const {cacert, cert, key, insecure} = findTlsFiles(layers, findApplicableLayers(layers, [urlSource]))
  if (cacert || cert || key || insecure) urlSource.address.url = new URL(`https://${host}:15671`)
  return [urlSource]
}

/**
 * Returns the configured node name, ignoring layers with lower precedence than the one that supplies the URL. --url
 * therefore overrides RABBITMQ_NODENAME, which is often set on broker hosts.
 */
export function findNode(layers: readonly SettingsLayer[]): SourcedValue<string> | undefined {
  const url = findSetting(layers, 'url')
  return findSetting(url ? layers.slice(0, layers.indexOf(url.layer) + 1) : layers, 'node')
}

/**
 * Collects the TLS settings. `cacert` applies to every URL. The client certificate and `insecure` come only from
 * `applicableLayers`. A private key is skipped if its layer sets a certificate other than the selected one.
 */
export function findTlsFiles(layers: readonly SettingsLayer[], applicableLayers: readonly SettingsLayer[]): TlsFiles {
  const cert = findSetting(applicableLayers, 'cert')
  const keyLayers = applicableLayers.filter((layer) => layer === cert?.layer || layer.values.cert === undefined)
  return {
    cacert: findSetting(layers, 'cacert'),
    cert,
    key: findSetting(keyLayers, 'key'),
    passphrase: findSetting(applicableLayers, 'key_passphrase'),
    insecure: findSetting(applicableLayers, 'insecure')?.value ?? false,
  }
}

/** Returns the layers whose credentials may be sent to all of the given URLs. */
export const findApplicableLayers = (
  layers: readonly SettingsLayer[],
  urlSources: readonly UrlSource[],
): SettingsLayer[] => layers.filter((layer) => urlSources.every((urlSource) => appliesToUrl(layer, urlSource)))
