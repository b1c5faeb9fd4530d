import {hostname} from 'node:os'
import {promisify} from 'node:util'
import type {Dispatcher} from 'undici'
import {clock} from '../../lib/clock.ts'
import {NoResponse, ResponseOverdue, TimedOut} from '../../lib/errors.ts'
import {pluralize} from '../../lib/text.ts'
import {authorizationHeader, type Credentials, describeCredentials} from './auth.ts'
import {findErrorCode, proxyAuthError, translateConnectionError} from './connection_errors.ts'
import {Deadline, type ResponseTimeout, subtractElapsed, type TimeBudget} from './deadline.ts'
import type {RetryDelays} from './delays.ts'
import {findProbes, runProbe} from './encoded_slashes.ts'
import {limitHeapGrowth} from './heap_growth.ts'
import {type ClientHooks, type ConnectionLimits, isLoopback, type Target} from './options.ts'
import {RateLimitQueue} from './rate_limit.ts'
import {formatRequest, type HttpResponse, isFailedLogin, isGatewayError, type RequestAttempt} from './response.ts'
import {type RequestCallbacks, roundTrip} from './round_trip.ts'
import {createPool} from './transport.ts'

/** Responses are limited to 100 MB because parsed JSON takes several times the memory of its text. */
export const defaultLimits: ConnectionLimits = {
  maxSockets: 8,
  connectMs: 10_000,
  idleMs: 60_000,
  maxResponseBytes: 100_000_000,
}

/**
 * RabbitMQ closes the connection if it has not answered within 60 seconds, but keeps working on the request. Many
 * reverse proxies also give up after 60 seconds. The value is two seconds lower, to allow for imprecise timers.
 */
const overdueMs = 58_000

/** A request to the management API, independent of the endpoint that serves it. */
export interface HttpRequest {
  method: 'GET' | 'PUT' | 'POST' | 'DELETE'
  /** The percent-encoded path and query, including `/api` but not the endpoint's path prefix. */
  path: string
  /** Headers in addition to those sent with every request. */
  headers?: Record<string, string>
  /** The serialised JSON body. */
  body?: string | undefined
  /** Receives the decompressed bytes of the response body. If it is set, the response has `bytes`. */
  onRawBody?: (bytes: Buffer) => void
  responseTimeout?: ResponseTimeout | undefined
  /** The number of retries after a 429. `Failover.send` sets it to the client's `retries`. */
  retries?: number | undefined
  /** The URLs that have refused the login for this write. It is resent once per URL, even after an `OutdatedCheck`. */
  refusingUrls?: ReadonlySet<string>
  /** Runs around each attempt, so that a write can check its preconditions after any wait for a rate limiter. */
  intercept?: (attempt: () => Promise<RequestAttempt>) => Promise<RequestAttempt>
}

/** How far one attempt to send a request has got. Its times are values of `clock.now()`. */
class AttemptProgress {
  readonly startMs = clock.now()
  readonly deadline: Deadline
  sentAtMs = Number.POSITIVE_INFINITY
  hasHeaders = false
  readonly request: HttpRequest
  readonly hasRespondedBefore: boolean

  constructor(request: HttpRequest, budget: TimeBudget | undefined, hasRespondedBefore: boolean) {
    this.request = request
    this.hasRespondedBefore = hasRespondedBefore
    this.deadline = new Deadline(budget)
  }

  get wasSent(): boolean {
    return Number.isFinite(this.sentAtMs)
  }

  get isOverdue(): boolean {
    return clock.now() - this.sentAtMs >= overdueMs
  }

  recordSend(): void {
    const {method, responseTimeout} = this.request
    this.sentAtMs = clock.now()
    // A change that has been sent never fails over, so this endpoint may use all the remaining time.
    if (method !== 'GET') this.deadline.extend()
    if (responseTimeout) this.deadline.limitResponse(responseTimeout)
  }

  recordHeaders(): void {
    this.hasHeaders = true
    this.deadline.extend()
    this.deadline.endResponseLimit()
  }
}

