import {ConfigError, ConnectionRefused, TimedOut, TooLarge, ToolError} from '../../lib/errors.ts'
import {pluralize, toClause} from '../../lib/text.ts'
import type {ConnectionLimits, ForwardProxy, Tunnel} from './options.ts'

/** The state of a request at the time its connection failed. */
export interface ConnectionErrorContext {
  /** The URL of the endpoint, without userinfo. */
  url: URL
  /** The URL and any proxy, as shown in messages. */
  label: string
  proxy?: ForwardProxy
  tunnel?: Tunnel
  /** The failure that the tunnel has reported during the request. */
  tunnelFailure?: string | undefined
  /** The method and path of the request, such as `GET /api/queues`. */
  requestLine?: string
  hasRespondedBefore: boolean
  /** Whether the request may have been sent. */
  wasSent: boolean
  hasHeaders: boolean
  /** The limits in effect, which error messages quote. */
  limits: Omit<ConnectionLimits, 'maxSockets'>
}

interface SocketError extends Error {
  code?: string
  errors?: SocketError[]
  /** The received data that could not be parsed as HTTP. */
  data?: string
  host?: string
  cert?: {subjectaltname?: string; subject?: {CN?: string | string[]}}
}

/**
 * Returns the Node.js, OpenSSL or undici error code, without the `UND_ERR_` prefix, or `undefined` if there is none.
 * For a host with several addresses, returns the code of the last one.
 */
export function findErrorCode(error: unknown): string | undefined {
  const {code, name, message, errors} = error as SocketError
  // If a TLS handshake fails during a write, the reason appears only in the message.
  const reason = code === 'EPROTO' ? /SSL routines:[^:]*:([^:]+)/.exec(message)?.[1] : undefined
  if (reason) return `ERR_SSL_${reason.toUpperCase().replaceAll(' ', '_')}`
  if (name === 'HTTPParserError') return 'HPE_INVALID'
  return (code ?? errors?.findLast((inner) => inner.code)?.code)?.replace(/^UND_ERR_/, '')
}

/**
 * Translates a connection error into TimedOut (75), ConfigError (78) for a certificate or proxy authentication problem,
 * or another ToolError (69). Errors without a code and programming errors are returned unchanged.
 */
export function translateConnectionError(error: unknown, context: ConnectionErrorContext): unknown {
  const code = findErrorCode(error)
  if (!(error instanceof Error) || code === undefined) return error
  const {proxy, wasSent} = context
  const proxyError = proxy && !wasSent && translateProxyError(error, code, proxy, context)
  if (proxyError) return proxyError
  if (internalErrorCodes.test(code)) return error
  return (
    translateNetworkError(error, code, context) ??
    translateTlsError(error, code, context) ??
    connectionLostError(error, code, context)
  )
}

const internalErrorCodes =
  /^(CLOSED|DESTROYED|INVALID_ARG|NOT_SUPPORTED|REQ_CONTENT_LENGTH_MISMATCH|ERR_INVALID|ERR_ASSERTION)/

const unavailableError = (cause: Error, summary: string, detail?: string) =>
  new ToolError({summary, detail}, 'unavailable', {cause})

const configError = (cause: Error, summary: string, detail?: string) => new ConfigError({summary, detail}, {cause})
const defaultPort = ({protocol}: URL) => (protocol === 'https:' ? 15671 : 15672)

const describeProxy = ({url, source}: ForwardProxy) => `proxy ${url.origin} of ${source}`

/** Creates the error for a 407 response from a forward proxy. */
export const proxyAuthError = (proxy: ForwardProxy, options?: ErrorOptions): ConfigError =>
  new ConfigError(
    {summary: `The ${describeProxy(proxy)} rejected the credentials (407)`, detail: 'include them in the proxy URL.'},
    options,
  )

