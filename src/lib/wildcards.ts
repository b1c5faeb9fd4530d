import {shellQuote} from './shell_quote.ts'

/** Converts a wildcard pattern, in which `*` matches any text and `?` one character, to a regular expression. */
export function wildcardsToRegExp(pattern: string): RegExp {
  const escaped = pattern.replaceAll(/[\\^$.+()[\]{}|]/g, '\\$&')
  return new RegExp(`^${escaped.replaceAll('*', '.*').replaceAll('?', '.')}$`, 'su')
}

/** Returns advice to use `--match` if a name looks like a pattern, such as `tmp.*`, or else `undefined`. */
export function suggestMatch(name: string): string | undefined {
  if (!/[*?]|^\^/.test(name)) return undefined
  const isRegExp = /^\^|^\.\*|\\|\$$/.test(name)
  const pattern = isRegExp ? name : wildcardsToRegExp(name).source.replace(/^\^(\.\*)+|(\.\*)+\$$/g, '')
  return `To select by pattern, use --match ${shellQuote(pattern === '$' ? '.*' : pattern)} instead of a name.`
}
