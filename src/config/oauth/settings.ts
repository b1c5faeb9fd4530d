import {isLoopback} from '../../client/http/options.ts'
import {stripUserinfo} from '../../lib/redact.ts'
import {findSetting, type SettingsLayer, type SourcedValue} from '../layers.ts'

/** The OAuth 2 client with which rmqctl gets its tokens. */
export interface OAuthSettings {
  issuer: URL
  /** The variable or profile key that names the issuer. */
  source: string
  clientId: string
  /** The secret of the client. If it is set, the client credentials grant is used instead of the device flow. */
  clientSecret: string | undefined
  /** The parameters of a request for a token, such as `scope` and `audience`. */
  parameters: Record<string, string>
}

/** Most issuers return a refresh token only if `offline_access` is requested. */
const defaultDeviceScope = 'openid offline_access'

/** @throws ConfigError (78) unless the URL is HTTPS or loopback HTTP, without userinfo, a query or a fragment */
export function parseIssuer({value, source, layer}: SourcedValue<string>): URL {
  const url = URL.parse(value)
  const isSecure = url?.protocol === 'https:' || (url?.protocol === 'http:' && isLoopback(url.hostname))
  if (url && isSecure && !url.username && !url.password && !url.search && !url.hash) return url
  throw layer.createError(`${source} must be an https:// URL without a user or a query, not ${stripUserinfo(value)}.`)
}

/**
 * Collects the settings for the `oauth_issuer` with the highest precedence, or returns `undefined` if none is set. A
 * layer that names a different issuer is skipped, so that a client secret is sent only to its own issuer.
 *
 * @throws ConfigError (78) if the issuer is invalid, or the client ID is missing
 */
export function findOAuthSettings(allLayers: readonly SettingsLayer[]): OAuthSettings | undefined {
  const issuer = findSetting(allLayers, 'oauth_issuer')
  if (!issuer) return undefined
  const layers = allLayers.filter(({values}) => (values.oauth_issuer ?? issuer.value) === issuer.value)
  const clientId = findSetting(layers, 'oauth_client_id')?.value
  if (!clientId)
    throw issuer.layer.createError(`${issuer.source} requires oauth_client_id, the ID of an OAuth 2 client.`)
  const secret = findSetting(layers, 'oauth_client_secret')
  if (secret?.value === '') throw secret.layer.createError(`${secret.source} is empty.`)
  const clientSecret = secret?.value
  const scope = findSetting(layers, 'oauth_scope')?.value ?? (clientSecret === undefined ? defaultDeviceScope : '')
  const parameters = Object.fromEntries(new URLSearchParams(findSetting(layers, 'oauth_parameters')?.value))
  return {
    issuer: parseIssuer(issuer),
    source: issuer.source,
    clientId,
    clientSecret,
    parameters: {...parameters, ...(scope && {scope})},
  }
}
