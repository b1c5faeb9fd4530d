/** Characters that would split the word for a shell, awk or xargs, or that would look like a part of `->`. */
const awkward = /[%'"\\\s\p{Cc}]|(?<=-)>/gu

const escapeCharacter = (character: string) =>
  [...Buffer.from(character)].map((byte) => `%${byte.toString(16).toUpperCase().padStart(2, '0')}`).join('')

/**
 * Turns the name of a connection into a unique word without spaces: `10.0.0.5:50123->10.0.0.1:5672`. Lists print it in place of the
 * process id, which the API does not have.
 */
export const toWord = (name: string): string =>
  name
    .split(' -> ')
    .map((part) => part.replace(awkward, escapeCharacter))
    .join('->')

/** Turns such a word back into a name. A text with spaces is a name already. */
export const fromWord = (word: string): string =>
  /\s/.test(word)
    ? word
    : word
        .split('->')
        .map((part) =>
          part.replace(/(?:%[\dA-F]{2})+/g, (bytes) => Buffer.from(bytes.replaceAll('%', ''), 'hex').toString()),
        )
        .join(' -> ')
