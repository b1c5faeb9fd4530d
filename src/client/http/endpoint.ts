import {hostname} from 'node:os'

import type {Dispatcher} from 'undici'
import {clock} from '../../lib/clock.js'
import {TimedOut} from '../../lib/errors.js'
import {authorizationHeader, describeLogin} from './auth.js'
import {explainConnectionError, findErrorCode, proxyLoginError, tooLargeCodes} from './connection_errors.js'
import {Deadline, subtractElapsed, type Time} from './deadline.js'
import type {ClientHooks, Login, Target} from './options.js'
import {isLoopback} from './options.js'
import {type Answer, isFromStoppingNode, toError} from './response.js'
import {type Progress, roundTrip} from './round_trip.js'
import {connect} from './transport.js'

export interface Limits {
  /** The largest number of connections to one endpoint. */
  sockets: number
  /** The longest time to connect. */
  connectMs: number
  /** The longest time between two bytes of an answer. */
  idleMs: number
  /** The largest answer. */
  bytes: number
}

/** Parsed JSON takes several times the memory of its text, hence the limit of 100 MB. */
export const usualLimits: Limits = {sockets: 8, connectMs: 10_000, idleMs: 60_000, bytes: 100_000_000}

export interface Request {
  method: 'GET' | 'PUT' | 'POST' | 'DELETE'
  /** Encoded, without the prefix of the URL. */
  path: string
  /** In addition to the headers that every request has. */
  headers?: Record<string, string>
  /** JSON. */
  body?: string | undefined
}

/** What came of sending a request to one endpoint. */
export type Attempt = {answer: Answer; error?: undefined} | Unanswered

export interface Unanswered {
  answer?: undefined
  /** A ToolError, or the error of a bug in rmqctl. */
  error: unknown
  /** Whether the answer exceeded the limit. Another endpoint would give the same answer. */
  isTooLarge: boolean
  /** Whether the endpoint may have received part of the request. */
  sent: boolean
}

/** One address of the management API, and the connections to it. */
export class Endpoint {
  /** Without user and password. */
  readonly url: string
  readonly target: Target
  readonly #limits: Limits
  readonly #hooks: ClientHooks
  readonly #prefix: string
  hasAnswered = false
  /** The URL and the proxy, for messages. */
  readonly #name: string
  /** Probes that reached the broker unaltered. */
  readonly #unalteredPaths = new Set<string>()
  #server: Promise<Dispatcher> | undefined
  #passphrase: string | undefined
  #login: Login | undefined

  constructor(target: Target, limits: Limits, hooks: ClientHooks) {
    const {url, proxy} = target
    this.target = target
    this.#limits = limits
    this.#hooks = hooks
    this.#prefix = url.pathname === '/' ? '' : url.pathname
    this.url = `${url.origin}${this.#prefix}`
    this.#name = proxy ? `${this.url} (through the proxy ${proxy.url.origin})` : this.url
  }

  /** The whole URL of a request. */
  urlOf({path}: Request): string {
    return `${this.target.url.origin}${this.#pathOf(path)}`
  }

