import {parse} from 'shell-quote'

/** Splits a text as a shell would. @returns undefined if it needs a shell, such as for a variable, or if a quote is not closed */
export function plainWords(text: string): string[] | undefined {
  const words = parse(text, (name) => ({op: `$${name}`}))
  const withoutQuotes = text.replace(/\\.|'[^']*'|"(?:[^"\\`]|\\.)*"/gs, '')
  if (/['"`\\]/.test(withoutQuotes)) return undefined
  return words.every((word) => typeof word === 'string') ? words : undefined
}
