/** The quote that is open at a place of a command line. */
export type Quote = '' | "'" | '"'

/** A command line up to the cursor, as bash reads it. Variables and commands in it stay as they are written. */
export interface Line {
  /** The values of the words; the last one ends at the cursor and may be empty. */
  words: string[]
  quote: Quote
  /** Whether the last word names the file of a redirection. */
  isRedirected: boolean
}

const parts =
  /(?<blank>[ \t\n]+)|(?<sign>\d*[<>]+)|\\(?<escaped>.?)|'(?<single>[^']*)(?<singleEnd>'?)|"(?<double>(?:\\.|[^"\\])*\\?)(?<doubleEnd>"?)|(?<plain>[^ \t\n<>\\'"]+)/gsu

/** Reads a command line without running or expanding anything. */
export function readLine(text: string): Line {
  const words: string[] = []
  let word: string | undefined
  let quote: Quote = ''
  let isRedirected = false
  for (const {groups = {}} of text.matchAll(parts)) {
    const {blank, sign, escaped, single, singleEnd, double, doubleEnd, plain} = groups
    quote = singleEnd === '' ? "'" : doubleEnd === '' ? '"' : ''
    if (blank === undefined && sign === undefined) {
      word = `${word ?? ''}${plain ?? escaped ?? single ?? double?.replace(/\\(["$`\\])/g, '$1')}`
      continue
    }
    if (word !== undefined && !isRedirected) words.push(word)
    if (word !== undefined) isRedirected = false
    if (sign !== undefined) isRedirected = true
    word = undefined
  }
  return {words: [...words, word ?? ''], quote, isRedirected}
}

/** Writes text so that bash reads it as it is, behind an open quote if there is one. The quote stays open. */
export function quoteFor(quote: Quote, text: string): string {
  if (quote === '') return text.replace(/[^\w@%+=:,./\-\u0080-\u{10ffff}]/gu, '\\$&')
  const quoted =
    quote === "'" ? text.replaceAll("'", `'\\''`) : text.replace(/["$`\\]/g, '\\$&').replaceAll('!', `"\\!"`)
  // bash takes a quote at the start for the one that is open, and one at the end for the one that closes the word.
  return `${quoted.startsWith(quote) ? quote : ''}${quoted}${quoted.endsWith(quote) ? quote : ''}`
}