/** One management API URL and its connection pool. */
export class Endpoint {
  /** The base URL, without userinfo. */
  readonly url: string
  readonly target: Target
  readonly #limits: ConnectionLimits
  readonly #hooks: ClientHooks
  readonly #prefix: string
  hasResponded = false
  isLavinMq = false
  /** Whether the next GET takes the probe for `%2F` along, so that a later write need not wait for it. */
  probesAhead = false
  /** The shortest time from sending a request to the start of its response. */
  latencyMs = Number.POSITIVE_INFINITY
  /** How far the `Date` of the last response was ahead of this machine's clock. */
  clockOffsetMs = 0
  /** The URL and any proxy or tunnel, as shown in messages. */
  readonly #label: string
  /** The paths of the probes that have passed, which are not sent again. */
  readonly #unalteredPaths = new Set<string>()
  readonly #rateLimitQueue: RateLimitQueue
  #dispatcher: Promise<Dispatcher> | undefined
  #passphrase: string | undefined

  constructor(target: Target, limits: ConnectionLimits, hooks: ClientHooks, delays: RetryDelays) {
    const {url, proxy, tunnel} = target
    this.target = target
    this.#limits = limits
    this.#hooks = hooks
    this.#rateLimitQueue = new RateLimitQueue(delays)
    this.#prefix = url.pathname === '/' ? '' : url.pathname
    this.url = `${url.origin}${this.#prefix}`
    const route = tunnel?.label ?? (proxy && `the proxy ${proxy.url.origin}`)
    this.#label = route ? `${this.url} (through ${route})` : this.url
  }

  get hasPrefix(): boolean {
    return this.#prefix !== ''
  }

  /**
   * Resolves and caches the credentials and the passphrase of the private key, and opens the tunnel. Call it before
   * `send`, so that time spent at a prompt does not count toward the request's timeout.
   *
   * @param credentials overrides the endpoint's credentials
   * @throws ToolError if the credentials cannot be obtained, or the tunnel cannot be opened
   */
  async resolveCredentials(credentials?: Credentials): Promise<Credentials> {
    const {tls, login, tunnel} = this.target
    this.#passphrase ??= await tls.getPassphrase?.()
    const resolved = credentials ?? (await login.getCredentials())
    // A tunnel that drops later is reopened by the next connection, with retries.
    if (!this.hasResponded) await tunnel?.open?.()
    return resolved
  }

  /** Whether requests travel to another host without the protection of TLS or a tunnel. */
  get isUnencrypted(): boolean {
    const {url, tunnel} = this.target
    if (url.protocol !== 'http:') return false
    return tunnel ? !tunnel.protects(url) : !isLoopback(url.hostname) && url.hostname !== hostname().toLowerCase()
  }

