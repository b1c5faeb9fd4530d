import {ConfigError, ConnectionRefused, TimedOut, TooLarge, ToolError} from '../../lib/errors.js'
import type {HttpProxy} from './options.js'

/** A request whose connection has failed. */
export interface Context {
  /** The URL of the endpoint, without user and password. */
  url: URL
  /** The URL and the proxy, for messages. */
  name: string
  proxy?: HttpProxy
  /** Whether the endpoint has answered before. */
  isKnown: boolean
  /** Whether the request may have been sent. */
  sent: boolean
  /** Whether the headers of an answer have arrived. */
  answered: boolean
  /** For messages, in milliseconds. */
  limits: {connectMs: number; idleMs: number; bytes: number}
}

type Explain = (context: Context, error: SocketError, code: string) => ToolError

interface SocketError extends Error {
  code?: string
  errors?: SocketError[]
  /** What is not HTTP. */
  data?: string
  host?: string
  cert?: {subjectaltname?: string; subject?: {CN?: string | string[]}}
}

/** The code of Node.js, OpenSSL or undici. For a host with several addresses, the code of the last one. */
export function findErrorCode(error: unknown): string | undefined {
  const {code, name, message, errors} = error as SocketError
  // When a handshake fails while writing, only the message has the reason.
  const reason = code === 'EPROTO' ? /SSL routines:[^:]*:([^:]+)/.exec(message)?.[1] : undefined
  if (reason) return `ERR_SSL_${reason.toUpperCase().replaceAll(' ', '_')}`
  if (name === 'HTTPParserError') return 'HPE_INVALID'
  return (code ?? errors?.findLast((each) => each.code)?.code)?.replace(/^UND_ERR_/, '')
}

/** Turns the error of a failed connection into a ToolError. Returns other errors unchanged. */
export function explainConnectionError(error: unknown, context: Context): unknown {
  const code = findErrorCode(error)
  if (!(error instanceof Error) || code === undefined) return error
  const {proxy, sent} = context
  const ofProxy = proxy && !sent && explainProxy(error, code, proxy, context)
  if (ofProxy) return ofProxy
  if (bugs.test(code)) return error
  const [, text] = table.find(([codes]) => codes.test(code)) ?? [undefined, lost]
  return text(context, error, code)
}

const bugs = /^(CLOSED|DESTROYED|INVALID_ARG|NOT_SUPPORTED|REQ_CONTENT_LENGTH_MISMATCH|ERR_INVALID|ERR_ASSERTION)/

const unavailable = (message: string, cause: Error) => new ToolError(message, 'unavailable', {cause})
const usualPort = ({protocol}: URL) => (protocol === 'https:' ? 15671 : 15672)

const nameOf = ({url, source}: HttpProxy) => `proxy ${url.origin} of ${source}`

export const proxyLoginError = (proxy: HttpProxy, options?: ErrorOptions): ConfigError =>
  new ConfigError(`The ${nameOf(proxy)} refused the user or password (407): give them in its URL.`, options)

/** Returns nothing when the proxy works and the broker behind it fails. */
function explainProxy(cause: Error, code: string, proxy: HttpProxy, {url, limits}: Context): ToolError | undefined {
  const name = nameOf(proxy)
  const [, status] = /^Proxy response \((\d+)\)/.exec(cause.message) ?? []
  if (status === '407') return proxyLoginError(proxy, {cause})
  if (status) return unavailable(`The ${name} answered ${status} to the request for ${url.host}.`, cause)
  if (code === 'PRX_TLS' || (code === 'ERR_TLS_CERT_ALTNAME_INVALID' && url.protocol === 'http:'))
    return new ConfigError(`The certificate of the ${name} is for another host.`, {cause})
  if (/^(CONNECT_TIMEOUT|HEADERS_TIMEOUT|ETIMEDOUT)$/.test(code)) {
    const message = `The ${name} made no connection to ${url.host} within ${limits.connectMs / 1000} seconds.`
    return new TimedOut('connect', message, {cause})
  }
  if (code === 'PRX_CONN')
    return unavailable(`The ${name} cannot be used for ${url.host}, since it closed the connection: check it.`, cause)
  if (/^(ENOTFOUND|EAI_|ECONNREFUSED|E[A-Z]+UNREACH|ECONNRESET|EPIPE|HPE_)/.test(code))
    return unavailable(`The ${name} cannot be used for ${url.host} (${code}): check it.`, cause)
  return undefined
}

const hasStopped = 'it answered before, so the broker or its plugin rabbitmq_management may have stopped: see its log.'

const refused: Explain = ({url, name, isKnown, proxy}, error) => {
  const question = `is the broker running, is its plugin rabbitmq_management enabled, and is this the management port (usually ${usualPort(url)})?`
  if (!isKnown && !proxy) return new ConnectionRefused(name, question, {cause: error})
  return unavailable(`${name} refused the connection: ${isKnown ? hasStopped : question}`, error)
}

const unknownHost: Explain = ({url, name}, error, code) =>
  unavailable(`The host ${url.hostname} of ${name} cannot be resolved (${code}): check its name.`, error)

const unreachable: Explain = ({name}, error, code) =>
  unavailable(`${name} cannot be reached (${code}): check the host, the network and any firewall.`, error)

const connectTimeout: Explain = ({name, limits}, cause) =>
  new TimedOut(
    'connect',
    `${name} did not accept a connection within ${limits.connectMs / 1000} seconds: check the host, the port and any firewall.`,
    {cause},
  )

