import {HttpError, ToolError} from '../../lib/errors.js'
import {isTooDeep, light} from '../../lib/json.js'
import type {LoginDescription} from './auth.js'
import {decodeReason, reasonText} from './reason_text.js'

/** A complete answer, from the broker or from something in front of it. */
export interface Answer {
  /** The URL of the endpoint, without user and password. */
  url: string
  /** The URL and the proxy, for messages. */
  name: string
  identity: LoginDescription
  status: number
  contentType: string
  /** Takes a name in lower case. Returns '' if the header is missing. */
  header: (name: string) => string
  text: string
  /** Whether the broker itself answered, so that no gateway can have altered the request. */
  isDirect: boolean
}

/** A request as messages name it: `GET /api/overview`. */
export interface RequestLine {
  method: string
  /** With `/api` and the query, without the prefix of the URL. */
  path: string
}

/** The error for an answer other than 2xx, or for one that a management API would not give. */
export function toError(question: RequestLine, answer: Answer): ToolError {
  const {method, path} = question
  const {name, status} = answer
  if (status < 300) return notManagementApi(name, `answered ${method} ${path} with something other than JSON`)
  if (status < 400) return redirectError(question, answer)
  const body = readErrorBody(answer)
  if (status === 400 && !body && /https/i.test(answer.text) && /http request/i.test(answer.text)) {
    return new ToolError(`${name} speaks TLS: try https:// instead.`, 'unavailable')
  }
  // RabbitMQ answers 404 to these paths only when the prefix is wrong, and has a JSON body in every other 404.
  if (status === 404 && (!body || pathsThatExist.test(path))) {
    return notManagementApi(name, `answered 404 to ${method} ${path}`)
  }
  const reason = body ? reasonText(body.reason ?? body.error) : ''
  return new HttpError(status, reason, describeError(question, answer, reason), body)
}

const pathsThatExist =
  /^\/api\/(overview|whoami|nodes|vhosts|users|permissions|queues|exchanges|bindings|connections|channels|consumers|policies)(\?|$)/

/** Whether an answer of 2xx is a web page, such as the login page of a proxy. */
export const isHtml = ({contentType}: Answer) => /html/i.test(contentType)

/** Whether a gateway reports that it reached no broker. A 503 with RabbitMQ's JSON is a failed health check instead. */
export const isGatewayError = (answer: Answer): boolean =>
  [502, 504].includes(answer.status) ||
  (answer.status === 503 && !['error', 'reason', 'status'].some((key) => key in (parseObject(answer) ?? {})))

/** Whether an answer has the headers of RabbitMQ's own answers. */
export const isMarked = ({header}: Answer): boolean =>
  /origin/i.test(header('vary')) || header('content-security-policy') !== ''

/**
 * Whether the node is about to stop. For up to half a second it answers 404 to every path (3.10.8 to 4.3.6), without the
 * headers of its other answers. Gateways answer like that too, for paths that they do not let through.
 */
export const isFromStoppingNode = (answer: Answer): boolean =>
  answer.status === 404 && /json/i.test(answer.contentType) && !isMarked(answer)

/** The error for a path that only a gateway has answered, while it let another one through. */
export const blockedError = ({method, path}: RequestLine, {name, status}: Answer): ToolError =>
  new ToolError(
    `${name} answered ${status} to ${method} ${path}, but not in the way of the broker: have the gateway let all paths below /api through.`,
    'unavailable',
  )

function notManagementApi(name: string, what: string): ToolError {
  return new ToolError(
    `${name} ${what}, so it is not a management API: check the port (usually 15672, with TLS 15671) and the path prefix.`,
    'unavailable',
  )
}

/** A redirect is not followed, since the credentials would go to another server. */
function redirectError({method, path}: RequestLine, {url, name, status, header}: Answer): ToolError {
  const location = header('location')
  const target = URL.canParse(location, url) ? new URL(location, url).origin : 'nowhere'
  return new ToolError(
    `${name} redirected ${method} ${path} to ${target} (${status}), which is not followed: use the URL of the management API itself.`,
    'unavailable',
  )
}

/** The JSON of an error that RabbitMQ reports, with `error` and `reason` decoded. */
function readErrorBody(answer: Answer): Record<string, unknown> | undefined {
  const body = parseObject(answer)
  if (!body || !('error' in body || 'reason' in body)) return undefined
  const decoded = Object.entries(body).map(([key, value]) => [
    key,
    /^(error|reason)$/.test(key) ? decodeReason(value) : value,
  ])
  return Object.fromEntries(decoded)
}

function parseObject({text}: Answer): object | undefined {
  // RabbitMQ's own errors are short and flat.
  if (text.length > light || isTooDeep(text)) return undefined
  try {
    const value: unknown = JSON.parse(text)
    return typeof value === 'object' && value !== null ? value : undefined
  } catch {
    return undefined
  }
}

function describeError({method, path}: RequestLine, {name, identity, status}: Answer, reason: string): string {
  const words = toOneLine(reason)
  if (status === 401 && (words === '' || /^(Login failed|Not_Authorized)$/i.test(words))) {
    return `${name} refused ${identity.refusal}.`
  }
  if (status === 401 && /^Not management user$/i.test(words)) {
    return `${name} refused ${identity.name}, which has no tag (401): add the tag management, monitoring or administrator with set_user_tags.`
  }
  const detail = words && `: ${words.replace(/\.$/, '')}`
  if (status === 401 || status === 403) {
    return `${name} does not let ${identity.name} ${method} ${path} (${status})${detail}.`
  }
  return `${name} answered ${status} to ${method} ${path}${detail || suggestCause(status)}.`
}

/** For an answer that gives no reason. */
function suggestCause(status: number): string {
  if (status === 405) return ': this release of RabbitMQ may not have it'
  return status >= 500 ? ': see its log' : ''
}

/** Removes line feeds, and characters that could control a terminal. */
const toOneLine = (text: string) => text.replace(/[\p{Cc}\p{Cf}\s]+/gu, ' ').trim()
