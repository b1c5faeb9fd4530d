import {HttpError, type ToolError} from '../../lib/errors.ts'
import {findUnsupportedError, listFeaturesOfPath, supports} from '../../model/capabilities.ts'
import type {Credentials} from './auth.ts'
import type {HttpRequest} from './endpoint.ts'
import type {Failover} from './failover.ts'
import {avoidFixedRoutes} from './fixed_routes.ts'
import {sendWithCurrentChecks} from './guards.ts'
import {isFromLavinMq, lavinMqError} from './lavinmq.ts'
import {MissingPermission} from './missing_permission.ts'
import {findDisabledPluginError} from './plugin_endpoints.ts'
import {
  type HttpResponse,
  hasBrokerHeaders,
  isFailedLogin,
  isGatewayError,
  isHtml,
  proxyBlockedError,
  refusedWriteError,
  toResponseError,
} from './response.ts'
import {toUnknownOutcome} from './unknown_outcomes.ts'

/** Tests, after an ambiguous 404, whether the API is reachable at all. Every management user may read it. */
const overviewPath = '/api/overview?columns=node&disable_stats=true'

export interface SenderOptions {
  /** Credentials to send instead of the configured ones, whichever URL a request goes to. */
  credentials?: Credentials
  /** The pattern of the paths to cache, and their responses. See `HttpClient.withCache`. */
  cache?: {paths: RegExp; responses: Map<string, Promise<HttpResponse>>}
}

/** The part of HttpClient that a Sender uses. Importing HttpClient would create a cycle. */
interface SendingClient {
  /** Returns the RabbitMQ version of the serving node. It is called only to explain an error. */
  fetchVersion(): Promise<string>
  withAccess(request: HttpRequest, send: (credentials?: Credentials) => Promise<HttpResponse>): Promise<HttpResponse>
}

/** Sends the requests of one HttpClient, and turns every unsuccessful response into an error that names its cause. */
export class Sender {
  readonly #failover: Failover
  readonly #options: SenderOptions
  readonly #client: SendingClient

  constructor(failover: Failover, options: SenderOptions, client: SendingClient) {
    this.#failover = failover
    this.#options = options
    this.#client = client
  }

  /** Sends a request, and throws unless it succeeds. A GET may be answered from `options.cache`. */
  send(request: HttpRequest): Promise<HttpResponse> {
    const {cache} = this.#options
    if (request.method !== 'GET' || !cache?.paths.test(request.path)) return this.sendUncached(request)
    const response = cache.responses.getOrInsertComputed(request.path, () => this.sendUncached(request))
    response.catch(() => cache.responses.delete(request.path))
    return response
  }

  async sendUncached(request: HttpRequest): Promise<HttpResponse> {
    const failover = this.#failover
    const {onRawBody} = request
    // A request that the user has written may be meant for a fixed route.
    const send = (credentials?: Credentials) =>
      failover.send(onRawBody ? request : avoidFixedRoutes(request), credentials)
    let response: HttpResponse | undefined
    try {
      return await this.#client.withAccess(request, async (credentials = this.#options.credentials) => {
        if (request.method !== 'GET') failover.hooks.onWrite?.()
        this.#refuseLavinMq()
        response = await sendWithCurrentChecks(failover.delays, failover.current.url, () => send(credentials))
        failover.current.isLavinMq ||= isFromLavinMq(response)
        this.#refuseLavinMq(request.method !== 'GET' && isSuccessful(response) ? request : undefined)
        if (!isSuccessful(response)) return this.#throwResponseError(request, response)
        failover.recordSuccess(request)
        return response
      })
    } finally {
      if (response?.bytes) onRawBody?.(response.bytes)
    }
  }

  #refuseLavinMq(applied?: HttpRequest): void {
    const {current, acceptsAnyBroker} = this.#failover
    if (current.isLavinMq && !acceptsAnyBroker) throw lavinMqError(current.url, applied)
  }

  /** Throws the error for an unsuccessful response. Finding its cause may take further requests. */
  async #throwResponseError(request: HttpRequest, response: HttpResponse): Promise<never> {
    const isWrite = request.method !== 'GET'
    if (isWrite && isFailedLogin(response)) throw refusedWriteError(request, response)
    if ([400, 404, 405].includes(response.status)) await this.#assertEndpointExists(request)
    const error = findDisabledPluginError(request.path, response) ?? toResponseError(request, response)
    error.cause ??= MissingPermission.from(this.#failover.current.url, request, error)
    if (this.#isAmbiguousNotFound(request, response)) await this.#assertApiReached(request, response, error)
    if (isWrite && isGatewayError(response)) throw toUnknownOutcome(error, request, response.status !== 504)
    throw error
  }

  async #assertEndpointExists({path}: HttpRequest): Promise<void> {
    const names = listFeaturesOfPath(path)
    const error = names.length > 0 && findUnsupportedError(await this.#listKnownVersions(), names)
    if (error) throw error
  }

  /** Whether a 404 may be due to a wrong path prefix, a stopping node or a reverse proxy, instead of a missing object. */
  #isAmbiguousNotFound(request: HttpRequest, response: HttpResponse): boolean {
    if (response.status !== 404 || request.path.startsWith(overviewPath)) return false
    const mayHaveWrongPrefix = this.#failover.current.hasPrefix && this.#failover.recentRequests.length === 0
    return mayHaveWrongPrefix || !hasBrokerHeaders(response)
  }

  /**
   * The overview fails too with a wrong path prefix or a stopping node. From 3.7 on, if the overview has RabbitMQ's
   * usual headers but the 404 does not, a reverse proxy blocks the path of `request`.
   */
  async #assertApiReached(request: HttpRequest, response: HttpResponse, error: ToolError): Promise<void> {
    const overviewResponse = await this.send({method: 'GET', path: overviewPath}).catch((overviewError) => {
      throw error instanceof HttpError ? overviewError : error
    })
    const isUnmarked = !hasBrokerHeaders(response) && hasBrokerHeaders(overviewResponse)
    if (isUnmarked && supports(await this.#listKnownVersions(), 'markedUnknownPaths'))
      throw proxyBlockedError(request, response)
  }

  /** Never throws, because the version serves only to explain the failure of another request. */
  async #listKnownVersions(): Promise<string[]> {
    try {
      return [await this.#client.fetchVersion()]
    } catch {
      return []
    }
  }
}

/** Whether a response reports success and is not a web page, such as the login page of a gateway. */
function isSuccessful(response: HttpResponse): boolean {
  if (response.status >= 300) return false
  // 3.6 labels an empty response as HTML.
  return !isHtml(response) || (response.status === 204 && hasBrokerHeaders(response))
}
