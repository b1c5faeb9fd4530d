import {HttpError, InvalidName, ToolError, UnknownOutcome} from '../../lib/errors.js'
import {light, parse, stringify} from '../../lib/json.js'
import type {Changes} from './changes.js'
import type {Limits, Request} from './endpoint.js'
import type {ClientOptions, SharedOptions} from './failover.js'
import {Endpoints} from './failover.js'
import type {Login} from './options.js'
import {type Answer, blockedError, isGatewayError, isHtml, isMarked, toError} from './response.js'
import type {Outcome} from './unknown_outcomes.js'
import {expectList, expectObject, type Shape} from './validate.js'

/**
 * A path below `/api` with encoded segments: path`/queues/${vhost}` is `/queues/orders%2Feu`.
 * @throws InvalidName for '', '.' and '..', which the server would take for another path
 */
export function path(strings: TemplateStringsArray, ...segments: string[]): string {
  return String.raw({raw: strings}, ...segments.map(encodeSegment))
}

function encodeSegment(segment: string): string {
  if (/^\.{0,2}$/.test(segment)) throw new InvalidName(segment)
  try {
    return encodeURIComponent(segment)
  } catch {
    // The name ends in the middle of a surrogate pair.
    throw new InvalidName(segment)
  }
}

/** Every user may read it. */
const overview = '/api/overview?columns=node'

interface ChangeOptions {
  /** Each character, up to U+00FF, is sent as one byte. */
  headers?: Record<string, string>
  /** Finds out what became of a change whose answer was lost. By default, PUT and DELETE are repeated and POST is not. */
  ifLost?: Outcome | (() => Promise<Outcome>)
}

/** What clients with the same connections may differ in. */
interface Terms {
  /** Replaces the logins of the endpoints. */
  login?: Login
  /** Called right before each request other than GET. If it throws, the request is not sent. */
  guard?: () => Promise<void>
}

/**
 * The management API of one cluster, used as one user. Every method throws HttpError for an error that the broker reports,
 * TimedOut when it is late, and another ToolError when the connection fails or the server is not a management API.
 */
export class HttpClient {
  readonly #endpoints: Endpoints
  readonly #terms: Terms

  constructor(endpoints: Endpoints, terms: Terms = {}) {
    this.#endpoints = endpoints
    this.#terms = terms
  }

  /** A client with connections of its own, which it opens for the first request. */
  static connect(settings: ClientOptions, limits?: Partial<Limits>): HttpClient {
    return new HttpClient(Endpoints.connect(settings, limits))
  }

  /** Changes made so far, and those still in flight. */
  get changes(): Changes {
    return this.#endpoints.changes
  }

  /** Whether changes are only recorded, as for `explain`. Then it is of no use to look what they have done. */
  get isRehearsal(): boolean {
    return this.#endpoints.recorder !== undefined
  }

  /** The last requests that succeeded, for messages. */
  get answered(): readonly string[] {
    return this.#endpoints.answered
  }

  /** The URL of the endpoint in use, without user and password, for messages. */
  get url(): string {
    return this.#endpoints.current.url
  }

  /** Passes a warning to the `onWarning` hook. */
  warn(warning: string): void {
    this.#endpoints.hooks.onWarning?.(warning)
  }

  /** Fetches an object. @param shape the members that the caller relies on */
  async get<T>(path: string, query?: Record<string, string>, shape: Shape<T> = {}): Promise<T> {
    const {value, source} = await this.#json(path, query)
    return expectObject(value, withoutUnasked(shape, query), source)
  }

  /** Fetches a list of objects. @param shape the members that the caller relies on */
  async list<T>(path: string, query?: Record<string, string>, shape: Shape<T> = {}): Promise<T[]> {
    const {value, source} = await this.#json(path, query)
    return expectList(value, withoutUnasked(shape, query), source)
  }

