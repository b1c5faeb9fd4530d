import type {HttpProxy} from '../client/http/options.js'
import {isLoopback} from '../client/http/options.js'
import {ConfigError} from '../lib/errors.js'
import {withoutUserinfo} from '../lib/redact.js'
import type {Sourced} from './layers.js'
import {readUserinfo} from './urls.js'

/**
 * Finds the proxy for a URL: the one in the settings, or else that of `http_proxy`, HTTP_PROXY, `https_proxy` or HTTPS_PROXY. An
 * empty value means no proxy. Loopback addresses have no proxy, nor have the entries of NO_PROXY: hosts, parent domains or `*`,
 * with or without a port.
 *
 * @throws UsageError or ConfigError for an invalid URL. The message has no user and password.
 */
export function findProxy(
  url: URL,
  setting: Sourced<string> | undefined,
  env: NodeJS.ProcessEnv,
): HttpProxy | undefined {
  const host = url.hostname.replace(/^\[|\]$/g, '')
  const port = url.port || (url.protocol === 'https:' ? '443' : '80')
  const [source, text] = setting
    ? [setting.source, setting.value]
    : readVariable(`${url.protocol.slice(0, -1)}_proxy`, env)
  if (!text || isLoopback(host) || isExempt(host, port, readVariable('no_proxy', env)[1] ?? '')) return undefined
  const refuse = setting?.layer.refuse ?? ((message: string) => new ConfigError(message))
  return parseProxy(text, source, (problem) => refuse(`The proxy ${withoutUserinfo(text)} of ${source} ${problem}.`))
}

/** `proxy:3128` means http, as in other tools. */
function parseProxy(text: string, source: string, refuse: (problem: string) => Error): HttpProxy {
  const full = /^[a-z][a-z0-9+.-]*:\/\//i.test(text) ? text : `http://${text}`
  if (!/^https?:/i.test(full)) throw refuse('must begin with http:// or https://')
  if (!URL.canParse(full)) throw refuse('is malformed (a user or password may need percent-encoding)')
  const url = new URL(full)
  if (url.pathname !== '/' || url.search || url.hash) throw refuse('must not have a path')
  const {username = '', password = ''} = readUserinfo(url, () =>
    refuse('has a user or password that cannot be decoded'),
  )
  url.username = ''
  url.password = ''
  const basic = username || password ? `Basic ${Buffer.from(`${username}:${password}`).toString('base64')}` : undefined
  return {url, ...(basic && {authorization: basic}), source}
}

function readVariable(lower: string, env: NodeJS.ProcessEnv): [string, string | undefined] {
  const upper = lower.toUpperCase()
  return env[lower] === undefined ? [upper, env[upper]] : [lower, env[lower]]
}

function isExempt(host: string, port: string, list: string): boolean {
  return list
    .toLowerCase()
    .split(/[\s,]+/)
    .filter(Boolean)
    .some((entry) => {
      const [, name = entry, onlyPort = port] = /^(\[.*\]|[^:]*)(?::(\d+))?$/.exec(entry) ?? []
      const domain = name.replace(/^\[|\]$/g, '').replace(/^\*?\./, '')
      return onlyPort === port && (name === '*' || host === domain || host.endsWith(`.${domain}`))
    })
}
