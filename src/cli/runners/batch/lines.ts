/** A line of a batch with a command. */
export interface Line {
  number: number
  words: string[]
}

/** An invalid line. The message quotes nothing of the line, which may contain secrets. */
export interface InvalidLine {
  number: number
  message: string
}

/** Splits the text of a batch into lines and words. Empty lines and comments are left out. */
export function splitLines(text: string): {lines: Line[]; invalid: InvalidLine[]} {
  const lines: Line[] = []
  const invalid: InvalidLine[] = []
  for (const [index, content] of text.split(/\r?\n/).entries()) {
    const number = index + 1
    const words = split(content)
    if (typeof words === 'string') invalid.push({number, message: words})
    else if (words.length > 0) lines.push({number, words})
  }
  return {lines, invalid}
}

/** Blanks, a text in quotes, an escaped character, or plain text. A single quote or backslash is left if nothing closes it. */
const part = /[ \t]+|'[^']*'|"(?:[^"\\]|\\.)*"|\\.|[^ \t'"\\]+|./gsu

/** Splits a line as a shell would. @returns the words, or the error */
function split(line: string): string[] | string {
  const words: {text: string; bare: string}[] = []
  let isWithin = false
  for (const [text] of line.matchAll(part)) {
    const isBlank = /^[ \t]/.test(text)
    if (!isWithin && text.startsWith('#')) break
    if (!isWithin && !isBlank) words.push({text: '', bare: ''})
    isWithin = !isBlank
    const word = words.at(-1)
    if (isBlank || !word) continue
    if (text === "'" || text === '"') return 'a quote is not closed'
    if (text === '\\') return forShell('a backslash at the end')
    const isBare = !/^['"\\]/.test(text)
    const expanded = isBare ? text : text.startsWith('"') ? text.replace(/\\./gs, '') : ''
    if (/\$[\w{]/.test(expanded)) return forShell('a variable')
    if (/\$\(|`/.test(expanded)) return forShell('a command within a word')
    word.text += isBare ? text : unquoted(text)
    // Text in quotes is never an operator.
    word.bare += isBare ? text : 'x'
  }
  const [operator] = words.flatMap(({bare}) => operatorOf.exec(bare) ?? [])
  return operator ? forShell(`the operator ${operator}`) : words.map(({text}) => text)
}

/** Operators of a shell. Within a word they are ordinary characters: `^(a|b)$`, `<rabbit@one.1.2.3>`. */
const operatorOf = /^(?:[|&;]+>?|\d*>[>&]?|<+(?!.*>$))|[|&;]+$/

const unquoted = (text: string) =>
  text.startsWith('\\')
    ? text.slice(1)
    : text.startsWith("'")
      ? text.slice(1, -1)
      : text.slice(1, -1).replace(/\\([$`"\\])/g, '$1')

const forShell = (what: string) => `${what} works only in a shell: put it in single quotes`
