/** The unclosed quote at a position in a command line. */
export type OpenQuote = '' | "'" | '"'

/** A command line up to the cursor, as bash parses it. Variables and command substitutions are not expanded. */
export interface ParsedShellLine {
  /** The tokens, with their quotes and escapes removed. The last one ends at the cursor and may be empty. */
  tokens: string[]
  quote: OpenQuote
  /** Whether the last token is the target of a redirection. */
  isRedirected: boolean
}

const segmentPattern =
  /(?<blank>[ \t\n]+)|(?<sign>\d*[<>]+)|\\(?<escaped>.?)|'(?<single>[^']*)(?<singleEnd>'?)|"(?<double>(?:\\.|[^"\\])*\\?)(?<doubleEnd>"?)|(?<plain>[^ \t\n<>\\'"]+)/gsu

export function parseShellLine(text: string): ParsedShellLine {
  const tokens: string[] = []
  let token: string | undefined
  let quote: OpenQuote = ''
  let isRedirected = false
  for (const {groups = {}} of text.matchAll(segmentPattern)) {
    const {blank, sign} = groups
    quote = findOpenQuote(groups)
    if (blank === undefined && sign === undefined) {
      token = (token ?? '') + unquoteSegment(groups)
      continue
    }
    if (token !== undefined && !isRedirected) tokens.push(token)
    if (token !== undefined) isRedirected = false
    if (sign !== undefined) isRedirected = true
    token = undefined
  }
  return {tokens: [...tokens, token ?? ''], quote, isRedirected}
}

/** The named groups of one match of `segmentPattern`. */
type Segment = Record<string, string | undefined>

function findOpenQuote({singleEnd, doubleEnd}: Segment): OpenQuote {
  if (singleEnd === '') return "'"
  return doubleEnd === '' ? '"' : ''
}

const unquoteSegment = ({plain, escaped, single, double = ''}: Segment): string =>
  plain ?? escaped ?? single ?? double.replace(/\\(["$`\\])/g, '$1')

/** Escapes text so that bash reads it literally, inside the open quote if there is one. The quote stays open. */
export function escapeForBash(quote: OpenQuote, text: string): string {
  if (quote === '') return text.replace(/[^\w@%+=:,./\-\u0080-\u{10ffff}]/gu, '\\$&')
  const quoted =
    quote === "'" ? text.replaceAll("'", `'\\''`) : text.replace(/["$`\\]/g, '\\$&').replaceAll('!', `"\\!"`)
  // bash treats a leading quote as the one that is already open, and a trailing quote as the one that closes the token.
  return `${quoted.startsWith(quote) ? quote : ''}${quoted}${quoted.endsWith(quote) ? quote : ''}`
}
