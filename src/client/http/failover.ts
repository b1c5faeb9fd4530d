import {clock} from '../../lib/clock.ts'
import {ConfigError, isTimeoutOrRateLimit, ResponseOverdue, TimedOut, TooLarge, ToolError} from '../../lib/errors.ts'
import type {Credentials} from './auth.ts'
import {ChangeTracker} from './changes.ts'
import type {TimeBudget} from './deadline.ts'
import {RetryDelays} from './delays.ts'
import {defaultLimits, describeTimeout, Endpoint, type HttpRequest} from './endpoint.ts'
import type {Send} from './login.ts'
import type {ClientHooks, ConnectionLimits, Target} from './options.ts'
import {
  type HttpResponse,
  isFromStoppingNode,
  isGatewayError,
  type RequestAttempt,
  readRetryAfterMs,
  toResponseError,
} from './response.ts'
import {toUnknownOutcome} from './unknown_outcomes.ts'

/** The options of an HttpClient. */
export interface ClientOptions {
  /** The endpoints in failover order. There must be at least one, and all must belong to one cluster. */
  targets: Target[]
  /** The timeout for all requests together, in seconds. */
  timeout?: number
  /** The maximum number of retries of a request that is idempotent, or was not processed. */
  retries: number
  hooks?: ClientHooks
  /** If set, the client waits for the statistics to refresh before it first reads them. */
  waitsForStatistics?: boolean
}

/** The options that may differ between clients that share connections. */
export type SharedClientOptions = Omit<ClientOptions, 'targets'>

/** The state shared by clients that use the same connections. An instance from `Failover.pin` has a shallow copy. */
interface ClusterState {
  readonly allEndpoints: readonly Endpoint[]
  /** The endpoints that requests are sent to: all, or the one that `Failover.pin` has selected. */
  readonly endpoints: readonly Endpoint[]
  readonly delays: RetryDelays
  current: Endpoint
  hasWarned: boolean
}

/** The timeout of a test request to one endpoint, such as one that identifies its node or confirms a refused login. */
const probeTimeoutMs = 5000

/** The wait before the first retry, which doubles for each further one. Jitter adds up to as much again. */
const minBackoffMs = 50

/** The last failed attempt of a request on each endpoint. */
type Failures = Map<Endpoint, RequestAttempt>

/** Sends requests to the endpoints of one cluster, with failover, retries and a deadline shared by all requests. */
export class Failover {
  readonly #cluster: ClusterState
  readonly isOwner: boolean
  readonly #timeout: number | undefined
  /** The longest `Retry-After` to wait for if there is no deadline. */
  readonly #maxRetryWaitMs: number
  #deadlineMs: number | undefined
  readonly retries: number
  readonly hooks: ClientHooks
  changes = new ChangeTracker()
  /** Whether the user writes the requests, as with `rmqctl api`, so that the broker need not be RabbitMQ. */
  acceptsAnyBroker = false
  /** The last three successful requests, such as `GET /api/overview`. */
  recentRequests: string[] = []

  /** @param isOwner whether this instance owns the HTTP connections. If it only borrows them, `close` does nothing. */
  private constructor(
    cluster: ClusterState,
    {timeout, retries, hooks = {}}: SharedClientOptions,
    idleMs: number,
    isOwner: boolean,
  ) {
    this.#cluster = cluster
    this.isOwner = isOwner
    this.#timeout = timeout
    // If the idle timeout is disabled, the wait is unlimited too.
    this.#maxRetryWaitMs = idleMs || Number.POSITIVE_INFINITY
    this.retries = retries
    this.hooks = hooks
  }

  static connect(options: ClientOptions, limits: Partial<ConnectionLimits> = {}): Failover {
    const {targets, hooks = {}} = options
    const effectiveLimits = {...defaultLimits, ...limits}
    const delays = new RetryDelays()
    const endpoints = targets.map((target) => new Endpoint(target, effectiveLimits, hooks, delays))
    const [current] = endpoints
    if (!current) throw new TypeError('A client needs at least one target.')
    const cluster = {allEndpoints: endpoints, endpoints, delays, current, hasWarned: false}
    return new Failover(cluster, options, effectiveLimits.idleMs, true)
  }

