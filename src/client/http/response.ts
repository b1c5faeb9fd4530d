import {mapValues} from '../../lib/collections.ts'
import {type Denial, type Explanation, HttpError, StatisticsDisabled, ToolError} from '../../lib/errors.ts'
import {isObject, tryParse} from '../../lib/json.ts'
import {toClause} from '../../lib/text.ts'
import type {CredentialsDescription} from './auth.ts'
import {decodeReason, formatReason, parseCause} from './reason_text.ts'

/** A complete, decoded response from the broker or from a proxy in front of it. */
export interface HttpResponse {
  /** The base URL of the management API that has responded, without userinfo. */
  url: string
  /** The URL and any forward proxy or tunnel, as shown in messages. */
  label: string
  identity: CredentialsDescription
  status: number
  contentType: string
  /** Returns a header by its lowercase name, or '' if it is absent. */
  header: (name: string) => string
  text: string
  /** The decompressed bytes of the body, only for a request with `onRawBody`. */
  bytes?: Buffer
  /** Whether the response came directly from the broker, so that no reverse proxy can have altered the request. */
  isDirect: boolean
}

/** The result of sending a request to one endpoint: a response with any status, or an error. */
export type RequestAttempt = {response: HttpResponse; error?: undefined} | FailedAttempt

/** An attempt that produced no usable response. */
interface FailedAttempt {
  response?: undefined
  /** Why the request has failed: a ToolError, unless the cause is a bug in rmqctl. */
  error: unknown
  /** Whether the endpoint may have received part of the request. */
  wasSent: boolean
}

/** Identifies a request in messages, as in `GET /api/overview`. */
export interface RequestLine {
  method: string
  /** The path and query, including `/api` but not the endpoint's path prefix. */
  path: string
}

/** Formats a request for a message, without its query, which would fill several lines. */
export const formatRequest = ({method, path}: RequestLine): string => `${method} ${path.replace(/\?.*/, '')}`

/**
 * Converts an unsuccessful or unexpected response to an error.
 *
 * @returns a ToolError (69) for a redirect or a response that cannot come from a management API,
 *   StatisticsDisabled if the request needs statistics that are disabled, and otherwise an HttpError
 */
export function toResponseError(request: RequestLine, response: HttpResponse): ToolError {
  const {method, path} = request
  const {label, status} = response
  if (status < 300) return notManagementApiError(label, `responded to ${method} ${path} with something other than JSON`)
  if (status < 400) return redirectError(request, response)
  const body = readErrorBody(response)
  if (status === 400 && !body && /https/i.test(response.text) && /http request/i.test(response.text)) {
    return unavailableError(`${label} requires TLS`, 'try https:// instead.')
  }
  // RabbitMQ returns 404 for these paths only if the path prefix is wrong. All its other 404 responses have a JSON
  // body.
  if (status === 404 && (!body || alwaysPresentPaths.test(path))) {
    return notManagementApiError(label, `returned 404 for ${method} ${path}`)
  }
  const reason = body ? formatReason(body.reason ?? body.error) : ''
  if (status === 400 && reason.startsWith('Stats in management UI are disabled'))
    return new StatisticsDisabled(describeResource(path))
  const error = new HttpError(status, reason, describeError(request, response, reason), body, parseCause(reason))
  return Object.assign(error, {denial: readDenial(response)})
}

const unavailableError = (summary: string, detail: string) => new ToolError({summary, detail}, 'unavailable')

const alwaysPresentPaths =
  /^\/api\/(overview|whoami|nodes|vhosts|users|permissions|queues|exchanges|bindings|connections|channels|consumers|policies)(\?|$)/

/** Whether a response is a web page, such as the login page of a reverse proxy. */
export const isHtml = ({contentType}: HttpResponse) => /html/i.test(contentType)

/**
 * Whether a reverse proxy could not reach a broker. A 503 with RabbitMQ's JSON body is a failed health check instead.
 */
export const isGatewayError = (response: HttpResponse): boolean =>
  [502, 504].includes(response.status) ||
  (response.status === 503 && !['error', 'reason', 'status'].some((key) => key in (parseObject(response) ?? {})))

