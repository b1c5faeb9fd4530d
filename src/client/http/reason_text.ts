import type {BrokerCause} from '../../lib/errors.ts'

/**
 * Decodes the `reason` or `error` field of an error response. Up to 3.x, RabbitMQ HTML-escapes `<`, `>` and `&`. Erlang
 * strings nested in a term arrive as arrays of bytes, which are converted to strings:
 * `["invalid_regexp",[195,169,40],[[109,105,…],3]]`.
 */
export function decodeReason(value: unknown): unknown {
  if (typeof value === 'string') {
    return withoutPasswordParts(value.replaceAll('&lt;', '<').replaceAll('&gt;', '>').replaceAll('&amp;', '&'))
  }
  if (!Array.isArray(value)) return value
  return isCharlist(value) ? Buffer.from(value).toString() : value.map(decodeReason)
}

/**
 * If the password in an AMQP URI has an unencoded `/`, `?`, `#` or `@`, the broker splits it there and quotes the
 * parts. rmqctl's output redaction would miss them, because it looks for the whole password.
 */
const withoutPasswordParts = (reason: string) =>
  reason.replace(
    /(:\/\/[^\s/?#@]*[/?#@][^\s@]*@\S* not a valid URI).*/s,
    '$1: percent-encode special characters in the user and the password',
  )

/** Formats a decoded reason, such as `invalid_regexp: "é(", "missing )", 3`. Returns '' for `null` and `undefined`. */
export function formatReason(value: unknown): string {
  if (typeof value === 'string') return value
  if (value === undefined || value === null) return ''
  if (!Array.isArray(value)) return JSON.stringify(value)
  const [head, ...tail] = value.flat(Number.POSITIVE_INFINITY)
  if (typeof head !== 'string' || tail.length === 0)
    return [head, ...tail].map((item) => JSON.stringify(item)).join(', ')
  return `${head}: ${tail.map((item) => JSON.stringify(item)).join(', ')}`
}

const isTextByte = (code: unknown) =>
  typeof code === 'number' && code <= 255 && (code >= 32 || /\s/.test(String.fromCharCode(code)))

const isCharlist = (list: unknown[]): list is number[] => list.length > 0 && list.every(isTextByte)

/** The first match wins. `noproc` precedes the internal error 541, because a reason may contain both. */
const causePatterns: ReadonlyArray<readonly [BrokerCause, RegExp]> = [
  ['inequivalentArgument', /inequivalent arg/],
  ['userExists', /user_already_exists/],
  ['processNotFound', /noproc/],
  ['internalError', /(^|: )541 /],
]

/** Classifies the `reason` of an error response, or returns `undefined` if it is none of the known causes. */
export const parseCause = (reason: string): BrokerCause | undefined =>
  causePatterns.find(([, pattern]) => pattern.test(reason))?.[0]
