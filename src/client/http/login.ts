import {clock} from '../../lib/clock.js'
import {isTransient, LoginRefused} from '../../lib/errors.js'
import type {Credentials} from './auth.js'
import {describeFailedLogin, isFailedLogin, type RequestAttempt} from './response.js'

/** How long a node gets to finish booting or stopping, before credentials that it has refused are tried once more. */
const confirmationDelayMs = 3000
/** A token is renewed this long before it expires, or after half its lifetime if that is later. */
const renewalMarginMs = 60_000

/** Sends one request with the given credentials. */
export type Send = (credentials: Credentials) => Promise<RequestAttempt>

/**
 * One set of credentials, shared by all URLs and clients that use it. It renews a token, and stops sending credentials
 * that the broker refuses: every request is a login, and a directory locks an account after a few failed ones.
 */
export class Login {
  #credentials: Promise<Credentials> | undefined
  /** By `Date.now`, because a token also expires while the machine is suspended. */
  #renewAt = Number.POSITIVE_INFINITY
  #hasWorked = false
  /** The recovery from the latest failed login. All requests wait for it. */
  #recovery: Promise<void> | undefined
  #refusal: LoginRefused | undefined

  /**
   * @param fetchCredentials called before the first request. May run a command or prompt for a password.
   * @param isRenewable whether calling it again returns a new token
   */
  constructor(
    private readonly fetchCredentials: () => Promise<Credentials>,
    private readonly isRenewable = false,
  ) {}

  /** Whether the broker has refused the credentials, so that no more requests are sent. */
  get isRefused(): boolean {
    return this.#refusal !== undefined
  }

  /** Returns the credentials, after renewing a token that is about to expire. @throws ToolError if there are none */
  getCredentials(): Promise<Credentials> {
    // The old token is still valid, so a failure can wait for the next attempt.
    if (Date.now() >= this.#renewAt) this.#renew().catch(() => {})
    this.#credentials ??= this.fetchCredentials().then(this.#scheduleRenewal, (error) => {
      // A command that has timed out runs again for the next request.
      if (isTransient(error)) this.#credentials = undefined
      throw error
    })
    return this.#credentials
  }

  /** Returns the milliseconds until a token that cannot be renewed expires, or Infinity if no expiry is known. */
  async getRemainingMs(): Promise<number> {
    return this.isRenewable ? Number.POSITIVE_INFINITY : readExpiry(await this.getCredentials()) - Date.now()
  }

  /**
   * Sends a request, and once more if its login fails for a reason that passes. That is safe for any method, because the
   * broker authenticates a request before it acts.
   *
   * @param probe tests the credentials. It has its own timeout, because other requests depend on its result.
   * @throws LoginRefused (77) if the broker refuses the credentials, or has done so before
   * @throws ToolError if a refused token cannot be renewed
   */
  async send(send: Send, probe: Send): Promise<RequestAttempt> {
    for (let isRepeated = false; ; isRepeated = true) {
      const recovery = this.#recovery
      await recovery?.catch(() => {})
      if (this.#refusal) throw this.#refusal
      const attempt = await send(await this.getCredentials())
      const {response} = attempt
      if (!response || !isFailedLogin(response)) {
        this.#hasWorked ||= response !== undefined && response.status < 500
        return attempt
      }
      if (isRepeated) return attempt
      // Requests that were in flight together share one recovery.
      if (this.#recovery === recovery) this.#recovery = this.#recover(probe, describeFailedLogin(response))
      await this.#recovery
    }
  }

  /** Decides with at most one login whether a refusal is final. */
  async #recover(probe: Send, message: string): Promise<void> {
    if (this.#hasWorked) await clock.sleep(confirmationDelayMs)
    if (this.isRenewable) await this.#renew()
    if (this.isRenewable || this.#hasWorked) {
      const {response} = await probe(await this.getCredentials())
      if (!response || !isFailedLogin(response)) return
    }
    this.#refusal = new LoginRefused(message)
  }

  /** Keeps the previous token if there is no new one. */
  async #renew(): Promise<void> {
    const previous = this.#credentials as Promise<Credentials>
    const next = this.fetchCredentials()
    this.#renewAt = Number.POSITIVE_INFINITY
    this.#credentials = next.catch(() => previous).then(this.#scheduleRenewal)
    await next
  }

  #scheduleRenewal = (credentials: Credentials): Credentials => {
    const expiresAt = readExpiry(credentials)
    const remainingMs = expiresAt - Date.now()
    // If a new token seems to have expired, the local clock may be wrong, so the broker decides.
    if (this.isRenewable && remainingMs > 0) this.#renewAt = expiresAt - Math.min(renewalMarginMs, remainingMs / 2)
    return credentials
  }
}

/** Returns the `exp` claim of a JWT (RFC 7519) in milliseconds since the epoch, or Infinity for other credentials. */
function readExpiry(credentials: Credentials): number {
  const [, payload = ''] = 'token' in credentials ? credentials.token.split('.') : []
  try {
    const {exp} = JSON.parse(Buffer.from(payload, 'base64url').toString())
    return typeof exp === 'number' ? exp * 1000 : Number.POSITIVE_INFINITY
  } catch {
    return Number.POSITIVE_INFINITY
  }
}
