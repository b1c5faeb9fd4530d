import {withoutSecrets} from '../lib/redact.js'
import type {Context} from '../output/context.js'
import {Logins, type UrlSource} from './credentials.js'
import {findSetting, type Key, type Layer, parseSwitch, type Sourced} from './layers.js'
import type {ConnectionOptions} from './options.js'
import {locateConfig} from './profiles.js'
import {findProxy} from './proxies.js'
import {
  findGivenConfig,
  findNode,
  findProfile,
  findServingLayers,
  findTlsFiles,
  findUrls,
  readLayers,
} from './sources.js'

/** A setting in force. */
export interface Effective {
  setting: string
  /** `****` for a secret. */
  value: string
  /** The option, variable or key that sets it. */
  origin: string
}

/**
 * Lists the settings in force and their sources, without asking the user, running a command or connecting. Leaves out credentials
 * for other URLs.
 *
 * @throws as `resolveSettings` does
 */
export async function effectiveSettings(flags: ConnectionOptions, context: Context): Promise<Effective[]> {
  const {env} = context
  const asked = findGivenConfig(flags, env)
  const layers = await readLayers(flags, context)
  const profile = await findProfile(flags, context)
  const urlSources = findUrls(layers)
  const serving = findServingLayers(layers, urlSources)
  const {insecure: _, ...tls} = findTlsFiles(layers, serving)
  const file = locateConfig(asked, env)
  const rows: Array<Effective | undefined> = [
    {setting: 'config', value: file, origin: asked?.source ?? builtIn},
    profile && {setting: 'profile', value: profile.value, origin: profile.source},
  ]
  for (const urlSource of urlSources) rows.push(...(await describeUrl(urlSource, serving, context)))
  rows.push(
    describeSetting('endpoint_order', findSetting(layers, 'endpoint_order') ?? {value: 'given'}),
    describeSetting('cacert', tls.cacert),
    describeSetting('cert', tls.cert),
    describeSetting('key', tls.key),
    describeSetting('key_passphrase', tls.passphrase),
    describeSetting('insecure', findSetting(serving, 'insecure') ?? {value: false}),
    describeSetting('timeout', findSetting(layers, 'timeout')),
    describeSetting('retries', findSetting(layers, 'retries') ?? {value: 2}),
    describeSetting('vhost', findSetting(layers, 'vhost') ?? {value: '/'}),
    describeSetting('node', findNode(layers)),
    describeSetting('via', findSetting(layers, 'via')),
    describeSetting('via_always', findSetting(layers, 'via_always')),
    describeSetting('via_secrets_in_argv', findSetting(layers, 'via_secrets_in_argv')),
    describeTraceHttp(flags, env),
  )
  return (
    rows
      .filter((each) => each !== undefined)
      // The first row names the file.
      .map((row) => ({...row, origin: row.origin.replace(` in ${file}`, '')}))
  )
}

const builtIn = 'built in'

type Found = Pick<Sourced<unknown>, 'value'> & {source?: string}

function describeSetting(setting: Key, found: Found | undefined): Effective | undefined {
  if (!found) return undefined
  return {setting, value: withoutSecrets(`${found.value}`, setting), origin: found.source ?? builtIn}
}

/** A URL, with its credentials and its proxy. */
async function describeUrl(urlSource: UrlSource, serving: readonly Layer[], context: Context) {
  const {url} = urlSource.address
  const value = `${url.origin}${url.pathname.replace(/\/$/, '')}`
  const origin = urlSource.layer?.values.url ? urlSource.layer.source('url') : urlSource.layer?.source('node')
  const {username, secret} = await new Logins(context).choose(serving, urlSource)
  const proxy = findProxy(url, findSetting(serving, 'proxy'), context.env)
  return [
    describeSetting('url', {value, ...(origin !== undefined && {source: origin})}),
    secret?.isToken ? describeSetting('token', hideSecret(secret)) : describeSetting('username', username),
    secret?.isToken ? undefined : describeSetting('password', describePassword(username.value, secret)),
    proxy && {setting: 'proxy', value: proxy.url.origin, origin: proxy.source},
  ]
}

const hideSecret = ({source}: {source: string}): Found => ({value: '', source})

function describePassword(username: string, secret: {source: string} | undefined): Found {
  if (secret) return hideSecret(secret)
  return username === 'guest' ? {value: ''} : {value: '', source: 'asked for at a terminal'}
}

function describeTraceHttp(flags: ConnectionOptions, env: NodeJS.ProcessEnv): Effective {
  const name = 'RMQCTL_TRACE_HTTP'
  const isOn = flags['trace-http'] ?? parseSwitch(name, env[name] ?? '')
  const origin = flags['trace-http'] !== undefined ? '--trace-http' : env[name] ? name : builtIn
  return {setting: 'trace_http', value: `${isOn}`, origin}
}
