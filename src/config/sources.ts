import type {TlsFiles} from '../client/http/options.js'
import {UsageError} from '../lib/errors.js'
import type {Context} from '../output/context.js'
import {serves, type UrlSource} from './credentials.js'
import {environmentLayer, findSetting, flagLayer, type Layer, type Sourced} from './layers.js'
import {fullName} from './node_name.js'
import type {ConnectionOptions} from './options.js'
import {type GivenValue, readProfiles} from './profiles.js'
import {parseUrl} from './urls.js'

/**
 * Options, the profile of --profile, variables, and the usual profile: the first one counts.
 * @throws UsageError for several profiles: `fleet/run.ts` splits them up wherever they are supported
 */
export async function readLayers(flags: ConnectionOptions, context: Context): Promise<Layer[]> {
  if (new Set([flags.profile].flat()).size > 1) throw new UsageError('--profile can name only one cluster here')
  const profiles = await readProfiles(findGivenConfig(flags, context.env), context)
  const upper = byFlag(flags, 'profile')
  const {usual} = profiles
  const layers = [
    flagLayer(flags),
    upper && (await profiles.find(upper)),
    environmentLayer(context.env),
    usual && (await profiles.find(usual)),
  ]
  return layers.filter((layer) => layer !== undefined)
}

/** The profile that was asked for, or the usual one. */
export const findProfile = async (flags: ConnectionOptions, context: Context): Promise<GivenValue | undefined> =>
  byFlag(flags, 'profile') ?? (await readProfiles(findGivenConfig(flags, context.env), context)).usual

/** The config file of --config or RMQCTL_CONFIG. */
export const findGivenConfig = (flags: ConnectionOptions, env: NodeJS.ProcessEnv): GivenValue | undefined =>
  byFlag(flags, 'config') ?? byVariable(env, 'RMQCTL_CONFIG')

function byFlag(flags: ConnectionOptions, flag: 'config' | 'profile'): GivenValue | undefined {
  const value = [flags[flag] ?? []].flat().at(-1)
  return value === undefined ? undefined : {value, source: `--${flag}`}
}

const byVariable = (env: NodeJS.ProcessEnv, name: string): GivenValue | undefined =>
  env[name] ? {value: env[name], source: name} : undefined

/** The URLs of the first layer that has any, or else a URL for the host of --node, or else the built-in one. */
export function findUrls(layers: readonly Layer[]): UrlSource[] {
  const urls = findSetting(layers, 'url')
  if (urls) return urls.value.map((text) => ({address: parseUrl(text, urls.layer), layer: urls.layer}))
  const flags = layers.find((layer) => layer.kind === 'flags' && layer.values.node !== undefined)
  if (!flags?.values.node) return [{address: {url: new URL('http://localhost:15672')}}]
  const [, host] = fullName(flags.values.node).split('@')

  const urlSource = {address: {url: new URL(`http://${host}:15672`)}, layer: flags}
  const {cacert, cert, key, insecure} = findTlsFiles(layers, findServingLayers(layers, [urlSource]))
  if (cacert || cert || key || insecure) urlSource.address.url = new URL(`https://${host}:15671`)
  return [urlSource]
}

/**
 * The node that the settings name. A name counts only if its layer is not below the layer of the URL. So --url overrides
 * RABBITMQ_NODENAME, which is often set on machines with a broker.
 */
export function findNode(layers: readonly Layer[]): Sourced<string> | undefined {
  const url = findSetting(layers, 'url')
  return findSetting(url ? layers.slice(0, layers.indexOf(url.layer) + 1) : layers, 'node')
}

/**
 * Finds the files for TLS. `cacert` is for every URL. The client certificate and `insecure` are only for the URLs that `serving`
 * allows. A key counts only with the certificate of its own layer, or if its layer has no certificate.
 */
export function findTlsFiles(layers: readonly Layer[], serving: readonly Layer[]): TlsFiles {
  const cert = findSetting(serving, 'cert')
  const keys = serving.filter((layer) => layer === cert?.layer || layer.values.cert === undefined)
  return {
    cacert: findSetting(layers, 'cacert'),
    cert,
    key: findSetting(keys, 'key'),
    passphrase: findSetting(serving, 'key_passphrase'),
    insecure: findSetting(serving, 'insecure')?.value ?? false,
  }
}

/** The layers whose credentials may be sent to all these URLs. */
export const findServingLayers = (layers: readonly Layer[], urlSources: readonly UrlSource[]): Layer[] =>
  layers.filter((layer) => urlSources.every((urlSource) => serves(layer, urlSource)))
