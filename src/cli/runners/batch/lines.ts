export interface BatchLine {
  number: number
  argv: string[]
}

/** An invalid line of a batch. The message is printed, so it must not quote a secret from the line. */
export interface InvalidLine {
  number: number
  message: string
}

/** Splits the text of a batch into lines and arguments. Empty lines and comments are skipped. */
export function splitBatch(text: string): {lines: BatchLine[]; invalid: InvalidLine[]} {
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

/** Matches whitespace, quoted text, an escape or plain text. An unclosed quote or a final backslash matches alone. */
const lexemePattern = /[ \t]+|'[^']*'|"(?:[^"\\]|\\.)*"|\\.|[^ \t'"\\]+|./gsu

/** Splits a line as a shell would. @returns the arguments, or an error message */
function splitLine(line: string): string[] | string {
  const args = groupLexemes(line)
  const problem = args.flat().map(findLexemeProblem).find(Boolean) ?? args.map(findOperatorProblem).find(Boolean)
  return problem ?? args.map((lexemes) => lexemes.map(unquote).join(''))
}

/** Splits a line into arguments, up to a `#` comment. Each is a list of its parts: `a'b c'` has two. */
function groupLexemes(line: string): string[][] {
  const args: string[][] = []
  let isInArg = false
  for (const [lexeme] of line.matchAll(lexemePattern)) {
    if (/^[ \t]/.test(lexeme)) isInArg = false
    else if (isInArg) args.at(-1)?.push(lexeme)
    else if (lexeme.startsWith('#')) break
    else {
      args.push([lexeme])
      isInArg = true
    }
  }
  return args
}

const isBare = (lexeme: string) => !/^['"\\]/.test(lexeme)

function findLexemeProblem(lexeme: string): string | undefined {
  if (lexeme === "'" || lexeme === '"') return 'unterminated quote'
  if (lexeme === '\\') return describeShellSyntax('a trailing backslash')
  if (lexeme.startsWith("'")) return undefined
  const unescaped = lexeme.replace(/\\./gs, '')
  if (/\$[\w{]/.test(unescaped)) return describeShellSyntax('a variable')
  return /\$\(|`/.test(unescaped) ? describeShellSyntax('command substitution') : undefined
}

function findOperatorProblem(lexemes: readonly string[]): string | undefined {
  const masked = lexemes.map((lexeme) => (isBare(lexeme) ? lexeme : 'x')).join('')
  const operator = operatorPattern.exec(masked)?.[0]
  return operator && describeShellSyntax(`the operator ${operator}`)
}

/**
 * Matches the shell operators that `batch` rejects: `|`, `&` or `;` at either end of an argument, or a redirection such
 * as `2>` at its start. It does not match arguments such as `^(a|b)$` and `<rabbit@one.1.2.3>`.
 */
const operatorPattern = /^(?:[|&;]+>?|\d*>[>&]?|<+(?!.*>$))|[|&;]+$/

function unquote(text: string): string {
  if (isBare(text)) return text
  if (text.startsWith('\\')) return text.slice(1)
  return text.startsWith("'") ? text.slice(1, -1) : text.slice(1, -1).replace(/\\([$`"\\])/g, '$1')
}

const describeShellSyntax = (syntax: string) => `${syntax} works only in a shell: put it in single quotes`
