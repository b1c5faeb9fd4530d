import {type HttpProxy, isLoopback} from '../client/http/options.js'
import {stripUserinfo} from '../lib/redact.js'
import {configError, type SourcedValue} from './layers.js'
import {takeUserinfo} from './urls.js'

/**
 * Returns the proxy for a URL, or `undefined` for a direct connection. The `proxy` setting takes precedence over
 * `http_proxy`, HTTP_PROXY, `https_proxy` and HTTPS_PROXY. An empty value disables the proxy. Loopback addresses bypass
 * it, as do the entries of NO_PROXY: hosts, parent domains or `*`, each with an optional port.
 *
 * @throws UsageError (64) or ConfigError (78) if the proxy URL is invalid. The message omits its userinfo.
 */
export function findProxy(
  url: URL,
  setting: SourcedValue<string> | undefined,
  env: NodeJS.ProcessEnv,
): HttpProxy | undefined {
  const host = url.hostname.replace(/^\[|\]$/g, '')
  const port = url.port || (url.protocol === 'https:' ? '443' : '80')
  const [source, text] = setting
    ? [setting.source, setting.value]
    : readVariable(`${url.protocol.slice(0, -1)}_proxy`, env)
  if (!text || isLoopback(host) || matchesNoProxy(host, port, readVariable('no_proxy', env)[1] ?? '')) return undefined
  const createError = setting?.layer.createError ?? configError
  return parseProxy(text, source, (problem) => createError(`The proxy ${stripUserinfo(text)} of ${source} ${problem}.`))
}

/** The scheme defaults to http, as in other tools. */
function parseProxy(text: string, source: string, createError: (problem: string) => Error): HttpProxy {
  const urlText = /^[a-z][a-z0-9+.-]*:\/\//i.test(text) ? text : `http://${text}`
  if (!/^https?:/i.test(urlText)) throw createError('must begin with http:// or https://')
  if (!URL.canParse(urlText)) throw createError('is malformed (a user or password may need percent-encoding)')
  const url = new URL(urlText)
  if (url.pathname !== '/' || url.search || url.hash) throw createError('must not have a path')
  const {username = '', password = ''} = takeUserinfo(url, createError)
  const authorization =
    username || password ? `Basic ${Buffer.from(`${username}:${password}`).toString('base64')}` : undefined
  return {url, ...(authorization && {authorization}), source}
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
      const [, name = entry, entryPort = port] = /^(\[.*\]|[^:]*)(?::(\d+))?$/.exec(entry) ?? []
      const domain = name.replace(/^\[|\]$/g, '').replace(/^\*?\./, '')
      return entryPort === port && (name === '*' || host === domain || host.endsWith(`.${domain}`))
    })
}