  /**
   * Sends a request, and repeats it only after a 429. Connection failures and an expired `budget` are returned as
   * `error` rather than thrown. If a reverse proxy alters the encoded slashes in the path, the request could reach the
   * wrong object, so it fails: a write is not sent, and the response to a GET is discarded.
   *
   * @param budget `undefined` for no deadline
   * @throws NoResponse (75) if `request.responseTimeout` expires, and any error of `request.intercept`
   */
  async send(request: HttpRequest, budget: TimeBudget | undefined, credentials: Credentials): Promise<RequestAttempt> {
    const startMs = clock.now()
    const getBudget = () => subtractElapsed(startMs, budget)
    if (request.method !== 'GET') {
      return (
        (await this.#probeTunnel(budget, credentials)) ??
        (await this.probePath(request, getBudget(), credentials)) ??
        this.#sendOnce(request, getBudget(), credentials)
      )
    }
    // A failure of this probe is ignored, because the request that depends on it repeats it.
    const earlyProbe = this.probesAhead && this.probePath({...request, path: '%2F'}, budget, credentials)
    this.probesAhead = false
    const [attempt] = await Promise.all([this.#sendOnce(request, budget, credentials), earlyProbe])
    if (!attempt.response || attempt.response.isDirect) return attempt
    return (await this.probePath(request, getBudget(), credentials)) ?? attempt
  }

  /**
   * A forwarded port accepts connections even while the broker is down. Without this test, the first write would then
   * seem to have been sent, so its outcome would be unknown and it could not fail over.
   *
   * @returns the failed connection or login, in which case the write must not be sent
   */
  async #probeTunnel(budget: TimeBudget | undefined, credentials: Credentials): Promise<RequestAttempt | undefined> {
    if (!this.target.tunnel?.open || this.hasResponded) return undefined
    const attempt = await this.#sendOnce({method: 'GET', path: '/api/whoami'}, budget, credentials)
    if (!attempt.response) return {...attempt, wasSent: false}
    return isFailedLogin(attempt.response) ? attempt : undefined
  }

  /** Returns a failure to report as the result of `request`, unless its encoded slashes reach the broker unaltered. */
  async probePath(
    request: HttpRequest,
    budget: TimeBudget | undefined,
    credentials: Credentials,
  ): Promise<RequestAttempt | undefined> {
    const startMs = clock.now()
    const sendProbe = (probe: HttpRequest) =>
      this.#sendOnce({...probe, retries: request.retries}, subtractElapsed(startMs, budget), credentials)
    for (const probe of findProbes(request)) {
      if (this.#unalteredPaths.has(probe.path)) continue
      const failure = await runProbe(probe, sendProbe, this.#label)
      if (failure) return failure
      this.#unalteredPaths.add(probe.path)
    }
    return undefined
  }

  #sendOnce(request: HttpRequest, budget: TimeBudget | undefined, credentials: Credentials): Promise<RequestAttempt> {
    const startMs = clock.now()
    const getBudget = () => {
      const rest = subtractElapsed(startMs, budget)
      return rest && this.hasResponded ? {...rest, endpointMs: rest.remainingMs} : rest
    }
    const limits = {retries: request.retries ?? 0, maxWaitMs: () => getBudget()?.remainingMs ?? defaultLimits.idleMs}
    const attempt = () => this.#attempt(request, getBudget(), credentials)
    const send = () => this.#rateLimitQueue.send(() => request.intercept?.(attempt) ?? attempt(), limits)
    const describe = () =>
      this.#rateLimitQueue.isWaiting
        ? `Rate limited (429) by ${this.#label}, waiting to retry`
        : `Waiting for ${this.#label} to respond to ${formatRequest(request)}`
    return this.#hooks.onRequest?.(describe, send) ?? send()
  }

  async #attempt(
    request: HttpRequest,
    budget: TimeBudget | undefined,
    credentials: Credentials,
  ): Promise<RequestAttempt> {
    const progress = new AttemptProgress(request, budget, this.hasResponded)
    const {deadline, startMs} = progress
    let outcome: string | number = 'failed'
    try {
      const response = await this.#dispatch(request, credentials, deadline, {
        onSend: () => progress.recordSend(),
        onHeaders: () => {
          this.hasResponded = true
          this.latencyMs = Math.min(this.latencyMs, clock.now() - progress.sentAtMs)
          progress.recordHeaders()
        },
      })
      outcome = response.status
      this.clockOffsetMs = Date.parse(response.header('date')) - Date.now() || 0
      const {proxy} = this.target
      if (response.status === 407 && proxy) return {error: proxyAuthError(proxy), wasSent: false}
      if (isGatewayError(response) && progress.isOverdue) return this.#toOverdueAttempt(progress)
      return {response}
    } catch (thrown) {
      outcome = deadline.isExpired ? 'timeout' : (findErrorCode(thrown) ?? outcome)
      return await this.#toFailedAttempt(thrown, progress)
    } finally {
      deadline.stop()
      const durationMs = Math.round(clock.now() - startMs)
      this.#hooks.onResponse?.(`${request.method} ${this.url}${request.path} ${outcome} ${durationMs} ms`)
    }
  }

  async #toFailedAttempt(thrown: unknown, progress: AttemptProgress): Promise<RequestAttempt> {
    const {request, deadline, hasRespondedBefore} = progress
    if (deadline.isResponseOverdue) throw new NoResponse(`${this.#label} did not respond to GET ${request.path}.`)
    const isTimedOut = deadline.isExpired
    const tunnelFailure = await this.target.tunnel?.findFailureSince?.(progress.startMs)
    const {wasSent, hasHeaders} = progress
    const overdue = !hasHeaders && progress.isOverdue ? this.#toOverdueAttempt(progress) : undefined
    if (isTimedOut) {
      const message = describeTimeout(this.#label, deadline.limitMs, hasRespondedBefore)
      return {error: new TimedOut('deadline', message, overdue && {cause: overdue.error}), wasSent}
    }
    if (overdue) return overdue
    const error = translateConnectionError(thrown, {
      ...this.target,
      label: this.#label,
      limits: this.#limits,
      requestLine: formatRequest(request),
      hasRespondedBefore,
      tunnelFailure,
      wasSent,
      hasHeaders,
    })
    return {error, wasSent}
  }

