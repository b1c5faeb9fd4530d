import leven from 'leven'

/** Whether the input is a misspelling of a word. `get` is no misspelling of `set`, nor `host` of `vhost`. */
export function isMisspelling(input: string, word: string): boolean {
  const isAnagram = [...input].sort().join('') === [...word].sort().join('')
  return input[0] === word[0] && leven(input, word) <= (word.length >= 8 || isAnagram ? 2 : 1)
}

/** Returns the closest word of which the input is a misspelling, or `undefined`. */
export const findMisspelled = (input: string, words: readonly string[]): string | undefined =>
  words.filter((word) => isMisspelling(input, word)).sort((a, b) => leven(input, a) - leven(input, b))[0]