/** Whether a response seems to come from RabbitMQ rather than from a reverse proxy. */
export const hasBrokerHeaders = ({header}: HttpResponse): boolean =>
  /origin/i.test(header('vary')) || header('content-security-policy') !== ''

/**
 * Whether a response may come from a node that is shutting down. For up to half a second, such a node returns 404 for
 * every path, without its usual headers (3.10.8 to 4.3.6). Reverse proxies respond in the same way to paths that they
 * block.
 */
export const isFromStoppingNode = (response: HttpResponse): boolean =>
  response.status === 404 && /json/i.test(response.contentType) && !hasBrokerHeaders(response)

/** Reads the `Retry-After` header, which holds seconds or a date. Returns 0 if it is absent or invalid. */
export function readRetryAfterMs({response}: RequestAttempt): number {
  const header = response?.header('retry-after') ?? ''
  if (/^\d+$/.test(header)) return Number(header) * 1000
  return Math.max(Date.parse(header) - Date.now(), 0) || 0
}

const failedLoginPattern = /^(Login failed|Not_Authorized)$/i

/**
 * Whether the credentials were refused, by RabbitMQ or by a reverse proxy that asks for its own. RabbitMQ also responds
 * with 401 if a tag or permission is missing, but gives another reason (rabbit_web_dispatch_access_control.erl).
 */
export function isFailedLogin(response: HttpResponse): boolean {
  if (response.status !== 401) return false
  const reason = readErrorBody(response)?.reason
  return reason === undefined
    ? response.header('www-authenticate') !== ''
    : failedLoginPattern.test(formatReason(reason))
}

/**
 * Tells from RabbitMQ's reason for a 401 or 403 what it has refused (rabbit_web_dispatch_access_control.erl,
 * rabbit_mgmt_util.erl). Returns `undefined` for other statuses and reasons, such as `Not administrator user`.
 */
export function readDenial(response: HttpResponse): Denial | undefined {
  if (response.status !== 401 && response.status !== 403) return undefined
  const reason = formatReason(readErrorBody(response)?.reason ?? '')
  if (failedLoginPattern.test(reason) || /^User can only log in via localhost/i.test(reason)) return 'login'
  if (/^User not authorised to access object/i.test(reason)) return 'tagOrPermission'
  return /^(User not authorised to access virtual host|(403 )?Access.refused|access to .* refused)/is.test(reason)
    ? 'permission'
    : undefined
}

/** Describes a failed login, naming the URL, the user and the setting to check. */
export const describeFailedLogin = ({label, identity}: Pick<HttpResponse, 'label' | 'identity'>): Explanation => ({
  summary: `${label} refused ${identity.secret} (401)`,
  detail: identity.advice,
})

/**
 * Creates the error (77) for a write that has twice failed authentication, although the same credentials work for a
 * GET. That happens behind a read-only gateway. It is not an HttpError, so that callers do not mistake it for a missing
 * permission and try another write instead.
 */
export function refusedWriteError(request: RequestLine, response: HttpResponse): ToolError {
  const {summary, detail} = describeFailedLogin(response)
  const hint = `If reads succeed, a gateway may be refusing ${formatRequest(request)}.`
  return new ToolError({summary, detail: `${detail} ${hint}`}, 'noPermission')
}

/** Creates the error (69) for a path that a reverse proxy blocks although it forwards others. */
export const proxyBlockedError = ({method, path}: RequestLine, {label, status}: HttpResponse): ToolError =>
  unavailableError(
    `${label} returned ${status} for ${method} ${path}, and the response did not come from RabbitMQ`,
    'configure the reverse proxy to forward all paths under /api.',
  )

function notManagementApiError(label: string, symptom: string): ToolError {
  return unavailableError(
    `${label} ${symptom}, so it is not a management API`,
    'check the port (usually 15672, with TLS 15671) and the path prefix.',
  )
}

/** Redirects are not followed, because the credentials would be sent to another server. */
function redirectError(request: RequestLine, {url, label, status, header}: HttpResponse): ToolError {
  const location = header('location')
  const target = URL.parse(location, url)?.origin ?? 'nowhere'
  return unavailableError(
    `${label} redirected ${formatRequest(request)} to ${target} (${status}), which is not followed`,
    'use the URL of the management API itself, or --http-header if that is the login page of a gateway.',
  )
}

