import {redactSecrets} from '../lib/redact.ts'
import type {Context} from '../output/context.ts'
import {CredentialResolver} from './credentials.ts'
import {
  type ConnectionFlags,
  findSetting,
  parseBoolean,
  type SettingKey,
  type SettingsLayer,
  type SourcedValue,
  settingKeys,
} from './layers.ts'
import {findExplicitConfig, locateConfig, readProfiles} from './profiles.ts'
import {findProxy} from './proxies.ts'
import * as sources from './sources.ts'
import {findUrls, type UrlSource} from './target.ts'

export interface EffectiveSetting {
  setting: string
  /** The value as text, or `****` for a secret. */
  value: string
  /** The flag, environment variable or profile key that sets the value, or another origin such as `built in`. */
  origin: string
}

/**
 * Lists the effective settings and their sources without prompting, running a command or connecting. Settings that belong to
 * another cluster than the selected one are omitted.
 *
 * @throws UsageError (64) or ConfigError (78) if the settings cannot be read or conflict with each other
 */
export async function listEffectiveSettings(flags: ConnectionFlags, context: Context): Promise<EffectiveSetting[]> {
  const {env} = context
  const explicitConfig = findExplicitConfig(flags, env)
  const layers = await sources.readLayers(flags, context)
  const profile = sources.readProfileFlag(flags) ?? (await readProfiles(flags, context)).defaultProfile
  const urlSources = findUrls(layers)
  const tls = sources.findTlsFiles(layers)
  const file = locateConfig(explicitConfig, env)
  const rows: Array<EffectiveSetting | undefined> = [
    {setting: 'config', value: file, origin: explicitConfig?.source ?? builtIn},
    profile && {setting: 'profile', value: profile.value, origin: profile.source},
  ]
  for (const urlSource of urlSources) rows.push(...(await describeUrl(urlSource, layers, context)))
  const describeKey = (key: SettingKey, fallback?: ResolvedValue) =>
    describeSetting(key, findSetting(layers, key) ?? fallback)
  rows.push(
    describeKey('kubernetes'),
    ...(findSetting(layers, 'kubernetes') ? [describeKey('kube_context'), describeKey('kube_service')] : []),
    describeKey('ssh'),
    ...settingKeys.filter((key) => key.startsWith('oauth_')).map((key) => describeKey(key)),
    describeKey('http_header'),
    describeKey('endpoint_order', {value: 'given'}),
    describeSetting('cacert', tls.cacert),
    describeSetting('cert', tls.cert),
    describeSetting('key', tls.key),
    describeSetting('key_passphrase', tls.passphrase),
    describeKey('tls_server_name'),
    describeKey('insecure', {value: false}),
    describeKey('timeout'),
    describeKey('retries', {value: 2}),
    describeKey('wait_for_statistics'),
    describeKey('vhost', {value: '/'}),
    describeKey('node'),
    describeKey('allow_lockout'),
    describeKey('keep_creator_permissions'),
    describeKey('temporary_users'),
    describeKey('via'),
    describeKey('via_always'),
    describeKey('via_secrets_in_argv'),
    describeTraceHttp(flags, env),
  )
  return (
    rows
      .filter((row) => row !== undefined)
      // The first row already shows the path of the config file.
      .map((row) => ({...row, origin: row.origin.replace(` in ${file}`, '')}))
  )
}

const builtIn = 'built in'

type ResolvedValue = Pick<SourcedValue<unknown>, 'value'> & {source?: string | undefined}

function describeSetting(setting: SettingKey, resolved: ResolvedValue | undefined): EffectiveSetting | undefined {
  if (!resolved) return undefined
  return {setting, value: redactSecrets(`${resolved.value}`, setting), origin: resolved.source ?? builtIn}
}

async function describeUrl(urlSource: UrlSource, layers: readonly SettingsLayer[], context: Context) {
  const {url} = urlSource.address
  const value = `${url.origin}${url.pathname.replace(/\/$/, '')}`
  const origin = urlSource.key && urlSource.layer?.source(urlSource.key)
  const {username, secret} = await new CredentialResolver(context).select(layers, urlSource)
  const secretSource = secret?.source ?? (username.value === 'guest' ? builtIn : 'interactive prompt')
  const isTunnelled = findSetting(layers, 'ssh') ?? findSetting(layers, 'kubernetes')
  const proxy = isTunnelled ? undefined : findProxy(url, findSetting(layers, 'proxy'), context.env)
  const isToken = secret?.kind === 'token'
  const hasUsername = !isToken && (secret?.kind !== 'kubernetes' || username.source !== undefined)
  return [
    describeSetting('url', {value, source: origin}),
    hasUsername ? describeSetting('username', username) : undefined,
    describeSetting(isToken ? 'token' : 'password', {value: '', source: secretSource}),
    proxy && {setting: 'proxy', value: `${proxy.url.protocol}//${proxy.url.host}`, origin: proxy.source},
  ]
}

function describeTraceHttp(flags: ConnectionFlags, env: NodeJS.ProcessEnv): EffectiveSetting {
  const name = 'RMQCTL_TRACE_HTTP'
  const isEnabled = flags['trace-http'] ?? parseBoolean(name, env[name] ?? '')
  const origin = flags['trace-http'] !== undefined ? '--trace-http' : env[name] ? name : builtIn
  return {setting: 'trace_http', value: `${isEnabled}`, origin}
}
