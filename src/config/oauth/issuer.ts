/** The requests to an OAuth 2 issuer. Import it only when a token is needed, since openid-client slows down startup. */

import * as openid from 'openid-client'
import {translateConnectionError} from '../../client/http/connection_errors.js'
import {Deadline} from '../../client/http/deadline.js'
import {defaultLimits} from '../../client/http/endpoint.js'
import {connectThroughProxy} from '../../client/http/proxied.js'
import {roundTrip} from '../../client/http/round_trip.js'
import {createPool} from '../../client/http/transport.js'
import {ConfigError, LoginRefused, TimedOut, ToolError} from '../../lib/errors.js'
import {toClause} from '../../lib/text.js'
import type {Context} from '../../output/context.js'
import {findSetting, type SettingsLayer} from '../layers.js'
import {resolveProxy} from '../proxies.js'
import {readSystemCa} from '../system_ca.js'
import {loadTls} from '../tls.js'
import type {OAuthSettings} from './settings.js'

export type TokenResponse = openid.TokenEndpointResponse

/** The limit for each request, in seconds. */
const maxTimeout = 30
/** How long the device flow waits for the user, in seconds. */
const maxCodeLifetime = 3600
const maxResponseBytes = 1_000_000

/**
 * An OpenID Connect provider, whose endpoints are found by discovery. Every method throws LoginRefused (77) if it refuses
 * the client or the user, ConfigError (78) if it does not fit the settings, and 69 or 75 if it is unavailable.
 */
export class Issuer {
  readonly #context: Context
  readonly #layers: readonly SettingsLayer[]
  readonly #settings: OAuthSettings
  readonly #timeout: number
  #configuration: openid.Configuration | undefined

  constructor(context: Context, layers: readonly SettingsLayer[], settings: OAuthSettings) {
    this.#context = context
    this.#layers = layers
    this.#settings = settings
    this.#timeout = Math.min(findSetting(layers, 'timeout')?.value || maxTimeout, maxTimeout)
  }