/** Returns `undefined` if the error does not show that the proxy is the cause. */
function translateProxyError(
  cause: Error,
  code: string,
  proxy: ForwardProxy,
  {url, limits}: ConnectionErrorContext,
): ToolError | undefined {
  const proxyLabel = describeProxy(proxy)
  const [, status] = /^Proxy response \((\d+)\)/.exec(cause.message) ?? []
  if (status === '407') return proxyAuthError(proxy, {cause})
  if (status) return unavailableError(cause, `The ${proxyLabel} returned ${status} for the request for ${url.host}`)
  if (code === 'PRX_TLS' || (code === 'ERR_TLS_CERT_ALTNAME_INVALID' && url.protocol === 'http:'))
    return configError(cause, `The certificate of the ${proxyLabel} is for another host`)
  if (/^(CONNECT_TIMEOUT|HEADERS_TIMEOUT|ETIMEDOUT)$/.test(code)) {
    const message = `The ${proxyLabel} did not connect to ${url.host} within ${pluralize(limits.connectMs / 1000, 'second')}.`
    return new TimedOut('connect', message, {cause})
  }
  if (!/^(PRX_CONN$|ENOTFOUND|EAI_|ECONNREFUSED|E[A-Z]+UNREACH|ECONNRESET|EPIPE|HPE_)/.test(code)) return undefined
  const reason = code === 'PRX_CONN' ? ', because it closed the connection' : ` (${code})`
  const summary = `The ${proxyLabel} cannot be used for ${url.host}${reason}`
  return unavailableError(cause, summary, 'check --proxy, HTTP_PROXY and HTTPS_PROXY.')
}

/** Docker accepts connections to a published port at once, and closes them until the broker listens. */
const bootingHint = 'if the broker is still booting, wait for it with await_startup.'

const stoppedHint =
  'it responded earlier, so the broker or the rabbitmq_management plugin may have stopped: see its log.'

/** Error codes for an oversized response: undici's for the received size, and zlib's for the decompressed size. */
const tooLargeCodes = /^(RES_EXCEEDED_MAX_SIZE|ERR_BUFFER_TOO_LARGE)$/

function translateNetworkError(cause: SocketError, code: string, context: ConnectionErrorContext) {
  const {url, label, limits, hasRespondedBefore} = context
  if (code === 'ECONNREFUSED') {
    const hint = `${bootingHint} Otherwise, is the broker running, is the rabbitmq_management plugin enabled, and is this the management port (usually ${defaultPort(url)})?`
    if (!hasRespondedBefore && !context.proxy) return new ConnectionRefused(label, hint, {cause})
    return unavailableError(cause, `${label} refused the connection`, hasRespondedBefore ? stoppedHint : hint)
  }
  if (/^(ENOTFOUND|EAI_)/.test(code)) {
    const summary = `The host ${url.hostname} of ${label} cannot be resolved (${code})`
    return unavailableError(cause, summary, 'check the host name.')
  }
  if (/^(EHOSTUNREACH|ENETUNREACH|EHOSTDOWN|ENETDOWN|EADDRNOTAVAIL|EACCES|EPERM|EINVAL)$/.test(code)) {
    const summary = `${label} cannot be reached (${code})`
    return unavailableError(cause, summary, 'check the host, the network and any firewall.')
  }
  if (/^(CONNECT_TIMEOUT|ETIMEDOUT)$/.test(code)) {
    const summary = `${label} did not accept a connection within ${pluralize(limits.connectMs / 1000, 'second')}`
    return new TimedOut('connect', {summary, detail: 'check the host, the port and any firewall.'}, {cause})
  }
  if (/^(HEADERS|BODY)_TIMEOUT$/.test(code))
    return new TimedOut('idle', `${label} sent nothing for ${pluralize(limits.idleMs / 1000, 'second')}.`, {cause})
  if (tooLargeCodes.test(code)) {
    const summary = `${label} sent more than ${limits.maxResponseBytes / 1e6} MB in response to ${context.requestLine ?? 'a request'}`
    return new TooLarge({summary}, {cause})
  }
  return code.startsWith('HPE_') && !context.hasHeaders ? notHttpError(cause, context) : undefined
}

