import {hostname, networkInterfaces} from 'node:os'
import {isLoopback} from '../client/http/options.ts'
import {findSetting, type SettingsLayer} from './layers.ts'
import {qualifyNodeName} from './node_name.ts'
import {isSocksProxy} from './proxies.ts'
import {parseUrl} from './urls.ts'

/** The value of `via` that stands for the CLI tools of RabbitMQ on this machine. */
export const localVia = 'local'

/**
 * Explains why the broker is not on this machine, in a clause such as `--ssh opens a tunnel`.
 *
 * @returns `undefined` if it may be local. A loopback URL can still lead to a container or another program's tunnel.
 */
export function explainRemoteTarget(layers: readonly SettingsLayer[]): string | undefined {
  const proxy = findSetting(layers, 'proxy')
  const socksProxy = isSocksProxy(proxy?.value) ? proxy : undefined
  const tunnel = findSetting(layers, 'ssh') ?? findSetting(layers, 'kubernetes') ?? socksProxy
  if (tunnel) return `${tunnel.source} opens a tunnel`
  const urls = findSetting(layers, 'url')
  if (urls) {
    const isLocal = urls.value.every((text) => isLoopback(parseUrl(text, urls.layer).url.hostname))
    return isLocal ? undefined : `${urls.source} is not a loopback URL`
  }
  // Without a URL, --node supplies the host.
  const node = findSetting(layers, 'node')
  if (!node?.value || node.layer.kind !== 'flags') return undefined
  const [, host = ''] = qualifyNodeName(node.value).split('@')
  return isOwnHost(host.toLowerCase()) ? undefined : `${node.source} names another host`
}

function isOwnHost(host: string): boolean {
  const name = hostname().toLowerCase()
  if (isLoopback(host) || host === name || host === name.split('.')[0]) return true
  return Object.values(networkInterfaces()).some((addresses) => addresses?.some(({address}) => address === host))
}

/** @throws UsageError (64) or ConfigError (78) if `via` is `local`, but the API is remote or behind a tunnel */
export function assertLocalViaMatchesTarget(layers: readonly SettingsLayer[]): void {
  const via = findSetting(layers, 'via')
  if (via?.value !== localVia) return
  const reason = explainRemoteTarget(layers)
  if (reason !== undefined)
    throw via.layer.createError(
      `${via.source} is 'local', but ${reason}: set a URL such as http://localhost:15672, or a via that reaches this broker.`,
    )
}
