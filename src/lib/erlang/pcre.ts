/** Thrown for a pattern that may be valid PCRE, but that JavaScript would interpret differently. */
export class UnsupportedPattern extends SyntaxError {
  constructor(part: string) {
    super(`${part} is not supported`)
  }
}

/** Which bytes `\w`, `\b` and classes such as `[:alpha:]` take for letters. This differs between Erlang versions. */
export type Letters = 'ascii' | 'latin1'

/**
 * Compiles a PCRE pattern, as used by Erlang, to a RegExp that matches strings with one character per byte.
 *
 * @throws UnsupportedPattern if the pattern cannot be translated
 * @throws SyntaxError if the pattern is malformed
 */
export function compilePcre(pattern: string, letters: Letters = 'ascii'): RegExp {
  const [prefix, anchor, flags] = /^(\^?)\(\?([is]+)\)/.exec(pattern) ?? ['', '', '']
  const replacer = (match: string, ...args: unknown[]) => translate(match, args.at(-1) as Groups, translations[letters])
  return new RegExp(anchor + pattern.slice(prefix.length).replace(dialectPattern, replacer), flags)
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

type Groups = Record<string, string | undefined>

function translate(match: string, groups: Groups, {escapes, characterClasses}: Translations): string {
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

interface Translations {
  /** The replacements for escape sequences outside a character class, by escape letter. */
  escapes: Partial<Record<string, string>>
  /** The contents of character classes, by POSIX name or escape letter. */
  characterClasses: Partial<Record<string, string>>
}

const spaces = String.raw`\t-\r `

const ascii: Translations = {
  escapes: {A: '^', Z: '$', z: '$', S: String.raw`[^\t-\r ]`},
  characterClasses: {
    s: spaces,
    h: String.raw`\t \xa0`,
    space: spaces,
    blank: String.raw`\t `,
    alpha: 'A-Za-z',
    alnum: 'A-Za-z0-9',
    digit: '0-9',
    lower: 'a-z',
    upper: 'A-Z',
    word: String.raw`\w`,
    xdigit: 'A-Fa-f0-9',
  },
}

const lower = String.raw`\xaa\xb5\xba\xdf-\xf6\xf8-\xffa-z`
const upper = String.raw`A-Z\xc0-\xd6\xd8-\xde`
// With an escape at each end, an adjacent hyphen stays a literal.
const word = String.raw`\w${upper}${lower}\d`
// An alternation would double the estimated cost of the pattern; see `countPaths`.
const wordBoundary = `(?!(?<=[${word}])[${word}])(?!(?<![${word}])(?![${word}]))`

const latin1: Translations = {
  escapes: {...ascii.escapes, b: `(?:${wordBoundary})`, B: `(?!${wordBoundary})`},
  characterClasses: {
    ...ascii.characterClasses,
    alpha: `${upper}${lower}`,
    alnum: `${upper}${lower}0-9`,
    lower,
    upper,
    word,
    w: word,
    W: String.raw`\0-/:-@[-^\x60{-\xa9\xab-\xb4\xb6-\xb9\xd7\xf7\xbb-\xbf`,
  },
}

/** Erlang/OTP 25 to 27 take the bytes of Latin-1 letters for letters. OTP 29, like JavaScript, takes only ASCII letters. */
const translations = {ascii, latin1}

/** Accepts only an escape sequence that means the same in PCRE and JavaScript, such as `\d`. */
function validateEscape(text: string): string {
  if (/^\\(?:[\W_bBdDfnrtwW]|x.+)$/s.test(text)) return text
  throw new UnsupportedPattern(text)
}
