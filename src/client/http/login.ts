import {clock} from '../../lib/clock.ts'
import {isTransient, LoginRefused} from '../../lib/errors.ts'
import {type Credentials, readExpiry} from './auth.ts'
import {describeFailedLogin, type HttpResponse, isFailedLogin, type RequestAttempt, readDenial} from './response.ts'

/**
 * A booting or stopping node may refuse valid credentials, so those that worked before are retried after this delay.
 */
const confirmationDelayMs = 3000
/** How long before its expiry a token is renewed. A short-lived token is renewed after half its lifetime instead. */
const renewalMarginMs = 60_000
/** How long renewals of a refused token may keep failing: long enough for an identity provider to restart. */
const maxRenewalOutageMs = 60_000
/** LDAP directories often lock an account after five failed logins. */
const maxUnconfirmedRequests = 3
/** How long a successful login lifts the limit `maxUnconfirmedRequests`. The password may change afterwards. */
const confirmedForMs = 400
/** The wait for earlier requests to confirm the credentials is limited, as they may be stuck on an unreachable node. */
const maxQueueingMs = 1000

/** Returns how long before its expiry a token is renewed, or else `withExpirySignal` aborts its signal. */
export const toMarginMs = (remainingMs: number) => Math.min(renewalMarginMs, remainingMs / 2)

/** The advice in messages about a token that is about to expire and cannot be renewed. */
export const tokenAdvice = 'get a new one, or set token_command or oauth_issuer in a profile'

export type Send = (credentials: Credentials) => Promise<RequestAttempt>
type Recover = (refusal: HttpResponse) => Promise<void>

/**
 * One set of credentials, shared by all URLs and clients that use it. It renews a token, and stops sending credentials that
 * the broker refuses: every request is a login, and an LDAP directory may lock an account after a few failed ones.
 */
export class Login {
  #credentials: Promise<Credentials> | undefined
  /**
   * A value of `Date.now()`, because the monotonic `clock.now()` misses the time for which the machine is suspended.
   */
  #renewAt = Number.POSITIVE_INFINITY
  #acceptedAt = Number.NEGATIVE_INFINITY
  /** The first failure to renew a refused token. It is ignored once the broker has accepted a later login. */
  #renewalFailedAt = Number.NEGATIVE_INFINITY
  readonly #inFlight = new Set<Promise<unknown>>()
  /** The recovery from the latest refused login. All requests wait for it. */
  #recovery: Promise<void> | undefined
  #refusal: LoginRefused | undefined
  readonly #fetchCredentials: () => Promise<Credentials>
  readonly #isRenewable

  /**
   * @param fetchCredentials called before the first request. May run a command or prompt for a password.
   * @param isRenewable whether calling `fetchCredentials` again returns a new token
   */
  constructor(fetchCredentials: () => Promise<Credentials>, isRenewable = false) {
    this.#fetchCredentials = fetchCredentials
    this.#isRenewable = isRenewable
  }

  /** Whether the broker has refused the credentials, so that no more requests are sent. */
  get isRefused(): boolean {
    return this.#refusal !== undefined
  }

