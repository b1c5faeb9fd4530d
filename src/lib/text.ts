/** Returns the singular form for exactly one item and otherwise the plural form, such as `is` or `are`. */
export const selectPlural = (items: number | readonly unknown[], singular: string, plural = `${singular}s`): string =>
  (typeof items === 'number' ? items : items.length) === 1 ? singular : plural

/** Formats a count with a noun, such as `1200 messages`. For thousands separators, use `formatQuantity`. */
export const pluralize = (count: number, noun: string, plural?: string): string =>
  `${count} ${selectPlural(count, noun, plural)}`

/** Formats a list such as `a, b and c`, or `a, b and 7 more` if it exceeds `maxItems`. */
export function formatList(items: readonly string[], maxItems = Number.POSITIVE_INFINITY): string {
  const visibleItems =
    items.length > maxItems ? [...items.slice(0, maxItems - 1), `${items.length - maxItems + 1} more`] : items
  // Creating the first formatter takes 20 ms, so it is not done when the module loads.
  return new Intl.ListFormat('en-GB').format(visibleItems)
}

/** Removes the full stop of a sentence, so that it can become part of another. */
export const toClause = (sentence: string): string => sentence.replace(/\.$/, '')

export const capitalize = (text: string): string => text.charAt(0).toUpperCase() + text.slice(1)

/** Escapes a name for a regular expression of the broker. */
export const escapePattern = (name: string): string => name.replaceAll(/[^\w\x80-\u{10ffff}]/gu, '\\$&')

/** Precedes a suggested command, which extends to the end of its line. */
export const commandMarker = ', run: '

/** Adds a missing full stop, except after a suggested command, with which it would be copied. */
export const endSentence = (text: string) => (text.endsWith('.') || text.includes(commandMarker) ? text : `${text}.`)
