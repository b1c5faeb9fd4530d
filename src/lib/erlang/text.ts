const reservedWords = new Set(
  `after and andalso band begin bnot bor bsl bsr bxor case catch cond div end fun if let not of or orelse
  receive rem try when xor`.split(/\s+/),
)

/** The escape sequences of Erlang literals, by character. */
export const escapes: Readonly<Record<string, string>> = {
  '\n': '\\n',
  '\r': '\\r',
  '\t': '\\t',
  '\v': '\\v',
  '\b': '\\b',
  '\f': '\\f',
  '\u001b': '\\e',
  '\u007f': '\\d',
  '\\': '\\\\',
}

/** Matches an atom that needs no quotes, unless it is a reserved word. */
const unquotedAtomPattern = /^[a-zß-öø-ÿ][a-zß-öø-ÿA-ZÀ-ÖØ-Þ0-9_@]*$/

/** Formats an atom, with quotes if Erlang requires them. */
export function formatAtom(name: string, encoding: TermEncoding): string {
  return unquotedAtomPattern.test(name) && !reservedWords.has(name) ? name : quoteLiteral(name, "'", encoding)
}

/**
 * How characters beyond Latin-1 are printed in Erlang terms:
 *
 * - `latin1`: they are escaped, as in `\x{20AC}`.
 * - `unicode`: they are not escaped, but do not count as printable when deciding whether a binary is text.
 * - `wide`: they are not escaped, and count as printable, as on the broker.
 */
export type TermEncoding = 'latin1' | 'unicode' | 'wide'

/** Quotes and escapes a string or atom as Erlang does. */
export function quoteLiteral(text: string, quote: string, encoding: TermEncoding): string {
  let result = quote
  for (const character of text)
    result += character === quote ? `\\${quote}` : (escapes[character] ?? escapeCharacter(character, encoding))
  return result + quote
}

function escapeCharacter(character: string, encoding: TermEncoding): string {
  const code = character.codePointAt(0) ?? 0
  if (code < 32 || (code > 126 && code < 160)) return `\\${code.toString(8).padStart(3, '0')}`
  return code > 255 && encoding === 'latin1' ? `\\x{${code.toString(16).toUpperCase()}}` : character
}

/** Whether Erlang treats a character as printable: Latin-1 without most control characters. */
export const isPrintable = (code: number) =>
  (code >= 32 && code <= 126) || (code >= 160 && code <= 255) || (code >= 8 && code <= 13) || code === 27

/** Whether a character is printable on an Erlang node whose printable range is all of Unicode, as on the broker. */
export const isPrintableWide = (code: number) =>
  isPrintable(code) || (code > 255 && code < 0xd800) || (code > 0xdfff && code < 0xfffe) || code > 0xffff

/** Formats a float in the shorter of decimal and scientific notation. Beyond 2^53, it always has an exponent. */
export function formatFloat(value: number): string {
  if (Object.is(value, -0)) return '-0.0'
  const [mantissa = '', exponent = ''] = value.toExponential().split('e')
  const scientific = `${mantissa.includes('.') ? mantissa : `${mantissa}.0`}e${Number(exponent)}`
  const decimal = Number.isInteger(value) ? `${value}.0` : String(value)
  // JavaScript uses an exponent below 10^-6, where the scientific notation is always shorter.
  if (Math.abs(value) >= 2 ** 53 || decimal.includes('e')) return scientific
  return decimal.length <= scientific.length ? decimal : scientific
}