  /** Returns the credentials, after renewing a token that is about to expire. @throws ToolError if there are none */
  getCredentials(): Promise<Credentials> {
    // The old token is still valid, so a failure can wait for the next attempt.
    if (Date.now() >= this.#renewAt) this.#renew().catch(() => {})
    this.#credentials ??= this.#fetchCredentials().then(this.#scheduleRenewal, (error) => {
      // A command that has timed out runs again for the next request.
      if (isTransient(error)) this.#credentials = undefined
      throw error
    })
    return this.#credentials
  }

  /** Returns the milliseconds until the token expires, or Infinity if it is renewable or no expiry is known. */
  async getRemainingMs(): Promise<number> {
    return this.#isRenewable ? Number.POSITIVE_INFINITY : readExpiry(await this.getCredentials()) - Date.now()
  }

  /** Runs `work` with a signal that is aborted shortly before the token expires, unless the token is renewable. */
  async withExpirySignal<T>(work: (expiry: AbortSignal) => Promise<T>): Promise<T> {
    const controller = new AbortController()
    const remainingMs = await this.getRemainingMs()
    if (!Number.isFinite(remainingMs)) return work(controller.signal)
    const cancelTimer = clock.setTimer(() => controller.abort(), Math.max(0, remainingMs - toMarginMs(remainingMs)))
    return work(controller.signal).finally(cancelTimer)
  }

  /**
   * Sends a request with the credentials. If the broker refuses them only temporarily, as with a token that can be
   * renewed, sends it once more. That cannot duplicate a write, because the broker authenticates a request before it
   * acts.
   *
   * @param probe sends a test request after a refused login, to see whether the credentials work now. It has a short
   *   timeout, because other requests wait for its result.
   * @param wasRefused whether the broker has already refused the login for this request, which is then not resent again
   * @param getRemainingMs returns what is left of --timeout, of which the wait before `probe` takes half at most
   * @returns the last attempt, which is a 401 if the login for this request is refused a second time
   * @throws LoginRefused (77) if a refusal of the credentials, for this request or an earlier one, is final (see
   *   `#recover`)
   * @throws ToolError if a refused token cannot be renewed, and LoginRefused once renewals have failed for a minute
   */
  async send(
    send: Send,
    probe: Send,
    wasRefused = false,
    getRemainingMs = () => Number.POSITIVE_INFINITY,
  ): Promise<RequestAttempt> {
    if (this.#isAtLimit) {
      let cancelTimer = () => {}
      const overdue = new Promise((resolve) => (cancelTimer = clock.setTimer(() => resolve('overdue'), maxQueueingMs)))
      while (this.#isAtLimit) if ((await Promise.race([overdue, ...this.#inFlight])) === 'overdue') break
      cancelTimer()
    }
    const attempt = this.#sendWithRecovery(send, wasRefused, (refusal) => this.#recover(probe, refusal, getRemainingMs))
    const release = () => this.#inFlight.delete(settled)
    const settled: Promise<unknown> = attempt.then(release, release)
    this.#inFlight.add(settled)
    return attempt
  }

  get #isAtLimit(): boolean {
    return this.#inFlight.size >= maxUnconfirmedRequests && clock.now() - this.#acceptedAt > confirmedForMs
  }

  async #sendWithRecovery(send: Send, wasRefused: boolean, recover: Recover): Promise<RequestAttempt> {
    for (let isRepeated = wasRefused; ; isRepeated = true) {
      const recovery = this.#recovery
      await recovery?.catch(() => {})
      if (this.#refusal) throw this.#refusal
      const attempt = await send(await this.getCredentials())
      const {response} = attempt
      if (!response || !isFailedLogin(response)) {
        if (response && response.status < 500 && response.status !== 429) this.#acceptedAt = clock.now()
        return attempt
      }
      if (isRepeated) return attempt
      // Requests that were in flight together share one recovery.
      if (this.#recovery === recovery) this.#recovery = recover(response)
      await this.#recovery
    }
  }

  /**
   * A refusal is final, unless the token is renewable or the credentials have worked before, and `probe` is not
   * refused.
   */
  async #recover(probe: Send, refusal: HttpResponse, getRemainingMs: () => number): Promise<void> {
    const hasWorked = Number.isFinite(this.#acceptedAt)
    if (hasWorked) await clock.sleep(Math.min(confirmationDelayMs, getRemainingMs() / 2))
    if (this.#isRenewable) await this.#renew().catch((error) => this.#failRenewal(error))
    if (this.#isRenewable || hasWorked) {
      const {response} = await probe(await this.getCredentials())
      if (!response || !isFailedLogin(response)) return
    }
    this.#refusal = new LoginRefused(describeFailedLogin(refusal), readDenial(refusal))
  }

  #failRenewal(error: Error): never {
    if (this.#renewalFailedAt <= this.#acceptedAt) this.#renewalFailedAt = clock.now()
    if (clock.now() - this.#renewalFailedAt < maxRenewalOutageMs) throw error
    this.#refusal = new LoginRefused(`The token was refused, and could not be renewed for a minute. ${error.message}`)
    throw this.#refusal
  }

  /** Fetches a new token. If that fails, the previous token stays in use and the error is thrown. */
  async #renew(): Promise<void> {
    const previous = this.#credentials as Promise<Credentials>
    const next = this.#fetchCredentials()
    this.#renewAt = Number.POSITIVE_INFINITY
    this.#credentials = next.catch(() => previous).then(this.#scheduleRenewal)
    await next
  }

  #scheduleRenewal = (credentials: Credentials): Credentials => {
    const expiresAt = readExpiry(credentials)
    const remainingMs = expiresAt - Date.now()
    // If a new token seems to have expired, the local clock may be wrong, so the broker decides.
    if (this.#isRenewable && remainingMs > 0) this.#renewAt = expiresAt - toMarginMs(remainingMs)
    return credentials
  }
}