  #toOverdueAttempt({request, sentAtMs}: AttemptProgress): RequestAttempt {
    const seconds = Math.round((clock.now() - sentAtMs) / 1000)
    const summary = `${this.#label} did not respond to ${formatRequest(request)} within ${pluralize(seconds, 'second')}`
    const detail =
      'RabbitMQ and many reverse proxies allow 60 seconds for a response, whatever --timeout is. The broker may be overloaded, or a queue or node unresponsive: run doctor.'
    return {error: new ResponseOverdue({summary, detail}), wasSent: true}
  }

  /** Closes the connections. Requests in flight fail. */
  async close(): Promise<void> {
    const dispatcher = this.#dispatcher
    this.#dispatcher = undefined
    await (await dispatcher)?.destroy()
  }

  async #dispatch(
    {method, path, headers, body, onRawBody}: HttpRequest,
    credentials: Credentials,
    deadline: Deadline,
    progress: RequestCallbacks,
  ): Promise<HttpResponse> {
    this.#dispatcher ??= this.#connect()
    const {url, tunnel} = this.target
    const request = {
      origin: url.origin,
      method,
      path: `${this.#prefix}${path}`,
      headers: {
        ...this.target.headers,
        ...headers,
        authorization: authorizationHeader(credentials),
        accept: '*/*',
        // On loopback, compression costs more time than it saves.
        ...(method === 'GET' && (tunnel || !isLoopback(url.hostname)) && {'accept-encoding': 'gzip'}),
        ...(body !== undefined && {'content-type': 'application/json'}),
      },
      body: body ?? null,
      // A deadline, if there is one, replaces the idle timeouts.
      ...(deadline.limitMs > 0 && {headersTimeout: 0, bodyTimeout: 0}),
    }
    const {status, header, bytes, isDirect} = await roundTrip(await this.#dispatcher, request, progress, deadline)
    const contentType = header('content-type')
    const decompressed = await this.#decompress(bytes, header('content-encoding'))
    limitHeapGrowth(decompressed.length)
    // RabbitMQ prints Erlang terms in Latin-1 without declaring a charset.
    const text = decompressed.toString(/^text\/plain$/i.test(contentType) ? 'latin1' : 'utf8')
    return {
      url: this.url,
      label: this.#label,
      identity: describeCredentials(credentials),
      status,
      contentType,
      text,
      ...(onRawBody && {bytes: decompressed}),
      header,
      isDirect,
    }
  }

  async #decompress(bytes: Buffer, encoding: string): Promise<Buffer> {
    if (!/^(x-)?gzip$/i.test(encoding)) return bytes
    const {gunzip} = process.getBuiltinModule('node:zlib')
    return promisify(gunzip)(bytes, {maxOutputLength: this.#limits.maxResponseBytes})
  }

  async #connect(): Promise<Dispatcher> {
    const {url, proxy, tunnel, tls} = this.target
    const {getPassphrase, ...options} = tls
    const passphrase = this.#passphrase !== undefined && {passphrase: this.#passphrase}
    const server = {url, tls: {...options, ...passphrase}, ...this.#limits}
    return proxy ? (await import('./proxied.ts')).connectThroughProxy(server, proxy) : createPool(server, tunnel)
  }
}

/**
 * Returns the message for an expired --timeout. The timeout covers all requests together, so earlier requests may have used
 * it up. The message therefore says "did not respond" only if the URL has never responded.
 */
export function describeTimeout(label: string, limitMs: number, hasResponded: boolean): string {
  const limit = pluralize(Math.round(limitMs / 100) / 10, 'second')
  return hasResponded
    ? `the timeout of ${limit} expired while waiting for ${label}.`
    : `${label} did not respond within ${limit}.`
}
