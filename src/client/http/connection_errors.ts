import {ConfigError, ConnectionRefused, type Explanation, TimedOut, TooLarge, ToolError} from '../../lib/errors.js'
import type {ConnectionLimits, HttpProxy} from './options.js'
import {describeUnreadableStore} from './secure_context.js'

/** The state of a request at the time its connection failed. */
export interface ConnectionErrorContext {
  /** The URL of the endpoint, without userinfo. */
  url: URL
  /** The URL and any proxy, as shown in messages. */
  label: string
  proxy?: HttpProxy
  /** Whether the endpoint has responded to an earlier request. */
  hasRespondedBefore: boolean
  /** Whether the request may have been sent. */
  wasSent: boolean
  /** Whether the response headers have arrived. */
  hasHeaders: boolean
  /** The limits in effect, which error messages quote. */
  limits: Omit<ConnectionLimits, 'maxSockets'>
}

type ErrorTranslator = (context: ConnectionErrorContext, error: SocketError, code: string) => ToolError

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
 * Translates a connection error into a ToolError with advice for the user: TimedOut (75) for a timeout, ConfigError
 * (78) for a certificate or proxy authentication problem, and exit code 69 otherwise. Errors without a code and
 * programming errors are returned unchanged.
 */
export function translateConnectionError(error: unknown, context: ConnectionErrorContext): unknown {
  const code = findErrorCode(error)
  if (!(error instanceof Error) || code === undefined) return error
  const {proxy, wasSent} = context
  const proxyError = proxy && !wasSent && translateProxyError(error, code, proxy, context)
  if (proxyError) return proxyError
  if (internalErrorCodes.test(code)) return error
  const [, translate] = translators.find(([codes]) => codes.test(code)) ?? [undefined, connectionLostError]
  return translate(context, error, code)
}

const internalErrorCodes =
  /^(CLOSED|DESTROYED|INVALID_ARG|NOT_SUPPORTED|REQ_CONTENT_LENGTH_MISMATCH|ERR_INVALID|ERR_ASSERTION)/

const unavailableError = (message: string | Explanation, cause: Error) => new ToolError(message, 'unavailable', {cause})
const defaultPort = ({protocol}: URL) => (protocol === 'https:' ? 15671 : 15672)

const describeProxy = ({url, source}: HttpProxy) => `proxy ${url.origin} of ${source}`

/** Creates the error for a 407 response from a forward proxy. */
export const proxyAuthError = (proxy: HttpProxy, options?: ErrorOptions): ConfigError =>
  new ConfigError(
    {summary: `The ${describeProxy(proxy)} rejected the credentials (407)`, detail: 'include them in the proxy URL.'},
    options,
  )

/** Returns `undefined` if the failure is in the broker behind the proxy rather than in the proxy. */
function translateProxyError(
  cause: Error,
  code: string,
  proxy: HttpProxy,
  {url, limits}: ConnectionErrorContext,
): ToolError | undefined {
  const proxyLabel = describeProxy(proxy)
  const [, status] = /^Proxy response \((\d+)\)/.exec(cause.message) ?? []
  if (status === '407') return proxyAuthError(proxy, {cause})
  if (status) return unavailableError(`The ${proxyLabel} returned ${status} for the request for ${url.host}.`, cause)
  if (code === 'PRX_TLS' || (code === 'ERR_TLS_CERT_ALTNAME_INVALID' && url.protocol === 'http:'))
    return new ConfigError(`The certificate of the ${proxyLabel} is for another host.`, {cause})
  if (/^(CONNECT_TIMEOUT|HEADERS_TIMEOUT|ETIMEDOUT)$/.test(code)) {
    const message = `The ${proxyLabel} did not connect to ${url.host} within ${limits.connectMs / 1000} seconds.`
    return new TimedOut('connect', message, {cause})
  }
  if (!/^(PRX_CONN$|ENOTFOUND|EAI_|ECONNREFUSED|E[A-Z]+UNREACH|ECONNRESET|EPIPE|HPE_)/.test(code)) return undefined
  const reason = code === 'PRX_CONN' ? ', because it closed the connection' : ` (${code})`
  return unavailableError(
    {
      summary: `The ${proxyLabel} cannot be used for ${url.host}${reason}`,
      detail: 'check --proxy, HTTP_PROXY and HTTPS_PROXY.',
    },
    cause,
  )
}

