import {UnknownOutcome} from '../../lib/errors.ts'
import {parse} from '../../lib/json.ts'
import {type GuardState, observeAttempts} from './attempts.ts'
import type {HttpRequest} from './endpoint.ts'
import type {Failover} from './failover.ts'
import type {Guard} from './guards.ts'
import {describeSource, type ParsedBody} from './parse_response.ts'
import type {Sender} from './sender.ts'
import {type ChangeOutcome, recoverChange} from './unknown_outcomes.ts'

export interface ChangeOptions {
  /** Additional request headers. Values are sent as Latin-1, one byte per character. */
  headers?: Record<string, string>
  /**
   * What to assume if the response is lost, or a function that finds out. The default is `undone` for PUT and DELETE,
   * and `unknown` for POST. With `--retries 0`, this option is ignored and the write fails.
   */
  outcomeIfLost?: ChangeOutcome | (() => Promise<ChangeOutcome>)
}

export interface WriterOptions {
  /** The checks that run before each attempt of a write. See `HttpClient.withGuard`. */
  guards?: readonly GuardState[]
}

/** Sends the writes of one HttpClient, runs their guards, and records them in the ChangeTracker. */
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
   * Sends a write, recovers it if the response is lost, and returns the HTTP status.
   *
   * @param guard a check for this write only, which runs after those of `HttpClient.withGuard`
   */
  sendChange(original: HttpRequest, outcomeIfLost: ChangeOptions['outcomeIfLost'], guard?: Guard): Promise<number> {
    const request = this.#observeChange(original, guard ? [...this.#guards, {guard}] : this.#guards)
    return this.#failover.changes.track(request, () => this.#sendWithRecovery(request, outcomeIfLost))
  }

  /** Sends a write and parses the response body. The write is not resent if the response is lost. */
  sendChangeAndRead(original: HttpRequest): Promise<ParsedBody> {
    const request = this.#observeChange(original, this.#guards)
    return this.#failover.changes.track(request, () => this.#sendAndParse(request))
  }

  /**
   * Sends a POST without side effects, and parses the response. It is guarded like a write, but not recorded as one.
   */
  async sendReadOnly(original: HttpRequest): Promise<ParsedBody> {
    try {
      return await this.#sendAndParse(observeAttempts(original, {delays: this.#failover.delays, guards: this.#guards}))
    } catch (error) {
      throw error instanceof UnknownOutcome ? error.cause : error
    }
  }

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
    return {value: response.text === '' ? undefined : parse(response.text), source}
  }
}