function readErrorBody(response: HttpResponse): Record<string, unknown> | undefined {
  const body = parseObject(response)
  if (!body || !('error' in body || 'reason' in body)) return undefined
  return mapValues(body, (value, key) => (/^(error|reason)$/.test(key) ? decodeReason(value) : value))
}

function parseObject({text}: HttpResponse): Record<string, unknown> | undefined {
  // RabbitMQ's error bodies are short and flat.
  const value = text.length > 1_000_000 ? undefined : tryParse(text)
  return isObject(value) ? value : undefined
}

function describeError(request: RequestLine, response: HttpResponse, reason: string): Explanation {
  const {label, identity, status} = response
  const requestLine = formatRequest(request)
  const reasonLine = toOneLine(reason)
  if (status === 401 && (reasonLine === '' || failedLoginPattern.test(reasonLine))) return describeFailedLogin(response)
  if (status === 401 && /^Not management user$/i.test(reasonLine)) {
    return {
      summary: `${label} refused ${identity.name}, which has no tag for the management API (401)`,
      detail: identity.isToken
        ? 'the token lacks a scope such as rabbitmq.tag:management (for a login, set oauth_scope).'
        : 'add the tag management, policymaker, monitoring or administrator with set_user_tags, or for an LDAP user in tag_queries. Other tags, such as admin, give no access.',
    }
  }
  const detail = reasonLine ? `${toClause(reasonLine)}.` : undefined
  if (status === 401 || status === 403) {
    const gatewayHint = hasBrokerHeaders(response) ? undefined : 'a gateway may have refused it: check --http-header.'
    return {
      summary: `${label} does not let ${identity.name} ${requestLine} (${status})`,
      detail: describeMissingTag(request, identity, reasonLine) ?? detail ?? gatewayHint,
    }
  }
  return {summary: `${label} returned ${status} for ${requestLine}`, detail: detail ?? suggestCause(request, response)}
}

/** The reasons, such as `Not monitor user`, come from rabbit_web_dispatch_access_control.erl. */
function describeMissingTag(
  {path}: RequestLine,
  {isToken}: CredentialsDescription,
  reason: string,
): string | undefined {
  const name = (tag: string) => (isToken ? `a token with the scope rabbitmq.tag:${tag}` : `the ${tag} tag`)
  if (/^Not administrator user$/i.test(reason)) return `that requires ${name('administrator')}.`
  if (/^Not monitor user$/i.test(reason)) return `that requires ${name('monitoring')}.`
  const isPolicymakerPath = /^\/api\/(policies|parameters|global-parameters|federation-links)\b/.test(path)
  if (!isPolicymakerPath || !/^User not authorised to access object$/i.test(reason)) return undefined
  return `that requires ${name('policymaker')}${path.startsWith('/api/global') ? '' : ', and permissions in the virtual host'}.`
}

function suggestCause(request: RequestLine, response: HttpResponse): string | undefined {
  const {status} = response
  if (status === 400 && !hasBrokerHeaders(response) && formatRequest(request).includes('%'))
    return 'a reverse proxy may reject an encoded character in the path (Traefik: see encodedCharacters).'
  if (status === 405) return 'this RabbitMQ version may not support the request.'
  if (status === 429) return 'the rate limit is exceeded. To wait longer, raise --retries or --timeout.'
  return status >= 500 ? 'see its log.' : undefined
}

const toOneLine = (text: string) => text.replace(/[\p{Cc}\p{Cf}\s]+/gu, ' ').trim()

/** Names the objects that an API path returns, for error messages: `/api/stream/consumers` gives `stream consumers`. */
function describeResource(path: string): string {
  const [resource = path, streamResource] = path.replace(/^\/api\/(vhosts\/[^/]+\/)?|\?.*/g, '').split('/')
  if (resource !== 'stream') return resource
  return /\/tracking(\?|$)/.test(path) ? 'stream offsets' : `stream ${streamResource}`
}
