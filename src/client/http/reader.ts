import {clock} from '../../lib/clock.ts'
import {HttpError} from '../../lib/errors.ts'
import {readsStatistics} from '../data_sources.ts'
import {normalizeResponse} from '../old_responses.ts'
import type {HttpRequest} from './endpoint.ts'
import type {Failover} from './failover.ts'
import {describeSource, type ParsedBody, parseResponse} from './parse_response.ts'
import type {HttpResponse} from './response.ts'
import type {Sender} from './sender.ts'
import type {StatisticsWait} from './statistics_wait.ts'

/**
 * Matches the paths of the listings that can fail briefly with an empty 500 on a healthy node:
 * - when the node's first two requests race to start its cache (rabbit_mgmt_db_cache.erl; seen on 3.6.15 and 3.8.19)
 * - while a stream is being declared and has no process yet (rabbit_amqqueue_process:format/1; seen on 3.10.8)
 * - while a user or virtual host is being deleted (seen on 4.2.5 for users, bindings and exports)
 */
const listingPattern =
  /^\/((queues|exchanges|bindings|connections|channels|consumers|vhosts|users)(\/[^/]+)?|definitions)$/

/** The delay before the first retry of a listing, and its increase with each further retry. */
const listingBackoffMs = 250

export interface ReaderOptions {
  /** The wait of `wait_for_statistics`. The clients of one command share it, so that the command waits once. */
  statisticsWait?: StatisticsWait | undefined
  responseTimeout?: HttpRequest['responseTimeout']
}

/** The part of HttpClient that a Reader uses. Importing HttpClient would create a cycle. */
interface ReadingClient {
  awaitStatistics(): Promise<boolean>
  warn(warning: string): void
}

/** Sends the GET requests of one HttpClient, and parses their JSON. */
export class Reader {
  readonly #failover: Failover
  readonly #sender: Sender
  readonly #options: ReaderOptions
  readonly #client: ReadingClient

  constructor(failover: Failover, sender: Sender, options: ReaderOptions, client: ReadingClient) {
    this.#failover = failover
    this.#sender = sender
    this.#options = options
    this.#client = client
  }

  /**
   * Sends a GET request, and returns its JSON in the shape that current RabbitMQ versions use.
   *
   * @param path relative to `/api`
   * @throws HttpError (404) if the object does not exist, or is deleted during the request
   */
  async getJson(path: string, query?: Record<string, string>): Promise<ParsedBody> {
    const search = query && Object.keys(query).length > 0 ? `?${new URLSearchParams(query)}` : ''
    const {statisticsWait, responseTimeout} = this.#options
    const request = {method: 'GET', path: `/api${path}${search}`, responseTimeout} as const
    if (statisticsWait && readsStatistics(path, query)) await this.#client.awaitStatistics()

    // The overview is exempt, because the wait itself may need it.
    const mayBecomeStale = statisticsWait && !statisticsWait.isOver && path !== '/overview'
    const response = await (listingPattern.test(path) ? this.#sendListing(request) : this.#sender.send(request))
    if (mayBecomeStale && (await this.#joinParallelWait(statisticsWait))) return this.getJson(path, query)

    const value = parseResponse(request, response, (warning) => this.#client.warn(warning))
    this.#failover.checkDeadline()
    const source = describeSource(request, response)
    // The broker looks an object up twice. If permissions or a policy are deleted in between, it responds with 200 and the
    // result of the second lookup (rabbit_mgmt_wm_permission.erl, rabbit_mgmt_wm_policy.erl; seen on 4.2.5).
    if (value === 'none' || value === 'not_found')
      throw new HttpError(404, 'Not Found', `${source} that the object no longer exists.`)
    return {value: normalizeResponse(path, query?.columns, value), source}
  }

  /** Returns whether a concurrent request has begun the wait, in which case the caller's response may be stale. */
  async #joinParallelWait(wait: StatisticsWait): Promise<boolean> {
    return wait.hasStarted && (wait.isOver || this.#client.awaitStatistics())
  }

  async #sendListing(request: HttpRequest): Promise<HttpResponse> {
    for (let attempt = 1; ; attempt++) {
      const startMs = clock.now()
      try {
        return await this.#sender.send(request)
      } catch (error) {
        const isCrash = HttpError.is(error, 500) && error.reason === ''
        if (!isCrash || attempt > this.#failover.retries) throw error
        await this.#failover.backOff(attempt * listingBackoffMs)
        this.#failover.delays.add(startMs)
      }
    }
  }
}
