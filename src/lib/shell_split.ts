import {parse} from 'shell-quote'

/**
 * Splits a command line into arguments as a shell would.
 *
 * @returns `undefined` if it has an unclosed quote or needs a real shell, for example to expand a variable
 */
export function shellSplit(text: string): string[] | undefined {
  const tokens = parse(text, (name) => ({op: `$${name}`}))
  const unquotedText = text.replace(/\\.|'[^']*'|"(?:[^"\\`]|\\.)*"/gs, '')
  if (/['"`\\]/.test(unquotedText)) return undefined
  return tokens.every((token) => typeof token === 'string') ? tokens : undefined
}
