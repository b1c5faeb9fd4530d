import {clock} from '../../lib/clock.js'
import {ConfigError, isTimeoutOrRateLimit, TimedOut, ToolError} from '../../lib/errors.js'
import {Changes} from './changes.js'
import type {Time} from './deadline.js'
import {type Attempt, Endpoint, type Limits, type Request, usualLimits} from './endpoint.js'
import type {ClientHooks, Login, Target} from './options.js'
import type {Recorder} from './recorder.js'
import {type Answer, isFromStoppingNode, isGatewayError, toError} from './response.js'

export interface ClientOptions {
  /** At least one, in the order of use. All belong to the same cluster. */
  targets: Target[]
  /** In seconds, for all requests together. */
  timeout?: number
  /** How often to retry an idempotent request. */
  retries: number
  /** Records changes instead of sending them. */
  recorder?: Recorder | undefined
  hooks?: ClientHooks
}

/** The options in which clients that share their connections may differ. */
export type SharedOptions = Omit<ClientOptions, 'targets'>

/** What all commands that share the connections to a cluster know about it. */
interface Cluster {
  readonly endpoints: readonly Endpoint[]
  current: Endpoint
  hasWarned: boolean
}

/** The endpoints of one cluster, tried in order, and the time that all requests share. */
export class Endpoints {
  readonly #cluster: Cluster
  readonly #isOwner: boolean
  readonly #timeout: number | undefined
  /** The longest time to wait before a request is repeated. */
  readonly #patienceMs: number
  readonly recorder: Recorder | undefined
  #deadline: number | undefined
  readonly retries: number
  readonly hooks: ClientHooks
  readonly changes = new Changes()
  /** The last few requests that succeeded, such as `GET /api/overview`. */
  answered: string[] = []

  /** @param isOwner whether `close` ends the connections */
  private constructor(
    cluster: Cluster,
    {timeout, retries, recorder, hooks = {}}: SharedOptions,
    idleMs: number,
    isOwner: boolean,
  ) {
    this.#cluster = cluster
    this.#isOwner = isOwner
    this.#timeout = timeout
    // Without a limit for answers there is none here either.
    this.#patienceMs = idleMs || Number.POSITIVE_INFINITY
    this.recorder = recorder
    this.retries = retries
    this.hooks = hooks
  }

  static connect(settings: ClientOptions, limits: Partial<Limits> = {}): Endpoints {
    const {targets, hooks = {}} = settings
    const all = {...usualLimits, ...limits}
    const endpoints = targets.map((target) => new Endpoint(target, all, hooks))
    const [current] = endpoints
    if (!current) throw new TypeError('Settings name at least one target.')
    return new Endpoints({endpoints, current, hasWarned: false}, settings, all.idleMs, true)
  }

