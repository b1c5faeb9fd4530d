/** Thrown for a pattern that may be right, but that JavaScript would read in another way. */
export class UnsupportedPattern extends SyntaxError {
  constructor(part: string) {
    super(`${part} is not supported`)
  }
}

/**
 * Compiles a pattern as Erlang reads it, with PCRE, for texts in which each character is a byte.
 * @throws UnsupportedPattern; SyntaxError for a pattern that is malformed
 */
export function fromPcre(pattern: string): RegExp {
  const [start, flags] = /^\(\?([is]+)\)/.exec(pattern) ?? ['', '']
  return new RegExp(pattern.slice(start.length).replace(different, translate), flags)
}

/** The parts that PCRE and JavaScript may read in different ways. */
const different = new RegExp(
  [
    String.raw`\\Q(?<quoted>.*?)(?:\\E|$)`,
    String.raw`\\(?<escaped>x[\da-f]{2}|.)`,
    String.raw`\[(?<start>\^?)(?<bracket>\]?)(?<members>(?:\[:\^?\w+:\]|\\.|[^\]\\])*)\]`,
    String.raw`(?<group>\(\?(?:P?<\w+>|'\w+'))`,
    String.raw`(?<comment>\(\?#[^)]*\))`,
    // Verbs, conditions, recursion and options inside a pattern; possessive quantifiers; `{,3}`.
    String.raw`\((?:\*|\?(?!:|<?[=!]))`,
    String.raw`(?:[*+?]|\{\d+(?:,\d*)?\})\+`,
    String.raw`\{[ ,]`,
  ].join('|'),
  'gis',
)

function translate(found: string, ...more: unknown[]): string {
  const {quoted, escaped, start, bracket, members, group, comment} = more.at(-1) as Record<string, string | undefined>
  if (quoted !== undefined) return quoted.replaceAll(/\W/g, String.raw`\$&`)
  if (escaped !== undefined) return anchors[escaped] ?? (escaped in sets ? `[${sets[escaped]}]` : unchanged(found))
  if (members !== undefined) {
    const inside = members.replaceAll(
      /\[:(\^?\w+):\]|\\(.)/gs,
      (part, name, letter) => sets[name ?? letter] ?? unchanged(part),
    )
    return `[${start}${bracket && String.raw`\]`}${inside}]`
  }
  if (group !== undefined) return '(?:'
  if (comment !== undefined) return ''
  throw new UnsupportedPattern(found)
}

const anchors: Partial<Record<string, string>> = {A: '^', Z: '$', z: '$', S: String.raw`[^\t-\r ]`}

const spaces = String.raw`\t-\r `

/** Members of a class, by the name or the letter that stands for them. */
const sets: Partial<Record<string, string>> = {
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
}

/** Other letters, and all digits, mean something else in JavaScript, or nothing. */
function unchanged(text: string): string {
  if (/^\\(?:[\W_bBdDfnrtw]|x.+)$/s.test(text)) return text
  throw new UnsupportedPattern(text)
}