const stoppedHint =
  'it responded earlier, so the broker or the rabbitmq_management plugin may have stopped: see its log.'

const connectionRefusedError: ErrorTranslator = ({url, label, hasRespondedBefore, proxy}, error) => {
  const hint = `is the broker running, is the rabbitmq_management plugin enabled, and is this the management port (usually ${defaultPort(url)})?`
  if (!hasRespondedBefore && !proxy) return new ConnectionRefused(label, hint, {cause: error})
  return unavailableError(
    {summary: `${label} refused the connection`, detail: hasRespondedBefore ? stoppedHint : hint},
    error,
  )
}

const unknownHostError: ErrorTranslator = ({url, label}, error, code) =>
  unavailableError(
    {summary: `The host ${url.hostname} of ${label} cannot be resolved (${code})`, detail: 'check the host name.'},
    error,
  )

const unreachableError: ErrorTranslator = ({label}, error, code) =>
  unavailableError(
    {summary: `${label} cannot be reached (${code})`, detail: 'check the host, the network and any firewall.'},
    error,
  )

const connectTimeoutError: ErrorTranslator = ({label, limits}, cause) =>
  new TimedOut(
    'connect',
    {
      summary: `${label} did not accept a connection within ${limits.connectMs / 1000} seconds`,
      detail: 'check the host, the port and any firewall.',
    },
    {cause},
  )

const idleTimeoutError: ErrorTranslator = ({label, limits}, cause) =>
  new TimedOut('idle', `${label} sent nothing for ${limits.idleMs / 1000} seconds.`, {cause})

const tooLargeError: ErrorTranslator = ({label, limits}, cause) =>
  new TooLarge(
    {
      summary: `${label} sent more than ${limits.maxResponseBytes / 1e6} MB in one response`,
      detail: 'request fewer columns or one vhost.',
    },
    {cause},
  )

const connectionLostError: ErrorTranslator = ({url, label, hasRespondedBefore, hasHeaders}, error, code) => {
  // Only system error codes add information; undici's codes would repeat the message.
  const detail = /^E[A-Z]/.test(code) ? ` (${code})` : ''
  if (hasHeaders) return unavailableError(`${label} sent an incomplete response${detail}.`, error)
  const hint =
    url.protocol === 'https:'
      ? 'is this the management port (usually 15671), and does it need a client certificate (--cert and --key)?'
      : 'is this the management port (usually 15672), and does it need https://?'
  return unavailableError(
    {
      summary: `${label} closed the connection without a response${detail}`,
      detail: hasRespondedBefore ? stoppedHint : hint,
    },
    error,
  )
}

const notHttpError: ErrorTranslator = (context, error, code) => {
  const {url, label, hasHeaders} = context
  if (hasHeaders) return connectionLostError(context, error, code)
  const data = error.data ?? ''
  if (data.startsWith('AMQP')) {
    return unavailableError(
      {
        summary: `${label} is the AMQP port of the broker`,
        detail: `use the management port (usually ${defaultPort(url)}).`,
      },
      error,
    )
  }
  // A TLS record header: alert (21) or handshake (22), protocol version 3.x.
  if (['\x15\x03', '\x16\x03'].some((record) => data.startsWith(record))) return tlsRequiredError(context, error, code)
  return unavailableError(
    {
      summary: `${label} did not respond with HTTP`,
      detail: `is this the management port (usually ${defaultPort(url)})?`,
    },
    error,
  )
}

const tlsRequiredError: ErrorTranslator = ({label}, error) =>
  unavailableError({summary: `${label} requires TLS`, detail: `try ${label.replace('http:', 'https:')}.`}, error)

const tlsUnsupportedError: ErrorTranslator = ({label}, error) =>
  unavailableError(
    {
      summary: `${label} does not support TLS`,
      detail: `try ${label.replace('https:', 'http:')}, or the management port for TLS (usually 15671).`,
    },
    error,
  )

