import {Login} from '../client/http/login.ts'
import type {Tunnel} from '../client/http/options.ts'
import {ConfigError} from '../lib/errors.ts'
import type {CredentialResolver} from './credentials.ts'
import {findSetting, type SettingsLayer} from './layers.ts'
import {explainRemoteTarget} from './local_via.ts'
import type {UrlSource} from './target.ts'

/** Thrown instead of sending a secret to an `http://` URL that nobody has typed (exit code 78). */
export class UrlRequired extends ConfigError {
  constructor({hostname, origin}: URL) {
    super({
      summary: `--node without a URL would send the credentials to ${hostname} unencrypted`,
      detail: `set RMQCTL_URL=https://${hostname}:15671, or RMQCTL_URL=${origin} if the broker has no TLS.`,
    })
  }
}

/**
 * Resolves the login for a URL, but keeps secrets from the `http://` URL that is derived from --node, unless that is this
 * machine or behind a tunnel. The default login of `guest` is no secret.
 *
 * @throws UrlRequired (78). With `via`, the login throws it on first use instead, so that the CLI tool can take over.
 */
export async function resolveLogin(
  layers: readonly SettingsLayer[],
  urlSource: UrlSource,
  resolver: CredentialResolver,
  tunnel: Tunnel | undefined,
): Promise<Login> {
  const {url} = urlSource.address
  const isExposed = urlSource.key === 'node' && url.protocol === 'http:' && !tunnel && explainRemoteTarget(layers)
  const selected = isExposed ? await resolver.select(layers, urlSource) : undefined
  const hasSecret =
    selected && (selected.secret || selected.username.value !== 'guest' || findSetting(layers, 'http_header'))
  if (!hasSecret) return resolver.resolve(layers, urlSource)
  if (!findSetting(layers, 'via')) throw new UrlRequired(url)
  return new Login(() => Promise.reject(new UrlRequired(url)))
}
