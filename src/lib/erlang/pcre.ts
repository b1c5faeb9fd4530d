/** Thrown for a pattern that may be valid PCRE, but that JavaScript would interpret differently. */
export class UnsupportedPattern extends SyntaxError {
  constructor(part: string) {
    super(`${part} is not supported`)
  }
}

/**
 * Compiles a PCRE pattern, as used by Erlang, to a RegExp that matches strings with one character per byte.
 *
 * @throws UnsupportedPattern if the pattern cannot be translated
 * @throws SyntaxError if the pattern is malformed
 */
export function compilePcre(pattern: string): RegExp {
  const [prefix, anchor, flags] = /^(\^?)\(\?([is]+)\)/.exec(pattern) ?? ['', '', '']
  return new RegExp(anchor + pattern.slice(prefix.length).replace(dialectPattern, translate), flags)
}

/** Matches the constructs that PCRE and JavaScript may interpret differently. */
const dialectPattern = new RegExp(
  [
    String.raw`\\Q(?<quoted>.*?)(?:\\E|$)`,
    String.raw`\\(?<escaped>x[\da-f]{2}|.)`,
    String.raw`\[(?<start>\^?)(?<bracket>\]?)(?<members>(?:\[:\^?\w+:\]|\\.|[^\]\\])*)\]`,
    String.raw`(?<group>\(\?(?:P?<\w+>|'\w+'))`,
    String.raw`(?<comment>\(\?#[^)]*\))`,
    // Consuming the rest keeps the scan linear.
    String.raw`(?<unclosed>(?:\[|\(\?#).*)`,
    // Unsupported: verbs, conditionals, recursion, inline options, possessive quantifiers and `{,3}`.
    String.raw`\((?:\*|\?(?!:|<?[=!]))`,
    String.raw`(?:[*+?]|\{\d+(?:,\d*)?\})\+`,
    String.raw`\{[ ,]`,
  ].join('|'),
  'gis',
)

function translate(match: string, ...replaceArgs: unknown[]): string {
  const groups = replaceArgs.at(-1) as Record<string, string | undefined>
  const {quoted, escaped, start, bracket, members, group, comment, unclosed} = groups
  if (quoted !== undefined) return quoted.replaceAll(/\W/g, String.raw`\$&`)
  if (escaped !== undefined)
    return escapes[escaped] ?? (escaped in characterClasses ? `[${characterClasses[escaped]}]` : validateEscape(match))
  if (members !== undefined) {
    const classContent = members.replaceAll(
      /\[:(\^?\w+):\]|\\(.)/gs,
      (part, name, letter) => characterClasses[name ?? letter] ?? validateEscape(part),
    )
    return `[${start}${bracket && String.raw`\]`}${classContent}]`
  }
  if (group !== undefined) return '(?:'
  if (comment !== undefined) return ''
  if (unclosed?.startsWith('[')) return unclosed
  throw new UnsupportedPattern(match)
}

// Erlang classifies bytes as Latin-1 characters (seen on OTP 26 and 27), whereas JavaScript knows only ASCII letters.
const lowerCase = String.raw`\xaa\xb5\xba\xdf-\xf6\xf8-\xffa-z`
const upperCase = String.raw`A-Z\xc0-\xd6\xd8-\xde`
const word = `${upperCase}_${lowerCase}0-9`
// An alternation would double the estimated cost of the pattern; see `countPaths`.
const wordBoundary = `(?!(?<=[${word}])[${word}])(?!(?<![${word}])(?![${word}]))`

/** The translations of escape sequences outside a character class, by escape letter. */
const escapes: Partial<Record<string, string>> = {
  A: '^',
  Z: '$',
  z: '$',
  S: String.raw`[^\t-\r ]`,
  W: `[^${word}]`,
  b: `(?:${wordBoundary})`,
  B: `(?!${wordBoundary})`,
}

const spaces = String.raw`\t-\r `

/** The contents of character classes, by POSIX name or escape letter. */
const characterClasses: Partial<Record<string, string>> = {
  s: spaces,
  h: String.raw`\t \xa0`,
  space: spaces,
  blank: String.raw`\t `,
  alpha: `${upperCase}${lowerCase}`,
  alnum: `${upperCase}${lowerCase}0-9`,
  digit: '0-9',
  lower: lowerCase,
  upper: upperCase,
  word,
  // With an escape at each end, an adjacent hyphen stays a literal.
  w: String.raw`\d${word}\d`,
  xdigit: 'A-Fa-f0-9',
}

/**
 * Returns an escape sequence, such as `\d`, unchanged if it means the same in PCRE and JavaScript. Throws UnsupportedPattern
 * for any other, such as `\K` or `\1`.
 */
function validateEscape(text: string): string {
  if (/^\\(?:[\W_bBdDfnrt]|x.+)$/s.test(text)) return text
  throw new UnsupportedPattern(text)
}
