import {BlockList, isIP} from 'node:net'
import {type ForwardProxy, isLoopback, type Target} from '../client/http/options.ts'
import {stripUserinfo} from '../lib/redact.ts'
import {configError, findSetting, type SettingsLayer, type SourcedValue} from './layers.ts'
import {getHost, getPort, takeUserinfo} from './urls.ts'

export const isSocksProxy = (url = ''): boolean => /^socks5h?:\/\//i.test(url)

/**
 * Returns the proxy for a URL, or `undefined` for a direct connection. The `proxy` setting takes precedence over
 * `http_proxy`, HTTP_PROXY, `https_proxy` and HTTPS_PROXY. An empty value disables the proxy. Loopback addresses bypass it,
 * as do the entries of NO_PROXY: hosts, parent domains or `*`, each with an optional port, and CIDR ranges. Nothing bypasses
 * a SOCKS5 proxy given by the `proxy` setting, since `localhost` then means the proxy's machine.
 *
 * @throws UsageError (64) or ConfigError (78) if the proxy URL is invalid. The message omits its userinfo.
 */
export function findProxy(
  url: URL,
  setting: SourcedValue<string> | undefined,
  env: NodeJS.ProcessEnv,
): ForwardProxy | undefined {
  const host = getHost(url)
  const [source, text] = setting
    ? [setting.source, setting.value]
    : readVariable(`${url.protocol.slice(0, -1)}_proxy`, env)
  const isExempt = isLoopback(host) || matchesNoProxy(host, `${getPort(url)}`, readVariable('no_proxy', env)[1] ?? '')
  if (!text || (isExempt && !isSocksProxy(setting?.value))) return undefined
  const createError = setting?.layer.createError ?? configError
  return parseProxy(text, source, (problem) => createError(`The proxy ${stripUserinfo(text)} of ${source} ${problem}.`))
}

/** Returns the HTTP proxy or the SOCKS5 tunnel for a URL, or an empty object for a direct connection. */
export async function resolveProxy(
  url: URL,
  layers: readonly SettingsLayer[],
  env: NodeJS.ProcessEnv,
): Promise<Pick<Target, 'proxy' | 'tunnel'>> {
  const proxy = findProxy(url, findSetting(layers, 'proxy'), env)
  if (!proxy) return {}
  return isSocksProxy(proxy.url.href)
    ? {tunnel: (await import('./tunnels/socks.ts')).createSocksTunnel(proxy)}
    : {proxy}
}

/** The scheme defaults to http, as in other tools. */
function parseProxy(text: string, source: string, createError: (problem: string) => Error): ForwardProxy {
  const urlText = /^[a-z][a-z0-9+.-]*:\/\//i.test(text) ? text : `http://${text}`
  if (!/^https?:/i.test(urlText) && !isSocksProxy(urlText))
    throw createError('must begin with http://, https:// or socks5://')
  if (!URL.canParse(urlText)) throw createError('is malformed (a user or password may need percent-encoding)')
  const url = new URL(urlText)
  if (url.pathname.length > 1 || url.search || url.hash) throw createError('must not have a path')
  const {username = '', password = ''} = takeUserinfo(url, createError)
  return {url, ...((username || password) && {userinfo: {username, password}}), source}
}

function readVariable(lowercaseName: string, env: NodeJS.ProcessEnv): [string, string | undefined] {
  const uppercaseName = lowercaseName.toUpperCase()
  return env[lowercaseName] === undefined ? [uppercaseName, env[uppercaseName]] : [lowercaseName, env[lowercaseName]]
}

function matchesNoProxy(host: string, port: string, noProxy: string): boolean {
  return noProxy
    .toLowerCase()
    .split(/[\s,]+/)
    .filter(Boolean)
    .some((entry) => {
      if (entry.includes('/')) return isInRange(host, entry)
      const [, name = entry, entryPort = port] = /^(\[.*\]|[^:]*)(?::(\d+))?$/.exec(entry) ?? []
      const domain = name.replace(/^\[|\]$/g, '').replace(/^\*?\./, '')
      return entryPort === port && (name === '*' || host === domain || host.endsWith(`.${domain}`))
    })
}

/** As in curl, a host name is not resolved, and a malformed range matches nothing. */
function isInRange(host: string, range: string): boolean {
  const [, network = '', bits] = /^\[?(.*?)\]?\/(\d+)$/.exec(range) ?? []
  const ipKind = isIP(host)
  if (ipKind === 0 || isIP(network) !== ipKind || Number(bits) > (ipKind === 4 ? 32 : 128)) return false
  const family = ipKind === 4 ? 'ipv4' : 'ipv6'
  const list = new BlockList()
  list.addSubnet(network, Number(bits), family)
  return list.check(host, family)
}