const idleTimeout: Explain = ({name, limits}, cause) =>
  new TimedOut('idle', `${name} sent nothing for ${limits.idleMs / 1000} seconds.`, {cause})

const tooLarge: Explain = ({name, limits}, cause) =>
  new TooLarge(`${name} sent more than ${limits.bytes / 1e6} MB in one answer: ask for fewer columns or one vhost.`, {
    cause,
  })

const lost: Explain = ({url, name, isKnown, answered}, error, code) => {
  // The other codes of undici say no more than the sentence.
  const detail = /^E[A-Z]/.test(code) ? ` (${code})` : ''
  if (answered) return unavailable(`${name} broke off its answer${detail}.`, error)
  const hint =
    url.protocol === 'https:'
      ? 'is this the management port (usually 15671), and does it need a client certificate (--cert and --key)?'
      : 'is this the management port (usually 15672), and does it need https://?'
  return unavailable(`${name} closed the connection without an answer${detail}: ${isKnown ? hasStopped : hint}`, error)
}

const notHttp: Explain = (context, error, code) => {
  const {url, name, answered} = context
  if (answered) return lost(context, error, code)
  const start = error.data ?? ''
  if (start.startsWith('AMQP')) {
    return unavailable(
      `${name} is the AMQP port of the broker: use the management port (usually ${usualPort(url)}).`,
      error,
    )
  }
  // A TLS record: an alert (21) or a handshake (22) of version 3.x.
  if (['\x15\x03', '\x16\x03'].some((record) => start.startsWith(record))) return wantsTls(context, error, code)
  return unavailable(`${name} does not speak HTTP: is this the management port (usually ${usualPort(url)})?`, error)
}

const wantsTls: Explain = ({name}, error) =>
  unavailable(`${name} speaks TLS: try ${name.replace('http:', 'https:')}.`, error)

const wantsPlain: Explain = ({name}, error) =>
  unavailable(
    `${name} does not speak TLS: try ${name.replace('https:', 'http:')}, or the management port for TLS (usually 15671).`,
    error,
  )

const noCommonTls: Explain = ({name}, error, code) =>
  unavailable(`${name} and this tool share no TLS version or cipher (${code}).`, error)

const untrusted: Explain = ({name}, cause, code) =>
  new ConfigError(
    `The certificate of ${name} is not trusted (${code}): give the CA that signed it with --cacert, or accept any certificate with --insecure.`,
    {cause},
  )

const outdated: Explain = ({name}, cause, code) =>
  new ConfigError(
    `The certificate of ${name} ${code === 'CERT_HAS_EXPIRED' ? 'has expired' : 'is not valid yet'}: renew it, or check the clock of this host.`,
    {cause},
  )

const revoked: Explain = ({name}, cause) => new ConfigError(`The certificate of ${name} is revoked.`, {cause})

const misnamed: Explain = ({url, name}, error) => {
  const names = error.cert?.subjectaltname || `CN:${error.cert?.subject?.CN ?? 'none'}`
  return new ConfigError(
    `The certificate of ${name} is not for ${error.host ?? url.hostname} but for ${names}: connect to one of those names.`,
    {cause: error},
  )
}

const clientCertificate: Explain = ({name}, cause, code) =>
  new ConfigError(`${name} asks for a client certificate that it trusts (${code}): give one with --cert and --key.`, {
    cause,
  })

/** undici's code is for the bytes received, the code of zlib for the decompressed ones. */
export const tooLargeCodes = /^(RES_EXCEEDED_MAX_SIZE|ERR_BUFFER_TOO_LARGE)$/

/** The first match counts. All other codes are explained by `lost`. */
const table: ReadonlyArray<readonly [codes: RegExp, explain: Explain]> = [
  [/^ECONNREFUSED$/, refused],
  [/^(ENOTFOUND|EAI_)/, unknownHost],
  [/^(EHOSTUNREACH|ENETUNREACH|EHOSTDOWN|ENETDOWN|EADDRNOTAVAIL|EACCES|EPERM|EINVAL)$/, unreachable],
  [/^(CONNECT_TIMEOUT|ETIMEDOUT)$/, connectTimeout],
  [/^(HEADERS|BODY)_TIMEOUT$/, idleTimeout],
  [tooLargeCodes, tooLarge],
  [/^HPE_/, notHttp],
  [/^(ERR_SSL_WRONG_VERSION_NUMBER|ERR_SSL_PACKET_LENGTH_TOO_LONG|ERR_SSL_HTTP_REQUEST|EPROTO)$/, wantsPlain],
  [/^ERR_TLS_CERT_ALTNAME_INVALID$/, misnamed],
  [/^(CERT_HAS_EXPIRED|CERT_NOT_YET_VALID)$/, outdated],
  [/^CERT_REVOKED$/, revoked],
  [
    /ALERT_(CERTIFICATE_REQUIRED|BAD_CERTIFICATE|CERTIFICATE_UNKNOWN|CERTIFICATE_EXPIRED|CERTIFICATE_REVOKED|UNKNOWN_CA|UNSUPPORTED_CERTIFICATE|ACCESS_DENIED|HANDSHAKE_FAILURE)/,
    clientCertificate,
  ],
  [/^ERR_SSL_(UNSUPPORTED_PROTOCOL|NO_|TLSV1_ALERT_PROTOCOL_VERSION)/, noCommonTls],
  [/CERT|SELF_SIGNED|UNABLE_TO_|^INVALID_CA|^INVALID_PURPOSE|^HOSTNAME_MISMATCH|PATH_LENGTH/, untrusted],
]
