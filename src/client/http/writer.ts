import {UnknownOutcome} from '../../lib/errors.js'
import {parse} from '../../lib/json.js'
import {type GuardState, observeAttempts} from './attempts.js'
import type {HttpRequest} from './endpoint.js'
import type {Failover} from './failover.js'
import type {Guard} from './guards.js'
import {describeSource, type ParsedBody} from './parse_response.js'
import type {Sender} from './sender.js'
import {type ChangeOutcome, recoverChange} from './unknown_outcomes.js'

export interface ChangeOptions {
  /** Additional request headers. Values are sent as Latin-1, one byte per character. */
  headers?: Record<string, string>
  /**
   * What to assume if a write was sent but its response was lost. With `undone` (not applied; the default for PUT and
   * DELETE), the write is sent again. With `unknown` (the default for POST), it fails. Pass a function to look up the
   * real outcome instead. With `--retries 0`, this option is ignored and the write fails.
   */
  outcomeIfLost?: ChangeOutcome | (() => Promise<ChangeOutcome>)
}

export interface WriterOptions {
  /** The checks that run before each attempt of a write. See `HttpClient.withGuard`. */
  guards?: readonly GuardState[]
}

/**
 * Sends the writes of one HttpClient. It checks their preconditions (`Guard`), records each write in the ChangeTracker, and
 * decides whether to send a write again if its response is lost.
 */
export class Writer {
  readonly #failover: Failover
  readonly #sender: Sender
  readonly #guards: readonly GuardState[]

  constructor(failover: Failover, sender: Sender, {guards = []}: WriterOptions) {
    this.#failover = failover
    this.#sender = sender
    this.#guards = guards
  }

  /**
   * Sends a write (PUT, POST or DELETE), and returns the HTTP status. If the response is lost, `recoverChange` decides
   * whether to send the write again.
   *
   * @param guard a precondition check for this write only, which runs after those added with `HttpClient.withGuard`
   */
  sendChange(original: HttpRequest, outcomeIfLost: ChangeOptions['outcomeIfLost'], guard?: Guard): Promise<number> {
    const request = this.#observeChange(original, guard ? [...this.#guards, {guard}] : this.#guards)
    return this.#failover.changes.track(request, () => this.#sendWithRecovery(request, outcomeIfLost))
  }

  /**
   * Sends a write, such as a POST that fetches messages, and parses the response body. The write is not resent if the
   * response is lost.
   */
  sendChangeAndRead(original: HttpRequest): Promise<ParsedBody> {
    const request = this.#observeChange(original, this.#guards)
    return this.#failover.changes.track(request, () => this.#sendAndParse(request))
  }

  /**
   * Sends a POST without side effects, and parses the response. The precondition checks of `HttpClient.withGuard` run as for
   * a write, but the POST is not recorded in the ChangeTracker.
   */
  async sendReadOnly(original: HttpRequest): Promise<ParsedBody> {
    try {
      return await this.#sendAndParse(observeAttempts(original, {delays: this.#failover.delays, guards: this.#guards}))
    } catch (error) {
      throw error instanceof UnknownOutcome ? error.cause : error
    }
  }

  /**
   * Returns a copy of a write request that runs its precondition checks (`guards`) before each attempt, and adds itself to
   * `ChangeTracker.inFlight` while the broker may be applying it.
   */
  #observeChange(request: HttpRequest, guards: readonly GuardState[]): HttpRequest {
    const {delays, changes} = this.#failover
    return observeAttempts(request, {delays, guards, inFlight: changes.inFlight})
  }

  async #sendWithRecovery(request: HttpRequest, outcomeIfLost: ChangeOptions['outcomeIfLost']): Promise<number> {
    const send = async () => (await this.#sender.send(request)).status
    try {
      return await send()
    } catch (error) {
      if (!(error instanceof UnknownOutcome) || this.#failover.retries === 0) throw error
      const backOff = (ms: number) => this.#failover.backOff(ms)
      return recoverChange(error, {method: request.method, outcomeIfLost, resend: send, backOff})
    }
  }

  async #sendAndParse(request: HttpRequest): Promise<ParsedBody> {
    const response = await this.#sender.send(request)
    const source = describeSource(request, response)
    return {value: response.text === '' ? undefined : await parse(response.text), source}
  }
}
