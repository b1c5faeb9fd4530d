/** The requests to an OAuth 2 issuer. Import it only when a token is needed, since openid-client slows down startup. */

import * as openid from 'openid-client'
import {translateConnectionError} from '../../client/http/connection_errors.ts'
import {Deadline} from '../../client/http/deadline.ts'
import {defaultLimits} from '../../client/http/endpoint.ts'
import {connectThroughProxy} from '../../client/http/proxied.ts'
import {roundTrip} from '../../client/http/round_trip.ts'
import {createPool} from '../../client/http/transport.ts'
import {ConfigError, LoginRefused, TimedOut, ToolError} from '../../lib/errors.ts'
import {toClause} from '../../lib/text.ts'
import type {Context} from '../../output/context.ts'
import {Redactor} from '../../output/redactor.ts'
import {findSetting, type SettingsLayer} from '../layers.ts'
import {resolveProxy} from '../proxies.ts'
import {readSystemCa} from '../system_ca.ts'
import {loadTls} from '../tls.ts'
import {type ErrorReply, formatReply, isRefusal, mayRejectMethod, readErrorReply} from './error_reply.ts'
import type {OAuthSettings} from './settings.ts'

export type TokenResponse = openid.TokenEndpointResponse

/** The default and maximum timeout of each request to the issuer, in seconds. */
const maxTimeout = 30
/** The longest that the device flow waits for the user, in seconds. The issuer's code may expire sooner. */
const maxCodeLifetime = 3600
const maxResponseBytes = 1_000_000

/**
 * An OpenID Connect provider, whose endpoints are found by discovery. Every method throws LoginRefused (77) if the issuer
 * refuses the client or the user, ConfigError (78) if the OAuth settings are wrong for this issuer, and ToolError (69 or 75)
 * if the issuer is unavailable.
 */
export class Issuer {
  readonly #context: Context
  readonly #layers: readonly SettingsLayer[]
  readonly #settings: OAuthSettings
  readonly #timeout: number
  /** Redacts the secrets that were sent, which an issuer may quote in an error. */
  readonly #redactor = new Redactor()
  /** One configuration for each way to authenticate the client, in the order in which to try them. */
  #configurations: openid.Configuration[] | undefined

  constructor(context: Context, layers: readonly SettingsLayer[], settings: OAuthSettings) {
    this.#context = context
    this.#layers = layers
    this.#settings = settings
    this.#timeout = Math.min(findSetting(layers, 'timeout')?.value || maxTimeout, maxTimeout)
  }

  /** Runs the device flow (RFC 8628). `onCode` tells the user where to enter the code. */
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