const tlsNegotiationError: ErrorTranslator = ({label}, error, code) =>
  unavailableError(`${label} and rmqctl share no TLS version or cipher (${code}).`, error)

const untrustedCertificateError: ErrorTranslator = ({label}, cause, code) =>
  new ConfigError(
    {
      summary: `The certificate of ${label} is not trusted (${code})`,
      detail: `specify its CA with --cacert, or skip verification with --insecure${describeUnreadableStore()}.`,
    },
    {cause},
  )

const certificateValidityError: ErrorTranslator = ({label}, cause, code) =>
  new ConfigError(
    {
      summary: `The certificate of ${label} ${code === 'CERT_HAS_EXPIRED' ? 'has expired' : 'is not valid yet'}`,
      detail: 'renew it, or check the clock of this host.',
    },
    {cause},
  )

const revokedCertificateError: ErrorTranslator = ({label}, cause) =>
  new ConfigError(`The certificate of ${label} is revoked.`, {cause})

const hostnameMismatchError: ErrorTranslator = ({url, label}, error) => {
  const names = error.cert?.subjectaltname || `CN:${error.cert?.subject?.CN ?? 'none'}`
  return new ConfigError(
    {
      summary: `The certificate of ${label} is not for ${error.host ?? url.hostname} but for ${names}`,
      detail: 'connect to one of those names.',
    },
    {cause: error},
  )
}

const clientCertificateError: ErrorTranslator = ({label}, cause, code) =>
  new ConfigError(
    {summary: `${label} requires a trusted client certificate (${code})`, detail: 'specify one with --cert and --key.'},
    {
      cause,
    },
  )

/** Error codes for an oversized response: undici's for the received size, and zlib's for the decompressed size. */
export const tooLargeCodes = /^(RES_EXCEEDED_MAX_SIZE|ERR_BUFFER_TOO_LARGE)$/

/** The first match wins. Any other code is handled by `connectionLostError`. */
const translators: ReadonlyArray<readonly [codes: RegExp, explain: ErrorTranslator]> = [
  [/^ECONNREFUSED$/, connectionRefusedError],
  [/^(ENOTFOUND|EAI_)/, unknownHostError],
  [/^(EHOSTUNREACH|ENETUNREACH|EHOSTDOWN|ENETDOWN|EADDRNOTAVAIL|EACCES|EPERM|EINVAL)$/, unreachableError],
  [/^(CONNECT_TIMEOUT|ETIMEDOUT)$/, connectTimeoutError],
  [/^(HEADERS|BODY)_TIMEOUT$/, idleTimeoutError],
  [tooLargeCodes, tooLargeError],
  [/^HPE_/, notHttpError],
  [/^(ERR_SSL_WRONG_VERSION_NUMBER|ERR_SSL_PACKET_LENGTH_TOO_LONG|ERR_SSL_HTTP_REQUEST|EPROTO)$/, tlsUnsupportedError],
  [/^ERR_TLS_CERT_ALTNAME_INVALID$/, hostnameMismatchError],
  [/^(CERT_HAS_EXPIRED|CERT_NOT_YET_VALID)$/, certificateValidityError],
  [/^CERT_REVOKED$/, revokedCertificateError],
  [
    /ALERT_(CERTIFICATE_REQUIRED|BAD_CERTIFICATE|CERTIFICATE_UNKNOWN|CERTIFICATE_EXPIRED|CERTIFICATE_REVOKED|UNKNOWN_CA|UNSUPPORTED_CERTIFICATE|ACCESS_DENIED|HANDSHAKE_FAILURE)/,
    clientCertificateError,
  ],
  [/^ERR_SSL_(UNSUPPORTED_PROTOCOL|NO_|TLSV1_ALERT_PROTOCOL_VERSION)/, tlsNegotiationError],
  [
    /CERT|SELF_SIGNED|UNABLE_TO_|^INVALID_CA|^INVALID_PURPOSE|^HOSTNAME_MISMATCH|PATH_LENGTH/,
    untrustedCertificateError,
  ],
]