  /** The same endpoints and connections, for requests that have a time of their own. */
  share(settings: SharedOptions): Endpoints {
    return new Endpoints(this.#cluster, settings, usualLimits.idleMs, false)
  }

  /** The endpoint that answered last, or else the first one. */
  get current(): Endpoint {
    return this.#cluster.current
  }

  /**
   * Sends a request to one endpoint after the other until one answers, and then to all of them again. A change is not sent to the
   * next endpoint if the last one may have received it.
   *
   * @param login replaces the logins of the endpoints
   * @throws ToolError when no complete answer arrives
   */
  send(request: Request, login?: Login): Promise<Answer> {
    const ask = () => this.#ask(request, login)
    return this.recorder ? this.recorder.record(request, this.current, login, ask) : ask()
  }

  async #ask(request: Request, login?: Login): Promise<Answer> {
    const failures = new Map<Endpoint, Attempt>()
    const round = () => this.#round(request, failures, login)
    let attempt = await round()
    if (this.retries > 0 && mayRepeat(request, attempt, failures)) {
      const {repeatRequest} = await import('./retry.js')
      attempt = await repeatRequest(attempt, round, {
        retries: this.retries,
        mayRepeat: (latest) => mayRepeat(request, latest, failures),
        patienceMs: () => (this.#deadline === undefined ? this.#patienceMs : this.#deadline - clock.now()),
      })
    }
    // If every endpoint answers 404, the object is probably missing.
    if (attempt.answer?.status === 404) return attempt.answer
    if (
      this.#cluster.endpoints.length > 1 &&
      failures.size === this.#cluster.endpoints.length &&
      mayAskNext(request, attempt)
    ) {
      throw allFailedError(request, failures)
    }
    if (attempt.answer) return attempt.answer
    if (request.method === 'GET' || !attempt.sent) throw attempt.error
    const isOver = !attempt.isTooLarge && !(attempt.error instanceof TimedOut)
    throw (await import('./unknown_outcomes.js')).withUnknownOutcome(attempt.error, request, isOver)
  }

  /** Waits, at most until the deadline, and makes the next endpoint the current one. */
  async moveOn(ms: number): Promise<void> {
    await clock.sleep(Math.min(ms, this.expectTime()))
    this.#cluster.current = this.#order()[1] ?? this.current
  }

  /** Remembers a request that succeeded. */
  note({method, path}: Request): void {
    this.answered = [...this.answered, `${method} ${path}`].slice(-3)
  }

  /** Closes the connections, unless they are shared. Safe to call twice, or before any request. */
  async close(): Promise<void> {
    if (!this.#isOwner) return
    await Promise.all(this.#cluster.endpoints.map((endpoint) => endpoint.close()))
  }

  /** Tries each endpoint once, starting with the current one. Leaves out endpoints that have timed out. */
  async #round(request: Request, failures: Map<Endpoint, Attempt>, login?: Login): Promise<Attempt> {
    const order = this.#order().filter((endpoint) => !isLate(failures.get(endpoint)))
    let remaining = order.length
    for (const endpoint of order) {
      const own = await endpoint.prepareLogin(login)
      this.#warn(endpoint, own)
      const attempt = await endpoint.send(request, this.#time(endpoint, remaining), own)
      const isLast = --remaining === 0
      const mayMoveOn = mayAskNext(request, attempt)
      if (mayMoveOn) failures.set(endpoint, attempt)
      else this.#cluster.current = endpoint
      if (!mayMoveOn || isLast) return attempt
    }
    throw new TypeError('There is always a last endpoint.')
  }

  /** All endpoints, starting with the current one. */
  #order(): readonly Endpoint[] {
    const at = this.#cluster.endpoints.indexOf(this.#cluster.current)
    return at === 0
      ? this.#cluster.endpoints
      : [...this.#cluster.endpoints.slice(at), ...this.#cluster.endpoints.slice(0, at)]
  }

  /** Warns once about an unencrypted connection. */
  #warn({isOpen, url}: Endpoint, login: Login): void {
    if (!isOpen || this.#cluster.hasWarned) return
    this.#cluster.hasWarned = true
    const what = 'token' in login ? 'token' : 'password'
    this.hooks.onUnencrypted?.(
      `the ${what} is sent to ${url} without encryption: use https:// if the broker supports it.`,
    )
  }

  /**
   * The time of --timeout starts with the first request, and is for all requests together. An endpoint that has never answered
   * must leave time for the others.
   */
  #time(endpoint: Endpoint, remaining: number): Time | undefined {
    if (this.#timeout === undefined) return undefined
    const total = this.#timeout * 1000
    this.#deadline ??= clock.now() + total
    const left = this.expectTime()
    return {share: endpoint.hasAnswered ? left : left / remaining, left, total}
  }

  /** Returns the milliseconds until the deadline. @throws TimedOut when there are none */
  expectTime(): number {
    const left = this.#deadline === undefined ? Number.POSITIVE_INFINITY : this.#deadline - clock.now()
    if (left > 0) return left
    throw new TimedOut('deadline', `${this.current.url} did not answer within ${this.#timeout} seconds.`)
  }
}

/**
 * Whether the request may go to the next endpoint. That holds for a GET that got no answer, or only that of a gateway without a
 * broker, and for a change that was not sent, or that met a node about to stop. A wrong certificate or setting is for the user
 * to correct.
 */
function mayAskNext({method}: Request, attempt: Attempt): boolean {
  if (attempt.answer) return isFromStoppingNode(attempt.answer) || (method === 'GET' && isGatewayError(attempt.answer))
  const {error, isTooLarge, sent} = attempt
  if (!(error instanceof ToolError) || error instanceof ConfigError || isTooLarge) return false
  return method === 'GET' || !sent
}

const isLate = (attempt: Attempt | undefined) => attempt?.error instanceof TimedOut

/** Retry on 429, but not when all endpoints timed out. */
function mayRepeat(request: Request, attempt: Attempt, failures: ReadonlyMap<Endpoint, Attempt>): boolean {
  if (attempt.answer?.status === 429) return request.method === 'GET'
  return mayAskNext(request, attempt) && ![...failures.values()].every(isLate)
}

/** One error for all endpoints. It is temporary if one of them only timed out. */
function allFailedError(request: Request, failures: ReadonlyMap<Endpoint, Attempt>): ToolError {
  const errors = [...failures.values()].map(
    ({answer, error}) => (answer ? toError(request, answer) : error) as ToolError,
  )
  const what = errors.map(({message}) => message.replace(/(: .*|\.)$/, ''))
  const exit = errors.some(isTimeoutOrRateLimit) ? 'temporary' : 'unavailable'
  return new ToolError(`None of the endpoints answered the request: ${what.join('; ')}.`, exit, {
    cause: errors.at(-1),
  })
}
