import {HttpError, isTransient, ToolError} from '../../lib/errors.ts'
import {parse, stringify} from '../../lib/json.ts'
import {omitLoginArgs} from '../../lib/login_args.ts'
import {shellJoin} from '../../lib/shell_quote.ts'
import type {Credentials} from './auth.ts'
import type {ChangeTracker} from './changes.ts'
import type {RetryDelays} from './delays.ts'
import type {HttpRequest} from './endpoint.ts'
import {type ClientOptions, Failover, type SharedClientOptions} from './failover.ts'
import type {Guard} from './guards.ts'
import type {Login} from './login.ts'
import type {AccountSettings, ChangeRequest, ConnectionLimits, Tunnel} from './options.ts'
import type {ParsedBody} from './parse_response.ts'
import {Reader, type ReaderOptions} from './reader.ts'
import {toResponseError} from './response.ts'
import {runCheck} from './revalidation.ts'
import {Sender, type SenderOptions} from './sender.ts'
import {StatisticsWait} from './statistics_wait.ts'
import {omitUnrequestedFields, type ResponseShape, validateList, validateObject} from './validate.ts'
import {type ChangeOptions, Writer, type WriterOptions} from './writer.ts'

/** Users without the monitoring tag do not see the name of the serving node. */
export interface ServingNode {
  node: string
  rabbitmq_version: string
}

/**
 * Vets each write, for example against locking out the last administrator, and throws to prevent it.
 *
 * @returns a warning to show if the change succeeds
 */
export type ChangeCheck = (client: HttpClient, request: ChangeRequest) => Promise<string | undefined>

/**
 * How a command acts in a virtual host: through a temporary user, with an entry that a person has set (`lasting`), or not at
 * all, because of a dry run or because rmqctl cannot or may not create a user. `isNew` is set if this call made its entry.
 */
export type Access = {isNew: boolean} | 'lasting' | 'dryRun' | 'unavailable'

export interface AccessOptions {
  /** `none` is enough to see the shovels of a virtual host, but not to use a queue or an exchange. */
  rights: 'none' | 'all'
  /** Whether the broker has just refused the caller there, so that its entry must be read again. */
  wasRefused?: boolean
  maxWaitMs?: number
}

/** The results of `HttpClient.recall`, by key. */
export type Facts = Map<unknown, Promise<unknown>>

/** Sends a request, with other credentials than the client's if they are given. */
export type SendAs<T> = (credentials?: Credentials) => Promise<T>

/** Lets an administrator act where it has no permissions, until the client is closed. */
export interface AccessProvider {
  /** Calls `send`, and again if it has cured a refusal. @param viewed see `HttpClient.viewing` */
  send<T>(client: HttpClient, request: HttpRequest, send: SendAs<T>, viewed?: readonly string[]): Promise<T>
  hold(client: HttpClient, vhost: string, options: AccessOptions): Promise<Access>
  findLogin(client: HttpClient, vhosts: readonly string[]): Promise<string | undefined>
  close(): Promise<void>
}

/** The settings that a derived client can change while it shares the connections and deadline of the original. */
interface ClientOverrides extends SenderOptions, ReaderOptions, WriterOptions {
  checkChange?: ChangeCheck | undefined
  access?: AccessProvider | undefined
  /** See `HttpClient.viewing`. `origin` sends the caller's own requests. */
  view?: {vhosts: readonly string[]; origin: HttpClient}
}

const createStatisticsWait = ({waitsForStatistics}: SharedClientOptions) =>
  waitsForStatistics ? new StatisticsWait() : undefined

/**
 * A client for the management API of one cluster, authenticated as one user. Paths are relative to `/api`.
 *
 * Every request method throws HttpError for an error status, LoginRefused (77) for wrong credentials, TimedOut (75) on
 * a timeout, and another ToolError if the connection fails or the server is not a management API. Mutating methods throw
 * UnknownOutcome if the response is lost and the change may have taken effect.
 *
 * A request passes through a Reader or a Writer, the Sender (errors), the Failover (retries) and an Endpoint (one URL).
 */