  /** Runs the device flow (RFC 8628). @param onCode tells the user where to enter the code */
  authorizeDevice(onCode: (url: string, code: string) => void): Promise<TokenResponse> {
    return this.#request('the login', async (configuration) => {
      if (!configuration.serverMetadata().device_authorization_endpoint)
        throw new ConfigError(
          `${this.#label} does not support the device flow: use oauth_client_secret or token_command.`,
        )
      const response = await openid.initiateDeviceAuthorization(configuration, this.#settings.parameters)
      onCode(response.verification_uri_complete ?? response.verification_uri, response.user_code)
      const signal = AbortSignal.timeout(Math.ceil(Math.min(response.expires_in, maxCodeLifetime) * 1000))
      return openid.pollDeviceAuthorizationGrant(configuration, response, {}, {signal}).catch((error) => {
        const isExpired = signal.aborted || error.error === 'expired_token'
        throw isExpired ? new TimedOut('idle', 'The code has expired before the login was approved.') : error
      })
    })
  }

  /** Uses the client credentials grant (RFC 6749, section 4.4). */
  authorizeClient(): Promise<TokenResponse> {
    const {clientId, parameters} = this.#settings
    return this.#request(`the client ${JSON.stringify(clientId)}`, (configuration) =>
      openid.clientCredentialsGrant(configuration, parameters),
    )
  }

  /** Uses a refresh token (RFC 6749, section 6). The response may replace it. */
  refresh(refreshToken: string): Promise<TokenResponse> {
    const {scope: _, ...parameters} = this.#settings.parameters
    return this.#request('to renew the login', (configuration) =>
      openid.refreshTokenGrant(configuration, refreshToken, parameters),
    )
  }

  /** Revokes a refresh token (RFC 7009). */
  revoke(refreshToken: string): Promise<void> {
    return this.#request('to revoke the login', async (configuration) => {
      if (!configuration.serverMetadata().revocation_endpoint)
        throw new ConfigError(`${this.#label} does not support the revocation of tokens.`)
      await openid.tokenRevocation(configuration, refreshToken, {token_type_hint: 'refresh_token'})
    })
  }

  get #label(): string {
    return `the issuer ${this.#settings.issuer.href.replace(/\/$/, '')}`
  }

  /** @param subject completes "refused …" */
  async #request<T>(subject: string, send: (configuration: openid.Configuration) => Promise<T>): Promise<T> {
    const {issuer, clientId, clientSecret} = this.#settings
    try {
      this.#configuration ??= await openid.discovery(issuer, clientId, clientSecret, undefined, {
        [openid.customFetch]: this.#fetch,
        execute: issuer.protocol === 'http:' ? [openid.allowInsecureRequests] : [],
      })
      return await send(this.#configuration)
    } catch (error) {
      throw this.#translateError(error as Error, subject)
    }
  }

  /** No error becomes a cause, because it may hold a response with a token. */
  #translateError(error: Error, subject: string): Error {
    if (error instanceof ToolError) return error
    if (error.cause instanceof ToolError) return error.cause
    if (error instanceof openid.ResponseBodyError || error instanceof openid.WWWAuthenticateChallengeError) {
      const reply = error instanceof openid.ResponseBodyError ? error : error.cause[0]?.parameters
      const summary = `${this.#label} refused ${subject} (${reply?.error ?? error.status})`
      return new LoginRefused({
        summary,
        detail: reply?.error_description && `${toClause(`${reply.error_description}`)}.`,
      })
    }
    // The library also throws TypeError and RangeError for some malformed responses.
    if (this.#configuration)
      return new ToolError(`${this.#label} sent an invalid response: ${error.message}.`, 'unavailable')
    return new ConfigError({
      summary: `${this.#label} has no matching /.well-known/openid-configuration (${error.message})`,
      detail: `check ${this.#settings.source}.`,
    })
  }

  /** Uses the proxy and the CAs of the settings, but neither their tunnel, client certificate, headers nor --insecure. */
  readonly #fetch: openid.CustomFetch = async (address, {method, headers, body}) => {
    const url = new URL(address)
    const {env} = this.#context
    const route = await resolveProxy(url, this.#layers, env)
    // The issuer is often public, although the broker has a private CA.
    const {ca} = await loadTls({cacert: findSetting(this.#layers, 'cacert'), insecure: false}, this.#context)
    const tls = {rejectUnauthorized: true, getSystemCa: () => [...readSystemCa(env), ...(ca ? [ca] : [])]}
    const timeoutMs = this.#timeout * 1000
    const limits = {
      ...defaultLimits,
      maxResponseBytes,
      idleMs: timeoutMs,
      connectMs: Math.min(timeoutMs, defaultLimits.connectMs),
    }
    const server = {url, tls, ...limits}
    const pool = route.proxy ? connectThroughProxy(server, route.proxy) : createPool(server, route.tunnel)
    const request = {
      origin: url.origin,
      path: url.pathname + url.search,
      method,
      headers,
      body: body ? `${body}` : null,
    }
    const deadline = new Deadline({endpointMs: timeoutMs, remainingMs: timeoutMs, totalMs: timeoutMs})
    const response = await roundTrip(pool, request, {onSend() {}, onHeaders() {}}, deadline)
      .catch((error) => {
        if (deadline.isExpired) throw new TimedOut('idle', `${this.#label} did not respond within ${this.#timeout} s.`)
        const progress = {hasRespondedBefore: false, wasSent: false, hasHeaders: false}
        const translated = translateConnectionError(error, {url, label: this.#label, limits, ...route, ...progress})
        // The advice would be about the broker.
        const detail = `check ${this.#settings.source}${translated instanceof ConfigError ? ' and cacert' : ''}.`
        throw translated instanceof ToolError
          ? new ToolError({summary: translated.summary, detail}, translated.exit)
          : error
      })
      .finally(() => {
        deadline.stop()
        return pool.destroy()
      })
    const {status, header, bytes} = response
    if (status >= 500 || status === 429) throw new ToolError(`${this.#label} returned ${status}.`, 'unavailable')
    const responseHeaders = ['content-type', 'www-authenticate'].filter(header).map((name) => [name, header(name)])
    return new Response(bytes.length > 0 ? bytes : null, {status, headers: Object.fromEntries(responseHeaders)})
  }
}
