import type {BrokerCause} from '../../lib/errors.js'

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
  return isCharlist(value) ? decodeCharlist(value) : value.map(decodeReason)
}

/**
 * Removes the fragments of a password from the broker's reason for rejecting a URI. The broker splits a password at a
 * delimiter that is not encoded, and quotes the parts, which no redactor recognises.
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

const isCharacter = (code: unknown) =>
  typeof code === 'number' &&
  Number.isInteger(code) &&
  code <= 0x10ffff &&
  (code >= 32 || /\s/.test(String.fromCharCode(code)))

const isCharlist = (list: unknown[]): list is number[] => list.length > 0 && list.every(isCharacter)

function decodeCharlist(codes: readonly number[]): string {
  if (codes.some((code) => code > 255)) return codes.map((code) => String.fromCodePoint(code)).join('')
  const bytes = Buffer.from(codes)
  const text = bytes.toString('utf8')
  return text.includes('\ufffd') ? bytes.toString('latin1') : text
}

/**
 * The pattern that identifies each cause in the broker's reason. The first match wins: a missing process is also
 * reported as an internal error (541).
 */
const causePatterns: ReadonlyArray<readonly [BrokerCause, RegExp]> = [
  ['inequivalentArgument', /inequivalent arg/],
  ['userExists', /user_already_exists/],
  ['processNotFound', /noproc/],
  ['internalError', /(^|: )541 /],
]

/** Recognises the cause in the reason of an error response. */
export const parseCause = (reason: string): BrokerCause | undefined =>
  causePatterns.find(([, pattern]) => pattern.test(reason))?.[0]