  #pathOf(path: string): string {
    return `${this.#prefix}${this.target.standsForApi ? path.replace(/^\/api/, '') : path}`
  }

  get hasPrefix(): boolean {
    return this.#prefix !== ''
  }

  /**
   * Obtains the login. This comes before the request, so that typing a password does not count as time to answer.
   * @param login replaces the login of the endpoint
   * @throws ToolError when there is no login
   */
  async prepareLogin(login?: Login): Promise<Login> {
    const {tls} = this.target
    this.#passphrase ??= await tls.unlock?.()
    if (login) return login
    this.#login ??= await this.target.login()
    return this.#login
  }

  /** Whether others can read the requests on their way through the network. */
  get isOpen(): boolean {
    const {protocol, hostname: host} = this.target.url
    return protocol === 'http:' && !isLoopback(host) && host !== hostname().toLowerCase()
  }

  /** Sends a request once. If a gateway alters its path, a change is not sent and an answer is not trusted. */
  async send(request: Request, time: Time | undefined, login: Login): Promise<Attempt> {
    // Gateways alter only encoded slashes and percent signs.
    if (!/%2(F|52F)/.test(request.path)) return this.#sendOnce(request, time, login)
    const start = clock.now()
    if (request.method !== 'GET') {
      return (
        (await this.findAlteredPath(request, time, login)) ??
        this.#sendOnce(request, subtractElapsed(start, time), login)
      )
    }
    const attempt = await this.#sendOnce(request, time, login)
    if (!attempt.answer || attempt.answer.isDirect) return attempt
    return (await this.findAlteredPath(request, subtractElapsed(start, time), login)) ?? attempt
  }

  /**
   * Finds out whether a gateway alters the path of a request. Each kind of path is checked once.
   * @returns why the request cannot be sent, or nothing if it can
   */
  async findAlteredPath(request: Request, time: Time | undefined, login: Login): Promise<Attempt | undefined> {
    const {alteredPathError, blockedPathError, explainStrangeAnswer, findProbes, judgeProbe} = await import(
      './encoded_slashes.js'
    )
    const start = clock.now()
    const ask = (probe: Request) => this.#sendOnce(probe, subtractElapsed(start, time), login)
    for (const probe of findProbes(request)) {
      if (this.#unalteredPaths.has(probe.path)) continue
      const attempt = await ask(probe)
      if (!attempt.answer) return {...attempt, sent: false}
      if (isFromStoppingNode(attempt.answer) || attempt.answer.status === 403) {
        const meaning = await explainStrangeAnswer(probe, async (other) => (await ask(other)).answer)
        if (meaning === 'stopping') return attempt
        if (meaning === 'blocked')
          return {error: blockedPathError(this.#name, probe, attempt.answer), isTooLarge: false, sent: false}
        this.#unalteredPaths.add(probe.path)
        continue
      }
      const verdict = judgeProbe(probe, attempt.answer)
      if (verdict === 'refused') return attempt
      const error = verdict === 'altered' ? alteredPathError(this.#name) : toError(probe, attempt.answer)
      if (verdict !== 'kept') return {error, isTooLarge: false, sent: false}
      this.#unalteredPaths.add(probe.path)
    }
    return undefined
  }

  #sendOnce(request: Request, time: Time | undefined, login: Login): Promise<Attempt> {
    const send = () => this.#try(request, time, login)
    const description = `Waiting for ${this.#name} to answer ${request.method} ${request.path.replace(/\?.*/, '')}`
    return this.#hooks.onRequest?.(description, send) ?? send()
  }

  async #try(request: Request, time: Time | undefined, login: Login): Promise<Attempt> {
    const start = clock.now()
    const deadline = new Deadline(time)
    const progress = {sent: false, answered: false}
    const isKnown = this.hasAnswered
    let outcome: string | number = 'failed'
    try {
      const answer = await this.#exchange(request, login, deadline, {
        sent: () => {
          progress.sent = true
          // No other endpoint will get this change, so this one may use all the time.
          if (request.method !== 'GET') deadline.extend()
        },
        answered: () => {
          progress.answered = true
          this.hasAnswered = true
          deadline.extend()
        },
      })
      outcome = answer.status
      const {proxy} = this.target
      if (answer.status === 407 && proxy) return {error: proxyLoginError(proxy), isTooLarge: false, sent: false}
      return {answer}
    } catch (thrown) {
      const isLate = deadline.isOver
      const code = isLate ? undefined : findErrorCode(thrown)
      outcome = isLate ? 'timeout' : (code ?? outcome)
      const error = isLate
        ? new TimedOut('deadline', `${this.#name} did not answer within ${seconds(deadline.limit)}.`)
        : explainConnectionError(thrown, {...this.target, name: this.#name, limits: this.#limits, isKnown, ...progress})
      return {error, isTooLarge: code !== undefined && tooLargeCodes.test(code), sent: progress.sent}
    } finally {
      deadline.stop()
      this.#hooks.onResponse?.(
        `${request.method} ${this.url}${request.path} ${outcome} ${Math.round(clock.now() - start)} ms`,
      )
    }
  }

  /** Closes the connections, and fails the requests in flight. */
  async close(): Promise<void> {
    const server = this.#server
    this.#server = undefined
    await (await server)?.destroy()
  }

  async #exchange(
    {method, path, headers, body}: Request,
    login: Login,
    deadline: Deadline,
    progress: Progress,
  ): Promise<Answer> {
    this.#server ??= this.#connect()
    const request = {
      origin: this.target.url.origin,
      method,
      path: this.#pathOf(path),
      headers: {
        ...headers,
        authorization: authorizationHeader(login),
        accept: '*/*',
        // On the same machine, compression takes longer than it saves.
        ...(method === 'GET' && !isLoopback(this.target.url.hostname) && {'accept-encoding': 'gzip'}),
        ...(body !== undefined && {'content-type': 'application/json'}),
      },
      body: body ?? null,
      // The time of the request is its only limit, if it has one.
      ...(deadline.limit > 0 && {headersTimeout: 0, bodyTimeout: 0}),
    }
    const {status, header, bytes, isDirect} = await roundTrip(await this.#server, request, progress, deadline)
    const contentType = header('content-type')
    const whole = await this.#decompress(bytes, header('content-encoding'))
    // RabbitMQ prints Erlang terms in Latin-1, without naming the character set.
    const text = whole.toString(/^text\/plain$/i.test(contentType) ? 'latin1' : 'utf8')
    return {
      url: this.url,
      name: this.#name,
      get identity() {
        return describeLogin(login)
      },
      status,
      contentType,
      text,
      header,
      isDirect,
    }
  }

  async #decompress(bytes: Buffer, encoding: string): Promise<Buffer> {
    if (!/^(x-)?gzip$/i.test(encoding)) return bytes
    const {gunzip} = await import('./gunzip.js')
    return gunzip(bytes, this.#limits.bytes)
  }

  async #connect(): Promise<Dispatcher> {
    const {url, proxy, tls} = this.target
    const {unlock, ...options} = tls
    const passphrase = this.#passphrase !== undefined && {passphrase: this.#passphrase}
    const server = {url, tls: {...options, ...passphrase}, ...this.#limits}
    return proxy ? (await import('./proxied.js')).connectThroughProxy(server, proxy) : connect(server)
  }
}

function seconds(ms: number): string {
  const number = Math.round(ms / 100) / 10
  return number === 1 ? '1 second' : `${number} seconds`
}