  /** Requests a token with the client credentials grant (RFC 6749, section 4.4). */
  authorizeClient(): Promise<TokenResponse> {
    const {clientId, parameters} = this.#settings
    return this.#request(`the client ${JSON.stringify(clientId)}`, (configuration) =>
      openid.clientCredentialsGrant(configuration, parameters),
    )
  }

  /** Requests a new access token with a refresh token (RFC 6749, section 6). The response may replace the refresh token. */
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

  /**
   * OpenID discovery does not tell whether this client must send its secret with HTTP Basic or in the form body, so if
   * the issuer rejects one way, the other is tried.
   */
  async #request<T>(subject: string, send: (configuration: openid.Configuration) => Promise<T>): Promise<T> {
    this.#configurations ??= await this.#discover()
    const replies: ErrorReply[] = []
    for (const configuration of this.#configurations) {
      try {
        const result = await send(configuration)
        this.#configurations = [configuration]
        return result
      } catch (error) {
        const reply = readErrorReply(error as Error)
        if (!reply || !isRefusal(reply)) throw this.#translateFailure(error as Error)
        if (!mayRejectMethod(reply)) throw this.#createRefusal(subject, [reply])
        replies.push(reply)
      }
    }
    throw this.#createRefusal(subject, replies)
  }

  async #discover(): Promise<openid.Configuration[]> {
    const {issuer, clientId, clientSecret, source} = this.#settings
    const execute = issuer.protocol === 'http:' ? [openid.allowInsecureRequests] : []
    const options = {[openid.customFetch]: this.#fetch, execute}
    const publicClient = await openid.discovery(issuer, clientId, undefined, openid.None(), options).catch((error) => {
      const summary = `${this.#label} has no matching /.well-known/openid-configuration (${this.#describe(error)})`
      throw findToolError(error) ?? new ConfigError({summary, detail: `check ${source}.`})
    })
    if (clientSecret === undefined) return [publicClient]
    const server = publicClient.serverMetadata()
    return listSecretMethods(server).map((method) => {
      const configuration = new openid.Configuration(server, clientId, clientSecret, method(clientSecret))
      configuration[openid.customFetch] = this.#fetch
      for (const configure of execute) configure(configuration)
      return configuration
    })
  }

  /** Every reply is shown, because only the way of sending the secret that the issuer expects yields the reason. */
  #createRefusal(subject: string, replies: readonly ErrorReply[]): LoginRefused {
    const join = (texts: string[]) => [...new Set(texts)].join('; ')
    const reasons = replies.flatMap(({description}) =>
      description ? toClause(this.#redactor.text(`${description}`)) : [],
    )
    return new LoginRefused({
      summary: `${this.#label} refused ${subject} (${this.#redactor.text(join(replies.map(formatReply)))})`,
      detail: reasons.length > 0 ? `${join(reasons)}.` : undefined,
    })
  }

  /** The original error is not kept as the cause, because it may hold a token. */
  #translateFailure(error: Error): ToolError {
    const message = `${this.#label} sent an unusable response (${this.#describe(error)}).`
    return findToolError(error) ?? new ToolError(message, 'unavailable')
  }

  /** openid-client throws a plain TypeError or RangeError for some malformed responses. */
  #describe(error: Error): string {
    const reply = readErrorReply(error)
    return this.#redactor.text(reply ? formatReply(reply) : error.message)
  }

  #rememberSecrets(authorization: string | undefined, form: URLSearchParams): void {
    const basic = authorization?.replace('Basic ', '') ?? ''
    const [, encodedSecret] = atob(basic).split(':')
    const tokens = ['refresh_token', 'token', 'device_code'].map((name) => form.get(name))
    for (const secret of [this.#settings.clientSecret, basic, encodedSecret, ...tokens])
      this.#redactor.add(secret ?? '')
  }

  /** Uses the configured CAs and proxy, but not --ssh, --kubernetes, --insecure, --cert or custom headers. */
  readonly #fetch: openid.CustomFetch = async (address, {method, headers, body}) => {
    const url = new URL(address)
    const form = new URLSearchParams(`${body}`)
    this.#rememberSecrets(headers.authorization, form)
    const {env} = this.#context
    const route = await resolveProxy(url, this.#layers, env)
    // The issuer is often public, although the broker has a private CA.
    const {ca} = await loadTls({cacert: findSetting(this.#layers, 'cacert'), insecure: false}, this.#context)
    const tls = {rejectUnauthorized: true, getSystemCa: () => [...readSystemCa(), ...(ca ? [ca] : [])]}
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
        // The advice in the translated error is about a broker, so it is replaced.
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
    if (form.has('device_code') && [429, 502, 503, 504].includes(status))
      return keepPolling(status, header('retry-after'))
    if (status >= 500 || status === 429 || status === 408)
      throw new ToolError(`${this.#label} returned ${status}.`, 'unavailable')
    // After a challenge, openid-client would ignore the error in a JSON body.
    const names = /json/.test(header('content-type') ?? '') ? ['content-type'] : ['content-type', 'www-authenticate']
    const responseHeaders = names.filter(header).map((name) => [name, header(name)])
    return new Response(bytes.length > 0 ? bytes : null, {status, headers: Object.fromEntries(responseHeaders)})
  }
}

/**
 * Returns a response after which openid-client polls again. It would give up after a gateway's 429 without `slow_down`,
 * or a 503 without `Retry-After`.
 */
function keepPolling(status: number, retryAfter = ''): Response {
  const error = status === 429 ? 'slow_down' : 'authorization_pending'
  return Response.json({error}, {status: 400, headers: {'retry-after': retryAfter}})
}

/**
 * HTTP Basic is the default of OpenID Connect, but the form body comes first if the issuer advertises it, because
 * issuers disagree on how Basic credentials are encoded.
 */
function listSecretMethods({token_endpoint_auth_methods_supported: advertised}: openid.ServerMetadata) {
  const methods = [openid.ClientSecretBasic, openid.ClientSecretPost]
  return Array.isArray(advertised) && advertised.includes('client_secret_post') ? methods.toReversed() : methods
}

/** openid-client may have wrapped the ToolError that `Issuer.#fetch` has thrown. */
const findToolError = (error: Error) => [error, error.cause].find((each) => each instanceof ToolError)