  /** Returns an instance that shares the endpoints and connections, but has its own deadline and change tracker. */
  withOptions(options: SharedClientOptions): Failover {
    return new Failover(this.#cluster, options, defaultLimits.idleMs, false)
  }

  /**
   * Returns a `Failover` restricted to the first URL for which `isMatch` is true, or `undefined` if there is none. It
   * shares this instance's deadline, `ChangeTracker` and connections, and closing it is like closing this instance.
   *
   * @param isMatch receives a `Failover` for one URL alone, with a short timeout and no retries
   */
  async pin(isMatch: (candidate: Failover) => Promise<boolean>): Promise<Failover | undefined> {
    const {allEndpoints} = this.#cluster
    const {retries, hooks} = this
    if (this.#timeout !== undefined) this.#deadlineMs ??= clock.now() + this.#timeout * 1000
    for (const endpoint of allEndpoints) {
      const cluster = {...this.#cluster, endpoints: [endpoint], current: endpoint}
      const timeout = Math.min(probeTimeoutMs, this.checkDeadline() / (allEndpoints.length + 1)) / 1000
      const isFound = await isMatch(new Failover(cluster, {timeout, retries: 0, hooks}, 0, false))
      this.#cluster.hasWarned ||= cluster.hasWarned
      if (!isFound) continue
      const options = {retries, hooks, ...(this.#timeout !== undefined && {timeout: this.#timeout})}
      const pinned = new Failover(cluster, options, this.#maxRetryWaitMs, this.isOwner)
      pinned.#deadlineMs = this.#deadlineMs
      pinned.changes = this.changes
      return pinned
    }
    return undefined
  }

  /** The number of configured endpoints, even if `pin` has restricted this instance to one. */
  get endpointCount(): number {
    return this.#cluster.allEndpoints.length
  }

  get delays(): RetryDelays {
    return this.#cluster.delays
  }

  /** The endpoint to try first: the one that responded last, or the next if the connection broke during a write. */
  get current(): Endpoint {
    return this.#cluster.current
  }

  /**
   * Tries the endpoints in turn until one responds with any status, and retries the whole sequence if none does. A
   * write does not fail over once an endpoint may have applied it.
   *
   * @param credentials overrides the credentials of all endpoints
   * @throws UnknownOutcome if a change was sent but its response was lost
   * @throws ToolError if no complete response arrives for another reason
   */
  async send(request: HttpRequest, credentials?: Credentials): Promise<HttpResponse> {
    const failures: Failures = new Map()
    const startAttempt = this.delays.trackAttempts()
    const tryEndpoints = () =>
      this.#tryEndpoints({...request, retries: this.retries}, failures, startAttempt, credentials)
    let attempt = await tryEndpoints()
    for (let count = 0; count < this.retries && isRetryable(request, attempt, failures); count++) {
      const retryAfterMs = readRetryAfterMs(attempt)
      const maxWaitMs = this.#deadlineMs === undefined ? this.#maxRetryWaitMs : this.#deadlineMs - clock.now()
      if (retryAfterMs >= maxWaitMs) break
      await this.backOff(Math.max(retryAfterMs, minBackoffMs * 2 ** count * (1 + Math.random())))
      attempt = await tryEndpoints()
    }
    // If every endpoint responds with 404, the object probably does not exist.
    if (attempt.response?.status === 404) return attempt.response
    const {endpoints} = this.#cluster
    const haveAllFailed = endpoints.length > 1 && failures.size === endpoints.length
    if (haveAllFailed && canFailOver(request, attempt)) throw allFailedError(request, failures)
    if (attempt.response) return attempt.response
    if (request.method === 'GET' || !attempt.wasSent) throw attempt.error
    throw toUnknownOutcome(attempt.error, request, isDropped(attempt))
  }

  /** Waits for `ms`, or until the deadline if that is sooner. Throws TimedOut (75) if it has already passed. */
  async backOff(ms: number): Promise<void> {
    await clock.sleep(Math.ceil(Math.min(ms, this.checkDeadline())))
  }

  recordSuccess({method, path}: HttpRequest): void {
    this.recentRequests = [...this.recentRequests, `${method} ${path}`].slice(-3)
  }

  /**
   * Closes the connections, unless this instance came from `withOptions`. Safe to call twice, or before any request.
   */
  async close(): Promise<void> {
    if (!this.isOwner) return
    await Promise.all(this.#cluster.allEndpoints.map((endpoint) => endpoint.close()))
  }

  /** Tries each endpoint once, starting with the current one. Skips endpoints on which this request has timed out. */
  async #tryEndpoints(
    request: HttpRequest,
    failures: Failures,
    startAttempt: () => void,
    credentials?: Credentials,
  ): Promise<RequestAttempt> {
    const candidates = this.#orderEndpoints(this.current).filter((endpoint) => !isTimedOut(failures.get(endpoint)))
    let endpointsLeft = candidates.length
    for (const endpoint of candidates) {
      const endpointCredentials = await endpoint.resolveCredentials(credentials)
      this.#warnIfUnencrypted(endpoint, endpointCredentials)
      const send: Send = (sender) => {
        startAttempt()
        return endpoint.send(request, this.#allocateBudget(endpoint, endpointsLeft), sender)
      }
      const probe: Send = (sender) => endpoint.send({method: 'GET', path: '/api/whoami'}, this.#probeBudget, sender)
      const wasRefused = request.refusingUrls?.has(endpoint.url)
      const attempt = await (credentials
        ? send(credentials)
        : endpoint.target.login.send(send, probe, wasRefused, () => this.checkDeadline()))
      const isLast = --endpointsLeft === 0
      // The request would be as slow on another node, unless this one no longer responds to anything.
      const mayBeFrozen = !isLast && request.method === 'GET' && attempt.error instanceof ResponseOverdue
      const shouldFailOver = mayBeFrozen ? isSilent(await probe(endpointCredentials)) : canFailOver(request, attempt)
      if (shouldFailOver) failures.set(endpoint, attempt)
      else if (isDropped(attempt)) this.#cluster.current = this.#orderEndpoints(endpoint)[1] ?? endpoint
      else this.#cluster.current = endpoint
      if (!shouldFailOver || isLast) return attempt
    }
    throw new TypeError('No endpoint was left to try.')
  }

  get #probeBudget(): TimeBudget {
    const ms = Math.min(probeTimeoutMs, Math.ceil(this.checkDeadline()))
    return {endpointMs: ms, remainingMs: ms, totalMs: ms}
  }

  #orderEndpoints(first: Endpoint): readonly Endpoint[] {
    const {endpoints} = this.#cluster
    const index = endpoints.indexOf(first)
    return [...endpoints.slice(index), ...endpoints.slice(0, index)]
  }

  #warnIfUnencrypted({isUnencrypted, url, target}: Endpoint, credentials: Credentials): void {
    if (!isUnencrypted || this.#cluster.hasWarned) return
    this.#cluster.hasWarned = true
    const secretKind = 'token' in credentials ? 'token' : 'password'
    this.hooks.onUnencrypted?.(
      `the ${secretKind} is sent to ${url} without encryption${target.tunnel ? ' outside the tunnel' : ''}: use https:// if the broker supports it.`,
    )
  }

  /**
   * The first request starts the deadline. An endpoint that has never responded gets only an equal share of the
   * remaining time, so that the others can still be tried.
   */
  #allocateBudget(endpoint: Endpoint, endpointsLeft: number): TimeBudget | undefined {
    if (this.#timeout === undefined) return undefined
    const totalMs = this.#timeout * 1000
    this.#deadlineMs ??= clock.now() + totalMs
    const remainingMs = this.checkDeadline()
    return {endpointMs: endpoint.hasResponded ? remainingMs : remainingMs / endpointsLeft, remainingMs, totalMs}
  }

  /** Returns the milliseconds until the deadline, or Infinity. Throws TimedOut (75) if it has passed. */
  checkDeadline(): number {
    if (this.#deadlineMs === undefined) return (this.#timeout ?? Number.POSITIVE_INFINITY) * 1000
    const remainingMs = this.#deadlineMs - clock.now()
    if (remainingMs > 0) return remainingMs
    const {url, hasResponded} = this.current
    throw new TimedOut('deadline', describeTimeout(url, Number(this.#timeout) * 1000, hasResponded))
  }
}

/**
 * A ConfigError does not fail over, because the user must correct it. After ResponseOverdue, `Failover` still sends a
 * GET to the next URL if the node does not answer a test request either.
 */
function canFailOver({method}: HttpRequest, attempt: RequestAttempt): boolean {
  if (attempt.response)
    return isFromStoppingNode(attempt.response) || (method === 'GET' && isGatewayError(attempt.response))
  const {error, wasSent} = attempt
  if (!(error instanceof ToolError) || [ConfigError, TooLarge, ResponseOverdue].some((kind) => error instanceof kind))
    return false
  return method === 'GET' || !wasSent
}

/** Whether the connection to the broker broke. A timeout, even a 504, does not count: the node may only be slow. */
function isDropped(attempt: RequestAttempt): boolean {
  if (attempt.response) return isGatewayError(attempt.response) && attempt.response.status !== 504
  const {error} = attempt
  return error instanceof ToolError && ![ConfigError, TimedOut, TooLarge].some((kind) => error instanceof kind)
}

const isSilent = ({response}: RequestAttempt) => !response || isGatewayError(response)

const isTimedOut = (attempt: RequestAttempt | undefined) => attempt?.error instanceof TimedOut

/**
 * Whether to try all URLs again after a request has failed on each. That requires that `canFailOver` allows resending it,
 * and that at least one failure was not a timeout.
 */
function isRetryable(request: HttpRequest, attempt: RequestAttempt, failures: Failures): boolean {
  return canFailOver(request, attempt) && ![...failures.values()].every(isTimedOut)
}

function allFailedError(request: HttpRequest, failures: Failures): ToolError {
  const errors = [...failures.values()].map(
    ({response, error}) => (response ? toResponseError(request, response) : error) as ToolError,
  )
  const summaries = errors.map(({summary}) => summary)
  const exit = errors.some(isTimeoutOrRateLimit) ? 'temporary' : 'unavailable'
  return new ToolError({summary: 'All endpoints failed', detail: `${summaries.join('; ')}.`}, exit, {
    cause: errors.at(-1),
  })
}
