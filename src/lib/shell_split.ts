import {parse} from 'shell-quote'

/**
 * Splits a command line into arguments as a shell would. On Windows, a backslash escapes nothing.
 *
 * @returns `undefined` if it has an unclosed quote or needs a real shell, for example to expand a variable
 */
export function shellSplit(line: string): string[] | undefined {
  const text = process.platform === 'win32' ? escapeBackslashes(line) : line
  const tokens = parse(text, (name) => ({op: `$${name}`}))
  const unquotedText = text.replace(/\\.|'[^']*'|"(?:[^"\\`]|\\.)*"/gs, '')
  if (/['"`\\]/.test(unquotedText)) return undefined
  return tokens.every((token) => typeof token === 'string') ? tokens : undefined
}

const escapeBackslashes = (line: string) =>
  line.replace(/'[^']*'|"[^"]*"|\\/g, (part) => (part.startsWith("'") ? part : part.replaceAll('\\', '\\\\')))
