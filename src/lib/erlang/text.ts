const reserved = new Set(
  `after and andalso band begin bnot bor bsl bsr bxor case catch cond div end fun if let not of or orelse
  receive rem try when xor`.split(/\s+/),
)

const escapes: Readonly<Record<string, string>> = {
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

/** An atom that needs no quotes: Latin-1 letters, the first one lower case. */
const bare = /^[a-zß-öø-ÿ][a-zß-öø-ÿA-ZÀ-ÖØ-Þ0-9_@]*$/

export function atomText(name: string, encoding: Encoding): string {
  return bare.test(name) && !reserved.has(name) ? name : quote(name, "'", encoding)
}

/** `wide` is for nodes that were started to treat all of Unicode as printable, like the broker's. */
export type Encoding = 'latin1' | 'unicode' | 'wide'

export function quote(text: string, mark: string, encoding: Encoding): string {
  let result = mark
  for (const character of text)
    result += character === mark ? `\\${mark}` : (escapes[character] ?? escapeCharacter(character, encoding))
  return result + mark
}

function escapeCharacter(character: string, encoding: Encoding): string {
  const code = character.codePointAt(0) ?? 0
  if (code < 32 || (code > 126 && code < 160)) return `\\${code.toString(8).padStart(3, '0')}`
  return code > 255 && encoding === 'latin1' ? `\\x{${code.toString(16).toUpperCase()}}` : character
}

/** Whether Erlang treats a character as text: Latin-1 without most control characters. */
export const isPrintable = (code: number) =>
  (code >= 32 && code <= 126) || (code >= 160 && code <= 255) || (code >= 8 && code <= 13) || code === 27

/** Like `isPrintable`, for nodes that treat all of Unicode as printable. */
export const isPrintableWide = (code: number) =>
  isPrintable(code) || (code > 255 && code < 0xd800) || (code > 0xdfff && code < 0xfffe) || code > 0xffff

/** Prints the shorter of `0.1` and `1.0e-1`. Floats beyond 2^53 always have an exponent. */
export function floatText(value: number): string {
  if (Object.is(value, -0)) return '-0.0'
  const [mantissa = '', exponent = ''] = value.toExponential().split('e')
  const scientific = `${mantissa.includes('.') ? mantissa : `${mantissa}.0`}e${Number(exponent)}`
  if (Math.abs(value) >= 2 ** 53) return scientific
  const decimal = decimalText(mantissa, Number(exponent))
  return decimal.length <= scientific.length ? decimal : scientific
}

function decimalText(mantissa: string, exponent: number): string {
  const sign = mantissa.startsWith('-') ? '-' : ''
  const digits = mantissa.replace(/[-.]/g, '')
  if (exponent < 0) return `${sign}0.${'0'.repeat(-exponent - 1)}${digits}`
  const whole = digits.slice(0, exponent + 1).padEnd(exponent + 1, '0')
  return `${sign}${whole}.${digits.slice(exponent + 1) || '0'}`
}
