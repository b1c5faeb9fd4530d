/** Items by what a function says of each, in the order in which they come. */
export function groupBy<T, K>(items: Iterable<T>, keyOf: (item: T) => K): Map<K, [T, ...T[]]> {
  const groups = new Map<K, [T, ...T[]]>()
  for (const item of items) {
    const key = keyOf(item)
    const group = groups.get(key)
    if (group) group.push(item)
    else groups.set(key, [item])
  }
  return groups
}

/** The same groups without their keys. */
export const groupsOf = <T>(items: Iterable<T>, keyOf: (item: T) => unknown): [T, ...T[]][] => [
  ...groupBy(items, keyOf).values(),
]

/** Chooses the word that agrees with the number of things: `is` or `are`. */
export const agree = (things: readonly unknown[], one: string, many: string): string =>
  things.length === 1 ? one : many

/** Such as `1 message` or `1200 messages`. See `amount` for numbers that only people read. */
export const counted = (number: number, noun: string): string => `${number} ${noun}${number === 1 ? '' : 's'}`

/** Such as `a, b and c`, or `a, b and 7 more`. */
export function listed(words: readonly string[], most = Number.POSITIVE_INFINITY): string {
  const shown = words.length > most ? [...words.slice(0, most - 1), `${words.length - most + 1} more`] : words
  // The first formatter takes 20 ms, so it is not made while the file loads.
  return new Intl.ListFormat('en-GB').format(shown)
}