function notHttpError(cause: SocketError, {url, label}: ConnectionErrorContext): ToolError {
  const data = cause.data ?? ''
  const port = `the management port (usually ${defaultPort(url)})`
  if (data.startsWith('AMQP')) return unavailableError(cause, `${label} is the AMQP port of the broker`, `use ${port}.`)
  // A TLS record header: alert (21) or handshake (22), protocol version 3.x.
  if (['\x15\x03', '\x16\x03'].some((record) => data.startsWith(record)))
    return unavailableError(cause, `${label} requires TLS`, `try ${label.replace('http:', 'https:')}.`)
  return unavailableError(cause, `${label} did not respond with HTTP`, `is this ${port}?`)
}

const clientCertificateCodes =
  /ALERT_(CERTIFICATE_REQUIRED|BAD_CERTIFICATE|CERTIFICATE_UNKNOWN|CERTIFICATE_EXPIRED|CERTIFICATE_REVOKED|UNKNOWN_CA|UNSUPPORTED_CERTIFICATE|ACCESS_DENIED|HANDSHAKE_FAILURE)/

/** The order of the tests matters: the last pattern also matches most of the other codes. */
function translateTlsError(cause: SocketError, code: string, {url, label}: ConnectionErrorContext) {
  const certificate = `The certificate of ${label}`
  if (/^(ERR_SSL_WRONG_VERSION_NUMBER|ERR_SSL_PACKET_LENGTH_TOO_LONG|ERR_SSL_HTTP_REQUEST|EPROTO)$/.test(code)) {
    const hint = `try ${label.replace('https:', 'http:')}, or the management port for TLS (usually 15671).`
    return unavailableError(cause, `${label} does not support TLS`, hint)
  }
  if (code === 'ERR_TLS_CERT_ALTNAME_INVALID') {
    const names = cause.cert?.subjectaltname || `CN:${cause.cert?.subject?.CN ?? 'none'}`
    const summary = `${certificate} is not for ${cause.host ?? url.hostname} but for ${names}`
    return configError(cause, summary, 'connect to one of those names, or specify it with --tls-server-name.')
  }
  const validityHint = 'renew it, or check the clock of this host.'
  if (code === 'CERT_HAS_EXPIRED') return configError(cause, `${certificate} has expired`, validityHint)
  if (code === 'CERT_NOT_YET_VALID') return configError(cause, `${certificate} is not valid yet`, validityHint)
  if (code === 'CERT_REVOKED') return configError(cause, `${certificate} is revoked`)
  if (clientCertificateCodes.test(code)) {
    const summary = `${label} requires a trusted client certificate (${code})`
    return configError(cause, summary, 'specify one with --cert and --key.')
  }
  if (/^ERR_SSL_(UNSUPPORTED_PROTOCOL|NO_|TLSV1_ALERT_PROTOCOL_VERSION)/.test(code))
    return unavailableError(cause, `${label} and rmqctl share no TLS version or cipher (${code})`)
  if (/CERT|SELF_SIGNED|UNABLE_TO_|^INVALID_CA|^INVALID_PURPOSE|^HOSTNAME_MISMATCH|PATH_LENGTH/.test(code)) {
    const hint = 'specify its CA with --cacert, or skip verification with --insecure.'
    return configError(cause, `${certificate} is not trusted (${code})`, hint)
  }
  return undefined
}

function connectionLostError(cause: Error, code: string, context: ConnectionErrorContext): ToolError {
  const {url, label, hasRespondedBefore, hasHeaders, tunnel, tunnelFailure} = context
  // Only system error codes add information; undici's codes would repeat the message.
  const suffix = /^E[A-Z]/.test(code) ? ` (${code})` : ''
  if (hasHeaders) return unavailableError(cause, `${label} sent an incomplete response${suffix}`)
  const summary = `${label} closed the connection without a response${suffix}`
  if (tunnelFailure) return unavailableError(cause, summary, `${toClause(tunnelFailure)}.`)
  if (tunnel && hasRespondedBefore)
    return unavailableError(cause, summary, 'the tunnel or the broker may have stopped.')
  const requirement = url.protocol === 'https:' ? 'a client certificate (--cert and --key)' : 'https://'
  const hint = `${bootingHint} Otherwise, is this the management port (usually ${defaultPort(url)}), and does it need ${requirement}?`
  return unavailableError(cause, summary, hasRespondedBefore ? stoppedHint : hint)
}
