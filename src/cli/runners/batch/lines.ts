/** A line of a batch with a command. */
export interface BatchLine {
  number: number
  argv: string[]
}

/** An invalid line. The message quotes nothing of the line, which may contain secrets. */
export interface InvalidLine {
  number: number
  message: string
}

/** Splits the text of a batch into lines and arguments. Empty lines and comments are skipped. */
export function splitLines(text: string): {lines: BatchLine[]; invalid: InvalidLine[]} {
  const lines: BatchLine[] = []
  const invalid: InvalidLine[] = []
  for (const [index, content] of text.split(/\r?\n/).entries()) {
    const number = index + 1
    const argv = splitLine(content)
    if (typeof argv === 'string') invalid.push({number, message: argv})
    else if (argv.length > 0) lines.push({number, argv})
  }
  return {lines, invalid}
}

/**
 * Whitespace, quoted text, an escaped character, or plain text. An unclosed quote or a final backslash matches alone.
 */
const lexemePattern = /[ \t]+|'[^']*'|"(?:[^"\\]|\\.)*"|\\.|[^ \t'"\\]+|./gsu

/** Splits a line as a shell would. @returns the arguments, or an error message */
function splitLine(line: string): string[] | string {
  const argv: {text: string; bare: string}[] = []
  let isInArg = false
  for (const [text] of line.matchAll(lexemePattern)) {
    const isBlank = /^[ \t]/.test(text)
    if (!isInArg && text.startsWith('#')) break
    if (!isInArg && !isBlank) argv.push({text: '', bare: ''})
    isInArg = !isBlank
    const arg = argv.at(-1)
    if (isBlank || !arg) continue
    if (text === "'" || text === '"') return 'unterminated quote'
    if (text === '\\') return describeShellSyntax('a trailing backslash')
    const isBare = !/^['"\\]/.test(text)
    const expanded = isBare ? text : text.startsWith('"') ? text.replace(/\\./gs, '') : ''
    if (/\$[\w{]/.test(expanded)) return describeShellSyntax('a variable')
    if (/\$\(|`/.test(expanded)) return describeShellSyntax('command substitution')
    arg.text += isBare ? text : unquote(text)
    // Text in quotes is never an operator.
    arg.bare += isBare ? text : 'x'
  }
  const [operator] = argv.flatMap(({bare}) => operatorPattern.exec(bare) ?? [])
  return operator ? describeShellSyntax(`the operator ${operator}`) : argv.map(({text}) => text)
}

/** Shell operators. Within an argument they are ordinary characters: `^(a|b)$`, `<rabbit@one.1.2.3>`. */
const operatorPattern = /^(?:[|&;]+>?|\d*>[>&]?|<+(?!.*>$))|[|&;]+$/

function unquote(text: string): string {
  if (text.startsWith('\\')) return text.slice(1)
  return text.startsWith("'") ? text.slice(1, -1) : text.slice(1, -1).replace(/\\([$`"\\])/g, '$1')
}

const describeShellSyntax = (syntax: string) => `${syntax} works only in a shell: put it in single quotes`