export class HttpClient {
  /** The original client if this one comes from `withGuard` or `detach`, or else this one. */
  readonly unguarded: HttpClient
  /** What `recall` has loaded about the user and the cluster. It is shared with `unguarded`. */
  readonly facts: Facts
  readonly #failover: Failover
  readonly #overrides: ClientOverrides
  readonly #sender: Sender
  readonly #reader: Reader
  readonly #writer: Writer

  constructor(failover: Failover, overrides: ClientOverrides = {}, unguarded?: HttpClient, facts = unguarded?.facts) {
    this.unguarded = unguarded ?? this
    this.facts = facts ?? new Map()
    this.#failover = failover
    this.#overrides = overrides
    this.#sender = new Sender(failover, overrides, {
      fetchVersion: async () => (await this.getServingNode()).rabbitmq_version,
      withAccess: (request, send) =>
        overrides.access?.send(overrides.view?.origin ?? this, request, send, overrides.view?.vhosts) ?? send(),
    })
    this.#reader = new Reader(failover, this.#sender, overrides, this)
    this.#writer = new Writer(failover, this.#sender, overrides)
  }

  /** Creates a client with its own connection pools. No connection is opened until the first request. */
  static connect(
    options: ClientOptions,
    limits?: Partial<ConnectionLimits>,
    safeguards: Pick<ClientOverrides, 'checkChange' | 'access'> = {},
  ): HttpClient {
    return new HttpClient(Failover.connect(options, limits), {
      ...safeguards,
      statisticsWait: createStatisticsWait(options),
    })
  }

  get changes(): ChangeTracker {
    return this.#failover.changes
  }

  /** The last three successful requests, such as `GET /api/overview`, for error messages. */
  get recentRequests(): readonly string[] {
    return this.#failover.recentRequests
  }

  /** The time left of the timeout, or infinity. Throws TimedOut (75) if it has expired. */
  get remainingMs(): number {
    return this.#failover.checkDeadline()
  }

  /** The record of the waits for retries, shared by all clients that use the same connections. */
  get delays(): RetryDelays {
    return this.#failover.delays
  }

  /** The fastest response time of the current endpoint, or infinity before its first response. */
  get latencyMs(): number {
    return this.#failover.current.latencyMs
  }

  /** The time of the broker's clock, to about a second, or that of this machine before the first response. */
  get brokerTime(): number {
    return Date.now() + this.#failover.current.clockOffsetMs
  }

  /** The URL of the current endpoint, without userinfo, for messages. */
  get url(): string {
    return this.#failover.current.url
  }

  /** The tunnel to the current endpoint, if any. */
  get tunnel(): Tunnel | undefined {
    return this.#failover.current.target.tunnel
  }

  /** The configured credentials of the current endpoint. */
  get login(): Login {
    return this.#failover.current.target.login
  }

  get account(): AccountSettings {
    return this.#failover.current.target
  }

  /** Formats a command for a message to suggest, adding the options that select this cluster, such as `--profile`. */
  formatCommand([name = '', ...args]: readonly string[], {isForAnotherUser = false} = {}): string {
    const {connectionArgs = []} = this.#failover.current.target
    return shellJoin([name, ...(isForAnotherUser ? omitLoginArgs(connectionArgs) : connectionArgs), ...args])
  }

  /** Whether more than one URL is configured, even if `forNode` has restricted this client to one. */
  get hasSeveralUrls(): boolean {
    return this.#failover.endpointCount > 1
  }

  /** Fetches the name and RabbitMQ version of the serving node: `GET /api/overview`. Cached, unless the request fails. */
  getServingNode(): Promise<ServingNode> {
    const query = {columns: 'node,rabbitmq_version', disable_stats: 'true'}
    return this.recall('servingNode', () =>
      this.unguarded.get<ServingNode>('/overview', query, {rabbitmq_version: 'string'}),
    )
  }

  /** Calls `load` once for all clients that share `facts`, and again after a failure. */
  recall<T>(key: unknown, load: () => Promise<T>): Promise<T> {
    const result = this.facts.getOrInsertComputed(key, load) as Promise<T>
    result.catch(() => this.facts.delete(key))
    return result
  }

  /** Runs `wait`, and shows "Waiting for `subject`" if that takes long. A function may return '' to hide the notice. */
  waitFor<T>(subject: string | (() => string), wait: () => Promise<T>): Promise<T> {
    const describe = () => {
      const text = typeof subject === 'string' ? subject : subject()
      return text && `Waiting for ${text}`
    }
    return this.#failover.hooks.onWait?.(describe, wait) ?? wait()
  }

  /**
   * If `wait_for_statistics` is on, waits until the statistics include everything from before the command, and returns
   * whether it has waited. It waits at most once, and not after a write. `get` and `list` call it when they need to.
   */
  async awaitStatistics(): Promise<boolean> {
    return this.#overrides.statisticsWait?.run(this) ?? false
  }

  /** Like `waitFor`, for a fixed time. Throws a ToolError (75) at once if the timeout would expire first. */
  async pause(subject: string, durationMs: number): Promise<void> {
    if (this.remainingMs <= durationMs)
      throw new ToolError(
        {summary: `waiting for ${subject} takes ${durationMs / 1000} seconds`, detail: 'use a longer --timeout.'},
        'temporary',
      )
    await this.waitFor(subject, () => this.#failover.backOff(durationMs))
  }

  /**
   * Has a temporary user stand in for an administrator who has no entry in a virtual host. A refused request does that by
   * itself, so call it only if the API would hide something instead, or to fail before the first change.
   */
  async holdAccess(vhost: string, options: AccessOptions): Promise<Access> {
    return this.#overrides.access?.hold(this, vhost, options) ?? 'unavailable'
  }

  /** Returns a client that reads as a temporary user of these virtual hosts, for which `holdAccess` has provided one. */
  viewing(vhosts: readonly string[]): HttpClient {
    return new HttpClient(this.#failover, {...this.#overrides, view: {vhosts, origin: this}}, this.unguarded)
  }

  /** Returns the name of the temporary user as which to log in to these virtual hosts, or `undefined` for the caller's. */
  async findTemporaryLogin(vhosts: readonly string[]): Promise<string | undefined> {
    return this.#overrides.access?.findLogin(this, vhosts)
  }

  /** Announces a write in a virtual host, so that the probe for a slash in its name shares a round trip with the next read. */
  expectWrite(vhost: string): void {
    this.#failover.current.probesAhead ||= vhost.includes('/')
  }

  warn(warning: string): void {
    this.#failover.hooks.onWarning?.(warning)
  }

  /**
   * Sends a GET request and returns the JSON object in the response.
   *
   * @param shape the fields that the caller relies on. Fields that `query.columns` excludes are not validated.
   * @throws UnexpectedResponse (69) if the body is not an object of that shape
   */
  async get<T>(path: string, query?: Record<string, string>, shape: ResponseShape<T> = {}): Promise<T> {
    const {value, source} = await this.#reader.getJson(path, query)
    return validateObject(value, omitUnrequestedFields(shape, query), source)
  }

  /**
   * Like `get`, for a JSON array of objects that each have `shape`.
   *
   * @param isPlaceholder selects elements to drop before validation, such as that of a virtual host just deleted
   */
  async list<T>(
    path: string,
    query?: Record<string, string>,
    shape: ResponseShape<T> = {},
    isPlaceholder?: (item: unknown) => boolean,
  ): Promise<T[]> {
    const {value, source} = await this.#reader.getJson(path, query)
    const items = isPlaceholder && Array.isArray(value) ? value.filter((item) => !isPlaceholder(item)) : value
    return validateList(items, omitUnrequestedFields(shape, query), source)
  }

  /** Like `list`, for a request with `page`. If the broker ignores that, as 3.10.8 does for users, one page has all items. */
  async getPage<T>(path: string, query: Record<string, string>): Promise<{items: T[]; page_count: number}> {
    const {value, source} = await this.#reader.getJson(path, query)
    const page = Array.isArray(value) ? {items: value, page_count: 1} : value
    return validateObject<{items: T[]; page_count: number}>(page, {items: 'list'}, source)
  }

  /** Sends a GET request and returns the body. Throws a ToolError (69) if it is not `text/plain`. */
  async getText(path: string): Promise<string> {
    const request = {method: 'GET', path: `/api${path}`} as const
    const response = await this.#sender.send(request)
    if (!/^text\/plain/i.test(response.contentType)) throw toResponseError(request, response)
    return response.text
  }

  /** Sends a GET request for a file of the management UI, whose path is not relative to `/api`, and returns its text. */
  async getUiFile(path: string): Promise<string> {
    return (await this.#sender.send({method: 'GET', path})).text
  }

  /** Returns the status, as `post` and `delete` do: 201 if the object was created, 204 if it already existed. */
  put = (path: string, body: unknown, options?: ChangeOptions): Promise<number> =>
    this.#sendChange('PUT', path, body, options)

  post = (path: string, body: unknown, options?: ChangeOptions): Promise<number> =>
    this.#sendChange('POST', path, body, options)

  delete = (path: string, {body, ...options}: ChangeOptions & {body?: unknown} = {}) =>
    this.#sendChange('DELETE', path, body, options)

  /** Sends a mutating POST request, which is not retried if the response is lost. An empty body gives no `value`. */
  postAndRead(path: string, body: unknown): Promise<ParsedBody> {
    return this.#writer.sendChangeAndRead({method: 'POST', path: `/api${path}`, body: stringify(body)})
  }

  /**
   * Sends a POST request without side effects, and parses the response body. It is not counted as a change, and a lost
   * response throws the underlying error instead of UnknownOutcome.
   */
  postReadOnly(path: string, body: unknown): Promise<ParsedBody> {
    return this.#writer.sendReadOnly({method: 'POST', path: `/api${path}`, body: stringify(body)})
  }

  /**
   * Sends a request whose method, path and body come from the user, as with `rmqctl api`. A write is not repeated if its
   * response is lost, because even a PUT or a DELETE may be unsafe to repeat, such as a purge.
   *
   * @param path relative to `/api` and already percent-encoded, with any query string
   * @param json the request body. It must be valid JSON, because it is parsed to check for a lockout (see `ChangeCheck`).
   * @param onRawBody receives the response body, even if the request then throws for an error status
   */
  async sendRaw(
    method: HttpRequest['method'],
    path: string,
    json: string | undefined,
    onRawBody: (bytes: Buffer) => void,
  ): Promise<void> {
    this.#failover.acceptsAnyBroker = true
    const request = {method, path: `/api${path}`, body: json, onRawBody}
    if (method === 'GET') return void (await this.#sender.sendUncached(request))
    const change = {method, path: path.replace(/\?.*/, ''), body: json && parse(json)}
    await this.#sendChecked(request, change, 'unknown')
  }

  /** Returns a client that authenticates as another user. It shares this client's connections and deadline. */
  withCredentials(credentials: Credentials): HttpClient {
    return new HttpClient(this.#failover, {...this.#overrides, credentials})
  }

  /** Returns a client that runs `guard` before each attempt of a write, after the guards of this client. */
  withGuard(guard: Guard): HttpClient {
    const guards = [...(this.#overrides.guards ?? []), {guard}]
    return new HttpClient(this.#failover, {...this.#overrides, guards}, this.unguarded)
  }

  /**
   * Returns a client whose `get` and `list` throw NoResponse if the response does not begin within `ms`.
   *
   * @param fetchExtraMs is called once `ms` have passed, and returns how much longer to wait
   */
  withResponseTimeout(ms: number, fetchExtraMs?: () => Promise<number>): HttpClient {
    return new HttpClient(this.#failover, {...this.#overrides, responseTimeout: {ms, fetchExtraMs}})
  }

  /**
   * Returns a client that caches GET responses, in a cache that the clients derived from it share.
   *
   * @param paths matched against the whole path, including `/api` and the query string
   */
  withCache(paths: RegExp): HttpClient {
    return new HttpClient(this.#failover, {...this.#overrides, cache: {paths, responses: new Map()}})
  }

  /**
   * Returns a client for another command, with the same connections but its own deadline and change tracker.
   *
   * @param facts those of another client, if they still hold
   */
  withOptions(options: SharedClientOptions, facts?: Facts): HttpClient {
    const overrides = {...this.#overrides, statisticsWait: createStatisticsWait(options)}
    return new HttpClient(this.#failover.withOptions(options), overrides, undefined, facts)
  }

  /**
   * Like `withOptions`, for a client that never awaits statistics.
   *
   * @param timeout seconds for all requests together, counted from the first one
   */
  withTimeout(timeout: number, facts?: Facts): HttpClient {
    const {retries, hooks} = this.#failover
    return this.withOptions({timeout, retries, hooks}, facts)
  }

  /** Like `withTimeout`, without any guards or checks. Its writes do not count as the command's. */
  detach(timeout: number): HttpClient {
    const {retries, hooks} = this.#failover
    const {credentials} = this.#overrides
    return new HttpClient(
      this.#failover.withOptions({timeout, retries, hooks}),
      credentials && {credentials},
      this.unguarded,
    )
  }

  /**
   * Returns a client that uses only the URL of one node, found with `GET /api/overview` on each URL in turn. That
   * client does not fail over, so that every result comes from the named node.
   *
   * @returns `undefined` if the node responds on none of the URLs, or the user may not see node names
   */
  async forNode(name: string): Promise<HttpClient | undefined> {
    const isNode = (failover: Failover) =>
      new HttpClient(failover, this.#overrides).getServingNode().then(
        ({node}) => node === name,
        (error) => {
          if (!isTransient(error) && !(error instanceof HttpError)) throw error
          return false
        },
      )
    const failover = await this.#failover.pin(isNode)
    return failover && new HttpClient(failover, this.#overrides)
  }

  /**
   * Deletes any temporary users, and closes the HTTP connections, which all clients derived from this one share. Does
   * nothing when called on a client returned by `withOptions` or `withTimeout`, which only borrows them. Safe to call twice,
   * or before any request.
   */
  close = async (): Promise<void> => {
    if (this.#failover.isOwner) await this.#overrides.access?.close()
    await this.#failover.close()
  }

  #sendChange(
    method: HttpRequest['method'],
    path: string,
    body: unknown,
    {headers, outcomeIfLost}: ChangeOptions = {},
  ): Promise<number> {
    const json = body === undefined ? undefined : stringify(body)
    const request = {method, path: `/api${path}`, ...(headers && {headers}), body: json}
    return this.#sendChecked(request, {method, path, body}, outcomeIfLost)
  }

  async #sendChecked(request: HttpRequest, change: ChangeRequest, outcomeIfLost: ChangeOptions['outcomeIfLost']) {
    let warning: string | undefined
    const guard = await runCheck(this, async () => {
      warning = await this.#overrides.checkChange?.(this, change)
    })
    // A change without a warning is harmless whatever other clients do, so its check is not repeated after a delay.
    const status = await this.#writer.sendChange(request, outcomeIfLost, warning ? guard : undefined)
    if (warning) this.warn(warning)
    return status
  }
}