  async #json(path: string, query?: Record<string, string>): Promise<{value: unknown; source: string}> {
    const search = query && Object.keys(query).length > 0 ? `?${new URLSearchParams(query)}` : ''
    const request = {method: 'GET', path: `/api${path}${search}`} as const
    const answer = await this.#send(request)
    const source = `${answer.name} answered GET ${request.path}`
    if (answer.text.length > light && (await import('./response_size.js')).isHeavy(answer.text)) {
      throw new ToolError(
        `${source} with more data than this tool can read: ask for fewer columns or for one vhost.`,
        'unavailable',
      )
    }
    try {
      const value = await parse(answer.text)
      this.#endpoints.expectTime()
      return {value, source}
    } catch (error) {
      // JSON that is nested too deeply causes a RangeError.
      if (!(error instanceof SyntaxError || error instanceof RangeError)) throw error
      if (!/json/i.test(answer.contentType)) throw toError(request, answer)
      throw new ToolError(`${source} with broken JSON.`, 'unavailable')
    }
  }

  /** Fetches plain text. */
  async text(path: string): Promise<string> {
    const request = {method: 'GET', path: `/api${path}`} as const
    const answer = await this.#send(request)
    if (!/^text\/plain/i.test(answer.contentType)) throw toError(request, answer)
    return answer.text
  }

  /** Returns the status: 201 if the object is new, 204 if it existed. */
  put = (path: string, body: unknown, more?: ChangeOptions): Promise<number> => this.#change('PUT', path, body, more)

  post = (path: string, body: unknown, more?: ChangeOptions): Promise<number> => this.#change('POST', path, body, more)

  delete = (path: string, {body, ...more}: ChangeOptions & {body?: unknown} = {}) =>
    this.#change('DELETE', path, body, more)

  /**
   * Sends a POST whose answer says more than a status. It is never sent twice.
   * @returns nothing while a command is only explained; `source` names the request in messages
   */
  async submit(path: string, body: unknown): Promise<{value: unknown; source: string}> {
    const request = {method: 'POST', path: `/api${path}`, body: await stringify(body)} as const
    return this.changes.track(request, () => this.#read(request))
  }

  /** Sends a POST that only reads. If no answer arrives, nothing has happened. Returns what `submit` does. */
  async ask(path: string, body: unknown): Promise<{value: unknown; source: string}> {
    const request = {method: 'POST', path: `/api${path}`, body: await stringify(body)} as const
    try {
      return await this.#read(request)
    } catch (error) {
      throw error instanceof UnknownOutcome ? error.cause : error
    }
  }

  async #read(request: Request): Promise<{value: unknown; source: string}> {
    const answer = await this.#send(request)
    const source = `${answer.name} answered ${request.method} ${request.path}`
    return {value: answer.text === '' ? undefined : await parse(answer.text), source}
  }

  /** A client for another user, with the same connections and the same deadline. */
  as(login: Login): HttpClient {
    return new HttpClient(this.#endpoints, {...this.#terms, login})
  }

  /** A client that changes nothing once a function throws, with the same connections and the same deadline. */
  guardedBy(guard: () => Promise<void>): HttpClient {
    return new HttpClient(this.#endpoints, {...this.#terms, guard})
  }

  /** A client for another command, with the same connections and a deadline of its own. */
  share(settings: SharedOptions): HttpClient {
    return new HttpClient(this.#endpoints.share(settings), this.#terms)
  }

  /** A client with the same connections, whose requests end with TimedOut so many seconds after the first one. */
  within(timeout: number): HttpClient {
    const {retries, recorder, hooks} = this.#endpoints
    return new HttpClient(this.#endpoints.share({timeout, retries, recorder, hooks}), this.#terms)
  }

  /** Closes the connections, also for clients made with `as`. Safe to call twice, or before any request. */
  close = (): Promise<void> => this.#endpoints.close()

  async #change(
    method: Request['method'],
    path: string,
    body: unknown,
    {headers, ifLost}: ChangeOptions = {},
  ): Promise<number> {
    const json = body === undefined ? undefined : await stringify(body)
    const request = {method, path: `/api${path}`, ...(headers && {headers}), body: json}
    const again = async () => (await this.#send(request)).status
    return this.changes.track(request, async () => {
      try {
        return await again()
      } catch (error) {
        if (!(error instanceof UnknownOutcome) || this.#endpoints.retries === 0) throw error
        const {finishChange} = await import('./unknown_outcomes.js')
        return finishChange(error, {method, ifLost, again, moveOn: (ms) => this.#endpoints.moveOn(ms)})
      }
    })
  }

  async #send(request: Request): Promise<Answer> {
    const {login, guard} = this.#terms
    if (guard && request.method !== 'GET') await guard()
    const answer = await this.#endpoints.send(request, login)
    if (answer.status < 300 && !isHtml(answer)) {
      this.#endpoints.note(request)
      return answer
    }
    const error = toError(request, answer)
    const mayHaveWrongPrefix = this.#endpoints.current.hasPrefix && this.#endpoints.answered.length === 0
    // A 404 may also mean that the path prefix is wrong, or that the node is about to stop. The overview then fails too.
    if (answer.status === 404 && (mayHaveWrongPrefix || !isMarked(answer)) && !request.path.startsWith(overview)) {
      const other = await this.#send({method: 'GET', path: overview}).catch((reason) => {
        throw error instanceof HttpError ? reason : error
      })
      if (!isMarked(answer) && isMarked(other)) throw blockedError(request, answer)
    }
    const isUnknown = request.method !== 'GET' && isGatewayError(answer)
    throw isUnknown
      ? (await import('./unknown_outcomes.js')).withUnknownOutcome(error, request, answer.status !== 504)
      : error
  }
}

/** Leaves out the members that the query did not ask for. */
function withoutUnasked<T>(shape: Shape<T>, query: Record<string, string> = {}): Shape<T> {
  const columns = query.columns?.split(',').map((column) => column.split('.', 1)[0])
  if (!columns) return shape
  return Object.fromEntries(Object.entries(shape).filter(([member]) => columns.includes(member))) as Shape<T>
}
