import {ConfigError} from '../lib/errors.js'
import type {UrlSource} from './credentials.js'
import {findSetting, type SettingScope, type SettingsLayer, settingKeys, settingSpecs} from './layers.js'
import {qualifyNodeName} from './node_name.js'
import {parseUrl} from './urls.js'

const namesCluster = ({kind, values: {url, via, node}}: SettingsLayer): boolean =>
  url !== undefined || (kind === 'profile' && (via ?? node) !== undefined)

/** Removes the settings that belong to another cluster than the target. @param layers in order of precedence */
export function restrictToTarget(layers: readonly SettingsLayer[]): SettingsLayer[] {
  const targetLayer = layers.find(namesCluster)
  const urlLayer = targetLayer?.values.url === undefined ? undefined : targetLayer
  const isDefaultUrl = !urlLayer && !findNodeFlag(layers)
  const applies = (layer: SettingsLayer, scope: SettingScope): boolean => {
    if (scope === 'general') return true
    if (layer.values.url !== undefined) return layer === urlLayer
    if (scope === 'trust') return true
    if (scope === 'credentials') return layer.kind !== 'profile' || isDefaultUrl
    return !urlLayer || layers.indexOf(layer) < layers.indexOf(urlLayer)
  }
  return layers.map((layer) => {
    const values = {...layer.values}
    const ignoredKeys = settingKeys.filter(
      (key) => values[key] !== undefined && !applies(layer, settingSpecs[key].scope),
    )
    for (const key of ignoredKeys) delete values[key]
    return {...layer, values, ignoredKeys}
  })
}

/**
 * Returns the URLs of the first layer that has any, or else a URL derived from the host of --node, or else the default
 * URL.
 *
 * @throws ConfigError (78) if it is unclear whether a profile means the default URL or one with lower precedence
 */
export function findUrls(layers: readonly SettingsLayer[]): UrlSource[] {
  const urls = findSetting(layers, 'url')
  if (urls) return urls.value.map((text) => ({address: parseUrl(text, urls.layer), layer: urls.layer}))
  const ignoredUrl = layers.find(({ignoredKeys}) => ignoredKeys?.includes('url'))?.source('url')
  if (ignoredUrl && !findSetting(layers, 'via_always')?.value)
    throw new ConfigError(
      `The profile ${JSON.stringify(layers.find(namesCluster)?.profile)} sets via or node, so it does not inherit ${ignoredUrl}: add a url to it.`,
    )
  const node = findNodeFlag(layers)
  if (!node) return [{address: {url: new URL('http://localhost:15672')}}]
  const [, host] = qualifyNodeName(node.value).split('@')
  const isTls = (['cacert', 'cert', 'key', 'insecure'] as const).some((key) => findSetting(layers, key)?.value)
  return [{address: {url: new URL(isTls ? `https://${host}:15671` : `http://${host}:15672`)}, layer: node.layer}]
}

function findNodeFlag(layers: readonly SettingsLayer[]) {
  const node = findSetting(layers, 'node')
  return node?.value && node.layer.kind === 'flags' ? node : undefined
}
