/**
 * Decodes the reason of an error. Up to 3.x, `<`, `>` and `&` are escaped as in HTML. Erlang strings inside a term arrive as
 * lists of bytes: `["invalid_regexp",[195,169,40],[[109,105,…],3]]`.
 */
export function decodeReason(value: unknown): unknown {
  if (typeof value === 'string') {
    return value.replaceAll('&lt;', '<').replaceAll('&gt;', '>').replaceAll('&amp;', '&')
  }
  if (!Array.isArray(value)) return value
  return isCharacters(value) ? decodeCharacters(value) : value.map(decodeReason)
}

/** Formats a decoded reason: `invalid_regexp: "é(", "missing )", 3`. */
export function reasonText(value: unknown): string {
  if (typeof value === 'string') return value
  if (value === undefined || value === null) return ''
  if (!Array.isArray(value)) return JSON.stringify(value)
  const [head, ...rest] = value.flat(Number.POSITIVE_INFINITY)
  if (typeof head !== 'string' || rest.length === 0)
    return [head, ...rest].map((item) => JSON.stringify(item)).join(', ')
  return `${head}: ${rest.map((item) => JSON.stringify(item)).join(', ')}`
}

const isCharacters = (list: unknown[]): list is number[] =>
  list.length > 0 &&
  list.every(
    (code) =>
      Number.isInteger(code) &&
      ((code as number) >= 32 || /\s/.test(String.fromCharCode(code as number))) &&
      (code as number) <= 0x10ffff,
  )

function decodeCharacters(codes: readonly number[]): string {
  if (codes.some((code) => code > 255)) return codes.map((code) => String.fromCodePoint(code)).join('')
  const bytes = Buffer.from(codes)
  const text = bytes.toString('utf8')
  return text.includes('\ufffd') ? bytes.toString('latin1') : text
}
