/** Quotes a word for a shell. */
export const shellWord = (word: string) => `'${word.replaceAll("'", `'\\''`)}'`

/** Writes words as a command line, with quotes where a shell needs them. zsh also expands an `=` at the start of a word. */
export const shellWords = (words: readonly string[]) =>
  words.map((word) => (/^[\w@%+:,./-][\w@%+=:,./-]*$/.test(word) ? word : shellWord(word))).join(' ')
